/** The values of a seed's text. Each has its line, and a scalar has its text as it was written. */
import { KafkaError } from '../../../base/kafka-error.ts';
import { safeLine } from '../../../base/text/escape.ts';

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
  let at = 0;
  let line = 1;
  const next = (): string => {
    for (; ' \t\r\n,:'.includes(text.charAt(at)) && at < text.length; at++) if (text[at] === '\n') line++;
    return text.charAt(at);
  };
  const scalar = (): Scalar => {
    const start = at;
    if (text[at] !== '"') {
      while (at < text.length && !' \t\r\n,]}'.includes(text.charAt(at))) at++;
      return { kind: 'plain', line, text: text.slice(start, at) };
    }
    for (at++; text[at] !== '"'; at++) if (text[at] === '\\') at++;
    const json = text.slice(start, ++at);
    return { kind: 'quoted', line, text: JSON.parse(json), json };
  };
  const value = (depth: number): Tree => {
    const opening = next();
    if (opening !== '[' && opening !== '{') return scalar();
    if (depth > MAX_DEPTH) throw seedError({ file, line, field: '' }, `has more than ${MAX_DEPTH} levels`);
    const firstLine = line;
    const items: Tree[] = [];
    const members = new Map<string, Member>();
    for (at++; !']}'.includes(next()); ) {
      const key = opening === '{' ? scalar() : undefined;
      if (key && members.has(key.text)) throw seedError({ file, line, field: '' }, `has the key ${key.json} twice`);
      if (key) members.set(key.text, { key, value: value(depth + 1) });
      else items.push(value(depth + 1));
    }
    at++;
    return opening === '[' ? { kind: 'list', line: firstLine, items } : { kind: 'map', line: firstLine, members };
  };
  return value(0);
}
