import { messageOf } from '../../base/errors.ts';
import { SourceFailure } from '../sources/source.ts';
import type { ValueShape } from '../types.ts';
import {
  type EncoderOptions,
  type Given,
  jsonOf,
  refuseTwoEdits,
  restoredText,
  TwoEditsError,
} from './content-text.ts';
import { encodeWithFile } from './file-records.ts';
import { DECODED_FIELD, headerOf, type RecordToEncode, remarkOnChangedBytes, remarkOnReaders } from './line-remarks.ts';
import type { DecodedRecord, RecordDecoder } from './record-decoder.ts';
import { hasSchema, type Part, withSchemaHeader } from './schema-marks.ts';

/**
 * The writer schema of a key or value, resolved in this cluster. The id in an input line may be from another cluster or
 * context.
 */
interface Origin {
  /** The decoder for the target context. */
  readonly decoder: RecordDecoder;
  /** Undefined when that context lacks the schema. */
  readonly schemaId: number | undefined;
  /** The bytes before the edit, with the id or GUID that their schema has for this decoder; undefined when the cluster lacks the schema. */
  readonly original: Buffer | undefined;
  /** The bytes that supply what JSON lacks: union branches, the Protobuf message type, unknown fields. */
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
    const idsOf = async (part: Part, subject = `${topic}-${part}`) =>
      usesRegistry(part, options) ? decoder.idsOf(subject) : [];
    const ids = { value: await idsOf('value', schema), key: await idsOf('key') };
    if (ids.value.length === 0 && schema !== undefined) {
      const advice = /\.(?:avsc|avro|proto|json|schema|txt)$|[/\\]/i.test(schema)
        ? `; register the file with ottla schemas create ${topic}-value ${schema}, or use --schema-file for records without a schema id`
        : '';
      throw new Error(`there is no schema with the subject or id ${JSON.stringify(schema)}${advice}`);
    }
    if (!isFromJson) {
      if (ids.value.length === 0 && usesRegistry('value', options)) throw noSubject(topic, 'value');
      if (ids.key.length === 0 && usesRegistry('key', options) && options.keyMessage !== undefined)
        throw noSubject(topic, 'key');
    }
    return new TopicEncoder(decoder, topic, options, ids);
  }

  /** The shapes that the newest schema states for a value. */
  async valueShapes(): Promise<ReadonlySet<ValueShape>> {
    if (!usesRegistry('value', this.#options)) return this.#options.files?.value?.shapes ?? new Set(['bytes']);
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
      const file = this.#options.files?.[part];
      if (file !== undefined) result = { ...result, [part]: encodeWithFile(file, given, this.#options) };
      if (!usesRegistry(part, this.#options)) continue;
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
    const schema = await own.withGuid(notes.guid, notes.schemaId);
    if (schema === undefined) return { decoder: own, schemaId: undefined, original: undefined, example: undefined };
    const home = own.inContextOf(schema.subject);
    const decoder = this.#ids[part].length === 0 ? home : own;
    const original = notes.original && decoder.renamed(notes.original, schema);
    const example = original ?? (header && decoder.renamed(header, schema));
    return { decoder, schemaId: decoder === home ? schema.id : undefined, original, example };
  }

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

  /** Returns the payload with its schema id prefix; undefined when the content is sent unchanged. */
  async #encodePart(given: Given, origin: Origin): Promise<Buffer | undefined> {
    const { part, content, notes, header } = given;
    const { decoder, original } = origin;
    const whole = wholeOf(given);
    const source = original && (await decoder.read(original));
    const isOriginal = notes?.form !== 'json' && notes?.original?.equals(whole) === true;
    // The original bytes can be reused only when their schema has an id in the target context.
    const canStay = isOriginal && (notes?.guid === undefined || origin.schemaId !== undefined);
    const decoded = notes?.decoded ?? source?.json;
    if (canStay && notes?.decoded === undefined) return original?.equals(whole) ? undefined : original;
    if (isOriginal && decoded === undefined) {
      throw new Error(`the schema of the ${part} is not in this cluster, and the line has no "${DECODED_FIELD[part]}"`);
    }
    // A string in a line that names its schema is decoded content, whatever it looks like, unless it is the original.
    const mayBeEncoded = !isOriginal && (notes === undefined || notes.form === 'base64');
    const encoded = mayBeEncoded ? await decoder.read(whole) : undefined;
    const [id, ...fallbacks] = await this.#idsFor(part, origin.schemaId);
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
      let text = isOriginal ? (decoded ?? '') : jsonOf(given, shapes, source?.json ?? decoded, this.#options);
      if (!isOriginal) refuseTwoEdits(part, text, decoded, source?.json);
      if (source?.json !== undefined) text = restoredText(text, source.json, notes?.decoded, this.#options);
      const isSameMessage = (this.#messageFor(part) ?? notes?.message ?? source?.message) === source?.message;
      if (canStay && text === source?.json && isSameMessage) return original?.equals(whole) ? undefined : original;
      return await this.#write([id ?? 0, ...fallbacks], text, given, origin, source);
    } catch (error) {
      if (error instanceof TwoEditsError || error instanceof SourceFailure) throw error;
      throw new Error(`the ${part} does not fit its schema: ${messageOf(error)}`);
    }
  }

  /** The schema that wrote a record comes first, if it is a version of the subject. An edit may need the newest one. */
  async #idsFor(part: Part, ownId: number | undefined): Promise<number[]> {
    const ids = this.#ids[part];
    const subject = (part === 'value' ? this.#options.schema : undefined) ?? `${this.#topic}-${part}`;
    const isAllowed =
      ownId !== undefined &&
      (ids.length === 0 || ids.includes(ownId) || (await this.#readers.isVersionOf(subject, ownId)));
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
}

function usesRegistry(part: Part, { files, hasOnlyFiles }: EncoderOptions): boolean {
  return hasOnlyFiles !== true && files?.[part] === undefined;
}

function wholeOf({ header, content }: Given): Buffer {
  return header ? Buffer.concat([header, content]) : content;
}

function noSubject(topic: string, part: Part): Error {
  return new Error(`${topic} has no schema${part === 'key' ? ' for keys' : ''}: there is no subject ${topic}-${part}`);
}
