/** Commands that ottla offers for pasting. They must reach the Kafka that the running command was given. */
import { offeredCommand } from '../../../base/text/offered-command.ts';
import type { ToolIo, ToolOutput } from '../tool.ts';
import type { Target } from './target.ts';

/** The options that lead to the target of each running command, by its stderr. */
const OPTIONS = new WeakMap<ToolOutput, readonly string[]>();
const TARGETS = new WeakMap<ToolOutput, Target>();

/** Notes what the command line has said about the target. The variables and the chosen profile hold for the next command, too. */
export function noteTarget({ stderr, env }: ToolIo, target: Target, addressOption = '--bootstrap-server'): void {
  const { origin, bootstrapServers, profile, commandConfig } = target;
  TARGETS.set(stderr, target);
  const isExported = commandConfig === env['OTTLA_COMMAND_CONFIG'] && profile === undefined;
  OPTIONS.set(stderr, [
    ...(origin === '--bootstrap-server' || origin === '-X' ? [addressOption, bootstrapServers] : []),
    ...(origin === '--profile' && profile !== undefined ? ['--profile', profile.name] : []),
    ...(commandConfig === undefined || isExported ? [] : ['--command-config', commandConfig]),
  ]);
}

/** The target of the running command. Kafka's tools know only its address and its settings. */
export function notedTarget({ stderr }: ToolIo): Target | undefined {
  return TARGETS.get(stderr);
}

/** Does the same as {@link offeredCommand}, with the options for the target before the other words. */
export function offeredOnTarget({ stderr }: ToolIo, command: string, words: readonly string[]): string {
  // A line with Kafka's name should also work with Kafka's own tool.
  const spelled = (option: string): string =>
    option === '--bootstrap-server' && command.startsWith('ottla ') ? '-b' : option;
  return offeredCommand(command, [...(OPTIONS.get(stderr) ?? []).map(spelled), ...words]);
}
