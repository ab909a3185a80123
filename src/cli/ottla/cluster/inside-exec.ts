/**
 * Inside `ottla exec`, node commands such as `kill` apply to its temporary cluster, not to the user's default cluster.
 */
import { statSync } from 'node:fs';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { defaultDirectory } from '../../../common/base/system/files/user-directories.ts';
import { EXEC_DIRECTORY_VARIABLE } from '../../../instances/running-nodes.ts';
import { ClusterLayout } from '../../../local/cluster/layout.ts';
import type { CommandContext } from '../../framework/context.ts';

/** Uses the mtime of the test API permission file, which every cluster start rewrites. */
function startedAtMs(directory: string | undefined): number | undefined {
  if (!directory) return undefined;
  return statSync(new ClusterLayout(directory, nodeFileSystem).permissionPath, { throwIfNoEntry: false })?.mtimeMs;
}

/**
 * The temporary cluster's directory; undefined outside `ottla exec`, or once the script has started the default cluster
 * itself.
 */
export function execDirectory({ env }: CommandContext): string | undefined {
  const execMs = startedAtMs(env[EXEC_DIRECTORY_VARIABLE]);
  if (execMs === undefined || (startedAtMs(defaultDirectory('cluster', env)) ?? 0) > execMs) return undefined;
  return env[EXEC_DIRECTORY_VARIABLE];
}

/** Has `ottla exec` start the node, so that the node stops when `ottla exec` exits. */
export async function restartByExec(io: CommandContext, node: number): Promise<void> {
  const { sendCall } = await import('../test-api/send-call.ts');
  await sendCall('restart', { node }, io);
}
