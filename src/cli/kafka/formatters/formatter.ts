import type { OutputBuffer } from '../../records/output-buffer.ts';
import { type Deserializer, DeserializerSettingError, findDeserializer } from './deserializers.ts';

/** A record as formatters see it. Positions refer to `buffer`. The cursor over a fetched batch has this shape. */
export interface RecordView {
  readonly buffer: Buffer;
  readonly offset: number;
  /** The time in ms since 1970; -1 when there is none. */
  readonly timestamp: number;
  readonly valueStart: number;
  /** -1 when the value is null. */
  readonly valueLength: number;
  key(): Buffer | null;
  value(): Buffer | null;
  headers(): readonly { readonly key: string; readonly value: Buffer | null }[];
}

/** Data that is the same for all records of a batch. */
export interface RecordOrigin {
  readonly topic: string;
  readonly partition: number;
  readonly timestampType: 'CreateTime' | 'LogAppendTime' | 'NoTimestampType';
  /** The number of times that a share consumer has received the record. */
  readonly deliveryCount?: number | undefined;
}

/** Prints records, like Java's MessageFormatter. */
export interface MessageFormatter {
  /** Writes one record. Throws when that fails, for example with a deserializer's SerializationError. */
  writeTo(record: RecordView, origin: RecordOrigin, output: OutputBuffer): void;
}

/** Reports an ERROR line of a Java logger and the exception that follows it. */
export type ReportError = (message: string, loggerClass: string, exception: string) => void;

type WriteField = MessageFormatter['writeTo'];

const LINE_FEED = 0x0a;
const FORMATTER_LOGGER = 'org.apache.kafka.tools.consumer.DefaultMessageFormatter';

function isTrue(value: string): boolean {
  return value.trim().toLowerCase() === 'true';
}

/**
 * Kafka's DefaultMessageFormatter. It prints the fields that the print.* properties select, in a fixed order, with key.separator
 * between them and line.separator at the end.
 */
export class DefaultMessageFormatter implements MessageFormatter {
  /** The printed fields in their order, each with the separator that follows it. */
  readonly #fields: readonly { readonly write: WriteField; readonly separator: Buffer }[];
  readonly #headersSeparator: Buffer;
  readonly #nullLiteral: Buffer;
  readonly #isValueOnly: boolean;

  constructor(properties: ReadonlyMap<string, string>, reportError: ReportError) {
    const bytes = (name: string, defaultValue: string) => Buffer.from(properties.get(name) ?? defaultValue);
    const keySeparator = bytes('key.separator', '\t');
    const lineSeparator = bytes('line.separator', '\n');
    this.#headersSeparator = bytes('headers.separator', ',');
    this.#nullLiteral = bytes('null.literal', 'null');
    const keyDeserializer = deserializerOf(properties, 'key', reportError);
    const valueDeserializer = deserializerOf(properties, 'value', reportError);
    const headersDeserializer = deserializerOf(properties, 'headers', reportError);
    const writers: Record<string, WriteField> = {
      timestamp: (record, { timestampType }, output) =>
        output.writeText(timestampType === 'NoTimestampType' ? 'NO_TIMESTAMP' : `${timestampType}:${record.timestamp}`),
      partition: (_record, origin, output) => output.writeText(`Partition:${origin.partition}`),
      offset: (record, _origin, output) => output.writeText(`Offset:${record.offset}`),
      delivery: (_record, origin, output) => output.writeText(`Delivery:${origin.deliveryCount ?? 'NOT_PRESENT'}`),
      // Kafka's tool does not pass the leader epoch to the formatter, not even in Kafka 4.4.
      epoch: (_record, _origin, output) => output.writeText('Epoch:NOT_PRESENT'),
      headers: (record, _origin, output) => this.#writeHeaders(record, headersDeserializer, output),
      key: (record, _origin, output) => this.#writeBytes(record.key(), keyDeserializer, output),
      value: (record, _origin, output) => this.#writeBytes(record.value(), valueDeserializer, output),
    };
    const printed = Object.entries(writers).filter(([name]) =>
      isTrue(properties.get(`print.${name}`) ?? String(name === 'value')),
    );
    this.#fields = printed.map(([, write], i) => ({
      write,
      separator: i === printed.length - 1 ? lineSeparator : keySeparator,
    }));
    const isValueAlone = printed[0]?.[0] === 'value';
    this.#isValueOnly = isValueAlone && valueDeserializer === undefined && lineSeparator.toString() === '\n';
  }

  writeTo(record: RecordView, origin: RecordOrigin, output: OutputBuffer): void {
    // The most frequent case: only the value is printed.
    if (this.#isValueOnly && record.valueLength >= 0) {
      output.writeSliceAndByte(record.buffer, record.valueStart, record.valueStart + record.valueLength, LINE_FEED);
      return;
    }
    for (const { write, separator } of this.#fields) {
      write(record, origin, output);
      output.write(separator);
    }
  }

  #writeHeaders(record: RecordView, deserializer: Deserializer | undefined, output: OutputBuffer): void {
    const headers = record.headers();
    if (headers.length === 0) output.writeText('NO_HEADERS');
    headers.forEach((header, i) => {
      if (i > 0) output.write(this.#headersSeparator);
      output.writeText(`${header.key}:`);
      this.#writeBytes(header.value, deserializer, output);
    });
  }

  // The null literal also goes through the deserializer, which may reject it. Kafka does the same.
  #writeBytes(bytes: Buffer | null, deserializer: Deserializer | undefined, output: OutputBuffer): void {
    const nonNullBytes = bytes ?? this.#nullLiteral;
    const printed = deserializer === undefined ? nonNullBytes : deserializer(nonNullBytes);
    if (typeof printed === 'string') output.writeText(printed);
    else output.write(printed);
  }
}

/** Finds the deserializer that a property names. An unknown one is reported, and the bytes are then printed unchanged. */
export function deserializerOf(
  properties: ReadonlyMap<string, string>,
  part: 'key' | 'value' | 'headers',
  reportError: ReportError,
): Deserializer | undefined {
  const className = properties.get(`${part}.deserializer`);
  if (className === undefined) return undefined;
  let exception = `java.lang.ClassNotFoundException: ${className}`;
  try {
    const deserializer = findDeserializer(
      className,
      (name) => properties.get(`${part}.deserializer.${name}`),
      part === 'key',
    );
    if (deserializer !== undefined) return deserializer;
  } catch (error) {
    if (!(error instanceof DeserializerSettingError)) throw error;
    exception = `java.lang.IllegalArgumentException: ${part}.deserializer.${error.message}`;
  }
  reportError(`Unable to instantiate a deserializer from ${className}`, FORMATTER_LOGGER, exception);
  return undefined;
}

/** Prints nothing, but the records are still counted. */
export class NoOpMessageFormatter implements MessageFormatter {
  writeTo(): void {}
}
