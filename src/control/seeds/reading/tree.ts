/** The values of a seed's text. Each has its line, and a scalar has its text as it was written. */
import { KafkaError } from '../../../base/kafka-error.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { JsonReader, unquoted } from '../../../base/text/json-reader.ts';

export const MAX_DEPTH = 200;

export interface Scalar {
  /** `plain` has no quotes, so it may be a number, a flag or null. The text of `binary` is base64. */
  readonly kind: 'plain' | 'quoted' | 'binary';
  readonly line: number;
  readonly text: string;
  /** The string with its quotes and escapes, when the seed is JSON. */
  readonly json?: string;
}

export interface Member {
  readonly key: Scalar;
  readonly value: Tree;
}

export type Tree =
  | Scalar
  | { readonly kind: 'list'; readonly line: number; readonly items: readonly Tree[] }
  | { readonly kind: 'map'; readonly line: number; readonly members: ReadonlyMap<string, Member> };

/** A place in a seed. A seed that is no file has only the field. */
export interface Place {
  readonly file: string | undefined;
  readonly line: number;
  /** Such as `topics[0].records[2]`; empty for the whole seed or line. */
  readonly field: string;
}

/** An error that names a place. `rest` continues the name of the field, or is a colon and a sentence of its own. */
export function seedError({ file, line, field }: Place, rest: string, errorName = 'INVALID_REQUEST'): KafkaError {
  const isOwnSentence = rest[0] === ':';
  const subject = field || (file !== undefined && isOwnSentence ? undefined : 'the seed');
  const place = [file && `${file}:${line}`, subject].filter(Boolean).join(': ');
  return new KafkaError(errorName, safeLine(isOwnSentence ? place + rest : `${place} ${rest}`));
}

/** Parses valid JSON. It is many times faster than the parser of YAML. */
export function jsonTree(text: string, file: string | undefined): Tree {
  const reader = new JsonReader(text);
  const error = (problem: string): KafkaError => seedError({ file, line: reader.line, field: '' }, problem);
  const scalarOf = (json: string): Scalar =>
    json[0] === '"'
      ? { kind: 'quoted', line: reader.line, text: unquoted(json), json }
      : { kind: 'plain', line: reader.line, text: json };
  const readTree = (depth: number): Tree => {
    const kind = reader.enter();
    if (kind === undefined) return scalarOf(reader.scalar());
    if (depth > MAX_DEPTH) throw error(`has more than ${MAX_DEPTH} levels`);
    const { line } = reader;
    const items: Tree[] = [];
    const members = new Map<string, Member>();
    while (reader.hasMember()) {
      const key = kind === 'object' ? scalarOf(reader.name()) : undefined;
      if (key && members.has(key.text)) throw error(`has the key ${key.json} twice`);
      if (key) members.set(key.text, { key, value: readTree(depth + 1) });
      else items.push(readTree(depth + 1));
    }
    return kind === 'array' ? { kind: 'list', line, items } : { kind: 'map', line, members };
  };
  return readTree(0);
}
