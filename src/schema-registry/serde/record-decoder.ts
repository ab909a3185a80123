import { messageOf } from '../../common/base/errors.ts';
import { AS_WRITTEN, printJson } from '../../common/base/text/json-values.ts';
import { formatGuid } from '../guid.ts';
import type { SchemaIdOrGuid, SchemaSource } from '../sources/source.ts';
import { TopicSource } from '../sources/topic-source.ts';
import { SchemasTopic, type SchemasTopicOptions } from '../store/schemas-topic.ts';
import type { StoredSchema } from '../store/state.ts';
import { contextOf, DEFAULT_CONTEXT, inContext } from '../subject-names.ts';
import type { EncodingOptions, SampleOptions, ValueShape } from '../types.ts';
import { ID_BYTES, type KeyOrValue, schemaHeaderIn, schemaPrefixLength } from './wire-format.ts';

/** A key or value that was written with a schema. */
export interface SchemaDecodeResult {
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
  /** Returns the JSON of Protobuf with the fields that are zero or empty, for searches. The bytes must still be valid. */
  readonly withDefaults?: (() => string | undefined) | undefined;
  /** True when the bytes may just as well be an 8-byte number, because the schema belongs to another topic. */
  readonly mayBeNumber?: true | undefined;
}

export interface SerdeHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

const ID_MAGIC = 0;
const MAX_ID = 0x7fff_ffff;
/** Confluent Cloud counts its ids from 100,001, and other registries from 1. */
const MIN_IMPLAUSIBLE_ID = 1_000_000;
/** The length of a long or double. Small ones begin with zero bytes, too. */
const NUMBER_BYTES = 8;

/** Decodes records that serializers wrote with a schema of a registry, and encodes them again. */
export class RecordDecoder {
  readonly source: SchemaSource;
  readonly #shapes = new WeakMap<StoredSchema, ReadonlySet<ValueShape>>();
  /** The context of ids that come without a subject. */
  readonly #context: string;

  constructor(source: SchemaSource, context = DEFAULT_CONTEXT) {
    this.source = source;
    this.#context = context;
  }

  close(): void {
    this.source.close();
  }

  /**
   * The decoder for the ids of a subject, which may be in another context. Call {@link idsOf} with the subject first.
   */
  forSubject(subject: string): RecordDecoder {
    return this.inContextOf(this.source.subjectFor(subject));
  }

  /** The decoder for the context of a qualified subject name. */
  inContextOf(subject: string): RecordDecoder {
    const context = contextOf(subject);
    return context === this.#context ? this : new RecordDecoder(this.source, context);
  }

  /** The ids of a subject's versions, the newest last, or one id that exists. Rejects when the source cannot be read. */
  idsOf(schema: string): Promise<number[]> {
    return this.source.idsOf(schema);
  }

  /** True when an id is a version of a subject. Call {@link idsOf} with the subject first. */
  async isVersionOf(subject: string, schemaId: number): Promise<boolean> {
    const fullName = this.source.subjectFor(subject);
    return (await this.#find(schemaId, fullName))?.subject === fullName;
  }

  /**
   * Decodes the key or value of a record. Returns undefined when it does not name a schema that exists: then it is something else,
   * even if it begins with a zero byte. Rejects with SchemaSourceError.
   */
  async decode(
    topic: string,
    part: KeyOrValue,
    bytes: Buffer | null,
    headers: readonly SerdeHeader[] = [],
  ): Promise<SchemaDecodeResult | undefined> {
    if (bytes === null) return undefined;
    const framed = prependSchemaHeader(bytes, headers, part);
    const idOrGuid = readSchemaId(framed);
    if (idOrGuid === undefined) return undefined;
    const schema = await this.#find(
      idOrGuid,
      `${topic}-${part}`,
      framed === bytes && mayBeRawData(part, bytes, idOrGuid),
    );
    return schema && this.#decodeWith(schema, topic, framed, framed !== bytes);
  }

  /**
   * True when {@link decode} has left keys or values of this topic undecoded because the registry denied the lookup.
   */
  isDenied(topic: string, part: KeyOrValue): boolean {
    return this.source.wasLookupDenied?.(inContext(this.#context, `${topic}-${part}`)) === true;
  }

  /** Does the same as {@link decode} without a request. Returns `unknown` when the schema must be looked up first. */
  decodeCached(
    topic: string,
    part: KeyOrValue,
    bytes: Buffer,
    headers: readonly SerdeHeader[],
  ): SchemaDecodeResult | 'unknown' | undefined {
    const framed = prependSchemaHeader(bytes, headers, part);
    const idOrGuid = readSchemaId(framed);
    if (idOrGuid === undefined) return undefined;
    const schema = this.source.getCached(idOrGuid, inContext(this.#context, `${topic}-${part}`));
    if (schema === undefined) return 'unknown';
    return schema === 'missing' ? undefined : this.#decodeWith(schema, topic, framed, framed !== bytes);
  }

  #decodeWith(schema: StoredSchema, topic: string, framed: Buffer, hasHeader: boolean): SchemaDecodeResult | undefined {
    const found = this.#read(schema, framed);
    if (hasHeader || framed.length !== NUMBER_BYTES || found.subject.startsWith(`${topic}-`)) return found;
    // Longs from 16,777,216 on look like a schema id prefix. Most of them decode with a primitive schema, but few with
    // a record schema.
    if (found.json === undefined || (found.type === 'AVRO' && !/^[[{]/.test(found.json))) return undefined;
    return /-(?:key|value)$/.test(found.subject) ? { ...found, mayBeNumber: true } : found;
  }

  /** Decodes a payload with a schema id or GUID prefix. Undefined when there is no such schema. */
  async read(bytes: Buffer, subject = ''): Promise<SchemaDecodeResult | undefined> {
    const schema = await this.schemaOf(bytes, subject);
    return schema && this.#read(schema, bytes);
  }

  /** The schema that {@link read} would use. */
  async schemaOf(bytes: Buffer, subject = ''): Promise<StoredSchema | undefined> {
    const idOrGuid = readSchemaId(bytes);
    return idOrGuid === undefined ? undefined : this.#find(idOrGuid, subject);
  }

  /** The schema with a GUID: that of this context, or else of another one. Older registries find it only by its id. */
  async findByGuid(guid: string, schemaId?: number): Promise<StoredSchema | undefined> {
    const schema =
      (await this.#find(guid, '')) ?? (schemaId === undefined ? undefined : await this.#find(schemaId, ''));
    return schema?.guid === guid ? schema : undefined;
  }

  /** Replaces the id in front of a payload by the schema's id in this context, or by its GUID if it is in another context. */
  withLocalSchemaId(bytes: Buffer, schema: StoredSchema): Buffer {
    if (schemaPrefixLength(bytes) !== ID_BYTES) return bytes;
    const prefix = contextOf(schema.subject) === this.#context ? idPrefix(schema.id) : guidPrefix(schema.guid);
    return Buffer.concat([prefix, bytes.subarray(ID_BYTES)]);
  }

  /**
   * Encodes JSON in the form of {@link decode} as serializers do, with the schema id prefix. `original` is the key or
   * value before an edit, with its prefix. It resolves whatever the JSON leaves ambiguous, and unchanged JSON gives its
   * exact bytes. Throws Error when the JSON does not match, or there is no such schema.
   */
  async encode(schemaId: number, text: string, original?: Buffer, options?: EncodingOptions): Promise<Buffer> {
    const schema = await this.#get(schemaId);
    const parsed = this.source.parsed(schema);
    if (options?.message !== undefined && parsed.messageTypeOf === undefined) {
      throw new Error(`Only Protobuf has messages, and schema ${schemaId} is of the type ${schema.type}`);
    }
    const prefixBytes = original && schemaPrefixLength(original);
    const originalSchema = original && this.#findCached(original);
    if (!originalSchema) return Buffer.concat([idPrefix(schemaId), parsed.fromJson(text, undefined, options)]);
    const payload = original.subarray(prefixBytes);
    const { json, message } = this.#read(originalSchema, original);
    const isSame = originalSchema.guid === schema.guid;
    if (isSame && json === text && (options?.message ?? message) === message) return original;
    const encoded = parsed.fromJson(text, isSame ? payload : undefined, options);
    if (json !== undefined && message !== undefined && !(isSame && parsed.messageTypeOf?.(encoded).name === message)) {
      this.#rejectUnknownFieldLoss(originalSchema, json, payload, message);
    }
    return Buffer.concat([isSame ? original.subarray(0, prefixBytes) : idPrefix(schemaId), encoded]);
  }

  /**
   * Splits the result of {@link encode} into a header value and a payload. The header has an id or a GUID, like
   * `originalHeader`.
   */
  splitHeader(encoded: Buffer, originalHeader: Buffer): { headerValue: Buffer; payload: Buffer } {
    const prefixBytes = schemaPrefixLength(encoded) ?? 0;
    const schema = this.#findCached(encoded);
    if (schema === undefined) throw new Error('The schema was deleted a moment ago');
    const end = prefixBytes + (this.source.parsed(schema).messageTypeOf?.(encoded.subarray(prefixBytes)).length ?? 0);
    const prefix = originalHeader[0] === ID_MAGIC ? idPrefix(schema.id) : guidPrefix(schema.guid);
    return { headerValue: Buffer.concat([prefix, encoded.subarray(prefixBytes, end)]), payload: encoded.subarray(end) };
  }

  /** The kinds of JSON value that the schema allows at the top level. Throws Error when there is no such schema. */
  async shapesOf(schemaId: number): Promise<ReadonlySet<ValueShape>> {
    const schema = await this.#get(schemaId);
    const shapes = this.#shapes.get(schema) ?? this.source.parsed(schema).shapes;
    this.#shapes.set(schema, shapes);
    return shapes;
  }

  /** Example JSON that {@link encode} accepts. Throws Error when none is found. */
  async sample(schemaId: number, options: SampleOptions): Promise<string> {
    const parsed = this.source.parsed(await this.#get(schemaId));
    const text = printJson(await parsed.sample(options), AS_WRITTEN);
    parsed.fromJson(text, undefined, options);
    return text;
  }

  async typeOf(schemaId: number): Promise<string> {
    return (await this.#get(schemaId)).type;
  }

  async #get(schemaId: number): Promise<StoredSchema> {
    const schema = await this.#find(schemaId, '');
    if (schema === undefined) throw new Error(`There is no schema with the id ${schemaId}`);
    return schema;
  }

  /** The unknown fields of a Protobuf message cannot be carried to another type, where their numbers may mean something else. */
  #rejectUnknownFieldLoss(schema: StoredSchema, json: string, payload: Buffer, message: string): void {
    const parsed = this.source.parsed(schema);
    const [fullLength, knownFieldsLength] = [
      parsed.fromJson(json, payload),
      parsed.fromJson(json, undefined, { message }),
    ].map((bytes) => bytes.length - (parsed.messageTypeOf?.(bytes).length ?? 0));
    if (fullLength !== knownFieldsLength)
      throw new Error(`The record has fields that schema ${schema.id} lacks; another type would lose them`);
  }

  /**
   * The id or GUID in a key or value for which {@link decode} has found no schema. Undefined when the bytes look like something else,
   * such as a number.
   */
  unresolvedSchemaId(part: KeyOrValue, bytes: Buffer, headers: readonly SerdeHeader[]): SchemaIdOrGuid | undefined {
    const framed = prependSchemaHeader(bytes, headers, part);
    const idOrGuid = readSchemaId(framed);
    if (framed !== bytes) return idOrGuid;
    return idOrGuid !== undefined && this.source.isPlausibleId(idOrGuid, bytes.length === NUMBER_BYTES)
      ? idOrGuid
      : undefined;
  }

  /** @param framed the payload with its schema id or GUID prefix */
  #read(schema: StoredSchema, framed: Buffer): SchemaDecodeResult {
    const { id: schemaId, guid, type, subject, version } = schema;
    const payload = framed.subarray(schemaPrefixLength(framed));
    try {
      const parsed = this.source.parsed(schema);
      const json = parsed.toJson(payload);
      return {
        json,
        error: undefined,
        message: parsed.messageTypeOf?.(payload).name,
        withDefaults: parsed.toJsonWithDefaults && (() => parsed.toJsonWithDefaults?.(payload)),
        schemaId,
        guid,
        type,
        subject,
        version,
      };
    } catch (error) {
      return { json: undefined, error: messageOf(error), schemaId, guid, type, subject, version };
    }
  }

  async #find(idOrGuid: SchemaIdOrGuid, subject: string, mayBeData = false): Promise<StoredSchema | undefined> {
    if (typeof idOrGuid === 'number' && idOrGuid > MAX_ID) return undefined;
    const scope = inContext(this.#context, subject);
    const cached = this.source.getCached(idOrGuid, scope);
    return cached === 'missing' ? undefined : (cached ?? this.source.find(idOrGuid, scope, mayBeData));
  }

  /** The schema that bytes name, if an earlier call has found it. */
  #findCached(bytes: Buffer): StoredSchema | undefined {
    const idOrGuid = readSchemaId(bytes);
    const cached = idOrGuid === undefined ? undefined : this.source.getCached(idOrGuid, inContext(this.#context, ''));
    return cached === 'missing' ? undefined : cached;
  }
}

/** Decodes records with the schemas in the topic `_schemas` of any Kafka. */
export class TopicDecoder extends RecordDecoder {
  constructor(options: SchemasTopicOptions, monotonicMs: () => number) {
    super(new TopicSource(new SchemasTopic(options), monotonicMs));
  }
}

/** Protobuf also needs the bytes that follow the id in a header: they name the message within the schema. */
export function prependSchemaHeader(bytes: Buffer, headers: readonly SerdeHeader[], part: KeyOrValue): Buffer {
  const header = schemaHeaderIn(headers, part);
  return header === undefined ? bytes : Buffer.concat([header, bytes]);
}

/** True when the bytes may only look like a schema id prefix. Keys are often numbers or UUIDs. */
function mayBeRawData(part: KeyOrValue, bytes: Buffer, idOrGuid: SchemaIdOrGuid): boolean {
  return (
    part === 'key' || bytes.length === NUMBER_BYTES || typeof idOrGuid === 'string' || idOrGuid >= MIN_IMPLAUSIBLE_ID
  );
}

export function readSchemaId(bytes: Buffer): SchemaIdOrGuid | undefined {
  const length = schemaPrefixLength(bytes);
  if (length === undefined) return undefined;
  return length === ID_BYTES ? bytes.readInt32BE(1) : formatGuid(bytes.subarray(1, length));
}

export function idPrefix(schemaId: number): Buffer {
  const prefix = Buffer.alloc(ID_BYTES);
  prefix.writeInt32BE(schemaId, 1);
  return prefix;
}

function guidPrefix(guid: string): Buffer {
  return Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex');
}
