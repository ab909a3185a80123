/** Writes and reads the records of streams groups. */

import type { Reader } from '../../../common/protocol/reader.ts';
import { decodeValue, encodeKey, encodeValue, tombstone } from '../../coordinator-common/record-codec.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import { commonRecordsOf } from '../modern/common-records.ts';
import {
  type StreamsGroupMetadataValue,
  streamsGroupCurrentMemberAssignmentKey,
  streamsGroupCurrentMemberAssignmentValue,
  streamsGroupMemberMetadataKey,
  streamsGroupMemberMetadataValue,
  streamsGroupMetadataKey,
  streamsGroupMetadataValue,
  streamsGroupTargetAssignmentMemberKey,
  streamsGroupTargetAssignmentMemberValue,
  streamsGroupTargetAssignmentMetadataKey,
  streamsGroupTargetAssignmentMetadataValue,
  streamsGroupTopologyKey,
  streamsGroupTopologyValue,
} from '../records/streams.ts';
import type { MemberAssignment, StreamsGroupMember } from './streams-member.ts';
import { type AssignedTask, listTasks, readTasks, type Tasks } from './tasks.ts';
import type { Topology } from './topology.ts';

export const StreamsRecordType = {
  GroupMetadata: 17,
  MemberMetadata: 19,
  TargetAssignmentMetadata: 20,
  TargetAssignment: 21,
  CurrentAssignment: 22,
  Topology: 23,
} as const;

/** The group's own record. Its hash is 16 hexadecimal digits. */
export type GroupMetadata = Readonly<Omit<StreamsGroupMetadataValue, 'metadataHash'> & { metadataHash: string }>;

/** A number cannot hold the 64 bits of the hash. So the codec sees 0, and the bytes after version and epoch are patched. */
const HASH_START = 6;
const HASH_END = 14;

export function newGroupMetadataRecord(groupId: string, metadata: GroupMetadata): CoordinatorRecord {
  const value = encodeValue(streamsGroupMetadataValue, { ...metadata, metadataHash: 0 });
  value.write(metadata.metadataHash, HASH_START, 'hex');
  return { key: encodeKey(streamsGroupMetadataKey, { groupId }), value };
}

function decodeGroupMetadata(bytes: Buffer): GroupMetadata | null {
  const withoutHash = Buffer.from(bytes);
  withoutHash.subarray(HASH_START, HASH_END).fill(0);
  const decoded = decodeValue(streamsGroupMetadataValue, withoutHash);
  return decoded && { ...decoded, metadataHash: bytes.toString('hex', HASH_START, HASH_END) };
}

export function newTopologyRecord(groupId: string, topology: Topology): CoordinatorRecord {
  return {
    key: encodeKey(streamsGroupTopologyKey, { groupId }),
    value: encodeValue(streamsGroupTopologyValue, topology),
  };
}

export function newMemberMetadataRecord(groupId: string, member: StreamsGroupMember): CoordinatorRecord {
  return {
    key: encodeKey(streamsGroupMemberMetadataKey, { groupId, memberId: member.memberId }),
    value: encodeValue(streamsGroupMemberMetadataValue, member),
  };
}

export function newTargetAssignmentRecord(
  groupId: string,
  memberId: string,
  tasks: Tasks | AssignedTask[],
): CoordinatorRecord {
  return {
    key: encodeKey(streamsGroupTargetAssignmentMemberKey, { groupId, memberId }),
    value: encodeValue(streamsGroupTargetAssignmentMemberValue, listTasks(tasks)),
  };
}

export const commonRecords = commonRecordsOf(
  [streamsGroupCurrentMemberAssignmentKey, streamsGroupTargetAssignmentMemberKey, streamsGroupMemberMetadataKey],
  streamsGroupTargetAssignmentMetadataKey,
  streamsGroupTargetAssignmentMetadataValue,
);
export const { memberTombstones, newTargetAssignmentEpochRecord } = commonRecords;

export function newCurrentAssignmentRecord(groupId: string, member: StreamsGroupMember): CoordinatorRecord {
  const { memberId, memberEpoch, previousMemberEpoch, state } = member;
  const pending = listTasks(member.tasksPendingRevocation);
  return {
    key: encodeKey(streamsGroupCurrentMemberAssignmentKey, { groupId, memberId }),
    value: encodeValue(streamsGroupCurrentMemberAssignmentValue, {
      memberEpoch,
      previousMemberEpoch,
      state,
      ...listTasks(member.tasks),
      activeTasksPendingRevocation: pending.activeTasks,
      standbyTasksPendingRevocation: pending.standbyTasks,
      warmupTasksPendingRevocation: pending.warmupTasks,
    }),
  };
}

function decodeCurrentAssignment(bytes: Buffer | null): MemberAssignment | null {
  const value = decodeValue(streamsGroupCurrentMemberAssignmentValue, bytes);
  if (value === null) return null;
  const { memberEpoch, previousMemberEpoch, state } = value;
  const pending = {
    activeTasks: value.activeTasksPendingRevocation,
    standbyTasks: value.standbyTasksPendingRevocation,
    warmupTasks: value.warmupTasksPendingRevocation,
  };
  const tasks = readTasks(value, memberEpoch);
  return { memberEpoch, previousMemberEpoch, state, tasks, tasksPendingRevocation: readTasks(pending, memberEpoch) };
}

/** These follow the tombstones of the members. */
export function groupTombstones(groupId: string): CoordinatorRecord[] {
  const schemas = [streamsGroupTargetAssignmentMetadataKey, streamsGroupMetadataKey, streamsGroupTopologyKey];
  return schemas.map((schema) => tombstone(schema, { groupId }));
}

/** A record in decoded form. The value of a tombstone is null. */
export type StreamsRecord = NonNullable<ReturnType<typeof decodeStreamsRecord>>;

export function decodeStreamsRecord(type: number, keyReader: Reader, bytes: Buffer | null) {
  const groupKey = () => streamsGroupMetadataKey.decode(keyReader, 0);
  const memberKey = () => streamsGroupMemberMetadataKey.decode(keyReader, 0);
  switch (type) {
    case StreamsRecordType.GroupMetadata:
      return { type, ...groupKey(), value: bytes && decodeGroupMetadata(bytes) } as const;
    case StreamsRecordType.Topology:
      return { type, ...groupKey(), value: decodeValue(streamsGroupTopologyValue, bytes) } as const;
    case StreamsRecordType.TargetAssignmentMetadata:
      return { type, ...groupKey(), value: decodeValue(streamsGroupTargetAssignmentMetadataValue, bytes) } as const;
    case StreamsRecordType.MemberMetadata:
      return { type, ...memberKey(), value: decodeValue(streamsGroupMemberMetadataValue, bytes) } as const;
    case StreamsRecordType.TargetAssignment:
      return { type, ...memberKey(), value: decodeValue(streamsGroupTargetAssignmentMemberValue, bytes) } as const;
    case StreamsRecordType.CurrentAssignment:
      return { type, ...memberKey(), value: decodeCurrentAssignment(bytes) } as const;
    default:
      return undefined;
  }
}
