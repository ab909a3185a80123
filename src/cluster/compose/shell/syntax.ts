/**
 * The grammar of shell scripts, reduced to the parts that decide which commands run. Conditions are ordinary commands. No text is
 * an error: unexpected tokens are skipped.
 */

/** An input redirection. */
export interface Input {
  /** `<<< word`, a here-document with or without variables, `< file`, or `< <(script)`. */
  readonly kind: 'word' | 'document' | 'literal' | 'file' | 'script';
  text: string;
}

export type Command =
  | { readonly kind: 'simple'; readonly words: readonly string[]; readonly input: Input | undefined }
  | { readonly kind: 'for'; readonly variable: string; readonly words: readonly string[]; readonly body: Commands }
  | { readonly kind: 'loop'; readonly condition: Commands; readonly body: Commands; readonly input: Input | undefined }
  | { readonly kind: 'group'; readonly body: Commands; readonly input: Input | undefined }
  | { readonly kind: 'function'; readonly name: string; readonly body: Command }
  | { readonly kind: 'pipeline'; readonly commands: Commands };
export type Commands = readonly Command[];

/** Returns the position after the `closing` character, or undefined when it is missing. */
function endOf(text: string, from: number, closing: string): number | undefined {
  for (let at = from; at < text.length; ) {
    const character = text.charAt(at);
    if (character === closing) return at + 1;
    if (character === '(' && closing === ')') at = endOf(text, at + 1, ')') ?? at + 1;
    else at = character === "'" && closing === '"' ? at + 1 : skip(text, at);
  }
  return undefined;
}

/**
 * Returns the position after the character, the quoted text or the `$(...)` at `position`. An unterminated quote is a
 * character.
 */
export function skip(text: string, at: number): number {
  const first = text.charAt(at);
  const pair = text.slice(at, at + 2);
  if (first === '\\') return at + 2;
  if (first === "'" || first === '`') {
    const end = text.indexOf(first, at + 1);
    return end < 0 ? at + 1 : end + 1;
  }
  if (first === '"') return endOf(text, at + 1, '"') ?? at + 1;
  if (pair === '$(') return endOf(text, at + 2, ')') ?? at + 1;
  return (pair === '${' ? endOf(text, at + 2, '}') : undefined) ?? at + 1;
}

type Token = { readonly word: string } | { readonly operator: string } | { readonly input: Input };

const BLANK = /(?:[ \t\r]|\\\r?\n|(?<![^\s;&|()])#[^\n]*)+/y;
const OPERATOR = /;;&?|&&|\|\||\|&|[;&|()\n]/y;
const OUTPUT = /(?:\d*|&)>[>|]?[ \t]*(?<copy>&[\d-]+)?/y;
const INPUT = /\d*(?<kind><<<|<<-?|<)[ \t]*/y;
const TEST = /\[\[\s[^\n]*?\s\]\]/y;
const WORD_END = /[\s;&|()<>]/;

/** A here-document whose lines start after the current line. */
interface PendingDocument {
  readonly input: Input;
  readonly lastLine: string;
  readonly hasTabs: boolean;
}

class Scanner {
  readonly #text: string;
  #at = 0;
  #pending: PendingDocument[] = [];

  constructor(text: string) {
    this.#text = text;
  }

  tokens(): Token[] {
    const found: Token[] = [];
    while (this.#at < this.#text.length) {
      if (this.#match(BLANK) !== undefined) continue;
      const operator = this.#match(OPERATOR);
      if (operator !== undefined) {
        if (operator[0] === '\n') this.#readDocuments();
        found.push({ operator: operator[0] });
        continue;
      }
      const output = this.#match(OUTPUT);
      if (output !== undefined) {
        if (output.groups?.['copy'] === undefined) this.#word();
        continue;
      }
      const input = this.#match(INPUT)?.groups?.['kind'];
      if (input !== undefined) found.push({ input: this.#input(input) });
      else if (this.#match(TEST) === undefined) found.push({ word: this.#word() });
      else found.push({ word: '[[' });
    }
    return found;
  }

  #match(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text);
    if (match !== null) this.#at = pattern.lastIndex;
    return match ?? undefined;
  }

  #word(): string {
    const start = this.#at;
    const text = this.#text;
    let end = start;
    while (end < text.length) {
      const isList = text.charAt(end) === '(' && /^\w+\+?=$/.test(text.slice(start, end));
      if (isList) end = endOf(text, end + 1, ')') ?? end + 1;
      else if (WORD_END.test(text.charAt(end))) break;
      else end = skip(text, end);
    }
    this.#at = Math.max(end, start + 1);
    return text.slice(start, end);
  }

  #input(operator: string): Input {
    if (operator === '<<' || operator === '<<-') {
      const end = this.#word();
      const input: Input = { kind: /['"\\]/.test(end) ? 'literal' : 'document', text: '' };
      this.#pending.push({ input, lastLine: end.replaceAll(/['"\\]/g, ''), hasTabs: operator === '<<-' });
      return input;
    }
    const isScript = /^<?\(/.test(this.#text.slice(this.#at, this.#at + 2));
    if (!isScript) return { kind: operator === '<' ? 'file' : 'word', text: this.#word() };
    const start = this.#text.indexOf('(', this.#at) + 1;
    const end = endOf(this.#text, start, ')') ?? this.#text.length;
    this.#at = end;
    return { kind: 'script', text: this.#text.slice(start, end - 1) };
  }

  #readDocuments(): void {
    for (const { input, lastLine, hasTabs } of this.#pending.splice(0)) {
      while (this.#at < this.#text.length) {
        const end = this.#text.indexOf('\n', this.#at);
        const line = this.#text.slice(this.#at, end < 0 ? undefined : end);
        this.#at = end < 0 ? this.#text.length : end + 1;
        const content = hasTabs ? line.replace(/^\t+/, '') : line;
        if (content === lastLine) break;
        input.text += `${content}\n`;
      }
    }
  }
}

/** Returns the words of a text as written, with their quotes and variables. */
export function wordsOf(text: string): string[] {
  return new Scanner(text).tokens().flatMap((token) => ('word' in token ? [token.word] : []));
}

/** Words in front of a command that do not change it. */
const MARKS: ReadonlySet<string> = new Set(['then', 'else', 'elif', 'do', '!', 'time', 'exec']);

class Parser {
  readonly #tokens: readonly Token[];
  #at = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  /** Reads commands up to one of the words or operators in `ends`, which is skipped, or to the end of the script. */
  list(...ends: readonly string[]): Command[] {
    const commands: Command[] = [];
    while (this.#at < this.#tokens.length) {
      if (ends.includes(this.#word ?? this.#operator ?? '')) {
        this.#at++;
        break;
      }
      if (this.#operator !== undefined && this.#operator !== '(') this.#at++;
      else commands.push(this.#pipeline());
    }
    return commands;
  }

  get #word(): string | undefined {
    const token = this.#tokens[this.#at];
    return token !== undefined && 'word' in token ? token.word : undefined;
  }

  get #operator(): string | undefined {
    const token = this.#tokens[this.#at];
    return token !== undefined && 'operator' in token ? token.operator : undefined;
  }

  #pipeline(): Command {
    const commands = [this.#command()];
    while (this.#operator === '|' || this.#operator === '|&') {
      do this.#at++;
      while (isOperator(this.#tokens[this.#at], '\n'));
      commands.push(this.#command());
    }
    const [first] = commands;
    return first !== undefined && commands.length === 1 ? first : { kind: 'pipeline', commands };
  }

  #command(): Command {
    while (MARKS.has(this.#word ?? '')) this.#at++;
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
        this.#at++;
        const condition = this.list('do');
        const body = this.list('done');
        return { kind: 'loop', condition, body, input: this.#input() };
      }
      case 'for':
        return this.#for();
      case 'function':
        this.#at++;
        return this.#function();
      default:
        return this.#isFunction() ? this.#function() : this.#simple();
    }
  }

  #group(end: string): Command {
    this.#at++;
    return { kind: 'group', body: this.list(end), input: this.#input() };
  }

  // `case WORD in PATTERN) commands ;; ... esac`: the commands of all patterns.
  #cases(): Command {
    const body: Command[] = [];
    while (this.#at < this.#tokens.length && this.#word !== 'esac') {
      if (!isOperator(this.#tokens[this.#at], ')')) {
        this.#at++;
        continue;
      }
      this.#at++;
      while (this.#at < this.#tokens.length && !this.#operator?.startsWith(';;') && this.#word !== 'esac') {
        if (this.#operator !== undefined && this.#operator !== '(') this.#at++;
        else body.push(this.#pipeline());
      }
    }
    this.#at++;
    return { kind: 'group', body, input: undefined };
  }

  #for(): Command {
    this.#at++;
    const variable = this.#word ?? '';
    this.#at++;
    const words = this.#word === 'in' ? this.#simple().words.slice(1) : ['"$@"'];
    this.list('do');
    return { kind: 'for', variable, words, body: this.list('done') };
  }

  #isFunction(): boolean {
    const [, open, close] = this.#tokens.slice(this.#at, this.#at + 3);
    return this.#word !== undefined && isOperator(open, '(') && isOperator(close, ')');
  }

  #function(): Command {
    const name = this.#word ?? '';
    this.#at++;
    while (this.#operator !== undefined && '()\n'.includes(this.#operator)) this.#at++;
    return { kind: 'function', name, body: this.#command() };
  }

  #simple(): Command & { readonly kind: 'simple' } {
    const words: string[] = [];
    let input: Input | undefined;
    for (; this.#at < this.#tokens.length && this.#operator === undefined; this.#at++) {
      const token = this.#tokens[this.#at];
      if (token !== undefined && 'input' in token) input = token.input;
      else words.push(this.#word ?? '');
    }
    return { kind: 'simple', words, input };
  }

  #input(): Input | undefined {
    let input: Input | undefined;
    for (let token = this.#tokens[this.#at]; token !== undefined && 'input' in token; token = this.#tokens[this.#at]) {
      input = token.input;
      this.#at++;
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
