/** Translates the regular expressions of POSIX, GNU and Perl into those of JavaScript. */
import { attempt } from '../../../../../common/base/errors.ts';
import { reject } from '../../bash/rejected-forms.ts';
import { CONTROL_ESCAPES } from './tool.ts';

export interface Dialect {
  readonly syntax: 'basic' | 'extended' | 'fixed' | 'perl';
  /** Only these know `\t` and `\n`. In awk, a backslash also escapes inside brackets. */
  readonly escapes?: 'sed' | 'awk';
  readonly ignoresCase?: boolean;
  readonly isMultiline?: boolean;
  readonly extent?: 'word' | 'line' | undefined;
}

export const CLASSES: Readonly<Record<string, string>> = {
  alpha: '\\p{L}',
  digit: '0-9',
  alnum: '\\p{L}0-9',
  upper: '\\p{Lu}',
  lower: '\\p{Ll}',
  space: ' \\t-\\r',
  blank: ' \\t',
  punct: '!-\\/:-@\\[-`\\{-~',
  cntrl: '\\0-\\x1f\\x7f',
  graph: '!-~\\xa1-\\ud7ff\\ue000-\\u{10ffff}',
  print: ' -~\\xa0-\\ud7ff\\ue000-\\u{10ffff}',
  xdigit: '0-9A-Fa-f',
};
const WORD = '[\\p{L}0-9_]';
const START = `(?<!${WORD})(?=${WORD})`;
const END = `(?<=${WORD})(?!${WORD})`;
const GNU_ESCAPES: Readonly<Record<string, string>> = {
  w: WORD,
  W: '[^\\p{L}0-9_]',
  s: '[ \\t-\\r]',
  S: '[^ \\t-\\r]',
  '<': START,
  '>': END,
  b: `(?:${START}|${END})`,
  B: `(?!${START}|${END})`,
  '`': '(?<![^])',
  "'": '(?![^])',
};
const PERL_ESCAPES: Readonly<Record<string, string>> = { h: '[ \\t]', A: '^', z: '$', Z: '$', K: '(?<start>)' };
const TOKEN = /\[\^?\]?(?:\[:\w+:\]|[^\]])*\]|\\?\{\d*(?:,\d*)?\\?\}|\\x[\da-fA-F]{2}|\\?./gsu;
const ESCAPING_TOKEN = /\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]|\{\d*(?:,\d*)?\}|\\x[\da-fA-F]{2}|\\[0-7]{3}|\\?./gsu;

const literal = (text: string): string =>
  text.replaceAll(/\W/gu, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);

/** The character that an escape stands for. */
function escaped(token: string, { escapes }: Dialect): string {
  const name = token.slice(1);
  if (escapes === undefined) return name;
  if (/^x..|^\d{3}/.test(name)) return String.fromCharCode(Number(name.startsWith('x') ? `0${name}` : `0o${name}`));
  return CONTROL_ESCAPES[name] ?? name;
}

function bracket(token: string, dialect: Dialect): string {
  if (/^\[:\w+:\]$|.\[([.=]).\1\]/.test(token)) reject('regex', token);
  const isPerl = dialect.syntax === 'perl';
  const parts =
    dialect.escapes === 'awk' || isPerl
      ? /\[:\w+:\]|\\x[\da-fA-F]{2}|\\[0-7]{3}|\\?./gsu
      : dialect.escapes
        ? /\[:\w+:\]|\\x[\da-fA-F]{2}|\\[afnrtv]|./gsu
        : /\[:\w+:\]|./gsu;
  const start = token.startsWith('[^') ? '[^' : '[';
  const members = token.slice(start.length, -1).replaceAll(parts, (part) => {
    if (part.startsWith('[:')) return CLASSES[part.slice(2, -2)] ?? reject('regex', part);
    if (part === '-' || (isPerl && /^\\[a-z\d]/i.test(part))) return part;
    return literal(/^\\./s.test(part) ? escaped(part, dialect) : part);
  });
  return `${start}${members}]`;
}

function fromPerl(pattern: string, dialect: Dialect): string {
  const spelled = pattern.replaceAll(
    /\\Q(.*?)(?:\\E|$)|\\x\{([\da-fA-F]{2})\}|\\./gs,
    (whole, quoted?: string, code?: string) => (code ? `\\x${code}` : (quoted?.replaceAll(/\W/gu, '\\$&') ?? whole)),
  );
  return spelled.replaceAll(/(?<!\\)\(\?P(?=<\w+>)/g, '(?').replaceAll(ESCAPING_TOKEN, (token) => {
    if (/^\[./s.test(token)) return bracket(token, dialect);
    if (token.startsWith('\\'))
      return PERL_ESCAPES[token.slice(1)] ?? (/^\\[^\W_]/.test(token) ? token : literal(token.slice(1)));
    return /^[{}\]]$/.test(token) ? literal(token) : token;
  });
}

function fromPosix(pattern: string, dialect: Dialect): string {
  const isBasic = dialect.syntax === 'basic';
  // A basic expression escapes these operators, and an extended one the characters.
  const tokens = (pattern.match(dialect.escapes === 'awk' ? ESCAPING_TOKEN : TOKEN) ?? [])
    .flatMap((token) =>
      /^\\?\{./.test(token) && token.startsWith('\\') !== isBasic ? (token.match(/\\?./g) ?? []) : token,
    )
    .map((token) =>
      isBasic && /^\\?[(){|+?]/.test(token)
        ? token.startsWith('\\')
          ? token.replaceAll('\\', '')
          : `\\${token}`
        : token,
    );
  const output: string[] = [];
  const groups: number[] = [];
  /** Where the operand of a repetition begins in the output. */
  let operand: number | undefined;
  for (const [i, token] of tokens.entries()) {
    const isRepetition = /^(?:[*+?]|\{.+)$/.test(token);
    if (isRepetition && operand !== undefined) {
      output.push(`(?:${output.splice(operand).join('')})${token.replace('{,', '{0,')}`);
      continue;
    }
    if ((isRepetition && !isBasic) || /^[[\\]$/.test(token) || (token === '{' && isBasic)) reject('regex', pattern);
    const isOpen = (start: number): boolean =>
      token ===
      `\\${
        output
          .slice(0, start + 1)
          .join('')
          .match(/\((?!\?)/g)?.length
      }`;
    if (groups.some(isOpen)) reject('regex', pattern);
    const isAnchor =
      (token === '^' && (!isBasic || /^[(|]$/.test(tokens[i - 1] ?? '('))) ||
      (token === '$' && (!isBasic || /^[)|]$/.test(tokens[i + 1] ?? ')')));
    if (token === '(') groups.push(output.length);
    operand = /^[(|]$/.test(token) || isAnchor ? undefined : token === ')' ? groups.pop() : output.length;
    if (isAnchor || /^[().|]$/.test(token)) output.push(token);
    else if (token.startsWith('[')) output.push(bracket(token, dialect));
    else if (!token.startsWith('\\')) output.push(literal(token));
    else if (dialect.escapes === 'sed' && /^\\(?:[do]\d|c)/.test(token + tokens[i + 1])) reject('regex', pattern);
    else if (dialect.escapes !== 'awk')
      output.push(/^\\[1-9]/.test(token) ? `(?:${token})` : gnuEscape(token, dialect));
    else output.push(token === '\\b' ? '\b' : gnuEscape(token === '\\y' ? '\\b' : token, dialect));
  }
  return output.join('');
}

const gnuEscape = (token: string, dialect: Dialect): string =>
  GNU_ESCAPES[token.slice(1)] ?? literal(escaped(token, dialect));

export class Regex {
  readonly #first: RegExp;
  /** JavaScript takes the first alternative that matches, and POSIX the longest. These end after more characters than their key. */
  readonly #longer: Map<number, RegExp> | undefined;

  constructor(pattern: string, dialect: Dialect) {
    const { syntax, extent } = dialect;
    const isPerl = syntax === 'perl';
    const body = isPerl ? pattern.replace(/^(?:\(\*NO_JIT\))?(?:\(\?i\))?/, '') : pattern;
    const source = syntax === 'fixed' ? literal(body) : (isPerl ? fromPerl : fromPosix)(body, dialect);
    const whole = extent === 'line' ? `^(?:${source})$` : extent ? `(?<!${WORD})(?:${source})(?!${WORD})` : source;
    const flags = `${dialect.ignoresCase || (isPerl && pattern.includes('(?i)')) ? 'i' : ''}${dialect.isMultiline ? 'm' : 's'}${isPerl ? 'd' : ''}`;
    // After a leading `.*` has failed, no later start can match. Trying each would take quadratic time.
    const search = /^\(*\(\?:\.\)\*/.test(whole) && !/\||\\\d/.test(pattern) && !dialect.isMultiline ? 'y' : 'g';
    this.#first = attempt(() => new RegExp(whole, `u${search}${flags}`)) ?? reject(isPerl ? 'perl' : 'regex', pattern);
    this.#longer = !isPerl && /\||\)\\?[*+?{]/.test(pattern) ? new Map() : undefined;
  }

  test(text: string): boolean {
    this.#first.lastIndex = 0;
    return this.#first.test(text);
  }

  exec(text: string, from = 0): RegExpExecArray | undefined {
    this.#first.lastIndex = from;
    let match = this.#first.exec(text) ?? undefined;
    while (match && this.#longer) {
      const end: number = match.index + match[0].length;
      if (end === text.length) break;
      // Anchors need the character before the match. Counting from any earlier one would take quadratic time.
      const start: number = Math.max(0, match.index - 2);
      const length = [...text.slice(start, end)].length;
      const { source, flags } = this.#first;
      const regex =
        this.#longer.get(length) ?? new RegExp(`(?:${source})(?<=[^]{${length + 1}})`, flags.replace('g', 'y'));
      this.#longer.set(length, regex);
      regex.lastIndex = match.index - start;
      const longer = regex.exec(text.slice(start));
      if (longer === null) break;
      match = Object.assign(longer, { index: longer.index + start, input: text });
    }
    return match;
  }

  /** An empty match right after another match does not count. */
  *matches(text: string): Generator<RegExpExecArray> {
    let end = -1;
    for (let match = this.exec(text); match; ) {
      if (match[0] !== '' || match.index !== end) yield match;
      end = match.index + match[0].length;
      const next = match[0] === '' ? end + ((text.codePointAt(end) ?? 0) > 0xffff ? 2 : 1) : end;
      match = next > text.length ? undefined : this.exec(text, next);
    }
  }

  /** Replaces the matches from number `first` to `last`. */
  replace(text: string, by: (match: RegExpExecArray) => string, first: number, last: number) {
    let [result, end, count] = ['', 0, 0];
    for (const match of this.matches(text)) {
      if (++count < first) continue;
      result += text.slice(end, match.index) + by(match);
      end = match.index + match[0].length;
      if (count === last) break;
    }
    return { text: result + text.slice(end), count: Math.max(0, count - first + 1) };
  }
}
