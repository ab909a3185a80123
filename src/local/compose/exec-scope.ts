/** A process in a container sees only that container's processes. `ottla compose exec` limits its tools in the same way. */
import { realDirectory } from '../../common/base/system/files/real-directory.ts';

/** Has the data directory of the service's node, or {@link NO_NODE}. */
const NODE_VARIABLE = 'OTTLA_COMPOSE_NODE';
/** Not empty, because Windows drops empty variables. */
const NO_NODE = 'none';

/** The variables for a tool that may see only the node with this data directory, or no node. */
export function execScopeVariables(dataDir: string | undefined): Record<string, string> {
  return { [NODE_VARIABLE]: dataDir === undefined ? NO_NODE : realDirectory(dataDir) };
}

export function isInComposeExec(env: NodeJS.ProcessEnv): boolean {
  return Boolean(env[NODE_VARIABLE]);
}

/** Outside `ottla compose exec`, every node is in scope. */
export function isInExecScope(dataDir: string | undefined, env: NodeJS.ProcessEnv): boolean {
  return !isInComposeExec(env) || (dataDir !== undefined && realDirectory(dataDir) === env[NODE_VARIABLE]);
}
