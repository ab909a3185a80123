/** Estimates a consumer's usual commit interval from its past commits. A gap in commits is judged against it. */

import { type Consumer, openFetchHistories } from './consumers.ts';
import { arrivalOf, maxOf } from './offset-history.ts';
import type { PartitionEvidence } from './types.ts';

/** Commits of several partitions within this time are one commit. */
const COMMIT_MERGE_WINDOW_MS = 200;

/** A commit that has moved the offset of one partition. */
interface OffsetAdvance {
  readonly partition: PartitionEvidence;
  readonly timeMs: number;
  readonly offsetCount: number;
  /** The first of the committed records has arrived between these times. */
  readonly arrival: { readonly fromMs: number; readonly toMs: number };
}

export interface CommitCadence {
  /** The offset advances since the consumer joined, oldest first. */
  readonly advances: readonly OffsetAdvance[];
  /** How many offsets each commit advanced, summed over all partitions. */
  readonly commitSizes: readonly number[];
  /** The lower and upper bound of the longest time without a commit while there was lag. */
  readonly longestGapMs: number;
  readonly longestGapUpperBoundMs: number;
  /** The bounds of the time for one record in the consumer's quickest commit; undefined before the first commit. */
  readonly msPerRecord: { readonly min: number; readonly max: number } | undefined;
}

function advancesOf(consumer: Consumer, partition: PartitionEvidence, sinceMs: number, nowMs: number): OffsetAdvance[] {
  const { commitHistory, isHistoryTruncated, endOffsetHistory, log } = partition;
  const start = openFetchHistories(consumer, partition)[0]?.firstOffset ?? log?.startOffset;
  return commitHistory.flatMap(([timeMs, offset], i) => {
    const before = commitHistory[i - 1]?.[1] ?? (isHistoryTruncated ? undefined : start);
    if (timeMs < sinceMs || before === undefined || offset <= before) return [];
    // A marker that lay at the old offset may be much older than the records.
    const arrival = arrivalOf(endOffsetHistory, Math.min(before + 1, offset - 1), nowMs);
    return { partition, timeMs, offsetCount: offset - before, arrival };
  });
}

export function cadenceOf(consumer: Consumer, sinceMs: number, nowMs: number): CommitCadence {
  const { partitions } = consumer;
  const advances = partitions
    .flatMap((partition) => advancesOf(consumer, partition, sinceMs, nowMs))
    .sort((a, b) => a.timeMs - b.timeMs);
  // Before this time some partition's commit history is truncated, so an apparent gap may not be real.
  const historyStartMs = maxOf(partitions, ({ isHistoryTruncated, commitHistory: [first] }) =>
    isHistoryTruncated ? (first?.[0] ?? 0) : 0,
  );
  const commits: { timeMs: number; step: number; fromMs: number; toMs: number }[] = [];
  for (const { timeMs, offsetCount, arrival } of advances.filter((advance) => advance.timeMs > historyStartMs)) {
    const last = commits.at(-1);
    if (last === undefined || timeMs - last.timeMs > COMMIT_MERGE_WINDOW_MS)
      commits.push({ timeMs, step: offsetCount, ...arrival });
    else {
      last.step += offsetCount;
      last.fromMs = Math.min(last.fromMs, arrival.fromMs);
      last.toMs = Math.min(last.toMs, arrival.toMs);
    }
  }
  const gaps = commits.map(({ timeMs, step, fromMs, toMs }, i) => {
    const beforeMs = commits[i - 1]?.timeMs ?? Math.max(sinceMs, historyStartMs);
    return { step, minMs: Math.max(0, timeMs - Math.max(beforeMs, toMs)), maxMs: timeMs - Math.max(beforeMs, fromMs) };
  });
  const quickest = (key: 'minMs' | 'maxMs'): number => Math.min(...gaps.map((gap) => gap[key] / gap.step));
  return {
    advances,
    commitSizes: gaps.map(({ step }) => step),
    longestGapMs: maxOf(gaps, ({ minMs }) => minMs),
    longestGapUpperBoundMs: maxOf(gaps, ({ maxMs }) => maxMs),
    msPerRecord: gaps.length === 0 ? undefined : { min: quickest('minMs'), max: quickest('maxMs') },
  };
}
