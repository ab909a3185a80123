import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { ADMIN_HINTS, type AdminOptions, exactOption, exposeSubcommand, formatOption } from '../admin/options.ts';

const KAFKA_ACTIONS = ['list', 'create', 'delete', 'alter', 'describe', 'version'];

/**
 * Rewrites arguments such as `--create orders` to the subcommand. They cannot be meant for kafka-topics, which needs
 * `--topic` for every change.
 */
function toSubcommandArgs(argv: readonly string[]): readonly string[] | undefined {
  const nameOf = (arg: string): string => /^--?([^=]+)/.exec(arg)?.[1] ?? '';
  if (argv.some((arg) => nameOf(arg) === 'topic')) return undefined;
  const actions = argv.filter((arg) => KAFKA_ACTIONS.includes(nameOf(arg)));
  const args = argv.filter((arg) => arg !== '-w' && arg !== '--watch');
  const [first = '', second = ''] = args;
  // rpk deletes a config with `--delete`.
  const isAlter = /^(?:alter|alter-config|set-config|update)$/.test(first);
  if (isAlter && actions.every((arg) => arg.startsWith('--delete'))) return argv;
  // With a named broker, kafka-topics ignores the word after `--describe`, and describes all topics.
  const isSubcommand = /^--(?:create|alter|delete)$/.test(first) || (first === '--describe' && args.length === 2);
  if (!isSubcommand || actions.length > 1 || !/^\w[\w.-]*$/.test(second)) return undefined;
  return [...argv.filter((arg) => !args.includes(arg)), first.slice(2), '--topic', ...args.slice(1)];
}

export const command = defineCommand({
  name: 'topics',
  aliases: ['topic'],
  summary: 'List, create, alter and delete topics',
  description: 'With --list, --create, --delete, --alter or --describe, this is kafka-topics.',
  arguments: { '[topic...]': 'List only these topics; * matches any text' },
  options: () => [exactOption(), option('--internal', 'Include internal topics'), formatOption()],
  examples: {
    'ottla topics': 'List topics with their partitions, size and consumer groups',
    'ottla topics create orders -p 3': 'Create a topic with three partitions',
    'ottla topics alter orders -c retention.ms=1d': 'Set its retention to one day',
  },
  connects: true,
  watch: true,
  json: 'document',
  hints: ADMIN_HINTS,
  subcommands: [
    () => import('./list.ts'),
    () => import('./create.ts'),
    () => import('./describe.ts'),
    () => import('./alter.ts'),
    () => import('./delete.ts'),
    () => import('./empty.ts'),
    () => import('./elect-leaders.ts'),
    async () => (await import('./unsupported.ts')).UNSUPPORTED,
  ],
  kafkaTools: { 'kafka-topics': KAFKA_ACTIONS },
  translateKafkaArgs: toSubcommandArgs,
  configure(parser) {
    exposeSubcommand(parser);
    // These forms came after the subcommands, so they never list a topic that is named like one (isLegacyListing).
    for (const each of [parser, ...parser.commands])
      for (const event of ['guessed', 'option:o', 'option:J'])
        each.on(event, () => parser.setOptionValue('isNewSyntax', true));
  },
  run: async (args, options: AdminOptions, io) => (await import('./list.ts')).list.run?.(args, options, io),
});
