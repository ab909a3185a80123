/** Files of `NAME=value` lines: `.env`, `--env-file` and `env_file`. */
import { Interpolation, VariableError, type VariableLookup } from './interpolation.ts';
import type { ParseContext } from './parse-context.ts';

/** A line that Docker rejects. Its message includes no value, because a value may be a password. */
export interface BadLine {
  readonly text: string;
  /** The words of the line; one of them may be the variable that it was meant to set. */
  readonly words: readonly string[];
}

export interface EnvFileOptions {
  /** The variables that win over those of the file when a value refers to one. */
  readonly lookup: VariableLookup;
  readonly context: ParseContext;
  /** True for `format: raw`: each value is the rest of its line. */
  readonly isRaw?: boolean;
  /** The service whose `env_file` this is. */
  readonly service?: string;
  /** If given, such an error is not thrown, and the value stays as it is written. */
  readonly onVariableError?: (error: VariableError) => void;
}

const WHITESPACE_AND_COMMENT = /\s*(#[^\n]*)?/y;
/** A name, and the character after it. */
const NAME = /(?:export(?=\s)[^\S\n]*)?([\p{L}\p{N}_.[\]\t\v\f\r \xa0-]*)(.?)/suy;
const SPACES = /[^\S\n]*/y;
const ESCAPES: Readonly<Record<string, string>> = {
  ...{ a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' },
  ...{ $: '$$', '"': '"', '\\': '\\' },
};

/**
 * Adds the variables of a file to `variables`, as `docker compose` reads them. An unquoted value ends at ` #`.
 * Variables are interpolated, except in single quotes. A quoted value may span lines. A name without a value gets its
 * value from `lookup`. Throws ClusterError when the file cannot be read.
 */
export function readEnvFile(path: string, variables: Map<string, string>, options: EnvFileOptions): BadLine[] {
  const { context, service } = options;
  const { text, encoding } = context.readText(path);
  context.countCharacters(text.length, path);
  if (encoding !== 'UTF-8') {
    const reason = `${path} is read as ${encoding}, which Docker does not do; save it as UTF-8`;
    context.report({ message: reason, service, needsActiveService: true });
  }
  const parser = new EnvFileParser(text, path, variables, options);
  return options.isRaw === true ? parser.parseRaw() : parser.parse();
}

class EnvFileParser {
  readonly #text: string;
  readonly #path: string;
  readonly #variables: Map<string, string>;
  readonly #options: EnvFileOptions;
  readonly #interpolation: Interpolation;
  readonly #badLines: BadLine[] = [];
  #position = 0;
  /** The number of the line at `countedTo`. */
  #line = 1;
  #countedTo = 0;

  constructor(text: string, path: string, variables: Map<string, string>, options: EnvFileOptions) {
    // Editors of old Macs end lines with CR alone.
    this.#text = text.includes('\n') ? text : text.replaceAll('\r', '\n');
    this.#path = path;
    this.#variables = variables;
    this.#options = options;
    const lookup: VariableLookup = (name) => options.lookup(name) ?? variables.get(name);
    this.#interpolation = new Interpolation(lookup, path, options.context, options.service);
  }

  parse(): BadLine[] {
    // The start of a statement whose quotes closed in this line. An invalid rest of the line invalidates that
    // statement, too.
    let before: number | undefined;
    while (this.#position < this.#text.length) {
      const [skipped, comment] = this.#read(WHITESPACE_AND_COMMENT);
      if (skipped.includes('\n')) before = undefined;
      if (comment !== undefined || this.#position === this.#text.length) continue;
      const start = this.#position;
      const reason = this.#statement();
      if (reason !== undefined) {
        this.#position = start;
        this.#restOfLine();
        this.#reject(before ?? start, reason);
      }
      before = start;
    }
    return this.#badLines;
  }

  parseRaw(): BadLine[] {
    for (; this.#position < this.#text.length; this.#position++) {
      const start = this.#position;
      const line = this.#restOfLine().replace(/\r$/, '').trimStart();
      if (line === '' || line.startsWith('#')) continue;
      const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(line) ?? [];
      if (/^$|[ \t]/.test(name)) this.#reject(start, 'it is not NAME=value');
      else this.#set(name, value ?? this.#options.lookup(name));
    }
    return this.#badLines;
  }

  /** Reads one variable, and stops before the end of its line. Returns the reason when Docker would reject it. */
  #statement(): string | undefined {
    const [, spaced = '', after = ''] = this.#read(NAME);
    const name = spaced.trim();
    if (!/^[=:\n]?$/.test(after) || name.includes(' ')) return 'it is not NAME=value';
    if (after === '' || after === '\n') {
      this.#position -= after.length;
      this.#set(name, this.#options.lookup(name));
      return undefined;
    }
    this.#read(SPACES);
    const quote = this.#text[this.#position];
    if (quote !== '"' && quote !== "'") {
      this.#set(name, this.#interpolate((this.#restOfLine().split(' #', 1)[0] ?? '').trimEnd()));
      return undefined;
    }
    const value = this.#quoted(quote);
    if (value === undefined) return `the quote in the value of ${name} is not closed`;
    this.#set(name, quote === '"' ? this.#interpolate(unescaped(value)) : value);
    return undefined;
  }

  #interpolate(text: string): string {
    const { onVariableError } = this.#options;
    try {
      return this.#interpolation.interpolate(text);
    } catch (error) {
      if (onVariableError === undefined || !(error instanceof VariableError)) throw error;
      onVariableError(error);
      return text;
    }
  }

  #quoted(quote: string): string | undefined {
    let end = this.#position + 1;
    while (end < this.#text.length && this.#text[end] !== quote) end += this.#text[end] === '\\' ? 2 : 1;
    if (end >= this.#text.length) return undefined;
    const value = this.#text.slice(this.#position + 1, end);
    this.#position = end + 1;
    return value.replaceAll(/\\(.)/gs, (pair, char: string) => (char === quote ? char : pair));
  }

  #set(name: string, value: string | undefined): void {
    this.#options.context.countValues(1, this.#path);
    if (name !== '' && value !== undefined) this.#variables.set(name, value);
  }

  #read(pattern: RegExp): readonly [string, ...(string | undefined)[]] {
    pattern.lastIndex = this.#position;
    const [match = '', ...groups] = pattern.exec(this.#text) ?? [];
    this.#position += match.length;
    return [match, ...groups];
  }

  #restOfLine(): string {
    const [start, end] = [this.#position, this.#text.indexOf('\n', this.#position)];
    this.#position = end < 0 ? this.#text.length : end;
    return this.#text.slice(start, this.#position);
  }

  #reject(start: number, reason: string): void {
    this.#options.context.countValues(1, this.#path);
    for (; this.#countedTo < start; this.#countedTo++) if (this.#text[this.#countedTo] === '\n') this.#line++;
    const words = this.#text.slice(start, this.#position).match(/\w+/g) ?? [];
    this.#badLines.push({ text: `${this.#path}, line ${this.#line}: ${reason}`, words });
  }
}

/** Other backslashes stay, so `"C:\Users"` keeps its own. */
function unescaped(text: string): string {
  return text.replaceAll(/\\(?:([abfnrtv$"\\])|0(\d{0,3}))/g, (_, letter: string | undefined, digits: string) => {
    if (letter !== undefined) return ESCAPES[letter] ?? letter;
    return /^[0-3][0-7]{2}$/.test(digits) ? String.fromCharCode(Number.parseInt(digits, 8)) : `\\${digits}`;
  });
}
