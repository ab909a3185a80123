/** Errors for JSON that does not fit a schema. */

import { isUtf8 } from 'node:buffer';
import { AS_WRITTEN, type LosslessJson, printJson } from '../../common/base/text/json-values.ts';

const MAX_SHOWN_LENGTH = 100;

/** The path to a value within a JSON document; undefined for the root. */
export interface JsonPath {
  readonly parent: JsonPath | undefined;
  /** The name of a member, or the index of an item. */
  readonly name: string | number;
}

/** What the JSON schema `false` expects, as for a property that `additionalProperties` forbids. */
export const NO_VALUE = 'no value';

/** An error like `items[2].total: a number is needed, received "x"`. */
export function mismatchError(
  jsonPath: JsonPath | undefined,
  expected: string,
  received: LosslessJson | undefined,
): Error {
  const path = formatJsonPath(jsonPath);
  const text = received === undefined ? 'nothing' : printJson(received, AS_WRITTEN);
  const excerpt = text.length > MAX_SHOWN_LENGTH ? `${text.slice(0, MAX_SHOWN_LENGTH)}...` : text;
  const problem = expected === NO_VALUE ? 'not allowed by the schema' : `${expected} is needed`;
  return new Error(`${path === '' ? '' : `${path}: `}${problem}, received ${excerpt}`);
}

export const WELL_FORMED_STRING = 'a string without half a surrogate pair';

/** The text of a string in a payload. Throws Error when it is not UTF-8. */
export function decodeUtf8Strict(bytes: Buffer): string {
  const text = bytes.toString('utf8');
  if (text.includes('\ufffd') && !isUtf8(bytes)) throw new Error('The payload has a string that is not UTF-8');
  return text;
}

export function formatJsonPath(jsonPath: JsonPath | undefined): string {
  const parts: string[] = [];
  for (let at = jsonPath; at !== undefined; at = at.parent) {
    const { name, parent } = at;
    const isPlain = typeof name === 'string' && /^[\w$@-]+$/.test(name);
    parts.push(isPlain ? `${parent === undefined ? '' : '.'}${name}` : `[${JSON.stringify(name)}]`);
  }
  return parts.reverse().join('');
}
