import { messageOf } from '../../base/errors.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { guidText } from '../guid.ts';
import { ParsedSchemas } from '../store/parsed-schemas.ts';
import { SchemasTopic, type SchemasTopicOptions } from '../store/schemas-topic.ts';
import type { StoredSchema } from '../store/state.ts';
import { contextOf, DEFAULT_CONTEXT, inContext } from '../subject-names.ts';
import type { EncodingChoices, ValueShape } from '../types.ts';
import { type Part, schemaHeader } from './schema-marks.ts';

/** A key or value that was written with a schema. */
export interface DecodedRecord {
  /** The content as JSON text; undefined when the bytes do not fit the schema. */
  readonly json: string | undefined;
  /** The reason when there is no `json`. */
  readonly error: string | undefined;
  readonly schemaId: number;
  readonly guid: string;
  /** `AVRO`, `JSON` or `PROTOBUF`. */
  readonly type: string;
  /** A subject that has the schema: that of the topic, if there is one. */
  readonly subject: string;
  readonly version: number;
  /** The full name of a Protobuf message. */
  readonly message?: string | undefined;
  /** True when the bytes may as well be a number of 8 bytes: the schema is that of another topic. */
  readonly mayBeNumber?: true | undefined;
}

export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

const ID_MAGIC = 0;
const GUID_MAGIC = 1;
const ID_BYTES = 5;
const MAX_ID = 0x7fff_ffff;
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
  readonly #shapes = new WeakMap<StoredSchema, ReadonlySet<ValueShape>>();
  /** The context of ids that come without a subject. */
  readonly #context: string;
  #isRefused = false;

  constructor(topic: SchemasTopic, schemas: ParsedSchemas, monotonicMs: () => number, context = DEFAULT_CONTEXT) {
    this.#context = context;
    this.#topic = topic;
    this.#schemas = schemas;
    this.#monotonicMs = monotonicMs;
  }

  /** The decoder for the ids of a subject, which may be in another context. The topic must have been read. */
  forSubject(subject: string): RecordDecoder {
    return this.inContextOf(this.#topic.state.findSubject(subject));
  }

  /** The decoder for the context that a full name of a subject has. */
  inContextOf(subject: string): RecordDecoder {
    const context = contextOf(subject);
    return context === this.#context ? this : new RecordDecoder(this.#topic, this.#schemas, this.#monotonicMs, context);
  }

  /**
   * Finds the ids of a subject's versions, the newest last, or checks one id. Empty when there is no such schema. Rejects with
   * KafkaError when the topic cannot be read.
   */
  async idsOf(schema: string): Promise<number[]> {
    await this.#topic.catchUp();
    const { state } = this.#topic;
    const subject = state.findSubject(schema);
    const versions = state.versions(subject, false);
    // Records outlive the deletion of the version that wrote them.
    const deleted = state.versions(subject, true).filter(({ isDeleted }) => isDeleted);
    return (versions.length > 0 ? [...deleted, ...versions] : state.withId(Number(schema))).map(({ id }) => id);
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
    part: Part,
    bytes: Buffer | null,
    headers: readonly RecordHeader[] = [],
  ): Promise<DecodedRecord | undefined> {
    if (bytes === null) return undefined;
    const header = headers.findLast(({ key }) => key === schemaHeader(part))?.value;
    // Protobuf also needs the bytes that follow the id in a header: they name the message within the schema.
    const found = await this.read(header ? Buffer.concat([header, bytes]) : bytes, `${topic}-${part}`);
    if (found === undefined || header || bytes.length !== NUMBER_BYTES || found.subject.startsWith(`${topic}-`))
      return found;
    // Longs from 16,777,216 on begin like an id. Most of them fit a schema of one number or string, and few fit one of a record.
    if (found.json === undefined || (found.type === 'AVRO' && !/^[[{]/.test(found.json))) return undefined;
    return /-(?:key|value)$/.test(found.subject) ? { ...found, mayBeNumber: true } : found;
  }

  /** Decodes a payload with the name of its schema in front. Undefined when the bytes do not name a schema that exists. */
  async read(bytes: Buffer, subject = ''): Promise<DecodedRecord | undefined> {
    const schema = await this.schemaOf(bytes, subject);
    return schema && { ...this.#read(schema, bytes.subarray(lengthOfName(bytes))), ...placeOf(schema) };
  }

  /** The schema that {@link read} would use. */
  async schemaOf(bytes: Buffer, subject = ''): Promise<StoredSchema | undefined> {
    const nameBytes = lengthOfName(bytes);
    return nameBytes === undefined ? undefined : this.#find(bytes.subarray(0, nameBytes), subject);
  }

  /** The schema with a GUID: that of this context, or else of another one. */
  withGuid(guid: string): Promise<StoredSchema | undefined> {
    return this.#find(guidName(guid), '');
  }

  /** Replaces the id in front of a payload by the schema's id in this context, or by its GUID if it is in another context. */
  renamed(bytes: Buffer, schema: StoredSchema): Buffer {
    if (lengthOfName(bytes) !== ID_BYTES) return bytes;
    const name = contextOf(schema.subject) === this.#context ? idName(schema.id) : guidName(schema.guid);
    return Buffer.concat([name, bytes.subarray(ID_BYTES)]);
  }

  /**
   * A subject of another context, in which the id of a decoded record means another schema. Undefined when there is none, or when
   * only the schema that was used belongs to the topic.
   */
  rivalOf({ schemaId, guid }: DecodedRecord, subject: string): string | undefined {
    const { state } = this.#topic;
    const own = state.namesakesOf(state.resolveAlias(subject));
    const all = state.contexts.flatMap((context) => state.withId(schemaId, context));
    const ofTopic = all.filter((schema) => own.includes(schema.subject));
    return (ofTopic.length > 0 ? ofTopic : all).find((schema) => schema.guid !== guid)?.subject;
  }

  /**
   * Encodes JSON text in the form of {@link decode} as serializers do: with the name of the schema in front. The example is the key or
   * value before an edit, with its id or GUID. It decides all that the text leaves open, and an unchanged text gives its very bytes.
   * Throws Error when the text does not fit, or there is no such schema.
   */
  async encode(schemaId: number, text: string, example?: Buffer, choices?: EncodingChoices): Promise<Buffer> {
    const schema = await this.#get(schemaId);
    const parsed = this.#schemas.of(schema);
    if (choices?.message !== undefined && parsed.messageOf === undefined) {
      throw new Error(`Only Protobuf has messages, and schema ${schemaId} is of the type ${schema.type}`);
    }
    const nameBytes = example && lengthOfName(example);
    const earlier = example && nameBytes && this.#lookUp(example.subarray(0, nameBytes), '');
    if (!earlier) return Buffer.concat([idName(schemaId), parsed.fromJson(text, undefined, choices)]);
    const payload = example.subarray(nameBytes);
    const { json, message } = this.#read(earlier, payload);
    const isSame = earlier.guid === schema.guid;
    if (isSame && json === text && (choices?.message ?? message) === message) return example;
    const encoded = parsed.fromJson(text, isSame ? payload : undefined, choices);
    if (json !== undefined && message !== undefined && !(isSame && parsed.messageOf?.(encoded).name === message)) {
      this.#refuseLoss(earlier, json, payload, message);
    }
    return Buffer.concat([isSame ? example.subarray(0, nameBytes) : idName(schemaId), encoded]);
  }

  /** Splits the result of {@link encode} into a header and a payload. The header has an id or a GUID, as `like` has. */
  apart(encoded: Buffer, like: Buffer): { name: Buffer; payload: Buffer } {
    const nameBytes = lengthOfName(encoded) ?? 0;
    const schema = this.#lookUp(encoded.subarray(0, nameBytes), '');
    if (schema === undefined) throw new Error('The schema was deleted a moment ago');
    const end = nameBytes + (this.#schemas.of(schema).messageOf?.(encoded.subarray(nameBytes)).length ?? 0);
    const name = like[0] === ID_MAGIC ? idName(schema.id) : guidName(schema.guid);
    return { name: Buffer.concat([name, encoded.subarray(nameBytes, end)]), payload: encoded.subarray(end) };
  }

  /** Throws Error when there is no such schema. */
  async shapesOf(schemaId: number): Promise<ReadonlySet<ValueShape>> {
    const schema = await this.#get(schemaId);
    const shapes = this.#shapes.get(schema) ?? this.#schemas.of(schema).shapes;
    this.#shapes.set(schema, shapes);
    return shapes;
  }

  async typeOf(schemaId: number): Promise<string> {
    return (await this.#get(schemaId)).type;
  }

  async #get(schemaId: number): Promise<StoredSchema> {
    const schema = schemaId > MAX_ID ? undefined : await this.#find(idName(schemaId), '');
    if (schema === undefined) throw new Error(`There is no schema with the id ${schemaId}`);
    return schema;
  }

  /** The unknown fields of a Protobuf message cannot be carried to another type, where their numbers may mean something else. */
  #refuseLoss(schema: StoredSchema, json: string, payload: Buffer, message: string): void {
    const parsed = this.#schemas.of(schema);
    const [whole, known] = [parsed.fromJson(json, payload), parsed.fromJson(json, undefined, { message })].map(
      (bytes) => bytes.length - (parsed.messageOf?.(bytes).length ?? 0),
    );
    if (whole !== known)
      throw new Error(`The record has fields that schema ${schema.id} lacks; another type would lose them`);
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

  #read(schema: StoredSchema, payload: Buffer): Pick<DecodedRecord, 'json' | 'error' | 'message'> {
    try {
      const parsed = this.#schemas.of(schema);
      return { json: parsed.toJson(payload), error: undefined, message: parsed.messageOf?.(payload).name };
    } catch (error) {
      return { json: undefined, error: messageOf(error) };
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
    const schemas =
      name[0] === ID_MAGIC
        ? state.withIdFor(name.readInt32BE(1), state.resolveAlias(inContext(this.#context, subject)))
        : state.withGuid(guidText(name.subarray(1)), this.#context);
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

  close(): void {
    this.#topic.close();
  }
}

function idName(schemaId: number): Buffer {
  const name = Buffer.alloc(ID_BYTES);
  name.writeInt32BE(schemaId, 1);
  return name;
}

function guidName(guid: string): Buffer {
  return Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex');
}

/** The number of bytes that name a schema; undefined when the bytes do not begin with a name. */
function lengthOfName(bytes: Buffer): number | undefined {
  if (bytes[0] === ID_MAGIC && bytes.length >= ID_BYTES) return ID_BYTES;
  return bytes[0] === GUID_MAGIC && bytes.length >= GUID_BYTES ? GUID_BYTES : undefined;
}

function placeOf({ id, guid, type, subject, version }: StoredSchema) {
  return { schemaId: id, guid, type, subject, version };
}
