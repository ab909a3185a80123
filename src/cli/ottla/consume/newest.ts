import {
  Arrival,
  ArrivalEstimator,
  LOOKBACK_OFFSETS,
  lookbackTimestamp,
  type MergeHead,
  mergePartitions,
} from '../../../admin/inspect/record-order.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { copyRecord, type DisplayRecord, type DisplayRecordVisitor } from '../../records/record-source.ts';
import type { Filter } from './filter.ts';
import type { TopicRange } from './partitions/range-source.ts';

/** Each step reads this many times more offsets than the one before, so that sparse matches need few steps. */
const STEP_GROWTH_FACTOR = 4;

export interface NewestOptions {
  readonly count: number;
  readonly matches: Filter | undefined;
  readonly nowMs: number;
  /** Reads the ranges to their ends. False when the command was stopped. */
  read(ranges: readonly TopicRange[], visit: DisplayRecordVisitor): Promise<boolean>;
  /** The first offset with at least each timestamp: -1 when there is none, and undefined when that is unknown. */
  offsetsForTimes(
    queries: readonly (TopicPartition & { readonly timestamp: number })[],
  ): Promise<(number | undefined)[]>;
}

export interface NewestRecords {
  /** Oldest first. */
  readonly records: DisplayRecord[];
  /** By partition, the last offset that is too old to be among them. */
  readonly olderOffsets: ReadonlyMap<string, number>;
}

class Match extends Arrival {
  readonly record: DisplayRecord;

  constructor(record: DisplayRecord) {
    super(record.offset, record.timestampMs ?? -1);
    this.record = copyRecord(record);
  }
}

/** The end of a partition, as far as it has been read. */
class PartitionTail implements MergeHead {
  readonly topic: string;
  readonly partition: number;
  readonly range: TopicRange;
  /** Records from this offset on have been searched for matches. */
  scannedFrom: number;
  /** No unread record changes the arrival times from this offset on. */
  settledFrom: number;
  /** In offset order. */
  matches: Match[] = [];
  /** The index of the last match that the merge has not taken. */
  next = -1;

  constructor(range: TopicRange) {
    this.topic = range.topic;
    this.partition = range.partition;
    this.range = range;
    this.scannedFrom = range.to;
    this.settledFrom = range.to;
  }

  get arrivalMs(): number | undefined {
    return this.matches[this.next]?.arrivalMs;
  }

  get depth(): number {
    return this.range.to - (this.matches[this.next]?.offset ?? 0);
  }

  get hasUnread(): boolean {
    return this.scannedFrom > this.range.from;
  }

  /** The matches that the merge has compared, and whose arrival times may depend on unread records. */
  get unsettled(): Match[] {
    const end = this.hasUnread ? Math.min(this.settledFrom, this.scannedFrom + LOOKBACK_OFFSETS) : 0;
    return this.matches.filter(({ offset }, i) => i >= this.next && offset < end);
  }
}

interface Step {
  /** The offset back to which each partition is read next. */
  readonly starts: ReadonlyMap<PartitionTail, number>;
  /** The number of offsets of each partition whose matches are kept. Of earlier records, only the timestamps are used. */
  readonly length: number;
}

/**
 * Finds the newest matching records of the ranges, in the order of `record-order.ts`. Partitions are read backwards in
 * steps, because offsets may have gaps and a filter skips records. A partition is only read further when the result
 * depends on it. Undefined when the command was stopped.
 */
export async function newestRecords(
  ranges: readonly TopicRange[],
  options: NewestOptions,
): Promise<NewestRecords | undefined> {
  const tails = ranges.filter(({ from, to }) => from < to).map((range) => new PartitionTail(range));
  for (let length = Math.ceil(options.count / tails.length) + 1; ;) {
    const { records, exhausted } = merge(tails, options.count);
    let step: Step = { starts: new Map(exhausted.map((tail) => [tail, tail.scannedFrom - length])), length };
    if (exhausted.length > 0) length *= STEP_GROWTH_FACTOR;
    else if (tails.length > 1) step = await lookbackStep(tails, options);
    if (step.starts.size === 0) {
      const olderOffsets = new Map(tails.map((tail) => [nameOfPartition(tail), tail.matches[tail.next]?.offset ?? -1]));
      const oldest = records.at(-options.count);
      if (oldest !== undefined) olderOffsets.set(nameOfPartition(oldest), oldest.offset - 1);
      return { records, olderOffsets };
    }
    if (!(await readStep(step, options))) return undefined;
  }
}

/** Merges what has been read. The unread records of the `exhausted` partitions may belong to the result. */
function merge(
  tails: readonly PartitionTail[],
  count: number,
): { records: DisplayRecord[]; exhausted: PartitionTail[] } {
  for (const tail of tails) tail.next = tail.matches.length - 1;
  const records: DisplayRecord[] = [];
  const exhausted = new Set<PartitionTail>();
  for (const tail of mergePartitions(tails, 'newest', (tail) => exhausted.has(tail))) {
    if (records.length === count) break;
    const match = tail.matches[tail.next--];
    if (match === undefined) exhausted.add(tail);
    else records.push(match.record);
  }
  return { records: records.reverse(), exhausted: [...exhausted].filter(({ hasUnread }) => hasUnread) };
}

/** Finds the unread records that may show later ones to be newer than their timestamps. */
async function lookbackStep(tails: readonly PartitionTail[], options: NewestOptions): Promise<Step> {
  const queries = tails.flatMap((tail) => {
    const { topic, partition, unsettled } = tail;
    if (unsettled[0] === undefined) return [];
    tail.settledFrom = unsettled[0].offset;
    return { topic, partition, timestamp: lookbackTimestamp(unsettled), tail };
  });
  const offsets = queries.length === 0 ? [] : await options.offsetsForTimes(queries);
  const starts = queries
    .map(({ tail }, i) => [tail, Math.max(offsets[i] ?? 0, tail.settledFrom - LOOKBACK_OFFSETS)] as const)
    .filter(([tail, from], i) => offsets[i] !== -1 && from < tail.scannedFrom);
  // Memory use must not grow with the count times the number of partitions.
  return { starts: new Map(starts), length: Math.ceil((STEP_GROWTH_FACTOR * options.count) / starts.length) };
}

async function readStep(step: Step, { count, matches, nowMs, read }: NewestOptions): Promise<boolean> {
  const reads = Array.from(step.starts, ([tail, from]) => ({
    tail,
    range: { ...tail.range, from: Math.max(tail.range.from, from), to: tail.scannedFrom },
    estimator: new ArrivalEstimator(nowMs),
    found: [] as Match[],
  }));
  const byName = new Map(reads.map((entry) => [nameOfPartition(entry.tail), entry]));
  const isComplete = await read(
    reads.map(({ range }) => range),
    (record) => {
      const entry = byName.get(nameOfPartition(record));
      if (entry === undefined) return true;
      const { offset } = record;
      entry.estimator.add(offset, record.timestampMs ?? -1);
      if (offset < entry.range.to - step.length || matches?.(record) === false) return true;
      if (entry.found.push(entry.estimator.estimate(new Match(record))) > 2 * count) entry.found.splice(0, count);
      return true;
    },
  );
  for (const { tail, range, estimator, found } of reads) {
    for (const match of tail.matches) estimator.estimate(match);
    tail.matches = found.concat(tail.matches).slice(-count - 1);
    tail.scannedFrom = Math.max(range.from, range.to - step.length);
  }
  return isComplete;
}
