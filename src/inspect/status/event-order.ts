/**
 * Orders the joins, leaves and rebalances of a group. Timestamps cannot: two events may share a millisecond, or a
 * process pause may separate related ones.
 */
import type { Life } from '../../broker/operations.ts';
import { maxOf } from './offset-history.ts';
import type { GroupEvidence } from './types.ts';

interface EventOrder {
  /** True when a member of a classic group has not joined the last rebalance. */
  isAwaited(life: Life): boolean;
  /** True when the end of a member has started a rebalance. */
  hasEndedWithRebalance(life: Life): boolean;
  /** The number of rebalances since a member last joined or ended. */
  readonly rebalancesSinceChange: number;
  /** The current member that joined the last rebalance first. */
  readonly initiator: Life | undefined;
}

function firstSince(start: number, lives: readonly Life[], positionOf: (life: Life) => number): Life | undefined {
  return lives
    .filter((life) => life.end === null && positionOf(life) >= start)
    .sort((a, b) => positionOf(a) - positionOf(b))[0];
}

function bySequence(lives: readonly Life[], rebalances: readonly number[]): EventOrder {
  const last = rebalances.at(-1) ?? 0;
  const lastChange = maxOf(lives, ({ joinedSequence = 0, end }) => end?.sequence ?? joinedSequence);
  // One request or timeout may remove several members before their rebalance starts.
  const leadsToRebalance = (sequence: number, kind: string): boolean =>
    rebalances.includes(sequence + 1) ||
    (lives.some(({ end }) => end?.sequence === sequence + 1 && end.kind === kind) &&
      leadsToRebalance(sequence + 1, kind));
  return {
    isAwaited: ({ awaitingSequence = 0 }) => awaitingSequence < last,
    hasEndedWithRebalance: ({ end }) => end?.sequence !== undefined && leadsToRebalance(end.sequence, end.kind),
    rebalancesSinceChange: rebalances.filter((sequence) => sequence > lastChange).length,
    initiator: firstSince(last, lives, ({ awaitingSequence = 0 }) => awaitingSequence),
  };
}

/** The events of one request are usually no further apart. */
const SAME_REQUEST_MS = 500;

/** An estimate for brokers before release 0.7.0, which report only times. */
function byTime(lives: readonly Life[], rebalancesMs: readonly number[]): EventOrder {
  const lastMs = rebalancesMs.at(-1) ?? 0;
  const lastChangeMs = maxOf(lives, ({ joinedMs, end }) => end?.timeMs ?? joinedMs ?? 0);
  return {
    isAwaited: ({ rejoinedMs, joinedMs }) => Math.max(rejoinedMs, joinedMs ?? 0) < lastMs - SAME_REQUEST_MS,
    hasEndedWithRebalance: ({ end }) =>
      end !== null && rebalancesMs.some((timeMs) => timeMs >= end.timeMs && timeMs - end.timeMs < SAME_REQUEST_MS),
    rebalancesSinceChange: rebalancesMs.filter((timeMs) => timeMs > lastChangeMs).length,
    initiator: firstSince(lastMs, lives, ({ rejoinedMs }) => rejoinedMs),
  };
}

export function eventOrderOf({ account }: GroupEvidence): EventOrder {
  const { lives = [], rebalancesMs = [], rebalanceSequences } = account ?? {};
  return rebalanceSequences === undefined ? byTime(lives, rebalancesMs) : bySequence(lives, rebalanceSequences);
}
