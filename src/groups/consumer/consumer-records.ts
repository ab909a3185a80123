/** The records of consumer groups in `__consumer_offsets` (KIP-848). */

import type { Uuid } from '../../base/uuid.ts';
import { decodeValue, encodeKey, encodeValue } from '../../coordinator/record-codec.ts';
import type { CoordinatorRecord } from '../../coordinator/types.ts';
import type { Reader } from '../../protocol/reader.ts';
import { type Decoded, data, int32 } from '../../protocol/schema.ts';
import { topicIdOrder } from '../modern/hash-order.ts';
import { NO_METADATA_HASH } from '../modern/metadata-hash.ts';
import type { TopicPartitions } from '../modern/partitions.ts';
import {
  type ConsumerGroupCurrentMemberAssignmentValue,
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
export const ConsumerRecordType = {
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

export function newTargetAssignmentEpochRecord(
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number,
): CoordinatorRecord {
  return {
    key: encodeKey(consumerGroupTargetAssignmentMetadataKey, { groupId }),
    value: encodeValue(consumerGroupTargetAssignmentMetadataValue, { assignmentEpoch, assignmentTimestamp }),
  };
}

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
  return topicIdOrder(partitions.keys()).map((topicId) => {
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
  return { key: encodeKey(consumerGroupRegularExpressionKey, { groupId, regularExpression }), value: null };
}

const currentTombstone = (groupId: string, memberId: string): CoordinatorRecord => ({
  key: encodeKey(consumerGroupCurrentMemberAssignmentKey, { groupId, memberId }),
  value: null,
});

const targetTombstone = (groupId: string, memberId: string): CoordinatorRecord => ({
  key: encodeKey(consumerGroupTargetAssignmentMemberKey, { groupId, memberId }),
  value: null,
});

const metadataTombstone = (groupId: string, memberId: string): CoordinatorRecord => ({
  key: encodeKey(consumerGroupMemberMetadataKey, { groupId, memberId }),
  value: null,
});

/** The tombstones of a member, in the order that Kafka's replay needs. */
export function memberTombstones(groupId: string, memberId: string): CoordinatorRecord[] {
  return [
    currentTombstone(groupId, memberId),
    targetTombstone(groupId, memberId),
    metadataTombstone(groupId, memberId),
  ];
}

/** The tombstone of the topic metadata that brokers before 4.1 stored. */
export function newPartitionMetadataTombstone(groupId: string): CoordinatorRecord {
  return { key: encodeKey(consumerGroupPartitionMetadataKey, { groupId }), value: null };
}

/** The tombstones of a whole group, in the order that Kafka's replay needs. */
export function groupTombstones(
  groupId: string,
  memberIds: readonly string[],
  regularExpressions: readonly string[],
): CoordinatorRecord[] {
  return [
    ...memberIds.map((memberId) => currentTombstone(groupId, memberId)),
    ...memberIds.map((memberId) => targetTombstone(groupId, memberId)),
    { key: encodeKey(consumerGroupTargetAssignmentMetadataKey, { groupId }), value: null },
    ...memberIds.map((memberId) => metadataTombstone(groupId, memberId)),
    ...regularExpressions.map((regex) => newRegularExpressionTombstone(groupId, regex)),
    newPartitionMetadataTombstone(groupId),
    { key: encodeKey(consumerGroupMetadataKey, { groupId }), value: null },
  ];
}

/** A record of a consumer group; a null value is a tombstone. */
export type ConsumerRecord = { readonly groupId: string } & (
  | { readonly type: 'groupMetadata'; readonly value: { epoch: number; metadataHash: string } | null }
  /** The topic metadata that brokers before 4.1 stored. Only its existence matters. */
  | { readonly type: 'partitionMetadata'; readonly isTombstone: boolean }
  | {
      readonly type: 'memberMetadata';
      readonly memberId: string;
      readonly value: Decoded<typeof consumerGroupMemberMetadataValue> | null;
    }
  | {
      readonly type: 'targetAssignmentMetadata';
      readonly value: Decoded<typeof consumerGroupTargetAssignmentMetadataValue> | null;
    }
  | { readonly type: 'targetAssignmentMember'; readonly memberId: string; readonly value: TopicPartitions | null }
  | {
      readonly type: 'currentMemberAssignment';
      readonly memberId: string;
      readonly value: ConsumerGroupCurrentMemberAssignmentValue | null;
    }
  | {
      readonly type: 'regularExpression';
      readonly regularExpression: string;
      readonly value: ResolvedRegularExpression | null;
    }
);

/** Decodes a record; undefined for other types of groups. Throws INVALID_REQUEST when the bytes are not valid. */
export function decodeConsumerRecord(
  recordType: number,
  keyReader: Reader,
  bytes: Buffer | null,
): ConsumerRecord | undefined {
  switch (recordType) {
    case ConsumerRecordType.GroupMetadata: {
      const { groupId } = consumerGroupMetadataKey.decode(keyReader, 0);
      const decoded = decodeValue(groupMetadataValue, bytes);
      const hash = decoded?.unknownTaggedFields?.find(({ tag }) => tag === METADATA_HASH_TAG)?.data;
      const metadataHash = hash === undefined ? NO_METADATA_HASH : Buffer.from(hash).toString('hex');
      return { type: 'groupMetadata', groupId, value: decoded && { epoch: decoded.epoch, metadataHash } };
    }
    case ConsumerRecordType.PartitionMetadata:
      return {
        type: 'partitionMetadata',
        groupId: consumerGroupPartitionMetadataKey.decode(keyReader, 0).groupId,
        isTombstone: bytes === null,
      };
    case ConsumerRecordType.MemberMetadata: {
      const { groupId, memberId } = consumerGroupMemberMetadataKey.decode(keyReader, 0);
      return { type: 'memberMetadata', groupId, memberId, value: decodeValue(consumerGroupMemberMetadataValue, bytes) };
    }
    case ConsumerRecordType.TargetAssignmentMetadata: {
      const { groupId } = consumerGroupTargetAssignmentMetadataKey.decode(keyReader, 0);
      const decoded = decodeValue(consumerGroupTargetAssignmentMetadataValue, bytes);
      return { type: 'targetAssignmentMetadata', groupId, value: decoded };
    }
    case ConsumerRecordType.TargetAssignmentMember: {
      const { groupId, memberId } = consumerGroupTargetAssignmentMemberKey.decode(keyReader, 0);
      const decoded = decodeValue(consumerGroupTargetAssignmentMemberValue, bytes);
      const target = decoded && new Map<Uuid, Set<number>>();
      for (const { topicId, partitions } of decoded?.topicPartitions ?? []) target?.set(topicId, new Set(partitions));
      return { type: 'targetAssignmentMember', groupId, memberId, value: target };
    }
    case ConsumerRecordType.CurrentMemberAssignment: {
      const { groupId, memberId } = consumerGroupCurrentMemberAssignmentKey.decode(keyReader, 0);
      const decoded = decodeValue(consumerGroupCurrentMemberAssignmentValue, bytes);
      return { type: 'currentMemberAssignment', groupId, memberId, value: decoded };
    }
    case ConsumerRecordType.RegularExpression: {
      const { groupId, regularExpression } = consumerGroupRegularExpressionKey.decode(keyReader, 0);
      const decoded = decodeValue(consumerGroupRegularExpressionValue, bytes);
      const resolved = decoded && { ...decoded, timestampMs: decoded.timestamp };
      return { type: 'regularExpression', groupId, regularExpression, value: resolved };
    }
    default:
      return undefined;
  }
}
