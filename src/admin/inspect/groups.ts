/**
 * Reads groups of all types in one form: their members, and their offset in each partition. `computeConsumption` adds
 * the lag.
 */

import {
  type DescribeGroupsOptions,
  describeConsumerGroups,
  type GroupDescription,
  type MemberDescription,
} from '../../client/admin/groups/describe-groups.ts';
import { listConsumerGroupOffsets } from '../../client/admin/groups/group-offsets.ts';
import type { GroupListing } from '../../client/admin/groups/list-groups.ts';
import { describeShareGroups, listShareGroupOffsets } from '../../client/admin/groups/share-groups.ts';
import type { SubtopologyDescription } from '../../client/admin/groups/streams-groups.ts';
import type { CallOptions, KafkaClient, Result, Results } from '../../client/index.ts';
import { resultOf } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import { callInBatches } from './batches.ts';
import type { PartitionConsumption } from './consumption-types.ts';
import { describeStreamsMembers } from './streams-groups.ts';
import type { LogOffsets } from './topics.ts';

/** A group of any type, without its offsets. */
export interface DescribedGroup
  extends Pick<
    GroupDescription,
    'groupId' | 'state' | 'protocolType' | 'partitionAssignor' | 'members' | 'authorizedOperations'
  > {
  /** `classic`, `consumer`, `share` or `streams`. */
  readonly groupType: string;
  /** Undefined when the group is listed but could not be described. Its members are then not known. */
  readonly coordinator?: { readonly id: number };
  /** The reason why it could not be described. */
  readonly describeError?: KafkaError;
  readonly groupEpoch?: number | undefined;
  /** Only a streams group has these two. */
  readonly subtopologies?: readonly SubtopologyDescription[];
  readonly missingSourceTopics?: readonly string[];
}

export interface GroupPartitionInfo extends TopicPartition {
  /** The committed offset, or the start offset of a share group; null when there is none. */
  readonly committed: number | null;
  readonly member?: MemberDescription;
  /** The share partition lag that the broker reports (KIP-1226). Records are acknowledged in any order. */
  readonly shareLag?: number | undefined;
  /** `computeConsumption` sets this field and the next ones. They are undefined when the partition does not exist or has no leader. */
  readonly log?: LogOffsets | undefined;
  /** The group's consumption of the partition. */
  readonly consumption?: PartitionConsumption | undefined;
  /** In records; undefined when the group's position is unknown. */
  readonly lag?: number | undefined;
  /** True when the lag includes unscanned offsets, which may hold no record. */
  readonly isLagEstimate?: true;
}

export interface GroupInfo extends DescribedGroup {
  /** The partitions that have an offset or a member. */
  readonly partitions: readonly GroupPartitionInfo[];
  /** The reason why the offsets could not be read. */
  readonly offsetsError?: KafkaError | undefined;
}

/** The errors which say that a group is not of the type that was asked for. */
export function isGroupTypeMismatch(result: unknown): boolean {
  return result instanceof KafkaError && ['GROUP_ID_NOT_FOUND', 'UNSUPPORTED_VERSION'].includes(result.errorName);
}

/** Describes groups whose types are not known. Most are consumer groups, so the other types are tried only for the rest. */
export async function describeGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  options: DescribeGroupsOptions = {},
): Promise<Results<string, DescribedGroup>> {
  const results: Results<string, DescribedGroup> = await describeConsumerGroups(client, groupIds, options);
  const otherIds = groupIds.filter((groupId) => isGroupTypeMismatch(results.get(groupId)));
  const [streams, shares] = await Promise.all([
    describeStreamsMembers(client, otherIds, options),
    describeShareGroups(client, otherIds, options),
  ]);
  for (const [groupId, result] of [...streams, ...shares]) {
    if (results.get(groupId) instanceof KafkaError && !isGroupTypeMismatch(result)) results.set(groupId, result);
  }
  return results;
}

/** A group as far as `listGroups` describes it. Brokers before Kafka 3.8 do not report the type. */
export function listedGroup({ groupId, protocolType, groupState: state, ...listing }: GroupListing): DescribedGroup {
  const groupType = listing.groupType.toLowerCase() || 'classic';
  return { groupId, protocolType, state, groupType, partitionAssignor: '', members: [] };
}

/** Reads the groups that `listGroups` has found. A group that cannot be described has the state from the list. */
export function readListedGroups(
  client: KafkaClient,
  listings: readonly GroupListing[],
  options: DescribeGroupsOptions = {},
): Promise<GroupInfo[]> {
  return callInBatches(client, listings, (batch) => readBatch(client, batch, options));
}

async function readBatch(
  client: KafkaClient,
  listings: readonly GroupListing[],
  options: DescribeGroupsOptions,
): Promise<GroupInfo[]> {
  const listed = listings.map(listedGroup);
  const idsOf = (type: RegExp) => listed.flatMap(({ groupId, groupType }) => (type.test(groupType) ? groupId : []));
  const classicIds = listings.flatMap(({ groupId, groupType }) => (/^classic$/i.test(groupType) ? groupId : []));
  const [consumers, streams, shares, offsets] = await Promise.all([
    describeConsumerGroups(client, idsOf(/^(?!share$|streams$)/), { ...options, classicIds }),
    describeStreamsMembers(client, idsOf(/^streams$/), options),
    describeShareGroups(client, idsOf(/^share$/), options),
    readOffsets(client, listed, options),
  ]);
  const described: Results<string, DescribedGroup> = new Map([...consumers, ...streams, ...shares]);
  return listed.map((group, index) => {
    const result = described.get(group.groupId) ?? group;
    return toGroupInfo(result instanceof KafkaError ? { ...group, describeError: result } : result, offsets[index]);
  });
}

/** Adds the partitions of groups, with the committed offsets or, for a share group, the start offsets. */
export async function withOffsets(
  client: KafkaClient,
  groups: readonly DescribedGroup[],
  options: CallOptions = {},
): Promise<GroupInfo[]> {
  const offsets = await callInBatches(client, groups, (batch) => readOffsets(client, batch, options));
  return groups.map((group, index) => toGroupInfo(group, offsets[index]));
}

function toGroupInfo(group: DescribedGroup, offsets: Result<GroupPartitionInfo[]> = []): GroupInfo {
  if (offsets instanceof KafkaError) return { ...group, partitions: withMembers(group, []), offsetsError: offsets };
  return { ...group, partitions: withMembers(group, offsets) };
}

/** The offsets of each group, in their order. */
function readOffsets(
  client: KafkaClient,
  groups: readonly DescribedGroup[],
  options: CallOptions,
): Promise<Result<GroupPartitionInfo[]>[]> {
  const committing = groups.filter(({ groupType }) => groupType !== 'share');
  const requested = new Map(committing.map(({ groupId }) => [groupId, undefined]));
  const commits = listConsumerGroupOffsets(client, requested, options);
  return Promise.all(
    groups.map(async ({ groupId, groupType }) => {
      if (groupType === 'share') return resultOf(startOffsets(client, groupId, options));
      const offsets = (await commits).get(groupId) ?? [];
      if (offsets instanceof KafkaError) return offsets;
      return [...offsets.values()].map((entry) => ({ ...entry, committed: entry.committed?.offset ?? null }));
    }),
  );
}

async function startOffsets(client: KafkaClient, groupId: string, options: CallOptions): Promise<GroupPartitionInfo[]> {
  return (await listShareGroupOffsets(client, groupId, options)).map(({ topic, partition, startOffset, lag }) => {
    return { topic, partition, committed: startOffset ?? null, shareLag: lag };
  });
}

function withMembers({ members }: DescribedGroup, offsets: readonly GroupPartitionInfo[]): GroupPartitionInfo[] {
  const partitions = new Map(offsets.map((entry) => [nameOfPartition(entry), entry]));
  for (const member of members) {
    for (const { topic, partition } of member.assignment) {
      const name = partitionName(topic, partition);
      partitions.set(name, { topic, partition, committed: null, ...partitions.get(name), member });
    }
  }
  return [...partitions.values()];
}
