import { KafkaError } from '../base/kafka-error.ts';
import { guidText } from './guid.ts';
import { ParsedSchemas } from './parsed-schemas.ts';
import { SchemasTopic, type SchemasTopicOptions } from './schemas-topic.ts';
import type { StoredSchema } from './state.ts';
import { DEFAULT_CONTEXT } from './subject-names.ts';

/** A key or value that was written with a schema. */
export interface DecodedRecord {
  /** The content as JSON text; undefined when the bytes do not fit the schema. */
  readonly json: string | undefined;
  /** The reason when there is no `json`. */
  readonly error: string | undefined;
  readonly schemaId: number;
  /** `AVRO`, `JSON` or `PROTOBUF`. */
  readonly type: string;
  /** A subject that has the schema: that of the topic, if there is one. */
  readonly subject: string;
  readonly version: number;
}

export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

const ID_MAGIC = 0;
const GUID_MAGIC = 1;
const ID_BYTES = 5;
const GUID_BYTES = 17;
/** The length of a long or double. Small ones begin with zero bytes, too. */
const NUMBER_BYTES = 8;
/** The time before the topic is read again for an id that nobody knows. */
const UNKNOWN_FOR_MS = 2000;
const MAX_UNKNOWN = 10_000;
/** Registries count ids from 1. Many records only look as if they had an id, and it is much higher than all others. */
const MAX_ID_GAP = 1000;
const UNLIKELY = 'unlikely';

/** Decodes records that serializers wrote with a schema of the registry, and encodes them again. */
export class RecordDecoder {
  readonly #topic: SchemasTopic;
  readonly #schemas: ParsedSchemas;
  readonly #monotonicMs: () => number;
  /** The ids that were not found, and when they were looked up. All unlikely ones together have one entry. */
  readonly #unknown = new Map<string, number>();
  #isRefused = false;

  constructor(topic: SchemasTopic, schemas: ParsedSchemas, monotonicMs: () => number) {
    this.#topic = topic;
    this.#schemas = schemas;
    this.#monotonicMs = monotonicMs;
  }

  /** True when the last reading of the topic was refused. A schema that is not found may then exist. */
  get isRefused(): boolean {
    return this.#isRefused;
  }

  /**
   * Decodes the key or value of a record. Returns undefined when it does not name a schema that exists: then it is something else,
   * even if it begins with a zero byte. When the topic cannot be read, no schema is found.
   */
  async decode(
    topic: string,
    part: 'key' | 'value',
    bytes: Buffer | null,
    headers: readonly RecordHeader[] = [],
  ): Promise<DecodedRecord | undefined> {
    if (bytes === null) return undefined;
    const header = headers.findLast(({ key }) => key === `__${part}_schema_id`)?.value;
    const name = Buffer.from(header ?? bytes.subarray(0, GUID_BYTES));
    const nameBytes = lengthOfName(name);
    if (nameBytes === undefined) return undefined;
    const schema = await this.#find(name.subarray(0, nameBytes), `${topic}-${part}`);
    if (schema === undefined) return undefined;
    // Protobuf also needs the bytes that follow the id: they name the message within the schema.
    const payload = header ? Buffer.concat([name.subarray(nameBytes), bytes]) : bytes.subarray(nameBytes);
    return { ...this.#read(schema, payload), ...placeOf(schema) };
  }

  /**
   * Encodes JSON text in the form of {@link decode} as serializers do: with the id of the schema in front. The example is another key
   * or value of the same schema, with its id or GUID. It decides where the text fits several types. Throws Error when the text does
   * not fit, or there is no such schema.
   */
  async encode(schemaId: number, text: string, example?: Buffer): Promise<Buffer> {
    const name = Buffer.alloc(ID_BYTES);
    name.writeInt32BE(schemaId, 1);
    const schema = await this.#find(name, '');
    if (schema === undefined) throw new Error(`There is no schema with the id ${schemaId}`);
    const payload = this.#schemas.of(schema).fromJson(text, example && this.#payloadOf(example, schema));
    return Buffer.concat([name, payload]);
  }

  /**
   * The id of a schema that does not exist, when bytes name it. Undefined when it exists, or when the bytes look like something else,
   * such as a number. `decode` must have seen the bytes before.
   */
  missingId(bytes: Buffer | null): number | undefined {
    if (bytes === null || bytes.length === NUMBER_BYTES || lengthOfName(bytes) !== ID_BYTES) return undefined;
    const name = bytes.subarray(0, ID_BYTES);
    return this.#isLikely(name) && this.#lookUp(name, '') === undefined ? name.readInt32BE(1) : undefined;
  }

  /** The bytes after the name of the schema; undefined when they name another one. */
  #payloadOf(example: Buffer, { id, subject }: StoredSchema): Buffer | undefined {
    const nameBytes = lengthOfName(example);
    if (nameBytes === undefined || this.#lookUp(example.subarray(0, nameBytes), subject)?.id !== id) return undefined;
    return example.subarray(nameBytes);
  }

  #read(schema: StoredSchema, payload: Buffer): Pick<DecodedRecord, 'json' | 'error'> {
    try {
      return { json: this.#schemas.of(schema).toJson(payload), error: undefined };
    } catch (error) {
      return { json: undefined, error: error instanceof Error ? error.message : String(error) };
    }
  }

  async #find(name: Buffer, subject: string): Promise<StoredSchema | undefined> {
    const known = this.#lookUp(name, subject);
    if (known !== undefined) return known;
    const key = this.#isLikely(name) ? name.toString('hex') : UNLIKELY;
    if (this.#monotonicMs() - (this.#unknown.get(key) ?? Number.NEGATIVE_INFINITY) < UNKNOWN_FOR_MS) return undefined;
    const outcome = await this.#topic.catchUp().catch((error: unknown) => error);
    this.#isRefused = outcome instanceof KafkaError && outcome.errorName === 'TOPIC_AUTHORIZATION_FAILED';
    const found = this.#lookUp(name, subject);
    if (found === undefined) {
      if (this.#unknown.size >= MAX_UNKNOWN) this.#unknown.clear();
      this.#unknown.set(this.#isLikely(name) ? key : UNLIKELY, this.#monotonicMs());
    }
    return found;
  }

  #isLikely(name: Buffer): boolean {
    const id = name[0] === ID_MAGIC ? name.readInt32BE(1) : 0;
    return id > 0 && id < this.#topic.state.nextId(DEFAULT_CONTEXT) + MAX_ID_GAP;
  }

  #lookUp(name: Buffer, subject: string): StoredSchema | undefined {
    const { state } = this.#topic;
    const id = name[0] === ID_MAGIC ? name.readInt32BE(1) : state.idOf(guidText(name.subarray(1)), DEFAULT_CONTEXT);
    const schemas = id === undefined ? [] : state.withId(id);
    return schemas.find((schema) => schema.subject === subject) ?? schemas[0];
  }
}

/** Decodes records with the schemas in the topic `_schemas` of any Kafka. No registry has to run. */
export class TopicDecoder extends RecordDecoder {
  readonly #topic: SchemasTopic;

  constructor(options: SchemasTopicOptions, monotonicMs: () => number) {
    const topic = new SchemasTopic(options);
    super(topic, new ParsedSchemas(() => topic.state), monotonicMs);
    this.#topic = topic;
  }

  /**
   * Finds a schema by its id, or by its subject, which means the newest version. Undefined when there is none. Rejects with KafkaError
   * when the topic cannot be read.
   */
  async idOf(schema: string): Promise<number | undefined> {
    await this.#topic.catchUp();
    const { state } = this.#topic;
    return (state.versions(schema, false).at(-1) ?? state.withId(Number(schema))[0])?.id;
  }

  close(): void {
    this.#topic.close();
  }
}

/** The number of bytes that name a schema; undefined when the bytes do not begin with a name. */
function lengthOfName(bytes: Buffer): number | undefined {
  if (bytes[0] === ID_MAGIC && bytes.length >= ID_BYTES) return ID_BYTES;
  return bytes[0] === GUID_MAGIC && bytes.length >= GUID_BYTES ? GUID_BYTES : undefined;
}

function placeOf({ id, type, subject, version }: StoredSchema) {
  return { schemaId: id, type, subject, version };
}
