/**
 * The records of `__cluster_metadata`: their types and their binary format. A record value has an unsigned varint each
 * for the frame version, the record type and the record version, and then the body (Kafka's MetadataRecordSerde).
 */

import { KafkaError } from '../../common/base/kafka-error.ts';
import { memoize } from '../../common/base/once-per-key.ts';
import { Reader } from '../../common/protocol/reader.ts';
import type { Decoded, Fields, Input, InputFields, MessageSchema } from '../../common/protocol/schema.ts';
import { includesVersion } from '../../common/protocol/versions.ts';
import { Writer } from '../../common/protocol/writer.ts';
import * as schemas from './record-schemas.ts';

const SCHEMAS = {
  RegisterBrokerRecord: schemas.registerBrokerRecord,
  UnregisterBrokerRecord: schemas.unregisterBrokerRecord,
  TopicRecord: schemas.topicRecord,
  PartitionRecord: schemas.partitionRecord,
  ConfigRecord: schemas.configRecord,
  PartitionChangeRecord: schemas.partitionChangeRecord,
  FenceBrokerRecord: schemas.fenceBrokerRecord,
  UnfenceBrokerRecord: schemas.unfenceBrokerRecord,
  RemoveTopicRecord: schemas.removeTopicRecord,
  DelegationTokenRecord: schemas.delegationTokenRecord,
  UserScramCredentialRecord: schemas.userScramCredentialRecord,
  FeatureLevelRecord: schemas.featureLevelRecord,
  ClientQuotaRecord: schemas.clientQuotaRecord,
  ProducerIdsRecord: schemas.producerIdsRecord,
  BrokerRegistrationChangeRecord: schemas.brokerRegistrationChangeRecord,
  AccessControlEntryRecord: schemas.accessControlEntryRecord,
  RemoveAccessControlEntryRecord: schemas.removeAccessControlEntryRecord,
  NoOpRecord: schemas.noOpRecord,
  ZkMigrationRecord: schemas.zkMigrationRecord,
  RemoveUserScramCredentialRecord: schemas.removeUserScramCredentialRecord,
  BeginTransactionRecord: schemas.beginTransactionRecord,
  EndTransactionRecord: schemas.endTransactionRecord,
  AbortTransactionRecord: schemas.abortTransactionRecord,
  RemoveDelegationTokenRecord: schemas.removeDelegationTokenRecord,
  RegisterControllerRecord: schemas.registerControllerRecord,
  ClearElrRecord: schemas.clearElrRecord,
  UnregisterControllerRecord: schemas.unregisterControllerRecord,
} as const;

type Schemas = typeof SCHEMAS;
/** The name of a record type, equal to the name of its schema. */
export type MetadataRecordType = keyof Schemas;
/** The decoded body of a record type. */
export type MetadataRecordBody<T extends MetadataRecordType> = Decoded<Schemas[T]>;
export interface MetadataRecordOf<T extends MetadataRecordType> {
  readonly type: T;
  /** The version in which the body was read or will be written. */
  readonly version: number;
  readonly body: MetadataRecordBody<T>;
}
/** Any record; `type` selects the type of the body. */
export type MetadataRecord = { [T in MetadataRecordType]: MetadataRecordOf<T> }[MetadataRecordType];

const FRAME_VERSION = 1;
const TYPES = Object.keys(SCHEMAS) as MetadataRecordType[];
const TYPE_BY_KEY = new Map<number, MetadataRecordType>(TYPES.map((type) => [SCHEMAS[type].apiKey, type]));

/**
 * The name that Kafka prints for a record type, for example `PARTITION_CHANGE_RECORD`. ZkMigrationRecord is an
 * exception: its name is `ZK_MIGRATION_STATE_RECORD`.
 */
export function printedRecordType(type: MetadataRecordType): string {
  if (type === 'ZkMigrationRecord') return 'ZK_MIGRATION_STATE_RECORD';
  return type.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase();
}

/** The schema of a record type, for tools that print records. */
export function metadataRecordSchema(type: MetadataRecordType): MessageSchema {
  return SCHEMAS[type];
}

/**
 * Reads one record value. Throws KafkaError UNSUPPORTED_VERSION for an unknown frame version, record type or record
 * version, and INVALID_REQUEST for bytes that are not a record. A node must stop at a record that it cannot read, as
 * Kafka does; it must never skip it.
 */
export function decodeMetadataRecord(value: Buffer): MetadataRecord {
  const reader = new Reader(value);
  const frameVersion = reader.uvarint();
  if (frameVersion !== FRAME_VERSION) {
    const reason = `due to unknown frame version ${frameVersion}(only frame version ${FRAME_VERSION} is supported)`;
    throw new KafkaError('UNSUPPORTED_VERSION', `Could not deserialize metadata record ${reason}`);
  }
  const key = reader.uvarint();
  const version = reader.uvarint();
  const type = TYPE_BY_KEY.get(key);
  if (type === undefined) throw new KafkaError('UNSUPPORTED_VERSION', `unknown metadata record type ${key}`);
  const schema = SCHEMAS[type];
  if (!includesVersion(schema.versions, version)) {
    throw new KafkaError('UNSUPPORTED_VERSION', `unknown version ${version} of metadata record type ${type}`);
  }
  const body = schema.decode(reader, version);
  if (reader.remaining > 0) {
    throw new KafkaError('INVALID_REQUEST', `${reader.remaining} bytes are left over after a ${type}`);
  }
  return { type, version, body } as MetadataRecord;
}

/** The value of a record in the log. */
export function encodeMetadataRecord(record: MetadataRecord): Buffer {
  const schema = metadataRecordSchema(record.type);
  const writer = new Writer(128);
  writer.uvarint(FRAME_VERSION);
  writer.uvarint(schema.apiKey);
  writer.uvarint(record.version);
  schema.encode(writer, record.version, record.body as InputFields<Fields>);
  return writer.toBuffer();
}

/** Creates a record. Missing fields get their defaults. record-versions.ts tells which `version` to write. */
export function metadataRecord<T extends MetadataRecordType>(
  type: T,
  input: Input<Schemas[T]>,
  version = 0,
): MetadataRecordOf<T> {
  const body = { ...defaultsOf(type) };
  const inputFields = input as Record<string, unknown>;
  for (const name in inputFields) {
    const value = inputFields[name];
    if (value !== undefined) body[name] = value;
  }
  return { type, version, body: body as MetadataRecordBody<T> };
}

// The defaults are created once per type, because a snapshot has a record for every partition.
const defaultsOf = memoize((type: MetadataRecordType): Record<string, unknown> => {
  const fields = Object.entries(metadataRecordSchema(type).fields);
  return Object.fromEntries(fields.map(([name, field]) => [name, field.defaultValue]));
});
