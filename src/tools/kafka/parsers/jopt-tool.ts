/** The tools whose command line follows jopt-simple. */

import { type CommandContext, ioWith } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { KAFKA_VERSION } from '../java/kafka-version.ts';
import { withTodaysClass } from '../old-spellings/translate.ts';
import { terse } from '../runner/failures.ts';
import { MissingOption } from '../runner/missing-option.ts';
import type { ParsingTool, ToolDeclaration } from '../runner/tool.ts';
import { CommandLine } from './command-line.ts';
import { JoptError } from './jopt-error.ts';
import { type OptionToken, scanOptions, type TokenizedLine } from './jopt-tokens.ts';
import { joptUsage } from './jopt-usage.ts';
import { withRestoredLists } from './list-options.ts';
import { type OptionDeclarations, text } from './option-types.ts';
import { checkOptions } from './options.ts';

export interface CommandLineSpec<D extends OptionDeclarations> extends ToolDeclaration {
  readonly options: D;
  /** Returns the options for one run, when a default is random. */
  readonly optionsFor?: (io: CommandContext) => D;
  /** Kafka's description above the usage table. */
  readonly helpSentence: string;
  /** The message for a command line without arguments; by default {@link helpMessage}. */
  readonly noArgumentsSentence?: string;
  /** True when a command line without arguments is checked like any other instead of printing the help. */
  readonly runsWithoutArguments?: true;
  /** The format in which Kafka's tool prints an error of its parser. */
  readonly parserErrors: 'message and trace' | 'message and usage' | 'message' | 'uncaught' | 'error occurred';
  /** The text after the name in the usage line at a terminal; by default `[options]`. */
  readonly usage?: string;
  /**
   * Actions that change data and ignore unrelated options, each with the options that it uses. There is no prompt for
   * such an action when other options are present.
   */
  readonly promptedActions?: Readonly<Record<string, readonly string[]>>;
  /** Converts another syntax of the tool to options. Throws CommandError. */
  readonly respell?: (line: TokenizedLine, io: CommandContext) => TokenizedLine | undefined;
  /** Runs before the parser's errors and the help, as in Kafka's tool. */
  readonly beforeChecks?: (words: readonly string[], io: CommandContext) => void;
}

type Spec = CommandLineSpec<OptionDeclarations>;
export type Action<Line> = (line: Line, io: CommandContext) => Promise<number> | Promise<void>;

/** An action that returns nothing has succeeded. */
export const exitCodeOf = (result: unknown): number => (typeof result === 'number' ? result : 0);

/** The option that ottla adds to every tool. */
export const OUTPUT_OPTION = { output: text('', '') };

function parserFailure({ parserErrors, options }: Spec, { className, message, reason }: JoptError): CommandError {
  const first = `${className}: ${message}`;
  const stderr = {
    'message and trace': () => `${message}\n${first}\n\n`,
    'message and usage': () => `${message}\n${joptUsage(options)}`,
    message: () => `${message}\n`,
    uncaught: () => `Exception in thread "main" ${first}\n`,
    'error occurred': () => `Error occurred: ${message}\n`,
  }[parserErrors]();
  const kafka = { stderr, reason: parserErrors === 'uncaught' ? first : message };
  return new CommandError('USAGE_ERROR', reason ?? message, { kafka });
}

/** Prints ottla's help at a terminal; otherwise Kafka's `message` and usage table. Resolves to the exit code. */
export async function printHelp(spec: Spec, sentence: string, io: CommandContext): Promise<number> {
  // Only stderr is checked, so that a search also gets this help: kafka-topics --help | grep partitions
  if (io.terminal.stderr) io.stdout.write((await import('./terminal-help.ts')).terminalHelp(spec, io));
  else io.stderr.write(`${sentence}\n${joptUsage(spec.options)}`);
  return io.terminal.stderr ? 0 : 1;
}

/** Handles `--help`, `--version` and an empty command line. Resolves to the exit code; undefined for anything else. */
async function answer(
  spec: Spec,
  line: CommandLine<OptionDeclarations>,
  io: CommandContext,
): Promise<number | undefined> {
  if (line.words.length + line.options.length === 0 && spec.runsWithoutArguments !== true) {
    if (!io.terminal.stdout || !io.terminal.stderr)
      return printHelp(spec, spec.noArgumentsSentence ?? spec.helpSentence, io);
    io.stdout.write(
      `${(await import('./terminal-help.ts')).shortHelp(spec, io)}${io.calledAs} --help lists every option.\n`,
    );
    return 0;
  }
  if (line.has('help')) return printHelp(spec, spec.helpSentence, io);
  if (line.has('version')) {
    io.stdout.write(`${KAFKA_VERSION}\n`);
    return 0;
  }
  const output = line.valueOf('output') ?? 'text';
  if (output === 'text' || output === 'json') return undefined;
  throw terse(`--output must be text or json, received ${JSON.stringify(output)}`, 'USAGE_ERROR');
}

/** The options that every action uses. */
const COMMON_OPTIONS = ['bootstrap-server', 'command-config', 'timeout', 'verbose', 'output'];

/**
 * The actions that would ignore part of the command line. A prompt that led to one of them would run an unintended
 * operation.
 */
function unfitActions(
  { promptedActions = {} }: Spec,
  options: readonly OptionToken[],
  leftOver: readonly string[],
): string[] {
  return Object.entries(promptedActions).flatMap(([action, own]) => {
    const used = [action, ...own, ...COMMON_OPTIONS];
    return leftOver.length === 0 && options.every(({ name }) => used.includes(name)) ? [] : action;
  });
}

async function runPrompting<D extends OptionDeclarations>(
  action: Action<CommandLine<D>>,
  line: CommandLine<D>,
  unfit: readonly string[],
  outer: CommandContext,
): Promise<number> {
  const io = line.count(...unfit) > 0 ? ioWith(outer, { terminal: { ...outer.terminal, stdin: false } }) : outer;
  try {
    return exitCodeOf(await action(line, io));
  } catch (error) {
    if (!(error instanceof MissingOption && io.terminal.stdin && io.terminal.stdout && line.output === 'text'))
      throw error;
    await Promise.all([io.stdout.drained(), io.stderr.drained()]);
    const { askForOption } = await import('../runner/questions.ts');
    return runPrompting(action, line.with(await askForOption(error, unfit, io)), unfit, io);
  }
}

export function joptTool<D extends OptionDeclarations>(
  declared: CommandLineSpec<D>,
  action: Action<CommandLine<D>>,
): ParsingTool {
  const parse: ParsingTool['parse'] = (argv, added, outer) => {
    const spec = { ...declared, options: declared.optionsFor?.(outer) ?? declared.options };
    const known = { ...OUTPUT_OPTION, ...spec.options };
    let scanned = scanOptions(known, argv, added);
    let error: unknown;
    try {
      scanned = spec.respell?.(scanned, outer) ?? scanned;
      error = scanned.error;
    } catch (thrown) {
      error = thrown;
    }
    const run = async (filledIn: readonly OptionToken[], io: CommandContext): Promise<number> => {
      const words = [...filledIn.flatMap(({ name, value = '' }) => [`--${name}`, value]), ...scanned.words];
      const options = withRestoredLists(spec.name, scanned.options.map(withTodaysClass), io);
      const line = new CommandLine(spec.options, [...filledIn, ...options], words);
      spec.beforeChecks?.(words, io);
      try {
        if (error !== undefined) throw error;
        checkOptions(line);
      } catch (thrown) {
        throw thrown instanceof JoptError ? parserFailure(spec, thrown) : thrown;
      }
      return (
        (await answer(spec, line, io)) ??
        runPrompting(action, line, unfitActions(spec, line.options, scanned.leftOver), io)
      );
    };
    const needsNoAction = scanned.options.some(({ name }) => name === 'help' || name === 'version');
    return { ...scanned, knownOptions: Object.keys(known), isInvalid: error !== undefined, needsNoAction, run };
  };
  return { ...declared, parse };
}
