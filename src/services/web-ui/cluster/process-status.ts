import type { NodeProcessStatus } from '../../../admin/doctor/context.ts';
import { defaultDirectory } from '../../../common/base/system/files/user-directories.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import { unavailableNodes } from '../../../local/cluster/faults/unavailable-nodes.ts';
import { findCluster } from '../../test-api/http/context.ts';
import type { WebUiContext } from '../context.ts';

/** The processes of the nodes for the doctor. Undefined when `ottla cluster` did not start them. */
export function nodeProcessStatus(context: WebUiContext): NodeProcessStatus | undefined {
  const cluster = findCluster(context);
  if (cluster === undefined) return undefined;
  const running = new Set(cluster.runningIds());
  const unavailableReasons = unavailableNodes(cluster);
  const { directory } = cluster.layout;
  const options = directory === defaultDirectory('cluster', process.env) ? [] : ['--data-dir', directory];
  const clusterCommand = (...args: string[]): string =>
    suggestedCommand(context.commandPrefix.command, ['cluster', ...args, ...options]);
  return {
    unavailable: new Set(cluster.nodes.flatMap(({ id }) => (running.has(id) && !unavailableReasons.has(id) ? [] : id))),
    recoveryCommand(ids) {
      const stopped = ids.filter((id) => !running.has(id));
      const paused = ids.filter((id) => unavailableReasons.get(id) === 'paused');
      const isPartitioned = ids.some(
        (id) => unavailableReasons.get(id) === 'isolated' && cluster.isolatedFrom(id).length > 0,
      );
      const commands = [
        ...(stopped.length === 0
          ? []
          : [stopped.length === 1 ? clusterCommand('start', String(stopped[0])) : clusterCommand('start')]),
        ...paused.map((id) => clusterCommand('resume', String(id))),
        ...(isPartitioned ? [clusterCommand('heal')] : []),
      ];
      return commands.length === 0 ? null : commands.join(' && ');
    },
  };
}
