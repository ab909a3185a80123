/** Records as JSON. Bytes are in base64, and JSON inside a record keeps its digits and the order of its members. */
import * as v from 'valibot';
import { jsonMembers } from '../../base/text/json-members.ts';
import { compactJson } from '../../base/text/json-reader.ts';
import { flag, listOf, objectOf, wholeNumber } from '../fields.ts';
import type { ReadRecord, RecordToProduce } from './records.ts';

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
const LONE_SURROGATE = /\p{Cs}/u;

function bytes(meaning: string): v.GenericSchema<string | null> {
  const isBase64 = (text: string): boolean => text.length % 4 === 0 && BASE64.test(text);
  const base64 = v.pipe(v.string('bytes in base64, or null'), v.check(isBase64, 'bytes in base64, with padding'));
  return v.pipe(v.nullable(base64), v.description(meaning));
}

const isWhole = (text: unknown): boolean => typeof text !== 'string' || !LONE_SURROGATE.test(text);
const WHOLE = 'a text without half a surrogate pair, which UTF-8 cannot hold';

/** Any JSON. {@link exactRecords} has turned all but texts and null into their text. */
function content(meaning: string): v.GenericSchema<unknown> {
  return v.pipe(
    v.unknown(),
    v.check(isWhole, WHOLE),
    v.description(`${meaning} A text is written as it is, other JSON as its text.`),
  );
}

const headerBytes = listOf(
  'All headers in their order, also those of the same name.',
  objectOf({
    name: v.pipe(v.string('a text'), v.check<string, string>(isWhole, WHOLE)),
    value: bytes('The value in base64.'),
  }),
);

export const recordFields = objectOf({
  key: v.optional(content('The key.')),
  value: v.optional(content('The value.')),
  headers: v.optional(
    v.pipe(
      v.unknown(),
      v.check((headers) => headers instanceof Map, 'an object with a value for each name'),
      v.check((headers) => !(headers instanceof Map) || [...headers].flat().every(isWhole), WHOLE),
      v.metadata({
        type: 'object',
        description: 'A value for each name; like the key and the value, it may be any JSON.',
      }),
    ),
  ),
  keyBytes: v.optional(bytes('The key in base64, in place of key.')),
  valueBytes: v.optional(bytes('The value in base64, in place of value.')),
  headerBytes: v.optional(headerBytes),
  partition: v.optional(wholeNumber('By default the key decides.')),
  timestamp: v.optional(wholeNumber('Milliseconds since 1970; the default is now.', 0, Number.MAX_SAFE_INTEGER)),
  schema: v.optional(
    flag('Encodes the value and the key with the newest schemas of the subjects TOPIC-value and TOPIC-key.'),
  ),
});

type JsonRecord = v.InferOutput<typeof recordFields>;

const PAIRS = [
  ['key', 'keyBytes'],
  ['value', 'valueBytes'],
  ['headers', 'headerBytes'],
] as const;

/** A record to write, as {@link exactRecords} gives it. */
export const recordToWrite: v.GenericSchema<JsonRecord> = v.pipe(
  recordFields,
  v.check(
    (record) => PAIRS.every(([text, exact]) => record[text] === undefined || record[exact] === undefined),
    'a record with only one of key and keyBytes, of value and valueBytes, and of headers and headerBytes',
  ),
  v.description('A record. A text in its place is a record with this value.'),
);

/** The text of a key, value or header. */
function contentOf(json: string): string | null {
  return json.startsWith('"') || json === 'null' ? JSON.parse(json) : compactJson(json);
}

/** Parses one record of valid JSON. Keys, values and headers that are no texts become their text as it was written. */
function exactRecord(json: string): unknown {
  if (json.startsWith('"')) return { value: JSON.parse(json) };
  if (!json.startsWith('{')) return JSON.parse(json);
  const fields = Array.from(jsonMembers(json), ({ name, text }) => {
    if (name === 'key' || name === 'value') return [name, contentOf(text)];
    if (name !== 'headers' || !text.startsWith('{')) return [name, JSON.parse(text)];
    return [name, new Map(Array.from(jsonMembers(text), (header) => [header.name, contentOf(header.text)]))];
  });
  return Object.fromEntries(fields);
}

/** Parses the valid JSON of a list of records for {@link recordToWrite}. */
export function exactRecords(json: string): unknown {
  return json.startsWith('[') ? Array.from(jsonMembers(json), ({ text }) => exactRecord(text)) : JSON.parse(json);
}

function bytesOf(text: unknown, base64?: string | null): Buffer | null {
  if (typeof base64 === 'string') return Buffer.from(base64, 'base64');
  return typeof text === 'string' ? Buffer.from(text) : null;
}

export function recordFromJson(record: JsonRecord): RecordToProduce {
  const { headers, headerBytes = [], partition, timestamp, schema = false } = record;
  return {
    key: bytesOf(record.key, record.keyBytes),
    value: bytesOf(record.value, record.valueBytes),
    headers:
      headers instanceof Map
        ? Array.from(headers, ([key, value]) => ({ key, value: bytesOf(value) }))
        : headerBytes.map(({ name, value }) => ({ key: name, value: bytesOf(undefined, value) })),
    partition,
    timestampMs: timestamp,
    needsSchema: schema,
  };
}

const text = (meaning: string) => v.pipe(v.nullable(v.string()), v.description(meaning));

export const storedRecord = v.object({
  partition: wholeNumber('The partition.'),
  offset: wholeNumber('The offset.', 0, Number.MAX_SAFE_INTEGER),
  timestamp: wholeNumber('Milliseconds since 1970; -1 for none.', -1, Number.MAX_SAFE_INTEGER),
  key: text('The key as text; with a schema, its decoded content.'),
  value: text('The value as text; with a schema, its decoded content.'),
  headers: v.record(v.string(), text('The last value of this name, as text.')),
  keyBytes: bytes('The stored key in base64.'),
  valueBytes: bytes('The stored value in base64.'),
  headerBytes,
});

export function recordToJson(record: ReadRecord): v.InferOutput<typeof storedRecord> {
  const { partition, offset, timestamp, key, value, headers } = record;
  const base64 = (stored: Buffer | null): string | null => stored?.toString('base64') ?? null;
  return {
    ...{ partition, offset, timestamp, key, value, headers },
    keyBytes: base64(record.keyBytes),
    valueBytes: base64(record.valueBytes),
    headerBytes: record.headerBytes.map((header) => ({ name: header.key, value: base64(header.value) })),
  };
}
