/** The parts that `ottla acls`, `users`, `configs` and `brokers` share. */
import type { Command } from 'commander';
import { type Ending, endingWithPermission, type Report, reportOnItem } from '../../../operations/outcome.ts';
import type { CommandContext } from '../../framework/context.ts';
import { unknownCommand } from '../../framework/suggestions.ts';
import { type AdminOptions, exposeSubcommands } from './options.ts';

/** For a command that lists without a subcommand. Its action passes its arguments to {@link rejectSubcommand}. */
export function takeUnknownSubcommand(command: Command): void {
  exposeSubcommands(command.allowExcessArguments());
}

export function rejectSubcommand(
  word: string | undefined,
  options: AdminOptions,
  io: CommandContext,
  hint?: string,
): void {
  if (word !== undefined) throw unknownCommand(word, io.name, options.subcommands ?? [], hint);
}

/** The texts for reporting the outcome of a change. */
export interface ChangeWords {
  /** Completes "the user was ...", such as `deleted`. */
  readonly participle: string;
  /** The permission that the change needs. */
  readonly permission: string;
  /** The command that shows whether the change is made. */
  readonly showCommand: string;
}

/** @param item such as `user bob` */
export function reportWith(words: ChangeWords, name: string, item: string, ending: Ending): Report {
  return reportOnItem(
    name,
    item,
    words.participle,
    endingWithPermission(ending, words.permission),
    () => words.showCommand,
  );
}
