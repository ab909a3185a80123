import { defaultDirectory } from '../../../common/base/system/files/user-directories.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import type { Cluster } from '../cluster.ts';
import { unavailableNodes } from './unavailable-nodes.ts';

/** The command line that starts, resumes or reconnects these nodes; null when none needs it. */
export function recoveryCommand(
  cluster: Cluster,
  ids: readonly number[],
  env: NodeJS.ProcessEnv,
  program = 'ottla',
): string | null {
  const running = new Set(cluster.runningIds());
  const unavailableReasons = unavailableNodes(cluster);
  const { directory } = cluster.layout;
  const options = directory === defaultDirectory('cluster', env) ? [] : ['--data-dir', directory];
  const clusterCommand = (...args: string[]): string => suggestedCommand(program, ['cluster', ...args, ...options]);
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
}
