import { JsonLineWriter } from '../../records/json-line.ts';
import type { OutputBuffer } from '../../records/output-buffer.ts';
import type { Deserializer } from './deserializers.ts';
import {
  deserializerOf,
  type MessageFormatter,
  type RecordOrigin,
  type RecordView,
  type ReportError,
} from './formatter.ts';

/**
 * The formatter for `--output json`. It prints each record as one JSON object per line, which `ottla produce --input json` can
 * read. Keys, values and headers are printed unchanged unless the formatter's properties name deserializers for them.
 */
export class JsonMessageFormatter implements MessageFormatter {
  readonly #writer = new JsonLineWriter();
  readonly #key: Deserializer | undefined;
  readonly #value: Deserializer | undefined;
  readonly #headers: Deserializer | undefined;

  /** @param properties those of the default formatter; only the three deserializers are used */
  constructor(properties: ReadonlyMap<string, string>, reportError: ReportError) {
    this.#key = deserializerOf(properties, 'key', reportError);
    this.#value = deserializerOf(properties, 'value', reportError);
    this.#headers = deserializerOf(properties, 'headers', reportError);
  }

  writeTo(record: RecordView, origin: RecordOrigin, output: OutputBuffer): void {
    const { topic, partition, timestampType, deliveryCount } = origin;
    const hasTimestamp = record.timestamp >= 0 && timestampType !== 'NoTimestampType';
    const decoded = {
      topic,
      partition,
      offset: record.offset,
      timestampMs: hasTimestamp ? record.timestamp : undefined,
      timestampType,
      headers: record.headers().map((header) => ({ ...header, value: readBytes(header.value, this.#headers) })),
      key: readBytes(record.key(), this.#key),
      value: readBytes(record.value(), this.#value),
    };
    this.#writer.begin(decoded, output);
    if (deliveryCount !== undefined) output.writeText(`,"deliveryCount":${deliveryCount}`);
    this.#writer.end(output);
  }
}

function readBytes(bytes: Buffer | null, deserializer: Deserializer | undefined): Buffer | null {
  return bytes === null || deserializer === undefined ? bytes : Buffer.from(deserializer(bytes));
}
