/** Plans the new offsets of a group of any type. */

import { listOffsetsAt } from '../../client/admin/topics/offsets.ts';
import { unwrapResults } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { pluralize } from '../../common/base/text/counts.ts';
import { comparePartitions, nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';
import { formatList, nameText } from '../inspect/format.ts';
import { describeGroups, type GroupInfo, listedGroup, withOffsets } from '../inspect/groups.ts';
import type { TopicInfo } from '../inspect/topics.ts';
import { activeGroupError } from './active-groups.ts';
import {
  authorizationError,
  fetchTopicsByMajority,
  permissionsFor,
  requireLeaders,
  requireTopics,
} from './cluster-checks.ts';
import { isMissingGroup } from './delete-groups.ts';
import { type NewOffset, type OffsetsByPartitionName, type ResetTarget, resolveResetOffsets } from './new-offsets.ts';
import { type AdminContext, PlanError } from './outcome.ts';

export type ResetSpec =
  | { readonly kind: 'to-earliest' | 'to-latest' }
  | { readonly kind: 'to-offset'; readonly offset: number }
  | { readonly kind: 'to-time'; readonly timeMs: number }
  | { readonly kind: 'shift-by'; readonly count: number }
  | { readonly kind: 'to-group'; readonly group: GroupInfo };

export interface OffsetResetRequest {
  readonly spec: ResetSpec;
  /** The default is the topics in which the group, or the one that it copies, has committed. */
  readonly topics?:
    | readonly { readonly name: string; readonly partitions?: readonly number[] | undefined }[]
    | undefined;
  /** The partitions for topics that list none in `topics`. The default is all. */
  readonly partitions?: readonly number[] | undefined;
}

export interface OffsetMove extends TopicPartition {
  /** Null when the group has committed nothing here. */
  readonly oldOffset: number | null;
  readonly newOffset: number;
}

export interface ResetPlan {
  readonly group: GroupInfo;
  /** Sorted by partition. */
  readonly moves: readonly OffsetMove[];
  /** Warnings about offsets that were clamped or skipped. */
  readonly warnings: readonly string[];
  /** The reason why the plan cannot be applied now. It can still be previewed. */
  readonly validationError: KafkaError | undefined;
}

/** Reads a group with its offsets. Throws KafkaError, also for a missing group unless it may be new. */
export async function readGroup({ client }: AdminContext, groupId: string, mayBeNew = false): Promise<GroupInfo> {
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

export function committedOffsetsOf({ partitions }: GroupInfo): OffsetsByPartitionName {
  return new Map(
    partitions.flatMap((entry) => (entry.committed === null ? [] : [[nameOfPartition(entry), entry.committed]])),
  );
}

/** The topics that exist, and in which a group has committed. */
export async function committedTopics(context: AdminContext, { partitions }: GroupInfo): Promise<string[]> {
  const names = [...new Set(partitions.flatMap(({ topic, committed }) => (committed === null ? [] : topic)))];
  const topics = await fetchTopicsByMajority(context, names);
  return names.filter((name) => topics.has(name));
}

async function defaultTopics(
  context: AdminContext,
  source: GroupInfo,
  { spec, partitions }: OffsetResetRequest,
): Promise<string[]> {
  const names = await committedTopics(context, source);
  const group = `group ${nameText(source.groupId)}`;
  if (names.length === 0)
    throw new PlanError('UNKNOWN_TOPIC_OR_PARTITION', 'no-topic-named', `${group} has committed no offsets`);
  // A partition's number or an offset means something else in each topic.
  if (names.length > 1 && (partitions !== undefined || spec.kind === 'to-offset'))
    throw new PlanError('INVALID_REQUEST', 'several-topics', `${group} reads ${formatList(names)}`);
  return names;
}

interface SelectedPartition extends TopicPartition {
  /** True when the request lists this partition. */
  readonly isExplicit: boolean;
}

function selectPartitions(
  { name: topic, partitions: all }: TopicInfo,
  requested: readonly number[] | undefined,
): SelectedPartition[] {
  const missing = requested?.find((partition) => partition < 0 || partition >= all.length);
  if (missing !== undefined) {
    const hint = `It has ${pluralize(all.length, 'partition')}, counted from 0.`;
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} has no partition ${missing}. ${hint}`);
  }
  return (requested ?? [...all.keys()]).map((partition) => ({ topic, partition, isExplicit: requested !== undefined }));
}

function resetTargetOf(spec: ResetSpec, offsets: OffsetsByPartitionName): ResetTarget {
  if (spec.kind === 'to-offset') return { kind: 'to-offsets', offsetOf: () => spec.offset };
  if (spec.kind !== 'shift-by' && spec.kind !== 'to-group') return spec;
  const count = spec.kind === 'shift-by' ? spec.count : 0;
  return { kind: 'to-offsets', offsetOf: (name) => (offsets.get(name) ?? 0) + count };
}

/** Throws for an offset that no partition has reached, because it is probably something else, such as a time. */
function outOfRangeWarnings(spec: ResetSpec, found: readonly NewOffset[]): string[] {
  if (spec.kind === 'to-time') return [];
  const after = found.filter(({ offset, requestedOffset }) => requestedOffset > offset);
  const before = found.filter(({ offset, requestedOffset }) => requestedOffset < offset);
  if (spec.kind === 'to-offset' && after.length === found.length) {
    const problem = `offset ${spec.offset} is past the end of ${formatList(after, nameOfPartition)}`;
    throw new PlanError('OFFSET_OUT_OF_RANGE', 'past-the-end', problem);
  }
  return [
    ...(after.length > 0
      ? [`The offset is past the end of ${formatList(after, nameOfPartition)}, so the end is taken.`]
      : []),
    ...(before.length > 0
      ? [`The offset is before the start of ${formatList(before, nameOfPartition)}, so the start is taken.`]
      : []),
  ];
}

/**
 * Plans a reset. Throws KafkaError when a requested topic or partition is missing, or when a leader does not respond.
 */
export async function planReset(
  context: AdminContext,
  group: GroupInfo,
  request: OffsetResetRequest,
): Promise<ResetPlan> {
  const { client } = context;
  const { spec } = request;
  if (spec.kind === 'to-time' && (spec.timeMs < 0 || spec.timeMs > client.environment.clock.nowMs()))
    throw new KafkaError('INVALID_REQUEST', 'a time must be in the past, and after 1970');
  const source = spec.kind === 'to-group' ? spec.group : group;
  const requestedTopics =
    request.topics ?? (await defaultTopics(context, source, request)).map((name) => ({ name, partitions: undefined }));
  const topics = await requireTopics(
    context,
    requestedTopics.map(({ name }) => name),
  );
  const requested = topics.flatMap((topic, i) =>
    selectPartitions(topic, requestedTopics[i]?.partitions ?? request.partitions),
  );
  const selected = [...new Map(requested.map((partition) => [nameOfPartition(partition), partition])).values()];
  const [before, offsets] = [committedOffsetsOf(group), committedOffsetsOf(source)];
  const isRelative = spec.kind === 'shift-by' || spec.kind === 'to-group';
  const hasBaseOffset = (partition: TopicPartition): boolean => !isRelative || offsets.has(nameOfPartition(partition));
  const partitions = selected.filter(hasBaseOffset).sort(comparePartitions);
  const withoutOffset = selected.filter((partition) => !hasBaseOffset(partition));
  const affectedTopics = new Set(partitions.map(({ topic }) => topic));
  const missingText = `${nameText(source.groupId)} has no offset in ${formatList(withoutOffset, nameOfPartition)}`;
  if (withoutOffset.some(({ topic, isExplicit }) => isExplicit || !affectedTopics.has(topic)))
    throw new PlanError('INVALID_REQUEST', 'no-offset', `group ${missingText}`);
  await requireLeaders(context, topics, 'changed', partitions);
  const read = async (subset: readonly TopicPartition[], timestamp: number): Promise<OffsetsByPartitionName> =>
    new Map(
      Array.from(unwrapResults(await listOffsetsAt(client, subset, timestamp)), ([name, { offset }]) => [name, offset]),
    );
  const [found, permissions] = await Promise.all([
    resolveResetOffsets(read, partitions, resetTargetOf(spec, offsets)),
    permissionsFor(context, affectedTopics.size),
  ]);
  const denied = [...affectedTopics].find((topic) => !permissions.onTopic('READ', topic));
  return {
    group,
    moves: found.map(({ topic, partition, offset: newOffset }) => {
      return { topic, partition, oldOffset: before.get(nameOfPartition({ topic, partition })) ?? null, newOffset };
    }),
    warnings: [
      ...(withoutOffset.length > 0 ? [`Group ${missingText}, so nothing is set there.`] : []),
      ...outOfRangeWarnings(spec, found),
    ],
    validationError:
      (await activeGroupError(context, group)) ??
      (denied === undefined ? undefined : authorizationError('TOPIC_AUTHORIZATION_FAILED', 'Read', `topic ${denied}`)),
  };
}
