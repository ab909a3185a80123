import { basename, dirname } from 'node:path';
import { defaultDirectory } from '../../../common/base/system/files/user-directories.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import type { Cluster } from '../cluster.ts';
import { isBroker } from '../layout.ts';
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
  const isDefault = directory === defaultDirectory('cluster', env);
  const isNamed = dirname(directory) === defaultDirectory('clusters', env);
  const options = isDefault ? [] : isNamed ? ['--name', basename(directory)] : ['--data-dir', directory];
  // Without --brokers, a directory that is no instance would become a single broker.
  const startArgs =
    isDefault || isNamed
      ? [basename(directory)]
      : ['--brokers', String(cluster.nodes.filter(isBroker).length), ...options];
  const clusterCommand = (...args: string[]): string => suggestedCommand(program, ['cluster', ...args, ...options]);
  const stopped = ids.filter((id) => !running.has(id));
  const paused = ids.filter((id) => unavailableReasons.get(id) === 'paused');
  const isPartitioned = ids.some(
    (id) => unavailableReasons.get(id) === 'isolated' && cluster.isolatedFrom(id).length > 0,
  );
  const commands = [
    ...(stopped.length === 0
      ? []
      : [
          stopped.length === 1
            ? clusterCommand('start', String(stopped[0]))
            : suggestedCommand(program, ['start', ...startArgs]),
        ]),
    ...paused.map((id) => clusterCommand('resume', String(id))),
    ...(isPartitioned ? [clusterCommand('heal')] : []),
  ];
  return commands.length === 0 ? null : commands.join(' && ');
}
