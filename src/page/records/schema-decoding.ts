import type { DecodedRecord, RecordDecoder, RecordHeader } from '../../registry/index.ts';
import { schemaHeader } from '../../registry/serde/schema-marks.ts';
import type { ContentFormat } from '../api.ts';

type Registry = { readonly decoder: Pick<RecordDecoder, 'decode'> };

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
  readonly #load: () => Promise<Registry>;
  #registry: Promise<Registry> | undefined;

  constructor(load: () => Promise<Registry>) {
    this.#load = load;
  }

  /** Returns undefined when the bytes cannot have a schema. An error of the registry leaves the record as it is. */
  decode(record: EncodedRecord, part: 'key' | 'value'): Promise<DecodedRecord | undefined> | undefined {
    const { topic, headers, [part]: bytes } = record;
    if (bytes === null) return undefined;
    const hasName = bytes.length >= (MIN_BYTES[bytes[0] ?? -1] ?? Number.POSITIVE_INFINITY);
    if (!hasName && !headers.some(({ key }) => key === schemaHeader(part))) return undefined;
    this.#registry ??= this.#load();
    return this.#registry.then(({ decoder }) => decoder.decode(topic, part, bytes, headers)).catch(() => undefined);
  }
}

export function formatOf({ type }: DecodedRecord): ContentFormat {
  return FORMATS[type] ?? 'json';
}
