import { messageOf } from '../../common/base/errors.ts';
import { hintedError, hintText } from '../../common/base/text/hint.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import { SchemaSourceError } from '../sources/source.ts';
import type { ValueShape } from '../types.ts';
import {
  ConflictingEditsError,
  type EncoderInput,
  type EncoderOptions,
  inputToJson,
  rejectConflictingEdits,
  restorePrecision,
} from './content-text.ts';
import { encodeWithSchemaFile } from './file-records.ts';
import {
  DECODED_FIELD,
  type RecordToEncode,
  schemaIdHeaderOf,
  warnAboutChangedBytes,
  warnIfSchemaIdDiffers,
} from './line-warnings.ts';
import type { RecordDecoder, SchemaDecodeResult } from './record-decoder.ts';
import { hasSchema, type KeyOrValue, withSchemaHeader } from './wire-format.ts';

/**
 * The writer schema of a key or value, resolved in this cluster. The id in an input line may be from another cluster or
 * context.
 */
interface WriterSchemaInfo {
  /** The decoder for the target context. */
  readonly decoder: RecordDecoder;
  /** Undefined when that context lacks the schema. */
  readonly schemaId: number | undefined;
  /** The bytes before the edit, with the id or GUID that their schema has for this decoder; undefined when the cluster lacks the schema. */
  readonly original: Buffer | undefined;
  /** The bytes that supply what JSON lacks: union branches, the Protobuf message type, unknown fields. */
  readonly template: Buffer | undefined;
}

/**
 * Encodes the keys and values of one topic as Confluent's serializers do. An input line may be edited output of a
 * consumer; it then also carries the original bytes and their schema.
 */
export class TopicEncoder {
  /** The subjects of keys and values may be in different contexts. */
  readonly #decoders: Readonly<Record<KeyOrValue, RecordDecoder>>;
  readonly #consumerDecoder: RecordDecoder;
  readonly #topic: string;
  readonly #options: EncoderOptions;
  /** The schema ids of each subject's versions, the newest last; empty when there is no subject. */
  readonly #ids: Readonly<Record<KeyOrValue, readonly number[]>>;

  private constructor(
    decoder: RecordDecoder,
    topic: string,
    options: EncoderOptions,
    ids: Record<KeyOrValue, number[]>,
  ) {
    this.#decoders = {
      key: decoder.forSubject(`${topic}-key`),
      value: decoder.forSubject(options.schema ?? `${topic}-value`),
    };
    this.#consumerDecoder = decoder;
    this.#topic = topic;
    this.#options = options;
    this.#ids = ids;
  }

  /** Finds the schemas of a topic. Throws Error when there are none, or when they lack a named message. */
  static async create(decoder: RecordDecoder, topic: string, options: EncoderOptions = {}): Promise<TopicEncoder> {
    const { schema, isFromJson } = options;
    const idsOf = async (part: KeyOrValue, subject = `${topic}-${part}`) =>
      usesRegistry(part, options) ? decoder.idsOf(subject) : [];
    const ids = { value: await idsOf('value', schema), key: await idsOf('key') };
    if (ids.value.length === 0 && schema !== undefined) {
      const hint = /\.(?:avsc|avro|proto|json|schema|txt)$|[/\\]/i.test(schema)
        ? hintText`; use --schema-file for records without a schema id, or register the file with: [[${suggestedCommand('ottla schemas create', [`${topic}-value`, String(schema)])}]]`
        : '';
      throw hintedError(Error, hintText`there is no schema with the subject or id ${JSON.stringify(schema)}${hint}`);
    }
    if (!isFromJson) {
      if (ids.value.length === 0 && usesRegistry('value', options)) throw noSubject(topic, 'value');
      if (ids.key.length === 0 && usesRegistry('key', options) && options.keyMessage !== undefined)
        throw noSubject(topic, 'key');
    }
    return new TopicEncoder(decoder, topic, options, ids);
  }

  /** The top-level JSON types that the latest value schema allows. */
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
      const encodingInfo = record[`${part}EncodingInfo`];
      const header = schemaIdHeaderOf(record, part);
      // A payload can be the JSON `null`, which a line cannot tell from a missing value.
      const isNull = record[part] === null && encodingInfo?.decoded === 'null' && encodingInfo.original !== undefined;
      const content = isNull ? Buffer.from('null') : record[part];
      if (content === null) continue;
      const input = { part, content, encodingInfo, header };
      const file = this.#options.files?.[part];
      if (file !== undefined) result = { ...result, [part]: encodeWithSchemaFile(file, input, this.#options) };
      if (!usesRegistry(part, this.#options)) continue;
      const writer = await this.#resolveWriterSchema(input);
      const encodedBytes = await this.#encodePart(input, writer);
      await this.#reportWarnings(input, writer, encodedBytes);
      if (!encodedBytes) continue;
      if (header === undefined) result = { ...result, [part]: encodedBytes };
      else {
        const { headerValue, payload } = writer.decoder.splitHeader(encodedBytes, header);
        result = { ...result, [part]: payload, headers: withSchemaHeader(result.headers, part, headerValue) };
      }
    }
    return result;
  }

  async #resolveWriterSchema({ part, encodingInfo, header }: EncoderInput): Promise<WriterSchemaInfo> {
    const partDecoder = this.#decoders[part];
    if (encodingInfo?.guid === undefined) {
      const schemaId = encodingInfo?.schemaId ?? (header && (await partDecoder.schemaOf(header))?.id);
      return {
        decoder: partDecoder,
        schemaId,
        original: encodingInfo?.original,
        template: encodingInfo?.original ?? header,
      };
    }
    const schema = await partDecoder.findByGuid(encodingInfo.guid, encodingInfo.schemaId);
    if (schema === undefined)
      return { decoder: partDecoder, schemaId: undefined, original: undefined, template: undefined };
    const schemaDecoder = partDecoder.inContextOf(schema.subject);
    const decoder = this.#ids[part].length === 0 ? schemaDecoder : partDecoder;
    const original = encodingInfo.original && decoder.withLocalSchemaId(encodingInfo.original, schema);
    const template = original ?? (header && decoder.withLocalSchemaId(header, schema));
    return { decoder, schemaId: decoder === schemaDecoder ? schema.id : undefined, original, template };
  }

  async #reportWarnings(
    input: EncoderInput,
    writer: WriterSchemaInfo,
    encodedBytes: Buffer | undefined,
  ): Promise<void> {
    const { part, encodingInfo } = input;
    const warn = this.#options.onWarning;
    if (warn === undefined || (encodedBytes === undefined && encodingInfo?.guid === undefined)) return;
    const bytes = encodedBytes ?? framedBytesOf(input);
    if (encodingInfo?.original && encodedBytes === undefined && !bytes.equals(encodingInfo.original)) {
      warnAboutChangedBytes(part, warn);
      return;
    }
    if (encodingInfo?.original && writer.original === undefined) {
      const loss = 'numbers that a program rounded, and unknown fields, are not restored';
      warn(
        `foreign ${part}`,
        `the schema of its ${part} is not in this cluster, so the decoded content is encoded anew: ${loss}`,
      );
    }
    const usedSchema = encodedBytes && (await writer.decoder.schemaOf(encodedBytes));
    const intended = usedSchema ? { schemaId: usedSchema.id, guid: usedSchema.guid } : (encodingInfo ?? {});
    await warnIfSchemaIdDiffers(this.#consumerDecoder, { topic: this.#topic, part }, bytes, intended, warn);
  }

  /** Returns the payload with its schema id prefix; undefined when the content is sent unchanged. */
  async #encodePart(input: EncoderInput, writer: WriterSchemaInfo): Promise<Buffer | undefined> {
    const { part, content, encodingInfo, header } = input;
    const { decoder, original } = writer;
    const framed = framedBytesOf(input);
    const source = original && (await decoder.read(original));
    const isOriginal = encodingInfo?.form !== 'json' && encodingInfo?.original?.equals(framed) === true;
    // The original bytes can be reused only when their schema has an id in the target context.
    const canReuseBytes = isOriginal && (encodingInfo?.guid === undefined || writer.schemaId !== undefined);
    const decoded = encodingInfo?.decoded ?? source?.json;
    if (canReuseBytes && encodingInfo?.decoded === undefined) return original?.equals(framed) ? undefined : original;
    if (isOriginal && decoded === undefined) {
      throw new Error(`the schema of the ${part} is not in this cluster, and the line has no "${DECODED_FIELD[part]}"`);
    }
    // A string in a line that names its schema is decoded content, whatever it looks like, unless it is the original.
    const mayBeEncoded = !isOriginal && (encodingInfo === undefined || encodingInfo.form === 'base64');
    const encoded = mayBeEncoded ? await decoder.read(framed) : undefined;
    const [id, ...fallbacks] = await this.#idsFor(part, writer.schemaId);
    if (id === undefined && encoded?.json === undefined) {
      if (part === 'key' && encodingInfo?.original === undefined && this.#options.keyMessage === undefined)
        return undefined;
      throw noSubject(this.#topic, part);
    }
    try {
      if (encoded?.json !== undefined) {
        rejectConflictingEdits(part, encoded.json, decoded, source?.json);
        // Reading JSON does not compare it with its schema.
        if (encoded.type === 'JSON') await decoder.encode(encoded.schemaId, encoded.json);
        return undefined;
      }
      const shapes = await decoder.shapesOf(id ?? 0);
      if (mayBeEncoded && hasSchema(content) && !header && !shapes.has('bytes')) {
        throw new Error(encoded?.error ?? 'its bytes begin with the id of a schema that does not exist');
      }
      let text = isOriginal ? (decoded ?? '') : inputToJson(input, shapes, source?.json ?? decoded, this.#options);
      if (!isOriginal) rejectConflictingEdits(part, text, decoded, source?.json);
      if (source?.json !== undefined) text = restorePrecision(text, source.json, encodingInfo?.decoded, this.#options);
      const isSameMessage = (this.#messageFor(part) ?? encodingInfo?.message ?? source?.message) === source?.message;
      if (canReuseBytes && text === source?.json && isSameMessage)
        return original?.equals(framed) ? undefined : original;
      return await this.#write([id ?? 0, ...fallbacks], text, input, writer, source);
    } catch (error) {
      if (error instanceof ConflictingEditsError || error instanceof SchemaSourceError) throw error;
      throw new Error(`the ${part} does not fit its schema: ${messageOf(error)}`);
    }
  }

  /** The schema that wrote a record comes first, if it is a version of the subject. An edit may need the newest one. */
  async #idsFor(part: KeyOrValue, writerSchemaId: number | undefined): Promise<number[]> {
    const ids = this.#ids[part];
    const subject = (part === 'value' ? this.#options.schema : undefined) ?? `${this.#topic}-${part}`;
    const isAllowed =
      writerSchemaId !== undefined &&
      (ids.length === 0 ||
        ids.includes(writerSchemaId) ||
        (await this.#consumerDecoder.isVersionOf(subject, writerSchemaId)));
    return [...new Set([...(isAllowed ? [writerSchemaId] : []), ...ids.slice(-1)])];
  }

  #messageFor(part: KeyOrValue): string | undefined {
    return part === 'key' ? this.#options.keyMessage : this.#options.message;
  }

  async #write(
    ids: readonly number[],
    text: string,
    { part, encodingInfo }: EncoderInput,
    { decoder, template }: WriterSchemaInfo,
    source: SchemaDecodeResult | undefined,
  ): Promise<Buffer> {
    const messageName = this.#messageFor(part);
    let failure: unknown;
    for (const id of ids) {
      const isProtobuf = messageName !== undefined || (await decoder.typeOf(id)) === 'PROTOBUF';
      const message = messageName ?? (isProtobuf ? (encodingInfo?.message ?? source?.message) : undefined);
      try {
        return await decoder.encode(id, text, template, { message, isAvroJson: this.#options.avroJson });
      } catch (error) {
        failure ??= error;
      }
    }
    throw failure;
  }
}

function usesRegistry(part: KeyOrValue, { files, hasOnlyFiles }: EncoderOptions): boolean {
  return hasOnlyFiles !== true && files?.[part] === undefined;
}

function framedBytesOf({ header, content }: EncoderInput): Buffer {
  return header ? Buffer.concat([header, content]) : content;
}

function noSubject(topic: string, part: KeyOrValue): Error {
  return new Error(`${topic} has no schema${part === 'key' ? ' for keys' : ''}: there is no subject ${topic}-${part}`);
}
