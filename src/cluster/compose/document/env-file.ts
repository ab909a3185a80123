/** Files of `NAME=value` lines: `.env`, `--env-file` and `env_file`. */
import { Interpolation, type Lookup } from './interpolation.ts';
import type { Reading } from './reading.ts';

/** A line that Docker rejects. The text names no value, because a value may be a password. */
export interface BadLine {
  readonly text: string;
  /** The words of the line; one of them may be the variable that it was meant to set. */
  readonly words: readonly string[];
}

export interface EnvFileOptions {
  /** The variables that win over those of the file when a value refers to one. */
  readonly lookup: Lookup;
  readonly reading: Reading;
  /** True for `format: raw`: each value is the rest of its line. */
  readonly isRaw?: boolean;
  /** The service whose `env_file` this is. */
  readonly service?: string;
}

const BLANKS_AND_COMMENT = /\s*(#[^\n]*)?/y;
/** A name, and the character after it. */
const NAME = /(?:export(?=\s)[^\S\n]*)?([\p{L}\p{N}_.[\]\t\v\f\r \xa0-]*)(.?)/suy;
const BLANKS = /[^\S\n]*/y;
const ESCAPES: Readonly<Record<string, string>> = {
  ...{ a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' },
  ...{ $: '$$', '"': '"', '\\': '\\' },
};

/**
 * Adds the variables of a file to `variables`, as `docker compose` reads them. An unquoted value ends at ` #`.
 * Variables are interpolated, except in single quotes. A quoted value may span lines. A name without a value gets its
 * value from `lookup`. Throws ClusterError when the file cannot be read.
 */
export function readEnvFile(path: string, found: Map<string, string>, options: EnvFileOptions): BadLine[] {
  const { reading, service } = options;
  const { text, encoding } = reading.text(path);
  reading.countCharacters(text.length, path);
  if (encoding !== 'UTF-8') {
    const why = `${path} is read as ${encoding}, which Docker does not do; save it as UTF-8`;
    reading.note({ text: why, service, needsActiveService: true });
  }
  const parser = new EnvFileParser(text, path, found, options);
  return options.isRaw === true ? parser.parseRaw() : parser.parse();
}

class EnvFileParser {
  readonly #text: string;
  readonly #path: string;
  readonly #found: Map<string, string>;
  readonly #options: EnvFileOptions;
  readonly #interpolation: Interpolation;
  readonly #bad: BadLine[] = [];
  #at = 0;
  /** The number of the line at `countedTo`. */
  #line = 1;
  #countedTo = 0;

  constructor(text: string, path: string, found: Map<string, string>, options: EnvFileOptions) {
    // Editors of old Macs end lines with CR alone.
    this.#text = text.includes('\n') ? text : text.replaceAll('\r', '\n');
    this.#path = path;
    this.#found = found;
    this.#options = options;
    const lookup: Lookup = (name) => options.lookup(name) ?? found.get(name);
    this.#interpolation = new Interpolation(lookup, path, options.reading, options.service);
  }

  parse(): BadLine[] {
    // The start of a statement whose quotes closed in this line. An invalid rest of the line invalidates that
    // statement, too.
    let before: number | undefined;
    while (this.#at < this.#text.length) {
      const [skipped, comment] = this.#read(BLANKS_AND_COMMENT);
      if (skipped.includes('\n')) before = undefined;
      if (comment !== undefined || this.#at === this.#text.length) continue;
      const start = this.#at;
      const why = this.#statement();
      if (why !== undefined) {
        this.#at = start;
        this.#restOfLine();
        this.#refuse(before ?? start, why);
      }
      before = start;
    }
    return this.#bad;
  }

  parseRaw(): BadLine[] {
    for (; this.#at < this.#text.length; this.#at++) {
      const start = this.#at;
      const line = this.#restOfLine().replace(/\r$/, '').trimStart();
      if (line === '' || line.startsWith('#')) continue;
      const [, name = '', value] = /^([^=]*)(?:=(.*))?$/s.exec(line) ?? [];
      if (/^$|[ \t]/.test(name)) this.#refuse(start, 'it is not NAME=value');
      else this.#set(name, value ?? this.#options.lookup(name));
    }
    return this.#bad;
  }

  /** Reads one variable, and stops before the end of its line. Returns the reason when Docker would reject it. */
  #statement(): string | undefined {
    const [, spaced = '', after = ''] = this.#read(NAME);
    const name = spaced.trim();
    if (!/^[=:\n]?$/.test(after) || name.includes(' ')) return 'it is not NAME=value';
    if (after === '' || after === '\n') {
      this.#at -= after.length;
      this.#set(name, this.#options.lookup(name));
      return undefined;
    }
    this.#read(BLANKS);
    const quote = this.#text[this.#at];
    if (quote !== '"' && quote !== "'") {
      this.#set(name, this.#interpolation.of((this.#restOfLine().split(' #', 1)[0] ?? '').trimEnd()));
      return undefined;
    }
    const value = this.#quoted(quote);
    if (value === undefined) return `the quote in the value of ${name} is not closed`;
    this.#set(name, quote === '"' ? this.#interpolation.of(unescaped(value)) : value);
    return undefined;
  }

  #quoted(quote: string): string | undefined {
    let end = this.#at + 1;
    while (end < this.#text.length && this.#text[end] !== quote) end += this.#text[end] === '\\' ? 2 : 1;
    if (end >= this.#text.length) return undefined;
    const value = this.#text.slice(this.#at + 1, end);
    this.#at = end + 1;
    return value.replaceAll(/\\(.)/gs, (pair, char: string) => (char === quote ? char : pair));
  }

  #set(name: string, value: string | undefined): void {
    this.#options.reading.countValues(1, this.#path);
    if (name !== '' && value !== undefined) this.#found.set(name, value);
  }

  #read(pattern: RegExp): readonly [string, ...(string | undefined)[]] {
    pattern.lastIndex = this.#at;
    const [whole = '', ...groups] = pattern.exec(this.#text) ?? [];
    this.#at += whole.length;
    return [whole, ...groups];
  }

  #restOfLine(): string {
    const [start, end] = [this.#at, this.#text.indexOf('\n', this.#at)];
    this.#at = end < 0 ? this.#text.length : end;
    return this.#text.slice(start, this.#at);
  }

  #refuse(start: number, why: string): void {
    this.#options.reading.countValues(1, this.#path);
    for (; this.#countedTo < start; this.#countedTo++) if (this.#text[this.#countedTo] === '\n') this.#line++;
    const words = this.#text.slice(start, this.#at).match(/\w+/g) ?? [];
    this.#bad.push({ text: `${this.#path}, line ${this.#line}: ${why}`, words });
  }
}

/** Other backslashes stay, so `"C:\Users"` keeps its own. */
function unescaped(text: string): string {
  return text.replaceAll(/\\(?:([abfnrtv$"\\])|0(\d{0,3}))/g, (_, letter: string | undefined, digits: string) => {
    if (letter !== undefined) return ESCAPES[letter] ?? letter;
    return /^[0-3][0-7]{2}$/.test(digits) ? String.fromCharCode(Number.parseInt(digits, 8)) : `\\${digits}`;
  });
}
