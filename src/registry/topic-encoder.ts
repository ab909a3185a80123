import { isUtf8 } from 'node:buffer';
import type { PartNotes, RecordHeader } from '../client/record-json.ts';
import { parseRecordJson, tryParseJson } from './formats/json-text.ts';
import { restoreUnedited } from './formats/restore.ts';
import type { DecodedRecord, RecordDecoder, TopicDecoder } from './record-decoder.ts';
import { hasSchema, type Part, schemaHeader, withSchemaHeader } from './schema-marks.ts';
import type { ValueShape } from './types.ts';

export interface EncoderOptions {
  /** The subject or id of the schema for the values; the topic's own subject by default. */
  readonly schema?: string | undefined;
  /** The names of the Protobuf messages. */
  readonly message?: string | undefined;
  readonly keyMessage?: string | undefined;
  /** True when all text is in the JSON encoding of Avro's specification. */
  readonly avroJson?: boolean | undefined;
  /** True when the records come from lines of JSON. Their contents are strings, and they can name their own schemas. */
  readonly isFromJson?: boolean | undefined;
}

export interface RecordToEncode {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
  readonly keyNotes?: PartNotes | undefined;
  readonly valueNotes?: PartNotes | undefined;
}

/** A key or value before it is encoded. */
interface Given {
  readonly part: Part;
  readonly content: Buffer;
  readonly notes: PartNotes | undefined;
  /** The header that names its schema. */
  readonly header: Buffer | undefined;
}

/** Encodes the keys and values of one topic as serializers do. */
export class TopicEncoder {
  /** The subjects of keys and values may be in different contexts. */
  readonly #decoders: Readonly<Record<Part, RecordDecoder>>;
  readonly #topic: string;
  readonly #options: EncoderOptions;
  /** The versions of the schemas to write with, the newest last; empty when there is no subject. */
  readonly #ids: Readonly<Record<Part, readonly number[]>>;

  private constructor(decoder: TopicDecoder, topic: string, options: EncoderOptions, ids: Record<Part, number[]>) {
    this.#decoders = {
      key: decoder.forSubject(`${topic}-key`),
      value: decoder.forSubject(options.schema ?? `${topic}-value`),
    };
    this.#topic = topic;
    this.#options = options;
    this.#ids = ids;
  }

  /** Finds the schemas of a topic. Throws Error when there are none, or when they lack a named message. */
  static async create(decoder: TopicDecoder, topic: string, options: EncoderOptions = {}): Promise<TopicEncoder> {
    const { schema, isFromJson } = options;
    const ids = { value: await decoder.idsOf(schema ?? `${topic}-value`), key: await decoder.idsOf(`${topic}-key`) };
    if (ids.value.length === 0 && schema !== undefined) {
      throw new Error(`there is no schema with the subject or id ${JSON.stringify(schema)}`);
    }
    if (!isFromJson) {
      if (ids.value.length === 0) throw noSubject(topic, 'value');
      if (ids.key.length === 0 && options.keyMessage !== undefined) throw noSubject(topic, 'key');
    }
    return new TopicEncoder(decoder, topic, options, ids);
  }

  /** The shapes that the newest schema states for a value. */
  async valueShapes(): Promise<ReadonlySet<ValueShape>> {
    return this.#decoders.value.shapesOf(this.#ids.value.at(-1) ?? 0);
  }

  /**
   * Encodes the key and the value. Bytes that have a schema already stay as they are, and so does a key without a schema. Throws
   * Error, with the path in the value, when one does not fit.
   */
  async encode<T extends RecordToEncode>(record: T): Promise<T> {
    let result = record;
    for (const part of ['key', 'value'] as const) {
      const notes = record[`${part}Notes`];
      const header = record.headers.findLast(({ key }) => key === schemaHeader(part))?.value ?? undefined;
      // A payload can be the JSON `null`, which a line cannot tell from a missing value.
      const isNull = record[part] === null && notes?.decoded === 'null' && notes.original !== undefined;
      const content = isNull ? Buffer.from('null') : record[part];
      const named = content && (await this.#encodePart({ part, content, notes, header }));
      if (!named) continue;
      if (header === undefined) result = { ...result, [part]: named };
      else {
        const { name, payload } = this.#decoders[part].apart(named, header);
        result = { ...result, [part]: payload, headers: withSchemaHeader(result.headers, part, name) };
      }
    }
    return result;
  }

  /** Returns the payload with the name of its schema in front; undefined when the content stays as it is. */
  async #encodePart(given: Given): Promise<Buffer | undefined> {
    const { part, content, notes, header } = given;
    const whole = header ? Buffer.concat([header, content]) : content;
    const original = notes?.original;
    const source = original && (await this.#decoders[part].read(original));
    const isOriginal = notes?.form !== 'json' && original?.equals(whole) === true;
    if (isOriginal && notes?.decoded === undefined) return undefined;
    // A string beside a named schema is decoded content, whatever it looks like, unless it is the original.
    const mayBeEncoded = !isOriginal && (notes === undefined || notes.form === 'base64');
    const encoded = mayBeEncoded ? await this.#decoders[part].read(whole) : undefined;
    const [id, ...fallbacks] = this.#idsFor(
      part,
      notes?.schemaId ?? (header && (await this.#decoders[part].read(header))?.schemaId),
    );
    if (id === undefined && encoded?.json === undefined) {
      if (part === 'key' && original === undefined && this.#options.keyMessage === undefined) return undefined;
      throw noSubject(this.#topic, part);
    }
    try {
      if (encoded?.json !== undefined) {
        // Reading JSON does not compare it with its schema.
        if (encoded.type === 'JSON') await this.#decoders[part].encode(encoded.schemaId, encoded.json);
        return undefined;
      }
      const shapes = await this.#decoders[part].shapesOf(id ?? 0);
      if (mayBeEncoded && hasSchema(content) && !header && !shapes.has('bytes')) {
        throw new Error(encoded?.error ?? 'its bytes begin with the id of a schema that does not exist');
      }
      let text = isOriginal ? (notes?.decoded ?? '') : this.#jsonOf(given, shapes, source?.json);
      if (source?.json !== undefined) text = restored(text, source.json, notes?.decoded);
      const isSameMessage = (this.#messageFor(part) ?? notes?.message ?? source?.message) === source?.message;
      if (isOriginal && text === source?.json && isSameMessage) return undefined;
      return await this.#write([id ?? 0, ...fallbacks], text, given, source);
    } catch (error) {
      throw new Error(`the ${part} does not fit its schema: ${error instanceof Error ? error.message : String(error)}`);
    }
  }

  /** The schema that wrote a record comes first, if it is a version of the subject. An edit may need the newest one. */
  #idsFor(part: Part, ownId: number | undefined): number[] {
    const ids = this.#ids[part];
    const isAllowed = ownId !== undefined && (ids.length === 0 || ids.includes(ownId));
    return [...new Set([...(isAllowed ? [ownId] : []), ...ids.slice(-1)])];
  }

  #messageFor(part: Part): string | undefined {
    return part === 'key' ? this.#options.keyMessage : this.#options.message;
  }

  async #write(ids: readonly number[], text: string, given: Given, source: DecodedRecord | undefined): Promise<Buffer> {
    const { part, notes, header } = given;
    const named = this.#messageFor(part);
    const example = notes?.original ?? header;
    let failure: unknown;
    for (const id of ids) {
      const isProtobuf = named !== undefined || (await this.#decoders[part].typeOf(id)) === 'PROTOBUF';
      const message = named ?? (isProtobuf ? (notes?.message ?? source?.message) : undefined);
      try {
        return await this.#decoders[part].encode(id, text, example, { message, isAvroJson: this.#options.avroJson });
      } catch (error) {
        failure ??= error;
      }
    }
    throw failure;
  }

  /** The content as JSON. A plain text needs no quotes when the schema speaks of strings; broken JSON is never taken for one. */
  #jsonOf({ content, notes }: Given, shapes: ReadonlySet<ValueShape>, original: string | undefined): string {
    const form = notes?.form ?? (this.#options.isFromJson ? 'string' : 'text');
    const isForBytes = shapes.has('bytes') && !shapes.has('string');
    const isOnlyText = [...shapes].every((shape) => shape === 'string' || shape === 'bytes' || shape === 'null');
    if (isForBytes && (form === 'base64' || (isOnlyText && !isUtf8(content))))
      return JSON.stringify(content.toString('latin1'));
    if (!isUtf8(content)) throw new Error('it is not UTF-8; if it is Latin-1, add --encoding latin1');
    const text = content.toString();
    if (form === 'json' || text === original) return text;
    if (form === 'string' && original?.trimStart().startsWith('"')) return JSON.stringify(text);
    if (form === 'string' && /^(?:NaN|-?Infinity)$/.test(text)) return JSON.stringify(text);
    if (!shapes.has('string') && !shapes.has('bytes')) return text;
    if (form === 'string') {
      const isString = isOnlyText || (original === undefined ? !/^\s*[[{]/.test(text) : isPlainText(text));
      return isString ? JSON.stringify(text) : text;
    }
    const value = isOnlyText ? tryParseJson(text) : undefined;
    const isJson = isOnlyText
      ? typeof value === 'string' || (value === null && shapes.has('null'))
      : !isPlainText(text);
    return isJson ? text : JSON.stringify(isForBytes ? content.toString('latin1') : text);
  }
}

/** True when a line has other decoded content than its bytes. False also when the schema is not known. */
export async function hasEditedContent(decoder: TopicDecoder, topic: string, record: RecordToEncode): Promise<boolean> {
  for (const part of ['key', 'value'] as const) {
    const { original, decoded, form } = record[`${part}Notes`] ?? {};
    const content = record[part];
    // The key or value itself may have been replaced, and that is what the user wants to send.
    const isOriginal =
      form !== 'json' && content !== null && original?.subarray(-content.length).equals(content) === true;
    if (!isOriginal || decoded === undefined) continue;
    const json = (await decoder.forSubject(`${topic}-${part}`).read(original))?.json;
    if (json !== undefined && json !== decoded && restoreUnedited(decoded, json, decoded) !== json) return true;
  }
  return false;
}

function isPlainText(text: string): boolean {
  return !/^\s*[[{"]/.test(text) && tryParseJson(text) === undefined;
}

function restored(text: string, original: string, witness: string | undefined): string {
  const result = restoreUnedited(text, original, witness);
  // The restored text would hide a member that is there twice.
  if (result !== text && result !== original) parseRecordJson(text);
  return result;
}

function noSubject(topic: string, part: Part): Error {
  return new Error(`${topic} has no schema${part === 'key' ? ' for keys' : ''}: there is no subject ${topic}-${part}`);
}
