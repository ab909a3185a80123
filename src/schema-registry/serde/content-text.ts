/** Converts a key or value of `ottla produce` to JSON text, whatever the source of its schema. */

import { isUtf8 } from 'node:buffer';
import type { EncodingInfo } from '../../client/record-json.ts';
import { parseRecordJson, tryParseJson } from '../formats/json-text.ts';
import { restoreUnedited } from '../formats/restore.ts';
import type { FileSchema } from '../sources/source.ts';
import type { ValueShape } from '../types.ts';
import { DECODED_FIELD, isEdited, type WarningHandler } from './line-warnings.ts';
import type { KeyOrValue } from './wire-format.ts';

export interface EncoderOptions {
  /** The subject or id of the schema for the values; the topic's own subject by default. */
  readonly schema?: string | undefined;
  /** The names of the Protobuf messages. */
  readonly message?: string | undefined;
  readonly keyMessage?: string | undefined;
  /** True when all text is in the JSON encoding of Avro's specification. */
  readonly avroJson?: boolean | undefined;
  /**
   * True when the input is JSON lines, one record each. Their keys and values are strings, and a line can name its own
   * schemas.
   */
  readonly isFromJson?: boolean | undefined;
  /** False to send numbers as written, even if a tool such as jq seems to have rounded them. */
  readonly restoreNumbers?: boolean | undefined;
  /** Schemas from local files. A key or value that has one gets no schema id prefix, and needs no registry. */
  readonly files?: { readonly [part in KeyOrValue]?: FileSchema | undefined } | undefined;
  /** True when a key or value without a schema file is sent unencoded. */
  readonly hasOnlyFiles?: boolean | undefined;
  readonly onWarning?: WarningHandler | undefined;
}

/** A key or value before it is encoded. */
export interface EncoderInput {
  readonly part: KeyOrValue;
  readonly content: Buffer;
  /** The schema, original bytes and decoded content that a JSON input line gives for it. */
  readonly encodingInfo: EncodingInfo | undefined;
  /** The header that names its schema. */
  readonly header: Buffer | undefined;
}

/** Restores the number precision and key order that an editing tool such as jq has lost. */
export function restorePrecision(
  text: string,
  original: string,
  roundTripped: string | undefined,
  { restoreNumbers, onWarning }: EncoderOptions,
): string {
  const onNumberRestored = (written: string, restored: string): void => {
    const guess = `${written.slice(0, 100)} is taken for a rounded ${restored.slice(0, 100)}`;
    onWarning?.(
      'number',
      `${guess}. Such numbers are restored, here and in later lines; --no-restore-numbers sends them as they are written`,
    );
  };
  const result = restoreUnedited(text, original, { roundTripped, restoreNumbers, onNumberRestored });
  // Restoring would hide a duplicate key, so check for one.
  if (result !== text && result !== original) parseRecordJson(text);
  return result;
}

/**
 * The content as JSON. Plain text needs no quotes when the schema allows strings; malformed JSON is never treated as a
 * string.
 */
export function inputToJson(
  { content, encodingInfo }: EncoderInput,
  shapes: ReadonlySet<ValueShape>,
  original: string | undefined,
  options: EncoderOptions,
): string {
  const form = encodingInfo?.form ?? (options.isFromJson ? 'string' : 'text');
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
  const isJson = isOnlyText ? typeof value === 'string' || (value === null && shapes.has('null')) : !isPlainText(text);
  return isJson ? text : JSON.stringify(isForBytes ? content.toString('latin1') : text);
}

export class ConflictingEditsError extends Error {}

/**
 * Throws when an input line has different edits in `value` and `decodedValue` (or the key's fields). Only `text` would
 * be sent.
 */
export function rejectConflictingEdits(
  part: KeyOrValue,
  text: string,
  decoded: string | undefined,
  original: string | undefined,
): void {
  if (decoded === undefined || original === undefined || !isEdited(decoded, original) || !isEdited(text, decoded))
    return;
  throw new ConflictingEditsError(
    `both "${part}" and "${DECODED_FIELD[part]}" were changed, and they differ; edit only one of them`,
  );
}

function isPlainText(text: string): boolean {
  return !/^\s*[[{"]/.test(text) && tryParseJson(text) === undefined;
}
