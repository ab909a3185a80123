import { attempt, messageOf } from '../../../common/base/errors.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { prependSchemaHeader, readSchemaId } from '../../../schema-registry/serde/record-decoder.ts';
import { type KeyOrValue, schemaPrefixLength } from '../../../schema-registry/serde/wire-format.ts';
import type { SchemaIdOrGuid, SchemaSource } from '../../../schema-registry/sources/source.ts';
import type { ConsoleOptions } from '../../../schema-registry/types.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { OutputBuffer } from '../../records/output-buffer.ts';
import { warnOfIgnoredFormatterProperties } from '../console/ignored-properties.ts';
import type { ConsoleRecordSource, VisitRecord } from '../console/message-loop.ts';
import {
  booleanProperty,
  type ConsoleSchemaRegistry,
  registryError,
  registryOpener,
} from '../console/schema-registry.ts';
import { type Deserializer, SerializationError } from '../formatters/deserializers.ts';
import {
  DefaultMessageFormatter,
  deserializerOf,
  type MessageFormatter,
  type RecordOrigin,
  type RecordView,
} from '../formatters/formatter.ts';
import { JsonMessageFormatter } from '../formatters/json-formatter.ts';
import { LatestVersionReader, type WrittenPayload } from './latest-version.ts';

const EMPTY = Buffer.alloc(0);
const STRING_KEYS_HINT =
  ' For text keys, add --key-deserializer org.apache.kafka.common.serialization.StringDeserializer';

function viewOf(
  { offset, timestamp }: RecordView,
  key: Buffer | null,
  value: Buffer | null,
  headers: ReturnType<RecordView['headers']>,
): RecordView {
  const valueLength = value?.length ?? -1;
  return {
    offset,
    timestamp,
    buffer: value ?? EMPTY,
    valueStart: 0,
    valueLength,
    key: () => key,
    value: () => value,
    headers: () => headers,
  };
}

function copyOf(record: RecordView): RecordView {
  const copy = (bytes: Buffer | null) => bytes && Buffer.from(bytes);
  const headers = record.headers().map(({ key, value }) => ({ key, value: copy(value) }));
  return viewOf(record, copy(record.key()), copy(record.value()), headers);
}

function rejectDeserializer(message: string, _logger: string, exception: string): never {
  throw usageError(safeLine(`${message} (${exception})`));
}

/** Decodes keys and values with their schemas, and prints them in the layout of Kafka's default formatter. */
export class SchemaMessageFormatter implements MessageFormatter {
  readonly #delegate: MessageFormatter;
  readonly #keyDeserializer: Deserializer | undefined;
  readonly #isJson: boolean;
  readonly #printsKey: boolean;
  /** Undefined unless schema ids are printed. */
  readonly #idSeparator: string | undefined;
  readonly #nullLiteral: string;
  readonly #options: ConsoleOptions;
  readonly #openRegistry: () => Promise<ConsoleSchemaRegistry>;
  readonly #latest: LatestVersionReader | undefined;
  #schemas: SchemaSource | undefined;
  #isClosed = false;

  constructor(properties: Properties, isJson: boolean, io: CommandContext) {
    const hasSchemaKeys = properties.get('key.deserializer')?.startsWith('io.confluent.kafka.serializers.');
    this.#keyDeserializer = hasSchemaKeys ? undefined : deserializerOf(properties, 'key', rejectDeserializer);
    const delegateProperties = new Map(properties);
    for (const name of ['key.deserializer', 'value.deserializer', 'print.value']) delegateProperties.delete(name);
    this.#delegate = new (isJson ? JsonMessageFormatter : DefaultMessageFormatter)(
      delegateProperties,
      rejectDeserializer,
    );
    this.#isJson = isJson;
    this.#printsKey = isJson || booleanProperty(properties, 'print.key');
    if (booleanProperty(properties, 'print.schema.ids') && !isJson)
      this.#idSeparator = properties.get('schema.id.separator') ?? '\t';
    this.#nullLiteral = properties.get('null.literal') ?? 'null';
    this.#options = {
      keepsFieldNames: booleanProperty(properties, 'preserve.json.field.name'),
      skipsValidation: !booleanProperty(properties, 'json.fail.invalid.schema', true),
    };
    this.#openRegistry = registryOpener(properties, 'read', io);
    if (booleanProperty(properties, 'use.latest.version')) this.#latest = new LatestVersionReader(properties, io);
    warnOfIgnoredFormatterProperties(properties, isJson, io);
  }

  /** Ends a poll at a record with a new schema, and delivers it after the lookup. If that fails, the poll is not committed. */
  withSchemaLookups(records: ConsoleRecordSource): ConsoleRecordSource {
    return {
      ...records,
      poll: async (timeoutMs, visit, maxRecords) => {
        let deferred: Parameters<VisitRecord> | undefined;
        const visitOrDefer: VisitRecord = (record, topic, partition) => {
          if (
            (this.#uncachedSchemaId(record, topic, 'value') ?? this.#uncachedSchemaId(record, topic, 'key')) ===
            undefined
          )
            return visit(record, topic, partition);
          deferred = [{ ...copyOf(record), timestampType: record.timestampType }, topic, partition];
          return false;
        };
        const count = await records.poll(timeoutMs, visitOrDefer, maxRecords);
        if (deferred === undefined) return count;
        for (const part of ['key', 'value'] as const) await this.#lookUp(deferred[0], deferred[1], part);
        visit(...deferred);
        return count;
      },
      close: (timeoutMs) => {
        this.#isClosed = true;
        this.#schemas?.close();
        return records.close(timeoutMs);
      },
    };
  }

  writeTo(record: RecordView, origin: RecordOrigin, output: OutputBuffer): void {
    const key = this.#printsKey ? this.#decode(record, origin, 'key') : null;
    this.#delegate.writeTo(
      viewOf(record, key, this.#decode(record, origin, 'value'), record.headers()),
      origin,
      output,
    );
  }

  #uncachedSchemaId(record: RecordView, topic: string, part: KeyOrValue): SchemaIdOrGuid | undefined {
    if (part === 'key' && (!this.#printsKey || this.#keyDeserializer !== undefined)) return undefined;
    const bytes = record[part]();
    const schemaId = bytes === null ? undefined : readSchemaId(prependSchemaHeader(bytes, record.headers(), part));
    if (schemaId === undefined || !this.#schemas?.getCached(schemaId, `${topic}-${part}`)) return schemaId;
    return this.#withoutLatestVersion(record, topic, part)?.schemaId;
  }

  /** The key or value, if its subject's latest version must be looked up. A malformed one fails later, when it is printed. */
  #withoutLatestVersion(record: RecordView, topic: string, part: KeyOrValue): WrittenPayload | undefined {
    const bytes = this.#latest && record[part]();
    const written = bytes && attempt(() => this.#unframe(bytes, record, topic, part));
    return written && typeof written === 'object' && this.#latest?.needsLookup(written) ? written : undefined;
  }

  /** Returns the reason when there is no known schema. */
  #unframe(bytes: Buffer, record: RecordView, topic: string, part: KeyOrValue): WrittenPayload | string {
    const framed = prependSchemaHeader(bytes, record.headers(), part);
    const schemaId = readSchemaId(framed);
    if (schemaId === undefined)
      return `Unknown magic byte! It has no schema id.${part === 'key' ? STRING_KEYS_HINT : ''}`;
    const schema = this.#schemas?.getCached(schemaId, `${topic}-${part}`);
    if (this.#schemas === undefined || typeof schema !== 'object')
      return `schema ${schemaId} was not found in ${this.#schemas?.displayName}`;
    const writer = this.#schemas.parsed(schema);
    const payload = framed.subarray(schemaPrefixLength(framed));
    return { topic, part, schemaId, writer, payload, message: this.#latest && writer.messageTypeOf?.(payload).name };
  }

  async #lookUp(record: RecordView, topic: string, part: KeyOrValue): Promise<void> {
    const schemaId = this.#uncachedSchemaId(record, topic, part);
    if (schemaId === undefined) return;
    try {
      this.#schemas ??= (await this.#openRegistry()).source;
      if (this.#isClosed) return this.#schemas.close();
      await this.#schemas.find(schemaId, `${topic}-${part}`, part === 'key' && this.#isJson);
      const written = this.#withoutLatestVersion(record, topic, part);
      if (written !== undefined) await this.#latest?.lookUp(written, this.#schemas);
    } catch (error) {
      throw registryError(`retrieving the ${part} schema with id ${schemaId}`, error);
    }
  }

  #decode(record: RecordView, { topic, partition }: RecordOrigin, part: KeyOrValue): Buffer | null {
    const bytes = record[part]();
    if (part === 'key' && this.#keyDeserializer !== undefined)
      return bytes && Buffer.from(this.#keyDeserializer(bytes));
    if (bytes === null)
      return this.#idSeparator === undefined
        ? null
        : this.#withId(this.#nullLiteral, part === 'key' ? this.#nullLiteral : 'null');
    try {
      const written = this.#unframe(bytes, record, topic, part);
      if (typeof written === 'string') {
        // JSON output always has the key, so one without a known schema is printed raw.
        if (part === 'key' && this.#isJson) return bytes;
        throw new Error(written);
      }
      const { writer, payload, schemaId } = written;
      const text = this.#latest?.toConsoleJson(written, this.#options) ?? writer.toConsoleJson(payload, this.#options);
      return this.#withId(text, schemaId);
    } catch (error) {
      const location = `the ${part} of ${topic}-${partition} at offset ${record.offset}`;
      throw new SerializationError(safeLine(`Error deserializing ${location}: ${messageOf(error)}`));
    }
  }

  #withId(text: string, id: SchemaIdOrGuid): Buffer {
    return Buffer.from(this.#idSeparator === undefined ? text : `${text}${this.#idSeparator}${id}`);
  }
}
