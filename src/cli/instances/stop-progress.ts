import { nodeFileSystem } from '../../common/base/system/files/file-system.ts';
import { readShutdownProgress, type ShutdownProgress } from '../../common/base/system/processes/shutdown-progress.ts';
import type { StopListener } from '../../local/cluster/processes/termination.ts';
import type { CommandContext } from '../framework/context.ts';
import { type Progress, startProgress } from '../terminal/progress.ts';

const POLL_MS = 200;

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

/** Shows the progress of the node in this process until `closing` settles. */
export function showOwnStopProgress(io: CommandContext, dataDir: string, closing: Promise<void>): Promise<void> {
  const listener = showStopProgress(io);
  const poll = (): void => {
    const progress = readShutdownProgress(nodeFileSystem, dataDir);
    if (progress !== undefined) listener.onProgress(process.pid, progress);
    timer = io.clock.schedule(POLL_MS, poll);
  };
  let timer = io.clock.schedule(POLL_MS, poll);
  return closing.finally(() => {
    timer.cancel();
    listener.onEnd(process.pid);
  });
}
