import { messageOf } from '../../../base/errors.ts';
import { safeLine } from '../../../base/text/escape.ts';
import type { Properties } from '../../../configs/properties.ts';
import { nameIn, withHeader } from '../../../registry/serde/record-decoder.ts';
import { lengthOfName, type Part } from '../../../registry/serde/schema-marks.ts';
import type { SchemaName, SchemaSource } from '../../../registry/sources/source.ts';
import type { ConsoleOptions } from '../../../registry/types.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { OutputBuffer } from '../../records/output-buffer.ts';
import type { RecordSource, VisitRecord } from '../console/message-loop.ts';
import { flagIn, type Registry, registryError, registryOpener } from '../console/schema-registry.ts';
import { type Deserializer, SerializationError } from '../formatters/deserializers.ts';
import {
  DefaultMessageFormatter,
  deserializerOf,
  type MessageFormatter,
  type RecordOrigin,
  type RecordView,
} from '../formatters/formatter.ts';
import { JsonMessageFormatter } from '../formatters/json-formatter.ts';

const EMPTY = Buffer.alloc(0);
const STRING_KEYS = ' For text keys, add --key-deserializer org.apache.kafka.common.serialization.StringDeserializer';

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
  readonly #layout: MessageFormatter;
  readonly #keyDeserializer: Deserializer | undefined;
  readonly #isJson: boolean;
  readonly #printsKey: boolean;
  /** Undefined unless schema ids are printed. */
  readonly #idSeparator: string | undefined;
  readonly #nullLiteral: string;
  readonly #options: ConsoleOptions;
  readonly #open: () => Promise<Registry>;
  #schemas: SchemaSource | undefined;
  #isClosed = false;

  constructor(properties: Properties, isJson: boolean, io: CommandContext) {
    const hasSchemaKeys = properties.get('key.deserializer')?.startsWith('io.confluent.kafka.serializers.');
    this.#keyDeserializer = hasSchemaKeys ? undefined : deserializerOf(properties, 'key', rejectDeserializer);
    const layout = new Map(properties);
    for (const name of ['key.deserializer', 'value.deserializer', 'print.value']) layout.delete(name);
    this.#layout = new (isJson ? JsonMessageFormatter : DefaultMessageFormatter)(layout, rejectDeserializer);
    this.#isJson = isJson;
    this.#printsKey = isJson || flagIn(properties, 'print.key');
    if (flagIn(properties, 'print.schema.ids') && !isJson)
      this.#idSeparator = properties.get('schema.id.separator') ?? '\t';
    this.#nullLiteral = properties.get('null.literal') ?? 'null';
    this.#options = {
      keepsFieldNames: flagIn(properties, 'preserve.json.field.name'),
      skipsValidation: !flagIn(properties, 'json.fail.invalid.schema', true),
    };
    this.#open = registryOpener(properties, 'read', io);
  }

  /** Ends a poll at a record with a new schema, and delivers it after the lookup. If that fails, the poll is not committed. */
  withLookups(records: RecordSource): RecordSource {
    return {
      ...records,
      poll: async (timeoutMs, visit, maxRecords) => {
        let held: Parameters<VisitRecord> | undefined;
        const visitOrHold: VisitRecord = (record, topic, partition) => {
          if ((this.#unknownSchema(record, topic, 'value') ?? this.#unknownSchema(record, topic, 'key')) === undefined)
            return visit(record, topic, partition);
          held = [{ ...copyOf(record), timestampType: record.timestampType }, topic, partition];
          return false;
        };
        const count = await records.poll(timeoutMs, visitOrHold, maxRecords);
        if (held === undefined) return count;
        for (const part of ['key', 'value'] as const) await this.#lookUp(held[0], held[1], part);
        visit(...held);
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
    const key = this.#printsKey ? this.#printed(record, origin, 'key') : null;
    this.#layout.writeTo(viewOf(record, key, this.#printed(record, origin, 'value'), record.headers()), origin, output);
  }

  #unknownSchema(record: RecordView, topic: string, part: Part): SchemaName | undefined {
    if (part === 'key' && (!this.#printsKey || this.#keyDeserializer !== undefined)) return undefined;
    const bytes = record[part]();
    const name = bytes === null ? undefined : nameIn(withHeader(bytes, record.headers(), part));
    return name === undefined || this.#schemas?.known(name, `${topic}-${part}`) ? undefined : name;
  }

  async #lookUp(record: RecordView, topic: string, part: Part): Promise<void> {
    const name = this.#unknownSchema(record, topic, part);
    if (name === undefined) return;
    try {
      this.#schemas ??= (await this.#open()).source;
      if (this.#isClosed) this.#schemas.close();
      else await this.#schemas.find(name, `${topic}-${part}`, part === 'key' && this.#isJson);
    } catch (error) {
      throw registryError(`retrieving the ${part} schema with id ${name}`, error);
    }
  }

  #printed(record: RecordView, { topic, partition }: RecordOrigin, part: Part): Buffer | null {
    const bytes = record[part]();
    if (part === 'key' && this.#keyDeserializer !== undefined)
      return bytes && Buffer.from(this.#keyDeserializer(bytes));
    if (bytes === null)
      return this.#idSeparator === undefined
        ? null
        : this.#withId(this.#nullLiteral, part === 'key' ? this.#nullLiteral : 'null');
    const whole = withHeader(bytes, record.headers(), part);
    const name = nameIn(whole);
    const schema = name === undefined ? undefined : this.#schemas?.known(name, `${topic}-${part}`);
    // JSON output always has the key, so one without a known schema is printed raw.
    if (typeof schema !== 'object' && part === 'key' && this.#isJson) return bytes;
    try {
      if (name === undefined)
        throw new Error(`Unknown magic byte! It has no schema id.${part === 'key' ? STRING_KEYS : ''}`);
      if (this.#schemas === undefined || typeof schema !== 'object')
        throw new Error(`schema ${name} was not found in ${this.#schemas?.place}`);
      return this.#withId(
        this.#schemas.parsed(schema).toConsoleJson(whole.subarray(lengthOfName(whole)), this.#options),
        name,
      );
    } catch (error) {
      const place = `the ${part} of ${topic}-${partition} at offset ${record.offset}`;
      throw new SerializationError(safeLine(`Error deserializing ${place}: ${messageOf(error)}`));
    }
  }

  #withId(text: string, id: SchemaName): Buffer {
    return Buffer.from(this.#idSeparator === undefined ? text : `${text}${this.#idSeparator}${id}`);
  }
}
