import { SCHEMAS_TOPIC } from '../../base/internal-topics.ts';
import type { DecodedRecord, RecordDecoder, RecordHeader } from '../../registry/index.ts';
import { lengthOfName, type Part, schemaHeaderIn } from '../../registry/serde/schema-marks.ts';
import { SourceFailure } from '../../registry/sources/source.ts';
import type { ContentFormat } from '../api.ts';

/** A key or value that references a schema which could not be fetched from the registry. */
interface WithoutSchema {
  readonly json: undefined;
  readonly error: string;
  readonly subject?: undefined;
}

export type DecodedContent = DecodedRecord | WithoutSchema;

interface EncodedRecord {
  readonly topic: string;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
}

const FORMATS: Readonly<Record<string, ContentFormat>> = { AVRO: 'avro', PROTOBUF: 'protobuf', JSON: 'json-schema' };

/** Decodes records with the schema registry. The registry is loaded with the first record that seems to have a schema. */
export class Decoding {
  readonly #load: () => Promise<RecordDecoder>;
  #decoder: Promise<RecordDecoder> | undefined;

  constructor(load: () => Promise<RecordDecoder>) {
    this.#load = load;
  }

  /** Returns undefined when the bytes cannot have a schema. Never rejects. */
  decode(record: EncodedRecord, part: Part): Promise<DecodedContent | undefined> | undefined {
    const { headers, [part]: bytes } = record;
    if (bytes === null) return undefined;
    if (lengthOfName(bytes) === undefined && schemaHeaderIn(headers, part) === undefined) return undefined;
    return this.#decode(record, part, bytes).catch((error: unknown) =>
      error instanceof SourceFailure ? { json: undefined, error: error.message } : undefined,
    );
  }

  async #decode({ topic, headers }: EncodedRecord, part: Part, bytes: Buffer): Promise<DecodedContent | undefined> {
    this.#decoder ??= this.#load();
    const decoder = await this.#decoder;
    const decoded = await decoder.decode(topic, part, bytes, headers);
    const { place } = decoder.source;
    // Without the address of a registry, nothing says that the bytes are meant to have a schema.
    const name =
      decoded === undefined && place !== SCHEMAS_TOPIC ? decoder.missingName(part, bytes, headers) : undefined;
    return name === undefined ? decoded : { json: undefined, error: `schema ${name} is not in ${place}` };
  }
}

export function formatOf({ type }: DecodedRecord): ContentFormat {
  return FORMATS[type] ?? 'json';
}
