/** Warns when consumers of a record would not see the content that its JSON input line shows. */

import type { ClientRecordHeader, EncodingInfo } from '../../client/record-json.ts';
import { restoreUnedited } from '../formats/restore.ts';
import type { RecordDecoder } from './record-decoder.ts';
import { hasSchema, type KeyOrValue, schemaHeaderIn } from './wire-format.ts';

/** Receives a warning about an input line. `kind` is the key for deduplicating warnings. */
export type WarningHandler = (kind: string, text: string) => void;

export interface RecordToEncode {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly ClientRecordHeader[];
  /**
   * The schema, original bytes and decoded content that the JSON input line gives for the key; likewise for the value.
   */
  readonly keyEncodingInfo?: EncodingInfo | undefined;
  readonly valueEncodingInfo?: EncodingInfo | undefined;
}

/** The schemas of the cluster; `none` without a topic `_schemas`, and `hidden` when the user may not read it. */
export type KnownSchemas = RecordDecoder | 'none' | 'hidden';

export const DECODED_FIELD = { key: 'decodedKey', value: 'decodedValue' } as const;

export function schemaIdHeaderOf({ headers }: RecordToEncode, part: KeyOrValue): Buffer | undefined {
  return schemaHeaderIn(headers, part);
}

/** True when two JSON texts differ in more than the rounding and key order that a tool such as jq may change. */
export function isEdited(text: string, original: string): boolean {
  return restoreUnedited(text, original, { roundTripped: text }) !== original;
}

export function warnAboutChangedBytes(part: KeyOrValue, warn: WarningHandler): void {
  const hint = `to change the content, edit "${DECODED_FIELD[part]}" and use --schema`;
  warn(`bytes ${part}`, `the bytes of its ${part} were changed, and may not fit their schema; ${hint}`);
}

/**
 * Warns, and returns true, when the topic's consumers would resolve the id to another schema or to none. Ids are local
 * to a cluster and a context.
 */
export async function warnIfSchemaIdDiffers(
  decoder: RecordDecoder | 'none',
  { topic, part }: { readonly topic: string; readonly part: KeyOrValue },
  bytes: Buffer,
  intended: Pick<EncodingInfo, 'schemaId' | 'guid'>,
  warn: WarningHandler,
): Promise<boolean> {
  const found = decoder === 'none' ? undefined : await decoder.schemaOf(bytes, `${topic}-${part}`);
  if (found !== undefined && found.guid === (intended.guid ?? found.guid)) return false;
  const id = found?.id ?? intended.schemaId ?? intended.guid ?? 'of the line';
  const problem =
    found === undefined
      ? `schema ${id} is not in ${decoder === 'none' ? '_schemas' : decoder.source.displayName} for the readers of ${topic}`
      : `readers of ${topic} take schema ${id} for that of ${found.subject}, but the ${part} was written with another one`;
  warn(
    `readers ${topic} ${id}`,
    `${problem}. It is sent; for the right id, have its schema in the subject ${topic}-${part} and use a plain --schema`,
  );
  return true;
}

/** Checks a record that is sent as it is. Nothing is rejected, because a copy must not depend on a registry. */
export async function warnAboutRawCopy(
  schemas: KnownSchemas,
  topic: string,
  record: RecordToEncode,
  warn: WarningHandler,
): Promise<void> {
  for (const part of ['key', 'value'] as const) {
    const [content, encodingInfo, header] = [
      record[part],
      record[`${part}EncodingInfo`],
      schemaIdHeaderOf(record, part),
    ];
    if (encodingInfo?.original === undefined || (content === null && encodingInfo.decoded !== 'null')) continue;
    const { original, decoded, form, guid } = encodingInfo;
    const framed = header && content ? Buffer.concat([header, content]) : content;
    if (guid === undefined && encodingInfo.schemaId === undefined && encodingInfo.type !== undefined) {
      const hint = `to send an edited "${DECODED_FIELD[part]}", add --${part === 'key' ? 'key-' : ''}schema-file`;
      warn(`file ${part}`, `its ${part} was read with a schema file, and "${part}" is sent as it is; ${hint}`);
      continue;
    }
    if (form === 'json' || framed === null || !original.equals(framed)) {
      if (form === 'base64' || hasSchema(content)) warnAboutChangedBytes(part, warn);
      else {
        const problem = `its ${part} had a schema, and is not encoded: it is sent as it is, also with numbers that a program rounded`;
        warn(`plain ${part}`, `${problem}; --schema encodes it`);
      }
      continue;
    }
    if (schemas === 'hidden' || (await warnIfSchemaIdDiffers(schemas, { topic, part }, original, encodingInfo, warn)))
      continue;
    if (schemas === 'none' || decoded === undefined) continue;
    const actual = await schemas.read(original, `${topic}-${part}`);
    if (actual === undefined || (actual.json !== undefined && !isEdited(decoded, actual.json))) continue;
    const cause = guid === undefined ? `: it was edited, or schema ${actual.schemaId} is another one here` : '';
    const hint = 'The bytes are sent as they are, here and in later lines; --schema sends the decoded content';
    warn('edited', `its decoded content is not that of its bytes${cause}. ${hint}`);
  }
}
