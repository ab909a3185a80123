/** Finds consumer runs, each from an application's start to its exit, in a group's membership history. */
import type { MemberSession } from '../../../server/broker/operations.ts';
import { fetchHistoriesOf, hasDeparted, hasLeftTemporarily, isSameClient, sessionsByMemberId } from './consumers.ts';
import type { GroupEvidence, MemberEvidence } from './types.ts';

/** This many consecutive exits are a crash loop. Fewer may be manual restarts. */
export const MIN_LOOP_RUNS = 3;
/** A loop is over when there was no exit for this long, or for three of its periods. */
export const LOOP_QUIET_PERIOD_MS = 60_000;
/** A client that has only lost its connection is back with its next heartbeat. A static member may restart for a while. */
const RECONNECT_GRACE_MS = 7000;
const STATIC_RESTART_GRACE_MS = 15_000;
/** The connections of a process that ends close within this time. */
export const EXIT_CLOSE_WINDOW_MS = 500;

/** A run of an application that has ended. */
export interface ConsumerRun {
  readonly clientId: string;
  readonly startMs: number;
  readonly endMs: number;
  /** True when it has ended without leaving the group. */
  readonly isUncleanExit: boolean;
  /** The evidence that tells how it ended. */
  readonly exitText: string;
  readonly session?: MemberSession;
}

export interface DeadMember {
  readonly member: MemberEvidence;
  readonly session: MemberSession;
  readonly sinceMs: number;
}

/** The members whose processes have ended, although the group still counts them. */
export function deadMembers({ history, members, partitions, nowMs }: GroupEvidence): DeadMember[] {
  const sessions = sessionsByMemberId(history?.sessions);
  return members.flatMap((member) => {
    const session = sessions.get(member.memberId);
    if (session === undefined || hasDeparted(session)) return [];
    const sinceMs = session.closedMs ?? (hasLeftTemporarily(session) ? session.end?.timeMs : undefined);
    if (sinceMs === undefined) return [];
    const candidates = partitions.filter(({ memberId }) => memberId === member.memberId || memberId === null);
    // A new connection with its client id counts as a reconnect, unless a new member with that client id has joined.
    const mayHaveReconnected = (): boolean =>
      (history?.reconnections ?? []).some(
        (reconnection) => isSameClient(reconnection, member) && reconnection.timeMs >= sinceMs,
      ) &&
      !history?.sessions.some(({ clientId, connectedMs }) => clientId === member.clientId && connectedMs >= sinceMs);
    const fetches = candidates.flatMap(({ fetchHistories }) => fetchHistoriesOf(member, session, fetchHistories));
    const closedTogether = fetches.some(({ closedMs }) => Math.abs((closedMs ?? 0) - sinceMs) < EXIT_CLOSE_WINDOW_MS);
    // librdkafka closes only its connection to the coordinator when a heartbeat times out.
    const earlier = fetches.filter(
      ({ firstMs, closedMs }) => firstMs < sinceMs && (closedMs ?? nowMs) > sinceMs - EXIT_CLOSE_WINDOW_MS,
    );
    const isStillFetching =
      earlier.every(({ closedMs }) => closedMs === null) &&
      earlier.some(({ lastMs }) => lastMs > sinceMs + EXIT_CLOSE_WINDOW_MS);
    if (isStillFetching && session.end === null) return [];
    const hasEnded = closedTogether && !mayHaveReconnected();
    const graceMs = member.isStatic ? STATIC_RESTART_GRACE_MS : hasEnded ? EXIT_CLOSE_WINDOW_MS : RECONNECT_GRACE_MS;
    return nowMs - sinceMs >= graceMs ? { member, session, sinceMs } : [];
  });
}

/** The runs that have ended, with those of dead members. */
export function consumerRunsOf({ history, nowMs }: GroupEvidence, dead: readonly DeadMember[]): ConsumerRun[] {
  return (history?.sessions ?? []).flatMap((session) => {
    const { clientId, end, closedMs, joinedMs } = session;
    if (end === null && !dead.some((deadMember) => deadMember.session === session)) return [];
    const endMs = Math.min(closedMs ?? nowMs, end?.timeMs ?? nowMs);
    const isUncleanExit = end === null || end.kind === 'expired';
    const event = (end?.text ?? '').replace('; client reason: not provided', '').replace(/^is /, 'was ');
    const reason =
      closedMs !== null && isUncleanExit ? 'ended without leaving' : event.replace(/^leaves/, 'left the group');
    return {
      clientId,
      startMs: joinedMs ?? 0,
      endMs,
      isUncleanExit,
      exitText: `last exit: the member ${reason}`,
      session,
    };
  });
}

/** The longest sequence of non-overlapping runs. Members that exit concurrently are not a loop. */
export function consecutiveRuns<R extends ConsumerRun>(runs: readonly R[]): R[] {
  const sequence: R[] = [];
  for (const run of runs.toSorted((a, b) => a.endMs - b.endMs))
    if (run.startMs >= (sequence.at(-1)?.endMs ?? 0)) sequence.push(run);
  return sequence;
}

/** True while the next run of a loop is not overdue. */
export function isOngoing(sequence: readonly ConsumerRun[], quietPeriodMs: number, nowMs: number): boolean {
  const [firstMs = 0, lastMs = 0] = [sequence[0]?.endMs, sequence.at(-1)?.endMs];
  return (
    nowMs - lastMs < Math.max(quietPeriodMs, (MIN_LOOP_RUNS * (lastMs - firstMs)) / Math.max(1, sequence.length - 1))
  );
}
