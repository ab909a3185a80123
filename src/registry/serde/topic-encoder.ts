import { isUtf8 } from 'node:buffer';
import { messageOf } from '../../base/errors.ts';
import type { PartNotes } from '../../client/record-json.ts';
import { parseRecordJson, tryParseJson } from '../formats/json-text.ts';
import { restoreUnedited } from '../formats/restore.ts';
import type { ValueShape } from '../types.ts';
import {
  DECODED_FIELD,
  headerOf,
  isEdited,
  type OnRemark,
  type RecordToEncode,
  remarkOnChangedBytes,
  remarkOnReaders,
} from './line-remarks.ts';
import type { DecodedRecord, RecordDecoder } from './record-decoder.ts';
import { hasSchema, type Part, withSchemaHeader } from './schema-marks.ts';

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
  /** False when numbers that look rounded stay as the line has them. */
  readonly restoreNumbers?: boolean | undefined;
  readonly onRemark?: OnRemark | undefined;
}

/** A key or value before it is encoded. */
interface Given {
  readonly part: Part;
  readonly content: Buffer;
  readonly notes: PartNotes | undefined;
  /** The header that names its schema. */
  readonly header: Buffer | undefined;
}

/** The schema that wrote a key or value, in the terms of this cluster. The id in a line may be that of another cluster or context. */
interface Origin {
  /** The decoder for the context that is written in. */
  readonly decoder: RecordDecoder;
  /** Undefined when that context lacks the schema. */
  readonly schemaId: number | undefined;
  /** The bytes before the edit, with the id or GUID that their schema has for this decoder; undefined when the cluster lacks the schema. */
  readonly original: Buffer | undefined;
  /** The bytes that supply the facts that JSON lacks: the types of unions, the Protobuf message, unknown fields. */
  readonly example: Buffer | undefined;
}

/** Encodes the keys and values of one topic as serializers do. */
export class TopicEncoder {
  /** The subjects of keys and values may be in different contexts. */
  readonly #decoders: Readonly<Record<Part, RecordDecoder>>;
  readonly #readers: RecordDecoder;
  readonly #topic: string;
  readonly #options: EncoderOptions;
  /** The versions of the schemas to write with, the newest last; empty when there is no subject. */
  readonly #ids: Readonly<Record<Part, readonly number[]>>;

  private constructor(decoder: RecordDecoder, topic: string, options: EncoderOptions, ids: Record<Part, number[]>) {
    this.#decoders = {
      key: decoder.forSubject(`${topic}-key`),
      value: decoder.forSubject(options.schema ?? `${topic}-value`),
    };
    this.#readers = decoder;
    this.#topic = topic;
    this.#options = options;
    this.#ids = ids;
  }

  /** Finds the schemas of a topic. Throws Error when there are none, or when they lack a named message. */
  static async create(decoder: RecordDecoder, topic: string, options: EncoderOptions = {}): Promise<TopicEncoder> {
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
      const header = headerOf(record, part);
      // A payload can be the JSON `null`, which a line cannot tell from a missing value.
      const isNull = record[part] === null && notes?.decoded === 'null' && notes.original !== undefined;
      const content = isNull ? Buffer.from('null') : record[part];
      if (content === null) continue;
      const given = { part, content, notes, header };
      const origin = await this.#originOf(given);
      const named = await this.#encodePart(given, origin);
      await this.#remarkOn(given, origin, named);
      if (!named) continue;
      if (header === undefined) result = { ...result, [part]: named };
      else {
        const { name, payload } = origin.decoder.apart(named, header);
        result = { ...result, [part]: payload, headers: withSchemaHeader(result.headers, part, name) };
      }
    }
    return result;
  }

  async #originOf({ part, notes, header }: Given): Promise<Origin> {
    const own = this.#decoders[part];
    if (notes?.guid === undefined) {
      const schemaId = notes?.schemaId ?? (header && (await own.schemaOf(header))?.id);
      return { decoder: own, schemaId, original: notes?.original, example: notes?.original ?? header };
    }
    const schema = await own.withGuid(notes.guid);
    if (schema === undefined) return { decoder: own, schemaId: undefined, original: undefined, example: undefined };
    const home = own.inContextOf(schema.subject);
    const decoder = this.#ids[part].length === 0 ? home : own;
    const original = notes.original && decoder.renamed(notes.original, schema);
    const example = original ?? (header && decoder.renamed(header, schema));
    return { decoder, schemaId: decoder === home ? schema.id : undefined, original, example };
  }

  /** `named` is the result of encoding. */
  async #remarkOn(given: Given, origin: Origin, named: Buffer | undefined): Promise<void> {
    const { part, notes } = given;
    const remark = this.#options.onRemark;
    if (remark === undefined || (named === undefined && notes?.guid === undefined)) return;
    const bytes = named ?? wholeOf(given);
    if (notes?.original && named === undefined && !bytes.equals(notes.original)) {
      remarkOnChangedBytes(part, remark);
      return;
    }
    if (notes?.original && origin.original === undefined) {
      const loss = 'numbers that a program rounded, and unknown fields, are not restored';
      remark(
        `foreign ${part}`,
        `the schema of its ${part} is not in this cluster, so the decoded content is encoded anew: ${loss}`,
      );
    }
    const written = named && (await origin.decoder.schemaOf(named));
    const meant = written ? { schemaId: written.id, guid: written.guid } : (notes ?? {});
    await remarkOnReaders(this.#readers, { topic: this.#topic, part }, bytes, meant, remark);
  }

  /** Returns the payload with the name of its schema in front; undefined when the content stays as it is. */
  async #encodePart(given: Given, origin: Origin): Promise<Buffer | undefined> {
    const { part, content, notes, header } = given;
    const { decoder, original } = origin;
    const whole = wholeOf(given);
    const source = original && (await decoder.read(original));
    const isOriginal = notes?.form !== 'json' && notes?.original?.equals(whole) === true;
    // Bytes can stay only when their id can name their schema here.
    const canStay = isOriginal && (notes?.guid === undefined || origin.schemaId !== undefined);
    const decoded = notes?.decoded ?? source?.json;
    if (canStay && notes?.decoded === undefined) return original?.equals(whole) ? undefined : original;
    if (isOriginal && decoded === undefined) {
      throw new Error(`the schema of the ${part} is not in this cluster, and the line has no "${DECODED_FIELD[part]}"`);
    }
    // A string beside a named schema is decoded content, whatever it looks like, unless it is the original.
    const mayBeEncoded = !isOriginal && (notes === undefined || notes.form === 'base64');
    const encoded = mayBeEncoded ? await decoder.read(whole) : undefined;
    const [id, ...fallbacks] = this.#idsFor(part, origin.schemaId);
    if (id === undefined && encoded?.json === undefined) {
      if (part === 'key' && notes?.original === undefined && this.#options.keyMessage === undefined) return undefined;
      throw noSubject(this.#topic, part);
    }
    try {
      if (encoded?.json !== undefined) {
        refuseTwoEdits(part, encoded.json, decoded, source?.json);
        // Reading JSON does not compare it with its schema.
        if (encoded.type === 'JSON') await decoder.encode(encoded.schemaId, encoded.json);
        return undefined;
      }
      const shapes = await decoder.shapesOf(id ?? 0);
      if (mayBeEncoded && hasSchema(content) && !header && !shapes.has('bytes')) {
        throw new Error(encoded?.error ?? 'its bytes begin with the id of a schema that does not exist');
      }
      let text = isOriginal ? (decoded ?? '') : this.#jsonOf(given, shapes, source?.json ?? decoded);
      if (!isOriginal) refuseTwoEdits(part, text, decoded, source?.json);
      if (source?.json !== undefined) text = this.#restored(text, source.json, notes?.decoded);
      const isSameMessage = (this.#messageFor(part) ?? notes?.message ?? source?.message) === source?.message;
      if (canStay && text === source?.json && isSameMessage) return original?.equals(whole) ? undefined : original;
      return await this.#write([id ?? 0, ...fallbacks], text, given, origin, source);
    } catch (error) {
      if (error instanceof TwoEditsError) throw error;
      throw new Error(`the ${part} does not fit its schema: ${messageOf(error)}`);
    }
  }

  #restored(text: string, original: string, witness: string | undefined): string {
    const { restoreNumbers, onRemark } = this.#options;
    const onNewValue = (written: string, restored: string): void => {
      const guess = `${written.slice(0, 100)} is taken for a rounded ${restored.slice(0, 100)}`;
      onRemark?.(
        'number',
        `${guess}. Such numbers are restored, here and in later lines; --no-restore-numbers sends them as they are written`,
      );
    };
    const result = restoreUnedited(text, original, { witness, restoreNumbers, onNewValue });
    // The restored text would hide a member that is there twice.
    if (result !== text && result !== original) parseRecordJson(text);
    return result;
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

  async #write(
    ids: readonly number[],
    text: string,
    { part, notes }: Given,
    { decoder, example }: Origin,
    source: DecodedRecord | undefined,
  ): Promise<Buffer> {
    const named = this.#messageFor(part);
    let failure: unknown;
    for (const id of ids) {
      const isProtobuf = named !== undefined || (await decoder.typeOf(id)) === 'PROTOBUF';
      const message = named ?? (isProtobuf ? (notes?.message ?? source?.message) : undefined);
      try {
        return await decoder.encode(id, text, example, { message, isAvroJson: this.#options.avroJson });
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

function wholeOf({ header, content }: Given): Buffer {
  return header ? Buffer.concat([header, content]) : content;
}

class TwoEditsError extends Error {}

/** Only `text` would be sent, so an edit of the decoded content that it lacks would be lost. */
function refuseTwoEdits(part: Part, text: string, decoded: string | undefined, original: string | undefined): void {
  if (decoded === undefined || original === undefined || !isEdited(decoded, original) || !isEdited(text, decoded))
    return;
  throw new TwoEditsError(
    `both "${part}" and "${DECODED_FIELD[part]}" were changed, and they differ; edit only one of them`,
  );
}

function isPlainText(text: string): boolean {
  return !/^\s*[[{"]/.test(text) && tryParseJson(text) === undefined;
}

function noSubject(topic: string, part: Part): Error {
  return new Error(`${topic} has no schema${part === 'key' ? ' for keys' : ''}: there is no subject ${topic}-${part}`);
}
