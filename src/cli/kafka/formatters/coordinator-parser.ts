import { messageOf } from '../../../common/base/errors.ts';
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../../common/protocol/consumer-protocol.ts';
import { MessageSchema } from '../../../common/protocol/schema.ts';
import { includesVersion } from '../../../common/protocol/versions.ts';
import type { RecordCursor } from '../../../common/records/record-cursor.ts';
import * as consumerRecords from '../../../server/group-coordinator/records/consumer.ts';
import * as classicRecords from '../../../server/group-coordinator/records/offset-and-classic.ts';
import * as shareRecords from '../../../server/group-coordinator/records/share.ts';
import * as streamsRecords from '../../../server/group-coordinator/records/streams.ts';
import {
  shareSnapshotKey,
  shareSnapshotValue,
  shareUpdateKey,
  shareUpdateValue,
} from '../../../server/share/state/record-schemas.ts';
import {
  TRANSACTION_STATES,
  transactionLogKey,
  transactionLogValue,
} from '../../../server/transaction-coordinator/record-schemas.ts';
import { JavaException } from '../../java/errors.ts';
import { BigIntReader } from './bigint-reader.ts';
import { type ReadableSchema, schemaJson } from './schema-json.ts';

interface RecordType {
  readonly key: MessageSchema;
  readonly value: MessageSchema;
}

const MODULES = {
  group: [classicRecords, consumerRecords, shareRecords, streamsRecords],
  transaction: [{ transactionLogKey, transactionLogValue }],
  share: [{ shareSnapshotKey, shareSnapshotValue, shareUpdateKey, shareUpdateValue }],
};

/** The kind of log that the records come from. */
export type CoordinatorLog = keyof typeof MODULES;

/** The key and value schemas of each record type in a log. They are paired by name. */
export function recordTypes(log: CoordinatorLog): Map<number, RecordType> {
  const schemas = new Map<string, MessageSchema>();
  for (const module of MODULES[log]) {
    for (const exported of Object.values<unknown>(module)) {
      if (exported instanceof MessageSchema) schemas.set(exported.name, exported);
    }
  }
  const types = new Map<number, RecordType>();
  for (const [name, key] of schemas) {
    const value = name.endsWith('Key') ? schemas.get(name.replace(/Key$/, 'Value')) : undefined;
    if (value !== undefined) types.set(key.apiKey, { key, value });
  }
  return types;
}

/** Decodes the bytes of a consumer's subscription or assignment to JSON. Bytes that cannot be decoded stay in base64. */
function decodedJson(schema: ReadableSchema, base64: string): string {
  try {
    const bytes = Buffer.from(base64, 'base64');
    const version = bytes.readInt16BE(0);
    const supportedVersion = Math.min(version, schema.versions.max);
    return schemaJson(schema, supportedVersion, schema.decode(new BigIntReader(bytes.subarray(2)), supportedVersion));
  } catch {
    return JSON.stringify(base64);
  }
}

/** Decodes the consumer protocol bytes in the members of a classic consumer group, like Kafka's tool. */
function withConsumerProtocol(json: string): string {
  return json
    .replace(
      /"subscription":"([A-Za-z0-9+/=]*)"/g,
      (_, bytes: string) => `"subscription":${decodedJson(consumerProtocolSubscription, bytes)}`,
    )
    .replace(
      /"assignment":"([A-Za-z0-9+/=]*)"/g,
      (_, bytes: string) => `"assignment":${decodedJson(consumerProtocolAssignment, bytes)}`,
    );
}

/** Replaces the number of a transaction's status by its name, like Kafka's tool. */
function withStatusName(json: string): string {
  return json.replace(/"transactionStatus":(\d+)/, (match, status: string) => {
    const name = TRANSACTION_STATES[Number(status)];
    return name === undefined ? match : `"transactionStatus":"${name}"`;
  });
}

function valueText(type: RecordType, bytes: Buffer): string {
  const version = bytes.readInt16BE(0);
  if (!includesVersion(type.value.versions, version)) {
    throw new RangeError(`Cannot read version ${version} of ${type.value.name}`);
  }
  const value = type.value.decode(new BigIntReader(bytes.subarray(2)), version);
  let json = schemaJson(type.value, version, value);
  if (type.value.name === 'GroupMetadataValue' && 'protocolType' in value && value['protocolType'] === 'consumer') {
    json = withConsumerProtocol(json);
  }
  if (type.value.name === 'TransactionLogValue') json = withStatusName(json);
  return `{"version":"${version}","data":${json}}`;
}

function parse(types: ReadonlyMap<number, RecordType>, cursor: RecordCursor): MessageParseResult {
  const key = cursor.key();
  if (key === null) {
    throw new JavaException(
      'java.lang.RuntimeException',
      `Failed to decode message at offset ${cursor.offset} using the specified decoder (message had a missing key)`,
    );
  }
  try {
    const typeNumber = key.readInt16BE(0);
    const type = types.get(typeNumber);
    if (type === undefined) {
      return { key: `Unknown record type ${typeNumber} at offset ${cursor.offset}, skipping.` };
    }
    const decodedKey = type.key.decode(new BigIntReader(key.subarray(2)), 0);
    const value = cursor.value();
    return {
      key: `{"type":"${typeNumber}","data":${schemaJson(type.key, 0, decodedKey)}}`,
      value: value === null ? '<DELETE>' : valueText(type, value),
    };
  } catch (error) {
    return { key: `Error at offset ${cursor.offset}, skipping. ${messageOf(error)}` };
  }
}

/** Parses the records of a coordinator's log: `__consumer_offsets`, `__transaction_state` or `__share_group_state`. */
export function coordinatorParser(log: CoordinatorLog): MessageParser {
  const types = recordTypes(log);
  return (cursor) => parse(types, cursor);
}

/** The printed parts of a record; undefined parts are left out. */
export interface MessageParseResult {
  readonly key?: string | undefined;
  readonly value?: string | undefined;
}

/** Converts the record under a cursor to text. */
export type MessageParser = (cursor: RecordCursor) => MessageParseResult;
