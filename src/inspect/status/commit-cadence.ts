/** Estimates a consumer's usual commit interval from its past commits. A gap in commits is judged against it. */

import { type Consumer, openReadings } from './consumers.ts';
import { arrivalOf, maxOf } from './offset-history.ts';
import type { PartitionEvidence } from './types.ts';

/** Commits of several partitions within this time are one commit. */
const TOGETHER_MS = 200;

/** A commit that has moved the offset of one partition. */
interface Move {
  readonly partition: PartitionEvidence;
  readonly timeMs: number;
  readonly offsetCount: number;
  /** The first of the committed records has arrived between these times. */
  readonly arrival: { readonly fromMs: number; readonly toMs: number };
}

export interface Cadence {
  /** The offset advances since the consumer joined, oldest first. */
  readonly moves: readonly Move[];
  /** How many offsets each commit advanced, summed over all partitions. */
  readonly steps: readonly number[];
  /** The lower and upper bound of the longest time without a commit while there was lag. */
  readonly pauseMs: number;
  readonly maxPauseMs: number;
  /** The bounds of the time for one record in the consumer's quickest commit; undefined before the first commit. */
  readonly recordMs: { readonly min: number; readonly max: number } | undefined;
}

function movesOf(consumer: Consumer, partition: PartitionEvidence, sinceMs: number, nowMs: number): Move[] {
  const { moves, isCut, ends, log } = partition;
  const start = openReadings(consumer, partition)[0]?.firstOffset ?? log?.startOffset;
  return moves.flatMap(([timeMs, offset], i) => {
    const before = moves[i - 1]?.[1] ?? (isCut ? undefined : start);
    if (timeMs < sinceMs || before === undefined || offset <= before) return [];
    // A marker that lay at the old offset may be much older than the records.
    const arrival = arrivalOf(ends, Math.min(before + 1, offset - 1), nowMs);
    return { partition, timeMs, offsetCount: offset - before, arrival };
  });
}

export function cadenceOf(consumer: Consumer, sinceMs: number, nowMs: number): Cadence {
  const { partitions } = consumer;
  const moves = partitions
    .flatMap((partition) => movesOf(consumer, partition, sinceMs, nowMs))
    .sort((a, b) => a.timeMs - b.timeMs);
  // Before this time some partition's commit history is truncated, so an apparent gap may not be real.
  const knownMs = maxOf(partitions, ({ isCut, moves: [first] }) => (isCut ? (first?.[0] ?? 0) : 0));
  const commits: { timeMs: number; step: number; fromMs: number; toMs: number }[] = [];
  for (const { timeMs, offsetCount, arrival } of moves.filter((move) => move.timeMs > knownMs)) {
    const last = commits.at(-1);
    if (last === undefined || timeMs - last.timeMs > TOGETHER_MS)
      commits.push({ timeMs, step: offsetCount, ...arrival });
    else {
      last.step += offsetCount;
      last.fromMs = Math.min(last.fromMs, arrival.fromMs);
      last.toMs = Math.min(last.toMs, arrival.toMs);
    }
  }
  const pauses = commits.map(({ timeMs, step, fromMs, toMs }, i) => {
    const beforeMs = commits[i - 1]?.timeMs ?? Math.max(sinceMs, knownMs);
    return { step, minMs: Math.max(0, timeMs - Math.max(beforeMs, toMs)), maxMs: timeMs - Math.max(beforeMs, fromMs) };
  });
  const quickest = (key: 'minMs' | 'maxMs'): number => Math.min(...pauses.map((pause) => pause[key] / pause.step));
  return {
    moves,
    steps: pauses.map(({ step }) => step),
    pauseMs: maxOf(pauses, ({ minMs }) => minMs),
    maxPauseMs: maxOf(pauses, ({ maxMs }) => maxMs),
    recordMs: pauses.length === 0 ? undefined : { min: quickest('minMs'), max: quickest('maxMs') },
  };
}
