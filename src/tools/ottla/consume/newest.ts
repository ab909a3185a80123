import type { Fetcher } from '../../../client/consumer/fetcher.ts';
import { partitionName } from '../../../client/index.ts';
import type { Filter } from './filter.ts';
import { RangeSource, type TopicRange } from './partitions/range-source.ts';
import { copyOf, type ShownRecord, type Source, type VisitReadRecord } from './sources.ts';

/** Each step reads this many times more offsets than the one before, so that rare records are found soon. */
const GROWTH = 4;

/** Reads a source to its end, or until the command is stopped. */
export type ReadToEnd = (source: Source, visit: VisitReadRecord) => Promise<void>;

interface Tail {
  /** Records from this offset on have been read. */
  unreadTo: number;
  readonly range: TopicRange;
  /** The newest matching records, in the order of their offsets. */
  records: ShownRecord[];
}

/**
 * Finds the last `count` matching records of the ranges, which are merged by time. Partitions are read backwards in steps, because
 * offsets do not tell how many records lie between them and a filter skips some.
 */
export async function newestRecords(
  fetcher: Fetcher,
  ranges: readonly TopicRange[],
  count: number,
  matches: Filter | undefined,
  readToEnd: ReadToEnd,
): Promise<ShownRecord[]> {
  const tails = ranges.map((range): Tail => ({ range, unreadTo: range.to, records: [] }));
  for (let length = count; ; length *= GROWTH) {
    const open = tails.filter(({ records, unreadTo, range }) => records.length < count && unreadTo > range.from);
    if (open.length === 0) break;
    const found = new Map<string, ShownRecord[]>(
      open.map(({ range }) => [partitionName(range.topic, range.partition), []]),
    );
    const pieces = open.map(({ range, unreadTo }) => ({
      ...range,
      from: Math.max(range.from, unreadTo - length),
      to: unreadTo,
    }));
    await readToEnd(new RangeSource(fetcher, pieces), (record) => {
      const records = found.get(partitionName(record.topic, record.partition));
      if (records === undefined || matches?.(record) === false) return true;
      records.push(copyOf(record));
      // A step may find many records, but at most `count` of them are shown.
      if (records.length > 2 * count) records.splice(0, records.length - count);
      return true;
    });
    open.forEach((tail, i) => {
      const { topic, partition } = tail.range;
      tail.records = [...(found.get(partitionName(topic, partition)) ?? []), ...tail.records].slice(-count);
      tail.unreadTo = pieces[i]?.from ?? tail.range.from;
    });
  }
  return inOrderOfTime(tails.map(({ records }) => records)).slice(-count);
}

/** Merges partitions by time. Within a partition the order of offsets is kept, even if the timestamps are not in order. */
function inOrderOfTime(partitions: readonly (readonly ShownRecord[])[]): ShownRecord[] {
  const timed = partitions.flatMap((records) => {
    let latestMs = 0;
    return records.map((record) => {
      latestMs = Math.max(latestMs, record.timestampMs ?? 0);
      return { record, latestMs };
    });
  });
  return timed.sort((a, b) => a.latestMs - b.latestMs).map(({ record }) => record);
}
