/** The parse tree of a YAML or JSON file. Each node has its line, and a scalar has its text as it was written. */
import { StepBudget, type Steps } from '../async/steps.ts';
import { TextError } from './decode.ts';
import { JsonReader, unquoted } from './json-reader.ts';

export const MAX_DEPTH = 200;
const VALUES_PER_STEP = 5000;

interface NodeProps {
  readonly line: number;
  /** The tag of YAML, such as `!!str` or `!reset`. */
  readonly tag?: string | undefined;
  /** The name of the value's anchor. Its aliases are the same object. */
  readonly anchor?: string | undefined;
}

export interface ScalarTree extends NodeProps {
  /** `plain` has no quotes, so it may be a number, a boolean or null. The text of `binary` is base64. */
  readonly kind: 'plain' | 'quoted' | 'binary';
  readonly text: string;
  /** The string with its quotes and escapes, when the file is JSON. */
  readonly json?: string;
}

export interface MapTreeEntry {
  readonly key: ScalarTree;
  readonly value: DocumentTree;
  /** The maps that the merge key `<<` names. */
  readonly merged?: readonly MapTree[];
}

export interface MapTree extends NodeProps {
  readonly kind: 'map';
  /** The members, with those of merged maps in the place of `<<`. */
  readonly members: ReadonlyMap<string, MapTreeEntry>;
  /** The members as they are written in YAML. */
  readonly sourceMembers?: readonly MapTreeEntry[];
}

export type DocumentTree =
  ScalarTree | MapTree | (NodeProps & { readonly kind: 'list'; readonly items: readonly DocumentTree[] });

export function isNull(tree: DocumentTree): boolean {
  return tree.kind === 'plain' && /^(?:null|Null|NULL|~|)$/.test(tree.text);
}

export class TooDeepError extends TextError {}

export function tooDeepError(name: string): TextError {
  return new TooDeepError(name, 'too large', `is nested more than ${MAX_DEPTH} levels deep`);
}

/** Reads JSON with comments and trailing commas, many times faster than YAML. Throws JsonError and TextError. */
export function* jsonTree(text: string, name: string): Steps<DocumentTree> {
  const budget = new StepBudget(VALUES_PER_STEP);
  const reader = new JsonReader(text, { isJsonc: true });
  const scalarOf = (json: string): ScalarTree =>
    json[0] === '"'
      ? { kind: 'quoted', line: reader.line, text: unquoted(json), json }
      : { kind: 'plain', line: reader.line, text: json };
  function* readCollection(kind: 'object' | 'array', depth: number): Steps<DocumentTree> {
    if (depth > MAX_DEPTH) throw tooDeepError(name);
    const { line } = reader;
    const items: DocumentTree[] = [];
    const members = new Map<string, MapTreeEntry>();
    while (reader.hasMember()) {
      const key = kind === 'object' ? scalarOf(reader.name()) : undefined;
      if (key && members.has(key.text))
        throw new TextError(
          name,
          'malformed',
          `has the key ${JSON.stringify(key.text.slice(0, 80))} twice, in line ${key.line}`,
        );
      const inner = reader.enter();
      const value = inner === undefined ? scalarOf(reader.scalar()) : yield* readCollection(inner, depth + 1);
      if (key) members.set(key.text, { key, value });
      else items.push(value);
      if (budget.shouldYield()) yield;
    }
    return kind === 'array' ? { kind: 'list', line, items } : { kind: 'map', line, members };
  }
  const outer = reader.enter();
  const tree = outer === undefined ? scalarOf(reader.scalar()) : yield* readCollection(outer, 0);
  reader.end();
  return tree;
}
