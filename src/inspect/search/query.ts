import { compareNumbers } from '../../base/text/decimal.ts';
import { jsonAt } from '../../base/text/json-members.ts';
import { momentHint, readMoment } from '../../base/text/moments.ts';
import { parseSize, sizeWarning } from '../../base/text/sizes.ts';
import { wildcard } from '../wildcard.ts';
import type { Condition, QueriedRecord } from './conditions.ts';
import { allOf, anyOf, anyText, none, not, onPlace, onRecord } from './conditions.ts';

/** The search line, ready to be applied to records. */
export interface Query extends Condition {
  /** True when the query matches every record. */
  readonly isEmpty: boolean;
  /** True when the query names an internal topic. Otherwise internal topics are left out. */
  readonly hasInternalTopics: boolean;
  /** Repeats its times as they were understood, and warns of doubtful times and sizes. */
  readonly remarks: readonly string[];
}

/** An error in a query, with the position of the character where it was found. */
export class QueryError extends Error {
  readonly at: number;

  constructor(message: string, at: number) {
    super(message);
    this.at = at;
  }
}

const MAX_LENGTH = 2000;
/** Parentheses within each other. */
const MAX_DEPTH = 50;
/**
 * Limits the steps of a regular expression on one text: the length of the text times the size of the pattern. What is longer is
 * not searched.
 */
const MAX_REGEX_WORK = 2_000_000;
const FIELDS = /(topic|partition|offset|key|value|header|after|before):/y;
const COMPARISON = /(value|key|offset|size)((?:\.[\p{L}\p{N}_$-]+|\[\d{1,9}\])*)\s*(<=|>=|!=|=|<|>)\s*/uy;
const REGEX = /\/((?:[^/\\]|\\.)+)\/(i?)(?=[\s)]|$)/y;
const QUOTED = /"((?:[^"\\]|\\.)*)"/y;
const WORD = /[^\s()]+/y;
const KEYWORD = /(and|or|not)(?=[\s()]|$)/iy;

type Re2js = typeof import('re2js');

/**
 * Reads a query: words (text in key, value or headers), "phrases", `topic:orders`, `partition:3`, `offset:12`, `key:abc`, `value:abc`,
 * `header:name=value`, `after:10m`, `before:2026-12-24`, `value.items[0].price > 10`, `/regular expression/`, `and`, `or`, `not`,
 * parentheses. `*` stands for any text after a colon. A query is data: nothing of it is ever run as code. Throws {@link QueryError}.
 */
export async function parseQuery(text: string, nowMs: number): Promise<Query> {
  if (text.length > MAX_LENGTH) throw new QueryError(`a search has at most ${MAX_LENGTH} characters`, MAX_LENGTH);
  const re2js = text.includes('/') ? await import('re2js') : undefined;
  return new Parser(text, nowMs, re2js).parse();
}

class Parser {
  readonly #text: string;
  readonly #nowMs: number;
  readonly #re2js: Re2js | undefined;
  #at = 0;
  #depth = 0;
  readonly #remarks: (string | undefined)[] = [];
  #hasInternalTopics = false;

  constructor(text: string, nowMs: number, re2js: Re2js | undefined) {
    this.#text = text;
    this.#nowMs = nowMs;
    this.#re2js = re2js;
  }

  parse(): Query {
    this.#skipBlanks();
    const isEmpty = this.#at === this.#text.length;
    const condition = isEmpty ? none : this.#either();
    if (this.#at < this.#text.length) throw new QueryError('a ")" has no "(" before it', this.#at);
    return {
      ...condition,
      isEmpty,
      hasInternalTopics: this.#hasInternalTopics,
      remarks: this.#remarks.filter((remark) => remark !== undefined),
    };
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text);
    if (match === null) return undefined;
    this.#at = pattern.lastIndex;
    return match;
  }

  #skipBlanks(): void {
    this.#take(/\s+/y);
  }

  /** Takes the keyword if it comes next. */
  #takeKeyword(keyword: string): boolean {
    const start = this.#at;
    if (this.#take(KEYWORD)?.[1]?.toLowerCase() === keyword) {
      this.#skipBlanks();
      return true;
    }
    this.#at = start;
    return false;
  }

  #either(): Condition {
    const parts = [this.#both()];
    while (this.#takeKeyword('or')) parts.push(this.#both());
    return parts.length === 1 && parts[0] !== undefined ? parts[0] : anyOf(parts);
  }

  #both(): Condition {
    const parts = [this.#single()];
    for (;;) {
      const start = this.#at;
      const isJoined = this.#takeKeyword('and');
      const isOver = this.#at === this.#text.length || this.#text[this.#at] === ')';
      if (!isJoined && (isOver || this.#takeKeyword('or'))) {
        this.#at = start;
        return parts.length === 1 && parts[0] !== undefined ? parts[0] : allOf(parts);
      }
      parts.push(this.#single());
    }
  }

  #single(): Condition {
    if (this.#takeKeyword('not')) return not(this.#single());
    const start = this.#at;
    if (this.#text[start] !== '(') {
      const term = this.#term();
      this.#skipBlanks();
      return term;
    }
    if (++this.#depth > MAX_DEPTH) throw new QueryError(`there are more than ${MAX_DEPTH} parentheses`, start);
    this.#at++;
    this.#skipBlanks();
    const inner = this.#either();
    if (this.#text[this.#at] !== ')') throw new QueryError('this "(" has no ")"', start);
    this.#at++;
    this.#depth--;
    this.#skipBlanks();
    return inner;
  }

  #term(): Condition {
    const start = this.#at;
    if (start === this.#text.length || this.#text[start] === ')') {
      throw new QueryError('something to search for is missing here', start);
    }
    const regex = this.#take(REGEX);
    if (regex !== undefined) return this.#regex(regex[1] ?? '', regex[2] === 'i', start);
    const comparison = this.#take(COMPARISON);
    if (comparison !== undefined) return this.#comparison(comparison);
    const field = this.#take(FIELDS)?.[1];
    if (field !== undefined) return this.#field(field, this.#literal(`${field}:`));
    const text = this.#literal('').toLowerCase();
    return anyText((found) => found.toLowerCase().includes(text));
  }

  /** A text in quotes, or a word. */
  #literal(before: string): string {
    const start = this.#at;
    const quoted = this.#take(QUOTED)?.[1];
    if (quoted !== undefined) return quoted.replaceAll(/\\(.)/g, '$1');
    if (this.#text[start] === '"') throw new QueryError('this quote has no end', start);
    const word = this.#take(WORD)?.[0];
    if (word === undefined) throw new QueryError(`after "${before}" a value is missing`, start);
    return word;
  }

  #regex(pattern: string, ignoresCase: boolean, at: number): Condition {
    const { RE2JS, RE2JSException } = this.#re2js ?? {};
    if (RE2JS === undefined || RE2JSException === undefined)
      throw new QueryError('there are no regular expressions', at);
    try {
      const compiled = RE2JS.compile(pattern, ignoresCase ? RE2JS.CASE_INSENSITIVE : 0);
      // The time of a match grows with the size of the pattern, too: 900 repetitions and a text of a megabyte took seconds.
      const maxLength = Math.floor(MAX_REGEX_WORK / compiled.programSize());
      return anyText((text) => compiled.matcher(text.slice(0, maxLength)).find());
    } catch (error) {
      if (!(error instanceof RE2JSException)) throw error;
      throw new QueryError(`this regular expression is not valid: ${error.message}`, at);
    }
  }

  #comparison([, field = '', pathText = '', operator = '']: RegExpExecArray): Condition {
    const literal = this.#literal(operator);
    const expected = field === 'size' ? String(parseSize(literal) ?? literal) : literal;
    if (field === 'size') this.#remarks.push(sizeWarning(literal));
    const path = [...pathText.matchAll(/\.([^.[]+)|\[(\d+)\]/g)].map(([, name, index]) => name ?? Number(index));
    const compare = COMPARERS[operator] ?? (() => false);
    return onRecord((record) => {
      const actual = valueAt(record, field, path);
      return actual !== undefined && compare(order(actual, expected));
    });
  }

  #field(field: string, text: string): Condition {
    const at = this.#at - text.length;
    switch (field) {
      case 'topic': {
        if (text.startsWith('_')) this.#hasInternalTopics = true;
        const isTopic = wildcard(text);
        return onPlace(({ topic }) => isTopic(topic));
      }
      case 'partition':
      case 'offset': {
        if (!/^\d{1,15}$/.test(text)) throw new QueryError(`"${field}:" needs a number, received "${text}"`, at);
        const number = Number(text);
        if (field === 'partition') return onPlace(({ partition }) => partition === number);
        return { ...onRecord(({ offset }) => offset === number), offset: number };
      }
      case 'after':
      case 'before': {
        const timeMs = this.#time(field, text, at);
        if (field === 'before') return onRecord(({ timestampMs }) => timestampMs < timeMs);
        return { ...onRecord(({ timestampMs }) => timestampMs >= timeMs), afterMs: timeMs };
      }
      case 'header':
        return header(text);
      default: {
        const isText = wildcard(text);
        return onRecord((record) => isText((field === 'key' ? record.keyText : record.valueText) ?? ''));
      }
    }
  }

  #time(field: string, text: string, at: number): number {
    const moment = readMoment(text, this.#nowMs);
    if (moment !== undefined) {
      this.#remarks.push(`${field} ${moment.understood}`, moment.warning);
      return moment.timeMs;
    }
    throw new QueryError(
      `"${field}:" needs a time such as 10m, 2h, 3d, 2026-12-24 or 2026-12-24T18:30, received "${text}"${momentHint(text)}`,
      at,
    );
  }
}

function header(text: string): Condition {
  const equalsAt = text.indexOf('=');
  const isName = wildcard(equalsAt < 0 ? text : text.slice(0, equalsAt));
  const isValue = equalsAt < 0 ? () => true : wildcard(text.slice(equalsAt + 1));
  return onRecord(({ headers }) => headers.some(({ key, value }) => isName(key) && isValue(value?.toString() ?? '')));
}

const COMPARERS: Readonly<Record<string, (order: number) => boolean>> = {
  '=': (order) => order === 0,
  '!=': (order) => order !== 0,
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
};

/** Compares as numbers when both are numbers, else as texts. */
function order(actual: string, expected: string): number {
  return compareNumbers(actual, expected) ?? (actual === expected ? 0 : actual < expected ? -1 : 1);
}

/** The value that a comparison means; undefined when the record has none. */
function valueAt(record: QueriedRecord, field: string, path: readonly (string | number)[]): string | undefined {
  if (field === 'offset') return String(record.offset);
  if (field === 'size') return String(record.sizeBytes);
  const text = field === 'key' ? record.keyText : record.valueText;
  if (text === null || path.length === 0) return text ?? undefined;
  const found = jsonAt(text, path);
  if (found?.startsWith('"') !== true) return found;
  try {
    return String(JSON.parse(found));
  } catch {
    return undefined;
  }
}
