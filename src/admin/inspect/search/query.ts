import { isNumber } from '../../../common/base/text/decimal.ts';
import { parseSize, sizeWarning } from '../../../common/base/text/sizes.ts';
import { parseTimestampInput, timestampHint } from '../../../common/base/text/timestamps.ts';
import { wildcardMatcher } from '../wildcard.ts';
import type { Condition } from './conditions.ts';
import {
  allOf,
  anyOf,
  anyText,
  matchAll,
  matchesRawOrUnescaped,
  not,
  partitionCondition,
  recordCondition,
} from './conditions.ts';
import { type Field, PATH_STEP, parsePathSteps, withoutEscapes } from './field-names.ts';
import {
  comparisonPredicate,
  type FieldPredicate,
  fieldValueOfJson,
  isOperator,
  keyOrValueOf,
  type Literal,
  testPath,
  wildcardPredicate,
  withProtobufNames,
} from './fields.ts';
import { hintForValue, hintForWord } from './warnings.ts';

/** A parsed search query. */
export interface Query extends Condition {
  /** True when the query matches every record. */
  readonly isEmpty: boolean;
  /** True when the query names an internal topic. Otherwise internal topics are left out. */
  readonly hasInternalTopics: boolean;
  /** How its times were interpreted, and warnings about ambiguous times, sizes and terms. */
  readonly notes: readonly string[];
  /** The fields to show with each match: the JSON paths and headers that it names. */
  readonly fields: readonly Field[];
  /** Names the paths that led to no plain value in any record that `matches` has looked at. They may be misspelled. */
  readonly unmatchedPathWarnings: () => string[];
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
/** The maximum nesting depth of parentheses. */
const MAX_DEPTH = 50;
/** The cost limit of one regex match: the input length times the size of the compiled pattern. */
const MAX_REGEX_WORK = 2_000_000;
const FIELDS = /(topic|partition|offset|header|after|before):/y;
const KEY_OR_VALUE = new RegExp(
  String.raw`(?<part>key|value)(?<path>(?:${PATH_STEP})*)(?::|(?=\s*(?:[<>=]|!=)))`,
  'uy',
);
/** Records often contain strings such as `topic=orders`, so these stay free-text terms. */
const METADATA_FIELD = /(offset|size|(?:topic|partition)(?!=[^\s=]))(?=\s*(?:[<>=]|!=))/y;
const OPERATOR = /\s*(<>|=[<>~]|[<>=!]=*)\s*/y;
const HEADER_NAME = /[^\s()"'=<>!]+(?=\s+(?:[<>=]|!=)|[<>]|[!=]=|=["'])/y;
const SIZE = /[\d.]+\s+(?:[kmgt]i?b|bytes?)(?=[\s)]|$)/iy;
const REGEX = /\/((?:[^/\\]|\\.)+)\/(i?)(?=[\s)]|$)/y;
const QUOTED = /"((?:[^"\\]|\\.)*)"/y;
const SINGLE_QUOTED = /'([^']*)'(?=[\s)]|$)/y;
const WORD = /[^\s()]+/y;
const KEYWORD = /(and|or|not)(?=[\s()]|$)/iy;

type Re2js = typeof import('re2js');

/**
 * Reads a query: words (text in key, value or headers), "phrases", `topic:orders`, `partition:3`, `offset:12`, `key:abc`, `value:abc`,
 * `header:name=value`, `after:10m`, `before:2026-12-24`, `value.items[0].price > 10`, `/regular expression/`, `and`, `or`, `not`,
 * parentheses. `*` stands for any text after a colon. A query is data: nothing of it is ever run as code. Throws {@link QueryError}.
 * @param maxRegexWork limits the steps of a regular expression on one text; the rest of a longer text is not searched
 */
export async function parseQuery(text: string, nowMs: number, maxRegexWork = MAX_REGEX_WORK): Promise<Query> {
  if (text.length > MAX_LENGTH) throw new QueryError(`a search has at most ${MAX_LENGTH} characters`, MAX_LENGTH);
  const re2js = text.includes('/') ? await import('re2js') : undefined;
  return new Parser(text, nowMs, re2js, maxRegexWork).parse();
}

/** A JSON path in a query, and the best match that it has had so far. */
interface PathUsage {
  readonly name: string;
  readonly at: number;
  reached: 'no record' | 'nothing' | 'array' | 'object' | 'value';
}

const NESTED: Readonly<Record<string, 'array' | 'object'>> = { '[': 'array', '{': 'object' };

function unmatchedPathWarning({ name, at, reached }: PathUsage): string[] {
  const label = `${name} (character ${at + 1})`;
  if (reached === 'nothing') return [`no record that was searched has ${label}`];
  if (reached === 'array') return [`${label} is an array; ${name}[*] means any of its elements`];
  return reached === 'object' ? [`${label} is an object; name one of its fields`] : [];
}

class Parser {
  readonly #text: string;
  readonly #nowMs: number;
  readonly #re2js: Re2js | undefined;
  readonly #maxRegexWork: number;
  readonly #paths: PathUsage[] = [];
  readonly #fields: Field[] = [];
  /** The start of a word that would continue the value before it, had the two been in quotes. */
  #afterValue = -1;
  /** The end of the last word that caused a warning. An operator after it gets no second warning. */
  #afterWarning = -1;
  #position = 0;
  #depth = 0;
  readonly #notes: (string | undefined)[] = [];
  #hasInternalTopics = false;

  constructor(text: string, nowMs: number, re2js: Re2js | undefined, maxRegexWork: number) {
    this.#text = text;
    this.#nowMs = nowMs;
    this.#re2js = re2js;
    this.#maxRegexWork = maxRegexWork;
  }

  parse(): Query {
    this.#skipWhitespace();
    const isEmpty = this.#position === this.#text.length;
    const condition = isEmpty ? matchAll : this.#parseOr();
    if (this.#position < this.#text.length) throw new QueryError('a ")" has no "(" before it', this.#position);
    return {
      ...condition,
      isEmpty,
      hasInternalTopics: this.#hasInternalTopics,
      notes: this.#notes.filter((note) => note !== undefined),
      fields: this.#fields,
      unmatchedPathWarnings: () => this.#paths.flatMap(unmatchedPathWarning),
    };
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#position;
    const match = pattern.exec(this.#text);
    if (match === null) return undefined;
    this.#position = pattern.lastIndex;
    return match;
  }

  #skipWhitespace(): void {
    this.#take(/\s+/y);
  }

  /** Takes the keyword if it comes next. */
  #takeKeyword(keyword: string): boolean {
    const start = this.#position;
    if (this.#take(KEYWORD)?.[1]?.toLowerCase() === keyword) {
      this.#skipWhitespace();
      return true;
    }
    this.#position = start;
    return false;
  }

  #parseOr(): Condition {
    const parts = [this.#parseAnd()];
    while (this.#takeKeyword('or')) parts.push(this.#parseAnd());
    return parts.length === 1 && parts[0] !== undefined ? parts[0] : anyOf(parts);
  }

  #parseAnd(): Condition {
    const parts = [this.#parseUnary()];
    for (;;) {
      const start = this.#position;
      const hasAnd = this.#takeKeyword('and');
      const isAtEnd = this.#position === this.#text.length || this.#text[this.#position] === ')';
      if (!hasAnd && (isAtEnd || this.#takeKeyword('or'))) {
        this.#position = start;
        return parts.length === 1 && parts[0] !== undefined ? parts[0] : allOf(parts);
      }
      parts.push(this.#parseUnary());
    }
  }

  #parseUnary(): Condition {
    if (this.#takeKeyword('not')) return not(this.#parseUnary());
    const start = this.#position;
    if (this.#text[start] !== '(') {
      const term = this.#term();
      this.#skipWhitespace();
      return term;
    }
    if (++this.#depth > MAX_DEPTH) throw new QueryError(`there are more than ${MAX_DEPTH} parentheses`, start);
    this.#position++;
    this.#skipWhitespace();
    const inner = this.#parseOr();
    if (this.#text[this.#position] !== ')') throw new QueryError('this "(" has no ")"', start);
    this.#position++;
    this.#depth--;
    this.#skipWhitespace();
    return inner;
  }

  #term(): Condition {
    const start = this.#position;
    if (start === this.#text.length || this.#text[start] === ')') {
      throw new QueryError('something to search for is missing here', start);
    }
    const regex = this.#take(REGEX);
    if (regex !== undefined) return this.#regex(regex[1] ?? '', regex[2] === 'i', start);
    const { part, path = '' } = this.#take(KEY_OR_VALUE)?.groups ?? {};
    if (part === 'key' || part === 'value') return this.#keyOrValue(part, path, start);
    const metadataField = this.#take(METADATA_FIELD)?.[1];
    if (metadataField !== undefined) return this.#metadataComparison(metadataField);
    const field = this.#take(FIELDS)?.[1];
    if (field === 'header') return this.#header();
    return field === undefined ? this.#freeText() : this.#field(field);
  }

  #freeText(): Condition {
    const start = this.#position;
    const { text, isQuoted } = this.#literal('');
    if (!isQuoted) {
      const quoteHint = start === this.#afterValue ? 'a value with blanks needs quotes' : undefined;
      const hint = hintForWord(text, this.#text.slice(this.#position)) ?? quoteHint;
      if (hint !== undefined) {
        if (start !== this.#afterWarning || /^\p{L}/u.test(text)) this.#warn(text, start, 'is searched as text', hint);
        this.#afterWarning = this.#nextWordPosition();
      }
    }
    const lowerCase = text.toLowerCase();
    return anyText((found) => found.toLowerCase().includes(lowerCase));
  }

  #nextWordPosition(): number {
    return this.#text.length - this.#text.slice(this.#position).trimStart().length;
  }

  #warn(text: string, at: number, meaning: string, hint: string | undefined): void {
    if (hint !== undefined) this.#notes.push(`"${text}" (character ${at + 1}) ${meaning}: ${hint}`);
  }

  /** Parses a quoted string or a word. Single quotes delimit only in a condition, because free text has apostrophes. */
  #literal(before: string): Literal {
    const start = this.#position;
    const quoted = this.#take(QUOTED)?.[1];
    if (quoted !== undefined) return { text: withoutEscapes(quoted), isQuoted: true };
    if (this.#text[start] === '"') throw new QueryError('this quote has no end', start);
    const single = before === '' ? undefined : this.#take(SINGLE_QUOTED)?.[1];
    if (single !== undefined) return { text: single, isQuoted: true };
    const word = this.#take(WORD)?.[0];
    if (word === undefined) throw new QueryError(`after "${before}" a value is missing`, start);
    return { text: word, isQuoted: false };
  }

  /** The text that a field is compared with. In a pattern, `*` stands for any text. */
  #value(before: string, isPattern = before.endsWith(':')): Literal {
    const start = this.#position;
    const literal = this.#literal(before);
    if (literal.isQuoted) return literal;
    const operator = isPattern ? ':' : before;
    this.#warn(literal.text, start, 'is compared as text', hintForValue(operator, literal.text));
    if (!before.endsWith(':') && !/^(?:true|false|null)$/.test(literal.text) && !isNumber(literal.text))
      this.#afterValue = this.#nextWordPosition();
    return literal;
  }

  #operator(): string {
    const start = this.#nextWordPosition();
    const token = this.#take(OPERATOR)?.[1] ?? '';
    if (isOperator(token)) return token;
    throw new QueryError(`"${token}" is no operator; there are =, !=, <, <=, > and >=`, start);
  }

  #regex(pattern: string, ignoresCase: boolean, at: number): Condition {
    const { RE2JS, RE2JSException } = this.#re2js ?? {};
    if (RE2JS === undefined || RE2JSException === undefined)
      throw new QueryError('there are no regular expressions', at);
    try {
      const compiled = RE2JS.compile(pattern, ignoresCase ? RE2JS.CASE_INSENSITIVE : 0);
      // Match time also grows with the pattern size: 900 repetitions on a megabyte of input take seconds.
      const maxLength = Math.floor(this.#maxRegexWork / compiled.programSize());
      return anyText((text) => compiled.matcher(text.slice(0, maxLength)).find());
    } catch (error) {
      if (!(error instanceof RE2JSException)) throw error;
      throw new QueryError(`this regular expression is not valid: ${error.message}`, at);
    }
  }

  /** A condition on the key or the value, or on a field of their JSON. */
  #keyOrValue(part: 'key' | 'value', path: string, at: number): Condition {
    const operator = this.#text[this.#position - 1] === ':' ? undefined : this.#operator();
    const literal = this.#value(operator ?? `${part}${path}:`);
    const test = operator === undefined ? wildcardPredicate(literal) : comparisonPredicate(operator, literal);
    if (path === '')
      return recordCondition((record) => {
        const { text, kind } = keyOrValueOf(record, part, literal);
        return operator === undefined
          ? matchesRawOrUnescaped(text, (it) => test({ text: it, kind }))
          : test({ text, kind });
      });
    const steps = parsePathSteps(path);
    const protobufPaths = withProtobufNames(steps);
    const usage: PathUsage = { name: part + path, at, reached: 'no record' };
    this.#paths.push(usage);
    this.#fields.push({ part, steps });
    const trackingTest = (json: string): boolean => {
      const found = fieldValueOfJson(json);
      const isMatch = test(found);
      const nested = found.kind === 'word' && !isMatch ? NESTED[found.text.charAt(0)] : undefined;
      if (usage.reached !== 'value') usage.reached = nested ?? 'value';
      return isMatch;
    };
    return recordCondition((record) => {
      if (usage.reached === 'no record') usage.reached = 'nothing';
      const message = record.protobufJson(part);
      if (message !== undefined) return protobufPaths.some((path) => testPath(message, path, trackingTest));
      const json = part === 'key' ? record.keyText : record.valueText;
      return json !== null && testPath(json, steps, trackingTest);
    });
  }

  /** A comparison of the topic, the partition, the offset or the size. */
  #metadataComparison(field: string): Condition {
    const operator = this.#operator();
    const at = this.#position;
    if (field === 'topic') {
      const name = this.#value(operator);
      if (name.text.startsWith('_') && operator.startsWith('=')) this.#hasInternalTopics = true;
      const test = comparisonPredicate(operator, name);
      return partitionCondition(({ topic }) => test({ text: topic, kind: 'text' }));
    }
    const input = (field === 'size' ? this.#take(SIZE)?.[0] : undefined) ?? this.#literal(operator).text;
    const text = field === 'size' ? String(parseSize(input) ?? input) : input;
    if (!isNumber(text)) throw new QueryError(`"${field}" needs a number, received "${input}"`, at);
    if (field === 'size') this.#notes.push(sizeWarning(input));
    const test = comparisonPredicate(operator, { text, isQuoted: false });
    const passes = (number: number): boolean => test({ text: String(number), kind: 'text' });
    if (field === 'partition') return partitionCondition(({ partition }) => passes(partition));
    if (field === 'size') return recordCondition(({ sizeBytes }) => passes(sizeBytes));
    return {
      ...recordCondition(({ offset }) => passes(offset)),
      ...(/^[>=]/.test(operator) && { minOffset: Math.floor(Number(text)) }),
      ...(/^[<=]/.test(operator) && { maxOffset: Math.ceil(Number(text)) }),
    };
  }

  #header(): Condition {
    const name = this.#take(HEADER_NAME)?.[0];
    if (name !== undefined) return this.#headerCondition(name, this.#headerTest());
    const at = this.#position;
    const { text, isQuoted } = this.#literal('header:');
    const equalsAt = text.indexOf('=');
    if (equalsAt < 0) {
      if (isQuoted && /^\s*(?:[<>=]|!=)/.test(this.#text.slice(this.#position)))
        return this.#headerCondition(text, this.#headerTest());
      if (!isQuoted && text.includes(':')) this.#warn(text, at, 'is the name of a header', 'its value follows after =');
      return this.#headerCondition(text, () => true);
    }
    const value = { text: text.slice(equalsAt + 1), isQuoted };
    if (!isQuoted) this.#warn(value.text, at + equalsAt + 1, 'is compared as text', hintForValue(':', value.text));
    if (!isQuoted && value.text === '') this.#afterValue = this.#nextWordPosition();
    return this.#headerCondition(text.slice(0, equalsAt), wildcardPredicate(value));
  }

  #headerCondition(name: string, test: FieldPredicate): Condition {
    this.#fields.push({ part: 'header', pattern: name });
    const isName = wildcardMatcher(name);
    return recordCondition(({ headers }) =>
      headers.some(
        ({ key, value }) =>
          isName(key) && test({ text: value?.toString() ?? '', kind: value === null ? 'missing' : 'text' }),
      ),
    );
  }

  #headerTest(): FieldPredicate {
    const operator = this.#operator();
    if (/^[<>]/.test(operator)) return comparisonPredicate(operator, this.#value(operator));
    const start = this.#position;
    const literal = this.#value(operator, true);
    // Spring writes the texts of headers as JSON, so the quotes may be a part of the value.
    const tests = [literal, { ...literal, text: this.#text.slice(start, this.#position) }].map(wildcardPredicate);
    const isEqual: FieldPredicate = (found) => tests.some((test) => test(found));
    return operator === '!=' ? (found) => found.kind !== 'missing' && !isEqual(found) : isEqual;
  }

  #field(field: string): Condition {
    const at = this.#position;
    const { text, isQuoted } = field === 'topic' ? this.#value('topic:') : this.#literal(`${field}:`);
    if (field === 'topic') {
      if (text.startsWith('_')) this.#hasInternalTopics = true;
      const isTopic = wildcardMatcher(text);
      return partitionCondition(({ topic }) => isTopic(topic));
    }
    if (field === 'after' || field === 'before') {
      const timeMs = this.#time(field, text, at);
      if (!isQuoted && /^\s+(?:\d\d?:\d\d|ago\b)/.test(this.#text.slice(this.#position)))
        this.#afterValue = this.#nextWordPosition();
      if (field === 'before') return recordCondition(({ timestampMs }) => timestampMs < timeMs);
      return { ...recordCondition(({ timestampMs }) => timestampMs >= timeMs), afterMs: timeMs };
    }
    if (!/^\d{1,15}$/.test(text)) throw new QueryError(`"${field}:" needs a number, received "${text}"`, at);
    const number = Number(text);
    if (field === 'partition') return partitionCondition(({ partition }) => partition === number);
    return { ...recordCondition(({ offset }) => offset === number), minOffset: number, maxOffset: number };
  }

  #time(field: string, text: string, at: number): number {
    const parsed = parseTimestampInput(text, this.#nowMs);
    if (parsed !== undefined) {
      this.#notes.push(`${field} ${parsed.displayText}`, parsed.warning);
      return parsed.timeMs;
    }
    throw new QueryError(
      `"${field}:" needs a time such as 10m, 2h, 3d, 2026-12-24 or 2026-12-24T18:30, received "${text}"${timestampHint(text)}`,
      at,
    );
  }
}
