/** Queries on offset histories, which are lists of (timestamp, offset) samples. */
import type { OffsetSample } from '../../../server/broker/operations.ts';
import type { PartitionEvidence } from './types.ts';

export interface LaggingPartition extends PartitionEvidence {
  readonly log: NonNullable<PartitionEvidence['log']>;
  readonly next: number;
  readonly lag: number;
}

export function hasLag(partition: PartitionEvidence): partition is LaggingPartition {
  return partition.log !== null && partition.next !== null && (partition.lag ?? 0) > 0;
}

/**
 * The earliest and latest time at which a record can have arrived. The earliest is 0 when it predates the first sample.
 */
export function arrivalOf(
  endOffsetHistory: readonly OffsetSample[],
  offset: number,
  nowMs: number,
): { fromMs: number; toMs: number } {
  const at = endOffsetHistory.findIndex(([, end]) => end > offset);
  if (at < 0) return { fromMs: endOffsetHistory.at(-1)?.[0] ?? 0, toMs: nowMs };
  return { fromMs: endOffsetHistory[at - 1]?.[0] ?? 0, toMs: endOffsetHistory[at]?.[0] ?? nowMs };
}

/**
 * The arrival time of the first uncommitted record. Much older markers and aborted records may precede it, so it is
 * counted back from the end. Its own timestamp is used only when it predates the samples, because producers may set
 * any.
 */
export function oldestLagArrival({ endOffsetHistory, log, lag, nextRecordMs }: LaggingPartition, nowMs: number) {
  const { fromMs, toMs } = arrivalOf(endOffsetHistory, log.endOffset - lag, nowMs);
  return fromMs === 0 && nextRecordMs !== null ? { fromMs, toMs: Math.min(toMs, nextRecordMs) } : { fromMs, toMs };
}

/** The age of the oldest uncommitted record, to the precision of the samples. */
export function lagMsOf(partition: LaggingPartition, nowMs: number): number {
  const { fromMs, toMs } = oldestLagArrival(partition, nowMs);
  return Math.max(0, Math.round(nowMs - (fromMs === 0 ? toMs : (fromMs + toMs) / 2)));
}

/** The offset of the last sample up to a time. */
export function offsetAt(samples: readonly OffsetSample[], timeMs: number): number | undefined {
  return samples.findLast(([atMs]) => atMs <= timeMs)?.[1];
}

/** The end offset at a time, interpolated between samples. */
export function endOffsetAt({ endOffsetHistory, log }: PartitionEvidence, timeMs: number): number {
  const at = endOffsetHistory.findIndex(([atMs]) => atMs > timeMs);
  const [before, after] = [endOffsetHistory.at(at < 0 ? -1 : Math.max(0, at - 1)), endOffsetHistory[at]];
  if (before === undefined) return log?.endOffset ?? 0;
  if (after === undefined || after === before) return before[1];
  return before[1] + ((after[1] - before[1]) * (timeMs - before[0])) / (after[0] - before[0]);
}

export function lastCommitMs({ commitHistory }: PartitionEvidence): number {
  return commitHistory.at(-1)?.[0] ?? 0;
}

export function sumOf<T>(items: readonly T[], numberOf: (item: T) => number): number {
  return items.reduce((sum, item) => sum + numberOf(item), 0);
}

/** The highest number, and at least 0. */
export function maxOf<T>(items: readonly T[], numberOf: (item: T) => number): number {
  return items.reduce((max, item) => Math.max(max, numberOf(item)), 0);
}
