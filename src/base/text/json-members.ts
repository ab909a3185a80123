/**
 * Looks into JSON text without parsing it: `JSON.parse` would change numbers above 2^53, and it creates objects for everything.
 */

function isClosing(char: string | undefined): boolean {
  return char === '}' || char === ']';
}

/** The position after the string that starts at `at`; the length of the text when it does not end. */
function endOfString(text: string, at: number): number {
  for (let end = text.indexOf('"', at + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let before = end - 1;
    while (text[before] === '\\') before--;
    if ((end - before) % 2 === 1) return end + 1;
  }
  return text.length;
}

function skipBlanks(text: string, from: number): number {
  let at = from;
  while (at < text.length && text.charCodeAt(at) <= 32) at++;
  return at;
}

/** The position after the value that starts at `from`. */
function endOfValue(text: string, from: number): number {
  let depth = 0;
  for (let at = from; at < text.length; ) {
    const char = text[at] ?? '';
    if (char === '"') {
      at = endOfString(text, at);
      if (depth === 0) return at;
      continue;
    }
    if (depth === 0 && (char === ',' || isClosing(char))) return at;
    if (char === '{' || char === '[') depth++;
    else if (isClosing(char) && --depth === 0) return at + 1;
    at++;
  }
  return text.length;
}

/** The text of a JSON string without quotes and escapes. */
export function unquoted(quoted: string): string {
  if (!quoted.includes('\\')) return quoted.slice(1, -1);
  try {
    return String(JSON.parse(quoted));
  } catch {
    return quoted;
  }
}

/** A member of an object or array. The text of its value is unchanged. */
export interface JsonMember {
  readonly name: string | number;
  readonly text: string;
}

/** The members of JSON text that is an object or array. Other text, and the part after an error, has none. */
export function* jsonMembers(text: string): Generator<JsonMember, void> {
  const start = skipBlanks(text, 0);
  const isObject = text[start] === '{';
  if (!isObject && text[start] !== '[') return;
  let at = skipBlanks(text, start + 1);
  for (let index = 0; at < text.length && !isClosing(text[at]); index++) {
    let name: string | number = index;
    if (isObject) {
      if (text[at] !== '"') return;
      const end = endOfString(text, at);
      name = unquoted(text.slice(at, end));
      at = skipBlanks(text, end);
      if (text[at] !== ':') return;
      at = skipBlanks(text, at + 1);
    }
    const end = endOfValue(text, at);
    if (end === at) return;
    yield { name, text: text.slice(at, end).trimEnd() };
    at = skipBlanks(text, end);
    if (text[at] === ',') at = skipBlanks(text, at + 1);
  }
}

/** Removes the blanks and line ends between the tokens of valid JSON. Numbers, escapes and the order of members stay. */
export function compactJson(text: string): string {
  let result = '';
  let start = 0;
  for (let at = 0; at < text.length; ) {
    if (text.charCodeAt(at) > 32) at = text[at] === '"' ? endOfString(text, at) : at + 1;
    else {
      result += text.slice(start, at);
      at = skipBlanks(text, at);
      start = at;
    }
  }
  return result + text.slice(start);
}

/** The highest number of arrays and objects around a value of valid JSON. */
export function depthOfJson(text: string): number {
  let [depth, deepest] = [0, 0];
  for (let at = 0; at < text.length; at = text[at] === '"' ? endOfString(text, at) : at + 1) {
    if (text[at] === '{' || text[at] === '[') deepest = Math.max(deepest, ++depth);
    else if (isClosing(text[at])) depth--;
  }
  return deepest;
}

/** The text of the value at a path within JSON text, with all its digits; undefined when there is none. */
export function jsonAt(text: string, path: readonly (string | number)[]): string | undefined {
  let found: string | undefined = text;
  for (const name of path) {
    if (found === undefined) return undefined;
    let next: string | undefined;
    for (const member of jsonMembers(found)) {
      if (member.name !== name) continue;
      next = member.text;
      break;
    }
    found = next;
  }
  return found;
}

const NUMBER = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,9}))?$/;

interface Decimal {
  readonly sign: number;
  /** The value is 0.DIGITS × 10^exponent. */
  readonly digits: string;
  readonly exponent: number;
}

function decimalOf(text: string): Decimal | undefined {
  const match = NUMBER.exec(text);
  if (match === null) return undefined;
  const [, minus, whole = '', fraction = '', exponent = '0'] = match;
  const all = whole + fraction;
  const firstDigit = all.search(/[1-9]/);
  if (firstDigit < 0) return { sign: 0, digits: '', exponent: 0 };
  let end = all.length;
  while (all[end - 1] === '0') end--;
  return {
    sign: minus === '-' ? -1 : 1,
    digits: all.slice(firstDigit, end),
    exponent: Number(exponent) + whole.length - firstDigit,
  };
}

/** Compares two numbers in decimal notation exactly, whatever their size; undefined when one of the texts is no number. */
export function compareNumbers(left: string, right: string): number | undefined {
  const a = decimalOf(left);
  const b = decimalOf(right);
  if (a === undefined || b === undefined) return undefined;
  if (a.sign !== b.sign) return a.sign - b.sign;
  if (a.exponent !== b.exponent) return a.sign * (a.exponent - b.exponent);
  return a.digits === b.digits ? 0 : a.digits < b.digits ? -a.sign : a.sign;
}
