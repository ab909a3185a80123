import { characterName } from '../../../../common/base/text/escape.ts';
import type { JsonError } from '../../../../common/base/text/json-reader.ts';
import { truncateText } from './source-location.ts';

const EXCERPT_LENGTH = 30;
/** The valid prefix of a JSON string. */
const VALID_PREFIX = /^"(?:[ !#-[\]-\uffff]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*/;
/** The regex would overflow the stack on a longer string. */
const MAX_SCAN_LENGTH = 10_000;

function describeStringError(rest: string): string {
  const at = VALID_PREFIX.exec(rest.slice(0, MAX_SCAN_LENGTH))?.[0].length ?? 0;
  const [character = '\n', next = ''] = rest.slice(at, at + 2);
  const string = `the string ${truncateText(rest.slice(0, at), EXCERPT_LENGTH)}`;
  if (at > MAX_SCAN_LENGTH - 6) return `${string} has a wrong escape, a control character or no closing quote`;
  if (character === '\\') return `${string} has \\${next}, which is not a JSON escape; write a backslash as \\\\`;
  if (character === '\n' || character === '\r') return `${string} has no closing quote in its line`;
  return `${string} has ${character === '\t' ? 'a tab, which JSON writes as \\t' : characterName(character)}`;
}

/** Describes a JSON syntax error for the user. */
export function describeJsonError(text: string, { details, message }: JsonError): string {
  if (details === undefined) return message;
  const rest = text.slice(details.position);
  if (details.expected === undefined) return describeStringError(rest);
  const [first] = rest;
  if (first === undefined) return `expected ${details.expected}, found the end`;
  const line = truncateText(rest.slice(0, EXCERPT_LENGTH + 1).split(/[\r\n]/)[0] ?? '', EXCERPT_LENGTH);
  return `expected ${details.expected}, found ${/[!-~]/.test(first) ? line : characterName(first)}`;
}
