/**
 * Orders the joins, leaves and rebalances of a group. Timestamps cannot: two events may share a millisecond, or a
 * process pause may separate related ones.
 */
import type { MemberSession } from '../../../server/broker/operations.ts';
import { maxOf } from './offset-history.ts';
import type { GroupEvidence } from './types.ts';

interface EventOrder {
  /** True when a member of a classic group has not joined the last rebalance. */
  isRejoinPending(session: MemberSession): boolean;
  /** True when a member's departure triggered a rebalance. */
  hasEndedWithRebalance(session: MemberSession): boolean;
  /** The number of rebalances since a member last joined or left. */
  readonly rebalancesSinceChange: number;
  /** The current member that joined the last rebalance first. */
  readonly initiator: MemberSession | undefined;
}

function firstSince(
  start: number,
  sessions: readonly MemberSession[],
  positionOf: (session: MemberSession) => number,
): MemberSession | undefined {
  return sessions
    .filter((session) => session.end === null && positionOf(session) >= start)
    .sort((a, b) => positionOf(a) - positionOf(b))[0];
}

function bySequence(sessions: readonly MemberSession[], rebalances: readonly number[]): EventOrder {
  const last = rebalances.at(-1) ?? 0;
  const lastChange = maxOf(sessions, ({ joinedSequence = 0, end }) => end?.sequence ?? joinedSequence);
  // One request or timeout may remove several members before their rebalance starts.
  const leadsToRebalance = (sequence: number, kind: string): boolean =>
    rebalances.includes(sequence + 1) ||
    (sessions.some(({ end }) => end?.sequence === sequence + 1 && end.kind === kind) &&
      leadsToRebalance(sequence + 1, kind));
  return {
    isRejoinPending: ({ awaitingSequence = 0 }) => awaitingSequence < last,
    hasEndedWithRebalance: ({ end }) => end?.sequence !== undefined && leadsToRebalance(end.sequence, end.kind),
    rebalancesSinceChange: rebalances.filter((sequence) => sequence > lastChange).length,
    initiator: firstSince(last, sessions, ({ awaitingSequence = 0 }) => awaitingSequence),
  };
}

/** The events of one request are usually no further apart. */
const SAME_REQUEST_MS = 500;

/** An estimate for brokers before release 0.7.0, which report only times. */
function byTime(sessions: readonly MemberSession[], rebalancesMs: readonly number[]): EventOrder {
  const lastMs = rebalancesMs.at(-1) ?? 0;
  const lastChangeMs = maxOf(sessions, ({ joinedMs, end }) => end?.timeMs ?? joinedMs ?? 0);
  return {
    isRejoinPending: ({ rejoinedMs, joinedMs }) => Math.max(rejoinedMs, joinedMs ?? 0) < lastMs - SAME_REQUEST_MS,
    hasEndedWithRebalance: ({ end }) =>
      end !== null && rebalancesMs.some((timeMs) => timeMs >= end.timeMs && timeMs - end.timeMs < SAME_REQUEST_MS),
    rebalancesSinceChange: rebalancesMs.filter((timeMs) => timeMs > lastChangeMs).length,
    initiator: firstSince(lastMs, sessions, ({ rejoinedMs }) => rejoinedMs),
  };
}

export function eventOrderOf({ history }: GroupEvidence): EventOrder {
  const { sessions = [], rebalancesMs = [], rebalanceSequences } = history ?? {};
  return rebalanceSequences === undefined ? byTime(sessions, rebalancesMs) : bySequence(sessions, rebalanceSequences);
}
