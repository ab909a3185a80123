import { Fetcher } from '../../../client/consumer/fetcher.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { type StartPosition, trimRanges } from '../../records/offset-ranges.ts';
import { warnOfRanges } from './banner.ts';
import { newestRecords } from './newest.ts';
import { isBounded, startOf } from './options.ts';
import { FollowingSource } from './partitions/following-source.ts';
import { RangeSource, type TopicRange } from './partitions/range-source.ts';
import type { ConsumeSession } from './session.ts';

/** Prints the newest records of the ranges. */
async function printTail(
  { options, loop, wrapSource }: ConsumeSession,
  fetcher: Fetcher,
  ranges: readonly TopicRange[],
): Promise<void> {
  const count = Math.min(options.tail ?? 0, loop.remainingCount);
  const records = await newestRecords(fetcher, ranges, count, loop.matches, (source, visit) =>
    loop.readToEnd(wrapSource(source), visit),
  );
  if (loop.isStopped) return;
  for (const record of records) loop.print(record);
  loop.output.buffer.flush();
}

/**
 * Applies the start options to partitions that have become available, and returns the ranges that are left to read.
 * @param lateSinceMs the start of the command, for partitions that were unavailable then. Their later records count as new.
 */
async function applyStartPosition(
  session: ConsumeSession,
  logRanges: readonly TopicRange[],
  lateSinceMs?: number,
): Promise<TopicRange[]> {
  const { options, fetcher, fetcherOptions } = session;
  const start = startOf(options);
  const isFollowingLate = lateSinceMs !== undefined && !isBounded(options);
  const end: StartPosition = isFollowingLate ? { kind: 'time', timestampMs: lateSinceMs } : { kind: 'end' };
  const ranges = await trimRanges(fetcher.client, logRanges, start.kind === 'end' ? end : start);
  if (options.tail === undefined) return ranges;
  const newer = await trimRanges(fetcher.client, ranges, end);
  const older = ranges.map((range, i) => ({ ...range, to: newer[i]?.from ?? range.to }));
  if (lateSinceMs === undefined) await printTail(session, fetcher, older);
  else {
    // The other partitions keep their positions in the first fetcher.
    const tailFetcher = new Fetcher(fetcher.client.createSibling(), { ...fetcherOptions, resetsToNearest: true });
    await printTail(session, tailFetcher, older).finally(() => tailFetcher.close());
  }
  return newer;
}

/**
 * Prints records with manual assignment. Partitions missing from `initialRanges` are added when their leaders respond.
 */
export async function readPartitions(session: ConsumeSession, initialRanges: readonly TopicRange[]): Promise<void> {
  const { options, fetcher, watcher, lookup, loop } = session;
  const boundedSource = isBounded(options) ? new RangeSource(fetcher) : undefined;
  const source = boundedSource ?? new FollowingSource(fetcher, watcher);
  const pendingPartitions = new Set([...lookup.ranges.keys(), ...lookup.pending.keys()]);
  if (boundedSource !== undefined) loop.trackUnfinished(() => [...boundedSource.unfinished, ...pendingPartitions]);
  const untilNewRanges = session.wrapSource({
    poll: (timeoutMs, visit) => source.poll(timeoutMs, visit),
    isAtEnd: () => lookup.hasNewRanges || (pendingPartitions.size === 0 && source.isAtEnd()),
  });
  for (let available = initialRanges; ; ) {
    const ranges = await loop.unlessStopped(
      applyStartPosition(session, available, available === initialRanges ? undefined : lookup.startMs),
    );
    if (ranges === undefined) return;
    source.add(ranges);
    for (const { topic, partition } of ranges) pendingPartitions.delete(partitionName(topic, partition));
    loop.isFollowing = boundedSource === undefined;
    await loop.printAll(untilNewRanges);
    if (loop.isDone || !lookup.hasNewRanges) return;
    available = lookup.drainNewRanges();
    await loop.unlessStopped(warnOfRanges(session, available));
  }
}
