/** The declaration of one of Kafka's tools, and the state of its run. */

import type { Properties } from '../../common/configs/properties.ts';
import type { CommandContext, ToolOutput } from './context.ts';
import type { CommandError } from './error.ts';
import type { Examples } from './examples.ts';
import type { ClientUse, TargetOptions } from './target-state.ts';
import type { ArgumentParser } from './tool-options/argparse.ts';
import type { OptionDeclarations } from './tool-options/jopt.ts';
import type { ExtensionOptions, OptionToken, ScannedCommandLine } from './tool-options/tokens.ts';

/** How a tool connects. Options are named without their dashes. */
export interface ConnectionSpec {
  /** The option for the address; by default `bootstrap-server`. */
  readonly address?: string;
  /** The deprecated name of `--command-config`. */
  readonly deprecatedConfigOption?: string;
  /** The deprecated name of `--command-property`. */
  readonly deprecatedPropertyOption?: string;
  /** The kinds of clients; by default an admin client. */
  readonly clientKinds?: readonly ClientUse[];
  /** True when the settings of a schema registry have an effect. */
  readonly readsSchemas?: true;
  /** The options and subcommands that change data; true when every run does. */
  readonly writes?: true | readonly string[];
  /** Those of them that delete data. */
  readonly deletesData?: true | readonly string[];
  /** The options and subcommands that need no broker. */
  readonly offline?: readonly string[];
  /** True when Kafka's tool connects to localhost:9092 by default. */
  readonly hasDefaultAddress?: true;
  /** Returns the address that Kafka's tool takes from its settings. */
  readonly addressInSettings?: (options: TargetOptions, io: CommandContext) => string | undefined;
  /**
   * True when `--zookeeper` on this command line should connect to the controller, so that it works before the first
   * broker starts.
   */
  readonly prefersController?: (options: readonly OptionToken[]) => boolean;
  /**
   * The name of an API that this tool needs and that is optional for others. Its authorization failure gets a hint at a
   * terminal.
   */
  readonly requiredApi?: string;
}

export interface ToolDeclaration {
  /** Kafka's name without `.sh`, such as `kafka-topics`. */
  readonly name: string;
  /** Its line in `ottla help --all`. */
  readonly summary: string;
  /** Further words with which users guess this tool, separated by spaces. */
  readonly keywords?: string;
  /** Each example has only the arguments after the tool's name. */
  readonly examples: Examples;
  /** The options of a tool that uses jopt-simple. */
  readonly options?: OptionDeclarations;
  /** The parser of a tool that uses argparse4j. */
  readonly parser?: ArgumentParser;
  readonly connects?: ConnectionSpec;
  /** True for a script that takes a target before its name, as in `ottla -b host:9092 zookeeper-shell`. */
  readonly takesTarget?: true;
  /** True when `--output json` gives one document. Other tools print records or a report line by line. */
  readonly supportsJsonOutput?: true | undefined;
  /** True when the tool prompts for missing arguments instead of printing its help. */
  readonly promptsWithoutArguments?: (io: CommandContext) => boolean;
  /** Maps an error to the output of Kafka's tool; by default that of an uncaught exception. */
  readonly mapError?: (error: unknown) => CommandError;
}

/** A command line after the tool's parser has read it. */
export interface ToolCommandLine extends ScannedCommandLine {
  /** The option names against which stray arguments are checked. */
  readonly knownOptions: readonly string[];
  /** True when the parser has found an error, which {@link run} throws. */
  readonly isInvalid: boolean;
  /** True for `--help` and `--version`. */
  readonly isHelpOrVersion: boolean;
  /**
   * Finishes the parser's checks and runs the tool. `injectedOptions` has the resolved address and the translated
   * legacy options.
   */
  run(injectedOptions: readonly OptionToken[], io: CommandContext): Promise<number>;
}

/** One of Kafka's shell scripts, which parse their own arguments. */
interface Script extends ToolDeclaration {
  /** Resolves to the exit code. Throws CommandError. */
  run(argv: readonly string[], io: CommandContext): Promise<number>;
}

/** The result of `joptTool` or `argparseTool`. */
export interface ParsingTool extends ToolDeclaration {
  parse(argv: readonly string[], extensions: ExtensionOptions, io: CommandContext): ToolCommandLine;
}

export type Tool = Script | ParsingTool;

/** The state of one run of a Kafka tool. */
export interface ToolRun {
  readonly connects: ConnectionSpec | undefined;
  /** True for `ottla topics`, false for `kafka-topics`. With ottla's syntax the address is optional, even in scripts. */
  hasOttlaSyntax: boolean;
  /** Returns the client settings of the target. Throws TextError for a file that cannot be read. */
  settings?: () => Properties;
  readonly legacyUsages: LegacyUsages;
  /** Throws TargetError when the option that a prompt adds is not allowed on the target. */
  checkPromptedOption?: (option: string) => void | Promise<void>;
  /** Warns about the user's settings that the tool has replaced. */
  checkSettings?: (effective: ReadonlyMap<string, string>) => void;
  /** The real stdout with `--output json`, when the tool's other output goes to stderr. */
  json?: { readonly output: ToolOutput; isPrinted: boolean };
  /** The first error that was printed. */
  failure?: CommandError;
  /** The error of a read-only profile. A tool would misreport it, so it replaces all later output. */
  readOnlyError?: CommandError;
}

/** The legacy options, classes and scripts of one command line, each with a description of what is done instead. */
export type LegacyUsages = Map<string, string>;
