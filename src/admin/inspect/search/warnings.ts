/**
 * A term that is not a condition is searched as text. These warnings catch terms that were probably meant as
 * conditions, so that a search does not silently find nothing. Quoting suppresses them.
 */
import { similarName } from '../../../common/base/text/closest.ts';
import { isNumber } from '../../../common/base/text/decimal.ts';

const FIELD_NAMES = ['topic', 'partition', 'offset', 'key', 'value', 'header', 'after', 'before', 'size'];
const CONDITION_HINT = 'conditions look like value.total > 10, value.name:an* and header:trace=abc';
const TIME_HINT = 'for times, write after:10m or before:2026-12-24';
const NAMED = /^[$.]{0,2}([\p{L}_][\p{L}\p{N}_.-]*)(:(?!\/\/)|[<>=]|!=)/u;
/** Operators of SQL and other query languages. */
const UNSUPPORTED_OPERATOR = /^\s+(?:in|is|like|contains|matches|between|exists|not\s+(?:in|like))(?:[\s(]|$)/i;

const HINTS: readonly (readonly [RegExp, string])[] = [
  [/^(?:and|or)$/i, 'it joins nothing here'],
  [/&&|^&$/, 'to join conditions, write and'],
  [/\|\||^\|$/, 'for a choice, write or'],
  [/^!$|^[!-]\p{L}/u, 'to leave records out, write not'],
  [/^(?:key|value)[.[]/, CONDITION_HINT],
  [/^headers?[.[]/i, 'for a header, write header:NAME=VALUE'],
  [/^(?:[<>=~:]|![=~])/, CONDITION_HINT],
  [/^['\u2018-\u201f]/, 'a phrase needs straight double quotes'],
  [/^\/.+\/[gmsu][gimsu]*$/, 'a regular expression takes only the flag i'],
];

function hintForName(name: string, operator: string): string {
  if (/^(?:time|timestamp|ts|since|until|date)$/i.test(name)) return TIME_HINT;
  const [first = ''] = name.split('.');
  const field =
    FIELD_NAMES.find((known) => known === first.toLowerCase()) ?? similarName(first.toLowerCase(), FIELD_NAMES);
  if (field === undefined)
    return `for a field of JSON, write value.${name}${operator === ':' ? ':…' : ` ${operator} …`}`;
  if (field === 'size') return 'for sizes, write size > 10kb';
  return `for a condition, write ${field}${/^(?:key|value)$/.test(field) ? name.slice(first.length) : ''}:…`;
}

/**
 * The hint for an unquoted word that looks like part of a condition; undefined for an ordinary word.
 * @param rest the query after the word
 */
export function hintForWord(word: string, rest: string): string | undefined {
  const hint = HINTS.find(([pattern]) => pattern.test(word))?.[1];
  if (hint !== undefined) return hint;
  const [, name, operator = ''] = NAMED.exec(word + rest.trimStart().replace(/^[^<>=!].*/s, '')) ?? [];
  if (name !== undefined) return hintForName(name, operator);
  if (UNSUPPORTED_OPERATOR.test(rest) && FIELD_NAMES.includes(word)) return CONDITION_HINT;
  return word.includes('*') ? '* stands for any text only after a colon, as in key:an*' : undefined;
}

/** The hint for an unquoted value that is taken literally, but was probably meant as syntax. */
export function hintForValue(operator: string, value: string): string | undefined {
  if (/&&|\|\||[,;]$/.test(value)) return 'to join conditions, write and or or, with blanks around it';
  if (/^(?:and|or|not)$/.test(value)) return 'a value may be missing before it';
  if (/^[\u2018-\u201f']/.test(value)) return 'its quotes are a part of it; write straight double quotes';
  if (/^\/[^/]+\/i?$/.test(value)) return 'a regular expression stands alone, and searches the whole record';
  if (/^(?:key|value)[.[]/.test(value)) return 'a search cannot compare two fields';
  if (operator === ':') return /^[<>=!]|,/.test(value) ? CONDITION_HINT : undefined;
  if (value.includes('*')) return '* stands for any text only after a colon, as in value.name:an*';
  const isOrder = /^[<>]/.test(operator);
  return isOrder && !isNumber(value) && /^[+$-]?[\d.][\d.,_]*[a-z%]{0,2}$/i.test(value)
    ? 'a number looks like 1000, -0.5 or 1e6'
    : undefined;
}
