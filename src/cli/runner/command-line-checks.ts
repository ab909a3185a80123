/** Checks a parsed command line before its action runs. Each check throws CommandError. */
import { safeLine } from '../../common/base/text/escape.ts';
import type { CommandContext } from '../framework/context.ts';
import { usageError } from '../framework/error.ts';
import { printLine } from '../framework/render.ts';
import { warn } from '../framework/warnings.ts';
import { NEEDS_NO_TARGET } from '../targeting/target-options.ts';
import type { CommandParser } from './parser.ts';
import {
  findStrayArg,
  findUnicodeMangledArg,
  isUnicodeMangledOption,
  looksLikeAddress,
  strayArgMessage,
} from './stray-args.ts';

/**
 * Commander uses the last of two addresses or files. Scripts written for earlier releases may rely on that, so they get
 * only a warning.
 */
function checkTargetOptions(command: CommandParser, hasGlobalOptions: boolean, io: CommandContext): void {
  if (hasGlobalOptions && !command.connects) throw usageError(NEEDS_NO_TARGET);
  const { repeatedOption, options } = io.target;
  if (repeatedOption === undefined) return;
  const message = `${repeatedOption} is given twice, with different values`;
  if (hasGlobalOptions || options?.profile !== undefined) throw usageError(message, 'Leave one out.');
  warn(io, `${message}; only the last one counts`);
}

/**
 * Rejects a stray argument before a command acts on a default broker or directory. With an explicit one, it only warns
 * at a terminal.
 */
function checkStrayArgs(command: CommandParser, argv: readonly string[], io: CommandContext): void {
  const { registeredArguments: declared, args } = command;
  const options = command.chain.slice(1).flatMap((owner) =>
    owner.options.map((option) => ({
      option,
      isGiven: owner.getOptionValueSource(option.attributeName()) === 'cli',
    })),
  );
  // `--` ends the options. Commander takes it for the value of the option before it; `--name=--` gives that value.
  const argBeforeSeparator = argv[argv.indexOf('--') - 1];
  const optionWithoutValue = options.find(
    ({ option }) =>
      option.required && argBeforeSeparator !== undefined && [option.long, option.short].includes(argBeforeSeparator),
  );
  if (optionWithoutValue !== undefined)
    throw usageError(`option '${optionWithoutValue.option.flags}' argument missing`);
  // A required argument is never stray, whatever it looks like. A group id may have a colon.
  const firstOptionalIndex = declared.findIndex(({ required, variadic }) => variadic || !required);
  const optionalArgs = firstOptionalIndex < 0 ? [] : args.slice(firstOptionalIndex);
  const runsProgram = declared.at(-1)?.name() === 'command';
  const ownArgs = argv.slice(0, argv.length - (runsProgram ? optionalArgs.slice(1).length : 0));
  const tokens = ownArgs.includes('--') ? ownArgs.slice(0, ownArgs.indexOf('--')) : ownArgs;
  // The value of a config may look like an address, as `follower.replication.throttled.replicas=0:1` does.
  const isConfig = (arg: string): boolean =>
    declared.at(-1)?.name() === 'config' && /^(?!bootstrap|brokers=|metadata\.broker)[\w.-]+=/.test(arg);
  const isStray = (arg: string): boolean =>
    isUnicodeMangledOption(arg) || (!runsProgram && !isConfig(arg) && looksLikeAddress(arg));
  const presentOptions = options.flatMap(({ option, isGiven }) => (isGiven ? option.name() : []));
  const strayArgProblem = findStrayArg({
    args: tokens,
    unconsumed: optionalArgs.filter((arg) => tokens.includes(arg) && isStray(arg)),
    absentOptions: options.map(({ option }) => option.name()).filter((name) => !presentOptions.includes(name)),
  });
  if (
    strayArgProblem !== undefined &&
    !presentOptions.includes('bootstrap-server') &&
    !presentOptions.includes('data-dir')
  )
    throw usageError(safeLine(strayArgMessage(strayArgProblem)));
  const warning = io.terminal.stderr ? (strayArgProblem ?? findUnicodeMangledArg(tokens)) : undefined;
  if (warning !== undefined) printLine(io, `ottla: ${warning}`, 'stderr');
}

/** Checks the options before a command's name. One that lacks its value could swallow `--bootstrap-server`. */
export function checkGlobalOptions(root: CommandParser, tokens: readonly string[], io: CommandContext): void {
  const takesValue = (arg: string): boolean =>
    root.options.some(({ required, long, short }) => required && [long, short].includes(arg));
  const optionWithoutValue = tokens.find((arg, index) => takesValue(arg) && tokens[index + 1]?.startsWith('-'));
  if (optionWithoutValue !== undefined) throw usageError(`${optionWithoutValue} lacks its value`);
  if (root.invalidValue !== undefined) throw root.invalidValue;
  if (io.target.repeatedOption !== undefined)
    throw usageError(`${io.target.repeatedOption} is given twice, with different values`);
}

/** @param argv the arguments after the name of the top-level command */
export function checkCommandLine(command: CommandParser, argv: readonly string[], io: CommandContext): void {
  const invalid = command.chain.find(({ invalidValue }) => invalidValue !== undefined)?.invalidValue;
  if (invalid !== undefined) throw invalid;
  if (command.outputFormat === 'json' && command.declaration?.json === undefined)
    throw usageError('this command has no JSON output');
  const globalOptions = Object.keys(command.chain[0]?.opts() ?? {});
  checkTargetOptions(
    command,
    globalOptions.some((name) => name !== 'output' && name !== 'json'),
    io,
  );
  if (command.declaration?.takesCommandLine !== true) checkStrayArgs(command, argv, io);
}
