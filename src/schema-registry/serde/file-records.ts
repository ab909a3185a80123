/** Decodes and encodes keys and values with a schema from a local file. They need no schema id prefix. */

import { attempt, messageOf } from '../../common/base/errors.ts';
import { tryParseJson } from '../formats/json-text.ts';
import type { FileSchema } from '../sources/source.ts';
import {
  ConflictingEditsError,
  type EncoderInput,
  type EncoderOptions,
  inputToJson,
  rejectConflictingEdits,
  restorePrecision,
} from './content-text.ts';
import { schemaPrefixLength } from './wire-format.ts';

export interface FileDecodeResult {
  readonly json: string;
  /** The length of the schema id prefix before the payload; usually 0. */
  readonly prefixBytes: number;
}

/** If decoding fails, retries after skipping a schema id prefix. Throws Error when both fail. */
export function decodeWithSchemaFile(
  schema: FileSchema,
  bytes: Buffer,
  onUnknownFields?: () => void,
): FileDecodeResult {
  try {
    return { json: schema.toJson(bytes, onUnknownFields), prefixBytes: 0 };
  } catch (error) {
    const idBytes = schemaPrefixLength(bytes);
    // Registries count ids from 1.
    if (idBytes === undefined || bytes.readInt32BE(1) === 0) throw error;
    try {
      const prefixBytes = idBytes + schema.messageIndexesLength(bytes.subarray(idBytes));
      return { json: schema.toJson(bytes.subarray(prefixBytes), onUnknownFields), prefixBytes };
    } catch (retryError) {
      throw new Error(
        `${messageOf(error)}. It begins like a registry's prefix, and the rest does not fit either: ${messageOf(retryError)}`,
      );
    }
  }
}

/**
 * Encodes a key or value. An unedited one keeps its exact original bytes. Throws Error when it does not match the
 * schema.
 */
export function encodeWithSchemaFile(schema: FileSchema, input: EncoderInput, options: EncoderOptions): Buffer {
  try {
    return encode(schema, input, options);
  } catch (error) {
    if (error instanceof ConflictingEditsError) throw error;
    throw new Error(
      `the ${input.part} does not fit ${schema.message ?? 'the schema'} of ${schema.path}: ${messageOf(error)}`,
    );
  }
}

function encode(schema: FileSchema, input: EncoderInput, options: EncoderOptions): Buffer {
  const { part, content, encodingInfo, header } = input;
  const hasHeader = header !== undefined && encodingInfo?.original?.subarray(0, header.length).equals(header) === true;
  const original = hasHeader ? encodingInfo?.original?.subarray(header.length) : encodingInfo?.original;
  const source = original && attempt(() => decodeWithSchemaFile(schema, original));
  const isOriginal = encodingInfo?.form !== 'json' && original?.equals(content) === true;
  const decoded = encodingInfo?.decoded ?? source?.json;
  if (!isOriginal && isEncoded(schema, input, options)) {
    rejectConflictingEdits(part, decodeWithSchemaFile(schema, content).json, decoded, source?.json);
    return content;
  }
  if (isOriginal && decoded === undefined) decodeWithSchemaFile(schema, content);
  let text = isOriginal ? (decoded ?? '') : inputToJson(input, schema.shapes, source?.json ?? decoded, options);
  if (!isOriginal) rejectConflictingEdits(part, text, decoded, source?.json);
  if (original === undefined || source === undefined) return schema.fromJson(text, undefined, options.avroJson);
  text = restorePrecision(text, source.json, encodingInfo?.decoded, options);
  if (text === source.json) return original;
  const payload = schema.fromJson(text, original.subarray(source.prefixBytes), options.avroJson);
  return Buffer.concat([original.subarray(0, source.prefixBytes), payload]);
}

/** True when a line of JSON has the payload itself. `ottla consume --raw` writes it in base64, or as a string if it is UTF-8. */
function isEncoded(
  schema: FileSchema,
  { content, encodingInfo }: EncoderInput,
  { isFromJson }: EncoderOptions,
): boolean {
  if (isFromJson !== true || encodingInfo?.form === 'json') return false;
  const isDecodable = (): boolean => attempt(() => decodeWithSchemaFile(schema, content)) !== undefined;
  if (encodingInfo?.form === 'base64') return !schema.shapes.has('bytes') || isDecodable();
  const isText = schema.shapes.has('string') || schema.shapes.has('bytes');
  // Hand-written text has no control characters, and nearly every binary payload has some.
  const isBinary = content.length === 0 || content.some((byte) => byte < 0x20);
  return (
    encodingInfo === undefined && !isText && isBinary && tryParseJson(content.toString()) === undefined && isDecodable()
  );
}
