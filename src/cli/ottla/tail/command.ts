import { InvalidArgumentError } from 'commander';
import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option, storedAs, withAliases } from '../../framework/options/option.ts';
import { tailCount } from '../../framework/options/values.ts';
import type { RecordJson } from '../../records/json-line.ts';
import { command as consume } from '../consume/command.ts';
import { parseFormat, TOKENS_TEXT } from '../consume/format.ts';
import type { ConsumeCommandOptions } from '../consume/options.ts';

const DEFAULT_COUNT = 10;
/** The options of `consume` that this command replaces, or that contradict it. */
const OMITTED = ['group', 'exit', 'max', 'format', 'fromBeginning', 'tail', 'offset', 'until'];

function parseCount(text: string): number {
  if (/^\+[01]$/.test(text)) return Number.POSITIVE_INFINITY;
  if (text.startsWith('+'))
    throw new InvalidArgumentError(
      'Each partition has its own offsets. The consume command starts at one with --offset.',
    );
  return tailCount(text.replace(/^-/, ''));
}

export const command = defineCommand<Partial<ConsumeCommandOptions> & { lines?: number; follow?: true }, RecordJson>({
  ...consume,
  name: 'tail',
  summary: 'Print the newest records of topics',
  keywords: 'log peek',
  description:
    'The same as ottla consume --tail N, and without -f also --exit. With -n all, partitions are not merged by time.',
  options: (io) => [
    withAliases(
      option('-n, --lines <n>', `Number of records, or all (default: ${DEFAULT_COUNT})`, parseCount),
      '--tail',
    ),
    option('-f, --follow', 'Then print new records as they arrive'),
    storedAs('follow', option('-F')),
    option('--format <pattern>', `Print each record as: ${TOKENS_TEXT}, \\n newline`, parseFormat),
    (consume.options?.(io) ?? []).flat().filter((inherited) => !OMITTED.includes(inherited.attributeName())),
  ],
  examples: {
    'ottla tail orders': 'Print the newest ten records',
    'ottla tail orders -f': 'Print them, and then follow the topic',
    'ottla tail orders -n 3': 'Print the newest three',
    'ottla tail orders -k customer-7 -n 1': 'Print the newest record of one key',
  },
  hints: {
    '-g': hintText`To join a consumer group, use: [[ottla consume TOPIC -g GROUP]]`,
    '-e --exit': 'It is not needed: without -f, the command exits.',
    '--from-beginning': 'To print all records, use -n all.',
  },
  async run(args, { lines, follow, ...options }, io) {
    // As in `tail -5`.
    const shorthand = args.find((arg) => /^-\d{1,6}$/.test(arg));
    const count = lines ?? (shorthand === undefined ? DEFAULT_COUNT : parseCount(shorthand));
    const start = Number.isFinite(count) ? { tail: count } : { skipsDamage: true };
    const topics = args.filter((arg) => arg !== shorthand);
    return consume.run?.(topics, { ...options, ...start, exit: follow !== true }, io);
  },
});
