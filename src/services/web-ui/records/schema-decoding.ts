import { SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import type { RecordDecoder, SchemaDecodeResult, SerdeHeader } from '../../../schema-registry/index.ts';
import { type KeyOrValue, schemaHeaderIn, schemaPrefixLength } from '../../../schema-registry/serde/wire-format.ts';
import { SchemaSourceError } from '../../../schema-registry/sources/source.ts';
import type { ContentFormat } from '../api.ts';

/** A key or value that references a schema which could not be fetched from the registry. */
interface MissingSchema {
  readonly json: undefined;
  readonly error: string;
  readonly subject?: undefined;
}

export type DecodedContent = SchemaDecodeResult | MissingSchema;

interface EncodedRecord {
  readonly topic: string;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly SerdeHeader[];
}

const FORMATS: Readonly<Record<string, ContentFormat>> = { AVRO: 'avro', PROTOBUF: 'protobuf', JSON: 'json-schema' };

/** Decodes records with the schema registry. The registry is loaded with the first record that seems to have a schema. */
export class LazyDecoder {
  readonly #load: () => Promise<RecordDecoder>;
  #decoder: Promise<RecordDecoder> | undefined;

  constructor(load: () => Promise<RecordDecoder>) {
    this.#load = load;
  }

  /** Returns undefined when the bytes cannot have a schema. Never rejects. */
  decode(record: EncodedRecord, part: KeyOrValue): Promise<DecodedContent | undefined> | undefined {
    const { headers, [part]: bytes } = record;
    if (bytes === null) return undefined;
    if (schemaPrefixLength(bytes) === undefined && schemaHeaderIn(headers, part) === undefined) return undefined;
    return this.#decode(record, part, bytes).catch((error: unknown) =>
      error instanceof SchemaSourceError ? { json: undefined, error: error.message } : undefined,
    );
  }

  async #decode(
    { topic, headers }: EncodedRecord,
    part: KeyOrValue,
    bytes: Buffer,
  ): Promise<DecodedContent | undefined> {
    this.#decoder ??= this.#load();
    const decoder = await this.#decoder;
    const decoded = await decoder.decode(topic, part, bytes, headers);
    const { displayName: location } = decoder.source;
    // Without the address of a registry, nothing says that the bytes are meant to have a schema.
    const name =
      decoded === undefined && location !== SCHEMAS_TOPIC
        ? decoder.unresolvedSchemaId(part, bytes, headers)
        : undefined;
    return name === undefined ? decoded : { json: undefined, error: `schema ${name} is not in ${location}` };
  }
}

export function formatOf({ type }: SchemaDecodeResult): ContentFormat {
  return FORMATS[type] ?? 'json';
}
