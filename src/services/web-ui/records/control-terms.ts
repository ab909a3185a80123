/** Reads and edits the terms of a search that the Records screen also shows as controls. The browser uses this, too. */

export type ControlName = 'topic' | 'partition' | 'start';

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

/** A parenthesis, a regular expression, or a word with its quoted parts. */
const TOKEN = /[()]|\/(?:[^/\\]|\\.)+\/i?(?=[\s)]|$)|(?:"(?:[^"\\]|\\.)*"?|(?<=[:=<>] ?)'[^']*'(?=[\s)]|$)|[^\s()"])+/g;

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

/** Finds the first term of a name that applies to the whole search. */
export function findTerm(
  search: string,
  name: ControlName,
  accepts?: (value: string) => boolean,
): ControlTerm | undefined {
  const tokens = topLevelTokens(search);
  if (name !== 'start' && tokens.some(isOr)) return undefined;
  for (const [i, { text, at }] of tokens.entries()) {
    const [previous, next] = [tokens[i - 1], tokens[i + 1]];
    const isOperand = /^(?:not$|(?:(?:key|value)[^:=<>!]*)?[=<>!]+$)/i.test(previous?.text ?? '');
    if (!text.startsWith(`${name}:`) || isOperand) continue;
    const value = text.slice(name.length + 1).replace(/^(["'])(.*)\1$/, '$2');
    if (accepts?.(value) === false) continue;
    if (previous?.text.toLowerCase() === 'and') return { value, from: previous.at, end: at + text.length };
    return { value, from: at, end: next?.text.toLowerCase() === 'and' ? next.at + next.text.length : at + text.length };
  }
  return undefined;
}

/** Sets terms, and moves them to the front. An empty value removes a term. */
export function withTerms(search: string, changes: Partial<Record<ControlName, string>>): string {
  let rest = search.trim();
  const [topic, partition, start] = (['topic', 'partition', 'start'] as const).map((name) => {
    const term = findTerm(rest, name);
    if (term !== undefined) rest = `${rest.slice(0, term.from)}${rest.slice(term.end).trimStart()}`.trim();
    const value = changes[name] ?? term?.value ?? '';
    return value && `${name}:${/[\s()"']/.test(value) ? JSON.stringify(value) : value}`;
  });
  if ((topic || partition) && topLevelTokens(rest).some(isOr)) rest = `(${rest})`;
  return [topic, partition, start, rest].filter(Boolean).join(' ');
}

export type StartKind = 'newest' | 'oldest' | 'offset' | 'time';

/** The meaning of the value of `start:`. */
export function startKindOf(value = 'newest'): StartKind {
  if (/^(?:newest|latest|end)$/.test(value)) return 'newest';
  if (/^(?:oldest|earliest|beginning)$/.test(value)) return 'oldest';
  return /^-?\d+$/.test(value) ? 'offset' : 'time';
}
