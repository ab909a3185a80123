import type { HeaderToWrite } from '../../../client/index.ts';
import { KeyValueSplitter } from '../../../common/base/text/lines/key-value-splitter.ts';

/** An error for a line that is not a record, or for contradictory reader properties. Kafka throws a KafkaException here. */
export class LineFormatError extends Error {}

/** One record from a line. Null means that there is no key or value. */
export interface LineRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly HeaderToWrite[];
}

const EMPTY_HEADERS: readonly HeaderToWrite[] = [];

function isTrue(value: string | undefined): boolean {
  return value !== undefined && value.trim().toLowerCase() === 'true';
}

/**
 * Reads records from lines like Kafka's LineMessageReader, the default of `--line-reader`. It supports the properties parse.key,
 * key.separator, parse.headers, headers.delimiter, headers.separator (a regular expression), headers.key.separator, ignore.error,
 * null.marker and topic.
 */
export class LineMessageReader {
  /** The topic for the records, from the property `topic`. */
  readonly topic: string;
  /** True when a line contains only the value. */
  readonly isValueOnly: boolean;
  /** Finds key and value in the bytes of a line; undefined when only {@link read} can do that. */
  readonly splitter: KeyValueSplitter | undefined;
  readonly #parseKey: boolean;
  readonly #keySeparator: string;
  readonly #parseHeaders: boolean;
  readonly #headersDelimiter: string;
  readonly #headersSeparator: RegExp;
  readonly #headersKeySeparator: string;
  readonly #ignoreError: boolean;
  readonly #nullMarker: string | undefined;
  #lineNumber = 0;

  /** Throws LineFormatError when two separators are equal, and SyntaxError when headers.separator is not a valid pattern. */
  constructor(properties: ReadonlyMap<string, string>) {
    this.topic = properties.get('topic') ?? '';
    this.#parseKey = isTrue(properties.get('parse.key'));
    this.#keySeparator = properties.get('key.separator') ?? '\t';
    this.#parseHeaders = isTrue(properties.get('parse.headers'));
    this.#headersDelimiter = properties.get('headers.delimiter') ?? '\t';
    const headersSeparator = properties.get('headers.separator') ?? ',';
    this.#headersSeparator = new RegExp(headersSeparator);
    this.#headersKeySeparator = properties.get('headers.key.separator') ?? ':';
    this.#ignoreError = isTrue(properties.get('ignore.error'));
    this.#nullMarker = properties.get('null.marker');
    this.isValueOnly = !this.#parseKey && !this.#parseHeaders && this.#nullMarker === undefined;
    const bytes = (text: string | undefined) => (text === undefined ? undefined : Buffer.from(text));
    if (!this.#parseHeaders && this.#keySeparator.isWellFormed() && this.#nullMarker?.isWellFormed() !== false)
      this.splitter = new KeyValueSplitter(
        bytes(this.#parseKey ? this.#keySeparator : undefined),
        bytes(this.#nullMarker),
      );
    const separators = { keySeparator: this.#keySeparator, headersSeparator, marker: this.#nullMarker };
    rejectEqualSeparators(separators, this.#headersDelimiter, this.#headersKeySeparator);
  }

  get lineNumber(): number {
    return this.#lineNumber;
  }

  /** True for a line of white space, unless that is the null marker. */
  isBlank(line: string): boolean {
    return line.trim() === '' && line !== this.#nullMarker;
  }

  /** Counts a line that {@link read} does not get, so that later errors have the right line number. */
  skipLine(): void {
    this.#lineNumber++;
  }

  /** Reads the next line. Throws LineFormatError when the line does not have the configured format. */
  read(line: string): LineRecord {
    this.#lineNumber++;
    const headers = this.#parseField(this.#parseHeaders, line, 0, this.#headersDelimiter, 'headers delimiter');
    const keyAt = headers === undefined ? 0 : headers.length + this.#headersDelimiter.length;
    const key = this.#parseField(this.#parseKey, line, keyAt, this.#keySeparator, 'key separator');
    const value = line.slice(keyAt + (key === undefined ? 0 : key.length + this.#keySeparator.length));
    return {
      key: key === undefined ? null : this.#bytes(key),
      value: this.#bytes(value),
      headers: headers === undefined || headers === this.#nullMarker ? EMPTY_HEADERS : this.#splitHeaders(headers),
    };
  }

  #bytes(text: string): Buffer | null {
    return text === this.#nullMarker ? null : Buffer.from(text);
  }

  #parseField(
    isConfigured: boolean,
    line: string,
    from: number,
    separator: string,
    separatorName: string,
  ): string | undefined {
    if (!isConfigured) return undefined;
    const at = line.indexOf(separator, from);
    if (at >= 0) return line.slice(from, at);
    if (this.#ignoreError) return undefined;
    throw new LineFormatError(`No ${separatorName} found on line number ${this.#lineNumber}: '${line}'`);
  }

  #splitHeaders(headers: string): HeaderToWrite[] {
    return splitAsJava(headers, this.#headersSeparator).map((pair) => {
      const at = pair.indexOf(this.#headersKeySeparator);
      if (at < 0) {
        if (this.#ignoreError) return { key: pair, value: null };
        throw new LineFormatError(`No header key separator found in pair '${pair}' on line number ${this.#lineNumber}`);
      }
      const key = pair.slice(0, at);
      if (key === this.#nullMarker) {
        throw new LineFormatError(
          `Header keys should not be equal to the null marker '${this.#nullMarker}' as they can't be null`,
        );
      }
      return { key, value: this.#bytes(pair.slice(at + this.#headersKeySeparator.length)) };
    });
  }
}

function rejectEqualSeparators(
  names: { keySeparator: string; headersSeparator: string; marker: string | undefined },
  headersDelimiter: string,
  headersKeySeparator: string,
): void {
  const pairs: [string, string | undefined, string, string][] = [
    ['headers.delimiter', headersDelimiter, 'headers.separator', names.headersSeparator],
    ['headers.delimiter', headersDelimiter, 'headers.key.separator', headersKeySeparator],
    ['headers.separator', names.headersSeparator, 'headers.key.separator', headersKeySeparator],
    ['null.marker', names.marker, 'key.separator', names.keySeparator],
    ['null.marker', names.marker, 'headers.separator', names.headersSeparator],
    ['null.marker', names.marker, 'headers.delimiter', headersDelimiter],
    ['null.marker', names.marker, 'headers.key.separator', headersKeySeparator],
  ];
  for (const [firstName, first, secondName, second] of pairs) {
    if (first === second) throw new LineFormatError(`${firstName} and ${secondName} may not be equal`);
  }
}

// Splits like Java's Pattern.split: trailing empty strings are dropped, a string without a separator is returned as is,
// and capture groups do not appear in the result.
function splitAsJava(text: string, separator: RegExp): string[] {
  const parts: string[] = [];
  const pattern = new RegExp(separator.source, 'g');
  let from = 0;
  for (const match of text.matchAll(pattern)) {
    const end = match.index + match[0].length;
    if (end === 0) continue;
    parts.push(text.slice(from, match.index));
    from = end;
  }
  if (parts.length === 0) return [text];
  parts.push(text.slice(from));
  while (parts.length > 0 && parts[parts.length - 1] === '') parts.pop();
  return parts;
}
