/**
 * The statuses that need a group's membership history: crash loop, rebalance storm and dead member. A consumer run
 * lasts from an application's start to its exit. A status's `sentence` is its message, and `place` the offset
 * concerned.
 */

import { isOttlaClient } from '../../../common/base/client-ids.ts';
import { formatCount, plural, pluralize } from '../../../common/base/text/counts.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { FetchHistoryView, MemberSession } from '../../../server/broker/operations.ts';
import { mayHaveOwned } from '../consumption/histories.ts';
import { agoText, type CommandPrefix, commandLine, formatList } from '../format.ts';
import { suggest } from '../suggestion.ts';
import { isSameClient } from './consumers.ts';
import { eventOrderOf } from './event-order.ts';
import * as messages from './messages.ts';
import { hasLag, type LaggingPartition, lastCommitMs, maxOf, oldestLagArrival } from './offset-history.ts';
import {
  type ConsumerRun,
  consecutiveRuns,
  consumerRunsOf,
  type DeadMember,
  EXIT_CLOSE_WINDOW_MS,
  isOngoing,
  LOOP_QUIET_PERIOD_MS,
  MIN_LOOP_RUNS,
} from './runs.ts';
import type { Assessment, GroupEvidence } from './types.ts';

/** A rolling restart replaces every member. Without a member that stays, only this many restarts count as a storm. */
const ROLLING_RESTARTS = 5;
const LOOP_WINDOW_MS = 600_000;
const STORM_QUIET_PERIOD_MS = 15_000;
const SHORT_SESSION_MS = 60_000;
/** Rebalances in a minute that no join or leave explains. A cooperative group needs up to three for each of those. */
const UNEXPLAINED_REBALANCES = 6;
const REBALANCES_PER_CHANGE = 3;

/** The consumer runs that fetched the next record of a partition, and ended without committing it. */
function runsEndedAt(
  partition: LaggingPartition,
  runs: readonly ConsumerRun[],
  { history, members, nowMs }: GroupEvidence,
): ConsumerRun[] {
  const { offset } = messages.positionOf(partition);
  const sinceMs = Math.max(lastCommitMs(partition), oldestLagArrival(partition, nowMs).fromMs);
  // A fetch that still waits when its consumer ends gets records that nobody reads.
  const hasReceived = (it: FetchHistoryView, endMs: number): boolean =>
    it.firstOffset <= offset && offset < ((it.sentMs ?? 0) > endMs ? it.sentFromOffset : it.sentOffset);
  const memberRuns = runs.filter(
    ({ session, clientId, startMs, endMs }) =>
      session !== undefined &&
      // The assignment of a member that joined under an earlier coordinator is not recorded.
      (session.joinedMs === null || mayHaveOwned(session, partition)) &&
      partition.fetchHistories.some(
        (it) => it.clientId === clientId && it.firstMs <= endMs && it.lastMs >= startMs && hasReceived(it, endMs),
      ),
  );
  // A consumer with assign() never joins, so each of its connections counts as a run.
  const committer = members.length === 0 && runs.length === 0 ? history?.committer : null;
  const served = partition.fetchHistories.filter((it) => hasReceived(it, it.closedMs ?? nowMs));
  const standaloneRuns = served.flatMap(({ closedMs: endMs, firstMs: startMs, clientId, host }) =>
    endMs !== null && committer && isSameClient({ clientId, host }, committer)
      ? {
          clientId,
          startMs,
          endMs,
          isUncleanExit: false,
          exitText: 'last exit: the consumer closed its connection',
        }
      : [],
  );
  return consecutiveRuns([...memberRuns, ...standaloneRuns].filter(({ endMs }) => endMs >= sinceMs));
}

/**
 * The partitions whose next record a run has fetched and not committed, the most likely cause of a crash first. That is the one with the
 * latest commit: the application progressed up to the bad record, and may never have reached the others.
 */
function uncommittedFetches(
  lagging: readonly LaggingPartition[],
  runs: readonly ConsumerRun[],
  evidence: GroupEvidence,
) {
  return lagging
    .map((partition) => ({ partition, restarts: runsEndedAt(partition, runs, evidence) }))
    .filter(({ restarts }) => restarts.length > 0)
    .sort((a, b) => b.restarts.length - a.restarts.length || lastCommitMs(b.partition) - lastCommitMs(a.partition));
}

/** Adds the record that an ended consumer has fetched and not committed, if there is one. */
export function withUncommittedRecord(
  assessment: Assessment,
  lagging: readonly LaggingPartition[],
  dead: readonly DeadMember[],
  evidence: GroupEvidence,
  prefix: CommandPrefix,
): Assessment {
  // Console consumers only print records. With a limit, they leave those behind that they have fetched ahead.
  const runs = consumerRunsOf(evidence, dead).filter(
    ({ clientId }) => clientId !== 'console-consumer' && !isOttlaClient(clientId),
  );
  const suspects = uncommittedFetches(lagging, runs, evidence).map((it) => it.partition);
  const [suspect] = suspects;
  if (suspect === undefined) return assessment;
  const place = messages.positionOf(suspect);
  const sentence = `${assessment.sentence} Its consumer fetched ${messages.positionText(place)} and did not commit it.${messages.otherSuspectsText(suspects, suspect)}`;
  return { ...assessment, place, sentence, ...messages.showRecordCommand(prefix, place) };
}

/** How often an exited application fetched the next record, if it kept seeking back to it; otherwise 0. */
function attemptsAt({ fetchHistories, next }: LaggingPartition, { clientId, endMs }: ConsumerRun): number {
  const ended = fetchHistories.filter(
    (fetchHistory) =>
      fetchHistory.clientId === clientId && Math.abs((fetchHistory.closedMs ?? 0) - endMs) < EXIT_CLOSE_WINDOW_MS,
  );
  return maxOf(ended, (fetchHistory) =>
    fetchHistory.repeatedOffset === next && fetchHistory.repeatCount >= MIN_LOOP_RUNS
      ? fetchHistory.repeatCount + 1
      : 0,
  );
}

/**
 * True when the runs that ended at a record are a crash loop. A killed application blocks its group for a whole session, so two such runs are
 * enough. One run is enough when it has fetched the record again and again.
 */
function isCrashLoop(partition: LaggingPartition, restarts: readonly ConsumerRun[], nowMs: number): boolean {
  const last = restarts.at(-1);
  const isKilledAgain =
    restarts.length === 2 &&
    restarts.every(({ isUncleanExit, session }) => isUncleanExit && session?.closedMs !== null) &&
    (last?.endMs ?? 0) - (last?.session?.assignedMs ?? 0) < STORM_QUIET_PERIOD_MS;
  return (
    (restarts.length >= MIN_LOOP_RUNS || isKilledAgain || restarts.some((run) => attemptsAt(partition, run) > 0)) &&
    isOngoing(restarts, LOOP_QUIET_PERIOD_MS, nowMs)
  );
}

/** True for a restart such as a file watcher's: its successor did not wait for its session, and it left no record behind. */
function isHarmlessRestart(
  { session, endMs }: ConsumerRun,
  lagging: readonly LaggingPartition[],
  nowMs: number,
): boolean {
  const isReplaced = session?.end?.text.includes('disconnected without leaving') === true;
  return isReplaced && lagging.every((partition) => oldestLagArrival(partition, nowMs).fromMs > endMs);
}

/** Assesses an application in a crash loop. The status names the record at which it exits, if there is one. */
export function crashLoopStatus(
  evidence: GroupEvidence,
  dead: readonly DeadMember[],
  prefix: CommandPrefix,
): Assessment | undefined {
  const { nowMs, partitions } = evidence;
  const runs = consumerRunsOf(evidence, dead).filter(({ endMs }) => nowMs - endMs < LOOP_WINDOW_MS);
  const lagging = partitions.filter(hasLag);
  const loops = uncommittedFetches(lagging, runs, evidence).filter(({ partition, restarts }) =>
    isCrashLoop(partition, restarts, nowMs),
  );
  const [loop] = loops;
  const restarts =
    loop?.restarts ??
    consecutiveRuns(runs.filter((run) => run.isUncleanExit && !isHarmlessRestart(run, lagging, nowMs)));
  const [first, last] = [restarts[0], restarts.at(-1)];
  if (first === undefined || last === undefined) return undefined;
  const times = `${formatCount(restarts.length)} times in ${durationText(nowMs - first.endMs)}`;
  const base = {
    kind: 'crashing',
    severity: 'problem',
    rule: 'member-crashes',
    client: last.clientId,
    sinceMs: first.endMs,
  } as const;
  const details = [last.exitText, ...(lagging.length === 0 ? [] : [messages.nextRecordText(lagging)])];
  if (loop !== undefined) {
    const position = messages.positionOf(loop.partition);
    const suspects = loops.map(({ partition }) => partition);
    const behaviour =
      restarts.length === 1
        ? `fetched that record ${formatCount(attemptsAt(loop.partition, last))} times and disconnected ${agoText(nowMs - last.endMs)}`
        : `fetched that record and left without committing it ${times}`;
    const cause =
      loop.partition.committed === null
        ? 'That record or a later one crashes it, or it never commits.'
        : 'That record or a later uncommitted one is probably a poison record.';
    return {
      ...base,
      place: position,
      topics: messages.topicsOf(suspects),
      sentence: `${messages.groupText(evidence)} is in a crash loop at ${messages.positionText(position)}: ${messages.clientText(last)} ${behaviour}. ${cause}${messages.otherSuspectsText(suspects, loop.partition)}`,
      evidence: [...details, messages.lagText(lagging, nowMs)],
      ...messages.showRecordCommand(prefix, position),
    };
  }
  const isOver = lagging.length === 0 || maxOf(partitions, lastCommitMs) > last.endMs;
  if (restarts.length < MIN_LOOP_RUNS || (isOver && nowMs - last.endMs > LOOP_QUIET_PERIOD_MS)) return undefined;
  const [next] = lagging.map(messages.positionOf);
  return {
    ...base,
    sentence: `${messages.groupText(evidence)} lost the member ${messages.clientText(last)} ${times}. The application is in a crash loop, or a record takes longer than the session timeout. Check its log.`,
    evidence: details,
    ...(next !== undefined && messages.showRecordCommand(prefix, next)),
  };
}

/** Assesses a group that keeps rebalancing, because a member joins and leaves, or because the members ask for it. */
export function rebalanceStorm(evidence: GroupEvidence, prefix: CommandPrefix): Assessment | undefined {
  const { history, nowMs } = evidence;
  const { sessions = [], rebalancesMs = [] } = history ?? {};
  const order = eventOrderOf(evidence);
  const wasMember = (session: MemberSession, fromMs: number, toMs: number): boolean =>
    (session.joinedMs ?? 0) <= fromMs && (session.end?.timeMs ?? nowMs) > toMs;
  // A group's only member disrupts no other by restarting, and a static member rejoins without a rebalance.
  const restarts = consecutiveRuns(
    consumerRunsOf(evidence, []).filter(
      ({ session, startMs, endMs }) =>
        endMs - startMs < SHORT_SESSION_MS &&
        nowMs - endMs < MIN_LOOP_RUNS * SHORT_SESSION_MS &&
        session !== undefined &&
        // A rebalance may also have waited for a member whose process had ended.
        (order.hasEndedWithRebalance(session) ||
          rebalancesMs.some((timeMs) => endMs <= timeMs && timeMs < (session.end?.timeMs ?? 0))) &&
        sessions.some((other) => other !== session && wasMember(other, endMs, endMs)),
    ),
  );
  const [first, last] = [restarts[0], restarts.at(-1)];
  const hasSteadyMember = sessions.some((session) =>
    wasMember(session, restarts.at(-MIN_LOOP_RUNS)?.endMs ?? 0, last?.endMs ?? 0),
  );
  const status = (sinceMs: number, client: string | null, cause: string, details: string[]): Assessment => {
    const times = rebalancesMs.filter((timeMs) => timeMs >= sinceMs).length;
    return {
      kind: 'rebalancing',
      severity: 'problem',
      rule: 'group-rebalances-often',
      sinceMs,
      client,
      sentence: `${messages.groupText(evidence)} rebalanced ${times === rebalancesMs.length ? 'at least ' : ''}${formatCount(times)} times in ${durationText(nowMs - sinceMs)}: ${cause} Each rebalance pauses the other members, and may cause duplicates.`,
      evidence: details,
      ...messages.describeGroupCommand(prefix, evidence),
    };
  };
  if (
    first &&
    last &&
    restarts.length >= (hasSteadyMember ? MIN_LOOP_RUNS : ROLLING_RESTARTS) &&
    isOngoing(restarts, STORM_QUIET_PERIOD_MS, nowMs)
  ) {
    const cause = `${messages.clientText(last)} joins and leaves.`;
    return status(first.startMs, last.clientId, cause, [last.exitText]);
  }
  const isRecent = (timeMs: number | null | undefined): boolean => nowMs - (timeMs ?? 0) < SHORT_SESSION_MS;
  const recent = rebalancesMs.filter(isRecent);
  const changes = sessions.flatMap(({ joinedMs, end }) => [joinedMs, end?.timeMs]).filter(isRecent).length;
  // Kafka Streams rebalances until all its state is in place, and other groups count each new topic as an epoch.
  const isPlainClassic = evidence.groupType === 'classic' && evidence.assignor !== 'stream';
  const afterChanges = Math.min(recent.length, order.rebalancesSinceChange) - REBALANCES_PER_CHANGE;
  const unexplainedCount = Math.max(recent.length - REBALANCES_PER_CHANGE * changes, afterChanges);
  if (
    !isPlainClassic ||
    unexplainedCount < UNEXPLAINED_REBALANCES ||
    nowMs - (recent.at(-1) ?? 0) > STORM_QUIET_PERIOD_MS
  )
    return undefined;
  const { initiator } = order;
  const cause = `${initiator === undefined ? 'a member' : messages.clientText(initiator)} requests the rebalances, or its topics change.`;
  return status(recent[0] ?? nowMs, initiator?.clientId ?? null, cause, [pluralize(evidence.members.length, 'member')]);
}

/** Assesses a group that still counts a member whose process has ended. */
export function deadMemberStatus(
  evidence: GroupEvidence,
  dead: readonly DeadMember[],
  prefix: CommandPrefix,
): Assessment | undefined {
  const [first] = dead;
  if (first === undefined) return undefined;
  const { member, sinceMs } = first;
  const { nowMs, groupId } = evidence;
  const assigned = evidence.partitions.filter(({ memberId }) =>
    dead.some((deadMember) => deadMember.member.memberId === memberId),
  );
  const lagging = assigned.filter(hasLag);
  const effect =
    assigned.length === 0
      ? 'A rebalance waits for it'
      : `${plural(assigned.length, 'Its partition is', 'Its partitions are')} not consumed`;
  const isRemovable = evidence.history?.removableIds?.includes(member.memberId);
  const groupArgs = groupId.startsWith('-') ? ['--', groupId] : [groupId];
  const expire = ['force', 'expire-member', '--member-id', member.memberId, ...groupArgs];
  const assessment: Assessment = {
    kind: 'dead',
    severity: 'warning',
    rule: 'member-dead',
    sinceMs,
    client: member.clientId,
    topics: messages.topicsOf(assigned),
    sentence: `${messages.groupText(evidence)} has a dead member: the connections of ${messages.clientText(member)} closed ${agoText(nowMs - sinceMs)}. ${effect} until ${isRemovable ? 'the application starts again, or ' : ''}its session expires.`,
    evidence: [
      ...(dead.length > 1 ? [`${formatCount(dead.length)} members are dead`] : []),
      ...(assigned.length === 0 ? [] : [formatList(assigned, nameOfPartition)]),
      ...(lagging.length === 0 ? [] : [messages.lagText(lagging, nowMs)]),
    ],
    ...suggest(
      'To remove the dead member now',
      evidence.history?.allowsControl ? commandLine(prefix, ...expire) : null,
    ),
  };
  return withUncommittedRecord(assessment, lagging, dead, evidence, prefix);
}
