/** Parses text into the syntax trees of the package `yaml`, within limits on time and memory. */

import { Composer, CST, type Document, isCollection, Lexer, LineCounter, type Node, Parser } from 'yaml';
import { StepBudget, type Steps } from '../async/steps.ts';
import { formatCount } from './counts.ts';
import { TextError } from './decode.ts';
import { MAX_DEPTH, tooDeepError } from './tree.ts';

export const MAX_VALUES = 500_000;
export const MAX_CHARACTERS = 32_000_000;

export interface ParsedYaml {
  readonly documents: readonly Document.Parsed[];
  readonly lineOf: (offset: number) => number;
  /**
   * A long list or map comes without its items. This yields it chunk by chunk, once; any other node is a single chunk.
   * Throws TextError.
   */
  chunksOf<Collection extends Node>(node: Collection): Iterable<Collection>;
}

type CollectionToken = CST.BlockMap | CST.BlockSequence | CST.FlowCollection;

/** The package composes a document synchronously, so it gets a longer list or map in chunks of this many characters. */
const CHUNK_LENGTH = 8192;
export const TOKENS_PER_STEP = 4000;

/** The tokens that begin a value. Each costs memory in the trees. */
const VALUE_TOKEN = /^(?:scalar|alias|flow-(?:seq|map)-start|explicit-key-ind|doc-start|.*-quoted-scalar)$/;
/** Each repair reads the text again. This limits the characters that are read in all. */
const MAX_REPAIR_WORK = 8_000_000;
const QUOTED = /"[^"\\]*(?:\\.[^"\\]*)*"|'[^']*(?:''[^']*)*'/sy;
const IN_BRACKETS = new RegExp(`(?<=[\\s[{,:])(?:${QUOTED.source})|(?<=\\s)#[^\\n]*|[[\\]{}]`, 'gs');

export function invalidYaml(name: string, line: number, reason: string): TextError {
  return new TextError(name, 'malformed', `is not valid YAML: line ${line}: ${reason.slice(0, 200)}`);
}

export function tooLarge(name: string, unit: 'values' | 'characters'): TextError {
  const limit = formatCount(unit === 'values' ? MAX_VALUES : MAX_CHARACTERS);
  return new TextError(name, 'too large', `has more than ${limit} ${unit} when its aliases are replaced`);
}

/** Throws TextError with the line of the first error. */
export function* parseYaml(original: string, name: string, chunkLength = CHUNK_LENGTH): Steps<ParsedYaml> {
  const text = yield* withIndentedValues(original.replaceAll(/\r\n?/g, '\n'), name);
  const lines = new LineCounter();
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  const lineOf = (offset: number): number => lines.linePos(offset).line;
  let failure: TextError | undefined;
  const fail = (offset: number, reason: string): never => {
    failure ??= invalidYaml(name, lineOf(offset), reason);
    throw failure;
  };
  const [composer, chunker, budget] = [
    composerWith(fail),
    new CollectionChunker(chunkLength, fail),
    new StepBudget(TOKENS_PER_STEP),
  ];
  const documents: Document.Parsed[] = [];
  let directives: CST.Token[] = [];
  const compose = (part: CST.Token): void => {
    if (part.type === 'error') fail(part.offset, part.message);
    if (part.type === 'directive') directives.push(part);
    if (part.type === 'document') {
      chunker.defer(part.value, parser.offset, directives);
      directives = [];
    }
    documents.push(...composer.next(part));
  };
  for (const token of new Lexer().lex(text)) {
    for (const part of parser.next(token)) compose(part);
    if (parser.stack.length > MAX_DEPTH + 2) throw tooDeepError(name);
    if (budget.shouldYield()) yield;
  }
  for (const part of parser.end()) compose(part);
  documents.push(...composer.end());
  for (const { pos, message } of documents.flatMap(({ errors }) => errors)) fail(pos[0], message);
  return { documents, lineOf, chunksOf: (node) => chunker.of(node) };
}

type Fail = (offset: number, reason: string) => never;

function composerWith(fail: Fail): Composer {
  // The library's own check for duplicate keys takes quadratic time.
  const composer = new Composer({ schema: 'failsafe', uniqueKeys: false, keepSourceTokens: true });
  // It would also collect every error and warning, and a broken file can have a million.
  const onError = (
    position: number | number[] | { offset: number },
    _code: string,
    reason: string,
    isWarning = false,
  ) => {
    if (!isWarning)
      fail(
        typeof position === 'number' ? position : Array.isArray(position) ? (position[0] ?? 0) : position.offset,
        reason,
      );
  };
  return Object.assign(composer, { onError } as object);
}

const startOf = (item: CST.CollectionItem | undefined): number | undefined =>
  (item?.start[0] ?? item?.key ?? item?.sep?.[0] ?? item?.value)?.offset;

/** Takes the items out of long collections, and composes them later, some at a time, as documents of their own. */
class CollectionChunker {
  readonly #length: number;
  readonly #fail: Fail;
  readonly #deferred = new WeakMap<CST.Token, { items: CST.CollectionItem[]; end: number; directives: CST.Token[] }>();

  constructor(length: number, fail: Fail) {
    this.#length = length;
    this.#fail = fail;
  }

  /** @param end the offset at which the token has ended */
  defer(token: CST.Token | null | undefined, end: number, directives: CST.Token[]): void {
    if (!CST.isCollection(token) || end - token.offset <= this.#length) return;
    this.#deferred.set(token, { items: token.items, end, directives });
    token.items = [];
  }

  of<Collection extends Node>(node: Collection): Iterable<Collection> {
    const token = node.srcToken;
    return CST.isCollection(token) && this.#deferred.has(token) ? (this.#split(token) as Iterable<Collection>) : [node];
  }

  *#split(token: CollectionToken): Generator<Node, void> {
    const { items = [], end = 0, directives = [] } = this.#deferred.get(token) ?? {};
    this.#deferred.delete(token);
    // Items are popped as they are processed, which frees their memory.
    items.reverse();
    for (let [offset, isFirst] = [token.offset, true]; items.length > 0; isFirst = false) {
      const chunk: CST.CollectionItem[] = [];
      let next = offset;
      for (let item = items.pop(); item !== undefined; item = items.pop()) {
        chunk.push(item);
        next = startOf(items.at(-1)) ?? end;
        this.defer(item.key, item.sep?.[0]?.offset ?? next, directives);
        this.defer(item.value, next, directives);
        // An empty item is allowed only at the end, so it must not end a chunk.
        const isEmpty = token.type !== 'block-seq' && item.sep === undefined && item.value === undefined;
        if (next - offset > this.#length && !isEmpty) break;
      }
      yield this.#compose({ ...token, offset, items: chunk } as CollectionToken, isFirst, directives);
      offset = next;
    }
  }

  #compose(value: CollectionToken, isFirst: boolean, directives: readonly CST.Token[]): Node {
    const at = { offset: value.offset, indent: 0 };
    // In a flow collection, a later chunk begins with a comma. So it gets a dummy item before that.
    const needsFiller = value.type === 'flow-collection' && !isFirst;
    if (value.type === 'flow-collection') {
      const filler = { type: 'scalar', ...at, source: 'x' } as const;
      if (needsFiller) value.items.unshift({ start: [], key: filler, sep: [] });
      value.end = value.end.slice(0, 1);
    }
    const start: CST.SourceToken[] = [
      { type: 'doc-start', ...at, source: '' },
      { type: 'newline', ...at, source: '' },
    ];
    const [document] = composerWith(this.#fail).compose([...directives, { type: 'document', ...at, start, value }]);
    for (const { pos, message } of document?.errors ?? []) this.#fail(pos[0], message);
    const node = document?.contents;
    if (!isCollection(node)) throw new RangeError('a piece of a collection must be a collection');
    if (needsFiller) node.items.shift();
    return node;
  }
}

/**
 * Indents the further lines of values in quotes or brackets. YAML demands this, but Docker does not, and many files have a
 * closing quote below its key. Spaces at the start of such lines mean nothing.
 */
function* withIndentedValues(original: string, name: string): Steps<string> {
  let text = original;
  const budget = new StepBudget(TOKENS_PER_STEP);
  for (let work = 0; ; work += text.length) {
    const start = yield* firstBrokenValue(text, name, budget);
    const end = start === undefined || work > MAX_REPAIR_WORK ? undefined : endOfValue(text, start);
    if (start === undefined || end === undefined) return text;
    const value = text.slice(start, end);
    const indent = ' '.repeat(Math.min(start - text.lastIndexOf('\n', start), 2 * MAX_DEPTH));
    if (!value.includes('\n') || value.split('\n').length * indent.length > MAX_REPAIR_WORK) return text;
    text = text.slice(0, start) + value.replaceAll('\n', `\n${indent}`) + text.slice(end);
  }
}

/** The tokens of YAML as they are written. A scalar without quotes has the type `text`, after an empty mark of the type `scalar`. */
export function* yamlTokens(text: string): Generator<{ readonly type: string; readonly source: string }> {
  let type = '';
  for (const source of new Lexer().lex(text)) {
    type = type === 'scalar' ? 'text' : (CST.tokenType(source) ?? '');
    yield { type, source };
  }
}

/** Returns the start of the first value whose quote or bracket is not closed for YAML. Counts the values on its way. */
function* firstBrokenValue(text: string, name: string, budget: StepBudget): Steps<number | undefined> {
  let [offset, values, depth, outerStart] = [0, 0, 0, 0];
  let broken: number | undefined;
  for (const { type, source: token } of yamlTokens(text)) {
    // The scalar before a colon was a key. Other signs and line ends cost memory, too.
    values += VALUE_TOKEN.test(type) ? 1 : type === 'map-value-ind' ? -0.5 : type === 'text' ? 0 : 0.25;
    if (values > MAX_VALUES) throw tooLarge(name, 'values');
    if (type === 'flow-seq-start' || type === 'flow-map-start') {
      if (depth === 0) outerStart = offset;
      if (++depth > MAX_DEPTH && broken === undefined) throw tooDeepError(name);
    } else if (type === 'flow-seq-end' || type === 'flow-map-end') {
      depth = Math.max(0, depth - 1);
    } else if (type === 'flow-error-end' || (type.endsWith('quoted-scalar') && endOfValue(token, 0) !== token.length)) {
      broken ??= depth > 0 ? outerStart : offset;
    }
    if (type !== 'scalar' && type !== 'doc-mode' && type !== 'flow-error-end') offset += token.length;
    if (budget.shouldYield()) yield;
  }
  return broken;
}

function endOfValue(text: string, start: number): number | undefined {
  QUOTED.lastIndex = start;
  if (text[start] === '"' || text[start] === "'") return QUOTED.test(text) ? QUOTED.lastIndex : undefined;
  let depth = 0;
  IN_BRACKETS.lastIndex = start;
  for (let match = IN_BRACKETS.exec(text); match !== null; match = IN_BRACKETS.exec(text)) {
    if (match[0] === '[' || match[0] === '{') depth++;
    else if ((match[0] === ']' || match[0] === '}') && --depth === 0) return IN_BRACKETS.lastIndex;
  }
  return undefined;
}
