/** Adds up the accounts of partitions, for a whole group or for one of its topics. */
import type { MissedRecords, PartitionAccount, RecordCounts } from './kinds.ts';

interface Entry {
  readonly committed: number | null;
  readonly account?: PartitionAccount | undefined;
  readonly isLagEstimate?: true | undefined;
}

export interface Totals {
  /** The waiting records; null when the place of the group is known in no partition. */
  readonly lag: number | null;
  /** Set when more records may wait: a leader does not answer, or it is not known where the group begins in a partition. */
  readonly isLagPartial?: true;
  /** Set when `lag` includes offsets that may have no record. */
  readonly isLagEstimate?: true;
  /** The account of all records in the partitions whose leaders answer. */
  readonly records: RecordCounts;
}

export function totalsOf(partitions: readonly Entry[]): Totals {
  const accounts = partitions.flatMap(({ account }) => account ?? []);
  const sum = (name: keyof RecordCounts): number => accounts.reduce((total, { counts }) => total + counts[name], 0);
  const records = {
    read: sum('read'),
    waiting: sum('waiting'),
    skipped: sum('skipped'),
    deleted: sum('deleted'),
    unknown: sum('unknown'),
  };
  if (accounts.every(({ next }) => next === null)) return { lag: null, records };
  const isPartial = accounts.length < partitions.length || accounts.some(({ mayWait }) => mayWait > 0);
  return {
    lag: records.waiting,
    ...(isPartial && { isLagPartial: true }),
    ...(partitions.some(({ isLagEstimate }) => isLagEstimate) && { isLagEstimate: true }),
    records,
  };
}

export function missedIn(partitions: readonly Pick<Entry, 'account'>[]): MissedRecords[] {
  return partitions.flatMap(({ account }) => account?.missed ?? []);
}
