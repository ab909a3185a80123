import { BACKSLASH, COMMA, QUOTE, SPACE } from './ascii.ts';
import { JsonCommentStripper } from './json-comments.ts';
import { LineError } from './line-scanner.ts';

/** Receives a line or a JSON value, with the number of its first line. */
export type EntryHandler = (entry: Buffer, lineNumber: number) => void;

const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const LINE_FEED = Buffer.from('\n');

const isWhitespace = (byte: number | undefined): boolean => byte === SPACE || byte === 0x09 || byte === 0x0d;

function skipWhitespace(line: Buffer, from: number): number {
  let at = from;
  while (at < line.length && isWhitespace(line[at])) at++;
  return at;
}

/**
 * Finds the JSON values in lines: one on each line, one over several lines, or the items of an array. It tracks only
 * brackets and strings. A malformed value is emitted as soon as that is detected, and the parser reports the error.
 */
export class JsonSplitter {
  readonly #onValue: EntryHandler;
  readonly #splitsArrays: boolean;
  readonly #maxBytes: number;
  /** The earlier lines of the value that is open. */
  #chunks: Buffer[] = [];
  #sizeBytes = 0;
  #firstLine = 0;
  #depth = 0;
  /** The last non-whitespace byte outside of strings. */
  #lastByte: number | undefined;
  /** The first line of the array whose items are the values; undefined outside of it. */
  #arrayLine: number | undefined;
  /** Set when comments and trailing commas are allowed. Both are overwritten with spaces. */
  readonly #comments: JsonCommentStripper | undefined;
  /** The position of the last comma, if it follows a value. */
  #commaLine: Buffer | undefined;
  #commaAt = 0;

  /** @param inputFormat with `value`, an array is one value; `records` allows comments and trailing commas */
  constructor(onValue: EntryHandler, inputFormat: 'value' | 'items' | 'records', maxBytes: number) {
    this.#onValue = onValue;
    this.#splitsArrays = inputFormat !== 'value';
    this.#comments = inputFormat === 'records' ? new JsonCommentStripper() : undefined;
    this.#maxBytes = maxBytes;
  }

  /** True when the next line continues a value, an array or a comment. */
  get isIncomplete(): boolean {
    return this.#chunks.length > 0 || this.#arrayLine !== undefined || this.#comments?.isOpen === true;
  }

  /** Throws LineError. */
  push(line: Buffer, lineNumber: number): void {
    this.#comments?.strip(line, lineNumber);
    let at = this.#chunks.length > 0 ? this.#readValue(line, 0) : 0;
    for (at = skipWhitespace(line, at); at < line.length; at = skipWhitespace(line, at)) {
      const byte = line[at];
      const isInArray = this.#arrayLine !== undefined;
      const isAfterItem = isInArray && this.#lastByte !== COMMA && this.#lastByte !== OPEN_ARRAY;
      const mayEnd = this.#lastByte !== COMMA || this.#comments !== undefined;
      if (isInArray && (byte === COMMA ? isAfterItem : byte === CLOSE_ARRAY && mayEnd)) {
        if (byte === CLOSE_ARRAY) this.#arrayLine = undefined;
        this.#lastByte = line[at++];
      } else if (isAfterItem || (isInArray && (byte === COMMA || byte === CLOSE_ARRAY))) {
        throw new LineError(lineNumber, 'it is not valid JSON: the items of an array need one comma between them');
      } else if (!isInArray && byte === OPEN_ARRAY && this.#splitsArrays) {
        this.#arrayLine = lineNumber;
        this.#lastByte = line[at++];
      } else if (isInArray || byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
        this.#firstLine = lineNumber;
        at = this.#readValue(line, at);
      } else {
        this.#onValue(line, lineNumber);
        return;
      }
    }
  }

  /** Throws LineError when the input ends within the array. */
  end(): void {
    this.#comments?.end();
    if (this.#chunks.length > 0) this.#emit(Buffer.alloc(0));
    if (this.#arrayLine !== undefined) throw new LineError(this.#arrayLine, 'it begins an array that has no end');
  }

  /** Reads to the end of a value or of the line, and returns the position there. */
  #readValue(line: Buffer, start: number): number {
    const { length } = line;
    let end = -1;
    for (let at = start; at < length && end < 0; at++) {
      const byte = line[at];
      if (isWhitespace(byte)) continue;
      if (this.#depth === 0 && (byte === COMMA || byte === CLOSE_ARRAY)) {
        end = at;
        break;
      }
      if (byte === QUOTE) {
        for (at++; at < length && line[at] !== QUOTE; at++) if (line[at] === BACKSLASH) at++;
        if (at >= length) end = length;
      } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
        const last = this.#lastByte;
        if (this.#depth++ > 0 && last !== COLON && last !== COMMA && last !== OPEN_ARRAY) end = length;
      } else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
        if (this.#lastByte === COMMA && this.#commaLine !== undefined) this.#commaLine[this.#commaAt] = SPACE;
        if (--this.#depth <= 0) {
          const isFollowed = this.#arrayLine !== undefined || line[skipWhitespace(line, at + 1)] === OPEN_OBJECT;
          end = isFollowed ? at + 1 : length;
        }
      } else if (byte === COMMA && this.#comments !== undefined) {
        this.#commaLine = this.#lastByte === OPEN_OBJECT || this.#lastByte === OPEN_ARRAY ? undefined : line;
        this.#commaAt = at;
      }
      this.#lastByte = byte;
    }
    if (end >= 0 || this.#depth === 0) {
      if (end < 0) end = length;
      this.#emit(end - start === length ? line : line.subarray(start, end));
      return end;
    }
    this.#chunks.push(line.subarray(start), LINE_FEED);
    // Count the overhead of each line's Buffer object too.
    this.#sizeBytes += length - start + 32;
    if (this.#sizeBytes > this.#maxBytes)
      throw LineError.tooLong(this.#firstLine, this.#maxBytes, 'the JSON that begins here');
    return length;
  }

  #emit(last: Buffer): void {
    const value = this.#chunks.length === 0 ? last : Buffer.concat([...this.#chunks, last]);
    if (this.#chunks.length > 0) this.#chunks = [];
    this.#sizeBytes = 0;
    this.#depth = 0;
    this.#commaLine = undefined;
    this.#onValue(value, this.#firstLine);
  }
}
