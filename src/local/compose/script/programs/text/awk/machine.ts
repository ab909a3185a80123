/** The state of a running awk program: its variables, its record, and its streams. */
import { Regex } from '../regex.ts';
import { compare, type Io } from '../tool.ts';
import { fatal, isNumeric, isTrue, numberOf, tableOf, textOf, unescaped, type Value, type Variable } from './values.ts';

interface Reader {
  readonly text: string;
  position: number;
  readonly code?: number;
}

const DEFAULTS = { FS: ' ', OFS: ' ', ORS: '\n', RS: '\n', SUBSEP: '\x1c', CONVFMT: '%.6g', OFMT: '%.6g' };

export class Machine {
  readonly io: Io;
  /** The parameters of the current function. */
  locals: readonly Variable[] = [];
  readonly #globals = new Map<string, Variable>();
  readonly #regexes = new Map<string, Regex>();
  readonly #readers = new Map<string, Reader>();
  readonly #writers = new Map<string, { operator: string; text: string }>();
  #record: Value = '';
  /** Split on demand, with the separator that was set when the record was read. */
  #fields: Value[] | undefined;
  #separator = ' ';
  /** Set while the record has yet to be joined from changed fields. */
  #joiner: string | undefined;
  #input: Reader | undefined;
  #operand = 0;
  #hasOpened = false;
  /** gawk's buffer of stdout, which it writes only after it has closed the commands that it prints to. */
  #buffered: string | undefined;

  constructor(io: Io, operands: readonly string[]) {
    this.io = io;
    const counters = { NR: 0, FNR: 0, RSTART: 0, RLENGTH: -1, ARGC: operands.length + 1 };
    for (const [name, value] of Object.entries({ ...DEFAULTS, ...counters })) this.global(name).value = value;
    for (const [name, entries] of Object.entries({ ENVIRON: io.env, ARGV: ['awk', ...operands] }))
      for (const [key, text] of Object.entries(entries)) tableOf(this.global(name)).set(key, { text });
    const count = { get: () => this.#split().length, set: (value: Value) => this.#resize(numberOf(value)) };
    Object.defineProperty(this.global('NF'), 'value', count);
  }

  global(name: string): Variable {
    const variable = this.#globals.get(name) ?? {};
    this.#globals.set(name, variable);
    return variable;
  }

  /** Runs `NAME=VALUE` of the command line. Returns false for any other text. */
  assign(text: string): boolean {
    const [, name, value = ''] = /^([A-Za-z_]\w*)=(.*)/s.exec(text) ?? [];
    if (name) this.global(name).value = { text: unescaped(value) };
    return name !== undefined;
  }

  text(value: Value): string {
    return typeof value === 'number' ? textOf(value, this.global('CONVFMT').value) : textOf(value);
  }

  setting(name: keyof typeof DEFAULTS): string {
    return textOf(this.global(name).value);
  }

  get ignoresCase(): boolean {
    return isTrue(this.global('IGNORECASE').value);
  }

  compare(one: Value, other: Value): number {
    if (isNumeric(one) && isNumeric(other)) return compare(numberOf(one), numberOf(other));
    const keyOf = (value: Value): string => (this.ignoresCase ? this.text(value).toLowerCase() : this.text(value));
    return compare(keyOf(one), keyOf(other));
  }

  regex(source: string): Regex {
    const { ignoresCase } = this;
    const key = `${ignoresCase}${source}`;
    const regex = this.#regexes.get(key) ?? new Regex(source, { syntax: 'extended', escapes: 'awk', ignoresCase });
    this.#regexes.set(key, regex);
    return regex;
  }

  split(text: string, separator: string, isRegex = separator.length > 1): Value[] {
    let parts: string[] = [];
    if (isRegex && text !== '') {
      let end = 0;
      for (const { 0: found, index } of this.regex(separator).matches(text)) {
        if (found === '') continue;
        parts.push(text.slice(end, index));
        end = index + found.length;
      }
      parts.push(text.slice(end));
    } else if (text !== '')
      parts = separator === ' ' ? (text.match(/[^ \t\n]+/g) ?? []) : separator ? text.split(separator) : [...text];
    return parts.map((part) => ({ text: part }));
  }

  /** @param isTarget true for the target of `sub` or `+=`, which gawk adds to the fields even if it stays unchanged */
  field(index: number, isTarget = false): Value {
    if (index < 0) fatal(`attempt to access field ${index}`);
    while (isTarget && this.#split().length < index) this.#split().push('');
    if (index !== 0) return this.#split()[index - 1] ?? '';
    if (this.#joiner !== undefined)
      this.#record = this.#split()
        .map((field) => this.text(field))
        .join(this.#joiner);
    this.#joiner = undefined;
    return this.#record;
  }

  setField(index: number, value: Value): void {
    if (index < 0) fatal(`attempt to access field ${index}`);
    if (index === 0)
      [this.#record, this.#fields, this.#joiner, this.#separator] = [value, undefined, undefined, this.setting('FS')];
    else {
      this.#resize(Math.max(index, this.#split().length));
      this.#split()[index - 1] = value;
    }
  }

  #split(): Value[] {
    const separator = this.#separator;
    // Between paragraphs, a newline also separates fields.
    const parts = (text: string): string[] =>
      separator.length === 1 && this.setting('RS') === '' ? text.split('\n') : [text];
    this.#fields ??= parts(this.text(this.#record)).flatMap((part) => this.split(part, separator));
    return this.#fields;
  }

  #resize(length: number): void {
    if (length < 0) fatal('NF set to negative value');
    const fields = this.#split();
    if (length !== fields.length) this.#fields = Array.from({ length }, (_, i) => fields[i] ?? '');
    this.#joiner = this.setting('OFS');
  }

  #recordOf(reader: Reader): Value {
    const { text } = reader;
    const separator = this.setting('RS');
    while (separator === '' && text[reader.position] === '\n') reader.position++;
    const start = reader.position;
    if (start >= text.length) return undefined;
    const match = separator.length === 1 ? undefined : this.regex(separator || '\n\n+|\n$').exec(text, start);
    const end = separator.length === 1 ? text.indexOf(separator, start) : match?.[0] ? match.index : -1;
    reader.position = end < 0 ? text.length : end + (match?.[0].length ?? 1);
    return { text: text.slice(start, end < 0 ? undefined : end) };
  }

  /** The next record of the operands. */
  nextRecord(): Value {
    for (;;) {
      const record = this.#input && this.#recordOf(this.#input);
      if (record !== undefined) {
        for (const counter of [this.global('NR'), this.global('FNR')]) counter.value = numberOf(counter.value) + 1;
        return record;
      }
      const isPastEnd = ++this.#operand >= numberOf(this.global('ARGC').value);
      if (isPastEnd && this.#hasOpened) return undefined;
      const file = isPastEnd ? '-' : textOf(tableOf(this.global('ARGV')).get(String(this.#operand)));
      if (file === '' || this.assign(file)) continue;
      this.#input = {
        text: this.io.read(file) ?? fatal(`cannot open ${file}: No such file or directory`),
        position: 0,
      };
      this.#hasOpened = true;
      this.global('FILENAME').value = file;
      this.global('FNR').value = 0;
    }
  }

  skipFile(): void {
    this.#input = undefined;
  }

  /** The next record of a file or a command. False for a file that cannot be read. */
  readFrom(name: string, isCommand: boolean): Value | false {
    if (!this.#readers.has(name)) {
      const { stdout: text, code } = isCommand ? this.io.shell(name, '') : { stdout: this.io.read(name), code: 0 };
      if (text !== undefined) this.#readers.set(name, { text, code, position: 0 });
    }
    const reader = this.#readers.get(name);
    return reader !== undefined && this.#recordOf(reader);
  }

  print(text: string): void {
    if (this.#buffered === undefined) this.io.print(text);
    else this.#buffered += text;
  }

  #flushOutput(): void {
    if (this.#buffered === undefined) return;
    this.io.print(this.#buffered);
    this.#buffered = [...this.#writers.values()].some(({ operator }) => operator === '|') ? '' : undefined;
  }

  writeTo(operator: string, name: string, text: string): void {
    if (name === '/dev/stdout' || name === '/dev/fd/1' || name === '-') this.print(text);
    else if (name === '/dev/stderr' || name === '/dev/fd/2') this.io.printError(text);
    else {
      if (operator === '|' && !this.#writers.has(name)) {
        this.#flushOutput();
        this.#buffered = '';
      }
      const writer = this.#writers.get(name) ?? { operator, text: '' };
      writer.text += text;
      this.#writers.set(name, writer);
    }
  }

  run(command: string, input = ''): number {
    const { code, stdout } = this.io.shell(command, input);
    this.io.print(stdout);
    return code;
  }

  close(name: string): number {
    this.#flushOutput();
    return this.#close(name);
  }

  #close(name: string): number {
    const [reader, writer] = [this.#readers.get(name), this.#writers.get(name)];
    for (const streams of [this.#readers, this.#writers]) streams.delete(name);
    if (writer === undefined) return reader?.code ?? -1;
    if (writer.operator === '|') return this.run(name, writer.text);
    this.io.write(name, writer.text, writer.operator === '>>');
    return 0;
  }

  /** Writes what was printed to files, so that a command can read it. */
  flush(): number {
    this.#flushOutput();
    for (const [name, writer] of this.#writers) {
      if (writer.operator === '|') continue;
      this.io.write(name, writer.text, writer.operator === '>>');
      this.#writers.set(name, { operator: '>>', text: '' });
    }
    return 0;
  }

  closeAll(): void {
    for (const name of [...this.#writers.keys()].reverse()) this.#close(name);
    this.#flushOutput();
  }
}
