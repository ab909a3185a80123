/** Changes a classic group into a consumer group when a member joins with the consumer protocol (KIP-848). */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import { ClassicGroup } from '../classic/classic-group.ts';
import type { ClassicGroupMember } from '../classic/classic-group-member.ts';
import { ConsumerGroup } from '../consumer/consumer-group.ts';
import { type ConsumerGroupMember, newConsumerGroupMember } from '../consumer/consumer-member.ts';
import {
  decodeConsumerGroupRecord,
  newCurrentAssignmentRecord,
  newGroupEpochRecord,
  newMemberMetadataRecord,
  newTargetAssignmentEpochRecord,
  newTargetAssignmentRecord,
} from '../consumer/consumer-records.ts';
import type { Group } from '../group.ts';
import { newGroupMetadataTombstone } from '../group-records.ts';
import { sortedNames, toTopicPartitions } from '../modern/partitions.ts';
import type { ShardContext } from '../shard-context.ts';
import { readAssignment, readSubscription } from './classic-assignment.ts';

/** It differs from the hash of the subscribed topics, so the joining member bumps the group epoch. */
const OUTDATED_METADATA_HASH = '0000000000000001';

/** Replaces a classic group by a consumer group; undefined for other group types. Throws like {@link upgrade}. */
export function replaceClassicGroup(
  ctx: ShardContext,
  group: Group,
  records: CoordinatorRecord[],
): ConsumerGroup | undefined {
  if (!(group instanceof ClassicGroup)) return undefined;
  if (!group.isEmpty) return upgrade(ctx, group, records);
  records.push(...group.tombstones());
  return new ConsumerGroup(group.groupId);
}

/**
 * Builds the consumer group and its records. The members keep their partitions, and the generation becomes the epoch. Waiting
 * requests fail, so that their members join again. Throws GROUP_ID_NOT_FOUND, as Kafka does, when the group cannot be
 * upgraded.
 */
function upgrade(ctx: ShardContext, classic: ClassicGroup, records: CoordinatorRecord[]): ConsumerGroup {
  const { groupId } = classic;
  validateUpgrade(ctx, classic);
  const members = [...classic.members.values()].map((member) => consumerMemberOf(ctx, classic, member));
  const errorCode = ErrorCode.REBALANCE_IN_PROGRESS;
  for (const member of classic.members.values()) {
    classic.completeJoin(member, { memberId: member.memberId, errorCode });
    classic.completeSync(member, { errorCode });
  }
  const epoch = classic.generationId;
  const topics = new Set(members.flatMap((member) => member.subscribedTopicNames));
  // Kafka keeps any assignment until the next epoch, which a static member or a regex need not cause.
  const isComplete = classic.state === 'Stable' && isFullyAssigned(ctx, topics, members);
  const hash = isComplete ? ctx.topicHashes.groupHash(topics) : OUTDATED_METADATA_HASH;
  const groupRecords = [
    ...members.map((member) => newMemberMetadataRecord(groupId, member)),
    newGroupEpochRecord(groupId, epoch, hash),
    ...members.map(({ memberId, assignedPartitions }) =>
      newTargetAssignmentRecord(groupId, memberId, toTopicPartitions(assignedPartitions)),
    ),
    newTargetAssignmentEpochRecord(groupId, epoch, 0),
    ...members.map((member) => newCurrentAssignmentRecord(groupId, member)),
  ];
  records.push(newGroupMetadataTombstone(groupId), ...groupRecords);
  // Build the group in the state that it will have after the records.
  const group = new ConsumerGroup(groupId);
  for (const { key, value } of groupRecords) {
    const keyReader = new Reader(key);
    const record = decodeConsumerGroupRecord(keyReader.int16(), keyReader, value);
    if (record !== undefined) group.replay(record);
  }
  ctx.events.add(groupId, 'other', 'becomes a consumer group');
  return group;
}

function isFullyAssigned({ metadata }: ShardContext, topics: Set<string>, members: ConsumerGroupMember[]): boolean {
  return [...topics].every((topic) => {
    const assigned = members.map((member) => member.assignedPartitions.get(metadata.topicId(topic) ?? '')?.size ?? 0);
    return assigned.reduce((sum, count) => sum + count, 0) >= metadata.partitionCount(topic);
  });
}

function validateUpgrade({ config }: ShardContext, classic: ClassicGroup): void {
  let reason: string | undefined;
  if (!config.consumerMigrationPolicy.canUpgrade) reason = 'online upgrade is disabled';
  else if (!classic.usesConsumerProtocol) reason = 'the group does not use the consumer embedded protocol';
  else if (classic.members.size > config.consumer.maxSize) {
    reason = 'the group size exceeds the consumer group maximum size';
  }
  if (reason !== undefined) throw cannotUpgrade(classic, reason);
}

function cannotUpgrade({ groupId }: ClassicGroup, reason: string): KafkaError {
  const message = `Cannot upgrade classic group ${groupId} to consumer group because ${reason}.`;
  return new KafkaError('GROUP_ID_NOT_FOUND', message);
}

function consumerMemberOf(ctx: ShardContext, classic: ClassicGroup, member: ClassicGroupMember): ConsumerGroupMember {
  const { memberId, groupInstanceId, clientId, clientHost, rebalanceTimeoutMs } = member;
  const { sessionTimeoutMs, supportedProtocols } = member;
  const { assignment, subscription } = readEmbeddedProtocol(ctx, classic, member);
  if (assignment.hasUserData) {
    const hint = 'Please refer to the documentation or switch to a default assignor before re-attempting the upgrade';
    throw cannotUpgrade(classic, `an unsupported custom assignor is in use. ${hint}`);
  }
  const epoch = classic.generationId;
  return {
    ...newConsumerGroupMember(memberId),
    instanceId: groupInstanceId,
    rackId: subscription.rackId || null,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    subscribedTopicNames: sortedNames(subscription.topics),
    classicMemberMetadata: { sessionTimeoutMs, supportedProtocols },
    memberEpoch: epoch,
    previousMemberEpoch: epoch,
    assignedPartitions: new Map(
      [...assignment.partitions].map(([topicId, partitions]) => [
        topicId,
        new Map([...partitions].map((partition) => [partition, epoch])),
      ]),
    ),
  };
}

function readEmbeddedProtocol(ctx: ShardContext, classic: ClassicGroup, member: ClassicGroupMember) {
  try {
    const protocolName = classic.protocolName ?? classic.selectProtocol() ?? '';
    return {
      assignment: readAssignment(member.assignment, ctx.metadata),
      subscription: readSubscription(member.metadata(protocolName)),
    };
  } catch {
    throw cannotUpgrade(classic, 'the embedded consumer protocol is malformed');
  }
}
