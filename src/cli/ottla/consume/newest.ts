import type { Fetcher } from '../../../client/consumer/fetcher.ts';
import { nameOfPartition, partitionName } from '../../../common/base/topic-partition.ts';
import {
  copyRecord,
  type DisplayRecord,
  type DisplayRecordSource,
  type DisplayRecordVisitor,
} from '../../records/record-source.ts';
import type { Filter } from './filter.ts';
import { RangeSource, type TopicRange } from './partitions/range-source.ts';

/** Each step reads this many times more offsets than the one before, so that sparse matches need few steps. */
const STEP_GROWTH_FACTOR = 4;

/** Reads a source to its end, or until the command is stopped. */
export type ReadToEnd = (source: DisplayRecordSource, visit: DisplayRecordVisitor) => Promise<void>;

interface Candidate {
  readonly record: DisplayRecord;
  /**
   * The minimum timestamp of this record and the later ones of its partition, so that sorting by it preserves offset
   * order.
   */
  readonly timeMs: number;
  /** The number of matching records after it in its partition. */
  readonly laterCount: number;
}

interface PartitionTail {
  readonly range: TopicRange;
  /** Records from this offset on have been read. */
  scannedFromOffset: number;
  /** No unread record has a later `timeMs` than this. */
  maxUnreadTimeMs: number;
  foundCount: number;
  /** The matching records of the present step, in the order of their offsets. */
  found: DisplayRecord[];
}

const timeOf = ({ timestampMs }: DisplayRecord): number => timestampMs ?? 0;

/**
 * Finds the last `count` matching records of the ranges, merged by timestamp. Partitions are read backwards in steps,
 * because offsets may have gaps and a filter skips records. A partition is dropped as soon as its records are too old,
 * so memory use depends on `count` and not on the number of partitions.
 */
export async function newestRecords(
  fetcher: Fetcher,
  ranges: readonly TopicRange[],
  count: number,
  matches: Filter | undefined,
  readToEnd: ReadToEnd,
): Promise<DisplayRecord[]> {
  const tails = ranges.map(
    (range): PartitionTail => ({
      range,
      scannedFromOffset: range.to,
      maxUnreadTimeMs: Number.POSITIVE_INFINITY,
      foundCount: 0,
      found: [],
    }),
  );
  let newest: Candidate[] = [];
  for (let length = Math.ceil(count / ranges.length) + 1; count > 0; length *= STEP_GROWTH_FACTOR) {
    // Only a later record can take the place of one that was found.
    const oldestMs = newest.length < count ? Number.NEGATIVE_INFINITY : (newest[0]?.timeMs ?? 0);
    const active = tails.filter(
      ({ range, scannedFromOffset, maxUnreadTimeMs }) => scannedFromOffset > range.from && maxUnreadTimeMs > oldestMs,
    );
    if (active.length === 0) break;
    const byName = new Map(active.map((tail) => [partitionName(tail.range.topic, tail.range.partition), tail]));
    const stepRanges = active.map((tail) => {
      const to = tail.scannedFromOffset;
      tail.scannedFromOffset = Math.max(tail.range.from, to - length);
      return { ...tail.range, from: tail.scannedFromOffset, to };
    });
    const tooOld = new Set<PartitionTail>();
    await readToEnd(new RangeSource(fetcher).add(stepRanges), (record) => {
      const tail = byName.get(nameOfPartition(record));
      if (tail === undefined || matches?.(record) === false) return true;
      if (timeOf(record) <= oldestMs) {
        tooOld.add(tail);
        tail.found = [];
      } else if (tail.found.push(copyRecord(record)) > 2 * count) tail.found = tail.found.slice(-count);
      return true;
    });
    newest = [...newest, ...active.flatMap(candidatesOf)].sort(byAge).slice(-count);
    for (const tail of tooOld) tail.maxUnreadTimeMs = oldestMs;
  }
  return newest.map(({ record }) => record);
}

/** Drains the records that the last step found in a partition. */
function candidatesOf(tail: PartitionTail): Candidate[] {
  return tail.found
    .splice(0)
    .reverse()
    .map((record) => {
      tail.maxUnreadTimeMs = Math.min(tail.maxUnreadTimeMs, timeOf(record));
      return { record, timeMs: tail.maxUnreadTimeMs, laterCount: tail.foundCount++ };
    });
}

function byAge(a: Candidate, b: Candidate): number {
  return a.timeMs - b.timeMs || b.laterCount - a.laterCount;
}
