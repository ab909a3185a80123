/** The tools whose command line follows jopt-simple. */

import { hintText } from '../../../common/base/text/hint.ts';
import { type CommandContext, ioWith } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { messageText } from '../../framework/render.ts';
import type { ParsingTool, ToolDeclaration } from '../../framework/tool.ts';
import { type OptionDeclarations, text } from '../../framework/tool-options/jopt.ts';
import type { OptionToken } from '../../framework/tool-options/tokens.ts';
import { KAFKA_VERSION } from '../../java/kafka-version.ts';
import { withCurrentClassName } from '../legacy-options/translate.ts';
import { terseError } from '../output/failures.ts';
import { CommandLine } from './command-line.ts';
import { JoptError } from './jopt-error.ts';
import { scanOptions, type TokenizedCommandLine } from './jopt-tokens.ts';
import { joptUsage } from './jopt-usage.ts';
import { restoreListCommas } from './list-options.ts';
import { MissingOptionError } from './missing-option.ts';
import { checkOptions } from './options.ts';

export interface CommandLineSpec<D extends OptionDeclarations> extends ToolDeclaration {
  readonly options: D;
  /** Returns the options for one run, when a default is random. */
  readonly optionsFor?: (io: CommandContext) => D;
  /** Kafka's description above the usage table. */
  readonly helpMessage: string;
  /** The message for a command line without arguments; by default {@link helpMessage}. */
  readonly noArgumentsMessage?: string;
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
  readonly rewriteArgs?: (line: TokenizedCommandLine, io: CommandContext) => TokenizedCommandLine | undefined;
  /** Runs before the parser's errors and the help, as in Kafka's tool. */
  readonly beforeChecks?: (args: readonly string[], io: CommandContext) => void;
}

type Spec = CommandLineSpec<OptionDeclarations>;
export type ToolAction<Line> = (line: Line, io: CommandContext) => Promise<number> | Promise<void>;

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
export async function printHelp(spec: Spec, message: string, io: CommandContext): Promise<number> {
  // Only stderr is checked, so that a search also gets this help: kafka-topics --help | grep partitions
  if (io.terminal.stderr) io.stdout.write((await import('./terminal-help.ts')).terminalHelp(spec, io));
  else io.stderr.write(`${message}\n${joptUsage(spec.options)}`);
  return io.terminal.stderr ? 0 : 1;
}

/** Handles `--help`, `--version` and an empty command line. Resolves to the exit code; undefined for anything else. */
async function maybePrintHelpOrVersion(
  spec: Spec,
  line: CommandLine<OptionDeclarations>,
  io: CommandContext,
): Promise<number | undefined> {
  if (line.args.length + line.options.length === 0 && spec.runsWithoutArguments !== true) {
    if (!io.terminal.stdout || !io.terminal.stderr)
      return printHelp(spec, spec.noArgumentsMessage ?? spec.helpMessage, io);
    io.stdout.write(
      `${(await import('./terminal-help.ts')).shortHelp(spec, io)}${messageText(io, hintText`For every option, run: [[${io.calledAs} --help]]\n`)}`,
    );
    return 0;
  }
  if (line.has('help')) return printHelp(spec, spec.helpMessage, io);
  if (line.has('version')) {
    io.stdout.write(`${KAFKA_VERSION}\n`);
    return 0;
  }
  const output = line.valueOf('output') ?? 'text';
  if (output === 'text' || output === 'json') return undefined;
  throw terseError(`--output must be text or json, received ${JSON.stringify(output)}`, 'USAGE_ERROR');
}

/** The options that every action uses. */
const COMMON_OPTIONS = ['bootstrap-server', 'command-config', 'timeout', 'verbose', 'output'];

/**
 * The actions that would ignore part of the command line. A prompt that led to one of them would run an unintended
 * operation.
 */
function incompatibleActions(
  { promptedActions = {} }: Spec,
  options: readonly OptionToken[],
  unconsumed: readonly string[],
): string[] {
  return Object.entries(promptedActions).flatMap(([action, actionOptions]) => {
    const used = [action, ...actionOptions, ...COMMON_OPTIONS];
    return unconsumed.length === 0 && options.every(({ name }) => used.includes(name)) ? [] : action;
  });
}

async function runWithPrompts<D extends OptionDeclarations>(
  action: ToolAction<CommandLine<D>>,
  line: CommandLine<D>,
  excludedActions: readonly string[],
  outerIo: CommandContext,
): Promise<number> {
  const io =
    line.count(...excludedActions) > 0 ? ioWith(outerIo, { terminal: { ...outerIo.terminal, stdin: false } }) : outerIo;
  try {
    return exitCodeOf(await action(line, io));
  } catch (error) {
    if (!(error instanceof MissingOptionError && io.terminal.stdin && io.terminal.stdout && line.output === 'text'))
      throw error;
    await Promise.all([io.stdout.drained(), io.stderr.drained()]);
    const { promptForOption } = await import('./prompts.ts');
    return runWithPrompts(action, line.with(await promptForOption(error, excludedActions, io)), excludedActions, io);
  }
}

export function joptTool<D extends OptionDeclarations>(
  baseSpec: CommandLineSpec<D>,
  action: ToolAction<CommandLine<D>>,
): ParsingTool {
  const parse: ParsingTool['parse'] = (argv, extensions, outerIo) => {
    const spec = { ...baseSpec, options: baseSpec.optionsFor?.(outerIo) ?? baseSpec.options };
    const declarations = { ...OUTPUT_OPTION, ...spec.options };
    let scanned = scanOptions(declarations, argv, extensions);
    let error: unknown;
    try {
      scanned = spec.rewriteArgs?.(scanned, outerIo) ?? scanned;
      error = scanned.error;
    } catch (thrown) {
      error = thrown;
    }
    const run = async (injectedOptions: readonly OptionToken[], io: CommandContext): Promise<number> => {
      const args = [...injectedOptions.flatMap(({ name, value = '' }) => [`--${name}`, value]), ...scanned.args];
      const options = restoreListCommas(spec.name, scanned.options.map(withCurrentClassName), io);
      const line = new CommandLine(spec.options, [...injectedOptions, ...options], args);
      spec.beforeChecks?.(args, io);
      try {
        if (error !== undefined) throw error;
        checkOptions(line);
      } catch (thrown) {
        throw thrown instanceof JoptError ? parserFailure(spec, thrown) : thrown;
      }
      return (
        (await maybePrintHelpOrVersion(spec, line, io)) ??
        runWithPrompts(action, line, incompatibleActions(spec, line.options, scanned.unconsumed), io)
      );
    };
    const isHelpOrVersion = scanned.options.some(({ name }) => name === 'help' || name === 'version');
    return {
      ...scanned,
      knownOptions: Object.keys(declarations),
      isInvalid: error !== undefined,
      isHelpOrVersion,
      run,
    };
  };
  return { ...baseSpec, parse };
}
