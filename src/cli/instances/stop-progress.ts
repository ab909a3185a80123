import type { ShutdownProgress } from '../../common/base/system/processes/shutdown-progress.ts';
import type { StopListener } from '../../local/cluster/processes/termination.ts';
import type { CommandContext } from '../framework/context.ts';
import { type Progress, startProgress } from '../terminal/progress.ts';

/** Shows one progress bar for all nodes that flush their logs at the same time. */
export function showStopProgress(io: CommandContext): StopListener {
  const reports = new Map<number, ShutdownProgress>();
  const stopping = new Set<number>();
  let bar: Progress | undefined;
  const sumOf = (field: keyof ShutdownProgress): number =>
    [...reports.values()].reduce((sum, report) => sum + report[field], 0);
  return {
    onProgress(pid, progress) {
      if (progress.totalLogs === 0) return;
      reports.set(pid, progress);
      stopping.add(pid);
      bar ??= startProgress(io, { label: 'Flushing', unit: 'logs', total: progress.totalLogs, hasGrowingTotal: true });
      bar.advanceTo(sumOf('flushedLogs'), sumOf('totalLogs'));
    },
    onEnd(pid) {
      stopping.delete(pid);
      if (stopping.size > 0) return;
      bar?.stop();
      bar = undefined;
      reports.clear();
    },
  };
}
