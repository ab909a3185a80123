/** Decides whether a consumer falls behind. It compares from commit to commit, because the lag always grows between two of them. */

import { count, counted } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import { nameOfPartition } from '../../client/types.ts';
import type { CommandPrefix } from '../words.ts';
import type { Cadence } from './commit-cadence.ts';
import { type Consumer, openReadings } from './consumers.ts';
import * as messages from './messages.ts';
import { endAt, firstArrival, isWaiting, lagMsOf, lastMoveMs, maxOf, offsetAt, sumOf } from './offset-history.ts';
import { WATCH_MS } from './stalls.ts';
import type { Assessment, GroupEvidence } from './types.ts';

/**
 * The lag must grow for at least MIN_WINDOW_MS, so that a burst does not count. Only the commits within WINDOW_MS are
 * compared.
 */
const MIN_SPAN_MS = 14_000;
const SPAN_MS = 60_000;
/** A broker samples each partition's end offset at this interval. */
const MARK_MS = 5000;
/**
 * The produce rate must exceed the commit rate by this factor. A short observation of an external cluster may miss part
 * of a commit's records.
 */
const EXCESS = 1.05;
const SHORT_LOOK_EXCESS = 1.25;

interface Point {
  readonly timeMs: number;
  readonly end: number;
  readonly committed: number;
}

function exceeds(from: Point, to: Point, factor: number): boolean {
  return to.committed > from.committed && to.end - from.end > factor * (to.committed - from.committed) + 1;
}

/** The first and last commit of a window in which more was produced than committed. */
function growthOf(
  consumer: Consumer,
  cadence: Cadence,
  { nowMs, watchedSinceMs }: GroupEvidence,
): [Point, Point] | undefined {
  const partitions = consumer.partitions.filter(({ next }) => next !== null);
  const starts = partitions.map(
    (partition) =>
      (partition.moves.length === 0 ? partition.next : openReadings(consumer, partition)[0]?.firstOffset) ??
      partition.moves[0]?.[1] ??
      0,
  );
  const pointAt = (timeMs: number): Point => ({
    timeMs,
    end: sumOf(partitions, (partition) => endAt(partition, timeMs)),
    committed: sumOf([...partitions.entries()], ([i, it]) => offsetAt(it.moves, timeMs) ?? starts[i] ?? 0),
  });
  if (watchedSinceMs !== null && nowMs - watchedSinceMs < 2 * MIN_SPAN_MS) {
    const [first, last] = [pointAt(watchedSinceMs), pointAt(nowMs)];
    const isOld = partitions.some(
      (partition) => isWaiting(partition) && nowMs - firstArrival(partition, nowMs).toMs > MIN_SPAN_MS,
    );
    return nowMs - watchedSinceMs >= WATCH_MS && isOld && exceeds(first, last, SHORT_LOOK_EXCESS)
      ? [first, last]
      : undefined;
  }
  const knownMs = maxOf(partitions, ({ isCut, moves, ends }) =>
    Math.max(isCut ? (moves[0]?.[0] ?? 0) : 0, ends[0]?.[0] ?? 0),
  );
  const seconds = new Map(cadence.moves.map(({ timeMs }) => [Math.floor(timeMs / 1000), timeMs]));
  const times = [...seconds.values()].filter((timeMs) => timeMs >= knownMs);
  const recent = times.filter((timeMs, i) => nowMs - timeMs <= SPAN_MS || i >= times.length - 3).map(pointAt);
  const isCaughtUp = ({ timeMs, committed }: Point): boolean =>
    sumOf(partitions, ({ ends }) => offsetAt(ends, timeMs) ?? 0) <= committed;
  const points = recent.slice(Math.max(0, recent.findLastIndex(isCaughtUp)));
  const [first, last] = [points[0], points.at(-1)];
  if (first === undefined || last === undefined || last.timeMs - first.timeMs < MIN_SPAN_MS) return undefined;
  const distance = ({ timeMs }: Point): number => Math.abs(2 * timeMs - first.timeMs - last.timeMs);
  const middle = points.reduce((best, point) => (distance(point) < distance(best) ? point : best));
  const hasHalves = Math.min(middle.timeMs - first.timeMs, last.timeMs - middle.timeMs) >= MARK_MS * 0.9;
  const stillArrive = pointAt(nowMs).end > pointAt(nowMs - 2 * MARK_MS).end;
  const isBehind = last.end - last.committed > ((last.end - first.end) * MARK_MS) / 2 / (last.timeMs - first.timeMs);
  const grows = hasHalves && exceeds(first, middle, EXCESS) && exceeds(middle, last, EXCESS);
  return grows && stillArrive && isBehind ? [first, last] : undefined;
}

function rateText(perSecond: number): string {
  return `${perSecond < 10 ? perSecond.toFixed(1) : count(Math.round(perSecond))}/s`;
}

/** Assesses a consumer that commits fewer records than arrive; undefined when it keeps up. */
export function fallingBehind(
  consumer: Consumer,
  cadence: Cadence,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment | undefined {
  const { nowMs, members, partitions } = evidence;
  const [first, last] = growthOf(consumer, cadence, evidence) ?? [];
  const waiting = consumer.partitions.filter(isWaiting);
  if (first === undefined || last === undefined || waiting.length === 0) return undefined;
  // A partition that is stalled lets the lag grow, too, but its consumer has time to spare.
  const served = consumer.partitions.filter((partition) => last.timeMs - lastMoveMs(partition) < MARK_MS * 0.8);
  const keepsUp = served.every(
    (partition) => !isWaiting(partition) || lagMsOf(partition, nowMs) <= nowMs - last.timeMs + MARK_MS,
  );
  if (keepsUp && waiting.some((partition) => !served.includes(partition))) return undefined;
  // Markers take offsets, too.
  const recordShare = sumOf(waiting, ({ lag }) => lag) / sumOf(waiting, ({ log, next }) => log.endOffset - next);
  const rate = (offsets: number): string => rateText((offsets * recordShare * 1000) / (last.timeMs - first.timeMs));
  const topics = messages.topicsOf(waiting);
  const [topic = ''] = topics;
  const partitionCount = partitions.filter((partition) => partition.topic === topic).length;
  const canShare = waiting.length > 1;
  const needsPartitions = !canShare && partitionCount <= members.length;
  const advice = canShare
    ? 'More members help, as long as there are more partitions than members.'
    : needsPartitions
      ? 'More members help only with more partitions.'
      : `All lag is in ${waiting.map(nameOfPartition).join()}, so more members do not help.`;
  return {
    kind: 'falling-behind',
    severity: 'warning',
    rule: 'lag-grows',
    sinceMs: first.timeMs,
    client: consumer.clientId,
    topics,
    sentence: `${messages.groupText(evidence)} is falling behind: records arrive at ${rate(last.end - first.end)} and ${messages.clientText(consumer)} consumes ${rate(last.committed - first.committed)}, for at least ${durationText(nowMs - first.timeMs)}. ${advice}`,
    evidence: [
      messages.lagText(waiting, nowMs),
      counted(members.length, 'member'),
      counted(partitions.length, 'partition'),
    ],
    ...(needsPartitions
      ? messages.addPartitionsCommand(prefix, topic, 2 * partitionCount)
      : messages.describeCommand(prefix, evidence)),
  };
}
