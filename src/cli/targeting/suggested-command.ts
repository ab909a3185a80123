/** Commands that ottla suggests for pasting. They must reach the running command's cluster, with as few options as possible. */

import type { CommandPrefix } from '../../admin/inspect/format.ts';
import type { OptionalSuggestion } from '../../admin/inspect/suggestion.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText } from '../../common/base/text/hint.ts';
import { suggestedCommand } from '../../common/base/text/suggested-command.ts';
import type { CommandContext } from '../framework/context.ts';
import { messageText } from '../framework/render.ts';
import type { Target } from '../framework/target-state.ts';
import { credentialOptionsOf, isDefaultAddress, tunnelOptionsOf } from './target.ts';

/**
 * True when the target can only be reached with an explicit address. JSON output may be used in another shell, so it
 * always keeps one that the user gave.
 */
function needsAddress(target: Target, io: CommandContext): boolean {
  const isExplicit = target.origin === '--bootstrap-server' || target.origin === '-X';
  return isExplicit && (io.output === 'json' || !isDefaultAddress(target, io));
}

/** The options that repeat the command line's profile and settings. Variables and the selected profile still apply. */
function settingsArgs({ origin, profile, commandConfig, connectTo }: Target, { env }: CommandContext): string[] {
  const isFromEnv = commandConfig === env['OTTLA_COMMAND_CONFIG'] && profile === undefined;
  return [
    ...(origin === '--profile' && profile !== undefined ? ['--profile', profile.name] : []),
    ...(commandConfig === undefined || isFromEnv ? [] : ['--command-config', commandConfig]),
    ...tunnelOptionsOf({ connectTo }),
  ];
}

/** Like {@link suggestedCommand}, with the target's options before the other arguments. */
export function suggestOnTarget(io: CommandContext, command: string, args: readonly string[] = []): string {
  const { resolved: target, addressOption = '--bootstrap-server' } = io.target;
  if (target === undefined) return suggestedCommand(command, args);
  // A command with a Kafka tool's name must also work with Apache Kafka's tool.
  const isOttlaCommand = /^ottla (?!kafka-)/.test(command) && addressOption === '--bootstrap-server';
  const hasAddress = isOttlaCommand ? needsAddress(target, io) : ['--bootstrap-server', '-X'].includes(target.origin);
  const address = hasAddress ? [isOttlaCommand ? '-b' : addressOption, target.bootstrapServers] : [];
  return suggestedCommand(command, [...address, ...settingsArgs(target, io), ...args]);
}

/** The target for the commands that the doctor and a group's status suggest. Those in JSON always have the address. */
export function commandPrefixFor(target: Target, io: CommandContext): CommandPrefix {
  const prefix = { command: 'ottla', bootstrapServers: target.bootstrapServers, options: credentialOptionsOf(target) };
  const args = settingsArgs(target, io);
  const isShort =
    io.output === 'text' && !needsAddress(target, io) && (args.length === 0 || target.origin === '--profile');
  return { ...prefix, shortOptions: isShort ? args : undefined };
}

/** The indented lines on stdout for the command that a finding or a group's status suggests. */
export function suggestionText({ command, commandPurpose }: OptionalSuggestion, io: CommandContext): string {
  if (command === null) return '';
  const separator = io.terminal.stdout ? ' ' : '\n  ';
  return messageText(io, hintText`  ${safeLine(commandPurpose)}:${separator}[[${safeLine(command)}]]\n`);
}
