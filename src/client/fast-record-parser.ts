import { isUtf8 } from 'node:buffer';
import { EMPTY_BUFFER } from '../common/base/bytes.ts';
import { attempt } from '../common/base/errors.ts';
import { isJson, JsonReader } from '../common/base/text/json-reader.ts';
import { BACKSLASH, COMMA, QUOTE, SPACE, ZERO } from '../common/base/text/lines/ascii.ts';
import { hasBytesAt, type KeyAndValue } from '../common/base/text/lines/key-value-splitter.ts';
import { type ClientRecordHeader, plainBytes } from './record-json.ts';

const FIRST_NOT_ASCII = 0x80;
/** Integers with up to this many digits are exact as doubles. */
const MAX_DIGITS = 15;
/** The fast path is no faster for longer lines. */
const MAX_LINE_BYTES = 64 * 1024;
/** Returned instead of a length. */
const NO_MATCH = -2;

/** The supported fields, in the order of `recordToJson`. */
const FIELDS = ['topic', 'partition', 'offset', 'timestamp', 'timestampType', 'headers', 'key', 'value'] as const;
const NAMES = FIELDS.map((field) => packName(Buffer.from(`"${field}":`)));
const VALUE_BIT = 1 << FIELDS.indexOf('value');
const KEY_NAME = Buffer.from('"key":');
const VALUE_NAME = Buffer.from('"value":');
const NULL = Buffer.from('null');
const BEGIN = Buffer.from('{');
const END = Buffer.from('}');
const LIST_BEGIN = Buffer.from('[');
const LIST_END = Buffer.from(']');
const NO_HEADERS: readonly ClientRecordHeader[] = [];

/** The byte for each single-letter escape; 0 for `\u` and for invalid escapes. */
const ESCAPED = new Uint8Array(256);
for (const letter of '"\\/bfnrt') ESCAPED[letter.charCodeAt(0)] = String(JSON.parse(`"\\${letter}"`)).charCodeAt(0);

interface PackedName {
  readonly length: number;
  readonly words: readonly number[];
}

function packName(bytes: Buffer): PackedName {
  const { length } = bytes;
  const word = (_: unknown, index: number): number => bytes.readInt32LE(Math.min(4 * index, length - 4));
  return { length, words: Array.from({ length: Math.ceil(length / 4) }, word) };
}

/**
 * A fast path for `recordFromJson`: it matches the bytes of a line against the common shape of a record, without
 * allocating objects or strings. It declines every other line, so all errors and warnings come from `recordFromJson`.
 * It does not parse nested JSON; a key or value that is not a simple string is left to JsonReader. The fields describe
 * the last line that matched.
 */
export class FastRecordParser implements KeyAndValue {
  /** Holds the key and the value, without their escapes. */
  readonly bytes = Buffer.allocUnsafe(MAX_LINE_BYTES);
  keyStart = 0;
  keyLength = -1;
  valueStart = 0;
  valueLength = -1;
  topic: string | undefined;
  /** -1 when the line names none. */
  partition = -1;
  /** -1 when the line names none. */
  timestampMs = -1;
  headers = NO_HEADERS;
  #source: Buffer = EMPTY_BUFFER;
  #view: DataView = new DataView(EMPTY_BUFFER.buffer, 0, 0);
  #at = 0;
  #end = 0;
  /** The end of the used part of `bytes`. */
  #outputLength = 0;
  #isAscii = true;
  /** Most lines name the topic of the line before them. */
  #lastTopic = { name: '', bytes: EMPTY_BUFFER };

  /** Returns false when the line must be read by `recordFromJson`. */
  match(source: Buffer, start: number, end: number): boolean {
    if (end - start > MAX_LINE_BYTES) return false;
    if (source !== this.#source) this.#view = new DataView(source.buffer, source.byteOffset, source.length);
    this.#source = source;
    this.#at = start;
    this.#end = end;
    this.#outputLength = 0;
    this.#isAscii = true;
    this.topic = undefined;
    this.partition = this.timestampMs = this.keyLength = -1;
    this.headers = NO_HEADERS;
    if (!this.#trySkip(BEGIN)) return false;
    let seen = 0;
    let field = -1;
    do {
      field = this.#readName(field + 1);
      if (field < 0 || (seen & (1 << field)) !== 0 || !this.#readField(FIELDS[field])) return false;
      seen |= 1 << field;
    } while (this.#trySkipComma());
    if ((seen & VALUE_BIT) === 0 || !this.#trySkip(END) || this.#at !== end) return false;
    return this.#isAscii || isUtf8(source.subarray(start, end));
  }

  /** Reads the name of a field, and returns its index or -1. It tries the expected one first. */
  #readName(expected: number): number {
    for (let field = expected; field < NAMES.length; field++) if (this.#trySkipName(NAMES[field])) return field;
    for (let field = 0; field < expected; field++) if (this.#trySkipName(NAMES[field])) return field;
    return -1;
  }

  /** Names are a third of a line, so four bytes are compared at a time. The last word overlaps the one before it. */
  #trySkipName(name: PackedName | undefined): boolean {
    const at = this.#at;
    if (name === undefined || at + name.length > this.#end) return false;
    const { words, length } = name;
    const view = this.#view;
    for (let index = 0; index < words.length; index++)
      if (view.getInt32(at + Math.min(4 * index, length - 4), true) !== words[index]) return false;
    this.#moveTo(at + length);
    return true;
  }

  #readField(field: (typeof FIELDS)[number] | undefined): boolean {
    switch (field) {
      case 'topic':
        return this.#readTopic();
      case 'partition':
        this.partition = this.#readInteger();
        return this.partition >= 0 || this.#trySkip(NULL);
      case 'offset':
        return this.#readInteger() >= 0;
      case 'timestamp':
        this.timestampMs = this.#readInteger();
        return this.timestampMs >= 0 || this.#trySkip(NULL);
      case 'timestampType':
        return this.#copyString();
      case 'headers':
        return this.#readHeaders();
      case 'key':
        this.keyStart = this.#outputLength;
        this.keyLength = this.#copyContent();
        return this.keyLength !== NO_MATCH;
      default:
        this.valueStart = this.#outputLength;
        this.valueLength = this.#copyContent();
        return this.valueLength !== NO_MATCH;
    }
  }

  #readTopic(): boolean {
    const start = this.#outputLength;
    if (!this.#copyString() || this.#outputLength === start) return false;
    const { bytes } = this.#lastTopic;
    if (bytes.length !== this.#outputLength - start || !hasBytesAt(this.bytes, start, this.#outputLength, bytes)) {
      const copy = Buffer.from(this.bytes.subarray(start, this.#outputLength));
      this.#lastTopic = { name: copy.toString(), bytes: copy };
    }
    this.topic = this.#lastTopic.name;
    return true;
  }

  #readHeaders(): boolean {
    if (!this.#trySkip(LIST_BEGIN)) return false;
    if (this.#trySkip(LIST_END)) return true;
    const headers: ClientRecordHeader[] = [];
    do {
      const start = this.#outputLength;
      if (!this.#trySkip(BEGIN) || !this.#trySkip(KEY_NAME) || !this.#copyString()) return false;
      const middle = this.#outputLength;
      const length = this.#trySkipComma() && this.#trySkip(VALUE_NAME) ? this.#copyContent() : NO_MATCH;
      if (length === NO_MATCH || !this.#trySkip(END)) return false;
      const value = length < 0 ? null : this.bytes.subarray(middle, middle + length);
      headers.push({ key: this.bytes.toString('utf8', start, middle), value });
    } while (this.#trySkipComma());
    this.headers = headers;
    return this.#trySkip(LIST_END);
  }

  /** Copies a key or value to `bytes`. Returns its length, -1 for null, or NO_MATCH. */
  #copyContent(): number {
    const start = this.#outputLength;
    if (this.#copyString()) return this.#outputLength - start;
    if (this.#trySkip(NULL)) return -1;
    const rest = this.#source.toString('utf8', this.#at, this.#end);
    const text = attempt(() => new JsonReader(rest).uncheckedValue()) ?? '';
    const content = rest.startsWith(text) && isJson(text) ? attempt(() => plainBytes('value', text)) : undefined;
    if (!content || rest.includes('\ufffd')) return NO_MATCH;
    this.#outputLength += content.copy(this.bytes, start);
    this.#moveTo(this.#at + Buffer.byteLength(text));
    return content.length;
  }

  /** Copies a string to `bytes`. Returns false without advancing, unless the string has only single-letter escapes. */
  #copyString(): boolean {
    const source = this.#source;
    const end = this.#end;
    const { bytes } = this;
    if (source[this.#at] !== QUOTE) return false;
    let filled = this.#outputLength;
    let allBits = 0;
    for (let at = this.#at + 1; at < end; at++) {
      let byte = source[at] as number;
      if (byte === BACKSLASH) {
        byte = ESCAPED[source[++at] ?? 0] as number;
        if (byte === 0) return false;
      } else if (byte <= QUOTE) {
        if (byte < SPACE) return false;
        if (byte === QUOTE) {
          if (allBits >= FIRST_NOT_ASCII) this.#isAscii = false;
          this.#outputLength = filled;
          this.#moveTo(at + 1);
          return true;
        }
      }
      allBits |= byte;
      bytes[filled++] = byte;
    }
    return false;
  }

  /** Returns -1 without advancing, unless digits without a leading zero follow. */
  #readInteger(): number {
    const source = this.#source;
    const start = this.#at;
    let value = 0;
    let at = start;
    for (; at < this.#end; at++) {
      const digit = (source[at] as number) - ZERO;
      if (digit < 0 || digit > 9) break;
      value = value * 10 + digit;
    }
    if (at === start || at - start > MAX_DIGITS || (source[start] === ZERO && at - start > 1)) return -1;
    this.#moveTo(at);
    return value;
  }

  #trySkip(token: Buffer): boolean {
    if (!hasBytesAt(this.#source, this.#at, this.#end, token)) return false;
    this.#moveTo(this.#at + token.length);
    return true;
  }

  #trySkipComma(): boolean {
    if (this.#at >= this.#end || this.#source[this.#at] !== COMMA) return false;
    this.#moveTo(this.#at + 1);
    return true;
  }

  /** Moves to a position and skips the spaces there. */
  #moveTo(position: number): void {
    let at = position;
    while (at < this.#end && this.#source[at] === SPACE) at++;
    this.#at = at;
  }
}
