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
  /** For the text that `grep -o` prints. */
  readonly findsParts?: boolean;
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
const PERL_TOKEN = new RegExp(
  String.raw`\(\?([ims]*)(?:-([ims]*))?[:)]|\((?:\?(?:P?<\w+>|<?[=!]))?|\\[pP](?:\{\w+\}|\w)|\\k<\w+>|${ESCAPING_TOKEN.source}`,
  'gsu',
);
const INLINE_CASE = /\(\?[-ms]*i/;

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
    if (isPerl && part === '\\h') return ' \\t';
    if (part === '-' || (isPerl && /^\\[a-z\d]/i.test(part))) return part;
    return literal(/^\\./s.test(part) ? escaped(part, dialect) : part);
  });
  return `${start}${members}]`;
}

const casedLetters = (): string[] =>
  Array.from({ length: 0xd800 }, (_, code) => String.fromCharCode(code)).filter(
    (each) => each.toLowerCase() !== each.toUpperCase(),
  );

/** Spells a character or class so that it ignores the case. Node 20 has no flag for a part of an expression. */
function inBothCases(atom: string, letters: readonly string[]): string {
  if (/^\\[1-9k]/.test(atom)) reject('perl', `(?i)${atom}`);
  const [exact, loose] = ['u', 'iu'].map((flags) => attempt(() => new RegExp(`^${atom}$`, flags)));
  const changed = letters.filter((letter) => exact?.test(letter) !== loose?.test(letter)).join('');
  return changed === '' ? atom : atom.startsWith('[^') ? `(?:(?![${changed}])${atom})` : `(?:${atom}|[${changed}])`;
}

function fromPerl(pattern: string, dialect: Dialect): string {
  const spelled = pattern.replaceAll(
    /\\Q(.*?)(?:\\E|$)|\\x\{([\da-fA-F]{2})\}|\\./gs,
    (whole, quoted?: string, code?: string) => (code ? `\\x${code}` : (quoted?.replaceAll(/\W/gu, '\\$&') ?? whole)),
  );
  const letters = INLINE_CASE.test(pattern) ? casedLetters() : [];
  /** For each open group, whether it ignores the case. */
  const modes = [dialect.ignoresCase === true];
  return spelled.replaceAll(PERL_TOKEN, (token, on = '', off = '') => {
    if (token.startsWith('(')) {
      const ignoresCase = !off.includes('i') && (on.includes('i') || modes.at(-1) === true);
      modes.splice(modes.length - Number(token.endsWith(')')), 1, ignoresCase);
      // A line has no newline, so `s` and `m` change nothing.
      return token.endsWith(')') ? '' : token.endsWith(':') ? '(?:' : token.replace('?P', '?');
    }
    if (token === ')') modes.pop();
    if (/^\\[pP]/.test(token)) return token.replace(/(?<=^..)\w$/, '{$&}');
    const atom = /^\[./s.test(token)
      ? bracket(token, dialect)
      : token.startsWith('\\')
        ? (PERL_ESCAPES[token.slice(1)] ?? (/^\\[^\W_]/.test(token) ? token : literal(token.slice(1))))
        : token.replace(/^[{}\]]$/, literal);
    return modes.at(-1) && letters.length > 0 && /^(?:\p{L}|\[|\\[x\dk])/u.test(token)
      ? inBothCases(atom, letters)
      : atom;
  });
}

/** In JavaScript, a reference to a group that has not matched is empty. Elsewhere it fails. */
function hasUnsafeReference(source: string): boolean {
  const groups: { before: string[]; names: string[]; isSkippable: boolean }[] = [];
  let [matched, count]: [string[], number] = [[], 0];
  const tokens = /\\(?:([1-9])|k<(\w+)>|.)|\[(?:\\.|[^\]])*\]|\((?:\?<(\w+)>|\?<?.)?|\)(?:[*?]|\{0)?|\|/gs;
  for (const [token, number, name, label] of source.matchAll(tokens)) {
    const reference = number ?? name;
    if (reference !== undefined && !matched.includes(reference)) return true;
    if (token.startsWith('(')) {
      const names = token === '(' || label ? [String(++count), label ?? ''] : [];
      groups.push({ before: matched, names, isSkippable: token.endsWith('!') });
    } else if (token === '|') matched = Object.assign(groups.at(-1) ?? { before: [] }, { isSkippable: true }).before;
    else if (token.startsWith(')')) {
      const { before = [], names = [], isSkippable } = groups.pop() ?? {};
      matched = token === ')' ? [...(isSkippable ? before : matched), ...names] : before;
    }
  }
  return false;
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
  const isLenient = !isBasic && dialect.escapes === undefined;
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
    // Without an operand, grep ignores a repetition, and awk takes it as text.
    if (isRepetition && isLenient) continue;
    const isStray = isRepetition && !isBasic && (dialect.escapes === 'sed' || token.startsWith('{'));
    if (isStray || /^[[\\]$/.test(token) || (token === '{' && isBasic)) reject('regex', pattern);
    const isAnchor =
      (token === '^' && (!isBasic || /^[(|]$/.test(tokens[i - 1] ?? '('))) ||
      (token === '$' && (!isBasic || /^[)|]$/.test(tokens[i + 1] ?? ')')));
    if (token === '(') groups.push(output.length);
    const isOperator = isAnchor || /^[(.|]$/.test(token) || (token === ')' && (groups.length > 0 || !isLenient));
    const isPosition = isAnchor || /^\\[<>bB`']$/.test(token);
    // For `-w` and `-o`, grep uses another engine, which repeats no anchor.
    const isRepeatable = !isPosition || (isLenient && dialect.extent !== 'word' && !dialect.findsParts);
    operand = /^[(|]$/.test(token) || !isRepeatable ? undefined : output.length;
    if (token === ')') operand = groups.pop() ?? operand;
    if (isOperator) output.push(token);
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
  /** `grep -w` accepts an empty word only where this finds nothing longer. */
  readonly #withoutBounds: Regex | undefined;

  constructor(pattern: string, dialect: Dialect) {
    const { syntax, extent } = dialect;
    const isPerl = syntax === 'perl';
    const body = isPerl ? pattern.replace(/^\(\*NO_JIT\)/, '').replace(/^\(\?i\)/, '') : pattern;
    const ignoresCase = dialect.ignoresCase || (isPerl && pattern.endsWith(`(?i)${body}`));
    const source =
      syntax === 'fixed' ? literal(body) : (isPerl ? fromPerl : fromPosix)(body, { ...dialect, ignoresCase });
    if (hasUnsafeReference(source)) reject('reference', pattern);
    const whole = extent === 'line' ? `^(?:${source})$` : extent ? `(?<!${WORD})(?:${source})(?!${WORD})` : source;
    const flags = `${ignoresCase && !(isPerl && INLINE_CASE.test(body)) ? 'i' : ''}${dialect.isMultiline ? 'm' : 's'}${isPerl ? 'd' : ''}`;
    // After a leading `.*` has failed, no later start can match. Trying each would take quadratic time.
    const search = /^\(*\(\?:\.\)\*/.test(whole) && !/\||\\\d/.test(pattern) && !dialect.isMultiline ? 'y' : 'g';
    this.#first = attempt(() => new RegExp(whole, `u${search}${flags}`)) ?? reject(isPerl ? 'perl' : 'regex', pattern);
    this.#longer = !isPerl && /\||\)\\?[*+?{]/.test(pattern) ? new Map() : undefined;
    this.#withoutBounds =
      extent === 'word' && !isPerl ? new Regex(pattern, { ...dialect, extent: undefined }) : undefined;
  }

  test(text: string): boolean {
    if (this.#withoutBounds) {
      for (const { 0: word, index } of this.matches(text))
        if (word !== '' || this.#withoutBounds.exec(text, index)?.[0] === '') return true;
      return false;
    }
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
    for (let match = this.exec(text); match;) {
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
      const inserted = by(match);
      // GNU's tools would insert it between the bytes of a character.
      if (last > 1 && inserted && match[0] === '' && text.charAt(match.index) > '\x7f') reject('bytes', inserted);
      result += text.slice(end, match.index) + inserted;
      end = match.index + match[0].length;
      if (count === last) break;
    }
    return { text: result + text.slice(end), count: Math.max(0, count - first + 1) };
  }
}
