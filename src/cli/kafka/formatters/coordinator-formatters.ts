import { KafkaError } from '../../../common/base/kafka-error.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import type { MessageSchema } from '../../../common/protocol/schema.ts';
import { includesVersion } from '../../../common/protocol/versions.ts';
import { TRANSACTION_STATES } from '../../../server/transaction-coordinator/record-schemas.ts';
import type { OutputBuffer } from '../../records/output-buffer.ts';
import { BigIntReader } from './bigint-reader.ts';
import { recordTypes } from './coordinator-parser.ts';
import type { MessageFormatter, RecordOrigin, RecordView } from './formatter.ts';
import { schemaJson } from './schema-json.ts';

/** The key and value schemas of a topic's record types, by their number. */
type RecordTypes = ReadonlyMap<number, { readonly key: MessageSchema; readonly value: MessageSchema }>;

const SHARE_GROUP_TYPES = [10, 11, 12, 13, 14, 15];

/** The formatters of internal topics, by class name without package. */
const FORMATTERS: Readonly<Record<string, () => MessageFormatter>> = {
  OffsetsMessageFormatter: () => new CoordinatorFormatter(recordTypes('group'), [0, 1]),
  GroupMetadataMessageFormatter: () => new CoordinatorFormatter(recordTypes('group'), [2]),
  ShareGroupMessageFormatter: () => new CoordinatorFormatter(recordTypes('group'), SHARE_GROUP_TYPES),
  TransactionLogMessageFormatter: () => new CoordinatorFormatter(recordTypes('transaction')),
  'group.share.ShareGroupStateMessageFormatter': () => new CoordinatorFormatter(recordTypes('share')),
};

/** Creates the formatter for a class name below `org.apache.kafka.tools.consumer.`; undefined when there is none. */
export function coordinatorFormatter(name: string): MessageFormatter | undefined {
  return Object.hasOwn(FORMATTERS, name) ? FORMATTERS[name]?.() : undefined;
}

/** Prints the records of a coordinator's topic as JSON, without line ends between the objects, like Kafka does. */
class CoordinatorFormatter implements MessageFormatter {
  readonly #types: RecordTypes;
  readonly #allowed: readonly number[] | undefined;

  /** @param allowed the record types to print; undefined means all */
  constructor(types: RecordTypes, allowed?: readonly number[]) {
    this.#types = types;
    this.#allowed = allowed;
  }

  writeTo(record: RecordView, _origin: RecordOrigin, output: OutputBuffer): void {
    const key = record.key();
    if (key === null || key.length < 2) return;
    const type = key.readInt16BE(0);
    const schemas = this.#types.get(type);
    if (schemas === undefined || this.#allowed?.includes(type) === false) return;
    try {
      const keyText = `{"type":${type},"data":${messageJson(schemas.key, 0, key)}}`;
      const value = record.value();
      output.writeText(`{"key":${keyText},"value":${value === null ? 'null' : valueJson(schemas.value, value)}}`);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      throw new Error(`Could not read record at offset ${record.offset} due to: ${error.message}`, { cause: error });
    }
  }
}

function valueJson(schema: MessageSchema, value: Buffer): string {
  const version = new Reader(value).int16();
  const isKnown = includesVersion(schema.versions, version);
  return `{"version":${version},"data":${isKnown ? messageJson(schema, version, value) : '"unknown"'}}`;
}

// The message starts after the version, which takes two bytes.
function messageJson(schema: MessageSchema, version: number, bytes: Buffer): string {
  const decoded: Readonly<Record<string, unknown>> = schema.decode(new BigIntReader(bytes, 2), version);
  return schemaJson(schema, version, withStatusName(decoded));
}

// Kafka prints the name of a transaction's state; the record has only its number.
function withStatusName(decoded: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const { transactionStatus } = decoded;
  if (typeof transactionStatus !== 'number') return decoded;
  return { ...decoded, transactionStatus: TRANSACTION_STATES[transactionStatus] ?? transactionStatus };
}
