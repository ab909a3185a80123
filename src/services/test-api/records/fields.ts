/** Validation of a record to produce. The library, the HTTP API and seeds convert their input to this form. */
import * as v from 'valibot';
import { arrayField, booleanField, integerField, objectOf } from '../fields.ts';
import type { RecordToProduce } from './records.ts';

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

export function base64Field(description: string): v.GenericSchema<string | null> {
  const isBase64 = (text: string): boolean => text.length % 4 === 0 && BASE64.test(text);
  const base64 = v.pipe(v.string('bytes in base64, or null'), v.check(isBase64, 'bytes in base64, with padding'));
  return v.pipe(v.nullable(base64), v.description(description));
}

const isWellFormed = (text: unknown): boolean => typeof text !== 'string' || text.isWellFormed();
const WELL_FORMED = 'a string without an unpaired surrogate, which UTF-8 cannot encode';

/** Any JSON value. It is converted to a string, bytes or null before validation. */
function contentField(description: string): v.GenericSchema<unknown> {
  return v.pipe(
    v.unknown(),
    v.check(isWellFormed, WELL_FORMED),
    v.description(`${description} A string is written as is; other JSON is serialized.`),
  );
}

export const headerBytes = arrayField(
  'All headers in their order, also those of the same name.',
  objectOf({
    name: v.pipe(v.string('a string'), v.check<string, string>(isWellFormed, WELL_FORMED)),
    value: base64Field('The value in base64.'),
  }),
);

export const recordFields = objectOf({
  key: v.optional(contentField('The key.')),
  value: v.optional(contentField('The value.')),
  headers: v.optional(
    v.pipe(
      v.unknown(),
      v.check((headers) => headers instanceof Map, 'an object with a value for each name'),
      v.check((headers) => !(headers instanceof Map) || [...headers].flat().every(isWellFormed), WELL_FORMED),
      v.metadata({
        type: 'object',
        description: 'A value for each name; like the key and the value, it may be any JSON.',
      }),
    ),
  ),
  keyBytes: v.optional(base64Field('The key in base64, in place of key.')),
  valueBytes: v.optional(base64Field('The value in base64, in place of value.')),
  headerBytes: v.optional(headerBytes),
  partition: v.optional(integerField('By default the key decides.')),
  timestamp: v.optional(
    integerField('Milliseconds since the Unix epoch; the default is now.', 0, Number.MAX_SAFE_INTEGER),
  ),
  schema: v.optional(
    booleanField('Encodes the value and the key with the latest schemas of the subjects TOPIC-value and TOPIC-key.'),
  ),
});

type CheckedRecord = v.InferOutput<typeof recordFields>;

const EXCLUSIVE_FIELD_PAIRS = [
  ['key', 'keyBytes'],
  ['value', 'valueBytes'],
  ['headers', 'headerBytes'],
] as const;

/** A record to write. Its headers are a Map, which keeps their order. */
export const recordToWrite: v.GenericSchema<CheckedRecord> = v.pipe(
  recordFields,
  v.check(
    (record) =>
      EXCLUSIVE_FIELD_PAIRS.every(
        ([text, bytesField]) => record[text] === undefined || record[bytesField] === undefined,
      ),
    'a record with only one of key and keyBytes, of value and valueBytes, and of headers and headerBytes',
  ),
  v.description('A record. A string in its place is a record with this value.'),
);

function bytesOf(text: unknown, base64?: string | null): Buffer | null {
  if (typeof base64 === 'string') return Buffer.from(base64, 'base64');
  return typeof text === 'string' ? Buffer.from(text) : Buffer.isBuffer(text) ? text : null;
}

export function producerRecord(record: CheckedRecord): RecordToProduce {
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
