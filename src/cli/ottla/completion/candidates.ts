/** Completes a command line from the declarations of its commands. */

import type { Command, Option } from 'commander';
import { attempt } from '../../../common/base/errors.ts';
import type { CommandList } from '../../framework/command-list.ts';
import { type CommandContext, createContext, NULL_OUTPUT } from '../../framework/context.ts';
import { describeTool } from '../../runner/describe-tool.ts';
import { CommandParser } from '../../runner/parser.ts';
import { ROOT } from '../../runner/root.ts';
import { completeValue } from './values.ts';

/** A word that may come next on the command line. */
export interface Candidate {
  readonly word: string;
  readonly help?: string;
}

/** The parser state after the words before the cursor. */
interface ParseState {
  /** The name of the top-level command; undefined before it. */
  readonly tool: string | undefined;
  readonly command: Command;
  readonly options: readonly Option[];
  /** The arguments after the command's name. */
  readonly operands: readonly string[];
}

/** The shell shows a description beside its word, so a long one does not fit. */
const MAX_HELP_LENGTH = 80;

function shortHelp(text: string): string {
  const [sentence = ''] = text.replace(/\s+/g, ' ').split(/(?<=[^.]\.) /);
  return sentence.length <= MAX_HELP_LENGTH ? sentence : `${sentence.slice(0, MAX_HELP_LENGTH - 3)}...`;
}

/** Parses an incomplete command line with commander. Its last option may lack a value. */
function parsePartial(command: Command, words: readonly string[]): { operands: string[]; unknown: string[] } {
  const parse = (line: readonly string[]) => attempt(() => command.parseOptions([...line]));
  return parse(words) ?? parse(words.slice(0, -1)) ?? { operands: [], unknown: [] };
}

function resolveSubcommand(command: Command, words: readonly string[]): Pick<ParseState, 'command' | 'operands'> {
  const { operands, unknown } = parsePartial(command, words);
  const [first = '', ...rest] = operands;
  const subcommand = command.commands.find((it) => it.name() === first || it.aliases().includes(first));
  return subcommand === undefined ? { command, operands } : resolveSubcommand(subcommand, [...rest, ...unknown]);
}

/** Parsing also fills `io.target`. Returns undefined for an unknown command. */
async function parseCommandArgs(
  word: string,
  words: readonly string[],
  io: CommandContext,
): Promise<ParseState | undefined> {
  const tool = await io.commands.resolve(word);
  const module = await io.commands.loaders.get(tool ?? '')?.();
  if (module === undefined) return undefined;
  const root = await new CommandParser('ottla').apply(ROOT, io);
  if ('tool' in module) {
    parsePartial(root.passThroughOptions(false), words);
    const top = describeTool(module.tool)
      .exitOverride()
      .configureOutput({ outputError: () => {} });
    const command = top.commands.find((subcommand) => words.includes(subcommand.name())) ?? top;
    return { tool, command, operands: [], options: [...new Set([...command.options, ...top.options])] };
  }
  const top = await root.addSubcommand(module.command, io);
  const { command, operands } = resolveSubcommand(top, words);
  const options = [...command.options];
  // Without a subcommand, the options of the Kafka tool with the same name are valid too.
  for (const name of command === top ? Object.keys(module.command.kafkaTools ?? {}) : [])
    options.push(...((await parseCommandArgs(name, [], io))?.options ?? []));
  return { tool, command, operands, options };
}

async function parseCommandLine(
  [executable = '', ...words]: readonly string[],
  io: CommandContext,
): Promise<ParseState | undefined> {
  const program = executable.replace(/^.*[\\/]/, '');
  if (program !== 'ottla') return parseCommandArgs(program, words, io);
  const root = await new CommandParser('ottla').apply(ROOT, io);
  const [name, ...rest] = parsePartial(root, words).operands;
  if (name !== undefined && name !== 'help') return parseCommandArgs(name, rest, io);
  return { tool: undefined, command: root, operands: [], options: root.options };
}

async function topLevelCommands(prefix: string, { loaders, load, shortName }: CommandList): Promise<Candidate[]> {
  const names = [...loaders.keys()].filter((name) => shortName(name).startsWith(prefix));
  const commands = names.map(async (name) => ({
    word: shortName(name),
    help: (await load(name))?.summary ?? '',
  }));
  const others = [
    { word: 'help', help: 'Show the help of a command' },
    { word: 'version', help: 'Print the version' },
  ];
  return [...(await Promise.all(commands)), ...others];
}

async function allCandidates(
  precedingWords: readonly string[],
  current: string,
  io: CommandContext,
): Promise<Candidate[]> {
  const state = await parseCommandLine(precedingWords, io);
  if (state === undefined) return [];
  const { tool = '', command, operands, options } = state;
  const [, inline, prefix = current] = /^(--[\w.-]+)=(.*)$/.exec(current) ?? [];
  const context = { tool, precedingWords, prefix, io };
  const lastFlag = inline ?? precedingWords.at(-1);
  const pendingOption = options.find(
    ({ long, short, required, optional }) => (required || optional) && [long, short].includes(lastFlag),
  );
  if (pendingOption !== undefined) {
    const isKafkaOption = tool.startsWith('kafka-') || !command.options.includes(pendingOption);
    const name = isKafkaOption
      ? (pendingOption.long ?? '')
      : (/[<[](.*?)\.*[>\]]$/.exec(pendingOption.flags)?.[1] ?? '');
    const values = pendingOption.argChoices ?? (await completeValue(name, context));
    return values.map((value) => ({ word: inline === undefined ? value : `${inline}=${value}` }));
  }
  const flags = (kind: 'long' | 'short'): Candidate[] =>
    options.flatMap(({ [kind]: word, hidden, description }) =>
      word && !hidden ? { word, help: shortHelp(description) } : [],
    );
  if (current.startsWith('-')) return [...flags('long'), { word: '--help', help: 'Show the help' }, ...flags('short')];
  if (state.tool === undefined) return topLevelCommands(current, io.commands);
  const declared = command.registeredArguments;
  const argument = declared[operands.length] ?? declared.find(({ variadic }) => variadic);
  const subcommands = operands.length > 0 ? [] : command.createHelp().visibleCommands(command);
  const choices = [
    ...subcommands.flatMap((subcommand) =>
      subcommand.name() === 'help' ? [] : { word: subcommand.name(), help: shortHelp(subcommand.description()) },
    ),
    ...(await completeValue(argument?.name() ?? '', context)).flatMap((word) =>
      operands.includes(word) ? [] : { word },
    ),
  ];
  return choices.length > 0 || current !== '' ? choices : flags('long');
}

/**
 * Returns the words that can replace the last word, which may be incomplete or empty. Returns none when any text is possible; the
 * shell then offers file names.
 */
export async function candidatesFor(line: readonly string[], io: CommandContext): Promise<Candidate[]> {
  const current = line.at(-1) ?? '';
  // A warning would disturb the command line.
  const all = await allCandidates(line.slice(0, -1), current, createContext(io, io.commands, { stderr: NULL_OUTPUT }));
  return all.filter(({ word }, i) => word.startsWith(current) && all.findIndex((other) => other.word === word) === i);
}
