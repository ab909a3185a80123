import { KafkaError } from '../base/kafka-error.ts';
import { listConsumerGroupOffsets } from '../client/admin/groups/group-offsets.ts';
import { describeConsumerGroups } from '../client/admin/groups/list-groups.ts';
import { describeShareGroups, listShareGroupOffsets } from '../client/admin/groups/share-groups.ts';
import { listOffsets, OffsetSpec } from '../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../client/index.ts';
import { partitionName, type TopicPartition } from '../client/types.ts';
import { type Backlog, countRecords } from '../inspect/backlog.ts';

/** The expected state of a consumer group or share group. */
export interface GroupExpectation {
  /** The expected number of members. */
  readonly members?: number;
  /** The highest accepted number of uncommitted records. A partition without a commit counts with all its records. */
  readonly lag?: number;
}

/** The present state of a group. */
export interface GroupStanding {
  /** The state by Kafka's name, e.g. `Stable`. */
  readonly state: string;
  readonly members: number;
  /** Undefined when it was not requested, or when no partition is known. */
  readonly lag: number | undefined;
}

/** A test waits for an exact number, so more is read than for a view. */
const COUNT_LIMITS = { maxOffsets: 10_000_000, maxBytes: 256_000_000, maxTotalBytes: 256_000_000, timeoutMs: 10_000 };
const NO_SHARE_GROUP = new Set(['GROUP_ID_NOT_FOUND', 'UNSUPPORTED_VERSION']);
const NO_GROUP: GroupStanding = { state: 'Dead', members: 0, lag: undefined };

/** Reads the state of a group. A missing group has no members. */
export async function groupStanding(
  client: KafkaClient,
  groupId: string,
  expected: GroupExpectation,
): Promise<GroupStanding> {
  const group = (await describeConsumerGroups(client, [groupId])).get(groupId);
  if (group === undefined) return NO_GROUP;
  if (group instanceof KafkaError) {
    if (group.errorName === 'GROUP_ID_NOT_FOUND')
      return shareGroupStanding(client, groupId, expected.lag !== undefined);
    throw group;
  }
  const { state, members } = group;
  const assigned = members.flatMap(({ assignment }) => assignment);
  const standing = { state, members: members.length, lag: undefined };
  if (expected.lag === undefined) return standing;
  const backlogs = await uncommittedBacklogs(client, groupId, assigned);
  if (backlogs === undefined) return standing;
  const lag = totalLag(backlogs);
  if (lag <= expected.lag) return { ...standing, lag };
  const countOf = await countRecords(client, backlogs, COUNT_LIMITS);
  return { ...standing, lag: backlogs.reduce((sum, backlog) => sum + countOf(backlog).count, 0) };
}

async function uncommittedBacklogs(
  client: KafkaClient,
  groupId: string,
  assigned: readonly TopicPartition[],
): Promise<Backlog[] | undefined> {
  const committed = (await listConsumerGroupOffsets(client, new Map([[groupId, undefined]]))).get(groupId);
  if (committed === undefined || committed instanceof KafkaError)
    throw committed ?? new KafkaError('GROUP_ID_NOT_FOUND');
  return backlogsOf(
    client,
    [...assigned, ...committed.values()],
    (name) => committed.get(name)?.committed?.offset ?? 0,
  );
}

async function shareGroupStanding(client: KafkaClient, groupId: string, withLag: boolean): Promise<GroupStanding> {
  const group = (await describeShareGroups(client, [groupId])).get(groupId);
  if (group instanceof KafkaError && !NO_SHARE_GROUP.has(group.errorName)) throw group;
  if (group === undefined || group instanceof KafkaError) return NO_GROUP;
  const { members } = group;
  // A share group is Stable from its first member on. Every member gets partitions, but a little later.
  const state = members.every(({ assignment }) => assignment.length > 0) ? group.state : 'Assigning';
  const offsets = withLag ? await listShareGroupOffsets(client, groupId) : [];
  const lags = new Map(offsets.map(({ topic, partition, lag }) => [partitionName(topic, partition), lag]));
  const backlogs = await backlogsOf(client, offsets, (name, endOffset) => endOffset - (lags.get(name) ?? endOffset));
  return { state, members: members.length, lag: backlogs && totalLag(backlogs) };
}

function totalLag(backlogs: readonly Backlog[]): number {
  return backlogs.reduce((sum, { offset, endOffset }) => sum + endOffset - offset, 0);
}

/** The records after the group's position in each partition, without deleted ones. */
async function backlogsOf(
  client: KafkaClient,
  ofGroup: readonly TopicPartition[],
  positionIn: (name: string, endOffset: number) => number,
): Promise<Backlog[] | undefined> {
  const partitions = new Map(ofGroup.map((found) => [partitionName(found.topic, found.partition), found]));
  if (partitions.size === 0) return undefined;
  const offsetsAt = (timestamp: number) =>
    listOffsets(
      client,
      [...partitions.values()].map(({ topic, partition }) => ({ topic, partition, timestamp })),
    );
  const [starts, ends] = await Promise.all([offsetsAt(OffsetSpec.EARLIEST), offsetsAt(OffsetSpec.LATEST)]);
  const backlogs: Backlog[] = [];
  for (const [name, { topic, partition }] of partitions) {
    const [start, end] = [starts.get(name), ends.get(name)];
    // The topic was deleted.
    if (start === undefined || end === undefined || start instanceof KafkaError || end instanceof KafkaError) continue;
    const offset = Math.max(start.offset, positionIn(name, end.offset));
    backlogs.push({ topic, partition, offset, endOffset: end.offset });
  }
  return backlogs;
}

/** True when a group is in the expected state. */
export function isExpected({ state, members, lag }: GroupStanding, expected: GroupExpectation): boolean {
  const hasMembers =
    expected.members === undefined ? members > 0 || expected.lag !== undefined : members === expected.members;
  const isSettled = state === 'Stable' || members === 0;
  const isRead = expected.lag === undefined || (lag !== undefined && lag <= expected.lag);
  return hasMembers && isSettled && isRead;
}

/** Describes a group that is not in the expected state. */
export function standingText(groupId: string, standing: GroupStanding, expected: GroupExpectation): string {
  const { state, members, lag } = standing;
  const lagText = expected.lag === undefined ? '' : ` and lag ${lag ?? 'unknown'}`;
  const wanted = [
    ...(expected.members === undefined ? [] : [`${expected.members} members`]),
    ...(expected.lag === undefined ? [] : [`lag ${expected.lag}`]),
  ];
  const expectation = wanted.length === 0 ? 'a member' : wanted.join(' and ');
  return `the group ${groupId} has ${members} members (${state})${lagText}, expected ${expectation},`;
}
