/** The statuses that need the history of a group's members: crashing, rebalancing repeatedly, and dead. */

import { count, counted, plural } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import type { Life } from '../../broker/operations.ts';
import { nameOfPartition } from '../../client/types.ts';
import { mayHaveHad } from '../account/histories.ts';
import { type CommandPrefix, commandLine, listed } from '../words.ts';
import { isSameClient } from './consumers.ts';
import { eventOrderOf } from './event-order.ts';
import * as messages from './messages.ts';
import { firstArrival, isWaiting, lastMoveMs, maxOf, type Waiting } from './offset-history.ts';
import {
  consecutiveRuns,
  type DeadMember,
  isOngoing,
  LOOP_PAUSE_MS,
  ROUNDS,
  type Run,
  runsOf,
  TOGETHER_MS,
} from './runs.ts';
import type { Assessment, GroupEvidence } from './types.ts';

/** A rolling restart replaces every member. Without a member that stays, only this many restarts count as a storm. */
const ROLLING_ROUNDS = 5;
const STORM_PAUSE_MS = 15_000;
const SHORT_LIFE_MS = 60_000;
/** Rebalances in a minute that no join or leave explains. A cooperative group needs up to three for each of those. */
const OWN_REBALANCES = 6;
const REBALANCES_PER_CHANGE = 3;

/** The consumer runs that fetched the next record of a partition, and ended without committing it. */
function runsEndedAt(partition: Waiting, runs: readonly Run[], { account, members, nowMs }: GroupEvidence): Run[] {
  const { next, readings } = partition;
  const sinceMs = Math.max(lastMoveMs(partition), firstArrival(partition, nowMs).fromMs);
  const served = readings.filter(({ firstOffset, sentOffset }) => firstOffset <= next && next < sentOffset);
  const ofMembers = runs.filter(
    ({ life, clientId, startMs, endMs }) =>
      life !== undefined &&
      mayHaveHad(life, partition) &&
      served.some((reading) => reading.clientId === clientId && reading.firstMs <= endMs && reading.lastMs >= startMs),
  );
  // A consumer with assign() never joins, so each of its connections counts as a run.
  const committer = members.length === 0 && runs.length === 0 ? account?.committer : null;
  const ofOthers = served.flatMap(({ closedMs: endMs, firstMs: startMs, ...client }) =>
    endMs !== null && committer && isSameClient(client, committer)
      ? {
          clientId: client.clientId,
          startMs,
          endMs,
          isLost: false,
          exitText: 'last exit: the consumer closed its connection',
        }
      : [],
  );
  return consecutiveRuns([...ofMembers, ...ofOthers].filter(({ endMs }) => endMs >= sinceMs));
}

/** The number of times that an application which has ended had fetched the next record, if it went back to it again and again. */
function attemptsAt({ readings, next }: Waiting, { clientId, endMs }: Run): number {
  const ended = readings.filter(
    (reading) => reading.clientId === clientId && Math.abs((reading.closedMs ?? 0) - endMs) < TOGETHER_MS,
  );
  return maxOf(ended, (reading) =>
    reading.repeatedOffset === next && reading.repeatCount >= ROUNDS ? reading.repeatCount + 1 : 0,
  );
}

/**
 * True when the runs that ended at a record are a crash loop. A killed application blocks its group for a whole session, so two such runs are
 * enough. One run is enough when it has fetched the record again and again.
 */
function isLoop(partition: Waiting, rounds: readonly Run[], nowMs: number): boolean {
  const last = rounds.at(-1);
  const isKilledAgain =
    rounds.length === 2 &&
    rounds.every(({ isLost, life }) => isLost && life?.closedMs !== null) &&
    (last?.endMs ?? 0) - (last?.life?.assignedMs ?? 0) < STORM_PAUSE_MS;
  return (
    (rounds.length >= ROUNDS || isKilledAgain || rounds.some((run) => attemptsAt(partition, run) > 0)) &&
    isOngoing(rounds, LOOP_PAUSE_MS, nowMs)
  );
}

/** Assesses an application that starts and ends again and again. The status names the record at which it ends, if there is one. */
export function crashing(
  evidence: GroupEvidence,
  dead: readonly DeadMember[],
  prefix: CommandPrefix,
): Assessment | undefined {
  const { nowMs, partitions } = evidence;
  const runs = runsOf(evidence, dead);
  const waiting = partitions.filter(isWaiting);
  const loops = waiting
    .map((partition) => ({ partition, rounds: runsEndedAt(partition, runs, evidence) }))
    .filter(({ partition, rounds }) => isLoop(partition, rounds, nowMs))
    // Prefer the partition with the latest commit: the application progressed up to the bad record, and may never have
    // reached the others.
    .sort((a, b) => b.rounds.length - a.rounds.length || lastMoveMs(b.partition) - lastMoveMs(a.partition));
  const [loop] = loops;
  const rounds = loop?.rounds ?? consecutiveRuns(runs.filter(({ isLost }) => isLost));
  const [first, last] = [rounds[0], rounds.at(-1)];
  if (first === undefined || last === undefined) return undefined;
  const times = `${count(rounds.length)} times in ${durationText(nowMs - first.endMs)}`;
  const base = {
    kind: 'crashing',
    severity: 'problem',
    rule: 'member-crashes',
    client: last.clientId,
    sinceMs: first.endMs,
  } as const;
  const facts = [last.exitText, ...(waiting.length === 0 ? [] : [messages.nextText(waiting)])];
  if (loop !== undefined) {
    const place = messages.placeOf(loop.partition);
    const suspects = loops.map(({ partition }) => partition);
    const behaviour =
      rounds.length === 1
        ? `fetched that record ${count(attemptsAt(loop.partition, last))} times and disconnected ${messages.agoText(nowMs - last.endMs)}`
        : `fetched that record and left without committing it ${times}`;
    const cause =
      loop.partition.committed === null
        ? 'That record or a later one crashes it, or it never commits.'
        : 'That record or a later uncommitted one is probably a poison record.';
    return {
      ...base,
      place,
      topics: messages.topicsOf(suspects),
      sentence: `${messages.groupText(evidence)} is in a crash loop at ${messages.placeText(place)}: ${messages.clientText(last)} ${behaviour}. ${cause}${messages.elsewhereText(suspects, loop.partition)}`,
      evidence: [...facts, messages.lagText(waiting, nowMs)],
      ...messages.showRecordCommand(prefix, place),
    };
  }
  const isOver = waiting.length === 0 || maxOf(partitions, lastMoveMs) > last.endMs;
  if (rounds.length < ROUNDS || (isOver && nowMs - last.endMs > LOOP_PAUSE_MS)) return undefined;
  const [next] = waiting.map(messages.placeOf);
  return {
    ...base,
    sentence: `${messages.groupText(evidence)} lost the member ${messages.clientText(last)} ${times}. The application is in a crash loop, or a record takes longer than the session timeout. Check its log.`,
    evidence: facts,
    ...(next !== undefined && messages.showRecordCommand(prefix, next)),
  };
}

/** Assesses a group that keeps rebalancing, because a member joins and leaves, or because the members ask for it. */
export function rebalanceStorm(evidence: GroupEvidence, prefix: CommandPrefix): Assessment | undefined {
  const { account, nowMs } = evidence;
  const { lives = [], rebalancesMs = [] } = account ?? {};
  const order = eventOrderOf(evidence);
  const wasMember = (life: Life, fromMs: number, toMs: number): boolean =>
    (life.joinedMs ?? 0) <= fromMs && (life.end?.timeMs ?? nowMs) > toMs;
  // An application that comes and goes alone disturbs nobody, and a static member returns without a rebalance.
  const rounds = consecutiveRuns(
    runsOf(evidence, []).filter(
      ({ life, startMs, endMs }) =>
        endMs - startMs < SHORT_LIFE_MS &&
        nowMs - endMs < ROUNDS * SHORT_LIFE_MS &&
        life !== undefined &&
        // A rebalance may also have waited for a member whose process had ended.
        (order.hasEndedWithRebalance(life) ||
          rebalancesMs.some((timeMs) => endMs <= timeMs && timeMs < (life.end?.timeMs ?? 0))) &&
        lives.some((other) => other !== life && wasMember(other, endMs, endMs)),
    ),
  );
  const [first, last] = [rounds[0], rounds.at(-1)];
  const hasSteadyMember = lives.some((life) => wasMember(life, rounds.at(-ROUNDS)?.endMs ?? 0, last?.endMs ?? 0));
  const status = (sinceMs: number, client: string | null, cause: string, facts: string[]): Assessment => {
    const times = rebalancesMs.filter((timeMs) => timeMs >= sinceMs).length;
    return {
      kind: 'rebalancing',
      severity: 'problem',
      rule: 'group-rebalances-often',
      sinceMs,
      client,
      sentence: `${messages.groupText(evidence)} rebalanced ${times === rebalancesMs.length ? 'at least ' : ''}${count(times)} times in ${durationText(nowMs - sinceMs)}: ${cause} Each rebalance pauses the other members, and may cause duplicates.`,
      evidence: facts,
      ...messages.describeCommand(prefix, evidence),
    };
  };
  if (
    first &&
    last &&
    rounds.length >= (hasSteadyMember ? ROUNDS : ROLLING_ROUNDS) &&
    isOngoing(rounds, STORM_PAUSE_MS, nowMs)
  ) {
    const cause = `${messages.clientText(last)} joins and leaves.`;
    return status(first.startMs, last.clientId, cause, [last.exitText]);
  }
  const isRecent = (timeMs: number | null | undefined): boolean => nowMs - (timeMs ?? 0) < SHORT_LIFE_MS;
  const recent = rebalancesMs.filter(isRecent);
  const changes = lives.flatMap(({ joinedMs, end }) => [joinedMs, end?.timeMs]).filter(isRecent).length;
  // Kafka Streams rebalances until all its state is in place, and other groups count each new topic as an epoch.
  const isOwn = evidence.groupType === 'classic' && evidence.assignor !== 'stream';
  const afterChanges = Math.min(recent.length, order.rebalancesSinceChange) - REBALANCES_PER_CHANGE;
  const ownCount = Math.max(recent.length - REBALANCES_PER_CHANGE * changes, afterChanges);
  if (!isOwn || ownCount < OWN_REBALANCES || nowMs - (recent.at(-1) ?? 0) > STORM_PAUSE_MS) return undefined;
  const { initiator } = order;
  const cause = `${initiator === undefined ? 'a member' : messages.clientText(initiator)} requests the rebalances, or its topics change.`;
  return status(recent[0] ?? nowMs, initiator?.clientId ?? null, cause, [counted(evidence.members.length, 'member')]);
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
  const own = evidence.partitions.filter(({ memberId }) =>
    dead.some((deadMember) => deadMember.member.memberId === memberId),
  );
  const waiting = own.filter(isWaiting);
  const effect =
    own.length === 0
      ? 'A rebalance waits for it'
      : `${plural(own.length, 'Its partition is', 'Its partitions are')} not consumed`;
  return {
    kind: 'dead',
    severity: 'warning',
    rule: 'member-dead',
    sinceMs,
    client: member.clientId,
    topics: messages.topicsOf(own),
    sentence: `${messages.groupText(evidence)} has a dead member: the connections of ${messages.clientText(member)} closed ${messages.agoText(nowMs - sinceMs)}. ${effect} until its session expires.`,
    evidence: [
      ...(dead.length > 1 ? [`${count(dead.length)} members are dead`] : []),
      ...(own.length === 0 ? [] : [listed(own, nameOfPartition)]),
      ...(waiting.length === 0 ? [] : [messages.lagText(waiting, nowMs)]),
      'the command needs --allow-control on a broker that keeps its data',
    ],
    commandPurpose: 'To remove the dead member now',
    command: commandLine(
      prefix,
      'force',
      'expire-member',
      '--member-id',
      member.memberId,
      ...(groupId.startsWith('-') ? ['--'] : []),
      groupId,
    ),
  };
}
