import type { ClusterEnvironment } from '../../../cluster/cluster.ts';
import { holderOf, knownClusters } from '../../../cluster/known-clusters.ts';
import type { PortError } from '../../../cluster/layout.ts';
import type { ToolIo } from '../../shared/tool.ts';
import type { VerbContext } from './command.ts';

/** Prints all clusters in the user's data folder, including those of compose projects, with their state and address. */
export async function list({ io, environment, output }: VerbContext): Promise<number> {
  const found = knownClusters(io.env, environment).map((cluster) => ({
    directory: cluster.layout.directory,
    nodes: cluster.nodes.length,
    running: cluster.runningIds().length,
    bootstrapServers: cluster.bootstrapServers,
  }));
  if (output === 'json') {
    io.stdout.write(`${JSON.stringify(found)}\n`);
    return 0;
  }
  for (const { directory, nodes, running, bootstrapServers } of found) {
    const state = running === 0 ? 'stopped' : running === nodes ? 'running' : `${running} of ${nodes} nodes running`;
    io.stdout.write(`${directory}\n  ${state}, ${bootstrapServers}\n`);
  }
  if (found.length === 0) io.stdout.write('there is no cluster; start one with: ottla cluster start\n');
  return 0;
}

/** Explains why a port cannot be used and what the user can do. If a known cluster uses the port, the text names it. */
export function explainPort(error: PortError, environment: ClusterEnvironment, io: ToolIo): string {
  const holder = holderOf(error.port, knownClusters(io.env, environment));
  const problem =
    holder === undefined
      ? error.message
      : `port ${error.port} is in use by the cluster in ${holder.layout.directory}; stop that one, or`;
  return `${problem}${holder === undefined ? ';' : ''} choose others with --port, or --port 0 for free ones`;
}
