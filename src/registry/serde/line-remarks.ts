/** Warns when consumers of a record would not see the content that its JSON input line shows. */

import type { PartNotes, RecordHeader } from '../../client/record-json.ts';
import { restoreUnedited } from '../formats/restore.ts';
import type { RecordDecoder } from './record-decoder.ts';
import { hasSchema, type Part, schemaHeaderIn } from './schema-marks.ts';

/** Receives a warning about a line. One warning of each `kind` is enough for the user. */
export type OnRemark = (kind: string, text: string) => void;

export interface RecordToEncode {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
  /**
   * The schema, original bytes and decoded content that the JSON input line gives for the key; likewise for the value.
   */
  readonly keyNotes?: PartNotes | undefined;
  readonly valueNotes?: PartNotes | undefined;
}

/** The schemas of the cluster; `none` without a topic `_schemas`, and `hidden` when the user may not read it. */
export type KnownSchemas = RecordDecoder | 'none' | 'hidden';

export const DECODED_FIELD = { key: 'decodedKey', value: 'decodedValue' } as const;

export function headerOf({ headers }: RecordToEncode, part: Part): Buffer | undefined {
  return schemaHeaderIn(headers, part);
}

/** True when two JSON texts differ in more than the rounding and key order that a tool such as jq may change. */
export function isEdited(text: string, original: string): boolean {
  return restoreUnedited(text, original, { witness: text }) !== original;
}

export function remarkOnChangedBytes(part: Part, remark: OnRemark): void {
  const remedy = `to change the content, edit "${DECODED_FIELD[part]}" and use --schema`;
  remark(`bytes ${part}`, `the bytes of its ${part} were changed, and may not fit their schema; ${remedy}`);
}

/**
 * Warns, and returns true, when the topic's consumers would resolve the id to another schema or to none. Ids are local
 * to a cluster and a context.
 */
export async function remarkOnReaders(
  decoder: RecordDecoder | 'none',
  { topic, part }: { readonly topic: string; readonly part: Part },
  bytes: Buffer,
  meant: Pick<PartNotes, 'schemaId' | 'guid'>,
  remark: OnRemark,
): Promise<boolean> {
  const found = decoder === 'none' ? undefined : await decoder.schemaOf(bytes, `${topic}-${part}`);
  if (found !== undefined && found.guid === (meant.guid ?? found.guid)) return false;
  const id = found?.id ?? meant.schemaId ?? meant.guid ?? 'of the line';
  const problem =
    found === undefined
      ? `schema ${id} is not in ${decoder === 'none' ? '_schemas' : decoder.source.place} for the readers of ${topic}`
      : `readers of ${topic} take schema ${id} for that of ${found.subject}, but the ${part} was written with another one`;
  remark(
    `readers ${topic} ${id}`,
    `${problem}. It is sent; for the right id, have its schema in the subject ${topic}-${part} and use a plain --schema`,
  );
  return true;
}

/** Checks a record that is sent as it is. Nothing is rejected, because a copy must not depend on a registry. */
export async function remarkOnCopy(
  schemas: KnownSchemas,
  topic: string,
  record: RecordToEncode,
  remark: OnRemark,
): Promise<void> {
  for (const part of ['key', 'value'] as const) {
    const [content, notes, header] = [record[part], record[`${part}Notes`], headerOf(record, part)];
    if (notes?.original === undefined || (content === null && notes.decoded !== 'null')) continue;
    const { original, decoded, form, guid } = notes;
    const whole = header && content ? Buffer.concat([header, content]) : content;
    if (guid === undefined && notes.schemaId === undefined && notes.type !== undefined) {
      const remedy = `to send an edited "${DECODED_FIELD[part]}", add --${part === 'key' ? 'key-' : ''}schema-file`;
      remark(`file ${part}`, `its ${part} was read with a schema file, and "${part}" is sent as it is; ${remedy}`);
      continue;
    }
    if (form === 'json' || whole === null || !original.equals(whole)) {
      if (form === 'base64' || hasSchema(content)) remarkOnChangedBytes(part, remark);
      else {
        const problem = `its ${part} had a schema, and is not encoded: it is sent as it is, also with numbers that a program rounded`;
        remark(`plain ${part}`, `${problem}; --schema encodes it`);
      }
      continue;
    }
    if (schemas === 'hidden' || (await remarkOnReaders(schemas, { topic, part }, original, notes, remark))) continue;
    if (schemas === 'none' || decoded === undefined) continue;
    const read = await schemas.read(original, `${topic}-${part}`);
    if (read === undefined || (read.json !== undefined && !isEdited(decoded, read.json))) continue;
    const cause = guid === undefined ? `: it was edited, or schema ${read.schemaId} is another one here` : '';
    const remedy = 'The bytes are sent as they are, here and in later lines; --schema sends the decoded content';
    remark('edited', `its decoded content is not that of its bytes${cause}. ${remedy}`);
  }
}
