/** The tokenizer of `.proto` files. */

import { InvalidSchemaError } from '../../../types.ts';
import { encodeByteString } from './model.ts';

export interface Token {
  readonly kind: 'name' | 'number' | 'string' | 'symbol' | 'end';
  /** A string's text holds one character for each byte. */
  readonly text: string;
  readonly position: number;
}

/** A name is looked up in each enclosing scope, so its length needs a limit. */
export const MAX_NAME_LENGTH = 500;

const WHITESPACE = /[\s\uFEFF]+/y;
/** Confluent's parser accepts hyphens, and converters derive names from topic names. */
const NAME = /[A-Za-z_][A-Za-z0-9_-]*/y;
const NUMBER = /0[xX][0-9a-fA-F]+|(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?:[eE][+-]?[0-9]+)?[fF]?/y;
const PLAIN_CHARACTERS = /[^\\\n"']+/y;
const NUMERIC_ESCAPE = /[xX]([0-9a-fA-F]{1,2})|([0-7]{1,3})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})/y;
const LETTER_ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
  "'": "'",
  '"': '"',
  '?': '?',
};

export class ProtoSyntaxError extends InvalidSchemaError {
  /** The line, the column and the problem. */
  readonly detail: string;

  constructor(detail: string) {
    super(`Could not parse Protobuf: ${detail}`);
    this.detail = detail;
  }
}

export class Tokenizer {
  readonly #text: string;
  #position = 0;
  #next: Token;

  constructor(text: string) {
    this.#text = text;
    this.#next = this.#read();
  }

  get next(): Token {
    return this.#next;
  }

  take(): Token {
    const token = this.#next;
    this.#next = this.#read();
    return token;
  }

  /** Consumes the symbol or name if it comes next. */
  takeIf(text: string): boolean {
    if (this.#next.text !== text || this.#next.kind === 'string') return false;
    this.take();
    return true;
  }

  expect(text: string): void {
    if (!this.takeIf(text)) this.fail(`expected "${text}"`);
  }

  takeName(expected: string): string {
    if (this.#next.kind !== 'name') this.fail(`expected ${expected}`);
    if (this.#next.text.length > MAX_NAME_LENGTH) this.#failNameTooLong(this.#next.position);
    return this.take().text;
  }

  /** A name with dots, e.g. `.google.protobuf.Any`. */
  takeFullName(expected: string): string {
    let name = this.takeIf('.') ? '.' : '';
    name += this.takeName(expected);
    while (this.takeIf('.')) {
      name += `.${this.takeName(expected)}`;
      if (name.length > MAX_NAME_LENGTH) this.#failNameTooLong(this.#next.position);
    }
    return name;
  }

  takeInteger(expected: string): number {
    const sign = this.takeIf('-') ? -1 : 1;
    const { kind, text } = this.#next;
    const value = /^0[0-7]+$/.test(text) ? Number.parseInt(text, 8) : Number(text);
    if (kind !== 'number' || !Number.isSafeInteger(value)) this.fail(`expected ${expected}`);
    this.take();
    return sign * value;
  }

  /** Adjacent string literals are concatenated. */
  takeString(expected: string): string {
    if (this.#next.kind !== 'string') this.fail(`expected ${expected}`);
    const parts: string[] = [];
    while (this.#next.kind === 'string') parts.push(this.take().text);
    return parts.join('');
  }

  /** Throws a syntax error with the position and the unexpected token. */
  fail(problem: string, token: Token = this.#next): never {
    const found = token.kind === 'end' ? 'the end of the text' : `"${token.text.slice(0, 40)}"`;
    this.#failAt(`${problem}, found ${found}`, token.position);
  }

  /** Throws InvalidSchemaError for a problem in the tokens that were read already. */
  failAtToken(problem: string, token: Token): never {
    this.#failAt(problem, token.position);
  }

  #failAt(problem: string, position: number): never {
    const before = this.#text.slice(0, position).split('\n');
    const column = (before.at(-1)?.length ?? 0) + 1;
    throw new ProtoSyntaxError(`line ${before.length}, column ${column}: ${problem}`);
  }

  #failNameTooLong(position: number): never {
    this.#failAt(`the name has more than ${MAX_NAME_LENGTH} characters`, position);
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#position;
    const match = pattern.exec(this.#text)?.[0];
    if (match !== undefined) this.#position += match.length;
    return match;
  }

  #skipWhitespaceAndComments(): void {
    for (;;) {
      this.#match(WHITESPACE);
      const start = this.#position;
      if (this.#text.startsWith('//', start)) {
        const end = this.#text.indexOf('\n', start);
        this.#position = end < 0 ? this.#text.length : end;
      } else if (this.#text.startsWith('/*', start)) {
        const end = this.#text.indexOf('*/', start + 2);
        if (end < 0) this.#failAt('the comment has no end', start);
        this.#position = end + 2;
      } else return;
    }
  }

  #read(): Token {
    this.#skipWhitespaceAndComments();
    const position = this.#position;
    if (position >= this.#text.length) return { kind: 'end', text: '', position };
    const name = this.#match(NAME);
    if (name !== undefined) return { kind: 'name', text: name, position };
    const number = this.#match(NUMBER);
    if (number !== undefined) return { kind: 'number', text: number, position };
    const character = this.#text.charAt(this.#position++);
    if (character === '"' || character === "'")
      return { kind: 'string', text: this.#readString(character, position), position };
    return { kind: 'symbol', text: character, position };
  }

  #readString(quote: string, start: number): string {
    const parts: string[] = [];
    for (;;) {
      const plain = this.#match(PLAIN_CHARACTERS);
      if (plain !== undefined) parts.push(encodeByteString(plain));
      const character = this.#text.charAt(this.#position++);
      if (character === quote) return parts.join('');
      if (character === '' || character === '\n') this.#failAt('the string has no end', start);
      parts.push(character === '\\' ? this.#readEscape() : character);
    }
  }

  #readEscape(): string {
    const letter = LETTER_ESCAPES[this.#text.charAt(this.#position)];
    if (letter !== undefined) {
      this.#position++;
      return letter;
    }
    NUMERIC_ESCAPE.lastIndex = this.#position;
    const match = NUMERIC_ESCAPE.exec(this.#text);
    if (!match) this.#failAt('unknown escape in a string', this.#position - 1);
    const [sequence, hex, octal, short, long] = match;
    this.#position += sequence.length;
    if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16));
    if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8) & 0xff);
    const codePoint = Number.parseInt(short ?? long ?? '', 16);
    if (codePoint > 0x10ffff) this.#failAt('no such character', this.#position - sequence.length);
    return encodeByteString(String.fromCodePoint(codePoint));
  }
}
