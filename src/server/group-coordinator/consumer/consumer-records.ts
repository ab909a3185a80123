/** The records of consumer groups in `__consumer_offsets` (KIP-848). */

import type { Uuid } from '../../../common/base/uuid.ts';
import type { Reader } from '../../../common/protocol/reader.ts';
import { data, int32 } from '../../../common/protocol/schema.ts';
import { decodeValue, encodeKey, encodeValue, tombstone } from '../../coordinator-common/record-codec.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import { commonRecordsOf } from '../modern/common-records.ts';
import { topicIdsInHashOrder } from '../modern/hash-order.ts';
import { NO_METADATA_HASH } from '../modern/metadata-hash.ts';
import {
  consumerGroupCurrentMemberAssignmentKey,
  consumerGroupCurrentMemberAssignmentValue,
  consumerGroupMemberMetadataKey,
  consumerGroupMemberMetadataValue,
  consumerGroupMetadataKey,
  consumerGroupPartitionMetadataKey,
  consumerGroupRegularExpressionKey,
  consumerGroupRegularExpressionValue,
  consumerGroupTargetAssignmentMemberKey,
  consumerGroupTargetAssignmentMemberValue,
  consumerGroupTargetAssignmentMetadataKey,
  consumerGroupTargetAssignmentMetadataValue,
} from '../records/consumer.ts';
import type { ConsumerGroupMember, MemberState, PartitionEpochs } from './consumer-member.ts';

/** The record types of a consumer group. */
export const ConsumerGroupRecordType = {
  GroupMetadata: 3,
  PartitionMetadata: 4,
  MemberMetadata: 5,
  TargetAssignmentMetadata: 6,
  TargetAssignmentMember: 7,
  CurrentMemberAssignment: 8,
  RegularExpression: 16,
} as const;

/** The group's record without its hash. A number cannot hold 64 bits, so the hash stays in the unknown tagged fields. */
const groupMetadataValue = data('ConsumerGroupMetadataValue', 3, '0', '0+', () => ({ epoch: int32('0+') }));
const METADATA_HASH_TAG = 0;

const STATE_NUMBERS: Readonly<Record<MemberState, number>> = {
  stable: 0,
  unrevokedPartitions: 1,
  unreleasedPartitions: 2,
  unknown: 127,
};

export function memberStateOf(value: number): MemberState {
  const states: readonly MemberState[] = ['stable', 'unrevokedPartitions', 'unreleasedPartitions'];
  return states[value] ?? 'unknown';
}

/** @param metadataHash 16 hexadecimal digits */
export function newGroupEpochRecord(groupId: string, epoch: number, metadataHash: string): CoordinatorRecord {
  const hash = [{ tag: METADATA_HASH_TAG, data: Buffer.from(metadataHash, 'hex') }];
  const body = metadataHash === NO_METADATA_HASH ? { epoch } : { epoch, unknownTaggedFields: hash };
  return { key: encodeKey(consumerGroupMetadataKey, { groupId }), value: encodeValue(groupMetadataValue, body) };
}

export function newMemberMetadataRecord(groupId: string, member: ConsumerGroupMember): CoordinatorRecord {
  const { memberId, instanceId, rackId, clientId, clientHost, subscribedTopicNames } = member;
  const { subscribedTopicRegex, rebalanceTimeoutMs, serverAssignor, classicMemberMetadata } = member;
  return {
    key: encodeKey(consumerGroupMemberMetadataKey, { groupId, memberId }),
    value: encodeValue(consumerGroupMemberMetadataValue, {
      instanceId,
      rackId,
      clientId,
      clientHost,
      subscribedTopicNames,
      subscribedTopicRegex,
      rebalanceTimeoutMs,
      serverAssignor,
      classicMemberMetadata,
    }),
  };
}

export const commonRecords = commonRecordsOf(
  [consumerGroupCurrentMemberAssignmentKey, consumerGroupTargetAssignmentMemberKey, consumerGroupMemberMetadataKey],
  consumerGroupTargetAssignmentMetadataKey,
  consumerGroupTargetAssignmentMetadataValue,
);
export const { memberTombstones, newTargetAssignmentEpochRecord } = commonRecords;

export function newTargetAssignmentRecord(
  groupId: string,
  memberId: string,
  topicPartitions: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[],
): CoordinatorRecord {
  return {
    key: encodeKey(consumerGroupTargetAssignmentMemberKey, { groupId, memberId }),
    value: encodeValue(consumerGroupTargetAssignmentMemberValue, { topicPartitions }),
  };
}

export function newCurrentAssignmentRecord(groupId: string, member: ConsumerGroupMember): CoordinatorRecord {
  const { memberId, memberEpoch, previousMemberEpoch } = member;
  return {
    key: encodeKey(consumerGroupCurrentMemberAssignmentKey, { groupId, memberId }),
    value: encodeValue(consumerGroupCurrentMemberAssignmentValue, {
      memberEpoch,
      previousMemberEpoch,
      state: STATE_NUMBERS[member.state],
      assignedPartitions: withEpochs(member.assignedPartitions),
      partitionsPendingRevocation: withEpochs(member.partitionsPendingRevocation),
    }),
  };
}

function withEpochs(partitions: PartitionEpochs) {
  return topicIdsInHashOrder(partitions.keys()).map((topicId) => {
    const epochs = partitions.get(topicId) ?? new Map<number, number>();
    return { topicId, partitions: [...epochs.keys()], assignmentEpochs: [...epochs.values()] };
  });
}

/** A pattern and the topics that match it. */
export interface ResolvedRegularExpression {
  readonly topics: readonly string[];
  /** The offset of the metadata that was used to resolve the pattern; 0 when it is unknown. */
  readonly version: number;
  readonly timestampMs: number;
}

export function newRegularExpressionRecord(
  groupId: string,
  regularExpression: string,
  { topics, version, timestampMs: timestamp }: ResolvedRegularExpression,
): CoordinatorRecord {
  return {
    key: encodeKey(consumerGroupRegularExpressionKey, { groupId, regularExpression }),
    value: encodeValue(consumerGroupRegularExpressionValue, { topics, version, timestamp }),
  };
}

export function newRegularExpressionTombstone(groupId: string, regularExpression: string): CoordinatorRecord {
  return tombstone(consumerGroupRegularExpressionKey, { groupId, regularExpression });
}

/** The tombstone of the topic metadata that brokers before 4.1 stored. */
export function newPartitionMetadataTombstone(groupId: string): CoordinatorRecord {
  return tombstone(consumerGroupPartitionMetadataKey, { groupId });
}

/** The tombstones of a whole group, in the order that Kafka's replay needs. */
export function groupTombstones(
  groupId: string,
  memberIds: readonly string[],
  regularExpressions: readonly string[],
): CoordinatorRecord[] {
  const tombstonesPerMember = (schema: typeof consumerGroupMemberMetadataKey) =>
    memberIds.map((memberId) => tombstone(schema, { groupId, memberId }));
  return [
    ...tombstonesPerMember(consumerGroupCurrentMemberAssignmentKey),
    ...tombstonesPerMember(consumerGroupTargetAssignmentMemberKey),
    tombstone(consumerGroupTargetAssignmentMetadataKey, { groupId }),
    ...tombstonesPerMember(consumerGroupMemberMetadataKey),
    ...regularExpressions.map((regex) => newRegularExpressionTombstone(groupId, regex)),
    newPartitionMetadataTombstone(groupId),
    tombstone(consumerGroupMetadataKey, { groupId }),
  ];
}

/** A record of a consumer group; a null value is a tombstone. */
export type ConsumerGroupRecord = NonNullable<ReturnType<typeof decodeConsumerGroupRecord>>;

/** Decodes a record; undefined for other types of groups. Throws INVALID_REQUEST when the bytes are not valid. */
export function decodeConsumerGroupRecord(type: number, keyReader: Reader, bytes: Buffer | null) {
  const groupKey = () => consumerGroupMetadataKey.decode(keyReader, 0);
  const memberKey = () => consumerGroupMemberMetadataKey.decode(keyReader, 0);
  switch (type) {
    case ConsumerGroupRecordType.GroupMetadata: {
      const key = groupKey();
      const decoded = decodeValue(groupMetadataValue, bytes);
      const hash = decoded?.unknownTaggedFields?.find(({ tag }) => tag === METADATA_HASH_TAG)?.data;
      const metadataHash = hash === undefined ? NO_METADATA_HASH : Buffer.from(hash).toString('hex');
      return { type, ...key, value: decoded && { epoch: decoded.epoch, metadataHash } };
    }
    // Brokers before 4.1 stored the metadata of topics. Only the existence of that record matters.
    case ConsumerGroupRecordType.PartitionMetadata:
      return { type, ...groupKey(), isTombstone: bytes === null };
    case ConsumerGroupRecordType.MemberMetadata:
      return { type, ...memberKey(), value: decodeValue(consumerGroupMemberMetadataValue, bytes) };
    case ConsumerGroupRecordType.TargetAssignmentMetadata:
      return { type, ...groupKey(), value: decodeValue(consumerGroupTargetAssignmentMetadataValue, bytes) };
    case ConsumerGroupRecordType.TargetAssignmentMember:
      return { type, ...memberKey(), value: decodeValue(consumerGroupTargetAssignmentMemberValue, bytes) };
    case ConsumerGroupRecordType.CurrentMemberAssignment:
      return { type, ...memberKey(), value: decodeValue(consumerGroupCurrentMemberAssignmentValue, bytes) };
    case ConsumerGroupRecordType.RegularExpression: {
      const key = consumerGroupRegularExpressionKey.decode(keyReader, 0);
      const decoded = decodeValue(consumerGroupRegularExpressionValue, bytes);
      return { type, ...key, value: decoded && { ...decoded, timestampMs: decoded.timestamp } };
    }
    default:
      return undefined;
  }
}
