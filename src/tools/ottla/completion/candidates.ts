import { COMMAND_GROUPS } from '../../list-of-commands.ts';
import { ioWith } from '../../shared/io-with.ts';
import { runInProcess, type Tool, type ToolIo } from '../../shared/tool.ts';
import { loadTool } from '../../tools.ts';
import { type CommandHelp, readHelp } from './help-reader.ts';
import { valuesOf } from './values.ts';

/** A word that may come next on the command line. */
export interface Candidate {
  readonly word: string;
  /** A short description. */
  readonly does?: string;
}

/** Words that `ottla` accepts in addition to the names of tools. */
const OTHER_COMMANDS: readonly Candidate[] = [
  { word: 'help', does: 'explain a command' },
  { word: 'version', does: 'print the version' },
];

function commands(): Candidate[] {
  const named = COMMAND_GROUPS.flatMap(({ commands: inGroup }) => Object.entries(inGroup));
  const taken = new Set(named.map(([name]) => name));
  const words = named.map(([name, does]) => {
    const short = name.replace(/^kafka-/, '');
    return { word: short !== name && taken.has(short) ? name : short, does };
  });
  return [...words, ...OTHER_COMMANDS];
}

/** Reads the help of a tool as a wide terminal would show it. */
async function helpOf(tool: Tool, words: readonly string[], io: ToolIo): Promise<CommandHelp> {
  let text = '';
  const output = {
    write: (data: string | Uint8Array) => {
      text += typeof data === 'string' ? data : Buffer.from(data).toString();
    },
    needsDrain: false,
    drained: () => Promise.resolve(),
    closed: false,
  };
  const terminal = { stdin: false, stdout: true, stderr: true };
  const inner = ioWith(io, { stdout: output, stderr: output, terminal, columns: 1000, onInterrupt: () => () => {} });
  await runInProcess(tool, [...words, '--help'], inner);
  return readHelp(text);
}

/** The help for the place after some words: that of the verb among them, or else that of the tool. */
async function helpAt(
  tool: Tool,
  before: readonly string[],
  io: ToolIo,
): Promise<{ help: CommandHelp; subcommand: string | undefined }> {
  const help = await helpOf(tool, [], io);
  if (tool.name === 'topics' || tool.name === 'groups') {
    // Their verbs have other names, which only the help of each verb knows. Without a verb they take Kafka's options, too.
    const isValue = (at: number): boolean =>
      help.options.some(({ word, short, argument }) => argument && at > 0 && [word, short].includes(before[at - 1]));
    const first = before.find((word, at) => !word.startsWith('-') && !isValue(at));
    const own = first !== undefined && /^[a-z-]+$/.test(first) ? await helpOf(tool, [first], io) : undefined;
    if (own?.verb !== undefined) return { help: own, subcommand: own.verb };
    const kafka = (await loadTool(`kafka-${tool.name}`))?.tool;
    const options = [...help.options, ...(kafka === undefined ? [] : (await helpOf(kafka, [], io)).options)];
    return {
      help: { ...help, options, subcommands: first === undefined ? help.subcommands : [] },
      subcommand: undefined,
    };
  }
  const subcommand = before.find((word) => help.subcommands.some((known) => known.word === word));
  if (subcommand === undefined) return { help, subcommand };
  const own = await helpOf(tool, [subcommand], io);
  return { help: { ...own, options: [...own.options, ...help.options], subcommands: [] }, subcommand };
}

const LEADING_OPTION = /^(?:-[bX]|--(?:bootstrap-server|brokers|profile|command-config|command-property))$/;

/** Splits `ottla topics ...` and `kafka-topics.sh ...` into the tool's name and its arguments. */
function commandOf([typed = '', ...rest]: readonly string[]): { name: string | undefined; words: readonly string[] } {
  const name = typed.replace(/^.*[\\/]/, '').replace(/\.sh$/, '');
  if (name !== 'ottla') return { name, words: rest };
  const leading = rest
    .slice(0, -1)
    .findIndex((word, at) => !word.startsWith('-') && !LEADING_OPTION.test(rest[at - 1] ?? ''));
  // The options before the name of a command are those that `ottla ready` has, too.
  if (leading < 0) return { name: LEADING_OPTION.test(rest.at(-2) ?? '') ? 'ready' : undefined, words: rest };
  return { name: rest[leading], words: rest.toSpliced(leading, 1) };
}

/**
 * Returns the words that can replace the last word, which may be incomplete or empty. Returns none when any text is possible; the
 * shell then offers file names.
 */
export async function candidatesFor(line: readonly string[], io: ToolIo): Promise<Candidate[]> {
  const current = line.at(-1) ?? '';
  const { name, words } = commandOf(line);
  const fitting = (candidates: readonly Candidate[]) =>
    candidates.filter(
      ({ word }, i) => word.startsWith(current) && candidates.findIndex((other) => other.word === word) === i,
    );
  if (name === undefined || name === 'help') return fitting(commands());
  const tool = (await loadTool(name))?.tool;
  if (tool === undefined) return [];
  const before = words.slice(0, -1);
  const { help, subcommand } = await helpAt(tool, before, io);
  const [, inline, begun = current] = /^(--[\w.-]+)=(.*)$/.exec(current) ?? [];
  const typed = inline ?? before.at(-1) ?? '';
  const declared = help.options.find(({ word, short }) => typed === word || typed === short);
  const option = declared?.word ?? typed;
  const place = { tool: tool.name, subcommand, option, argument: declared?.argument, before, begun, io };
  if (declared?.argument !== undefined) {
    const prefix = inline === undefined ? '' : `${inline}=`;
    const values = await valuesOf(place);
    return values.filter((value) => value.startsWith(begun)).map((value) => ({ word: `${prefix}${value}` }));
  }
  const shorts = help.options.flatMap(({ short, does }) => (short === undefined ? [] : { word: short, does }));
  if (current.startsWith('-')) return fitting([...help.options, ...shorts]);
  const named = help.takesWords ? await valuesOf({ ...place, option: '' }) : [];
  const choices = [...help.subcommands, ...named.map((word) => ({ word }))];
  return fitting(choices.length > 0 || current !== '' ? choices : help.options);
}
