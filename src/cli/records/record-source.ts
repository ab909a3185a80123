import { ByteSearch, FetchedRecord } from '../../client/consumer/fetched-record.ts';
import type { ConsumerRecordView } from '../../client/record-json.ts';
import type { SchemaDecodeResult } from '../../schema-registry/index.ts';
import { hasSchemaAt, mayHaveSchema, SCHEMA_HEADER_SUFFIX } from '../../schema-registry/serde/wire-format.ts';

const schemaHeaders = new ByteSearch(Buffer.from(SCHEMA_HEADER_SUFFIX));

/** A record to show. When its key or value was written with a schema, that part is decoded to JSON. */
export interface DisplayRecord extends ConsumerRecordView {
  /** The parts that were decoded. */
  readonly encoded?: { readonly key: EncodedPart | undefined; readonly value: EncodedPart | undefined };
}

/** A key or value as it is in the topic, and its schema. */
interface EncodedPart {
  readonly bytes: Buffer;
  readonly schema: DecodedPart;
}

/** A decoded key or value with its schema. A schema that was read from a file has no id and no GUID. */
export type DecodedPart = Pick<SchemaDecodeResult, 'json' | 'type' | 'message' | 'withDefaults'> &
  Partial<Pick<SchemaDecodeResult, 'schemaId' | 'guid'>>;

/** Receives a record, which is only valid during the call; see {@link copyRecord}. Returns false to stop the current poll. */
export type DisplayRecordVisitor = (record: DisplayRecord) => boolean;

/** The partitions that are being read, in a group or not. */
export interface DisplayRecordSource {
  /** Waits up to `timeoutMs` for records. */
  poll(timeoutMs: number, visit: DisplayRecordVisitor): Promise<void>;
  /** True when all requested records were read; never true for a source that waits for new records. */
  isAtEnd(): boolean;
}

/** Like `mayHaveSchema`, but without allocating the key, value and headers of a plain record. */
export function mayBeEncoded(record: DisplayRecord): boolean {
  if (!(record instanceof FetchedRecord)) return mayHaveSchema(record);
  const { buffer, keyStart, keyLength, valueStart, valueLength, headerCount, headersStart, end } = record.cursor;
  if (hasSchemaAt(buffer, valueStart, valueLength) || hasSchemaAt(buffer, keyStart, keyLength)) return true;
  return headerCount > 0 && schemaHeaders.occursBetween(buffer, headersStart, end) && mayHaveSchema(record);
}

/** Copies a record, so that it can be kept. */
export function copyRecord(record: DisplayRecord): DisplayRecord {
  const { topic, partition, offset, timestampMs, timestampType, encoded } = record;
  const copy = (bytes: Buffer | null): Buffer | null => (bytes === null ? null : Buffer.from(bytes));
  const headers = record.headers.map(({ key, keyBytes, value }) => ({
    key,
    ...(keyBytes && { keyBytes: Buffer.from(keyBytes) }),
    value: copy(value),
  }));
  const copyPart = (part: EncodedPart | undefined) => part && { bytes: Buffer.from(part.bytes), schema: part.schema };
  const [key, value] = [copy(record.key), copy(record.value)];
  return {
    topic,
    partition,
    offset,
    timestampMs,
    timestampType,
    headers,
    key,
    value,
    ...(encoded && { encoded: { key: copyPart(encoded.key), value: copyPart(encoded.value) } }),
  };
}
