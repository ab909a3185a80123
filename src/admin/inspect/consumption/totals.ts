/** Sums per-partition consumption, for a whole group or one of its topics. */
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import type { ConsumptionCounts, DroppedRecords, MissedRecords, PartitionConsumption } from '../consumption-types.ts';

interface Entry {
  readonly committed: number | null;
  readonly consumption?: PartitionConsumption | undefined;
  readonly isLagEstimate?: true | undefined;
}

export interface ConsumptionTotals {
  /** In records; null when the group's position is unknown in every partition. */
  readonly lag: number | null;
  /** Set when the lag may be higher: a leader does not respond, or the group's position in a partition is unknown. */
  readonly isLagPartial?: true;
  /** Set when `lag` includes offsets that may have no record. */
  readonly isLagEstimate?: true;
  /** The counts over all partitions whose leaders respond. */
  readonly records: ConsumptionCounts;
}

export function consumptionTotalsOf(partitions: readonly Entry[]): ConsumptionTotals {
  const consumptions = partitions.flatMap(({ consumption }) => consumption ?? []);
  const sum = (name: keyof ConsumptionCounts): number =>
    consumptions.reduce((total, { counts }) => total + counts[name], 0);
  const records = {
    read: sum('read'),
    waiting: sum('waiting'),
    skipped: sum('skipped'),
    deleted: sum('deleted'),
    unknown: sum('unknown'),
  };
  if (consumptions.every(({ next }) => next === null)) return { lag: null, records };
  const isPartial = consumptions.length < partitions.length || consumptions.some(({ possibleLag }) => possibleLag > 0);
  return {
    lag: records.waiting,
    ...(isPartial && { isLagPartial: true }),
    ...(partitions.some(({ isLagEstimate }) => isLagEstimate) && { isLagEstimate: true }),
    records,
  };
}

/** The number of records that a share group has dropped at its delivery limit. */
export function droppedCountOf(partitions: readonly Pick<Entry, 'consumption'>[]): number {
  return partitions.reduce((sum, { consumption }) => sum + (consumption?.dropped?.count ?? 0), 0);
}

export function missedRecordsOf(partitions: readonly Pick<Entry, 'consumption'>[]): MissedRecords[] {
  return partitions.flatMap(({ consumption }) => consumption?.missed ?? []);
}

/** The records that were deleted or passed before the group committed them, and that it may have processed. */
export function uncommittedRecordsOf<Cause extends 'deletedUncommitted' | 'passedUncommitted'>(
  partitions: readonly (TopicPartition & Pick<Entry, 'consumption'>)[],
  cause: Cause,
): MissedRecords<Cause>[] {
  return partitions.flatMap(({ topic, partition, consumption }) => {
    const records = consumption?.[cause];
    return records === undefined ? [] : { topic, partition, offset: records.offset, count: records.count, cause };
  });
}

/**
 * Merges the dropped records that several leaders report for one group and partition. Those before the group's last
 * offset reset do not count.
 */
export function mergeDroppedRecords(
  consumedRanges: readonly { readonly stateEpoch: number; readonly drops?: DroppedRecords | undefined }[],
): DroppedRecords | undefined {
  const lastEpoch = Math.max(...consumedRanges.map(({ stateEpoch }) => stateEpoch));
  const all = consumedRanges.flatMap(({ stateEpoch, drops }) => (stateEpoch === lastEpoch && drops) || []);
  const last = all.toSorted((a, b) => a.timeMs - b.timeMs).at(-1);
  if (last === undefined) return undefined;
  const offset = Math.min(...all.map((drops) => drops.offset));
  return { ...last, offset, count: all.reduce((sum, { count }) => sum + count, 0) };
}
