/** Decides whether a consumer falls behind. It compares from commit to commit, because the lag always grows between two of them. */

import { formatCount, pluralize } from '../../../common/base/text/counts.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { CommandPrefix } from '../format.ts';
import type { CommitCadence } from './commit-cadence.ts';
import { type Consumer, openFetchHistories } from './consumers.ts';
import * as messages from './messages.ts';
import {
  endOffsetAt,
  hasLag,
  lagMsOf,
  lastCommitMs,
  maxOf,
  offsetAt,
  oldestLagArrival,
  sumOf,
} from './offset-history.ts';
import { MIN_OBSERVATION_MS } from './stalls.ts';
import type { Assessment, GroupEvidence } from './types.ts';

/**
 * The lag must grow for at least MIN_WINDOW_MS, so that a burst does not count. Only the commits within WINDOW_MS are
 * compared.
 */
const MIN_WINDOW_MS = 14_000;
const WINDOW_MS = 60_000;
/** A broker samples each partition's end offset at this interval. */
const SAMPLE_INTERVAL_MS = 5000;
/**
 * The produce rate must exceed the commit rate by this factor. A short observation of an external cluster may miss part
 * of a commit's records.
 */
const GROWTH_FACTOR = 1.05;
const SHORT_WINDOW_GROWTH_FACTOR = 1.25;

interface LagSample {
  readonly timeMs: number;
  readonly end: number;
  readonly committed: number;
}

function isLagGrowing(from: LagSample, to: LagSample, factor: number): boolean {
  return to.committed > from.committed && to.end - from.end > factor * (to.committed - from.committed) + 1;
}

/** The first and last commit of a window in which more was produced than committed. */
function growthOf(
  consumer: Consumer,
  cadence: CommitCadence,
  { nowMs, watchedSinceMs }: GroupEvidence,
): [LagSample, LagSample] | undefined {
  const partitions = consumer.partitions.filter(({ next }) => next !== null);
  const starts = partitions.map(
    (partition) =>
      (partition.commitHistory.length === 0
        ? partition.next
        : openFetchHistories(consumer, partition)[0]?.firstOffset) ??
      partition.commitHistory[0]?.[1] ??
      0,
  );
  const pointAt = (timeMs: number): LagSample => ({
    timeMs,
    end: sumOf(partitions, (partition) => endOffsetAt(partition, timeMs)),
    committed: sumOf([...partitions.entries()], ([i, it]) => offsetAt(it.commitHistory, timeMs) ?? starts[i] ?? 0),
  });
  if (watchedSinceMs !== null && nowMs - watchedSinceMs < 2 * MIN_WINDOW_MS) {
    const [first, last] = [pointAt(watchedSinceMs), pointAt(nowMs)];
    const isOld = partitions.some(
      (partition) => hasLag(partition) && nowMs - oldestLagArrival(partition, nowMs).toMs > MIN_WINDOW_MS,
    );
    return nowMs - watchedSinceMs >= MIN_OBSERVATION_MS &&
      isOld &&
      isLagGrowing(first, last, SHORT_WINDOW_GROWTH_FACTOR)
      ? [first, last]
      : undefined;
  }
  const historyStartMs = maxOf(partitions, ({ isHistoryTruncated, commitHistory, endOffsetHistory }) =>
    Math.max(isHistoryTruncated ? (commitHistory[0]?.[0] ?? 0) : 0, endOffsetHistory[0]?.[0] ?? 0),
  );
  const seconds = new Map(cadence.advances.map(({ timeMs }) => [Math.floor(timeMs / 1000), timeMs]));
  const times = [...seconds.values()].filter((timeMs) => timeMs >= historyStartMs);
  const recent = times.filter((timeMs, i) => nowMs - timeMs <= WINDOW_MS || i >= times.length - 3).map(pointAt);
  const isCaughtUp = ({ timeMs, committed }: LagSample): boolean =>
    sumOf(partitions, ({ endOffsetHistory }) => offsetAt(endOffsetHistory, timeMs) ?? 0) <= committed;
  const points = recent.slice(Math.max(0, recent.findLastIndex(isCaughtUp)));
  const [first, last] = [points[0], points.at(-1)];
  if (first === undefined || last === undefined || last.timeMs - first.timeMs < MIN_WINDOW_MS) return undefined;
  const distance = ({ timeMs }: LagSample): number => Math.abs(2 * timeMs - first.timeMs - last.timeMs);
  const middle = points.reduce((best, point) => (distance(point) < distance(best) ? point : best));
  const hasHalves = Math.min(middle.timeMs - first.timeMs, last.timeMs - middle.timeMs) >= SAMPLE_INTERVAL_MS * 0.9;
  const isStillProducing = pointAt(nowMs).end > pointAt(nowMs - 2 * SAMPLE_INTERVAL_MS).end;
  const isBehind =
    last.end - last.committed > ((last.end - first.end) * SAMPLE_INTERVAL_MS) / 2 / (last.timeMs - first.timeMs);
  const grows = hasHalves && isLagGrowing(first, middle, GROWTH_FACTOR) && isLagGrowing(middle, last, GROWTH_FACTOR);
  return grows && isStillProducing && isBehind ? [first, last] : undefined;
}

function rateText(perSecond: number): string {
  return `${perSecond < 10 ? perSecond.toFixed(1) : formatCount(Math.round(perSecond))}/s`;
}

/** Assesses a consumer that commits fewer records than arrive; undefined when it keeps up. */
export function fallingBehind(
  consumer: Consumer,
  cadence: CommitCadence,
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment | undefined {
  const { nowMs, members, partitions } = evidence;
  const [first, last] = growthOf(consumer, cadence, evidence) ?? [];
  const lagging = consumer.partitions.filter(hasLag);
  if (first === undefined || last === undefined || lagging.length === 0) return undefined;
  // A partition that is stalled lets the lag grow, too, but its consumer has time to spare.
  const recentlyCommitted = consumer.partitions.filter(
    (partition) => last.timeMs - lastCommitMs(partition) < SAMPLE_INTERVAL_MS * 0.8,
  );
  const keepsUp = recentlyCommitted.every(
    (partition) => !hasLag(partition) || lagMsOf(partition, nowMs) <= nowMs - last.timeMs + SAMPLE_INTERVAL_MS,
  );
  if (keepsUp && lagging.some((partition) => !recentlyCommitted.includes(partition))) return undefined;
  // Markers take offsets, too.
  const recordRatio = sumOf(lagging, ({ lag }) => lag) / sumOf(lagging, ({ log, next }) => log.endOffset - next);
  const rate = (offsets: number): string => rateText((offsets * recordRatio * 1000) / (last.timeMs - first.timeMs));
  const topics = messages.topicsOf(lagging);
  const [topic = ''] = topics;
  const partitionCount = partitions.filter((partition) => partition.topic === topic).length;
  const canScaleOut = lagging.length > 1;
  const needsPartitions = !canScaleOut && partitionCount <= members.length;
  const hint = canScaleOut
    ? 'More members help, as long as there are more partitions than members.'
    : needsPartitions
      ? 'More members help only with more partitions.'
      : `All lag is in ${lagging.map(nameOfPartition).join()}, so more members do not help.`;
  return {
    kind: 'falling-behind',
    severity: 'warning',
    rule: 'lag-grows',
    sinceMs: first.timeMs,
    client: consumer.clientId,
    topics,
    sentence: `${messages.groupText(evidence)} is falling behind: records arrive at ${rate(last.end - first.end)} and ${messages.clientText(consumer)} consumes ${rate(last.committed - first.committed)}, for at least ${durationText(nowMs - first.timeMs)}. ${hint}`,
    evidence: [
      messages.lagText(lagging, nowMs),
      pluralize(members.length, 'member'),
      pluralize(partitions.length, 'partition'),
    ],
    ...(needsPartitions
      ? messages.addPartitionsCommand(prefix, topic, 2 * partitionCount)
      : messages.describeGroupCommand(prefix, evidence)),
  };
}
