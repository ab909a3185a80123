import { Command, CommanderError, Help, InvalidArgumentError, type Option } from 'commander';
import type { ToolIo } from '../tool.ts';

/** An example in the help of a command. */
export interface Example {
  readonly does: string;
  readonly line: string;
}

/**
 * Creates the parser of one of ottla's commands, such as serve or cluster. Its help starts with examples
 * and shows defaults. An error for an unknown option suggests a similar one.
 */
export function ottlaProgram(name: string, description: string, examples: readonly Example[], io: ToolIo): Command {
  const command = new Command(name);
  command
    .description(description)
    .exitOverride()
    .showSuggestionAfterError()
    .helpOption('-h, --help', 'show this help')
    .configureOutput({
      writeOut: (text) => io.stdout.write(text),
      writeErr: (text) => io.stderr.write(text),
      // The value of a misspelt option may be a password.
      outputError: (text, write) => write(text.replace(/^(error: unknown option '--[\w-]+)=.*'/, "$1'")),
      getOutHelpWidth: () => io.columns,
      getErrHelpWidth: () => io.columns,
    });
  command.configureHelp({
    // A repeatable option is empty by default; the help need not say so.
    optionDescription: (option) => plainHelp.optionDescription(option).replace(/ \(default: (?:\{\}|\[\])\)$/, ''),
  });
  if (examples.length > 0) {
    const lines = examples.map(({ does, line }) => `  # ${does}\n  ${line}\n`).join('\n');
    command.addHelpText('beforeAll', `Examples:\n${lines}`);
  }
  return command;
}

const plainHelp = new Help();

/** `--` ends the options. Commander would take it for the value of the option before it; `--name=--` gives that value. */
function refuseMissingValue(command: Command, argv: readonly string[]): void {
  const before = argv[argv.indexOf('--') - 1];
  const optionsOf = ({ options, commands }: Command): Option[] => [
    ...options,
    ...commands.filter((verb) => argv.includes(verb.name())).flatMap(optionsOf),
  ];
  const option = optionsOf(command).find(
    ({ required, long, short }) => required && before !== undefined && [long, short].includes(before),
  );
  if (option !== undefined) command.error(`error: option '${option.flags}' argument missing`);
}

/**
 * Parses and runs a command; resolves to the exit code. Commander reports an error in the command line on stderr (code 1). Help
 * is not a failure (code 0).
 */
export async function runProgram(command: Command, argv: readonly string[]): Promise<number> {
  try {
    refuseMissingValue(command, argv);
    await command.parseAsync([...argv], { from: 'user' });
    return 0;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode;
    throw error;
  }
}

/** Does the same as {@link runProgram} for a command without verbs. `action` gets its arguments and options, and gives the exit code. */
export async function runAction<Args extends unknown[]>(
  command: Command,
  argv: readonly string[],
  action: (...args: Args) => Promise<number>,
): Promise<number> {
  let exitCode = 0;
  command.action(async (...args: Args) => {
    exitCode = await action(...args);
  });
  return (await runProgram(command, argv)) || exitCode;
}

/** Parses an option that takes a whole number between two bounds. */
export function wholeNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (!/^\d+$/.test(text) || value < min || value > max) {
      throw new InvalidArgumentError(`It must be a whole number from ${min} to ${max}.`);
    }
    return value;
  };
}

/** Parses an option that must not be empty. The text is empty when a script uses an unset variable (`--data-dir "$DIR"`). */
export function notEmpty(text: string): string {
  if (text === '') throw new InvalidArgumentError('It must not be empty.');
  return text;
}

/** Parses a repeatable option. */
export function collect(text: string, previous: string[]): string[] {
  return [...previous, text];
}

/** Parses a repeatable `KEY=VALUE` option. */
export function collectPairs(text: string, previous: Record<string, string>): Record<string, string> {
  const at = text.indexOf('=');
  if (at <= 0) throw new InvalidArgumentError('It must be KEY=VALUE.');
  return { ...previous, [text.slice(0, at).trim()]: text.slice(at + 1).trim() };
}

/** Parses `--output`. */
export function outputFormat(text: string): 'text' | 'json' {
  if (text !== 'text' && text !== 'json') throw new InvalidArgumentError('It must be text or json.');
  return text;
}
