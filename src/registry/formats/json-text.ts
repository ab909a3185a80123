/** JSON that keeps what `JSON.parse` changes: all digits of numbers, and the order of keys that look like numbers. */

import { messageOf } from '../../base/errors.ts';
import { InvalidSchemaError, MAX_TEXT_LENGTH } from '../types.ts';

export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject;
export type JsonObject = Map<string, Json>;

/** A number with its digits as they were written. */
export class JsonNumber {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** A text is parsed and encoded in one turn of the event loop. The page lets people edit texts of up to 1 MB. */
const MAX_RECORD_LENGTH = 2 * 1024 * 1024;
const MAX_DEPTH = 500;

const NUMBER = /-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?/y;
/** Control characters and backslashes: a JSON string cannot have them as they are. */
const ESCAPED = /[\\\p{Cc}]/u;
const SPACE = /[ \t\n\r]*/y;

/** Reads the text of a schema. Throws {@link InvalidSchemaError}. With `comments`, comments as in Java are skipped. */
export function parseJson(text: string, options: { comments?: boolean } = {}): Json {
  try {
    if (text.length > MAX_TEXT_LENGTH)
      throw new Error(`it has ${text.length} characters, and ${MAX_TEXT_LENGTH} are allowed`);
    return new JsonParser(text, options.comments ?? false).parseAll();
  } catch (error) {
    throw new InvalidSchemaError(`The schema is not valid JSON: ${messageOf(error)}`);
  }
}

/** Reads the text of a record. Throws Error, also for a name that an object has twice: readers differ in the one that they take. */
export function parseRecordJson(text: string): Json {
  if (text.length > MAX_RECORD_LENGTH) {
    throw new Error(`The text has ${text.length} characters, and ${MAX_RECORD_LENGTH} are allowed`);
  }
  const parser = new JsonParser(text, false);
  let value: Json;
  try {
    value = parser.parseAll();
  } catch (error) {
    throw new Error(`The text is not valid JSON: ${messageOf(error)}`);
  }
  if (parser.repeatedName === undefined) return value;
  throw new Error(`An object has the member ${printString(parser.repeatedName.slice(0, 100))} twice`);
}

/** Reads JSON of any length; undefined when the text is not JSON, or is nested too deeply. */
export function tryParseJson(text: string): Json | undefined {
  try {
    return new JsonParser(text, false).parseAll();
  } catch {
    return undefined;
  }
}

class JsonParser {
  readonly #text: string;
  readonly #withComments: boolean;
  #position = 0;
  repeatedName: string | undefined;

  constructor(text: string, withComments: boolean) {
    this.#text = text;
    this.#withComments = withComments;
  }

  parseAll(): Json {
    const value = this.#value(0);
    if (this.#text.slice(this.#position).trim() !== '') throw this.#unexpected('the end of the text');
    return value;
  }

  #value(depth: number): Json {
    if (depth > MAX_DEPTH) throw new Error(`it is nested more than ${MAX_DEPTH} levels deep`);
    this.#skipSpace();
    switch (this.#text[this.#position]) {
      case '{':
        return this.#object(depth);
      case '[':
        return this.#array(depth);
      case '"':
        return this.#string();
      case 't':
        return this.#word('true', true);
      case 'f':
        return this.#word('false', false);
      case 'n':
        return this.#word('null', null);
      default:
        return this.#number();
    }
  }

  #object(depth: number): JsonObject {
    const entries: JsonObject = new Map();
    this.#position++;
    if (this.#skips('}')) return entries;
    do {
      this.#skipSpace();
      if (this.#text[this.#position] !== '"') throw this.#unexpected('a name in double quotes');
      const name = this.#string();
      if (!this.#skips(':')) throw this.#unexpected('":"');
      if (entries.has(name)) this.repeatedName ??= name;
      entries.set(name, this.#value(depth + 1));
    } while (this.#skips(','));
    if (!this.#skips('}')) throw this.#unexpected('"," or "}"');
    return entries;
  }

  #array(depth: number): Json[] {
    const items: Json[] = [];
    this.#position++;
    if (this.#skips(']')) return items;
    do items.push(this.#value(depth + 1));
    while (this.#skips(','));
    if (!this.#skips(']')) throw this.#unexpected('"," or "]"');
    return items;
  }

  #string(): string {
    const start = this.#position;
    let end = this.#text.indexOf('"', start + 1);
    const plain = this.#text.slice(start + 1, end);
    if (end > 0 && !ESCAPED.test(plain)) {
      this.#position = end + 1;
      return plain;
    }
    end = start + 1;
    while (end < this.#text.length && this.#text[end] !== '"') end += this.#text[end] === '\\' ? 2 : 1;
    this.#position = end + 1;
    try {
      return String(JSON.parse(this.#text.slice(start, end + 1)));
    } catch {
      throw new Error(`the string at position ${start} is not valid`);
    }
  }

  #number(): JsonNumber {
    NUMBER.lastIndex = this.#position;
    const text = NUMBER.exec(this.#text)?.[0];
    if (text === undefined) throw this.#unexpected('a value');
    this.#position += text.length;
    return new JsonNumber(text);
  }

  #word<T extends Json>(word: string, value: T): T {
    if (!this.#text.startsWith(word, this.#position)) throw this.#unexpected('a value');
    this.#position += word.length;
    return value;
  }

  #skips(character: string): boolean {
    this.#skipSpace();
    if (this.#text[this.#position] !== character) return false;
    this.#position++;
    return true;
  }

  #skipSpace(): void {
    for (;;) {
      SPACE.lastIndex = this.#position;
      this.#position += SPACE.exec(this.#text)?.[0].length ?? 0;
      if (!this.#withComments || this.#text[this.#position] !== '/') return;
      const end = this.#text.startsWith('/*', this.#position) ? '*/' : '\n';
      if (end === '\n' && !this.#text.startsWith('//', this.#position)) return;
      const endAt = this.#text.indexOf(end, this.#position + 2);
      this.#position = endAt < 0 ? this.#text.length : endAt + end.length;
    }
  }

  #unexpected(expected: string): Error {
    const found = this.#text.slice(this.#position, this.#position + 20);
    return new Error(`expected ${expected} at position ${this.#position}, found ${found === '' ? 'the end' : found}`);
  }
}

export interface JsonStyle {
  /** Writes a number from its text. */
  readonly number: (text: string) => string;
  /** Sorts the keys of objects like Java's String.compareTo. */
  readonly sorted?: boolean;
}

export const AS_WRITTEN: JsonStyle = { number: (text) => text };

/** Writes JSON without spaces. */
export function printJson(value: Json, style: JsonStyle): string {
  if (value === null || typeof value === 'boolean') return String(value);
  if (typeof value === 'string') return printString(value);
  if (value instanceof JsonNumber) return style.number(value.text);
  if (Array.isArray(value)) return `[${value.map((item) => printJson(item, style)).join(',')}]`;
  const entries = [...value];
  if (style.sorted) entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${entries.map(([name, entry]) => `${printString(name)}:${printJson(entry, style)}`).join(',')}}`;
}

/** Writes a string as the Java library Jackson does: with capital letters in the codes of control characters. */
export function printString(value: string): string {
  const text = JSON.stringify(value);
  if (!text.includes('\\u')) return text;
  return text.replace(/\\(?:u([0-9a-f]{4})|.)/g, (sequence, code?: string) =>
    code === undefined ? sequence : `\\u${code.toUpperCase()}`,
  );
}

/** Writes a double. JSON has no NaN and no infinity, so they are strings. */
export function printDouble(value: number): string {
  if (Object.is(value, -0)) return '-0.0';
  return Number.isFinite(value) ? String(value) : `"${value}"`;
}
