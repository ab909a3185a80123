/** Plans the new offsets of a group of any type. */
import { KafkaError } from '../base/kafka-error.ts';
import { counted } from '../base/text/counts.ts';
import { listOffsetsAt } from '../client/admin/topics/offsets.ts';
import { comparePartitions, nameOfPartition, type TopicPartition } from '../client/index.ts';
import { allSucceeded } from '../client/results.ts';
import { describeGroups, type GroupFacts, listedGroup, withOffsets } from '../inspect/groups.ts';
import type { TopicFacts } from '../inspect/topics.ts';
import { listed, nameText } from '../inspect/words.ts';
import { activeGroupError, isMissingGroup } from './delete-groups.ts';
import { denial, existingTopics, permissionsFor, requireLeaders, topicsBefore } from './facts.ts';
import { findOffsets, type LogPlace, type NewOffset, type OffsetsByPartition } from './new-offsets.ts';
import { PlanError, type Site } from './outcome.ts';

export type ResetPlace =
  | { readonly kind: 'to-earliest' | 'to-latest' }
  | { readonly kind: 'to-offset'; readonly offset: number }
  | { readonly kind: 'to-time'; readonly timeMs: number }
  | { readonly kind: 'shift-by'; readonly count: number }
  | { readonly kind: 'to-group'; readonly group: GroupFacts };

export interface ResetRequest {
  readonly place: ResetPlace;
  /** The default is the topics in which the group, or the one that it copies, has committed. */
  readonly topics?:
    | readonly { readonly name: string; readonly partitions?: readonly number[] | undefined }[]
    | undefined;
  /** The partitions of the topics that have none of their own in the request. The default is all. */
  readonly partitions?: readonly number[] | undefined;
}

export interface OffsetMove extends TopicPartition {
  /** Null when the group has committed nothing here. */
  readonly oldOffset: number | null;
  readonly newOffset: number;
}

export interface ResetPlan {
  readonly group: GroupFacts;
  /** Sorted by partition. */
  readonly moves: readonly OffsetMove[];
  /** Warnings about offsets that were clamped or skipped. */
  readonly remarks: readonly string[];
  /** The reason why the plan cannot be applied now. It can still be previewed. */
  readonly refusal: KafkaError | undefined;
}

/** Reads a group with its offsets. Throws KafkaError, also for a missing group unless it may be new. */
export async function readGroup({ client }: Site, groupId: string, mayBeNew = false): Promise<GroupFacts> {
  const described = (await describeGroups(client, [groupId])).get(groupId);
  if (described === undefined || isMissingGroup(described)) {
    if (!mayBeNew) throw new KafkaError('GROUP_ID_NOT_FOUND', `there is no group ${nameText(groupId)}`);
    return { ...listedGroup({ groupId, protocolType: '', groupState: '', groupType: '' }), partitions: [] };
  }
  if (described instanceof KafkaError) throw described;
  const [group] = await withOffsets(client, [described]);
  if (group === undefined || group.offsetsError !== undefined) throw group?.offsetsError;
  return group;
}

export function committedOffsetsOf({ partitions }: GroupFacts): OffsetsByPartition {
  return new Map(
    partitions.flatMap((entry) => (entry.committed === null ? [] : [[nameOfPartition(entry), entry.committed]])),
  );
}

/** The topics that exist, and in which a group has committed. */
export async function committedTopics(site: Site, { partitions }: GroupFacts): Promise<string[]> {
  const names = [...new Set(partitions.flatMap(({ topic, committed }) => (committed === null ? [] : topic)))];
  const topics = await topicsBefore(site, names);
  return names.filter((name) => topics.has(name));
}

async function defaultTopics(site: Site, source: GroupFacts, { place, partitions }: ResetRequest): Promise<string[]> {
  const names = await committedTopics(site, source);
  const group = `group ${nameText(source.groupId)}`;
  if (names.length === 0)
    throw new PlanError('UNKNOWN_TOPIC_OR_PARTITION', 'no-topic-named', `${group} has committed no offsets`);
  // A partition's number or an offset means something else in each topic.
  if (names.length > 1 && (partitions !== undefined || place.kind === 'to-offset'))
    throw new PlanError('INVALID_REQUEST', 'several-topics', `${group} reads ${listed(names)}`);
  return names;
}

interface ChosenPartition extends TopicPartition {
  /** True when the request lists this partition. */
  readonly isNamed: boolean;
}

function choosePartitions(
  { name: topic, partitions: all }: TopicFacts,
  named: readonly number[] | undefined,
): ChosenPartition[] {
  const missing = named?.find((partition) => partition < 0 || partition >= all.length);
  if (missing !== undefined) {
    const advice = `It has ${counted(all.length, 'partition')}, counted from 0.`;
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} has no partition ${missing}. ${advice}`);
  }
  return (named ?? [...all.keys()]).map((partition) => ({ topic, partition, isNamed: named !== undefined }));
}

function logPlaceOf(place: ResetPlace, offsets: OffsetsByPartition): LogPlace {
  if (place.kind === 'to-offset') return { kind: 'to-offsets', offsetOf: () => place.offset };
  if (place.kind !== 'shift-by' && place.kind !== 'to-group') return place;
  const count = place.kind === 'shift-by' ? place.count : 0;
  return { kind: 'to-offsets', offsetOf: (name) => (offsets.get(name) ?? 0) + count };
}

/** Throws for an offset that no partition has reached, because it is probably something else, such as a time. */
function outsideRemarks(place: ResetPlace, found: readonly NewOffset[]): string[] {
  if (place.kind === 'to-time') return [];
  const after = found.filter(({ offset, wantedOffset }) => wantedOffset > offset);
  const before = found.filter(({ offset, wantedOffset }) => wantedOffset < offset);
  if (place.kind === 'to-offset' && after.length === found.length) {
    const problem = `offset ${place.offset} is past the end of ${listed(after, nameOfPartition)}`;
    throw new PlanError('OFFSET_OUT_OF_RANGE', 'past-the-end', problem);
  }
  return [
    ...(after.length > 0
      ? [`The offset is past the end of ${listed(after, nameOfPartition)}, so the end is taken.`]
      : []),
    ...(before.length > 0
      ? [`The offset is before the start of ${listed(before, nameOfPartition)}, so the start is taken.`]
      : []),
  ];
}

/**
 * Plans a reset. Throws KafkaError when a requested topic or partition is missing, or when a leader does not respond.
 */
export async function planReset(site: Site, group: GroupFacts, request: ResetRequest): Promise<ResetPlan> {
  const { client } = site;
  const { place } = request;
  if (place.kind === 'to-time' && (place.timeMs < 0 || place.timeMs > client.environment.clock.nowMs()))
    throw new KafkaError('INVALID_REQUEST', 'a time must be in the past, and after 1970');
  const source = place.kind === 'to-group' ? place.group : group;
  const wanted =
    request.topics ?? (await defaultTopics(site, source, request)).map((name) => ({ name, partitions: undefined }));
  const topics = await existingTopics(
    site,
    wanted.map(({ name }) => name),
  );
  const named = topics.flatMap((topic, i) => choosePartitions(topic, wanted[i]?.partitions ?? request.partitions));
  const chosen = [...new Map(named.map((partition) => [nameOfPartition(partition), partition])).values()];
  const [before, offsets] = [committedOffsetsOf(group), committedOffsetsOf(source)];
  const isRelative = place.kind === 'shift-by' || place.kind === 'to-group';
  const hasPlace = (partition: TopicPartition): boolean => !isRelative || offsets.has(nameOfPartition(partition));
  const partitions = chosen.filter(hasPlace).sort(comparePartitions);
  const without = chosen.filter((partition) => !hasPlace(partition));
  const placed = new Set(partitions.map(({ topic }) => topic));
  const lack = `${nameText(source.groupId)} has no offset in ${listed(without, nameOfPartition)}`;
  if (without.some(({ topic, isNamed }) => isNamed || !placed.has(topic)))
    throw new PlanError('INVALID_REQUEST', 'no-offset', `group ${lack}`);
  await requireLeaders(site, topics, 'changed', partitions);
  const read = async (some: readonly TopicPartition[], timestamp: number): Promise<OffsetsByPartition> =>
    new Map(
      Array.from(allSucceeded(await listOffsetsAt(client, some, timestamp)), ([name, { offset }]) => [name, offset]),
    );
  const [found, allowed] = await Promise.all([
    findOffsets(read, partitions, logPlaceOf(place, offsets)),
    permissionsFor(site, placed.size),
  ]);
  const denied = [...placed].find((topic) => !allowed.onTopic('READ', topic));
  return {
    group,
    moves: found.map(({ topic, partition, offset: newOffset }) => {
      return { topic, partition, oldOffset: before.get(nameOfPartition({ topic, partition })) ?? null, newOffset };
    }),
    remarks: [
      ...(without.length > 0 ? [`Group ${lack}, so nothing is set there.`] : []),
      ...outsideRemarks(place, found),
    ],
    refusal:
      activeGroupError(group) ??
      (denied === undefined ? undefined : denial('TOPIC_AUTHORIZATION_FAILED', 'Read', `topic ${denied}`)),
  };
}
