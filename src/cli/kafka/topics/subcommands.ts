/** Translates `kafka-topics create NAME` and `kafka-topics list` to Kafka's `--create` and `--list`. */

import { hintText } from '../../../common/base/text/hint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { text } from '../../framework/tool-options/jopt.ts';
import { findStrayArg, looksLikeAddress, strayArgMessage } from '../../runner/stray-args.ts';
import { scanOptions, type TokenizedCommandLine } from '../parsers/jopt-tokens.ts';
import { OUTPUT_OPTION } from '../parsers/jopt-tool.ts';
import { ACTIONS, TOPICS_OPTIONS } from './options.ts';

const SHORT_OPTIONS: Readonly<Record<string, string>> = { p: 'partitions', r: 'replication-factor' };
const ALL_OPTIONS = { ...TOPICS_OPTIONS, ...OUTPUT_OPTION, p: text('', ''), r: text('', '') };

/** Returns undefined for a line that has one of Kafka's actions, or no subcommand. */
export function translateSubcommand(line: TokenizedCommandLine, io: CommandContext): TokenizedCommandLine | undefined {
  // Only this syntax has -p and -r.
  const {
    options,
    unconsumed: [action = '', ...names],
    error,
  } = line.error === undefined ? line : scanOptions(ALL_OPTIONS, line.args);
  const isAction = (arg: string): boolean => ACTIONS.some((known) => known === arg);
  if (error !== undefined || !isAction(action) || options.some(({ name }) => isAction(name))) return undefined;
  if (action !== 'create' && action !== 'list') {
    if (!io.terminal.stderr) return undefined;
    throw usageError(`${action} is no action here; write --${action} --topic NAME in its place`);
  }
  const address = names.find(looksLikeAddress);
  if (address !== undefined)
    throw usageError(
      strayArgMessage(findStrayArg({ args: line.args, unconsumed: [address], absentOptions: [] }) ?? ''),
    );
  if (names.length > (action === 'create' ? 1 : 0)) {
    const takes = action === 'create' ? 'one name' : 'no name';
    throw usageError(
      hintText`${action} takes ${takes} here, so nothing was done; for several, use: [[ottla topics ${action} NAME NAME]]`,
    );
  }
  if (io.tool !== undefined) io.tool.hasOttlaSyntax = true;
  const otherOptions = options
    .filter(({ name }) => name !== 'output')
    .map(({ name, value }) => ({ name: SHORT_OPTIONS[name] ?? name, value }));
  const output = line.options.filter(({ name }) => name === 'output');
  const topics = names.map((value) => ({ name: 'topic', value }));
  return {
    ...line,
    options: [{ name: action }, ...topics, ...otherOptions, ...output],
    unconsumed: [],
    error: undefined,
  };
}
