/** Confluent's wire format: the schema id or GUID is a prefix of the key or value, or is in a record header. */
import type { RecordFromJson } from '../../client/record-json.ts';

const SCHEMA_HEADER = /^__(?:key|value)_schema_id$/;
export const SCHEMA_HEADER_SUFFIX = '_schema_id';
const HIGHEST_MAGIC = 1;
/** Serializers write a zero byte and the id of the schema, or a one and its GUID. */
export const ID_BYTES = 5;
const GUID_BYTES = 17;

export type KeyOrValue = 'key' | 'value';

/** The header in which some serializers name the schema of a key or value. */
export function schemaHeader(part: KeyOrValue): string {
  return `__${part}${SCHEMA_HEADER_SUFFIX}`;
}

/** The value of the schema id header of a key or value. Deserializers use the last one. */
export function schemaHeaderIn<Bytes extends Uint8Array>(
  headers: readonly { readonly key: string; readonly value: Bytes | null }[],
  part: KeyOrValue,
): Bytes | undefined {
  if (headers.length === 0) return undefined;
  const name = schemaHeader(part);
  return headers.findLast(({ key }) => key === name)?.value ?? undefined;
}

/** The length of the schema id or GUID prefix; undefined when there is none. */
export function schemaPrefixLength(bytes: Uint8Array): number | undefined {
  if (bytes[0] === 0 && bytes.length >= ID_BYTES) return ID_BYTES;
  return bytes[0] === 1 && bytes.length >= GUID_BYTES ? GUID_BYTES : undefined;
}

/** Replaces the value of the last schema id header, which is the one that deserializers use. */
export function withSchemaHeader<T extends { readonly key: string }>(
  headers: readonly T[],
  part: KeyOrValue,
  schemaId: Buffer,
): T[] {
  const last = headers.findLastIndex(({ key }) => key === schemaHeader(part));
  return headers.map((header, index) => (index === last ? { ...header, value: schemaId } : header));
}

interface WrittenRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: string }[];
}

/** True for bytes that begin with the magic byte 0 or 1 and a schema id or GUID. */
export function hasSchema(bytes: Uint8Array | null): boolean {
  return bytes !== null && hasSchemaAt(bytes, 0, bytes.length);
}

/** The same as {@link hasSchema}, for a part of a buffer. */
export function hasSchemaAt(buffer: Uint8Array, start: number, length: number): boolean {
  return length >= ID_BYTES && (buffer[start] ?? 0xff) <= HIGHEST_MAGIC;
}

/** True when a serializer may have written the record with a schema. Only then is it worth loading the decoder. */
export function mayHaveSchema({ key, value, headers }: WrittenRecord): boolean {
  return hasSchema(value) || hasSchema(key) || headers.some((header) => SCHEMA_HEADER.test(header.key));
}

/**
 * Drops the schema id header when decoded Avro or Protobuf is sent as plain text, because consumers would misread it.
 */
export function withoutStaleSchemaHeaders(record: RecordFromJson): RecordFromJson {
  let { headers } = record;
  for (const part of ['key', 'value'] as const) {
    const [content, encodingInfo] = [record[part], record[`${part}EncodingInfo`]];
    if (
      content === null ||
      encodingInfo?.original === undefined ||
      encodingInfo.form === 'base64' ||
      encodingInfo.type === 'JSON'
    )
      continue;
    const header = headers.findLast(({ key }) => key === schemaHeader(part))?.value;
    if (!header || encodingInfo.original.equals(Buffer.concat([header, content]))) continue;
    headers = headers.filter(({ key }) => key !== schemaHeader(part));
  }
  return headers === record.headers ? record : { ...record, headers };
}
