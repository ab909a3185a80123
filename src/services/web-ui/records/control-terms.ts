/** Reads and edits the terms of a search that the Records screen also shows as controls. The browser uses this, too. */
import { parseTimestampInput } from '../../../common/base/text/timestamps.ts';

type ControlName = 'topic' | 'partition' | 'start';

interface Token {
  readonly text: string;
  readonly at: number;
}

interface ControlTerm {
  readonly value: string;
  /** The range of its characters, with the `and` that joins it to the other terms. */
  readonly from: number;
  readonly end: number;
}

/** A parenthesis, a regular expression, a phrase, or a word with its quoted parts. */
const TOKEN =
  /[()]|\/(?:[^/\\]|\\.)+\/i?(?=[\s)]|$)|"(?:[^"\\]|\\.)*"?|(?:(?<=[:=<>.[])"(?:[^"\\]|\\.)*"?|(?<=[:=<>] ?)'[^']*'(?=[\s)]|$)|[^\s()])+/g;

/** The tokens outside of parentheses, and those parentheses. */
function topLevelTokens(search: string): Token[] {
  const tokens: Token[] = [];
  let depth = 0;
  for (const { 0: text, index: at } of search.matchAll(TOKEN)) {
    if (text === ')') depth--;
    if (depth === 0) tokens.push({ text, at });
    if (text === '(') depth++;
  }
  return tokens;
}

const isOr = ({ text }: Token): boolean => text.toLowerCase() === 'or';

const withoutQuotes = (value: string): string => value.replace(/^(["'])(.*)\1$/, '$2');
const endsWithOperator = (token: string): boolean => /^(?:(?:key|value)[^:=<>!]*)?[=<>!]+$/i.test(token);

const IS_VALUE: Readonly<Record<ControlName, (value: string) => boolean>> = {
  topic: (value) => /^[^"\\]+$/.test(value),
  partition: (value) => /^\d{1,15}$/.test(value),
  // Text such as `start:failed` is searched for.
  start: (value) =>
    startKindOf(value) !== 'time' || /^[@+-]?\d/.test(value) || parseTimestampInput(value, 0) !== undefined,
};

/** Finds the first term of a name that applies to the whole search. */
export function findTerm(search: string, name: ControlName): ControlTerm | undefined {
  const tokens = topLevelTokens(search);
  if (name !== 'start' && tokens.some(isOr)) return undefined;
  for (const [i, { text, at }] of tokens.entries()) {
    const [previous, next] = [tokens[i - 1], tokens[i + 1]];
    const isOperand = previous !== undefined && (/^not$/i.test(previous.text) || endsWithOperator(previous.text));
    if (!text.startsWith(`${name}:`) || isOperand) continue;
    const value = withoutQuotes(text.slice(name.length + 1));
    if (!IS_VALUE[name](value)) continue;
    if (previous?.text.toLowerCase() === 'and') return { value, from: previous.at, end: at + text.length };
    return { value, from: at, end: next?.text.toLowerCase() === 'and' ? next.at + next.text.length : at + text.length };
  }
  return undefined;
}

/** Moves terms from a search to the pickers, where that keeps the meaning. */
export function moveTermsToPickers<T extends Readonly<Record<ControlName | 'query', string>>>(view: T): T {
  let moved = view;
  for (const name of ['topic', 'partition', 'start'] as const) {
    const { query } = moved;
    const term = findTerm(query, name);
    if (term === undefined || (name !== 'start' && view[name] !== '' && view[name] !== term.value)) continue;
    moved = {
      ...moved,
      [name]: term.value,
      query: (query.slice(0, term.from) + query.slice(term.end).trimStart()).trim(),
    };
  }
  return moved;
}

/** Rewrites the values of `after:`, `before:` and `start:`. A new value must not need quotes. */
export function replaceTimes(search: string, replace: (time: string) => string): string {
  let previous = '';
  return search.replace(TOKEN, (token) => {
    const match = endsWithOperator(previous) ? null : /^(after|before|start):(.+)$/.exec(token);
    previous = token;
    if (match === null) return token;
    const time = withoutQuotes(match[2] ?? '');
    const replaced = replace(time);
    return replaced === time ? token : `${match[1]}:${replaced}`;
  });
}

export type StartKind = 'newest' | 'oldest' | 'offset' | 'time';

/** The meaning of the value of `start:`. */
export function startKindOf(value = 'newest'): StartKind {
  if (/^(?:newest|latest|end)$/.test(value)) return 'newest';
  if (/^(?:oldest|earliest|beginning)$/.test(value)) return 'oldest';
  return /^-?\d+$/.test(value) ? 'offset' : 'time';
}
