import { isUtf8 } from 'node:buffer';
import { messageOf } from '../common/base/errors.ts';
import { normalizeName, resolveAlias, similarName } from '../common/base/text/closest.ts';
import { jsonMembers } from '../common/base/text/json-members.ts';
import { compactJson, depthOfJson, JsonReader, MAX_JSON_DEPTH, unquoted } from '../common/base/text/json-reader.ts';

/** A header of a record. */
export interface ClientRecordHeader {
  readonly key: string;
  /** The bytes of a name that is not UTF-8. */
  readonly keyBytes?: Buffer;
  readonly value: Buffer | null;
}

/** A record to write as JSON, with its position. */
export interface ConsumerRecordView {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** undefined when the record has no timestamp. */
  readonly timestampMs: number | undefined;
  readonly timestampType: string;
  readonly headers: readonly ClientRecordHeader[];
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/** A record from JSON. The producer chooses the fields that are undefined. */
export interface RecordFromJson {
  readonly topic: string | undefined;
  readonly partition: number | undefined;
  readonly timestampMs: number | undefined;
  readonly headers: readonly ClientRecordHeader[];
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** Undefined for a plain string. */
  readonly keyEncodingInfo?: EncodingInfo | undefined;
  readonly valueEncodingInfo?: EncodingInfo | undefined;
}

/** The metadata that a JSON line has about a key or value, for encoding it with a schema. */
export interface EncodingInfo {
  readonly form: 'string' | 'base64' | 'json';
  readonly schemaId?: number | undefined;
  /** The hash of the schema. Unlike the id, it is the same in every cluster and context. */
  readonly guid?: string | undefined;
  /** `AVRO`, `JSON` or `PROTOBUF`. */
  readonly type?: string | undefined;
  /** The name of the Protobuf message. */
  readonly message?: string | undefined;
  /** The payload as it was consumed, including its schema prefix. It is unaffected by an edit of the key or value. */
  readonly original?: Buffer | undefined;
  /** The JSON text of `decodedKey` or `decodedValue`. */
  readonly decoded?: string | undefined;
}

const BASE64 = 'base64';

/**
 * Writes a record as one line of JSON, without line end. Keys and values are text. Bytes that are not valid UTF-8 are written in
 * base64, with a field `keyEncoding` or `valueEncoding`.
 */
export function recordToJson(record: ConsumerRecordView): string {
  const { topic, partition, offset, timestampMs, timestampType, key, value } = record;
  return JSON.stringify({
    topic,
    partition,
    offset,
    timestamp: timestampMs ?? null,
    timestampType,
    headers: record.headers.map((header) => ({
      key: header.key,
      ...(header.keyBytes && jsonField('key', header.keyBytes)),
      ...jsonField('value', header.value),
    })),
    ...jsonField('key', key),
    ...jsonField('value', value),
  });
}

/** The members of JSON for a key or value. */
export function jsonField(name: 'key' | 'value', bytes: Buffer | null): Record<string, string | null> {
  if (bytes === null) return { [name]: null };
  if (isUtf8(bytes)) return { [name]: bytes.toString() };
  return { [name]: bytes.toString(BASE64), [`${name}Encoding`]: BASE64 };
}

/** Thrown for input that is not a valid record; the message describes the problem. */
export class RecordFormatError extends Error {}

/** An error for an object that has no field `value`, and so may be no record at all. */
export class NoValueError extends RecordFormatError {}

const MAX_SHOWN_LENGTH = 100;
const GUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

const FIELDS_OF = {
  key: { encoding: 'keyEncoding', schema: 'keySchema', decoded: 'decodedKey' },
  value: { encoding: 'valueEncoding', schema: 'valueSchema', decoded: 'decodedValue' },
} as const;

/** The fields of an object. Misspelling a `used` one would lose data; the `ignored` ones are informational. */
interface Fields {
  readonly used: readonly string[];
  readonly ignored: readonly string[];
}

const RECORD: Fields = {
  used: [
    'topic',
    'partition',
    'timestamp',
    'headers',
    'key',
    'value',
    ...Object.values(FIELDS_OF).flatMap(Object.values),
  ],
  ignored: ['offset', 'timestampType', 'deliveryCount'],
};
const HEADER: Fields = { used: ['key', 'keyEncoding', 'value', 'valueEncoding'], ignored: [] };
const SCHEMA: Fields = { used: ['id', 'guid', 'type', 'message', 'original'], ignored: [] };

/** The JSON texts of the members of an object. JavaScript's own values would change numbers and the order of members. */
type Members = ReadonlyMap<string, string>;
type OnUnknownField = (name: string) => void;

/**
 * Parses the JSON of {@link recordToJson}, and hand-written JSON. Only `value` is required, headers may be an object,
 * and a value may be any JSON, which is sent as written, without whitespace. Throws RecordFormatError, also for a
 * likely misspelling of a known field. Other unknown fields are reported and skipped.
 * @param parseTimestamp converts a timestamp that is a string; without it, such a timestamp is rejected
 */
export function recordFromJson(
  text: string,
  onUnknownField: OnUnknownField = () => {},
  parseTimestamp?: (text: string) => number | undefined,
): RecordFromJson {
  try {
    JSON.parse(text);
  } catch (error) {
    throw new RecordFormatError(`it is not valid JSON: ${messageOf(error)}`);
  }
  return recordFromValidJson(text, onUnknownField, parseTimestamp);
}

/** The same as {@link recordFromJson}, for a string that is known to be valid JSON. */
export function recordFromValidJson(
  text: string,
  onUnknownField: OnUnknownField,
  parseTimestamp?: (text: string) => number | undefined,
): RecordFromJson {
  if (!text.trimStart().startsWith('{')) throw new RecordFormatError('it is not a JSON object');
  const members = membersOf(text);
  if (!members.has('value') && ![...members.keys()].some((name) => suggestField(name, RECORD) === 'value')) {
    throw new NoValueError('it has no "value"');
  }
  checkNames(members, RECORD, onUnknownField);
  const time = members.get('timestamp');
  return {
    topic: optionalString(members, 'topic'),
    partition: optionalNumber(members, 'partition', 'a number from 0'),
    timestampMs:
      parseTimestamp && time?.startsWith('"')
        ? parseTimestamp(unquoted(time))
        : optionalNumber(members, 'timestamp', 'a number of ms since 1970'),
    headers: headersOf(members.get('headers'), onUnknownField),
    key: bytesOf(members, 'key'),
    value: bytesOf(members, 'value'),
    keyEncodingInfo: encodingInfoOf(members, 'key', onUnknownField),
    valueEncodingInfo: encodingInfoOf(members, 'value', onUnknownField),
  };
}

function abbreviate(text: string): string {
  return compactJson(text.slice(0, MAX_SHOWN_LENGTH)) + (text.length > MAX_SHOWN_LENGTH ? '...' : '');
}

function membersOf(object: string): Members {
  const members = new Map<string, string>();
  const reader = new JsonReader(object);
  for (const kind = reader.enter(); kind === 'object' && reader.hasMember();) {
    const name = unquoted(reader.name());
    if (members.has(name)) throw new RecordFormatError(`it has the field ${abbreviate(JSON.stringify(name))} twice`);
    members.set(name, reader.uncheckedValue());
  }
  return members;
}

function suggestField(name: string, { used }: Fields): string | undefined {
  const plain = normalizeName(name);
  const sortedCharacters = (word: string): string => [...word.toLowerCase()].sort().join('');
  return (
    // A schema object may also have fields of other tools, such as `name` or `format`.
    (used === SCHEMA.used ? undefined : resolveAlias(name, used)) ??
    used.find((known) => known.length === plain.length && sortedCharacters(known) === sortedCharacters(plain)) ??
    similarName(plain, used)
  );
}

function checkNames(members: Members, fields: Fields, onUnknownField: OnUnknownField): void {
  for (const name of members.keys()) {
    if (fields.used.includes(name) || fields.ignored.includes(name)) continue;
    const suggestion = suggestField(name, fields);
    if (suggestion === undefined) onUnknownField(name);
    else
      throw new RecordFormatError(
        `the field ${abbreviate(JSON.stringify(name))} is not known; did you mean "${suggestion}"?`,
      );
  }
}

function optionalString(members: Members, name: string): string | undefined {
  const text = members.get(name) ?? 'null';
  if (text === 'null') return undefined;
  if (text.startsWith('"') && text !== '""') return unquoted(text);
  throw new RecordFormatError(`"${name}" must be a text, received ${abbreviate(text)}`);
}

function optionalNumber(members: Members, name: string, expected: string): number | undefined {
  const text = members.get(name) ?? 'null';
  if (text === 'null') return undefined;
  if (Number.isSafeInteger(Number(text)) && Number(text) >= 0) return Number(text);
  throw new RecordFormatError(`"${name}" must be ${expected}, received ${abbreviate(text)}`);
}

function headersOf(headers: string | undefined, onUnknownField: OnUnknownField): ClientRecordHeader[] {
  if (headers === undefined || headers === 'null' || headers === '[]') return [];
  if (!/^[[{]/.test(headers)) throw new RecordFormatError('"headers" must be a list of {"key", "value"}');
  return [...jsonMembers(headers)].map(({ name, text }) => {
    if (typeof name === 'string') return { key: wellFormed('headers', name), value: plainBytes('headers', text) };
    const members = membersOf(text);
    checkNames(members, HEADER, onUnknownField);
    const key = members.get('key');
    if (!key?.startsWith('"')) {
      throw new RecordFormatError(`a header must be {"key": "name", "value": "text"}, received ${abbreviate(text)}`);
    }
    const value = bytesOf(members, 'value');
    const keyBytes = members.has('keyEncoding') ? bytesOf(members, 'key') : null;
    return keyBytes === null
      ? { key: wellFormed('headers', unquoted(key)), value }
      : { key: keyBytes.toString(), keyBytes, value };
  });
}

function bytesOf(members: Members, name: 'key' | 'value'): Buffer | null {
  const { encoding: field } = FIELDS_OF[name];
  const text = members.get(name) ?? 'null';
  const encoding = members.get(field) ?? 'null';
  if (encoding === 'null') return plainBytes(name, text);
  if (unquoted(encoding) !== BASE64)
    throw new RecordFormatError(`"${field}" must be "${BASE64}", received ${abbreviate(encoding)}`);
  const bytes = text === 'null' ? null : base64Bytes(text);
  if (bytes === undefined) throw new RecordFormatError(`"${name}" is not valid base64, but "${field}" says that it is`);
  return bytes;
}

/**
 * The content of a key, value or header given as JSON: a string without its quotes, and other JSON as written, without
 * whitespace.
 */
export function contentOfJson(json: string): string | null {
  return json === 'null' ? null : json.startsWith('"') ? unquoted(json) : compactJson(json);
}

/** The bytes of {@link contentOfJson}. Throws RecordFormatError. */
export function plainBytes(name: string, text: string): Buffer | null {
  if (text.length > 2 * MAX_JSON_DEPTH && depthOfJson(text) > MAX_JSON_DEPTH) {
    throw new RecordFormatError(`"${name}" is nested more than ${MAX_JSON_DEPTH} levels deep`);
  }
  const content = contentOfJson(text);
  return content === null ? null : Buffer.from(text.includes('\\u') ? wellFormed(name, content) : content);
}

/** Node would write U+FFFD for a lone surrogate. */
function wellFormed(name: string, text: string): string {
  if (text.isWellFormed()) return text;
  throw new RecordFormatError(`"${name}" has half a surrogate pair, which UTF-8 cannot hold`);
}

function base64Bytes(json: string): Buffer | undefined {
  if (!json.startsWith('"')) return undefined;
  const text = unquoted(json);
  const bytes = Buffer.from(text, BASE64);
  // Node ignores characters that are not base64. Encoding the bytes again finds them.
  return bytes.toString(BASE64) === text ? bytes : undefined;
}

function encodingInfoOf(
  members: Members,
  name: 'key' | 'value',
  onUnknownField: OnUnknownField,
): EncodingInfo | undefined {
  const fields = FIELDS_OF[name];
  const text = members.get(name) ?? '""';
  const encoding = members.get(fields.encoding) ?? 'null';
  const schema = members.get(fields.schema) ?? 'null';
  const form = text === 'null' ? 'json' : encoding !== 'null' ? BASE64 : text.startsWith('"') ? 'string' : 'json';
  if (schema === 'null') return form === 'string' || text === 'null' ? undefined : { form };
  if (!schema.startsWith('{'))
    throw new RecordFormatError(`"${fields.schema}" must be like {"id": 1}, received ${abbreviate(schema)}`);
  const schemaMembers = membersOf(schema);
  checkNames(schemaMembers, SCHEMA, onUnknownField);
  const original = base64Bytes(schemaMembers.get('original') ?? '');
  if (schemaMembers.has('original') && !original)
    throw new RecordFormatError(`"${fields.schema}.original" is not valid base64`);
  const guid = optionalString(schemaMembers, 'guid');
  if (guid !== undefined && !GUID.test(guid)) throw new RecordFormatError(`"${fields.schema}.guid" is not a GUID`);
  return {
    form,
    guid,
    schemaId: optionalNumber(schemaMembers, 'id', 'the id of a schema'),
    type: optionalString(schemaMembers, 'type'),
    message: optionalString(schemaMembers, 'message'),
    original,
    decoded: members.get(fields.decoded),
  };
}
