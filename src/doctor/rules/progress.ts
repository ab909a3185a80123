import { count, counted, plural } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import type { GroupMember } from '../../client/admin/groups/describe-groups.ts';
import type { GroupFacts } from '../../inspect/groups.ts';
import { totalLag } from '../../inspect/lag.ts';
import { consumeLine, listed, nameText, type Terminal } from '../../inspect/words.ts';
import { type Facts, MIN_PAUSE_MS, nextRecords, recordsWithoutCommit } from '../facts.ts';
import type { Finding } from '../types.ts';

/** Kafka Streams commits every 30 seconds by default. */
const MIN_STREAMS_PAUSE_MS = 35_000;
/** A consumer asks for records all the time. It stops only while its application works on those that it has. */
const MAX_FETCH_PAUSE_MS = 10_000;
/** A group that commits nothing for this long will not go on by itself. */
const LONG_PAUSE_MS = 300_000;
/** An application that is lost this often does not only restart. */
const CRASH_COUNT = 3;
/** An application that has read everything and was not lost for this long works again. */
const SETTLED_MS = 60_000;

/** Leads to the records that a group reads next: one of them is often the reason. */
function nextRecordHint(group: GroupFacts, terminal: Terminal): { evidence: string[]; command: string | null } {
  const next = nextRecords(group);
  const [first] = next;
  if (first === undefined) return { evidence: [], command: null };
  const place = ['--partition', String(first.partition), '--offset', String(first.offset), '--max', '1'];
  return {
    evidence: [
      `next: ${listed(next, ({ topic, partition, offset }) => `${topic}-${partition} at offset ${count(offset)}`)}`,
    ],
    command: consumeLine(terminal, first.topic, ...place),
  };
}

/** Members that are alive and ask for no records, although records wait for them. Only the broker can see that. */
export function* membersThatDoNotFetch(group: GroupFacts, { inside, cluster }: Facts): Generator<Finding> {
  if (inside === undefined) return;
  const waiting = new Map<GroupMember, number>();
  const expectedHere = new Set<GroupMember>();
  for (const { topic, partition, member, lag = 0 } of group.partitions) {
    if (member === undefined || lag === 0) continue;
    waiting.set(member, (waiting.get(member) ?? 0) + lag);
    if (cluster.topics.get(topic)?.partitions[partition]?.leader === inside.nodeId) expectedHere.add(member);
  }
  for (const [member, lag] of waiting) {
    if (!expectedHere.has(member)) continue;
    const sinceFetchMs = inside.sinceFetchMs(member);
    if (sinceFetchMs === undefined || sinceFetchMs < MAX_FETCH_PAUSE_MS) continue;
    const { clientId, host, memberId } = member;
    yield {
      rule: 'member-does-not-fetch',
      severity: sinceFetchMs > LONG_PAUSE_MS ? 'problem' : 'warning',
      about: { group: group.groupId, client: clientId },
      sentence: `A member of group ${nameText(group.groupId)} is alive, but has not asked for records for ${durationText(sinceFetchMs)}. Its application is busy with the records that it has, or it has paused reading.`,
      evidence: [
        `${nameText(clientId)} at ${host.replace(/^\//, '')}`,
        `${counted(lag, 'record')} wait`,
        nameText(memberId),
      ],
      command: null,
    };
  }
}

/** Members that are lost again and again. Only the group's coordinator can see that. */
export function* crashingMembers(group: GroupFacts, { inside, nowMs, terminal }: Facts): Generator<Finding> {
  const { groupId, members } = group;
  const hasReadAll = members.length > 0 && nextRecords(group).length === 0;
  for (const [clientId, { count: times, lastMs }] of inside?.lostMembers(groupId) ?? []) {
    if (times < CRASH_COUNT || (hasReadAll && nowMs - lastMs > SETTLED_MS)) continue;
    const { evidence, command } = nextRecordHint(group, terminal);
    yield {
      rule: 'member-crashes',
      severity: 'problem',
      about: { group: groupId, client: clientId },
      sentence: `Group ${nameText(groupId)} has lost the member ${nameText(clientId)} ${count(times)} times in the last minutes. The application crashes again and again, or it works on a record for longer than the session lasts. ${command === null ? '' : 'Look at the record that it reads next. '}Its own log says why.`,
      evidence: ['it sent no heartbeat in time', ...evidence],
      command,
    };
  }
}

/** The longest time without a commit that is normal. In the classic protocol, Kafka Streams uses the assignor `stream`. */
function minPauseMs({ groupType, partitionAssignor }: GroupFacts): number {
  return groupType === 'streams' || partitionAssignor === 'stream' ? MIN_STREAMS_PAUSE_MS : MIN_PAUSE_MS;
}

function rateText(perSecond: number): string {
  return perSecond < 10 ? perSecond.toFixed(1) : count(Math.round(perSecond));
}

/** Groups that stand still or fall behind, seen by comparing two looks. */
export function* slowGroups(group: GroupFacts, { progressOf, terminal }: Facts): Generator<Finding> {
  const lag = totalLag(group);
  const progress = progressOf(group);
  if (progress === undefined || group.members.length === 0 || group.state === 'NotReady') return;
  if (lag === 0) {
    yield* withoutCommits(group, progress.stalledMs, terminal);
    return;
  }
  const { stalledMs, elapsedMs, committedRecords, newRecords } = progress;
  const finding = { about: { group: group.groupId }, command: null };
  const name = nameText(group.groupId);
  if (stalledMs >= minPauseMs(group)) {
    const { evidence, command } = nextRecordHint(group, terminal);
    yield {
      ...finding,
      command,
      rule: 'group-stands-still',
      severity: stalledMs > LONG_PAUSE_MS ? 'problem' : 'warning',
      sentence: `Group ${name} has committed nothing for ${durationText(stalledMs)}, although ${counted(lag, 'record')} ${plural(lag, 'waits', 'wait')} for it. Its application is busy with a record, or it reads without committing.`,
      evidence: [counted(group.members.length, 'member'), ...evidence],
    };
    return;
  }
  if (elapsedMs < MIN_PAUSE_MS || committedRecords <= 0 || newRecords <= committedRecords) return;
  // A group that keeps up still has the records since its last commit as its lag.
  if (lag <= (newRecords * minPauseMs(group)) / elapsedMs) return;
  const perSecond = (records: number) => `${rateText((records * 1000) / elapsedMs)} a second`;
  yield {
    ...finding,
    rule: 'lag-grows',
    severity: 'warning',
    sentence: `Group ${name} falls behind: ${perSecond(newRecords)} arrive, and it reads ${perSecond(committedRecords)}. More members help, as long as there are more partitions than members.`,
    evidence: [
      `${counted(lag, 'record')} wait`,
      counted(group.members.length, 'member'),
      counted(group.partitions.length, 'partition'),
    ],
  };
}

/** A group that reads and never commits begins again after each restart. */
function* withoutCommits(group: GroupFacts, stalledMs: number, terminal: Terminal): Generator<Finding> {
  const { groupId, partitions } = group;
  const records = recordsWithoutCommit(group);
  if (partitions.some(({ committed }) => committed !== null) || records === 0 || stalledMs < minPauseMs(group)) return;
  const { evidence, command } = nextRecordHint(group, terminal);
  yield {
    rule: 'nothing-committed',
    severity: 'warning',
    about: { group: groupId },
    sentence: `Group ${nameText(groupId)} has never committed an offset, although its topics hold ${counted(records, 'record')}. Its application is busy with the first ones, or it does not commit; then it begins again at each start, where auto.offset.reset says.`,
    evidence: [counted(partitions.length, 'partition'), ...evidence],
    command,
  };
}
