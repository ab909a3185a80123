/** The records of share groups in `__consumer_offsets` (KIP-932). */

import type { Uuid } from '../../../common/base/uuid.ts';
import type { Reader } from '../../../common/protocol/reader.ts';
import { data, int32 } from '../../../common/protocol/schema.ts';
import { decodeValue, encodeKey, encodeValue, tombstone } from '../../coordinator-common/record-codec.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import { commonRecordsOf } from '../modern/common-records.ts';
import { listPartitions, type PartitionsByTopicId } from '../modern/partitions.ts';
import {
  shareGroupCurrentMemberAssignmentKey,
  shareGroupCurrentMemberAssignmentValue,
  shareGroupMemberMetadataKey,
  shareGroupMemberMetadataValue,
  shareGroupMetadataKey,
  shareGroupStatePartitionMetadataKey,
  shareGroupStatePartitionMetadataValue,
  shareGroupTargetAssignmentMemberKey,
  shareGroupTargetAssignmentMemberValue,
  shareGroupTargetAssignmentMetadataKey,
  shareGroupTargetAssignmentMetadataValue,
} from '../records/share.ts';
import type { GroupMetadataView } from '../types.ts';
import type { ShareGroupMember } from './share-member.ts';

export const ShareRecordType = {
  MemberMetadata: 10,
  GroupMetadata: 11,
  TargetAssignmentMetadata: 12,
  TargetAssignmentMember: 13,
  CurrentMemberAssignment: 14,
  StatePartitionMetadata: 15,
} as const;

/** The group's record with its hash in two halves, because a number cannot hold 64 bits. */
const groupMetadataValue = data('ShareGroupMetadataValue', 11, '0', '0+', () => ({
  epoch: int32('0+'),
  hashHigh: int32('0+'),
  hashLow: int32('0+'),
}));

/** @param metadataHash 16 hexadecimal digits */
export function newGroupEpochRecord(groupId: string, epoch: number, metadataHash: string): CoordinatorRecord {
  const hash = Buffer.from(metadataHash, 'hex');
  return {
    key: encodeKey(shareGroupMetadataKey, { groupId }),
    value: encodeValue(groupMetadataValue, { epoch, hashHigh: hash.readInt32BE(0), hashLow: hash.readInt32BE(4) }),
  };
}

export function newMemberMetadataRecord(groupId: string, member: ShareGroupMember): CoordinatorRecord {
  return {
    key: encodeKey(shareGroupMemberMetadataKey, { groupId, memberId: member.memberId }),
    value: encodeValue(shareGroupMemberMetadataValue, member),
  };
}

export const commonRecords = commonRecordsOf(
  [shareGroupCurrentMemberAssignmentKey, shareGroupTargetAssignmentMemberKey, shareGroupMemberMetadataKey],
  shareGroupTargetAssignmentMetadataKey,
  shareGroupTargetAssignmentMetadataValue,
);
export const { memberTombstones, newTargetAssignmentEpochRecord } = commonRecords;

export function newTargetAssignmentRecord(
  groupId: string,
  memberId: string,
  target: PartitionsByTopicId,
): CoordinatorRecord {
  return {
    key: encodeKey(shareGroupTargetAssignmentMemberKey, { groupId, memberId }),
    value: encodeValue(shareGroupTargetAssignmentMemberValue, { topicPartitions: listPartitions(target) }),
  };
}

export function newCurrentAssignmentRecord(groupId: string, member: ShareGroupMember): CoordinatorRecord {
  const { memberId, memberEpoch, previousMemberEpoch } = member;
  const assignedPartitions = listPartitions(member.assignedPartitions);
  return {
    key: encodeKey(shareGroupCurrentMemberAssignmentKey, { groupId, memberId }),
    value: encodeValue(shareGroupCurrentMemberAssignmentValue, {
      memberEpoch,
      previousMemberEpoch,
      assignedPartitions,
    }),
  };
}

/** The partitions for which the group has, or may have, state at the share coordinator. */
export interface StatePartitions {
  readonly initializing: PartitionsByTopicId;
  /** Only these partitions are assigned to members. */
  readonly initialized: PartitionsByTopicId;
  readonly deleting: readonly Uuid[];
}

/** Leaves out deleted topics; the share coordinator drops their state by itself. */
export function newStatePartitionsRecord(
  groupId: string,
  { initializing, initialized, deleting }: StatePartitions,
  metadata: GroupMetadataView,
): CoordinatorRecord {
  const withNames = <T extends { topicId: Uuid }>(topics: T[]) =>
    topics.flatMap((topic) => {
      const topicName = metadata.topicName(topic.topicId);
      return topicName === undefined ? [] : [{ ...topic, topicName }];
    });
  return {
    key: encodeKey(shareGroupStatePartitionMetadataKey, { groupId }),
    value: encodeValue(shareGroupStatePartitionMetadataValue, {
      initializingTopics: withNames(listPartitions(initializing)),
      initializedTopics: withNames(listPartitions(initialized)),
      deletingTopics: withNames(deleting.map((topicId) => ({ topicId }))),
    }),
  };
}

/** The tombstones of a group without members, in the order that Kafka's replay needs. */
export function groupTombstones(groupId: string): CoordinatorRecord[] {
  const schemas = [shareGroupTargetAssignmentMetadataKey, shareGroupStatePartitionMetadataKey, shareGroupMetadataKey];
  return schemas.map((schema) => tombstone(schema, { groupId }));
}

/** A record of a share group; a null value is a tombstone. */
export type ShareRecord = NonNullable<ReturnType<typeof decodeShareRecord>>;

/** Decodes a record; undefined for other types of groups. Throws INVALID_REQUEST when the bytes are not valid. */
export function decodeShareRecord(type: number, keyReader: Reader, bytes: Buffer | null) {
  const groupKey = () => shareGroupMetadataKey.decode(keyReader, 0);
  const memberKey = () => shareGroupMemberMetadataKey.decode(keyReader, 0);
  switch (type) {
    case ShareRecordType.MemberMetadata:
      return { type, ...memberKey(), value: decodeValue(shareGroupMemberMetadataValue, bytes) };
    case ShareRecordType.GroupMetadata: {
      const decoded = decodeValue(groupMetadataValue, bytes);
      const value = decoded && { epoch: decoded.epoch, metadataHash: hex(decoded.hashHigh) + hex(decoded.hashLow) };
      return { type, ...groupKey(), value };
    }
    case ShareRecordType.TargetAssignmentMetadata:
      return { type, ...groupKey(), value: decodeValue(shareGroupTargetAssignmentMetadataValue, bytes) };
    case ShareRecordType.TargetAssignmentMember:
      return { type, ...memberKey(), value: decodeValue(shareGroupTargetAssignmentMemberValue, bytes) };
    case ShareRecordType.CurrentMemberAssignment:
      return { type, ...memberKey(), value: decodeValue(shareGroupCurrentMemberAssignmentValue, bytes) };
    case ShareRecordType.StatePartitionMetadata:
      return { type, ...groupKey(), value: decodeValue(shareGroupStatePartitionMetadataValue, bytes) };
    default:
      return undefined;
  }
}

function hex(half: number): string {
  return (half >>> 0).toString(16).padStart(8, '0');
}
