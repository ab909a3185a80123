/** Translates `kafka-topics create NAME` and `kafka-topics list` to Kafka's `--create` and `--list`. */
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { looksLikeAddress, strayWordIn, strayWordMessage } from '../../framework/options/stray-words.ts';
import { scanOptions, type TokenizedLine } from '../parsers/jopt-tokens.ts';
import { OUTPUT_OPTION } from '../parsers/jopt-tool.ts';
import { text } from '../parsers/option-types.ts';
import { ACTIONS, TOPICS_OPTIONS } from './options.ts';

const LETTERS: Readonly<Record<string, string>> = { p: 'partitions', r: 'replication-factor' };
const KNOWN = { ...TOPICS_OPTIONS, ...OUTPUT_OPTION, p: text('', ''), r: text('', '') };

/** Returns undefined for a line that has one of Kafka's actions, or no subcommand. */
export function withoutSubcommand(line: TokenizedLine, io: CommandContext): TokenizedLine | undefined {
  // Only this syntax has -p and -r.
  const {
    options,
    leftOver: [action = '', ...names],
    error,
  } = line.error === undefined ? line : scanOptions(KNOWN, line.words);
  const isAction = (word: string): boolean => ACTIONS.some((known) => known === word);
  if (error !== undefined || !isAction(action) || options.some(({ name }) => isAction(name))) return undefined;
  if (action !== 'create' && action !== 'list') {
    if (!io.terminal.stderr) return undefined;
    throw usageError(`${action} is no action here; write --${action} --topic NAME in its place`);
  }
  const address = names.find(looksLikeAddress);
  if (address !== undefined)
    throw usageError(
      strayWordMessage(strayWordIn({ words: line.words, leftOver: [address], absentOptions: [] }) ?? ''),
    );
  if (names.length > (action === 'create' ? 1 : 0)) {
    const takes = action === 'create' ? 'one name' : 'no name';
    throw usageError(`${action} takes ${takes} here, so nothing was done; ottla topics ${action} takes several`);
  }
  if (io.tool !== undefined) io.tool.hasOttlaSyntax = true;
  const kept = options
    .filter(({ name }) => name !== 'output')
    .map(({ name, value }) => ({ name: LETTERS[name] ?? name, value }));
  const output = line.options.filter(({ name }) => name === 'output');
  const topics = names.map((value) => ({ name: 'topic', value }));
  return { ...line, options: [{ name: action }, ...topics, ...kept, ...output], leftOver: [], error: undefined };
}
