/** The tools whose command line follows jopt-simple. */

import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { hasLocalBroker, LOCAL_BROKER } from '../../instances/local-broker.ts';
import { KAFKA_VERSION } from '../java/kafka-version.ts';
import { logText } from '../java/log-line.ts';
import { terse } from '../runner/failures.ts';
import { MissingOption } from '../runner/missing-option.ts';
import type { ParsingTool, ToolDeclaration } from '../runner/tool.ts';
import { CommandLine } from './command-line.ts';
import { JoptError, unrecognizedOption } from './jopt-error.ts';
import { type OptionToken, scanOptions, type TokenizedLine } from './jopt-tokens.ts';
import { joptUsage } from './jopt-usage.ts';
import { type OptionDeclarations, text } from './option-types.ts';
import { checkOptions } from './options.ts';

export interface CommandLineSpec<D extends OptionDeclarations> extends ToolDeclaration {
  readonly options: D;
  /** Returns the options for one run, when a default is random. */
  readonly optionsFor?: (io: CommandContext) => D;
  /** Kafka's sentence above the usage table. */
  readonly helpSentence: string;
  /** The sentence for a command line without arguments; by default the same as {@link helpSentence}. */
  readonly noArgumentsSentence?: string;
  /** True when a command line without arguments is checked like any other instead of printing the help. */
  readonly runsWithoutArguments?: true;
  /** The format in which Kafka's tool prints an error of its parser. */
  readonly parserErrors: 'message and trace' | 'message and usage' | 'message' | 'uncaught' | 'error occurred';
  /** The text after the name in the usage line at a terminal; by default `[options]`. */
  readonly usage?: string;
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

function parserFailure(
  { parserErrors, options }: Spec,
  { className, message, reason }: JoptError,
  logLines = '',
): CommandError {
  const first = `${className}: ${message}`;
  const stderr = {
    'message and trace': () => `${message}\n${first}\n\n`,
    'message and usage': () => `${message}\n${joptUsage(options)}`,
    message: () => `${message}\n`,
    uncaught: () => `Exception in thread "main" ${first}\n`,
    'error occurred': () => `Error occurred: ${message}\n`,
  }[parserErrors]();
  const kafka = { stderr: stderr + logLines, reason: parserErrors === 'uncaught' ? first : message };
  return new CommandError('USAGE_ERROR', reason ?? message, { kafka });
}

/** `--zookeeper` is ignored beside an address. Alone it means the brokers of a local controller, or else the local broker, if one runs. */
async function withoutZookeeper<D extends OptionDeclarations>(spec: Spec, line: CommandLine<D>, io: CommandContext) {
  const isIgnored = line.has('bootstrap-server');
  const brokers = io.tool?.zooKeeperBrokers;
  if (!isIgnored && brokers === undefined && !(await hasLocalBroker())) {
    const { message, reason } = unrecognizedOption('zookeeper', Object.keys(line.declarations));
    const cause = `no broker runs at ${LOCAL_BROKER}`;
    const warning = `--zookeeper means the local broker, but ${cause}. Start it, or use --bootstrap-server.`;
    const error = new JoptError('UnrecognizedOptionException', message, `${cause}, and ${reason}`);
    throw parserFailure(spec, error, logText(io, 'WARN', warning, 'ottla'));
  }
  const effect = isIgnored ? 'it is ignored' : `using the local broker ${brokers ?? LOCAL_BROKER} instead`;
  io.stderr.write(
    `WARNING: --zookeeper is not an option any more: Kafka runs without ZooKeeper since 4.0; ${effect}. Give the address of a broker with --bootstrap-server.\n`,
  );
  return isIgnored ? line : line.with(['--bootstrap-server', brokers ?? LOCAL_BROKER]);
}

/** Prints ottla's help at a terminal; otherwise Kafka's `sentence` and usage table. Resolves to the exit code. */
export async function printHelp(spec: Spec, sentence: string, io: CommandContext): Promise<number> {
  // Only stderr is checked, so that a search also gets this help: kafka-topics --help | grep partitions
  if (io.terminal.stderr) io.stdout.write((await import('./terminal-help.ts')).terminalHelp(spec, io));
  else io.stderr.write(`${sentence}\n${joptUsage(spec.options)}`);
  return io.terminal.stderr ? 0 : 1;
}

/** Answers `--help`, `--version` and an empty line. Resolves to the exit code; undefined for any other line. */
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

async function runPrompting<D extends OptionDeclarations>(
  action: Action<CommandLine<D>>,
  line: CommandLine<D>,
  io: CommandContext,
): Promise<number> {
  try {
    return exitCodeOf(await action(line, io));
  } catch (error) {
    if (!(error instanceof MissingOption && io.terminal.stdin && io.terminal.stdout && line.output === 'text'))
      throw error;
    await Promise.all([io.stdout.drained(), io.stderr.drained()]);
    const { askForOption } = await import('../runner/questions.ts');
    return runPrompting(action, line.with(await askForOption(error, io)), io);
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
      let line = new CommandLine(spec.options, [...filledIn, ...scanned.options], words);
      spec.beforeChecks?.(words, io);
      try {
        if (scanned.added.some(({ name }) => name === 'zookeeper')) line = await withoutZookeeper(spec, line, io);
        if (error !== undefined) throw error;
        checkOptions(line);
      } catch (thrown) {
        throw thrown instanceof JoptError ? parserFailure(spec, thrown) : thrown;
      }
      return (await answer(spec, line, io)) ?? runPrompting(action, line, io);
    };
    const needsNoAction = scanned.options.some(({ name }) => name === 'help' || name === 'version');
    return { ...scanned, knownOptions: Object.keys(known), isInvalid: error !== undefined, needsNoAction, run };
  };
  return { ...declared, parse };
}
