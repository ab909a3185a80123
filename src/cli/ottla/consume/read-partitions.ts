import { type DamagedOffsets, damagedText } from '../../../admin/inspect/damaged-offsets.ts';
import { Fetcher } from '../../../client/consumer/fetcher.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { CommandError } from '../../framework/error.ts';
import { type StartPosition, trimRanges } from '../../records/offset-ranges.ts';
import { printBanner, warnOfRanges } from './banner.ts';
import { isBounded, startOf } from './options.ts';
import { FollowingSource } from './partitions/following-source.ts';
import { RangeSource, type TopicRange } from './partitions/range-source.ts';
import { printTail, type TailOutput } from './print-tail.ts';
import type { ConsumeSession } from './session.ts';
import { skippingDamage } from './skip-damage.ts';

/**
 * Applies the start options to partitions that have become available, and returns the ranges that are left to read.
 * @param lateSinceMs the start of the command, for partitions that were unavailable then. Their later records count as new.
 */
async function applyStartPosition(
  session: ConsumeSession,
  logRanges: readonly TopicRange[],
  output: TailOutput,
  lateSinceMs: number | undefined,
): Promise<TopicRange[]> {
  const { options, fetcher, fetcherOptions } = session;
  const start = startOf(options);
  const isFollowingLate = lateSinceMs !== undefined && !isBounded(options);
  const end: StartPosition = isFollowingLate ? { kind: 'time', timestampMs: lateSinceMs } : { kind: 'end' };
  const ranges = await trimRanges(fetcher.client, logRanges, start.kind === 'end' ? end : start);
  if (options.tail === undefined) return ranges;
  const newer = await trimRanges(fetcher.client, ranges, end);
  const older = ranges.map((range, i) => ({ ...range, to: newer[i]?.from ?? range.to }));
  if (lateSinceMs === undefined) await printTail(session, fetcher, older, output);
  else {
    // The other partitions keep their positions in the first fetcher.
    const tailFetcher = new Fetcher(fetcher.client.createSibling(), { ...fetcherOptions, resetsToNearest: true });
    await printTail(session, tailFetcher, older, output).finally(() => tailFetcher.close());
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
  let damagedCount = 0;
  const onDamage = (range: DamagedOffsets): void => {
    damagedCount += range.lastOffset - range.firstOffset + 1;
    session.warn(`skipped unreadable records: ${damagedText([range])}`);
  };
  // Only a search or a tail goes on behind damage. A plain read stops there, so that a copy gets no hole.
  const reader =
    loop.matches === undefined && !options.skipsDamage ? source : skippingDamage(session, fetcher, source, onDamage);
  const untilNewRanges = session.wrapSource({
    poll: (timeoutMs, visit) => reader.poll(timeoutMs, visit),
    isAtEnd: () => lookup.hasNewRanges || (pendingPartitions.size === 0 && source.isAtEnd()),
  });
  for (let available = initialRanges; ; available = lookup.drainNewRanges()) {
    const isLate = available !== initialRanges;
    // Its requests share a round trip with those for the start position.
    const introduction = (isLate ? warnOfRanges : printBanner)(session, available);
    const starting = applyStartPosition(
      session,
      available,
      { introduction, onDamage },
      isLate ? lookup.startMs : undefined,
    );
    const [ranges] = (await loop.unlessStopped(Promise.all([starting, introduction]))) ?? [];
    if (ranges === undefined) return;
    source.add(ranges);
    for (const { topic, partition } of ranges) pendingPartitions.delete(partitionName(topic, partition));
    loop.isFollowing = boundedSource === undefined;
    await loop.printAll(untilNewRanges);
    if (loop.isDone || !lookup.hasNewRanges) break;
  }
  if (damagedCount > 0)
    throw new CommandError('INCOMPLETE', `the result lacks ${pluralize(damagedCount, 'damaged offset')}`);
}
