/** AlterShareGroupOffsets and DeleteShareGroupOffsets. Both need a group without members. */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { type Uuid, ZERO_UUID } from '../../../common/base/uuid.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponseInput,
} from '../../../common/protocol/messages/91-alter-share-group-offsets.ts';
import type {
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponseInput,
} from '../../../common/protocol/messages/92-delete-share-group-offsets.ts';
import type { CoordinatorReply } from '../../coordinator-common/types.ts';
import { errorFields } from '../responses.ts';
import type { ShardContext } from '../shard-context.ts';
import { findShareGroup, NO_STATE_PARTITIONS, requireShareGroup, ShareGroup } from './share-group.ts';
import { deleteState, initializeState, type PartitionStartOffset, topicsWithState } from './state-partitions.ts';

/** Sets start offsets, and creates the group if needed. Throws GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP. */
export function alterOffsets(
  ctx: ShardContext,
  { groupId, topics }: AlterShareGroupOffsetsRequest,
  reply: CoordinatorReply<AlterShareGroupOffsetsResponseInput>,
): void {
  const group = findShareGroup(ctx, groupId) ?? new ShareGroup(groupId);
  if (!group.isEmpty) throw new KafkaError('NON_EMPTY_GROUP');
  const requested = topics.map((topic) => ({ ...topic, topicId: ctx.metadata.topicId(topic.topicName) ?? ZERO_UUID }));
  // Kafka lists unknown topics first.
  requested.sort((a, b) => Number(b.topicId === ZERO_UUID) - Number(a.topicId === ZERO_UUID));
  const startOffsetsByTopic = new Map<Uuid, Map<number, PartitionStartOffset>>();
  for (const { topicName, topicId, partitions } of requested) {
    for (const { partitionIndex: partition, startOffset } of partitions) {
      if (partition < 0 || partition >= ctx.metadata.partitionCount(topicName)) continue;
      getOrInsert(startOffsetsByTopic, topicId, () => new Map()).set(partition, { topicId, partition, startOffset });
    }
  }
  const startOffsets = [...startOffsetsByTopic.values()].flatMap((ofTopic) => [...ofTopic.values()]);
  const respond = (outcomes: readonly (KafkaError | undefined)[]): void => {
    const errors = new Map(startOffsets.map((start, i) => [start, outcomes[i]]));
    const responses = requested.map(({ topicName, topicId, partitions }) => ({
      topicName,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => {
        const start = startOffsetsByTopic.get(topicId)?.get(partitionIndex);
        const error =
          start === undefined ? errorFields(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) : errorFieldsOf(errors.get(start));
        return { partitionIndex, ...error };
      }),
    }));
    reply(coordinatorFailure(outcomes) ?? { responses });
  };
  if (startOffsets.length === 0) respond([]);
  else ctx.write(initializeState(ctx, group, startOffsets, respond));
}

/** Deletes the state of topics. Throws GROUP_ID_NOT_FOUND or NON_EMPTY_GROUP. */
export function deleteOffsets(
  ctx: ShardContext,
  { groupId, topics }: DeleteShareGroupOffsetsRequest,
  reply: CoordinatorReply<DeleteShareGroupOffsetsResponseInput>,
): void {
  const group = requireShareGroup(ctx, groupId);
  if (!group.isEmpty) throw new KafkaError('NON_EMPTY_GROUP');
  const withState = new Set(topicsWithState(group));
  const names = new Map<Uuid, string>();
  const rejected: { topicName: string }[] = [];
  // Kafka returns no topics when the group never had state
  // (GroupMetadataManager.sharePartitionsEligibleForOffsetDeletion).
  for (const { topicName } of group.statePartitions === NO_STATE_PARTITIONS ? [] : topics) {
    const topicId = ctx.metadata.topicId(topicName);
    const message = topicId === undefined ? null : 'There is no offset information to delete.';
    if (topicId !== undefined && withState.has(topicId)) names.set(topicId, topicName);
    else rejected.push({ topicName, ...errorFields(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message) });
  }
  const respond = (outcomes: readonly (KafkaError | undefined)[]): void => {
    const results = [...names].map(([topicId, topicName], i) => ({
      topicId,
      topicName,
      ...errorFieldsOf(outcomes[i]),
    }));
    reply(coordinatorFailure(outcomes) ?? { responses: [...results, ...rejected] });
  };
  if (names.size === 0) respond([]);
  else deleteState(ctx, group, [...names.keys()], respond);
}

function errorFieldsOf(outcome: KafkaError | undefined) {
  return outcome && errorFields(errorCodeOf(outcome), outcome.detail);
}

// Clients rediscover the coordinator and retry only after a top-level error.
function coordinatorFailure(outcomes: readonly (KafkaError | undefined)[]) {
  return errorFieldsOf(
    outcomes.find(
      (error) => error?.errorName === 'NOT_COORDINATOR' || error?.errorName === 'COORDINATOR_NOT_AVAILABLE',
    ),
  );
}
