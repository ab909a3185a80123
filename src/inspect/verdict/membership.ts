/** The verdicts that come from the members' lives: crashing, rebalancing again and again, and dead. Only ottla knows those. */
import { count, counted, plural } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import type { Life } from '../../broker/steering.ts';
import { commandLine, listed, type Terminal } from '../words.ts';
import { firstArrival, isWaiting, lastMoveMs, maxOf, type Waiting } from './marks.ts';
import * as say from './phrases.ts';
import { isSameClient, livesById, readingsOf } from './readers.ts';
import type { GroupEvidence, Judgement, MemberEvidence } from './types.ts';

/** A program that ends this often in a row does not only restart. Rolling restarts replace every member, so they get more rounds. */
const ROUNDS = 3;
const ROLLING_ROUNDS = 5;
const LOOP_MS = 600_000;
/** A loop is over when no round has ended for this long, or for three of its rounds. */
const CRASHES_OVER_MS = 60_000;
const STORM_OVER_MS = 15_000;
const SHORT_LIFE_MS = 60_000;
/** Rebalances in a minute that no join or leave explains. A cooperative group needs up to three for each of those. */
const OWN_REBALANCES = 6;
const REBALANCES_PER_CHANGE = 3;
/** A client that has only lost its connection is back with its next heartbeat. A static member may restart for a while. */
const RECONNECT_MS = 7000;
const STATIC_RESTART_MS = 15_000;
/** The connections of a process that ends close within this time. */
const TOGETHER_MS = 500;
const LIST_LIMITS = { topics: 20, partitions: 50 };

/** A run of a program that has ended. */
interface Run {
  readonly clientId: string;
  readonly startMs: number;
  readonly endMs: number;
  /** True when it did not say goodbye. */
  readonly isLost: boolean;
  readonly reason: string;
  readonly life?: Life;
}

interface DeadMember {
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
    const hasEnded = (): boolean =>
      own.some(({ readings }) =>
        readingsOf(member, life, readings).some(({ closedMs }) => Math.abs((closedMs ?? 0) - sinceMs) < TOGETHER_MS),
      ) && !account?.reconnections.some((it) => isSameClient(it, member) && it.timeMs >= sinceMs);
    const patienceMs = member.isStatic ? STATIC_RESTART_MS : hasEnded() ? TOGETHER_MS : RECONNECT_MS;
    return nowMs - sinceMs >= patienceMs ? { member, life, sinceMs } : [];
  });
}

function runsOf({ account, nowMs }: GroupEvidence, dead: readonly DeadMember[]): Run[] {
  const runs = (account?.lives ?? []).flatMap((life) => {
    const { clientId, end, closedMs, joinedMs } = life;
    if (end === null && !dead.some((it) => it.life === life)) return [];
    const endMs = Math.min(closedMs ?? nowMs, end?.timeMs ?? nowMs);
    const isLost = end === null || end.kind === 'expired';
    const reason = closedMs !== null && isLost ? 'ends without leaving the group' : (end?.text ?? '');
    return { clientId, startMs: joinedMs ?? 0, endMs, isLost, reason, life };
  });
  return runs.filter(({ endMs }) => nowMs - endMs < LOOP_MS);
}

/** The longest row of runs in which each begins after the one before has ended. Members that end side by side are no loop. */
function rowOf(runs: readonly Run[]): Run[] {
  const row: Run[] = [];
  for (const run of runs.toSorted((a, b) => a.endMs - b.endMs))
    if (run.startMs >= (row.at(-1)?.endMs ?? 0)) row.push(run);
  return row;
}

function goesOn(row: readonly Run[], overMs: number, nowMs: number): boolean {
  const [firstMs = 0, lastMs = 0] = [row[0]?.endMs, row.at(-1)?.endMs];
  return nowMs - lastMs < Math.max(overMs, (ROUNDS * (lastMs - firstMs)) / Math.max(1, row.length - 1));
}

function hasHad({ partitions: had }: Life, { topic, partition }: Waiting): boolean {
  const numbers = had.find((it) => it.topic === topic)?.partitions;
  // The account cuts long lists.
  if (numbers === undefined) return had.length >= LIST_LIMITS.topics;
  return numbers.length >= LIST_LIMITS.partitions || numbers.includes(partition);
}

/** The runs that got the next record of a partition, and ended without committing it. */
function runsAt(partition: Waiting, runs: readonly Run[], { account, members, nowMs }: GroupEvidence): Run[] {
  const { next, readings } = partition;
  const sinceMs = Math.max(lastMoveMs(partition), firstArrival(partition, nowMs).fromMs);
  const served = readings.filter(({ firstOffset, sentOffset }) => firstOffset <= next && next < sentOffset);
  const ofMembers = runs.filter(
    ({ life, clientId, startMs, endMs }) =>
      life !== undefined &&
      hasHad(life, partition) &&
      served.some((it) => it.clientId === clientId && it.firstMs <= endMs && it.lastMs >= startMs),
  );
  // A reader with assign() has no life but its connection.
  const committer = members.length === 0 && runs.length === 0 ? account?.committer : null;
  const ofOthers = served.flatMap(({ closedMs: endMs, firstMs: startMs, ...client }) =>
    endMs !== null && committer && isSameClient(client, committer)
      ? { clientId: client.clientId, startMs, endMs, isLost: false, reason: 'closes its connection' }
      : [],
  );
  return rowOf([...ofMembers, ...ofOthers].filter(({ endMs }) => endMs >= sinceMs));
}

/** A round takes a whole session when the program is killed, so two such rounds are enough. */
function isLoop(row: readonly Run[], nowMs: number): boolean {
  const last = row.at(-1);
  const isKilledAgain =
    row.length === 2 &&
    row.every(({ isLost }) => isLost) &&
    (last?.endMs ?? 0) - (last?.life?.assignedMs ?? 0) < STORM_OVER_MS;
  return (row.length >= ROUNDS || isKilledAgain) && goesOn(row, CRASHES_OVER_MS, nowMs);
}

export function crashing(
  evidence: GroupEvidence,
  dead: readonly DeadMember[],
  terminal: Terminal,
): Judgement | undefined {
  const { nowMs, partitions } = evidence;
  const runs = runsOf(evidence, dead);
  const waiting = partitions.filter(isWaiting);
  const loops = waiting
    .map((partition) => ({ partition, row: runsAt(partition, runs, evidence) }))
    .filter(({ row }) => isLoop(row, nowMs))
    // The program has worked its way up to the bad record. It may never have come to the other partitions.
    .sort((a, b) => b.row.length - a.row.length || lastMoveMs(b.partition) - lastMoveMs(a.partition));
  const [loop] = loops;
  const row = loop?.row ?? rowOf(runs.filter(({ isLost }) => isLost));
  const [first, last] = [row[0], row.at(-1)];
  if (first === undefined || last === undefined) return undefined;
  const times = `${count(row.length)} times in ${durationText(nowMs - first.endMs)}`;
  const base = {
    kind: 'crashing',
    severity: 'problem',
    rule: 'member-crashes',
    client: last.clientId,
    sinceMs: first.endMs,
  } as const;
  const facts = [`the last one ${last.reason}`, ...(waiting.length === 0 ? [] : [say.nextText(waiting)])];
  if (loop !== undefined) {
    const place = say.placeOf(loop.partition);
    const others = loops.slice(1).map(({ partition }) => say.placeOf(partition));
    const cause =
      loop.partition.committed === null
        ? 'That record or a later one ends it, or it never commits.'
        : 'That record, or one after it that is not committed, probably ends it.';
    const elsewhere = others.length === 0 ? '' : ` The record may also be in ${listed(others, say.placeText)}.`;
    return {
      ...base,
      place,
      topics: say.topicsOf([place, ...others]),
      sentence: `${say.groupText(evidence)} crashes at offset ${count(place.offset)} of ${say.partitionText(place)}: ${say.clientText(last)} starts, reads from there and ends, ${times}. ${cause}${elsewhere}`,
      evidence: [...facts, say.waitingText(waiting, nowMs)],
      command: say.showRecordCommand(terminal, place),
    };
  }
  const isOver = waiting.length === 0 || maxOf(partitions, lastMoveMs) > last.endMs;
  if (row.length < ROUNDS || (isOver && nowMs - last.endMs > CRASHES_OVER_MS)) return undefined;
  const [next] = waiting.map(say.placeOf);
  return {
    ...base,
    sentence: `${say.groupText(evidence)} has lost the member ${say.clientText(last)} ${times}. The application crashes again and again, or it works on a record for longer than the session lasts. Its own log says why.`,
    evidence: facts,
    command: next === undefined ? null : say.showRecordCommand(terminal, next),
  };
}

export function storm(evidence: GroupEvidence, terminal: Terminal): Judgement | undefined {
  const { account, nowMs } = evidence;
  const { lives = [], rebalancesMs = [] } = account ?? {};
  const lasts = (life: Life, fromMs: number, toMs: number): boolean =>
    (life.joinedMs ?? 0) <= fromMs && (life.end?.timeMs ?? nowMs) > toMs;
  // A program that comes and goes alone disturbs nobody, and a static member returns without a rebalance.
  const row = rowOf(
    runsOf(evidence, []).filter(
      ({ life, startMs, endMs }) =>
        endMs - startMs < SHORT_LIFE_MS &&
        nowMs - endMs < ROUNDS * SHORT_LIFE_MS &&
        rebalancesMs.some((timeMs) => timeMs >= endMs && timeMs - (life?.end?.timeMs ?? 0) < TOGETHER_MS) &&
        lives.some((other) => other !== life && lasts(other, endMs, endMs)),
    ),
  );
  const [first, last] = [row[0], row.at(-1)];
  const hasWitness = lives.some((life) => lasts(life, row.at(-ROUNDS)?.endMs ?? 0, last?.endMs ?? 0));
  const verdict = (sinceMs: number, client: string | null, cause: string, facts: string[]): Judgement => {
    const times = rebalancesMs.filter((timeMs) => timeMs >= sinceMs).length;
    return {
      kind: 'rebalancing',
      severity: 'problem',
      rule: 'group-rebalances-often',
      sinceMs,
      client,
      sentence: `${say.groupText(evidence)} rebalances again and again, ${times === rebalancesMs.length ? 'at least ' : ''}${count(times)} times in ${durationText(nowMs - sinceMs)}: ${cause} Each time the others have to wait, and may read records twice.`,
      evidence: facts,
      command: say.describeCommand(terminal, evidence, '--members'),
    };
  };
  if (first && last && row.length >= (hasWitness ? ROUNDS : ROLLING_ROUNDS) && goesOn(row, STORM_OVER_MS, nowMs)) {
    const cause = `${say.clientText(last)} joins and leaves.`;
    return verdict(first.startMs, last.clientId, cause, [`the last one ${last.reason}`]);
  }
  const isRecent = (timeMs: number | null | undefined): boolean => nowMs - (timeMs ?? 0) < SHORT_LIFE_MS;
  const recent = rebalancesMs.filter(isRecent);
  const changes = lives.flatMap(({ joinedMs, end }) => [joinedMs, end?.timeMs]).filter(isRecent).length;
  // Kafka Streams rebalances until all its state is in place, and other groups count each new topic as an epoch.
  const isOwn = evidence.groupType === 'classic' && evidence.assignor !== 'stream';
  const lastChangeMs = maxOf(lives, ({ joinedMs, end }) => Math.max(joinedMs ?? 0, end?.timeMs ?? 0));
  const afterChanges = recent.filter((timeMs) => timeMs > lastChangeMs).length - REBALANCES_PER_CHANGE;
  const ownCount = Math.max(recent.length - REBALANCES_PER_CHANGE * changes, afterChanges);
  if (!isOwn || ownCount < OWN_REBALANCES || nowMs - (recent.at(-1) ?? 0) > STORM_OVER_MS) return undefined;
  const [beginner] = lives
    .filter(({ rejoinedMs, end }) => end === null && rejoinedMs >= (recent.at(-1) ?? 0))
    .sort((a, b) => a.rejoinedMs - b.rejoinedMs);
  const cause = `${beginner === undefined ? 'a member' : say.clientText(beginner)} asks for it, or its topics change.`;
  return verdict(recent[0] ?? nowMs, beginner?.clientId ?? null, cause, [counted(evidence.members.length, 'member')]);
}

export function died(evidence: GroupEvidence, dead: readonly DeadMember[], terminal: Terminal): Judgement | undefined {
  const [first] = dead;
  if (first === undefined) return undefined;
  const { member, sinceMs } = first;
  const { nowMs, groupId } = evidence;
  const own = evidence.partitions.filter(({ memberId }) => dead.some((it) => it.member.memberId === memberId));
  const waiting = own.filter(isWaiting);
  const effect =
    own.length === 0
      ? 'The group counts it, and a rebalance waits for it,'
      : `Nobody reads ${plural(own.length, 'its partition', 'its partitions')}`;
  return {
    kind: 'dead',
    severity: 'warning',
    rule: 'member-dead',
    sinceMs,
    client: member.clientId,
    topics: say.topicsOf(own),
    sentence: `${say.groupText(evidence)} has a dead member: the connections of ${say.clientText(member)} closed ${durationText(nowMs - sinceMs)} ago. ${effect} until its session expires.`,
    evidence: [
      ...(dead.length > 1 ? [`${count(dead.length)} members are dead`] : []),
      ...(own.length === 0 ? [] : [listed(own, say.partitionText)]),
      ...(waiting.length === 0 ? [] : [say.waitingText(waiting, nowMs)]),
    ],
    command: commandLine(
      terminal,
      'expire-member',
      '--member-id',
      member.memberId,
      ...(groupId.startsWith('-') ? ['--'] : []),
      groupId,
    ),
  };
}
