import { Fetcher } from '../../../../client/consumer/fetcher.ts';
import { partitionName } from '../../../../client/index.ts';
import { cutRanges, type Start } from '../../../records/offset-ranges.ts';
import { warnOfRanges } from '../introduction.ts';
import { newestRecords } from '../newest.ts';
import { isEnding, startOf } from '../options.ts';
import type { ConsumeSession } from '../session.ts';
import { FollowingSource } from './following-source.ts';
import { RangeSource, type TopicRange } from './range-source.ts';

/** Prints the newest records of the ranges. */
async function printTail(
  { options, reading, decoded }: ConsumeSession,
  fetcher: Fetcher,
  ranges: readonly TopicRange[],
): Promise<void> {
  const count = Math.min(options.tail ?? 0, reading.remainingCount);
  const records = await newestRecords(fetcher, ranges, count, reading.matches, (source, visit) =>
    reading.readToEnd(decoded(source), visit),
  );
  if (reading.isStopped) return;
  for (const record of records) reading.print(record);
  reading.output.buffer.flush();
}

/**
 * Applies the start options to partitions that have become available, and returns the ranges that are left to read.
 * @param lateSinceMs the start of the command, for partitions that were unavailable then. Their later records count as new.
 */
async function begin(
  session: ConsumeSession,
  whole: readonly TopicRange[],
  lateSinceMs?: number,
): Promise<TopicRange[]> {
  const { options, fetcher, fetching } = session;
  const start = startOf(options);
  const isFollowingLate = lateSinceMs !== undefined && !isEnding(options);
  const end: Start = isFollowingLate ? { kind: 'time', timestampMs: lateSinceMs } : { kind: 'end' };
  const ranges = await cutRanges(fetcher.client, whole, start.kind === 'end' ? end : start);
  if (options.tail === undefined) return ranges;
  const newer = await cutRanges(fetcher.client, ranges, end);
  const older = ranges.map((range, i) => ({ ...range, to: newer[i]?.from ?? range.to }));
  if (lateSinceMs === undefined) await printTail(session, fetcher, older);
  else {
    // The other partitions keep their positions in the first fetcher.
    const second = new Fetcher(fetcher.client.another(), { ...fetching, staysNear: true });
    await printTail(session, second, older).finally(() => second.close());
  }
  return newer;
}

/**
 * Prints records with manual assignment. Partitions missing from `initialRanges` are added when their leaders respond.
 */
export async function readPartitions(session: ConsumeSession, first: readonly TopicRange[]): Promise<void> {
  const { options, fetcher, watch, lookup, reading } = session;
  const ending = isEnding(options) ? new RangeSource(fetcher) : undefined;
  const source = ending ?? new FollowingSource(fetcher, watch);
  const waiting = new Set([...lookup.ranges.keys(), ...lookup.pending.keys()]);
  if (ending !== undefined) reading.track(() => [...ending.unfinished, ...waiting]);
  const untilChange = session.decoded({
    poll: (timeoutMs, visit) => source.poll(timeoutMs, visit),
    isAtEnd: () => lookup.hasNew || (waiting.size === 0 && source.isAtEnd()),
  });
  for (let found = first; ; ) {
    const ranges = await reading.unlessStopped(begin(session, found, found === first ? undefined : lookup.startMs));
    if (ranges === undefined) return;
    source.add(ranges);
    for (const { topic, partition } of ranges) waiting.delete(partitionName(topic, partition));
    reading.isFollowing = ending === undefined;
    await reading.printAll(untilChange);
    if (reading.isOver || !lookup.hasNew) return;
    found = lookup.take();
    await reading.unlessStopped(warnOfRanges(session, found));
  }
}
