/**
 * The statuses of a consumer that processes records for so long that the group evicts it. The status kind `standing`
 * means stalled; `sentence` is the message, and `place` the offset at which it is stuck.
 */
import { formatCount } from '../../../common/base/text/counts.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import type { MemberSession } from '../../../server/broker/operations.ts';
import type { CommandPrefix } from '../format.ts';
import { isOpenedBy } from './consumers.ts';
import * as messages from './messages.ts';
import { type LaggingPartition, lastCommitMs, maxOf, oldestLagArrival } from './offset-history.ts';
import { consecutiveRuns, consumerRunsOf, isOngoing, LOOP_QUIET_PERIOD_MS, MIN_LOOP_RUNS } from './runs.ts';
import type { Assessment, GroupEvidence } from './types.ts';

/** An application that leaves on purpose commits at its end, and closes its connections within this time. */
const GRACEFUL_CLOSE_MS = 2500;
/** The Java client says why it leaves a classic group. Other clients, and the new protocol, give no reason. */
const POLL_TIMEOUT = /poll timeout/;
const NO_REASON = /^leaves(?:; client reason: not provided)?$/;
const TIMED_OUT = /no heartbeat|in time/;

const CAUSES = {
  poll: 'exceeds max.poll.interval.ms',
  session: 'is busy or frozen, and sends no heartbeat within the session timeout',
  unspecified: 'leaves while processing records, probably because it exceeds max.poll.interval.ms',
} as const;

/**
 * Why the group may have evicted a member. `unspecified` (it left without a reason) counts only when the same process
 * rejoins.
 */
function causeOf(
  { end, closedMs, assignedMs }: MemberSession,
  { partitions }: GroupEvidence,
): keyof typeof CAUSES | undefined {
  if (end === null || closedMs !== null) return undefined;
  if (POLL_TIMEOUT.test(end.text)) return 'poll';
  if (end.kind === 'expired') return TIMED_OUT.test(end.text) ? 'session' : undefined;
  const hasJustCommitted = partitions.some(({ commitHistory }) =>
    commitHistory.some(([timeMs]) => timeMs <= end.timeMs && end.timeMs - timeMs < GRACEFUL_CLOSE_MS),
  );
  return NO_REASON.test(end.text) && end.timeMs - assignedMs >= GRACEFUL_CLOSE_MS && !hasJustCommitted
    ? 'unspecified'
    : undefined;
}

/** Assesses an application that the group has removed several times in a row, and that has joined again each time. */
export function repeatedEvictions(
  evidence: GroupEvidence,
  lagging: readonly LaggingPartition[],
  prefix: CommandPrefix,
): Assessment | undefined {
  const { nowMs, history } = evidence;
  const hasRejoined = (session: MemberSession): boolean =>
    (history?.sessions ?? []).some(
      (other) => other.clientId === session.clientId && other.connectedMs === session.connectedMs && other !== session,
    );
  const runs = consumerRunsOf(evidence, []).flatMap((run) => {
    const cause = run.session && causeOf(run.session, evidence);
    return run.session && cause && (cause !== 'unspecified' || hasRejoined(run.session)) ? { ...run, cause } : [];
  });
  const evictions = consecutiveRuns(runs);
  const [first, last] = [evictions[0], evictions.at(-1)];
  if (first === undefined || last === undefined || !isOngoing(evictions, LOOP_QUIET_PERIOD_MS, nowMs)) return undefined;
  const [next] = lagging.toSorted((a, b) => lastCommitMs(b) - lastCommitMs(a));
  const hadLag = lagging.some((partition) => oldestLagArrival(partition, nowMs).fromMs <= last.endMs);
  if (next === undefined || !hadLag || evictions.length < (last.cause === 'unspecified' ? MIN_LOOP_RUNS : 2))
    return undefined;
  const limit = last.cause === 'session' ? 'the session timeout' : 'max.poll.interval.ms';
  return {
    kind: 'rebalancing',
    severity: 'problem',
    rule: 'group-rebalances-often',
    sinceMs: first.endMs,
    client: last.clientId,
    topics: messages.topicsOf(lagging),
    sentence: `${messages.groupText(evidence)} evicted ${messages.clientText(last)} ${formatCount(evictions.length)} times in ${durationText(nowMs - first.endMs)}: it ${CAUSES[last.cause]}. Each rebalance may cause duplicates. Process fewer records per poll, or raise ${limit}.`,
    evidence: [last.exitText, messages.nextRecordText(lagging), messages.lagText(lagging, nowMs)],
    ...messages.showRecordCommand(prefix, messages.positionOf(next)),
  };
}

/** Assesses a group without members whose last member still has the records that it was working on. */
export function evictedWhileBusy(
  evidence: GroupEvidence,
  lagging: readonly LaggingPartition[],
  prefix: CommandPrefix,
): Assessment | undefined {
  const { nowMs, history, partitions } = evidence;
  const session = history?.sessions.at(-1);
  const cause = session && causeOf(session, evidence);
  const endMs = session?.end?.timeMs ?? nowMs;
  if (session === undefined || cause === undefined || (cause === 'unspecified' && nowMs - endMs < GRACEFUL_CLOSE_MS))
    return undefined;
  const inFlight = lagging.filter(({ fetchHistories, next }) =>
    fetchHistories.some(
      (fetchHistory) =>
        fetchHistory.clientId === session.clientId &&
        fetchHistory.closedMs === null &&
        isOpenedBy(session, fetchHistory) &&
        fetchHistory.lastMs < endMs + GRACEFUL_CLOSE_MS &&
        fetchHistory.sentOffset > next,
    ),
  );
  const [first] = inFlight.toSorted((a, b) => lastCommitMs(b) - lastCommitMs(a));
  if (first === undefined) return undefined;
  const position = messages.positionOf(first);
  const sinceMs = Math.min(
    endMs,
    Math.max(maxOf(partitions, lastCommitMs), oldestLagArrival(first, nowMs).toMs, session.assignedMs),
  );
  return {
    kind: 'standing',
    severity: 'warning',
    rule: 'group-stands-still',
    sinceMs,
    place: position,
    client: session.clientId,
    topics: messages.topicsOf(inFlight),
    sentence: `${messages.stalledText(evidence, position, sinceMs)}. Consumer ${messages.clientText(session)} is still connected, but no longer a member: it ${CAUSES[cause]}.${messages.otherSuspectsText(inFlight, first)}`,
    evidence: [messages.lagText(lagging, nowMs), messages.nextRecordText(lagging)],
    ...messages.showRecordCommand(prefix, position),
  };
}
