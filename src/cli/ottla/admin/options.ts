/** The options and hints that `ottla topics` and `ottla groups` share. */

import type { Command, Option } from 'commander';
import type { Message } from '../../../common/base/text/hint.ts';
import { type CommandError, usageError } from '../../framework/error.ts';
import { option, storedAs } from '../../framework/options/option.ts';
import { collect, notEmpty } from '../../framework/options/values.ts';

export interface AdminOptions {
  /** The topics or groups of {@link nameOption}. */
  readonly names?: readonly string[];
  readonly exact?: true;
  readonly internal?: true;
  readonly ifExists?: true;
  readonly yes?: true;
  readonly dryRun?: true;
  /** The error for an {@link unsupportedOption}. */
  readonly unsupported?: CommandError;
  /** The subcommand or its alias as it was typed. */
  readonly subcommand?: string;
}

export const CLUSTER_HINTS = {
  '-F': 'For a kcat config file, use --command-config FILE.',
  '--name --context --cluster': 'To select a cluster, use --profile NAME.',
};
export const ADMIN_HINTS = {
  ...CLUSTER_HINTS,
  '-w --watch': 'It would repeat this change every second.',
};

export const exactOption = (): Option =>
  option('--exact', 'Fetch records to count them where offsets give an estimate');
export const formatOption = (): Option => storedAs('output', option('-f, --format <format>').choices(['text', 'json']));

/** A hidden option that takes a name in place of an argument, as in Kafka's tools. */
function nameOption(flags: string): Option {
  const add = (name: string, previous?: string[]): string[] => collect(notEmpty(name), previous);
  return storedAs('names', option(flags, undefined, add));
}

/** The hidden options that all subcommands have. */
export const groupOptions = (): Option[] => [nameOption('-g, --group <group>'), formatOption()];
export const topicOptions = (): Option[] => [
  nameOption('-t, --topic <topic>'),
  option('-i, --internal'),
  formatOption(),
];

/** A hidden option of rpk or kaf, which fails with a hint. */
export function unsupportedOption(flags: string, hint: Message): Option {
  return option(flags).implies({ unsupported: usageError(`unsupported option ${flags.replace(', ', ' or ')}`, hint) });
}

/** Passes the typed subcommand to the actions, because the name of a topic or group can stand in its place. */
export function exposeSubcommand(command: Command): void {
  command.hook('preSubcommand', () => void command.setOptionValue('subcommand', command.args[0]));
}
