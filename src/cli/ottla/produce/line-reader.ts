import { isUtf8 } from 'node:buffer';
import { NoValueError, RecordFormatError, type RecordFromJson, recordFromJson } from '../../../client/record-json.ts';
import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { compactJson, isJson } from '../../../common/base/text/json-reader.ts';
import { fromLatin1, type InputEncoding } from '../../../common/base/text/lines/input.ts';
import { KeyValueSplitter } from '../../../common/base/text/lines/key-value-splitter.ts';
import { withoutStaleSchemaHeaders } from '../../../schema-registry/serde/wire-format.ts';

/** Options that control how a line becomes a record. */
export interface LineOptions {
  readonly input: 'text' | 'json';
  readonly encoding: InputEncoding;
  readonly keySeparator?: Buffer;
  /** True when an empty key or value is null. */
  readonly tombstone?: boolean;
  readonly key?: string;
  /** Headers in the form `NAME=VALUE`. */
  readonly header: readonly string[];
  /** The subject or id of the schema for the values; true = that of the topic. */
  readonly schema?: string | true;
}

const LINE_FEED = 0x0a;

/** Converts a line or a JSON value to a record; returns undefined for an empty line that cannot be one. Throws RecordFormatError. */
export type LineReader = (line: Buffer) => RecordFromJson | undefined;

/** The key and the headers that the options give to all records. */
export function commonKeyAndHeaders(options: LineOptions): Pick<RecordFromJson, 'key' | 'headers'> {
  const headers = options.header.map((text) => {
    const key = text.slice(0, text.indexOf('='));
    return { key, keyBytes: Buffer.from(key), value: Buffer.from(text.slice(key.length + 1)) };
  });
  return { key: options.key === undefined ? null : Buffer.from(options.key), headers };
}

/** Finds the key and the value in the lines of plain text. */
export function createKeyValueSplitter({ keySeparator, encoding, tombstone }: LineOptions): KeyValueSplitter {
  // Lines are converted to UTF-8 before they are split, so the separator must be too.
  const isLatin1 = encoding === 'latin1' && keySeparator !== undefined && !isUtf8(keySeparator);
  return new KeyValueSplitter(isLatin1 ? fromLatin1(keySeparator) : keySeparator, tombstone ? EMPTY_BUFFER : undefined);
}

/** @param onUnknownField called for each ignored field of a JSON line */
export function lineReader(options: LineOptions, onUnknownField: (name: string) => void): LineReader {
  const { key, headers } = commonKeyAndHeaders(options);
  const { keySeparator, schema, tombstone } = options;
  if (options.input === 'json') {
    return (line) => {
      const text = line.toString();
      if (text.includes('\ufffd') && !isUtf8(line)) {
        throw new RecordFormatError('it is not UTF-8; if it is Latin-1, add --encoding latin1');
      }
      if (text.trim() === '') return undefined;
      let record = recordOfLine(text, onUnknownField);
      if (key !== null)
        record = {
          ...record,
          key,
          keyEncodingInfo: record.keyEncodingInfo && { ...record.keyEncodingInfo, form: 'string' },
        };
      if (schema === undefined) record = withoutStaleSchemaHeaders(record);
      return headers.length === 0 ? record : { ...record, headers: [...record.headers, ...headers] };
    };
  }
  const splitter = createKeyValueSplitter(options);
  return (entry) => {
    const isValue = schema !== undefined && keySeparator === undefined;
    if (isValue && entry.length === 0 && !tombstone) return undefined;
    const line = isValue && entry.includes(LINE_FEED) ? minifyJson(entry) : entry;
    if (!splitter.split(line, 0, line.length)) {
      if (line.toString().trim() === '') return undefined;
      throw new RecordFormatError(`it has no ${separatorText(keySeparator ?? EMPTY_BUFFER)} between key and value`);
    }
    const part = (start: number, length: number) => (length < 0 ? null : line.subarray(start, start + length));
    return {
      topic: undefined,
      partition: undefined,
      timestampMs: undefined,
      headers,
      key: keySeparator === undefined ? key : part(splitter.keyStart, splitter.keyLength),
      value: part(splitter.valueStart, splitter.valueLength),
    };
  };
}

function separatorText(separator: Buffer): string {
  return isUtf8(separator) ? JSON.stringify(separator.toString()) : separator.toString('hex').replace(/../g, '\\x$&');
}

function recordOfLine(text: string, onUnknownField: (name: string) => void): RecordFromJson {
  try {
    return recordFromJson(text, onUnknownField);
  } catch (error) {
    if (!(error instanceof NoValueError)) throw error;
    const asFile = '--file PATH sends a whole file as one record';
    const hint = text.includes('\n')
      ? `without --input json, ${asFile}`
      : `a line that is itself the value is sent without --input json, and then ${asFile}`;
    throw new RecordFormatError(`${error.message}; ${hint}`);
  }
}

/** Minifies multi-line JSON. Other text is returned unchanged, and fails later. */
function minifyJson(bytes: Buffer): Buffer {
  const text = bytes.toString();
  return isJson(text) && isUtf8(bytes) ? Buffer.from(compactJson(text)) : bytes;
}
