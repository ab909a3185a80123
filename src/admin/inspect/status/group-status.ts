/**
 * Derives the status of a group from its evidence: its members, offsets, and commit and fetch history. The kind
 * `standing` means stalled, and `held` blocked by an open transaction; `sentence` is the message, and `place` the
 * offset at which the group is stuck. docs/reference/doctor.md describes the rules.
 */

import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { labelWithCounts, unconsumedRecordMessages } from '../consumption/messages.ts';
import { consumptionTotalsOf, droppedCountOf, missedRecordsOf } from '../consumption/totals.ts';
import { agoText, type CommandPrefix, formatList } from '../format.ts';
import { assessBlockedRecords, assessPendingOffsets, isBlocked } from './blocked.ts';
import { cadenceOf } from './commit-cadence.ts';
import { type Consumer, consumersOf } from './consumers.ts';
import { eventOrderOf } from './event-order.ts';
import { evictedWhileBusy, repeatedEvictions } from './evictions.ts';
import { healthyStatus, REBALANCING, unknownStatus } from './healthy.ts';
import { STATUS_LABELS } from './kinds.ts';
import { fallingBehind } from './lag-growth.ts';
import { crashLoopStatus, deadMemberStatus, rebalanceStorm, withUncommittedRecord } from './membership.ts';
import * as messages from './messages.ts';
import {
  hasLag,
  type LaggingPartition,
  lagMsOf,
  lastCommitMs,
  maxOf,
  oldestLagArrival,
  sumOf,
} from './offset-history.ts';
import { explainedByRejection } from './rejections.ts';
import { deadMembers } from './runs.ts';
import { MIN_OBSERVATION_MS, stallStatus } from './stalls.ts';
import type { Assessment, GroupEvidence, GroupStatus } from './types.ts';

/** A rebalance, or the discovery of a new partition, takes some seconds. */
const UNASSIGNED_GRACE_MS = 30_000;
const SLACK_MS = 5000;
const CONSOLE_GROUP = /^console-consumer-\d+$/;

/** A pure function of its arguments. */
export function groupStatusOf(evidence: GroupEvidence, prefix: CommandPrefix): GroupStatus {
  const uncommitted = evidence.partitions.filter(hasLag);
  const assessed = explainedByRejection(assess(evidence, uncommitted, prefix), evidence, prefix);
  // An application that consumes without committing has no time lag.
  const lagging = assessed.rule === 'nothing-committed' && assessed.severity === 'note' ? [] : uncommitted;
  const { kind, place: position = null } = assessed;
  const hasPosition = position !== null && (kind === 'standing' || kind === 'crashing');
  // A problem is reported without the records that the group did not consume, because it is more urgent.
  const unconsumed = ['caught-up', 'stopped', 'working'].includes(kind) ? unconsumedRecordMessages(evidence) : [];
  return {
    group: evidence.groupId,
    label: hasPosition ? `${STATUS_LABELS[kind]} at ${messages.positionText(position)}` : STATUS_LABELS[kind],
    evidence: [],
    sinceMs: null,
    client: null,
    topics: [],
    transactionalId: null,
    notFetchingSinceMs: null,
    command: null,
    ...assessed,
    summary: assessed.sentence,
    sentence: [assessed.sentence, ...unconsumed].join(' '),
    place: position,
    lag: sumOf(uncommitted, ({ consumption, lag }) => consumption?.counts.waiting ?? lag),
    hasHistory: evidence.history !== null,
    records: consumptionTotalsOf(evidence.partitions).records,
    missed: missedRecordsOf(evidence.partitions),
    lagMs: lagging.length === 0 ? null : maxOf(lagging, (partition) => lagMsOf(partition, evidence.nowMs)),
  };
}

/** Assesses a streams group without tasks. That is normal until the next heartbeat after its first start. Other rules find the cause. */
function notReady(evidence: GroupEvidence): Assessment {
  const sinceMs = evidence.watchedSinceMs ?? evidence.history?.rebalancesMs.at(-1) ?? null;
  const message = `${messages.groupText(evidence)} is not ready, so its members have no tasks.`;
  const base = { label: 'not ready', rule: null, sinceMs, sentence: message };
  const isPersistent = evidence.nowMs - (sinceMs ?? 0) >= MIN_OBSERVATION_MS;
  return isPersistent
    ? { ...base, kind: 'standing', severity: 'warning' }
    : { ...base, kind: 'unknown', severity: 'note' };
}

/** The members are read before the history, so the newest one may not be listed yet. */
function hasJustJoined({ history, nowMs }: GroupEvidence): boolean {
  return (history?.sessions ?? []).some(({ end, joinedMs }) => end === null && nowMs - (joinedMs ?? 0) < SLACK_MS);
}

/** Causes are checked before their effects: a crash also leaves a dead member, which causes lag. */
function assess(evidence: GroupEvidence, lagging: readonly LaggingPartition[], prefix: CommandPrefix): Assessment {
  const { nowMs, groupType, watchedSinceMs } = evidence;
  if (!evidence.isDescribed) return unknownStatus(evidence, 'its coordinator does not respond');
  if (evidence.state === 'NotReady') return notReady(evidence);
  const consumers = consumersOf(evidence).map((consumer) => {
    const { session, partitions } = consumer;
    const firstFetchMs = Math.min(
      ...partitions.flatMap(({ fetchHistories }) => fetchHistories.map(({ firstMs }) => firstMs)),
      nowMs,
    );
    // The first sample of an external cluster is not a commit.
    const sinceMs =
      watchedSinceMs === null ? (session?.joinedMs ?? session?.assignedMs ?? firstFetchMs) : watchedSinceMs + 1;
    return { consumer, cadence: cadenceOf(consumer, sinceMs, nowMs) };
  });
  const commitIntervalMs = maxOf(consumers, ({ cadence }) => cadence.longestGapMs);
  const consumerByPartition = new Map(
    consumers.flatMap(({ consumer }) => consumer.partitions.map((partition) => [partition, consumer])),
  );
  const blocked = new Set(
    lagging.filter((partition) => isBlocked(partition, consumerByPartition.get(partition), evidence)),
  );
  const transaction =
    assessPendingOffsets(commitIntervalMs, evidence, prefix) ??
    assessBlockedRecords([...blocked], commitIntervalMs, evidence, prefix);
  const dead = deadMembers(evidence);
  const problem =
    repeatedEvictions(evidence, lagging, prefix) ??
    crashLoopStatus(evidence, dead, prefix) ??
    rebalanceStorm(evidence, prefix) ??
    deadMemberStatus(evidence, dead, prefix);
  if (problem !== undefined) return problem;
  if (transaction?.kind === 'held') return transaction;
  const blockedStatus = blocked.size === lagging.length ? transaction : undefined;
  if (consumers.length === 0 && hasJustJoined(evidence)) return unknownStatus(evidence, 'a member is joining', null);
  if (consumers.length === 0 && blockedStatus !== undefined) return { ...blockedStatus, kind: 'held' };
  if (consumers.length === 0)
    return evictedWhileBusy(evidence, lagging, prefix) ?? emptyGroupStatus(evidence, lagging, prefix);
  const found = (groupType === 'share' ? [] : consumers).flatMap(({ consumer, cadence }) => {
    const unblocked = consumer.partitions.filter(hasLag).filter((partition) => !blocked.has(partition));
    if (unblocked.length === 0) return [];
    const stall = stallStatus(consumer, unblocked, cadence, evidence, prefix);
    return [stall, stall?.kind === 'standing' ? undefined : fallingBehind(consumer, cadence, evidence, prefix)].flatMap(
      (assessment) => assessment ?? [],
    );
  });
  const worst = (['standing', 'falling-behind', 'unknown', 'working'] as const).flatMap(
    (kind) => found.find((assessment) => assessment.kind === kind) ?? [],
  )[0];
  if (worst?.kind === 'standing') return worst;
  const unassigned = unassignedStatus(
    evidence,
    lagging,
    consumers.map(({ consumer }) => consumer),
    prefix,
  );
  return (
    unassigned ??
    worst ??
    blockedStatus ??
    healthyStatus(
      evidence,
      lagging.filter((partition) => consumerByPartition.has(partition) || isSubscribed(evidence, partition)),
      consumers[0]?.consumer,
    )
  );
}

/**
 * False for a partition that the group's consumers do not ask for. Commits stay in a topic that no member reads any more, and a consumer with
 * `assign()` may choose a part of a topic. The new protocols do not report the topics of a pattern.
 */
function isSubscribed({ members, state }: GroupEvidence, { topic, committed }: LaggingPartition): boolean {
  if (members.length === 0) return committed !== null;
  return REBALANCING.has(state) || members.some(({ topics }) => topics.includes(topic));
}

/**
 * Assesses lag in unassigned partitions: a rebalance does not complete, or no member has discovered a new partition.
 */
function unassignedStatus(
  evidence: GroupEvidence,
  lagging: readonly LaggingPartition[],
  consumers: readonly Consumer[],
  prefix: CommandPrefix,
): Assessment | undefined {
  const { history, nowMs, state, members, groupType } = evidence;
  const preparing = state === 'PreparingRebalance' ? consumers : [];
  // A coordinator that has loaded the group from its log has no history of a member that has not returned.
  const absent = new Set(preparing.flatMap(({ session, memberId }) => (session === undefined ? memberId : [])));
  const unassigned = lagging.filter((it) =>
    it.memberId === null ? isSubscribed(evidence, it) : absent.has(it.memberId),
  );
  const [first] = unassigned;
  if (history === null || members.length === 0 || first === undefined || groupType === 'share') return undefined;
  const rebalanceMs = history.rebalancesMs.at(-1) ?? maxOf(consumers, ({ session }) => session?.assignedMs ?? nowMs);
  const sinceMs = Math.max(rebalanceMs, oldestLagArrival(first, nowMs).toMs, lastCommitMs(first));
  if (nowMs - sinceMs < UNASSIGNED_GRACE_MS) return undefined;
  const order = eventOrderOf(evidence);
  const late = preparing.find(({ session }) => session && order.isRejoinPending(session));
  const cause = (): string => {
    if (late !== undefined)
      return `A rebalance waits for ${messages.clientText(late)}, which is still processing records.`;
    if (absent.size > 0)
      return 'A member probably ended before its coordinator restarted or moved. A rebalance waits for it until its session expires.';
    if (REBALANCING.has(state)) return 'A rebalance does not complete.';
    return members.every(({ topics }) => topics.includes(first.topic))
      ? 'The partition is unassigned; clients discover a new one after metadata.max.age.ms.'
      : 'The partition is unassigned, and only some members subscribe to its topic: two applications probably share the group id.';
  };
  const position = messages.positionOf(first);
  return {
    kind: 'standing',
    severity: 'warning',
    rule: 'group-stands-still',
    sinceMs,
    place: position,
    client: late?.clientId ?? null,
    topics: messages.topicsOf(unassigned),
    sentence: `${messages.stalledText(evidence, position, sinceMs)}. ${cause()}`,
    evidence: [messages.lagText(unassigned, nowMs), messages.nextRecordText(unassigned)],
    ...messages.describeGroupCommand(prefix, evidence),
  };
}

/** True for the random group of a console consumer that has ended. It never commits, and nothing will resume it. */
export function isFinishedConsoleGroup({ groupId, members, partitions }: GroupEvidence): boolean {
  return CONSOLE_GROUP.test(groupId) && members.length === 0 && partitions.every(({ committed }) => committed === null);
}

/** Assesses a group that has neither members nor a consumer with `assign()`. */
function emptyGroupStatus(
  evidence: GroupEvidence,
  lagging: readonly LaggingPartition[],
  prefix: CommandPrefix,
): Assessment {
  const { nowMs, history, groupType, partitions, watchedSinceMs } = evidence;
  const group = messages.groupText(evidence);
  const ended = (history?.sessions ?? []).filter(({ end }) => end !== null);
  const last = ended.at(-1);
  const sinceMs = last === undefined ? null : (last.closedMs ?? last.end?.timeMs ?? null);
  const client = last?.clientId ?? null;
  const how = last?.closedMs !== null && last?.end?.kind === 'expired' ? 'died' : 'left';
  const lastMember =
    last && sinceMs !== null ? ` Its last member ${messages.clientText(last)} ${how} ${agoText(nowMs - sinceMs)}.` : '';
  const oldestFirst = lagging.toSorted((a, b) => lagMsOf(b, nowMs) - lagMsOf(a, nowMs));
  const [first] = oldestFirst;
  const { skipped, deleted } = consumptionTotalsOf(partitions).records;
  if (first === undefined)
    return {
      sinceMs,
      client,
      kind: 'stopped',
      severity: 'note',
      rule: null,
      label: labelWithCounts(STATUS_LABELS.stopped, { skipped, deleted, dropped: droppedCountOf(partitions) }),
      sentence: `${group} has no active members.${lastMember}`,
    };
  const lag = messages.lagText(lagging, nowMs);
  // A periodic job joins, commits and leaves at intervals.
  const gaps = ended.slice(1).map(({ joinedMs }, i) => (joinedMs ?? 0) - (ended[i]?.end?.timeMs ?? 0));
  const isPeriodic = gaps.length > 0 && gaps.slice(-3).every((gapMs) => gapMs >= 0) && last?.end?.kind === 'left';
  const joinedMs = last?.joinedMs ?? 0;
  const leftMs = last?.end?.timeMs ?? nowMs;
  // A fetch that still waits when its member leaves gets records that nobody reads.
  const hasFoundNothing = lagging.every(({ fetchHistories, next }) =>
    fetchHistories.some(
      (fetchHistory) =>
        fetchHistory.clientId === last?.clientId &&
        fetchHistory.firstMs >= joinedMs &&
        ((fetchHistory.sentMs ?? 0) >= leftMs ? fetchHistory.sentFromOffset : fetchHistory.sentOffset) === next,
    ),
  );
  const hasReadAll =
    lagging.every((partition) => oldestLagArrival(partition, nowMs).toMs >= joinedMs) &&
    (hasFoundNothing || maxOf(partitions, lastCommitMs) >= (ended.at(-2)?.joinedMs ?? 0));
  if (
    isPeriodic &&
    hasReadAll &&
    gaps.length >= 2 &&
    nowMs - (sinceMs ?? 0) < 2 * maxOf(gaps.slice(-3), (gapMs) => gapMs) + SLACK_MS
  ) {
    const message = `${group} is working: ${messages.clientText(last)} joins, consumes and leaves at intervals. ${lag}.`;
    return { sinceMs, client, kind: 'working', severity: 'note', rule: 'group-working', sentence: message };
  }
  const recentCommits = partitions.flatMap(({ commitHistory }) =>
    commitHistory.filter(([timeMs]) => timeMs > (watchedSinceMs ?? nowMs) && nowMs - timeMs < 3 * SLACK_MS),
  );
  if (recentCommits.length > 0)
    return unknownStatus(evidence, 'it has no members, but its offsets move. It uses assign(), or a tool sets them');
  // Only a consumer group can be used without joining it, and only ottla sees such a consumer.
  const mayAssign = history === null && (groupType === 'classic' || groupType === 'consumer');
  const cause = mayAssign ? ' Its application is stopped, or it uses assign() and commits later.' : lastMember;
  const assessment: Assessment = {
    sinceMs,
    client,
    kind: 'stopped',
    severity: 'warning',
    rule: 'group-without-members',
    topics: messages.topicsOf(lagging),
    sentence: `${group} has no active members. ${lag}.${cause}`,
    evidence: [`in ${formatList(lagging, nameOfPartition)}`],
    ...messages.showRecordCommand(prefix, messages.positionOf(first)),
  };
  return withUncommittedRecord(assessment, oldestFirst, [], evidence, prefix);
}
