/**
 * The order of records across partitions, for `--tail` and the web UI. Kafka stores no arrival time, so it is estimated:
 * a record arrived after those before it in its partition, and so counts as at least as new as they are. A timestamp in
 * the future is known to be wrong, and counts only for its own record.
 */
import { comparePartitions, type TopicPartition } from '../../common/base/topic-partition.ts';

/** A timestamp counts for this many later offsets. It bounds what must be read before a record to place it. */
export const LOOKBACK_OFFSETS = 1000;
/** The reader's own clock may be behind by this much. */
const CLOCK_TOLERANCE_MS = 30_000;

/** Estimates arrival times from the records of one partition, which are added in offset order. */
export class ArrivalEstimator {
  readonly #futureMs: number;
  /** The records within the lookback that are newer than all later ones. */
  readonly #offsets: number[] = [];
  readonly #timestamps: number[] = [];

  constructor(nowMs: number) {
    this.#futureMs = nowMs + CLOCK_TOLERANCE_MS;
  }

  isFuture(timestampMs: number): boolean {
    return timestampMs > this.#futureMs;
  }

  /** Returns the arrival time of the record. */
  add(offset: number, timestampMs: number): number {
    if (this.isFuture(timestampMs)) return timestampMs;
    let length = this.#timestamps.length;
    for (; length > 0 && (this.#timestamps[length - 1] ?? 0) <= timestampMs; length--) {
      this.#offsets.pop();
      this.#timestamps.pop();
    }
    this.#offsets.push(offset);
    this.#timestamps.push(timestampMs);
    return this.#newestFor(offset);
  }

  /** Corrects the estimates of later records, in offset order, which were made without the added ones. */
  raise(records: Iterable<Arrival>): void {
    for (const record of records) record.arrivalMs = Math.max(record.arrivalMs, this.#newestFor(record.offset));
  }

  #newestFor(offset: number): number {
    while ((this.#offsets[0] ?? offset) < offset - LOOKBACK_OFFSETS) {
      this.#offsets.shift();
      this.#timestamps.shift();
    }
    return this.#timestamps[0] ?? Number.NEGATIVE_INFINITY;
  }
}

export interface Arrival {
  readonly offset: number;
  arrivalMs: number;
}

/**
 * Only an earlier record with at least this timestamp can change one of the estimates. The time index says whether one
 * exists, so a partition whose timestamps ascend needs no lookback.
 */
export function lookbackTimestamp(records: readonly Arrival[]): number {
  const oldestMs = records.reduce((min, { arrivalMs }) => Math.min(min, arrivalMs), Number.MAX_SAFE_INTEGER - 1);
  // Negative timestamps have special meanings in ListOffsets.
  return Math.max(0, oldestMs + 1);
}

/** The next record of a partition in a merge. */
export interface MergeHead extends TopicPartition {
  /** Undefined while it is unknown, which puts the partition first. */
  readonly arrivalMs: number | undefined;
  /** Its distance from the end of the log. Partitions with equal times take turns by it. */
  readonly depth: number;
}

/** Yields the partition whose next record comes first, until all are finished. The caller advances that partition. */
export function* mergePartitions<Head extends MergeHead>(
  partitions: readonly Head[],
  first: 'newest' | 'oldest',
  isFinished: (partition: Head) => boolean,
): Generator<Head, undefined> {
  const sign = first === 'newest' ? 1 : -1;
  const priorityOf = ({ arrivalMs }: Head): number => (arrivalMs === undefined ? Number.MAX_VALUE : sign * arrivalMs);
  const compare = (a: Head, b: Head): number =>
    priorityOf(a) - priorityOf(b) || sign * (b.depth - a.depth || comparePartitions(a, b));
  const queue = partitions.filter((partition) => !isFinished(partition)).sort(compare);
  for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
    yield next;
    if (!isFinished(next)) insertSorted(queue, next, compare);
  }
}

function insertSorted<T>(items: T[], item: T, compare: (a: T, b: T) => number): void {
  let low = 0;
  for (let high = items.length; low < high; ) {
    const middle = (low + high) >> 1;
    if (compare(items[middle] ?? item, item) < 0) low = middle + 1;
    else high = middle;
  }
  items.splice(low, 0, item);
}
