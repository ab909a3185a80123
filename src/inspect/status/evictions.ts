/** The statuses of a consumer that processes records for so long that the group evicts it. */
import { count } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import type { Life } from '../../broker/operations.ts';
import type { CommandPrefix } from '../words.ts';
import { isOpenedBy } from './consumers.ts';
import * as messages from './messages.ts';
import { firstArrival, lastMoveMs, maxOf, type Waiting } from './offset-history.ts';
import { consecutiveRuns, isOngoing, LOOP_PAUSE_MS, ROUNDS, runsOf } from './runs.ts';
import type { Assessment, GroupEvidence } from './types.ts';

/** An application that leaves on purpose commits at its end, and closes its connections within this time. */
const CLOSING_MS = 2500;
/** The Java client says why it leaves a classic group. Other clients, and the new protocol, give no reason. */
const POLL_TIMEOUT = /poll timeout/;
const NO_REASON = /^leaves(?:; client reason: not provided)?$/;
const TIMED_OUT = /no heartbeat|in time/;

const CAUSES = {
  poll: 'exceeds max.poll.interval.ms',
  session: 'is busy or frozen, and sends no heartbeat within the session timeout',
  unsaid: 'leaves while processing records, probably because it exceeds max.poll.interval.ms',
} as const;

/**
 * Why the group may have evicted a member. `unsaid` (it left without a reason) counts only when the same process
 * rejoins.
 */
function causeOf({ end, closedMs, assignedMs }: Life, { partitions }: GroupEvidence): keyof typeof CAUSES | undefined {
  if (end === null || closedMs !== null) return undefined;
  if (POLL_TIMEOUT.test(end.text)) return 'poll';
  if (end.kind === 'expired') return TIMED_OUT.test(end.text) ? 'session' : undefined;
  const hasJustCommitted = partitions.some(({ moves }) =>
    moves.some(([timeMs]) => timeMs <= end.timeMs && end.timeMs - timeMs < CLOSING_MS),
  );
  return NO_REASON.test(end.text) && end.timeMs - assignedMs >= CLOSING_MS && !hasJustCommitted ? 'unsaid' : undefined;
}

/** Assesses an application that the group has removed several times in a row, and that has joined again each time. */
export function repeatedEvictions(
  evidence: GroupEvidence,
  waiting: readonly Waiting[],
  prefix: CommandPrefix,
): Assessment | undefined {
  const { nowMs, account } = evidence;
  const hasRejoined = (life: Life): boolean =>
    (account?.lives ?? []).some(
      (other) => other.clientId === life.clientId && other.connectedMs === life.connectedMs && other !== life,
    );
  const runs = runsOf(evidence, []).flatMap((run) => {
    const cause = run.life && causeOf(run.life, evidence);
    return run.life && cause && (cause !== 'unsaid' || hasRejoined(run.life)) ? { ...run, cause } : [];
  });
  const rounds = consecutiveRuns(runs);
  const [first, last] = [rounds[0], rounds.at(-1)];
  if (first === undefined || last === undefined || !isOngoing(rounds, LOOP_PAUSE_MS, nowMs)) return undefined;
  const [next] = waiting.toSorted((a, b) => lastMoveMs(b) - lastMoveMs(a));
  const hasWaited = waiting.some((partition) => firstArrival(partition, nowMs).fromMs <= last.endMs);
  if (next === undefined || !hasWaited || rounds.length < (last.cause === 'unsaid' ? ROUNDS : 2)) return undefined;
  const limit = last.cause === 'session' ? 'the session timeout' : 'max.poll.interval.ms';
  return {
    kind: 'rebalancing',
    severity: 'problem',
    rule: 'group-rebalances-often',
    sinceMs: first.endMs,
    client: last.clientId,
    topics: messages.topicsOf(waiting),
    sentence: `${messages.groupText(evidence)} evicted ${messages.clientText(last)} ${count(rounds.length)} times in ${durationText(nowMs - first.endMs)}: it ${CAUSES[last.cause]}. Each rebalance may cause duplicates. Process fewer records per poll, or raise ${limit}.`,
    evidence: [last.exitText, messages.nextText(waiting), messages.lagText(waiting, nowMs)],
    ...messages.showRecordCommand(prefix, messages.placeOf(next)),
  };
}

/** Assesses a group without members whose last member still has the records that it was working on. */
export function evictedWhileBusy(
  evidence: GroupEvidence,
  waiting: readonly Waiting[],
  prefix: CommandPrefix,
): Assessment | undefined {
  const { nowMs, account, partitions } = evidence;
  const life = account?.lives.at(-1);
  const cause = life && causeOf(life, evidence);
  const endMs = life?.end?.timeMs ?? nowMs;
  if (life === undefined || cause === undefined || (cause === 'unsaid' && nowMs - endMs < CLOSING_MS)) return undefined;
  const held = waiting.filter(({ readings, next }) =>
    readings.some(
      (reading) =>
        reading.clientId === life.clientId &&
        reading.closedMs === null &&
        isOpenedBy(life, reading) &&
        reading.lastMs < endMs + CLOSING_MS &&
        reading.sentOffset > next,
    ),
  );
  const [first] = held.toSorted((a, b) => lastMoveMs(b) - lastMoveMs(a));
  if (first === undefined) return undefined;
  const place = messages.placeOf(first);
  const sinceMs = Math.min(
    endMs,
    Math.max(maxOf(partitions, lastMoveMs), firstArrival(first, nowMs).toMs, life.assignedMs),
  );
  return {
    kind: 'standing',
    severity: 'warning',
    rule: 'group-stands-still',
    sinceMs,
    place,
    client: life.clientId,
    topics: messages.topicsOf(held),
    sentence: `${messages.stalledText(evidence, place, sinceMs)}. Consumer ${messages.clientText(life)} is still connected, but no longer a member: it ${CAUSES[cause]}.${messages.elsewhereText(held, first)}`,
    evidence: [messages.lagText(waiting, nowMs), messages.nextText(waiting)],
    ...messages.showRecordCommand(prefix, place),
  };
}
