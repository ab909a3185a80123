/**
 * Finds the commands in shell scripts. No program is run. Variables, functions, loops over words and lines, and the output of
 * simple commands such as `echo`, `seq` and `cut` are evaluated. Conditions are ignored: the commands of all branches count.
 * Everything else is UNKNOWN.
 */
import { BUILTINS } from './builtins.ts';
import { type Command, type Commands, type InputRedirect, parseScript, wordsOf } from './syntax.ts';
import {
  expandText,
  expandWord,
  type Scope,
  separatorOf,
  splitFields,
  UNKNOWN,
  unknownValueOf,
  withoutQuotes,
} from './words.ts';

type Variables = Readonly<Record<string, string | undefined>>;
/** Returns the content of a file in the container; undefined when it cannot be read. */
export type ReadScript = (path: string) => string | undefined;

interface ShellOptions {
  readonly readScript?: ReadScript | undefined;
  /** True when a variable that is not set is unknown, and not empty. The image may set it. */
  readonly isStrict?: boolean;
}

/** Limits for scripts that never end. */
const MAX_COMMANDS = 10_000;
const MAX_DEPTH = 200;
const SHELL = /(?:^|\/)(?:ba|da|z|k)?sh$/;
const DECLARATION = /^(?:export|local|declare|typeset|readonly)$/;
const ASSIGNMENT = /^(?<name>[A-Za-z_]\w*)(?<more>\+?)=(?:\((?<list>.*)\)$|(?<value>.*))/s;

/** Splits a line into words as a shell does. Variables are not replaced. */
export function splitWords(text: string): string[] {
  return wordsOf(text).map(withoutQuotes);
}

/**
 * Returns the commands that a command line runs, as lists of words. For `sh -c '...'` and for scripts, these are the commands
 * inside. Words may contain {@link UNKNOWN}.
 */
export function commandsOf(words: readonly string[], variables: Variables, options: ShellOptions = {}): string[][] {
  const interpreter = new ShellInterpreter(variables, options);
  interpreter.run(words, new InputLines(UNKNOWN));
  return interpreter.commands;
}

/** The lines that commands read from their input, one after the other. */
class InputLines {
  #rest: string;

  constructor(text: string) {
    this.#rest = text;
  }

  /** Returns the next line; undefined at the end. An unknown input never ends. */
  next(): string | undefined {
    if (this.#rest === '' || this.#rest === UNKNOWN) return this.#rest || undefined;
    const [line = '', ...rest] = this.#rest.split('\n');
    this.#rest = rest.join('\n');
    return line;
  }

  all(): string {
    const text = this.#rest;
    if (text !== UNKNOWN) this.#rest = '';
    return text;
  }
}

class ShellInterpreter implements Scope {
  readonly commands: string[][] = [];
  readonly #variables: Map<string, readonly string[]>;
  readonly #functions = new Map<string, Command>();
  readonly #readScript: ReadScript;
  readonly #isStrict: boolean;
  #arguments: readonly string[] = [];
  /** The result of the last `read`; undefined at the end of its input. */
  #lastLine: string | undefined;
  #commandCount = 0;
  #depth = 0;

  constructor(variables: Variables, { readScript = () => undefined, isStrict = false }: ShellOptions) {
    this.#variables = new Map(Object.entries(variables).map(([name, value]) => [name, [value ?? '']]));
    this.#readScript = readScript;
    this.#isStrict = isStrict;
  }

  valuesOf(name: string): readonly string[] {
    if (name === '@' || name === '*') return this.#arguments;
    if (name === '#') return [String(this.#arguments.length)];
    if (/^[1-9]$/.test(name)) return this.#arguments.slice(Number(name) - 1, Number(name));
    return this.#variables.get(name) ?? (/^[A-Za-z_]/.test(name) ? [] : [UNKNOWN]);
  }

  requiredValuesOf(name: string): readonly string[] {
    const values = this.valuesOf(name);
    const isUnset = values.length === 0 && /^\w/.test(name) && !this.#variables.has(name);
    return this.#isStrict && isUnset ? [unknownValueOf(name)] : values;
  }

  outputOf(script: string): string {
    return this.#runAll(parseScript(script), new InputLines(UNKNOWN));
  }

  /** Runs a command whose words are expanded. Returns its output. */
  run(words: readonly string[], input: InputLines): string {
    const [name = '', ...args] = words;
    if (name === '' || ++this.#commandCount > MAX_COMMANDS) return '';
    const body = this.#functions.get(name);
    if (body !== undefined) return this.#withArguments(args, () => this.#runOne(body, input));
    const shell = words.findIndex((word) => SHELL.test(word));
    if (shell === 0 || (shell > 0 && words.some((word, i) => i > shell && isCommandOption(word)))) {
      // As in `env NAME=value sh -c '...'`.
      for (const word of words.slice(0, shell)) {
        const [, variable, value = ''] = /^(\w+)=(.*)$/s.exec(word) ?? [];
        if (variable !== undefined) this.#variables.set(variable, [value]);
      }
      return this.#runShell(words.slice(shell + 1), input);
    }
    const script = words.findIndex(
      (word, i) => (i === 0 || word.endsWith('.sh')) && this.#readScript(word) !== undefined,
    );
    if (script >= 0 || name === 'source' || name === '.') return this.#runScript(words.slice(Math.max(script, 0)));
    const builtin = BUILTINS.get(name);
    if (builtin !== undefined) return builtin(args, () => input.all());
    switch (name) {
      case 'cat':
        return args.length === 0 ? input.all() : args.map((path) => this.#readScript(path) ?? UNKNOWN).join('');
      case 'read':
        return this.#read(args, input);
      case 'xargs':
        return this.#runXargs(args, input.all());
      case 'shift':
        this.#arguments = this.#arguments.slice(Number(args[0] ?? 1));
        return '';
      case 'set':
        if (args.includes('--')) this.#arguments = args.slice(args.indexOf('--') + 1);
        return '';
      default:
        this.commands.push([...words]);
        return UNKNOWN;
    }
  }

  // The words after `sh`: `-c 'commands'`, or a script and its arguments.
  #runShell(words: readonly string[], input: InputLines): string {
    const option = words.findIndex(isCommandOption);
    if (option < 0) return this.#runScript(words.slice(words.findIndex((word) => !word.startsWith('-'))));
    const [script = '', name, ...args] = words.slice(option + 1);
    // Compose files often leave the script unquoted, so its words are joined unless they are meant as arguments.
    const takesArguments = /\$\{?[\d@*]/.test(script) || (this.#isStrict && /\s/.test(script));
    if (name === undefined || !takesArguments)
      return this.#runAll(parseScript(words.slice(option + 1).join(' ')), input);
    this.#variables.set('0', [name]);
    return this.#withArguments(args, () => this.#runAll(parseScript(script), input));
  }

  #runScript([path = '', ...args]: readonly string[]): string {
    const script = this.#readScript(path);
    return script === undefined ? UNKNOWN : this.#withArguments(args, () => this.outputOf(script));
  }

  #withArguments(args: readonly string[], run: () => string): string {
    const before = this.#arguments;
    this.#arguments = args;
    const output = run();
    this.#arguments = before;
    return output;
  }

  #runAll(commands: Commands, input: InputLines): string {
    if (this.#depth > MAX_DEPTH) return UNKNOWN;
    this.#depth++;
    const output = commands.map((command) => this.#runOne(command, input)).join('');
    this.#depth--;
    return output;
  }

  #runOne(command: Command, outerInput: InputLines): string {
    const redirected = 'input' in command && command.input !== undefined ? this.#linesOf(command.input) : undefined;
    const input = redirected ?? outerInput;
    switch (command.kind) {
      case 'function':
        this.#functions.set(command.name, command.body);
        return '';
      case 'group':
        return this.#runAll(command.body, input);
      case 'pipeline':
        return command.commands.reduce((lines, part) => new InputLines(this.#runOne(part, lines)), input).all();
      case 'for':
        return this.#runFor(command, input);
      case 'loop':
        return this.#runLoop(command, input);
      default:
        return this.#runSimple(command.words, input);
    }
  }

  #linesOf({ kind, text }: InputRedirect): InputLines {
    switch (kind) {
      case 'literal':
        return new InputLines(text);
      case 'heredoc':
        return new InputLines(expandText(`"${text.replaceAll('"', '\\"')}"`, this));
      case 'word':
        return new InputLines(`${expandText(text, this)}\n`);
      case 'script':
        return new InputLines(this.outputOf(text));
      default:
        return new InputLines(this.#readScript(expandText(text, this)) ?? UNKNOWN);
    }
  }

  #runFor({ variable, words, body }: Command & { readonly kind: 'for' }, input: InputLines): string {
    const run = (value: string): string => {
      this.#variables.set(variable, [value]);
      return this.#runAll(body, input);
    };
    return words
      .flatMap((word) => expandWord(word, this))
      .map(run)
      .join('');
  }

  // A loop with `read` runs once for each line. Other loops wait for something; they run once.
  #runLoop({ condition, body }: Command & { readonly kind: 'loop' }, input: InputLines): string {
    const hasRead = condition.some((command) => command.kind === 'simple' && command.words.includes('read'));
    let output = '';
    for (let line: string | undefined = ''; line !== UNKNOWN && this.#commandCount < MAX_COMMANDS; ) {
      this.#runAll(condition, input);
      line = hasRead ? this.#lastLine : UNKNOWN;
      if (line === undefined) break;
      output += this.#runAll(body, input);
    }
    return output;
  }

  #runSimple(rawWords: readonly string[], input: InputLines): string {
    if (DECLARATION.test(rawWords[0] ?? '')) {
      for (const word of rawWords) this.#assign(word);
      return '';
    }
    const commandIndex = rawWords.findIndex((word) => !ASSIGNMENT.test(word));
    const before = new Map(this.#variables);
    const assigned = rawWords.slice(0, commandIndex < 0 ? undefined : commandIndex).map((word) => this.#assign(word));
    if (commandIndex < 0) return '';
    const output = this.run(
      rawWords.slice(commandIndex).flatMap((word) => expandWord(word, this)),
      input,
    );
    // `NAME=value command` sets the variable only for this command.
    for (const name of assigned) {
      const values = before.get(name);
      if (values === undefined) this.#variables.delete(name);
      else this.#variables.set(name, values);
    }
    return output;
  }

  /** Evaluates `NAME=value`, `NAME=(a b)` or `NAME+=...`; returns the name. */
  #assign(word: string): string {
    const { name = '', more, list, value = '' } = ASSIGNMENT.exec(word)?.groups ?? {};
    if (name === '') return name;
    const before = more === '+' ? this.valuesOf(name) : [];
    const text = (): string => `${before.join(' ')}${expandText(value, this)}`;
    const words = (items: string): string[] => wordsOf(items).flatMap((item) => expandWord(item, this));
    this.#variables.set(name, list === undefined ? [text()] : [...before, ...words(list)]);
    return name;
  }

  #read(args: readonly string[], input: InputLines): string {
    const names = args.filter((arg, i) => !arg.startsWith('-') && !/^-[dpnt]$/.test(args[i - 1] ?? ''));
    const line = input.next();
    this.#lastLine = line;
    const separator = separatorOf(this.valuesOf('IFS')[0]);
    if (args.some((arg) => /^-\w*a$/.test(arg))) {
      this.#variables.set(names[0] ?? '', splitFields(line ?? '', separator));
      return '';
    }
    let rest = (line ?? '').trim();
    for (const [i, name] of names.entries()) {
      const end = i < names.length - 1 ? separator.exec(rest) : null;
      this.#variables.set(name, [rest === UNKNOWN || end === null ? rest : rest.slice(0, end.index)]);
      if (rest !== UNKNOWN) rest = end === null ? '' : rest.slice(end.index + end[0].length);
    }
    return '';
  }

  // `xargs [-I {}] [-n 1] command`.
  #runXargs(args: readonly string[], text: string): string {
    const [, placeholder, inner] = /^(?:.*\0)?-I\0?([^\0]+)\0(.*)$/s.exec(args.join('\0')) ?? [];
    if (placeholder !== undefined && inner !== undefined) {
      const lines = text.split('\n').filter((line) => line !== '');
      return lines
        .map((line) => this.run(inner.replaceAll(placeholder, line).split('\0'), new InputLines('')))
        .join('');
    }
    const [, count, command = ''] = /^(?:-[rt]\0)*(?:-[nL]\0?(\d+)\0)?(?:-[rt]\0)*(.*)$/s.exec(args.join('\0')) ?? [];
    const words = text.split(/\s+/).filter((word) => word !== '');
    const size = Number(count ?? words.length) || 1;
    const groups = Array.from({ length: Math.ceil(words.length / size) }, (_, i) =>
      words.slice(i * size, (i + 1) * size),
    );
    return groups.map((group) => this.run([...command.split('\0'), ...group], new InputLines(''))).join('');
  }
}

function isCommandOption(word: string): boolean {
  return /^-\w*c$/.test(word);
}
