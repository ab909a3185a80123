import { MAX_ROUNDS, reject } from '../../bash/rejected-forms.ts';
import { Options } from './options.ts';
import type { Regex } from './regex.ts';
import { type Address, type Pattern, parseSed, replacementOf, type SedCommand } from './sed-script.ts';
import { CONTROL_ESCAPES, eachInput, encode, fail, type Io, linesOf, readFile, type Tool } from './tool.ts';

const OPTIONS =
  'n,quiet,silent e,expression= f,file= E,r,regexp-extended i,in-place? s,separate z,null-data u,unbuffered';

interface Line {
  readonly text: string;
  /** Empty for a last line without a newline. */
  readonly end: string;
  readonly file: string;
}

/** The output of `l`, in lines of 70 columns. */
function unambiguous(text: string): string {
  const lines = [''];
  for (const byte of encode(text)) {
    const character = String.fromCharCode(byte);
    const name =
      character === '\\' ? character : Object.keys(CONTROL_ESCAPES).find((key) => CONTROL_ESCAPES[key] === character);
    const shown =
      name === undefined && /[ -~]/.test(character) ? character : `\\${name ?? byte.toString(8).padStart(3, '0')}`;
    lines.push(`${lines.at(-1)}${shown}`.length < 70 ? lines.pop() + shown : shown);
  }
  return `${lines.join('\\\n')}$`;
}

class Editor {
  /** Set by `q` and `Q`. */
  exitCode: number | undefined;
  /** The last line that was read, or that `$` has looked for, in the latest input. */
  reached = 0;
  /** The content of the files of `w`. */
  readonly written = new Map<string, string>();
  readonly #commands: readonly SedCommand[];
  readonly #isQuiet: boolean;
  readonly #newline: string;
  readonly #io: Io;
  /** The first line of each range that is open. */
  readonly #ranges = new Map<SedCommand, number>();
  readonly #started = new Set<SedCommand>();
  #lines: readonly Line[] = [];
  #number = 0;
  #space = { text: '', end: '' };
  #hold: { text: string; end: string };
  #lastRegex: Regex | undefined;
  #hasReplaced = false;
  #appended = '';
  #lacksNewline = false;
  #print: (text: string) => void = () => {};

  constructor(commands: readonly SedCommand[], isQuiet: boolean, newline: string, io: Io) {
    this.#commands = commands;
    this.#isQuiet = isQuiet;
    this.#newline = newline;
    this.#hold = { text: '', end: newline };
    this.#io = io;
    for (const { name, text, file = name === 'w' ? text : '' } of commands) if (file) this.written.set(file, '');
  }

  edit(lines: readonly Line[], print?: (text: string) => void): void {
    [this.#lines, this.#number, this.#print] = [lines, 0, print ?? this.#io.print];
    if (print) this.#lacksNewline = false;
    this.#ranges.clear();
    this.#started.clear();
    for (const command of this.#commands) if (command.from === '0') this.#ranges.set(command, 0);
    while (this.exitCode === undefined && this.#read()) {
      if (this.#cycle() && !this.#isQuiet) this.#output(this.#space.text, this.#space.end);
      this.#flush();
    }
  }

  #output(text: string, end = this.#newline, isWhole = end !== ''): void {
    this.#print((this.#lacksNewline ? this.#newline : '') + text + end);
    this.#lacksNewline = !isWhole;
  }

  #flush(): void {
    if (this.#appended) this.#output(this.#appended, '', true);
    this.#appended = '';
  }

  #read(): boolean {
    const line = this.#lines[this.#number];
    if (line === undefined) return false;
    this.#flush();
    this.#space = { ...line };
    this.reached = ++this.#number;
    this.#hasReplaced = false;
    return true;
  }

  #regexOf(pattern: Pattern = 'last'): Regex {
    if (pattern !== 'last') this.#lastRegex = pattern;
    return this.#lastRegex ?? fail('no previous regular expression');
  }

  #isAt(address: Address): boolean {
    if (typeof address === 'object') return this.#regexOf(address.pattern).test(this.#space.text);
    if (address === '$') this.reached = this.#number + 1;
    if (address === '$') return this.#number === this.#lines.length;
    const [first = 0, step = 0] = address.split('~').map(Number);
    return step === 0 ? this.#number === first : this.#number >= first && (this.#number - first) % step === 0;
  }

  #selects(command: SedCommand): boolean {
    const { from, to } = command;
    if (from === undefined || to === undefined) return from === undefined || this.#isAt(from);
    const start = this.#ranges.get(command);
    // A range also opens when `n` or `d` has skipped its first line.
    const isNumbered = typeof from === 'string' && /^\d+$/.test(from);
    if (
      start === undefined &&
      !(isNumbered ? this.#number >= Number(from) && !this.#started.has(command) : this.#isAt(from))
    )
      return false;
    this.#started.add(command);
    const first = start ?? this.#number;
    this.#ranges.set(command, first);
    if (typeof to === 'object' || to === '$') {
      if ((start !== undefined || to === '$') && this.#isAt(to)) this.#ranges.delete(command);
      return true;
    }
    const count = Number(to.replace('~', ''));
    const last = to.startsWith('+')
      ? first + count
      : to.startsWith('~')
        ? Math.ceil(first / count) * count || first
        : count;
    if (this.#number >= last) this.#ranges.delete(command);
    return this.#number <= last || /^\D/.test(to) || (start === undefined && (!isNumbered || this.#isAt(from)));
  }

  #writeTo(file: string): void {
    if (file === '/dev/stdout') this.#output(this.#space.text, this.#space.end);
    else this.written.set(file, this.written.get(file) + this.#space.text + this.#space.end);
  }

  #substitute({ pattern, text: template, flags = '', file }: SedCommand): void {
    const first = Number(/\d+/.exec(flags)?.[0] ?? 1);
    const last = flags.includes('g') ? Number.POSITIVE_INFINITY : first;
    const replacement = (match: RegExpExecArray): string => replacementOf(template, match);
    const { text, count } = this.#regexOf(pattern).replace(this.#space.text, replacement, first, last);
    if (count === 0) return;
    this.#space.text = text;
    this.#hasReplaced = true;
    if (flags.includes('p')) this.#output(text, this.#space.end);
    if (file) this.#writeTo(file);
  }

  /** Runs the script on one line. Returns false when it has deleted that. */
  #cycle(): boolean {
    for (let i = 0, jumps = 0; ; i++) {
      const command = this.#commands[i];
      if (command === undefined) return true;
      const { name, text, target = i } = command;
      if (this.#selects(command) === command.isNegated) {
        if (name === '{') i = target;
        continue;
      }
      const space = this.#space;
      switch (name) {
        case 'b':
        case 't':
        case 'T':
          if (name === 'b' || this.#hasReplaced === (name === 't')) i = target;
          if (name !== 'b') this.#hasReplaced = false;
          break;
        case 'c':
          if (!this.#ranges.has(command) || command.isNegated) this.#output(text.slice(0, -1));
          return false;
        case 'd':
          return false;
        case 'D':
          if (!space.text.includes(this.#newline)) return false;
          space.text = space.text.slice(space.text.indexOf(this.#newline) + 1);
          i = -1;
          break;
        case 'n':
        case 'N':
          if (this.#number === this.#lines.length) return true;
          if (name === 'n' && !this.#isQuiet) this.#output(space.text, space.end);
          this.#read();
          if (name === 'N') this.#space.text = space.text + this.#newline + this.#space.text;
          break;
        case 'q':
        case 'Q':
          this.exitCode = Number(text);
          if (name === 'Q') this.#appended = '';
          else if (!this.#isQuiet || this.#lacksNewline)
            this.#output(this.#isQuiet ? '' : space.text, this.#isQuiet ? '' : this.#newline, true);
          return false;
        default:
          this.#execute(command);
      }
      if (/[btTD]/.test(name) && ++jumps > MAX_ROUNDS + this.#number)
        reject('limit', '1,000,000 rounds of a loop in sed');
    }
  }

  /** The commands after which the next one runs. */
  #execute(command: SedCommand): void {
    const { name, text, mapping } = command;
    const [space, hold, newline] = [this.#space, this.#hold, this.#newline];
    if (name === 's') this.#substitute(command);
    else if (name === 'p') this.#output(space.text, space.end);
    else if (name === 'P')
      this.#output(space.text.split(newline, 1).join(), space.text.includes(newline) ? newline : space.end);
    else if (name === 'a') this.#appended += text;
    else if (name === 'r') this.#appended += this.#io.read(text) ?? '';
    else if (name === 'i') this.#output(text.slice(0, -1));
    else if (name === 'w') this.#writeTo(text);
    else if (name === '=') this.#output(String(this.#number));
    else if (name === 'F') this.#output(this.#lines[this.#number - 1]?.file ?? '-');
    else if (name === 'l') this.#output(unambiguous(space.text));
    else if (name === 'y') space.text = Array.from(space.text, (each) => mapping?.get(each) ?? each).join('');
    else if (name === 'z') space.text = '';
    else if (name === 'g') this.#space = { ...hold };
    else if (name === 'h') this.#hold = { ...space };
    else if (name === 'G') this.#space = { text: space.text + newline + hold.text, end: hold.end };
    else if (name === 'H') this.#hold = { text: hold.text + newline + space.text, end: space.end };
    else if (name === 'x') [this.#space, this.#hold] = [hold, space];
  }
}

export const sed: Tool = (args, io) => {
  const options = new Options('sed', args, OPTIONS);
  const { operands } = options;
  const parts = options.given.flatMap(([name, value]) =>
    name === 'e' ? value : name === 'f' ? readFile(value, io, 1) : [],
  );
  const script = parts.length > 0 ? parts.join('\n') : (operands.shift() ?? fail('it needs a script'));
  const newline = options.has('z') ? '\0' : '\n';
  const commands = parseSed(script, options.has('E') ? 'extended' : 'basic');
  const editor = new Editor(commands, options.has('n') || script.startsWith('#n\n'), newline, io);
  const suffix = options.get('i');
  if (suffix !== undefined && (operands.length === 0 || suffix.includes('*'))) options.reject(`-i${suffix}`);
  const inputs: Line[][] = [];
  const files: string[] = [];
  const isComplete = eachInput(operands, io, (content, file) => {
    files.push(file);
    const lines = linesOf(content, newline).map((text) => ({ text, end: newline, file }));
    const last = lines.at(-1);
    if (last && !content.endsWith(newline)) last.end = '';
    if (suffix === undefined) inputs.push(lines);
    else if (editor.exitCode === undefined) {
      let edited = '';
      editor.edit(lines, (text) => {
        edited += text;
      });
      if (suffix) io.write(file + suffix, content);
      io.write(file, edited);
    }
  });
  for (const lines of options.has('s') ? inputs : [inputs.flat()]) editor.edit(lines);
  for (const [file, text] of editor.written) io.write(file, text);
  // A missing file counts unless `q` comes before it.
  const missing = operands.findIndex((file, i) => file !== files[i]);
  const isReached =
    suffix === undefined && !options.has('s') && editor.reached > inputs.slice(0, missing).flat().length;
  return isComplete ? (editor.exitCode ?? 0) : isReached || missing === 0 ? 2 : (editor.exitCode ?? 2);
};
