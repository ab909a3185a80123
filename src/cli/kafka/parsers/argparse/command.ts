import { closestNames } from '../../../../common/base/text/closest.ts';
import type { CommandContext } from '../../../framework/context.ts';
import { CommandError } from '../../../framework/error.ts';
import { examplesText } from '../../../framework/examples.ts';
import type { ParsingTool, ToolDeclaration } from '../../../framework/tool.ts';
import {
  type ArgumentDeclaration,
  type ArgumentParser,
  OUTPUT_ARGUMENT,
  VISIBLE_OUTPUT_ARGUMENT,
} from '../../../framework/tool-options/argparse.ts';
import type { OptionToken } from '../../../framework/tool-options/tokens.ts';
import { ArgReader } from '../extension-options.ts';
import { exitCodeOf, type ToolAction } from '../jopt-tool.ts';
import { argparseHelp } from './help.ts';
import { ArgumentError, ArgumentScan, argumentErrorText, MISSING_SUBCOMMAND, type ParsedArguments } from './parser.ts';

/** A tool with an argparse4j command line. */
export interface ArgparseSpec extends ToolDeclaration {
  readonly parser: ArgumentParser;
  /** The exit code of `--help` when the output is a pipe. Some of Kafka's tools end with 1. */
  readonly helpExitCode: 0 | 1;
  /** True when a command line without arguments prints the help and ends with 0. */
  readonly helpWithoutArguments?: true;
  /** Formats the message of an invalid command line; by default argparse4j's text is printed. */
  readonly errorText?: (message: string) => string;
  /** The terminal message for an invalid command line; undefined uses the default. */
  readonly reasonFor?: (error: ArgumentError) => string | undefined;
  /** Printed when `-v` or `--version` is the first argument. */
  readonly version?: string;
}

function withOutputOption(parser: ArgumentParser, output: ArgumentDeclaration): ArgumentParser {
  const subcommands = parser.subcommands?.map((command) => ({ ...command, arguments: [...command.arguments, output] }));
  const root = { ...parser, arguments: [...parser.arguments, output] };
  return subcommands === undefined ? root : { ...root, subcommands };
}

function printHelp(
  spec: ArgparseSpec,
  subcommandName: string | undefined,
  exitCode: number,
  io: CommandContext,
): number {
  const isTerminal = io.terminal.stdout;
  const parser = isTerminal
    ? { ...withOutputOption(spec.parser, VISIBLE_OUTPUT_ARGUMENT), subcommandsMetavar: 'COMMAND' }
    : spec.parser;
  const subcommand = parser.subcommands?.find(({ name }) => name === subcommandName);
  const text = argparseHelp(parser, subcommand);
  io.stdout.write(isTerminal ? `${examplesText(spec.examples, io.calledAs, io)}\n${text}` : text);
  return isTerminal ? 0 : exitCode;
}

/** The default terminal message for an invalid command line. */
function defaultReason(parser: ArgumentParser, error: ArgumentError): string {
  const { message, subcommand, candidates, unknownFlag } = error;
  if (subcommand !== undefined && parser.arguments.some(({ flags }) => flags.includes(unknownFlag ?? '')))
    return `${unknownFlag} must come before ${subcommand.name}, and only once`;
  const commands = subcommand === undefined ? (parser.subcommands ?? []).map(({ name }) => name) : [];
  if (message === MISSING_SUBCOMMAND) return `a command is missing: ${commands.join(', ')}`;
  const word = unknownFlag?.replace(/^-+/, '') ?? '';
  const [command] = commands.includes(word)
    ? [word]
    : word.length > 1 && candidates.length === 0
      ? closestNames(word, commands)
      : [];
  if (command !== undefined) return `${message}. Did you mean the command ${command}?`;
  return candidates.length === 0 ? message : `${message}. Did you mean ${candidates.join(' or ')}?`;
}

/** The error for an invalid command line. Scripts get `text`, or argparse4j's text when it is missing. */
export function argumentFailure(
  parser: ArgumentParser,
  error: ArgumentError,
  text?: string,
  message?: string,
): CommandError {
  const kafka = {
    stderr: text ?? argumentErrorText(parser, error),
    reason: text ?? error.message.replace(/\s+/g, ' '),
  };
  return new CommandError('USAGE_ERROR', message ?? defaultReason(parser, error), { kafka });
}

const TARGET_OPTIONS = ['bootstrap-server', 'bootstrap-controller', 'command-config'];

export function argparseTool(spec: ArgparseSpec, action: ToolAction<ParsedArguments>): ParsingTool {
  const parse: ParsingTool['parse'] = (argv, extensions, outerIo) => {
    const parser = withOutputOption(spec.parser, OUTPUT_ARGUMENT);
    const reader = new ArgReader(argv, extensions);
    const scan = new ArgumentScan(parser, reader, outerIo.terminal.stdout || outerIo.calledAs.startsWith('ottla'));
    const parsedOptions = [...scan.values.explicit].flatMap(([name, values]) =>
      values.length === 0 ? [{ name }] : values.map((value) => ({ name, value })),
    );
    const version = /^(?:-v|--version)$/.test(reader.args[0] ?? '') ? spec.version : undefined;
    const run = async (injectedOptions: readonly OptionToken[], io: CommandContext): Promise<number> => {
      if (reader.args.length + injectedOptions.length === 0 && spec.helpWithoutArguments === true)
        return printHelp(spec, undefined, 0, io);
      if (version !== undefined) {
        io.stdout.write(`${version}\n`);
        return 0;
      }
      let parsed: ParsedArguments;
      try {
        parsed = scan.finish([...reader.options.filter(({ name }) => name === 'output'), ...injectedOptions]);
      } catch (error) {
        if (!(error instanceof ArgumentError)) throw error;
        throw argumentFailure(parser, error, spec.errorText?.(error.message), spec.reasonFor?.(error));
      }
      return parsed.help
        ? printHelp(spec, parsed.subcommand, spec.helpExitCode, io)
        : exitCodeOf(await action(parsed, io));
    };
    const [isInvalid, isHelpOrVersion] = [scan.error !== undefined, scan.values.help || version !== undefined];
    return {
      ...reader,
      options: [...parsedOptions, ...reader.options],
      knownOptions: TARGET_OPTIONS,
      isInvalid,
      isHelpOrVersion,
      run,
    };
  };
  return { ...spec, parse };
}
