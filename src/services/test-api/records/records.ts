import type { ProducerRecord } from '../../../client/producer/producer.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { TopicDecoder } from '../../../schema-registry/index.ts';
import { mayHaveSchema } from '../../../schema-registry/serde/wire-format.ts';
import { checkFields } from '../call.ts';
import { formatInput } from '../options.ts';
import { producerRecord, recordFields } from './fields.ts';

/** A key, value or header to write. An object is written as JSON. */
export type Content = string | Uint8Array | object | null;

/** A record to write. The producer chooses the values of missing fields. */
export interface RecordToWrite {
  /** Records with the same key go to the same partition. The default is no key. */
  readonly key?: Content;
  readonly value?: Content;
  readonly headers?: Readonly<Record<string, Content>>;
  /** By default the key decides; a record without a key goes to any partition. */
  readonly partition?: number;
  /** Milliseconds since the Unix epoch; the default is now. */
  readonly timestamp?: number;
  /** True to encode the value with the newest schema of the subject `TOPIC-value`, and the key with that of `TOPIC-key`. */
  readonly schema?: boolean;
}

/** A record in the producer's form. */
export interface RecordToProduce extends ProducerRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[];
  readonly needsSchema: boolean;
}

/** Node's Buffer. In projects without the types of Node it is a Uint8Array, so that they compile, too. */
type Bytes = typeof globalThis extends { Buffer: { isBuffer(value: unknown): value is infer B } } ? B : Uint8Array;

/**
 * A record in a topic. Keys, values and headers are strings; the bytes of the key and the value are available too. A
 * schema-encoded key or value is decoded to JSON, or to the plain string for a string schema.
 */
export interface StoredRecord {
  readonly partition: number;
  readonly offset: number;
  /** Milliseconds since the Unix epoch. */
  readonly timestamp: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: Readonly<Record<string, string | null>>;
  readonly keyBytes: Bytes | null;
  readonly valueBytes: Bytes | null;
  /** Parses the value as JSON. */
  json(): unknown;
}

/** The options of the calls that read records. */
export interface ReadOptions {
  /** Returns at most this many records, the first ones. The default is all. */
  readonly limit?: number;
}

/** Library callers pass raw bytes, so the base64 fields are left out. */
const { keyBytes: _key, valueBytes: _value, headerBytes: _headers, ...LIBRARY_FIELDS } = recordFields.entries;

function rejectBigInt(_name: string, value: unknown): unknown {
  if (typeof value !== 'bigint') return value;
  throw new KafkaError('INVALID_RECORD', `JSON.stringify cannot write the BigInt ${value}; pass the JSON as a string`);
}

function bytesOf(content: Content | undefined): Buffer | null {
  if (content === undefined || content === null) return null;
  // `instanceof` would fail, because test runners give each file its own global classes.
  if (ArrayBuffer.isView(content)) return Buffer.from(content.buffer, content.byteOffset, content.byteLength);
  return Buffer.from(typeof content === 'string' ? content : JSON.stringify(content, rejectBigInt));
}

/** Converts a test's record to the producer's form. Throws KafkaError INVALID_RECORD for an invalid record. */
export function recordToProduce(record: string | RecordToWrite): RecordToProduce {
  if (typeof record === 'string') return { key: null, value: Buffer.from(record), headers: [], needsSchema: false };
  if (typeof record !== 'object' || record === null)
    throw new KafkaError(
      'INVALID_RECORD',
      `a record is a string or { key, value, … }, received ${formatInput(record)}`,
    );
  const entries = Object.entries(record.headers ?? {});
  const headers = new Map(entries.map(([name, value]) => [name.toWellFormed(), bytesOf(value)]));
  // The fields are named, because a spread leaves out the getters of a class.
  const { key, value, partition, timestamp, schema } = record;
  const input = { ...record, key: bytesOf(key), value: bytesOf(value), headers, partition, timestamp, schema };
  try {
    return producerRecord(checkFields('a record', LIBRARY_FIELDS, input));
  } catch (error) {
    throw error instanceof KafkaError ? new KafkaError('INVALID_RECORD', error.message) : error;
  }
}

/** A stored record. The bytes are private fields, so that printing and comparing records ignores them. */
export class ConsumedTestRecord implements StoredRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  key: string | null;
  value: string | null;
  readonly headers: Readonly<Record<string, string | null>>;
  readonly #keyBytes: Buffer | null;
  readonly #valueBytes: Buffer | null;
  readonly #headers: readonly { readonly key: string; readonly value: Buffer | null }[];
  /** The JSON of a value that was written with a schema. */
  #json: string | undefined;

  constructor(cursor: RecordCursor, partition: number) {
    this.partition = partition;
    this.offset = cursor.offset;
    this.timestamp = cursor.timestamp;
    this.#keyBytes = copyOf(cursor.key());
    this.#valueBytes = copyOf(cursor.value());
    this.key = this.#keyBytes?.toString() ?? null;
    this.value = this.#valueBytes?.toString() ?? null;
    this.#headers = cursor.headers().map(({ key, value }) => ({ key, value: copyOf(value) }));
    this.headers = Object.fromEntries(this.#headers.map(({ key, value }) => [key, value?.toString() ?? null]));
  }

  get keyBytes(): Buffer | null {
    return this.#keyBytes;
  }

  get valueBytes(): Buffer | null {
    return this.#valueBytes;
  }

  /** All headers in their order, also those of the same name. */
  get headerBytes(): readonly { readonly key: string; readonly value: Buffer | null }[] {
    return this.#headers;
  }

  json(): unknown {
    return JSON.parse(this.#json ?? this.value ?? 'null');
  }

  /** True when the record must be decoded. */
  get mayHaveSchema(): boolean {
    return mayHaveSchema({ key: this.#keyBytes, value: this.#valueBytes, headers: this.#headers });
  }

  /** Decodes a schema-encoded key and value in place. */
  async decode(topic: string, decoder: TopicDecoder): Promise<void> {
    const key = await decoder.decode(topic, 'key', this.#keyBytes, this.#headers);
    const value = await decoder.decode(topic, 'value', this.#valueBytes, this.#headers);
    if (key?.json !== undefined) this.key = textOf(key.json);
    if (value?.json === undefined) return;
    this.value = textOf(value.json);
    this.#json = value.json;
  }
}

/** Unquotes a JSON string. Other JSON is returned unchanged. */
function textOf(json: string): string {
  const content: unknown = JSON.parse(json);
  return typeof content === 'string' ? content : json;
}

/** The cursor's buffer is reused. */
function copyOf(bytes: Buffer | null): Buffer | null {
  return bytes && Buffer.from(bytes);
}
