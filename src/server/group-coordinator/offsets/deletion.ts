/** Generates offset tombstones: for an OffsetDelete request, a deleted group or a deleted topic. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { type Uuid, ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import type { Group } from '../group.ts';
import { newOffsetCommitTombstone } from '../group-records.ts';
import type { ShardContext } from '../shard-context.ts';

export interface TopicToDelete {
  readonly name: string;
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

export interface DeletedTopicOffsets {
  readonly name: string;
  readonly partitions: { readonly partitionIndex: number; readonly errorCode: number }[];
}

/**
 * Generates the records of OffsetDelete (KIP-496). Topics that members subscribe to keep their offsets. Throws
 * KafkaError GROUP_ID_NOT_FOUND. Throws NON_EMPTY_GROUP when members are not consumers, because their topics are
 * unknown.
 */
export function deleteOffsets(
  ctx: ShardContext,
  groupId: string,
  topics: readonly TopicToDelete[],
): { records: CoordinatorRecord[]; topics: DeletedTopicOffsets[] } {
  const group = ctx.groups.get(groupId);
  if (group === undefined) throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} not found.`);
  if (group.type === 'share') throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} is not a consumer group.`);
  if (!group.isEmpty && !group.knowsSubscriptions) throw new KafkaError('NON_EMPTY_GROUP');
  const records: CoordinatorRecord[] = [];
  const results = topics.map(({ name, partitions }) => {
    const isSubscribed = group.isSubscribedTo(name);
    const errorCode = isSubscribed ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode.NONE;
    for (const { partitionIndex } of isSubscribed ? [] : partitions) {
      const exists =
        ctx.offsets.hasOffset(groupId, name, partitionIndex) || ctx.offsets.hasPending(groupId, name, partitionIndex);
      if (exists) records.push(newOffsetCommitTombstone(groupId, name, partitionIndex));
    }
    return { name, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) };
  });
  return { records, topics: results };
}

/** Tombstones for all offsets of a group, also for those of open transactions. */
export function offsetTombstones(ctx: ShardContext, groupId: string): CoordinatorRecord[] {
  const records: CoordinatorRecord[] = [];
  for (const [topic, slots] of ctx.offsets.offsetsOf(groupId) ?? []) {
    for (const [partition, slot] of slots) {
      if (slot.latest !== null) records.push(newOffsetCommitTombstone(groupId, topic, partition));
    }
  }
  const addedKeys = new Set<string>();
  for (const { topic, partition } of ctx.offsets.pendingOffsets(groupId)) {
    const id = `${partition} ${topic}`;
    if (addedKeys.has(id) || ctx.offsets.hasOffset(groupId, topic, partition)) continue;
    addedKeys.add(id);
    records.push(newOffsetCommitTombstone(groupId, topic, partition));
  }
  return records;
}

export function groupsWithOffsets(shards: readonly ShardContext[], topic: string): Set<string> {
  return new Set(
    shards.flatMap(({ offsets }) =>
      [...offsets.groupIds()].filter((groupId) => offsets.offsetsOf(groupId)?.has(topic)),
    ),
  );
}

/** Tombstones for the offsets that any group committed for deleted topics. */
export function tombstonesOfDeletedTopics(
  ctx: ShardContext,
  deletedTopics: readonly { readonly id: Uuid; readonly name: string }[],
): CoordinatorRecord[] {
  const records: CoordinatorRecord[] = [];
  const ids = new Map(deletedTopics.map(({ id, name }) => [name, id]));
  // The id shows if a topic was deleted and created again with the same name. Old records have no topic id.
  const isDeleted = (topic: string, topicId: Uuid): boolean =>
    ids.has(topic) && (topicId === ZERO_UUID || topicId === ids.get(topic));
  for (const groupId of ctx.offsets.groupIds()) {
    const offsets = ctx.offsets.offsetsOf(groupId);
    for (const topic of ids.keys()) {
      for (const [partition, { latest }] of offsets?.get(topic) ?? []) {
        if (latest !== null && isDeleted(topic, latest.topicId)) {
          records.push(newOffsetCommitTombstone(groupId, topic, partition));
        }
      }
    }
  }
  for (const { groupId, topic, partition, offset } of ctx.offsets.pendingOffsets()) {
    if (isDeleted(topic, offset.topicId)) records.push(newOffsetCommitTombstone(groupId, topic, partition));
  }
  return records;
}

/** Throws NON_EMPTY_GROUP when the group has members. */
export function validateDeleteGroup(group: Group): void {
  if (!group.isEmpty) throw new KafkaError('NON_EMPTY_GROUP');
}
