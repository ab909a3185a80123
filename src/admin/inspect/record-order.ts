/**
 * The order of records across partitions, for `--tail` and the web UI. Kafka stores no arrival time, so it is estimated.
 *
 * When a record is older than some before it in its partition, either it is late, or their clock was ahead. A late record
 * counts as new as the newest of them. It is late if the difference is too large for clock skew, or if they are not
 * outvoted by the records since. A timestamp in the future is known to be wrong, and counts only for its own record.
 */
import { comparePartitions, type TopicPartition } from '../../common/base/topic-partition.ts';

/** A timestamp counts for this many later offsets. It bounds what must be read before a record to place it. */
export const LOOKBACK_OFFSETS = 1000;
/** The reader's own clock may be behind by this much. */
const CLOCK_TOLERANCE_MS = 30_000;
const MAX_SKEW_MS = 5 * 60_000;
/** Within the skew, each newer record outvotes this many offsets after the last of them. */
const VOTES_PER_NEWER_RECORD = 2;

/** The estimated arrival of a record. It can only rise as earlier records become known. */
export class Arrival {
  readonly offset: number;
  readonly timestampMs: number;
  arrivalMs: number;
  #newestMs: number;
  #newerCount = 0;
  #firstNewerOffset: number;
  #lastNewerOffset: number | undefined;

  constructor(offset: number, timestampMs: number) {
    this.offset = offset;
    this.timestampMs = timestampMs;
    this.arrivalMs = timestampMs;
    this.#newestMs = timestampMs;
    this.#firstNewerOffset = offset;
  }

  /** Takes the earlier records in descending offset order, and ignores those that it has seen. */
  compareWith(offset: number, timestampMs: number): void {
    if (timestampMs <= this.timestampMs || offset >= this.#firstNewerOffset) return;
    this.#firstNewerOffset = offset;
    this.#lastNewerOffset ??= offset;
    this.#newerCount++;
    this.#newestMs = Math.max(this.#newestMs, timestampMs);
    const isOutvoted = this.offset - this.#lastNewerOffset <= VOTES_PER_NEWER_RECORD * this.#newerCount;
    if (isOutvoted || this.#newestMs - this.timestampMs >= MAX_SKEW_MS) this.arrivalMs = this.#newestMs;
  }
}

/** Estimates arrival times from the records of one partition, which are added in offset order. */
export class ArrivalEstimator {
  readonly #futureMs: number;
  /** The last added records, without those from the future. */
  readonly #offsets: number[] = [];
  readonly #timestamps: number[] = [];
  /** The maximum timestamp up to each of them, which ends a comparison early. */
  readonly #maxima: number[] = [];

  constructor(nowMs: number) {
    this.#futureMs = nowMs + CLOCK_TOLERANCE_MS;
  }

  isFuture(timestampMs: number): boolean {
    return timestampMs > this.#futureMs;
  }

  add(offset: number, timestampMs: number): void {
    if (this.isFuture(timestampMs)) return;
    if (this.#offsets.length === 2 * LOOKBACK_OFFSETS)
      for (const values of [this.#offsets, this.#timestamps, this.#maxima]) values.splice(0, LOOKBACK_OFFSETS);
    this.#offsets.push(offset);
    this.#timestamps.push(timestampMs);
    this.#maxima.push(Math.max(timestampMs, this.#maxima.at(-1) ?? timestampMs));
  }

  /** Compares the last added record, or a later one, with the added ones. */
  estimate<T extends Arrival>(record: T): T {
    for (let i = this.#offsets.length - 1; i >= 0 && (this.#maxima[i] ?? 0) > record.timestampMs; i--) {
      const offset = this.#offsets[i] ?? 0;
      if (offset < record.offset - LOOKBACK_OFFSETS) break;
      record.compareWith(offset, this.#timestamps[i] ?? 0);
    }
    return record;
  }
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
  for (let high = items.length; low < high;) {
    const middle = (low + high) >> 1;
    if (compare(items[middle] ?? item, item) < 0) low = middle + 1;
    else high = middle;
  }
  items.splice(low, 0, item);
}
