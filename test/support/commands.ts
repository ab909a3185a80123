/** Loads commands by name, for tests that take every command. */
import { COMMANDS, loadCommand, resolveCommandName } from '../../src/cli/commands.ts';
import { CommandParser } from '../../src/cli/runner/parser.ts';
import { type Runnable, TestIo } from './tool-io.ts';

export const toolNames = (): string[] => [...COMMANDS.keys()].sort();

export async function loadTool(name: string): Promise<{ readonly tool: Runnable } | undefined> {
  const tool = await loadCommand((await resolveCommandName(name)) ?? '');
  return tool && { tool };
}

/** The parsers of all of ottla's own commands and subcommands, also the hidden ones. */
export async function ottlaCommandParsers(): Promise<CommandParser[]> {
  const root = new CommandParser('ottla');
  for (const load of COMMANDS.values()) {
    const module = await load();
    if ('command' in module) await root.addSubcommand(module.command, new TestIo());
  }
  return root.commands.flatMap((parser) => [parser, ...parser.commands]);
}
