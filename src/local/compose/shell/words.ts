/** The expansion of words in shell scripts: quotes, variables, `$(...)` and braces. */
import { skipWordPart } from './syntax.ts';

/** Stands for everything that is known only when a script runs, such as the output of most programs. */
export const UNKNOWN = '\uFFFF';

/** An {@link UNKNOWN} that names the variable for which it stands. */
export function unknownValueOf(name: string): string {
  return `${UNKNOWN}${name}${UNKNOWN}`;
}

export function unknownVariablesIn(text: string): string[] {
  return [...text.matchAll(/\uFFFF(\w+)\uFFFF/g)].map(([, name = '']) => name);
}

/** The variables and commands that words refer to. */
export interface Scope {
  /** Returns the values of a variable; an array has several, an unset variable has none. */
  valuesOf(name: string): readonly string[];
  /** Like `valuesOf`, for an expansion without a default. */
  requiredValuesOf(name: string): readonly string[];
  /** Returns the output of the commands in `$(...)`. */
  outputOf(script: string): string;
}

/** Removes the quotes of a word and replaces nothing. */
export function withoutQuotes(word: string): string {
  let text = '';
  for (let position = 0; position < word.length; ) {
    const end = skipWordPart(word, position);
    const part = word.slice(position, end);
    const isQuoted = part.length > 1 && /^['"]/.test(part);
    if (part.startsWith('\\')) text += part === '\\\n' ? '' : part.slice(1);
    else if (isQuoted) text += part.startsWith("'") ? part.slice(1, -1) : unescaped(part.slice(1, -1));
    else text += part;
    position = end;
  }
  return text;
}

/** Inside double quotes, a backslash changes only these characters. */
function unescaped(text: string): string {
  return text.replaceAll(/\\([$`"\\\n])/g, (_, character: string) => (character === '\n' ? '' : character));
}

/** Field splitting: collects the words that one source word expands to. Unquoted values are split. */
class FieldCollector {
  readonly #separator: RegExp;
  readonly #fields: string[] = [];
  #current: string | undefined;

  constructor(separator: RegExp) {
    this.#separator = separator;
  }

  add(text: string): void {
    this.#current = (this.#current ?? '') + text;
  }

  addEach(texts: readonly string[]): void {
    for (const [i, text] of texts.entries()) {
      if (i > 0) this.#finish();
      this.add(text);
    }
  }

  addSplit(texts: readonly string[]): void {
    this.addEach(texts.flatMap((text) => splitFields(text, this.#separator)));
  }

  all(): string[] {
    this.#finish();
    return this.#fields;
  }

  #finish(): void {
    if (this.#current !== undefined) this.#fields.push(this.#current);
    this.#current = undefined;
  }
}

/** Returns the pattern between two fields for a value of `IFS`. */
export function separatorOf(ifs: string | undefined): RegExp {
  if (ifs === undefined) return /[ \t\n]+/;
  if (ifs === '') return /(?!)/;
  return new RegExp(`[${ifs.replaceAll(/[\\\]^-]/g, '\\$&')}]+`);
}

export function splitFields(text: string, separator: RegExp): string[] {
  const fields = text.split(separator).map((field) => field.replace(/(?<!\n)\n+$/, ''));
  return fields.filter((field) => field !== '');
}

/** Expands a word as written to the words that the command gets. */
export function expandWord(word: string, scope: Scope): string[] {
  const separator = separatorOf(scope.valuesOf('IFS')[0]);
  return expandBraces(word).flatMap((alternative) => expandToFields(alternative, scope, separator));
}

/** Expands a word that stays one word, such as the value in `NAME=value`. */
export function expandText(word: string, scope: Scope): string {
  return expandToFields(word, scope, separatorOf('')).join(' ');
}

function expandToFields(word: string, scope: Scope, separator: RegExp): string[] {
  const fields = new FieldCollector(separator);
  for (let position = 0; position < word.length; ) {
    const hasEscapes = word.startsWith("$'", position);
    const end = hasEscapes ? skipWordPart(word, position + 1) : endOfPart(word, position);
    const part = word.slice(position, end);
    position = end;
    if (part.length === 1) fields.add(part);
    else if (hasEscapes) fields.add(expandEscapes(part.slice(2, -1)));
    else if (part.startsWith("'")) fields.add(part.slice(1, -1));
    else if (part.startsWith('\\')) fields.add(part === '\\\n' ? '' : part.slice(1));
    else if (part.startsWith('"')) expandQuoted(fields, part.slice(1, -1), scope);
    else fields.addSplit(valuesOf(part, scope));
  }
  return fields.all();
}

/** Replaces `\n` and `\t`, as `printf`, `echo -e` and `$'...'` do. */
export function expandEscapes(text: string): string {
  return text.replaceAll(/\\([nt\\])/g, (_, letter: string) => ({ n: '\n', t: '\t' })[letter] ?? letter);
}

function expandQuoted(fields: FieldCollector, text: string, scope: Scope): void {
  if (text === '') fields.add('');
  for (let position = 0; position < text.length; ) {
    const first = text.charAt(position);
    const end = first === "'" || first === '"' ? position + 1 : endOfPart(text, position);
    const part = text.slice(position, end);
    position = end;
    if (part.length === 1) fields.add(part);
    else if (first === '\\') fields.add(unescaped(part));
    else if (/^\$(?:@|\{(?:@|\w+\[@\])\})$/.test(part)) fields.addEach(valuesOf(part, scope));
    else fields.add(valuesOf(part, scope).join(' '));
  }
}

const VARIABLE = /\$(?:[A-Za-z_]\w*|[\d@*#?$!-])/y;

/** Returns the position after a variable, a substitution, a quoted string or a character. */
function endOfPart(text: string, position: number): number {
  VARIABLE.lastIndex = position;
  return VARIABLE.test(text) ? VARIABLE.lastIndex : skipWordPart(text, position);
}

function valuesOf(part: string, scope: Scope): readonly string[] {
  if (part.startsWith('$((')) return [arithmetic(part.slice(3, -2), scope)];
  if (part.startsWith('$(')) return [scope.outputOf(part.slice(2, -1)).replace(/(?<!\n)\n+$/, '')];
  if (part.startsWith('`')) return [scope.outputOf(part.slice(1, -1)).replace(/(?<!\n)\n+$/, '')];
  return part.startsWith('${') ? expandParameter(part.slice(2, -1), scope) : scope.requiredValuesOf(part.slice(1));
}

/** Evaluates sums such as `i + 1`; everything else is {@link UNKNOWN}. */
function arithmetic(text: string, scope: Scope): string {
  const plain = text.replaceAll(/\$?([A-Za-z_]\w*)/g, (_, name: string) => scope.requiredValuesOf(name)[0] ?? '0');
  const [, left, operator, right] = /^\s*(-?\d+)\s*(?:([-+*])\s*(\d+)\s*)?$/.exec(plain) ?? [];
  if (left === undefined) return UNKNOWN;
  const [a, b] = [Number(left), Number(right ?? 0)];
  return String(operator === '*' ? a * b : operator === '-' ? a - b : a + b);
}

/** Evaluates the inner part of `${...}`. */
function expandParameter(text: string, scope: Scope): readonly string[] {
  const match = /^(?<length>#?)(?<name>\w+|[@*#])(?:\[(?<index>[^\]]*)\])?(?<rest>.*)$/s.exec(text);
  const { length = '', name = '', index, rest = '' } = match?.groups ?? {};
  const all = /^:?[-=+]/.test(rest) ? scope.valuesOf(name) : scope.requiredValuesOf(name);
  if (all.some((value) => unknownVariablesIn(value).length > 0)) return all;
  const values = index !== undefined && /^\d+$/.test(index) ? all.slice(Number(index), Number(index) + 1) : all;
  if (length !== '') return [String(index === undefined ? (all[0] ?? '').length : all.length)];
  const [, fallback] = /^:?[-=](.*)$/s.exec(rest) ?? [];
  if (fallback !== undefined) return values.join('') === '' ? expandWord(`"${fallback}"`, scope) : values;
  const [, alternate] = /^:?\+(.*)$/s.exec(rest) ?? [];
  if (alternate !== undefined) return values.join('') === '' ? [] : expandWord(`"${alternate}"`, scope);
  // The shell would end with an error.
  if (rest.startsWith(':?')) return values.join('') === '' ? [unknownValueOf(name)] : values;
  return rest === '' ? values : values.map((value) => applyModifier(value, rest));
}

/** Applies `%pattern`, `#pattern`, `/pattern/text`, `,,` or `^^` to a value. */
function applyModifier(value: string, modifier: string): string {
  const [, operator = '', pattern = ''] = /^(%%?|##?|\/\/?|,,|\^\^)(.*)$/s.exec(modifier) ?? [];
  const [searched = '', text = ''] = pattern.split('/');
  switch (operator) {
    case ',,':
      return value.toLowerCase();
    case '^^':
      return value.toUpperCase();
    case '%':
      return value.replace(new RegExp(`^(.*)${glob(pattern)}$`, 's'), '$1');
    case '%%':
      return value.replace(new RegExp(`^(.*?)${glob(pattern)}$`, 's'), '$1');
    case '#':
      return value.replace(new RegExp(`^${glob(pattern).replaceAll('.*', '.*?')}`, 's'), '');
    case '##':
      return value.replace(new RegExp(`^${glob(pattern)}`, 's'), '');
    case '/':
    case '//':
      return value.replace(new RegExp(glob(searched), operator === '/' ? 's' : 'gs'), () => text);
    default:
      return UNKNOWN;
  }
}

function glob(pattern: string): string {
  return withoutQuotes(pattern)
    .replaceAll(/[\\^$.|+(){}]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.');
}

/** Expands `a{b,c}` and `a{1..3}`, which happens before everything else. */
function expandBraces(word: string): string[] {
  const [, before = '', list, from, to, after = ''] =
    /^((?:[^'"`\\{]|\$\{[^}]*\})*)(?<!\$)\{(?:([^{}'"]*,[^{}'"]*)|(\d+)\.\.(\d+))\}(.*)$/s.exec(word) ?? [];
  if (list === undefined && from === undefined) return [word];
  const first = Number(from);
  const count = Math.min(Math.abs(Number(to) - first) + 1, 10_000);
  const step = Number(to) < first ? -1 : 1;
  const parts = list?.split(',') ?? Array.from({ length: count }, (_, i) => String(first + i * step));
  return parts.flatMap((part) => expandBraces(before + part + after));
}
