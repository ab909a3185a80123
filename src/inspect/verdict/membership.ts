/** The verdicts that come from the members' lives: crashing, rebalancing again and again, and dead. Only ottla knows those. */
import { count, counted, plural } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import type { Life } from '../../broker/operations.ts';
import { commandLine, listed, type Terminal } from '../words.ts';
import { firstArrival, isWaiting, lastMoveMs, maxOf, type Waiting } from './marks.ts';
import * as say from './phrases.ts';
import { isSameClient } from './readers.ts';
import { type DeadMember, goesOn, LOOP_OVER_MS, ROUNDS, type Run, rowOf, runsOf, TOGETHER_MS } from './runs.ts';
import type { GroupEvidence, Judgement } from './types.ts';

/** Rolling restarts replace every member, so they get more rounds. */
const ROLLING_ROUNDS = 5;
const STORM_OVER_MS = 15_000;
const SHORT_LIFE_MS = 60_000;
/** Rebalances in a minute that no join or leave explains. A cooperative group needs up to three for each of those. */
const OWN_REBALANCES = 6;
const REBALANCES_PER_CHANGE = 3;
const LIST_LIMITS = { topics: 20, partitions: 50 };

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

/** The number of times that a program which has ended had fetched the next record, if it went back to it again and again. */
function triesAt({ readings, next }: Waiting, { clientId, endMs }: Run): number {
  const ended = readings.filter((it) => it.clientId === clientId && Math.abs((it.closedMs ?? 0) - endMs) < TOGETHER_MS);
  return maxOf(ended, (it) => (it.repeatedOffset === next && it.repeatCount >= ROUNDS ? it.repeatCount + 1 : 0));
}

/** A round takes a whole session when the program is killed, so two such rounds are enough. One is, when it had many tries. */
function isLoop(partition: Waiting, row: readonly Run[], nowMs: number): boolean {
  const last = row.at(-1);
  const isKilledAgain =
    row.length === 2 &&
    row.every(({ isLost, life }) => isLost && life?.closedMs !== null) &&
    (last?.endMs ?? 0) - (last?.life?.assignedMs ?? 0) < STORM_OVER_MS;
  return (
    (row.length >= ROUNDS || isKilledAgain || row.some((run) => triesAt(partition, run) > 0)) &&
    goesOn(row, LOOP_OVER_MS, nowMs)
  );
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
    .filter(({ partition, row }) => isLoop(partition, row, nowMs))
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
    const suspects = loops.map(({ partition }) => partition);
    const deed =
      row.length === 1
        ? `has tried that record ${count(triesAt(loop.partition, last))} times, and ended ${say.agoText(nowMs - last.endMs)}`
        : `starts, reads from there and ends, ${times}`;
    const cause =
      loop.partition.committed === null
        ? 'That record or a later one ends it, or it never commits.'
        : 'That record, or one after it that is not committed, probably ends it.';
    return {
      ...base,
      place,
      topics: say.topicsOf(suspects),
      sentence: `${say.groupText(evidence)} crashes at offset ${count(place.offset)} of ${say.partitionText(place)}: ${say.clientText(last)} ${deed}. ${cause}${say.elsewhereText(suspects, loop.partition)}`,
      evidence: [...facts, say.waitingText(waiting, nowMs)],
      ...say.showRecordCommand(terminal, place),
    };
  }
  const isOver = waiting.length === 0 || maxOf(partitions, lastMoveMs) > last.endMs;
  if (row.length < ROUNDS || (isOver && nowMs - last.endMs > LOOP_OVER_MS)) return undefined;
  const [next] = waiting.map(say.placeOf);
  return {
    ...base,
    sentence: `${say.groupText(evidence)} has lost the member ${say.clientText(last)} ${times}. The application crashes again and again, or it works on a record for longer than the session lasts. Its own log says why.`,
    evidence: facts,
    ...(next !== undefined && say.showRecordCommand(terminal, next)),
  };
}

/** The partition at whose next record the last member has ended, while the present one has not yet come past it. */
export function triedAgain(evidence: GroupEvidence, waiting: readonly Waiting[]): Waiting | undefined {
  const runs = runsOf(evidence, []);
  const movedMs = maxOf(evidence.partitions, lastMoveMs);
  return waiting.find((partition) =>
    runsAt(partition, runs, evidence).some(({ endMs }) => endMs > movedMs + TOGETHER_MS),
  );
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
      ...say.describeCommand(terminal, evidence),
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
    sentence: `${say.groupText(evidence)} has a dead member: the connections of ${say.clientText(member)} closed ${say.agoText(nowMs - sinceMs)}. ${effect} until its session expires.`,
    evidence: [
      ...(dead.length > 1 ? [`${count(dead.length)} members are dead`] : []),
      ...(own.length === 0 ? [] : [listed(own, say.partitionText)]),
      ...(waiting.length === 0 ? [] : [say.waitingText(waiting, nowMs)]),
      'the command needs --allow-control on a broker that keeps its data',
    ],
    commandPurpose: 'To remove the dead member now',
    command: commandLine(
      terminal,
      'force',
      'expire-member',
      '--member-id',
      member.memberId,
      ...(groupId.startsWith('-') ? ['--'] : []),
      groupId,
    ),
  };
}
