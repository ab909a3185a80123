import type { Query } from '../../../admin/inspect/search/query.ts';
import { isInternalTopic } from '../../../common/base/internal-topics.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { Direction, PartitionOffsets } from '../api.ts';
import type { ReadableLog } from './logs.ts';

/** An offset range of a log; `end` is exclusive. */
export interface ScanRange {
  readonly log: ReadableLog;
  readonly from: number;
  readonly end: number;
}

/** True when a partition may have records that match a query. Internal topics must be named explicitly. */
export function isInQueryScope(query: Query, log: ReadableLog): boolean {
  return (query.hasInternalTopics || !isInternalTopic(log.topic)) && query.matchesPartition(log) !== false;
}

/** Says that a query misses the records of partitions without a leader. */
export function offlineError(query: Query, offlineLogs: readonly ReadableLog[]): string | undefined {
  const [first, ...others] = offlineLogs.filter((log) => isInQueryScope(query, log));
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return first && `Partitions without a leader are not listed: ${nameOfPartition(first)}${more}.`;
}

/** The offset ranges that a query has to scan. Some may be empty. */
export function rangesToScan(query: Query, logs: readonly ReadableLog[]): Promise<ScanRange[]> {
  const { afterMs, minOffset = 0, maxOffset = Number.POSITIVE_INFINITY } = query;
  return Promise.all(
    logs
      .filter((log) => isInQueryScope(query, log))
      .map(async (log) => ({
        log,
        end: Math.min(log.endOffset, maxOffset + 1),
        from: Math.max(log.startOffset, minOffset, await offsetAt(log, afterMs)),
      })),
  );
}

/** The parts of the ranges on one side of a position. */
export function rangesFrom(ranges: readonly ScanRange[], offsets: PartitionOffsets, direction: Direction): ScanRange[] {
  return ranges.map(({ log, from, end }) => {
    const offset = offsets[nameOfPartition(log)] ?? 0;
    return direction === 'older'
      ? { log, from, end: Math.min(end, offset) }
      : { log, from: Math.max(from, offset), end };
  });
}

export function countOffsets(ranges: readonly ScanRange[]): number {
  return ranges.reduce((sum, { from, end }) => sum + Math.max(0, end - from), 0);
}

export function endOffsetsOf(ranges: readonly ScanRange[]): PartitionOffsets {
  return Object.fromEntries(ranges.map(({ log, end }) => [nameOfPartition(log), end]));
}

/** The first offset whose record is not older than `timeMs`, or the log end offset. */
export async function offsetAt(log: ReadableLog, timeMs: number): Promise<number> {
  const { startOffset, endOffset } = log;
  // Negative timestamps have special meanings in ListOffsets.
  if (timeMs <= 0 || startOffset === endOffset) return startOffset;
  try {
    return (await log.offsetForTimestamp(timeMs)) ?? endOffset;
  } catch {
    // The log is corrupt there, so it is scanned from its start.
    return startOffset;
  }
}
