import { keySpan, type Span, spanOf, valueSpan } from '../../client/consumer/fetched-record.ts';
import { type ConsumerRecordView, jsonField } from '../../client/record-json.ts';
import { safeText } from '../../common/base/text/escape.ts';
import type { OutputBuffer } from './output-buffer.ts';

/** The schema of a decoded key or value. `original` has the stored bytes in base64. */
type SchemaJson = { id?: number; guid?: string; type: string; message?: string; original: string };
type JsonValue = null | boolean | number | string | JsonValue[] | { [name: string]: JsonValue };
/** Bytes that are not UTF-8 are in base64. */
type KeyValueJson = { key: string | null; keyEncoding?: 'base64'; value: string | null; valueEncoding?: 'base64' };

/** One line of `ottla consume --output json`. */
export interface RecordJson extends KeyValueJson {
  topic: string;
  partition: number;
  offset: number;
  /** Milliseconds since 1970. */
  timestamp: number | null;
  timestampType: ConsumerRecordView['timestampType'];
  headers: KeyValueJson[];
  keySchema?: SchemaJson;
  decodedKey?: JsonValue;
  valueSchema?: SchemaJson;
  decodedValue?: JsonValue;
}

const TIMESTAMP = Buffer.from(',"timestamp":');
const NULL = Buffer.from('null');
const BEFORE_KEY = Buffer.from('],"key":');
const BEFORE_FIRST_HEADER = Buffer.from('{"key":');
const BEFORE_NEXT_HEADER = Buffer.from(',{"key":');
const AFTER_HEADER = Buffer.from('}');
const LINE_END = Buffer.from('}\n');
const BEFORE_VALUE = Buffer.from(',"value":');

/** Writes a key or value, whose name was written before. */
function writePart(name: 'key' | 'value', { buffer, start, length }: Span, output: OutputBuffer): void {
  if (length < 0) output.write(NULL);
  else if (!output.tryWriteAsciiJson(buffer, start, start + length)) {
    const members = JSON.stringify(jsonField(name, buffer.subarray(start, start + length)));
    output.writeText(safeText(members.slice(`{"${name}":`.length, -1)));
  }
}

/**
 * Writes the same JSON as `recordToJson`, from the bytes of a record to the bytes of the output. Characters that could control a
 * terminal are escaped.
 */
export class JsonLineWriter {
  #topic: string | undefined;
  #partition = 0;
  #beforeOffset = NULL;
  #timestampType: string | undefined;
  #beforeHeaders = NULL;

  /** Writes all but the closing brace, so that the caller can add members. */
  begin(record: ConsumerRecordView, output: OutputBuffer): void {
    const { topic, partition, timestampMs, timestampType, headers } = record;
    if (partition !== this.#partition || topic !== this.#topic) {
      [this.#topic, this.#partition] = [topic, partition];
      this.#beforeOffset = Buffer.from(
        `{"topic":${safeText(JSON.stringify(topic))},"partition":${partition},"offset":`,
      );
    }
    if (timestampType !== this.#timestampType) {
      this.#timestampType = timestampType;
      this.#beforeHeaders = Buffer.from(`,"timestampType":${JSON.stringify(timestampType)},"headers":[`);
    }
    output.write(this.#beforeOffset);
    output.writeInteger(record.offset);
    output.write(TIMESTAMP);
    if (timestampMs === undefined) output.write(NULL);
    else output.writeInteger(timestampMs);
    output.write(this.#beforeHeaders);
    let before = BEFORE_FIRST_HEADER;
    for (const { key, keyBytes, value } of headers) {
      output.write(before);
      before = BEFORE_NEXT_HEADER;
      writePart('key', spanOf(keyBytes ?? Buffer.from(key)), output);
      output.write(BEFORE_VALUE);
      writePart('value', spanOf(value), output);
      output.write(AFTER_HEADER);
    }
    output.write(BEFORE_KEY);
    writePart('key', keySpan(record), output);
    output.write(BEFORE_VALUE);
    writePart('value', valueSpan(record), output);
  }

  /** Closes the object and ends the line. */
  end(output: OutputBuffer): void {
    output.write(LINE_END);
  }
}
