import type { DecodedRecord, RecordHeader } from '../../registry/index.ts';
import { schemaHeader } from '../../registry/serde/schema-marks.ts';
import type { ContentFormat } from '../api.ts';
import type { PageContext } from '../context.ts';

/** A key or value that was written with a schema. */
export interface Decoded {
  readonly format: ContentFormat;
  /** The content as JSON text; undefined when the bytes do not fit the schema. */
  readonly json: string | undefined;
  /** The reason when there is no `json`. */
  readonly problem: string | undefined;
  readonly message?: string | undefined;
  readonly schema: { readonly id: number; readonly subject: string; readonly version: number };
}

/** Decodes a key or value; undefined when it names no schema that exists. */
export type DecodeWithSchema = (
  topic: string,
  part: 'key' | 'value',
  bytes: Buffer,
  headers: readonly RecordHeader[],
) => Promise<DecodedRecord | undefined>;

interface EncodedRecord {
  readonly topic: string;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
}

const FORMATS: Readonly<Record<string, ContentFormat>> = { AVRO: 'avro', PROTOBUF: 'protobuf', JSON: 'json-schema' };
/** Serializers write a zero byte and the id of the schema (4 bytes), or a one and its GUID (16 bytes). */
const MIN_BYTES = [5, 17];

/** Decodes records with the schema registry. The registry is loaded with the first record that seems to have a schema. */
export class Decoding {
  readonly #load: () => Promise<DecodeWithSchema>;
  #decode: Promise<DecodeWithSchema> | undefined;

  constructor(load: () => Promise<DecodeWithSchema>) {
    this.#load = load;
  }

  /** Returns undefined when the bytes cannot have a schema. An error of the registry leaves the record as it is. */
  decode(record: EncodedRecord, part: 'key' | 'value'): Promise<Decoded | undefined> | undefined {
    const { topic, headers, [part]: bytes } = record;
    if (bytes === null) return undefined;
    const hasName = bytes.length >= (MIN_BYTES[bytes[0] ?? -1] ?? Number.POSITIVE_INFINITY);
    if (!hasName && !headers.some(({ key }) => key === schemaHeader(part))) return undefined;
    this.#decode ??= this.#load();
    return this.#decode.then((decode) => decode(topic, part, bytes, headers)).then(decodedOf, () => undefined);
  }
}

/** Decodes with the schema registry of the page. */
export function registryDecoding({ registry }: Pick<PageContext, 'registry'>): Decoding {
  return new Decoding(async () => {
    const { decoder } = await registry();
    return (...part) => decoder.decode(...part);
  });
}

function decodedOf(found: DecodedRecord | undefined): Decoded | undefined {
  if (found === undefined) return undefined;
  const { json, error, schemaId, type, subject, version, message } = found;
  return { format: FORMATS[type] ?? 'json', json, problem: error, message, schema: { id: schemaId, subject, version } };
}
