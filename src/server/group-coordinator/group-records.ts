/** The keys and values of `__consumer_offsets`. */

import { type Uuid, ZERO_UUID } from '../../common/base/uuid.ts';
import { Reader } from '../../common/protocol/reader.ts';
import { decodeValue, encodeKey, encodeValue } from '../coordinator-common/record-codec.ts';
import type { CoordinatorRecord } from '../coordinator-common/types.ts';
import {
  type GroupMetadataValue,
  type GroupMetadataValueInput,
  groupMetadataKey,
  groupMetadataValue,
  legacyOffsetCommitKey,
  legacyOffsetCommitValue,
  offsetCommitKey,
  offsetCommitValue,
} from './records/offset-and-classic.ts';

/** The record types of offsets and classic groups. */
const RecordType = {
  LegacyOffsetCommit: 0,
  OffsetCommit: 1,
  GroupMetadata: 2,
} as const;

// The value versions that Kafka 4.4 writes. Only version 1 has an expire timestamp.
const OFFSET_COMMIT_VALUE_VERSION = 4;
const LAST_VERSION_WITH_EXPIRY = 1;
const GROUP_METADATA_VALUE_VERSION = 3;

/** The fields of a committed offset. */
export interface OffsetCommitFields {
  readonly offset: number;
  /** The leader epoch; -1 when it is unknown. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  readonly commitTimestampMs: number;
  /** The time when the offset expires; null unless the client set a retention (OffsetCommit up to version 4). */
  readonly expireTimestampMs: number | null;
  /** The topic id; the zero UUID when the record has none. */
  readonly topicId: Uuid;
}

/** A record in decoded form. */
export type DecodedGroupRecord =
  | {
      readonly kind: 'offsetCommit';
      readonly groupId: string;
      readonly topic: string;
      readonly partition: number;
      readonly value: OffsetCommitFields | null;
    }
  | { readonly kind: 'groupMetadata'; readonly groupId: string; readonly value: GroupMetadataValue | null }
  /** A record of a type or version that only a newer Kafka knows. It is skipped with a warning, as in Kafka. */
  | { readonly kind: 'unknown'; readonly description: string };

function offsetKey(groupId: string, topic: string, partition: number): Buffer {
  return encodeKey(offsetCommitKey, { group: groupId, topic, partition });
}

export function newOffsetCommitRecord(
  groupId: string,
  topic: string,
  partition: number,
  fields: OffsetCommitFields,
): CoordinatorRecord {
  const { offset, leaderEpoch, metadata, commitTimestampMs: commitTimestamp, expireTimestampMs, topicId } = fields;
  const key = offsetKey(groupId, topic, partition);
  if (expireTimestampMs === null) {
    const version = OFFSET_COMMIT_VALUE_VERSION;
    const body = { offset, leaderEpoch, metadata, commitTimestamp, topicId };
    return { key, value: encodeValue(offsetCommitValue, body, version) };
  }
  const version = LAST_VERSION_WITH_EXPIRY;
  const body = { offset, metadata, commitTimestamp, expireTimestamp: expireTimestampMs };
  return { key, value: encodeValue(offsetCommitValue, body, version) };
}

export function newOffsetCommitTombstone(groupId: string, topic: string, partition: number): CoordinatorRecord {
  return { key: offsetKey(groupId, topic, partition), value: null };
}

export function newGroupMetadataRecord(groupId: string, value: GroupMetadataValueInput): CoordinatorRecord {
  const version = GROUP_METADATA_VALUE_VERSION;
  return {
    key: encodeKey(groupMetadataKey, { group: groupId }),
    value: encodeValue(groupMetadataValue, value, version),
  };
}

export function newGroupMetadataTombstone(groupId: string): CoordinatorRecord {
  return { key: encodeKey(groupMetadataKey, { group: groupId }), value: null };
}

const HIGHEST_VALUE_VERSIONS: ReadonlyMap<number, number> = new Map(
  [legacyOffsetCommitValue, offsetCommitValue, groupMetadataValue].map(({ apiKey, versions }) => [
    apiKey,
    versions.max,
  ]),
);

/** The version of a record's value; 0 for a tombstone. */
export function valueVersion(value: Buffer | null): number {
  return value === null ? 0 : new Reader(value).int16();
}

/** Decodes an offset or a classic group. Throws KafkaError INVALID_REQUEST when the bytes are not valid for their record type. */
export function decodeRecord(key: Buffer, value: Buffer | null): DecodedGroupRecord {
  const reader = new Reader(key);
  const recordType = reader.int16();
  const version = valueVersion(value);
  if (version < 0 || version > (HIGHEST_VALUE_VERSIONS.get(recordType) ?? 0)) {
    return { kind: 'unknown', description: `type ${recordType} in version ${version}` };
  }
  switch (recordType) {
    case RecordType.LegacyOffsetCommit: {
      const { group, topic, partition } = legacyOffsetCommitKey.decode(reader, 0);
      return { kind: 'offsetCommit', groupId: group, topic, partition, value: decodeLegacyOffset(value) };
    }
    case RecordType.OffsetCommit: {
      const { group, topic, partition } = offsetCommitKey.decode(reader, 0);
      return { kind: 'offsetCommit', groupId: group, topic, partition, value: decodeOffset(value) };
    }
    case RecordType.GroupMetadata: {
      const { group } = groupMetadataKey.decode(reader, 0);
      return { kind: 'groupMetadata', groupId: group, value: decodeValue(groupMetadataValue, value) };
    }
  }
  return { kind: 'unknown', description: `type ${recordType}` };
}

function decodeOffset(value: Buffer | null): OffsetCommitFields | null {
  const decoded = decodeValue(offsetCommitValue, value);
  if (decoded === null) return null;
  const { offset, leaderEpoch, metadata, commitTimestamp, expireTimestamp, topicId } = decoded;
  const expireTimestampMs = expireTimestamp === -1 ? null : expireTimestamp;
  return { offset, leaderEpoch, metadata, commitTimestampMs: commitTimestamp, expireTimestampMs, topicId };
}

function decodeLegacyOffset(value: Buffer | null): OffsetCommitFields | null {
  const decoded = decodeValue(legacyOffsetCommitValue, value);
  if (decoded === null) return null;
  const { offset, metadata, commitTimestamp } = decoded;
  return {
    offset,
    leaderEpoch: -1,
    metadata,
    commitTimestampMs: commitTimestamp,
    expireTimestampMs: null,
    topicId: ZERO_UUID,
  };
}
