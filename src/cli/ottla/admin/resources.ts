/** The parts that `ottla acls`, `users`, `configs` and `brokers` share. */

import type { Command } from 'commander';
import {
  type ItemReport,
  type ItemResult,
  itemReport,
  resultWithPermissionHint,
} from '../../../admin/operations/outcome.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { CommandDeclaration } from '../../framework/declaration.ts';
import { hintFor, unknownCommand } from '../../runner/suggestions.ts';
import { argsWithout } from '../../runner/typed-args.ts';
import { type AdminOptions, exposeSubcommands } from './options.ts';

/** For a command that lists without a subcommand. Its action passes its arguments to {@link rejectSubcommand}. */
export function allowUnknownSubcommand(command: Command): void {
  exposeSubcommands(command.allowExcessArguments());
}

export function rejectSubcommand(
  arg: string | undefined,
  options: AdminOptions,
  io: CommandContext,
  hints?: CommandDeclaration['hints'],
): void {
  if (arg === undefined) return;
  const args = argsWithout(io, arg);
  throw unknownCommand(arg, io.name, options.subcommands ?? [], args, hintFor(hints, arg, args));
}

/** The strings used to report the outcome of a change. */
export interface ChangeLabels {
  /** Completes "the user was ...", such as `deleted`. */
  readonly pastTense: string;
  /** The permission that the change needs. */
  readonly permission: string;
  /** The command that shows whether the change is made. */
  readonly showCommand: string;
}

/** @param item such as `user bob` */
export function createItemReport(labels: ChangeLabels, name: string, item: string, result: ItemResult): ItemReport {
  return itemReport(
    name,
    item,
    labels.pastTense,
    resultWithPermissionHint(result, labels.permission),
    () => labels.showCommand,
  );
}
