/** Finds consumer runs, each from an application's start to its exit, in a group's membership history. */
import type { Life } from '../../broker/operations.ts';
import { isSameClient, livesById, readingsOf } from './consumers.ts';
import type { GroupEvidence, MemberEvidence } from './types.ts';

/** This many consecutive exits are a crash loop. Fewer may be manual restarts. */
export const ROUNDS = 3;
const LOOP_MS = 600_000;
/** A loop is over when there was no exit for this long, or for three of its periods. */
export const LOOP_PAUSE_MS = 60_000;
/** A client that has only lost its connection is back with its next heartbeat. A static member may restart for a while. */
const RECONNECT_MS = 7000;
const STATIC_RESTART_MS = 15_000;
/** The connections of a process that ends close within this time. */
export const TOGETHER_MS = 500;

/** A run of an application that has ended. */
export interface Run {
  readonly clientId: string;
  readonly startMs: number;
  readonly endMs: number;
  /** True when it has ended without leaving the group. */
  readonly isLost: boolean;
  /** The evidence that tells how it ended. */
  readonly exitText: string;
  readonly life?: Life;
}

export interface DeadMember {
  readonly member: MemberEvidence;
  readonly life: Life;
  readonly sinceMs: number;
}

/** The members whose processes have ended, although the group still counts them. */
export function deadMembers({ account, members, partitions, nowMs }: GroupEvidence): DeadMember[] {
  const lives = livesById(account?.lives);
  return members.flatMap((member) => {
    const life = lives.get(member.memberId);
    const sinceMs = life?.closedMs ?? life?.end?.timeMs;
    if (life === undefined || sinceMs === undefined) return [];
    const own = partitions.filter(({ memberId }) => memberId === member.memberId || memberId === null);
    // A new connection with its client id is its own, unless a successor has come.
    const mayBeBack = (): boolean =>
      (account?.reconnections ?? []).some(
        (reconnection) => isSameClient(reconnection, member) && reconnection.timeMs >= sinceMs,
      ) && !account?.lives.some(({ clientId, connectedMs }) => clientId === member.clientId && connectedMs >= sinceMs);
    const hasEnded = (): boolean =>
      own.some(({ readings }) =>
        readingsOf(member, life, readings).some(({ closedMs }) => Math.abs((closedMs ?? 0) - sinceMs) < TOGETHER_MS),
      ) && !mayBeBack();
    const patienceMs = member.isStatic ? STATIC_RESTART_MS : hasEnded() ? TOGETHER_MS : RECONNECT_MS;
    return nowMs - sinceMs >= patienceMs ? { member, life, sinceMs } : [];
  });
}

/** The runs that have ended in the last ten minutes, with those of dead members. */
export function runsOf({ account, nowMs }: GroupEvidence, dead: readonly DeadMember[]): Run[] {
  const runs = (account?.lives ?? []).flatMap((life) => {
    const { clientId, end, closedMs, joinedMs } = life;
    if (end === null && !dead.some((deadMember) => deadMember.life === life)) return [];
    const endMs = Math.min(closedMs ?? nowMs, end?.timeMs ?? nowMs);
    const isLost = end === null || end.kind === 'expired';
    const event = (end?.text ?? '').replace('; client reason: not provided', '').replace(/^is /, 'was ');
    const reason = closedMs !== null && isLost ? 'ended without leaving' : event.replace(/^leaves/, 'left the group');
    return { clientId, startMs: joinedMs ?? 0, endMs, isLost, exitText: `last exit: the member ${reason}`, life };
  });
  return runs.filter(({ endMs }) => nowMs - endMs < LOOP_MS);
}

/** The longest sequence of non-overlapping runs. Members that exit concurrently are not a loop. */
export function consecutiveRuns<R extends Run>(runs: readonly R[]): R[] {
  const rounds: R[] = [];
  for (const run of runs.toSorted((a, b) => a.endMs - b.endMs))
    if (run.startMs >= (rounds.at(-1)?.endMs ?? 0)) rounds.push(run);
  return rounds;
}

/** True while the next run of a loop is not overdue. */
export function isOngoing(rounds: readonly Run[], pauseMs: number, nowMs: number): boolean {
  const [firstMs = 0, lastMs = 0] = [rounds[0]?.endMs, rounds.at(-1)?.endMs];
  return nowMs - lastMs < Math.max(pauseMs, (ROUNDS * (lastMs - firstMs)) / Math.max(1, rounds.length - 1));
}
