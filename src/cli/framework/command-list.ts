/** The list of all commands, for those that complete or run other commands. */

import type { CommandContext } from './context.ts';
import type { CommandDeclaration } from './declaration.ts';
import type { Tool } from './tool.ts';

/** The exports of a `command.ts`: one of ottla's own commands, or one of Kafka's tools. */
export type CommandModule = { readonly command: CommandDeclaration } | { readonly tool: Tool };

interface NearestCommand {
  readonly line: string;
  /** The typed options that the command lacks, and that the line leaves out. */
  readonly droppedFlags: readonly string[];
}

export interface CommandList {
  /** By the full name of the command. */
  readonly loaders: ReadonlyMap<string, () => Promise<CommandModule>>;
  load(name: string): Promise<CommandDeclaration | Tool | undefined>;
  /** The full name for a name or an alias. */
  resolve(input: string): Promise<string | undefined>;
  /** The name after `ottla`. */
  shortName(name: string): string;
  /** True for one of Kafka's scripts. */
  isScriptName(name: string): boolean;
  /**
   * Searches all declarations for the command that was meant.
   * @param args the arguments after `ottla`
   * @param unknown the word or option among them that was rejected
   */
  nearest(args: readonly string[], unknown: string, io: CommandContext): Promise<NearestCommand | undefined>;
}
