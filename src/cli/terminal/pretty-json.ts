import { safeLine } from '../../common/base/text/escape.ts';
import { compactJson, isJson, jsonTokens } from '../../common/base/text/json-reader.ts';

const INDENT = '  ';
/** Values below this depth are printed on one line. */
const MAX_DEPTH = 30;

/**
 * Pretty-prints a JSON object or array. A value that fits stays on one line; others are indented. Strings and numbers
 * are copied unchanged, because parsing would round large numbers. Undefined when the input is not a JSON object or
 * array.
 * @param colourName adds colour to object keys
 * @param maxLength only this many characters are formatted; the caller must cut off the end of a truncated result
 */
export function prettyJson(
  text: string,
  columns: number,
  colourName: (name: string) => string,
  maxLength = text.length,
): string | undefined {
  if (!/^\s*[[{]/.test(text) || !isJson(text)) return undefined;
  const tokens = jsonTokens(text.length > maxLength ? compactJson(text).slice(0, maxLength) : text).map((token) =>
    safeLine(token),
  );
  return new JsonFormatter(tokens, columns, colourName).value(0, 0, 0);
}

class JsonFormatter {
  readonly #tokens: readonly string[];
  readonly #columns: number;
  readonly #colourName: (name: string) => string;
  /** For each token, the width of all tokens before it on one line. */
  readonly #widths: number[] = [0];
  /** The index of the closing bracket for each opening one. */
  readonly #closingIndexes = new Map<number, number>();

  constructor(tokens: readonly string[], columns: number, colourName: (name: string) => string) {
    this.#tokens = tokens;
    this.#columns = columns;
    this.#colourName = colourName;
    const open: number[] = [];
    tokens.forEach((token, i) => {
      this.#widths.push((this.#widths[i] ?? 0) + token.length + this.#spaceAfter(i).length);
      if (token === '{' || token === '[') open.push(i);
      else if (token === '}' || token === ']') this.#closingIndexes.set(open.pop() ?? 0, i);
    });
    for (const start of open) this.#closingIndexes.set(start, tokens.length - 1);
  }

  /** Formats the value that begins at a token. `used` is the number of columns already taken in its line. */
  value(start: number, depth: number, used: number): string {
    const end = this.#closingIndexes.get(start) ?? start;
    const width = (this.#widths[end + 1] ?? 0) - (this.#widths[start] ?? 0);
    const isShort = end <= start + 1 || used + width <= this.#columns;
    if (isShort || depth === MAX_DEPTH) return this.#formatInline(start, end);
    const indent = INDENT.repeat(depth + 1);
    const members: string[] = [];
    for (let at = start + 1; at < end; at++) {
      const isNamed = this.#tokens[at + 1] === ':';
      const name = isNamed ? `${this.#colourName(this.#tokens[at] ?? '')}: ` : '';
      const nameWidth = isNamed ? (this.#tokens[at]?.length ?? 0) + 2 : 0;
      if (isNamed) at += 2;
      members.push(`${indent}${name}${this.value(at, depth + 1, indent.length + nameWidth)}`);
      // The next token is a comma or the closing bracket.
      at = (this.#closingIndexes.get(at) ?? at) + 1;
    }
    return `${this.#tokens[start]}\n${members.join(',\n')}\n${INDENT.repeat(depth)}${this.#tokens[end]}`;
  }

  #formatInline(start: number, end: number): string {
    let text = '';
    for (let i = start; i <= end; i++) {
      const token = this.#tokens[i] ?? '';
      text += this.#tokens[i + 1] === ':' ? this.#colourName(token) : token;
      if (i < end) text += this.#spaceAfter(i);
    }
    return text;
  }

  #spaceAfter(i: number): string {
    const token = this.#tokens[i];
    const isEmpty = token === '{' && this.#tokens[i + 1] === '}';
    const needsSpace = token === ',' || token === ':' || token === '{' || this.#tokens[i + 1] === '}';
    return needsSpace && !isEmpty ? ' ' : '';
  }
}
