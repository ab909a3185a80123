/**
 * The grammar of shell scripts, reduced to the parts that decide which commands run. Conditions are ordinary commands.
 * Parsing never fails: unexpected tokens are skipped.
 */

export interface InputRedirect {
  /** `<<< word`, a here-document with or without variables, `< file`, or `< <(script)`. */
  readonly kind: 'word' | 'heredoc' | 'literal' | 'file' | 'script';
  text: string;
}

export type Command =
  | { readonly kind: 'simple'; readonly words: readonly string[]; readonly input: InputRedirect | undefined }
  | { readonly kind: 'for'; readonly variable: string; readonly words: readonly string[]; readonly body: Commands }
  | {
      readonly kind: 'loop';
      readonly condition: Commands;
      readonly body: Commands;
      readonly input: InputRedirect | undefined;
    }
  | { readonly kind: 'group'; readonly body: Commands; readonly input: InputRedirect | undefined }
  | { readonly kind: 'function'; readonly name: string; readonly body: Command }
  | { readonly kind: 'pipeline'; readonly commands: Commands };
export type Commands = readonly Command[];

/** Returns the position after the `closing` character, or undefined when it is missing. */
function endOf(text: string, from: number, closing: string): number | undefined {
  for (let position = from; position < text.length; ) {
    const character = text.charAt(position);
    if (character === closing) return position + 1;
    if (character === '(' && closing === ')') position = endOf(text, position + 1, ')') ?? position + 1;
    else position = character === "'" && closing === '"' ? position + 1 : skipWordPart(text, position);
  }
  return undefined;
}

/**
 * Returns the position after the character, the quoted text or the `$(...)` at `position`. An unterminated quote is a
 * character.
 */
export function skipWordPart(text: string, position: number): number {
  const first = text.charAt(position);
  const pair = text.slice(position, position + 2);
  if (first === '\\') return position + 2;
  if (first === "'" || first === '`') {
    const end = text.indexOf(first, position + 1);
    return end < 0 ? position + 1 : end + 1;
  }
  if (first === '"') return endOf(text, position + 1, '"') ?? position + 1;
  if (pair === '$(') return endOf(text, position + 2, ')') ?? position + 1;
  return (pair === '${' ? endOf(text, position + 2, '}') : undefined) ?? position + 1;
}

type Token = { readonly word: string } | { readonly operator: string } | { readonly input: InputRedirect };

const WHITESPACE_OR_COMMENT = /(?:[ \t\r]|\\\r?\n|(?<![^\s;&|()])#[^\n]*)+/y;
const OPERATOR = /;;&?|&&|\|\||\|&|[;&|()\n]/y;
const OUTPUT_REDIRECT = /(?:\d*|&)>[>|]?[ \t]*(?<copy>&[\d-]+)?/y;
const INPUT_REDIRECT = /\d*(?<kind><<<|<<-?|<)[ \t]*/y;
const TEST_EXPRESSION = /\[\[\s[^\n]*?\s\]\]/y;
const WORD_END = /[\s;&|()<>]/;

/** A here-document whose lines start after the current line. */
interface PendingHeredoc {
  readonly input: InputRedirect;
  readonly delimiter: string;
  readonly stripsTabs: boolean;
}

class Scanner {
  readonly #text: string;
  #position = 0;
  #pending: PendingHeredoc[] = [];

  constructor(text: string) {
    this.#text = text;
  }

  tokens(): Token[] {
    const found: Token[] = [];
    while (this.#position < this.#text.length) {
      if (this.#match(WHITESPACE_OR_COMMENT) !== undefined) continue;
      const operator = this.#match(OPERATOR);
      if (operator !== undefined) {
        if (operator[0] === '\n') this.#readHeredocs();
        found.push({ operator: operator[0] });
        continue;
      }
      const output = this.#match(OUTPUT_REDIRECT);
      if (output !== undefined) {
        if (output.groups?.['copy'] === undefined) this.#word();
        continue;
      }
      const input = this.#match(INPUT_REDIRECT)?.groups?.['kind'];
      if (input !== undefined) found.push({ input: this.#input(input) });
      else if (this.#match(TEST_EXPRESSION) === undefined) found.push({ word: this.#word() });
      else found.push({ word: '[[' });
    }
    return found;
  }

  #match(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#position;
    const match = pattern.exec(this.#text);
    if (match !== null) this.#position = pattern.lastIndex;
    return match ?? undefined;
  }

  #word(): string {
    const start = this.#position;
    const text = this.#text;
    let end = start;
    while (end < text.length) {
      const isList = text.charAt(end) === '(' && /^\w+\+?=$/.test(text.slice(start, end));
      if (isList) end = endOf(text, end + 1, ')') ?? end + 1;
      else if (WORD_END.test(text.charAt(end))) break;
      else end = skipWordPart(text, end);
    }
    this.#position = Math.max(end, start + 1);
    return text.slice(start, end);
  }

  #input(operator: string): InputRedirect {
    if (operator === '<<' || operator === '<<-') {
      const end = this.#word();
      const input: InputRedirect = { kind: /['"\\]/.test(end) ? 'literal' : 'heredoc', text: '' };
      this.#pending.push({ input, delimiter: end.replaceAll(/['"\\]/g, ''), stripsTabs: operator === '<<-' });
      return input;
    }
    const isScript = /^<?\(/.test(this.#text.slice(this.#position, this.#position + 2));
    if (!isScript) return { kind: operator === '<' ? 'file' : 'word', text: this.#word() };
    const start = this.#text.indexOf('(', this.#position) + 1;
    const end = endOf(this.#text, start, ')') ?? this.#text.length;
    this.#position = end;
    return { kind: 'script', text: this.#text.slice(start, end - 1) };
  }

  #readHeredocs(): void {
    for (const { input, delimiter, stripsTabs } of this.#pending.splice(0)) {
      while (this.#position < this.#text.length) {
        const end = this.#text.indexOf('\n', this.#position);
        const line = this.#text.slice(this.#position, end < 0 ? undefined : end);
        this.#position = end < 0 ? this.#text.length : end + 1;
        const content = stripsTabs ? line.replace(/^\t+/, '') : line;
        if (content === delimiter) break;
        input.text += `${content}\n`;
      }
    }
  }
}

/** Splits a string into unexpanded shell words, with their quotes and variables. */
export function wordsOf(text: string): string[] {
  return new Scanner(text).tokens().flatMap((token) => ('word' in token ? [token.word] : []));
}

/** Words in front of a command that do not change it. */
const PREFIX_KEYWORDS: ReadonlySet<string> = new Set(['then', 'else', 'elif', 'do', '!', 'time', 'exec']);

class Parser {
  readonly #tokens: readonly Token[];
  #position = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  /** Reads commands up to one of the words or operators in `ends`, which is skipped, or to the end of the script. */
  list(...ends: readonly string[]): Command[] {
    const commands: Command[] = [];
    while (this.#position < this.#tokens.length) {
      if (ends.includes(this.#word ?? this.#operator ?? '')) {
        this.#position++;
        break;
      }
      if (this.#operator !== undefined && this.#operator !== '(') this.#position++;
      else commands.push(this.#pipeline());
    }
    return commands;
  }

  get #word(): string | undefined {
    const token = this.#tokens[this.#position];
    return token !== undefined && 'word' in token ? token.word : undefined;
  }

  get #operator(): string | undefined {
    const token = this.#tokens[this.#position];
    return token !== undefined && 'operator' in token ? token.operator : undefined;
  }

  #pipeline(): Command {
    const commands = [this.#command()];
    while (this.#operator === '|' || this.#operator === '|&') {
      do this.#position++;
      while (isOperator(this.#tokens[this.#position], '\n'));
      commands.push(this.#command());
    }
    const [first] = commands;
    return first !== undefined && commands.length === 1 ? first : { kind: 'pipeline', commands };
  }

  #command(): Command {
    while (PREFIX_KEYWORDS.has(this.#word ?? '')) this.#position++;
    if (this.#operator === '(') return this.#group(')');
    switch (this.#word) {
      case '{':
        return this.#group('}');
      case 'if':
        return this.#group('fi');
      case 'case':
        return this.#cases();
      case 'while':
      case 'until': {
        this.#position++;
        const condition = this.list('do');
        const body = this.list('done');
        return { kind: 'loop', condition, body, input: this.#input() };
      }
      case 'for':
        return this.#for();
      case 'function':
        this.#position++;
        return this.#function();
      default:
        return this.#isFunction() ? this.#function() : this.#simple();
    }
  }

  #group(end: string): Command {
    this.#position++;
    return { kind: 'group', body: this.list(end), input: this.#input() };
  }

  // `case WORD in PATTERN) commands ;; ... esac`: the commands of all patterns.
  #cases(): Command {
    const body: Command[] = [];
    while (this.#position < this.#tokens.length && this.#word !== 'esac') {
      if (!isOperator(this.#tokens[this.#position], ')')) {
        this.#position++;
        continue;
      }
      this.#position++;
      while (this.#position < this.#tokens.length && !this.#operator?.startsWith(';;') && this.#word !== 'esac') {
        if (this.#operator !== undefined && this.#operator !== '(') this.#position++;
        else body.push(this.#pipeline());
      }
    }
    this.#position++;
    return { kind: 'group', body, input: undefined };
  }

  #for(): Command {
    this.#position++;
    const variable = this.#word ?? '';
    this.#position++;
    const words = this.#word === 'in' ? this.#simple().words.slice(1) : ['"$@"'];
    this.list('do');
    return { kind: 'for', variable, words, body: this.list('done') };
  }

  #isFunction(): boolean {
    const [, open, close] = this.#tokens.slice(this.#position, this.#position + 3);
    return this.#word !== undefined && isOperator(open, '(') && isOperator(close, ')');
  }

  #function(): Command {
    const name = this.#word ?? '';
    this.#position++;
    while (this.#operator !== undefined && '()\n'.includes(this.#operator)) this.#position++;
    return { kind: 'function', name, body: this.#command() };
  }

  #simple(): Command & { readonly kind: 'simple' } {
    const words: string[] = [];
    let input: InputRedirect | undefined;
    for (; this.#position < this.#tokens.length && this.#operator === undefined; this.#position++) {
      const token = this.#tokens[this.#position];
      if (token !== undefined && 'input' in token) input = token.input;
      else words.push(this.#word ?? '');
    }
    return { kind: 'simple', words, input };
  }

  #input(): InputRedirect | undefined {
    let input: InputRedirect | undefined;
    for (
      let token = this.#tokens[this.#position];
      token !== undefined && 'input' in token;
      token = this.#tokens[this.#position]
    ) {
      input = token.input;
      this.#position++;
    }
    return input;
  }
}

function isOperator(token: Token | undefined, operator: string): boolean {
  return token !== undefined && 'operator' in token && token.operator === operator;
}

export function parseScript(script: string): Commands {
  return new Parser(new Scanner(script).tokens()).list();
}
