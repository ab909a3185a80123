/**
 * A pull parser for JSON, for uses that `JSON.parse` cannot serve: it rounds numbers above 2^53, reorders integer-like
 * keys, drops duplicate keys and reports no line numbers. `json-values.ts` builds values with it, and `json-members.ts`
 * extracts raw text.
 */

export const MAX_JSON_DEPTH = 500;

const LITERAL = /true|false|null|-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?/y;
const TAB = 0x09;
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const SPACE = 0x20;
const QUOTE = 0x22;
const COMMA = 0x2c;
const SLASH = 0x2f;
const BACKSLASH = 0x5c;

const isOpening = (code: number): boolean => code === 0x5b || code === 0x7b;
const isClosing = (code: number): boolean => code === 0x5d || code === 0x7d;

/** A JSON syntax error. The message names its position. */
export class JsonError extends Error {
  readonly line: number;
  readonly isTooDeep: boolean;
  /** The structured form of the message. `expected` is missing for an invalid string. */
  readonly details: { readonly position: number; readonly expected?: string } | undefined;

  constructor(message: string, line: number, isTooDeep = false, details?: JsonError['details']) {
    super(message);
    this.line = line;
    this.isTooDeep = isTooDeep;
    this.details = details;
  }
}

export interface JsonOptions {
  /** True to skip comments as Java writes them. */
  readonly comments?: boolean;
  /** Allows comments, also after the value, and trailing commas. */
  readonly isJsonc?: boolean;
}

/**
 * Reads JSON token by token. A value is read by {@link enter} and its members, or by {@link scalar}. Methods throw
 * JsonError.
 */
export class JsonReader {
  readonly #text: string;
  readonly #hasComments: boolean;
  readonly #isJsonc: boolean;
  /** The closing brackets of the open arrays and objects. */
  readonly #open: string[] = [];
  #isBeforeFirstMember = false;
  #position = 0;
  #line = 1;
  /** The position up to which the lines are counted. */
  #linesCountedTo = 0;

  constructor(text: string, { comments = false, isJsonc = false }: JsonOptions = {}) {
    this.#text = text;
    this.#hasComments = comments || isJsonc;
    this.#isJsonc = isJsonc;
  }

  /** The line of the last token. */
  get line(): number {
    for (; this.#linesCountedTo < this.#position; this.#linesCountedTo++)
      if (this.#text[this.#linesCountedTo] === '\n') this.#line++;
    return this.#line;
  }

  /** The text that was not read yet. */
  get rest(): string {
    return this.#text.slice(this.#position);
  }

  /** Enters the next value if it has members. Returns undefined for a scalar. */
  enter(): 'object' | 'array' | undefined {
    if (this.#open.length > MAX_JSON_DEPTH)
      throw new JsonError(`it is nested more than ${MAX_JSON_DEPTH} levels deep`, this.line, true);
    const isObject = this.#trySkip('{');
    if (!isObject && !this.#trySkip('[')) return undefined;
    this.#open.push(isObject ? '}' : ']');
    this.#isBeforeFirstMember = true;
    return isObject ? 'object' : 'array';
  }

  /** Goes to the next member. After the last one it leaves the array or object, and returns false. */
  hasMember(): boolean {
    const closing = this.#open[this.#open.length - 1] ?? '';
    const isFirst = this.#isBeforeFirstMember;
    this.#isBeforeFirstMember = false;
    if (!this.#trySkip(closing)) {
      if (isFirst) return true;
      if (!this.#trySkip(',')) this.#fail(`"," or "${closing}"`);
      if (!this.#isJsonc || !this.#trySkip(closing)) return true;
    }
    this.#open.pop();
    return false;
  }

  /** Reads the name of a member and its colon. Returns the name with its quotes and escapes. */
  name(): string {
    const name = this.#peek() === QUOTE ? this.#string() : this.#fail('a name in double quotes');
    return this.#trySkip(':') ? name : this.#fail('":"');
  }

  /** Reads a string, a number, `true`, `false` or `null`, and returns it as it is written. */
  scalar(): string {
    if (this.#peek() === QUOTE) return this.#string();
    LITERAL.lastIndex = this.#position;
    return LITERAL.test(this.#text) ? this.#take(LITERAL.lastIndex) : this.#fail('a value');
  }

  /** Checks that only whitespace follows. */
  end(): void {
    if (this.#isJsonc) this.#peek();
    if (this.rest.trim() !== '') this.#fail('the end of the text');
  }

  /**
   * Returns the text of the next value. It tracks only brackets and strings, so it is fast, and accepts malformed or
   * truncated text.
   */
  uncheckedValue(): string {
    const text = this.#text;
    this.#peek();
    let at = this.#position;
    for (let depth = 0; at < text.length;) {
      const code = text.charCodeAt(at);
      if (depth === 0 && (code === COMMA || isClosing(code))) break;
      at = skipStringOrChar(text, at);
      if (isOpening(code)) depth++;
      else if (isClosing(code) ? --depth === 0 : code === QUOTE && depth === 0) break;
    }
    return at > this.#position ? this.#take(at).trimEnd() : this.#fail('a value');
  }

  #string(): string {
    const start = this.#position;
    for (let at = start + 1, code = SPACE; code >= SPACE && code !== BACKSLASH;) {
      code = this.#text.charCodeAt(at++);
      if (code === QUOTE) return this.#take(at);
    }
    // The string has an escape or is invalid.
    const quoted = this.#take(endOfString(this.#text, start));
    try {
      JSON.parse(quoted);
      return quoted;
    } catch {
      this.#position = start;
      throw new JsonError(`the string at position ${start} is not valid`, this.line, false, { position: start });
    }
  }

  #take(end: number): string {
    const token = this.#text.slice(this.#position, end);
    this.#position = end;
    return token;
  }

  #trySkip(char: string): boolean {
    if (this.#peek() !== char.charCodeAt(0)) return false;
    this.#position++;
    return true;
  }

  /** Skips whitespace and comments, and returns the code of the next character. */
  #peek(): number {
    for (const text = this.#text; ; this.#position++) {
      const code = text.charCodeAt(this.#position);
      if (code === SPACE || code === LINE_FEED || code === CARRIAGE_RETURN || code === TAB) continue;
      const second = code === SLASH && this.#hasComments ? text[this.#position + 1] : '';
      if (second !== '/' && second !== '*') return code;
      const closing = second === '/' ? '\n' : '*/';
      const end = text.indexOf(closing, this.#position + 2);
      this.#position = (end < 0 ? text.length : end + closing.length) - 1;
    }
  }

  #fail(expected: string): never {
    const found = this.rest.slice(0, 20) || 'the end';
    const position = this.#position;
    throw new JsonError(`expected ${expected} at position ${position}, found ${found}`, this.line, false, {
      position,
      expected,
    });
  }
}

/** The position after the string that starts at `start`; the length of the text when it does not end. */
function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let before = end - 1;
    while (text.charCodeAt(before) === BACKSLASH) before--;
    if ((end - before) % 2 === 1) return end + 1;
  }
  return text.length;
}

/** The position after the string or the single character at `at`. */
const skipStringOrChar = (text: string, at: number): number =>
  text.charCodeAt(at) === QUOTE ? endOfString(text, at) : at + 1;

/** Removes the whitespace between the tokens of valid JSON. Numbers, escapes and the order of members are preserved. */
export function compactJson(text: string): string {
  let result = '';
  let start = 0;
  for (let at = 0; at < text.length; at = skipStringOrChar(text, at)) {
    if (text.charCodeAt(at) > SPACE) continue;
    result += text.slice(start, at);
    start = at + 1;
  }
  return result + text.slice(start);
}

/** The maximum nesting depth of valid JSON. */
export function depthOfJson(text: string): number {
  let [depth, deepest] = [0, 0];
  for (let at = 0; at < text.length; at = skipStringOrChar(text, at)) {
    if (isOpening(text.charCodeAt(at))) deepest = Math.max(deepest, ++depth);
    else if (isClosing(text.charCodeAt(at))) depth--;
  }
  return deepest;
}

/** The strings, literals and punctuation of valid JSON. */
export function jsonTokens(text: string): string[] {
  const tokens: string[] = [];
  for (let at = 0, end = 0; at < text.length; at = end) {
    LITERAL.lastIndex = at;
    end = LITERAL.test(text) ? LITERAL.lastIndex : skipStringOrChar(text, at);
    if (text.charCodeAt(at) > SPACE) tokens.push(text.slice(at, end));
  }
  return tokens;
}

/** The text of a JSON string without quotes and escapes. A broken string stays as it is. */
export function unquoted(quoted: string): string {
  if (!quoted.includes('\\')) return quoted.slice(1, -1);
  try {
    return String(JSON.parse(quoted));
  } catch {
    return quoted;
  }
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** True for a valid but incomplete prefix of an object or array. */
export function isUnfinishedJson(text: string): boolean {
  const reader = new JsonReader(text, { isJsonc: true });
  const readMembers = (kind: 'object' | 'array' | undefined): void => {
    while (reader.hasMember()) {
      if (kind === 'object') reader.name();
      const inner = reader.enter();
      if (inner === undefined) reader.scalar();
      else readMembers(inner);
    }
  };
  try {
    const kind = reader.enter();
    if (kind !== undefined) readMembers(kind);
    return false;
  } catch (error) {
    return error instanceof JsonError && error.details?.position === text.length;
  }
}
