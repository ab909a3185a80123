/** Records as JSON. Bytes are in base64, and JSON inside a record keeps its number precision and key order. */
import type { JsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import { contentOfJson } from '../../../client/record-json.ts';
import { jsonMembers } from '../../../common/base/text/json-members.ts';
import { integerField } from '../fields.ts';
import { StreamedList } from '../streamed-list.ts';
import { base64Field, headerBytes } from './fields.ts';
import type { ConsumedTestRecord } from './records.ts';

/** Parses one record from valid JSON. Non-string keys, values and headers keep their source text. */
function parseRecordLossless(json: string): unknown {
  if (json.startsWith('"')) return { value: JSON.parse(json) };
  if (!json.startsWith('{')) return JSON.parse(json);
  const fields = Array.from(jsonMembers(json), ({ name, text }) => {
    if (name === 'key' || name === 'value') return [name, contentOfJson(text)];
    if (name !== 'headers' || !text.startsWith('{')) return [name, JSON.parse(text)];
    return [name, new Map(Array.from(jsonMembers(text), (header) => [header.name, contentOfJson(header.text)]))];
  });
  return Object.fromEntries(fields);
}

/** Parses a valid JSON array of records into the form that validation expects. */
export function parseRecordsLossless(json: string): unknown {
  return json.startsWith('[')
    ? Array.from(jsonMembers(json), ({ text }) => parseRecordLossless(text))
    : JSON.parse(json);
}

/** Extends a body schema to allow a string as a record, as {@link parseRecordsLossless} does. */
export function allowStringRecords(body: JsonSchema): JsonSchema {
  const list = body.properties?.['records'];
  if (typeof list !== 'object' || list.items === undefined) return body;
  const items: JsonSchema = { anyOf: [{ type: 'string' }, ...[list.items].flat()] };
  return { ...body, properties: { ...body.properties, records: { ...list, items } } };
}

const text = (description: string) => v.pipe(v.nullable(v.string()), v.description(description));

export type StoredRecordJson = v.InferOutput<typeof storedRecord>;

export const storedRecord = v.object({
  partition: integerField('The partition.'),
  offset: integerField('The offset.', 0, Number.MAX_SAFE_INTEGER),
  timestamp: integerField('Milliseconds since the Unix epoch; -1 for none.', -1, Number.MAX_SAFE_INTEGER),
  key: text('The key as text; with a schema, its decoded content.'),
  value: text('The value as text; with a schema, its decoded content.'),
  headers: v.record(v.string(), text('The last value of this name, as text.')),
  keyBytes: base64Field('The stored key in base64.'),
  valueBytes: base64Field('The stored value in base64.'),
  headerBytes,
});

const base64 = (stored: Buffer | null): string | null => stored?.toString('base64') ?? null;

function storedRecordJson(record: ConsumedTestRecord): StoredRecordJson {
  return {
    partition: record.partition,
    offset: record.offset,
    timestamp: record.timestamp,
    key: record.key,
    value: record.value,
    headers: record.headers,
    keyBytes: base64(record.keyBytes),
    valueBytes: base64(record.valueBytes),
    headerBytes: record.headerBytes.map((header) => ({ name: header.key, value: base64(header.value) })),
  };
}

/** The streamed result `{ records }`. Rejects when the first chunk fails. */
export function streamedRecordList(chunks: AsyncGenerator<ConsumedTestRecord[], void>): Promise<StreamedList> {
  return StreamedList.open('records', chunks, storedRecordJson);
}
