/** The declaration of one of ottla's own commands. Parsing, help, completion, suggestions and the reference all come from it. */

import type { Command, Option } from 'commander';
import type { Message } from '../../common/base/text/hint.ts';
import type { CommandContext, JsonOutputStyle } from './context.ts';
import type { Examples } from './examples.ts';
import type { CommandResult } from './render.ts';

export interface CommandDeclaration<Options = never, Json = unknown> {
  readonly name: string;
  readonly aliases?: readonly string[];
  /** One line in the imperative, without a full stop. */
  readonly summary: string;
  /** More text for the end of the help. */
  readonly description?: string;
  /** The descriptions of the arguments, by their usage, such as `[topic...]`. */
  readonly arguments?: Readonly<Record<string, string>>;
  /** The most common options come first. The names of values select their completion (`completion/values.ts`). */
  readonly options?: (io: CommandContext) => readonly (Option | readonly Option[])[];
  readonly examples: Examples;
  /** Adds the options that choose a cluster, also to the subcommands. They arrive in `io.target`. */
  readonly connects?: true;
  /**
   * The command modifies data: it prints its target cluster if that is implicit, and its JSON errors have an `outcome`.
   */
  readonly writes?: true;
  /**
   * The command deletes data, unless it has `--dry-run`. If ottla picked the cluster, it confirms that choice. Requires
   * `writes`.
   */
  readonly isDestructive?: true | ((args: readonly string[], options: never) => boolean);
  /** Adds `--watch`, which repeats the action every second. */
  readonly watch?: true | 'hidden';
  /** Adds `--output` and `--json`. */
  readonly json?: JsonOutputStyle;
  /** The meanings of exit codes, where they differ from 0 for success and 1 for failure. */
  readonly exitCodes?: Readonly<Record<number, string>>;
  /** Further words with which users guess this command, separated by spaces. They lead to a suggestion, and run nothing. */
  readonly keywords?: string;
  /** The explanations for unknown options and subcommands that no example answers. A key may have several words. */
  readonly hints?: Readonly<Record<string, Message>>;
  readonly hidden?: true;
  /** The arguments are free-form, so they are not checked for stray arguments. */
  readonly takesCommandLine?: true;
  /**
   * Each export of these modules is a subcommand. The help lists a module's exports alphabetically; for another order,
   * return them in an object.
   */
  readonly subcommands?: readonly (() => Promise<Readonly<Record<string, CommandDeclaration>>>)[];
  /** The Kafka tools that take over a command line with one of these options. */
  readonly kafkaTools?: Readonly<Record<string, readonly string[]>>;
  /**
   * Translates a command line with such an option to this command's syntax; undefined delegates it to the Kafka tool.
   */
  readonly translateKafkaArgs?: (argv: readonly string[]) => readonly string[] | undefined;
  /** Sets other features of commander, such as `passThroughOptions`. */
  readonly configure?: (command: Command) => unknown;
  /** Throws CommandError, or an error of a lower layer. `options` includes those before the subcommand. */
  run?(args: readonly string[], options: Options, io: CommandContext): Promise<CommandResult<Json> | undefined>;
}

/** Infers the types of a declaration from its action. */
export function defineCommand<Options = object, Json = never>(
  declaration: CommandDeclaration<Options, Json>,
): CommandDeclaration<Options, Json> {
  return declaration;
}
