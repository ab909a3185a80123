import { defineCommand } from '../../framework/declaration.ts';
import { ADMIN_HINTS, type AdminOptions, exactOption, exposeSubcommand, groupOptions } from '../admin/options.ts';

export const command = defineCommand({
  name: 'groups',
  aliases: ['group'],
  summary: 'List, describe, reset and delete consumer groups',
  description: 'With --list, this is kafka-groups.',
  arguments: { '[group...]': 'Describe these groups' },
  options: () => [exactOption(), groupOptions()],
  examples: {
    'ottla groups': 'List groups with their members, lag and status',
    'ottla groups billing -w': 'Watch the partitions and members of one group',
    'ottla groups reset billing --to start': 'Let a group consume everything again',
  },
  connects: true,
  watch: true,
  json: 'document',
  hints: ADMIN_HINTS,
  subcommands: [
    () => import('./list.ts'),
    () => import('./describe.ts'),
    () => import('./reset.ts'),
    () => import('./delete.ts'),
    () => import('./unsupported.ts'),
  ],
  kafkaTools: {
    'kafka-groups': ['list', 'version', 'group-type', 'protocol', 'consumer', 'share', 'streams'],
    'kafka-consumer-groups': ['describe', 'delete', 'reset-offsets', 'delete-offsets'],
  },
  configure: exposeSubcommand,
  async run(args, options: AdminOptions, io) {
    const isList = args.length === 0 && options.names === undefined;
    const subcommand = isList ? (await import('./list.ts')).list : (await import('./describe.ts')).describe;
    return subcommand.run?.(args, options, io);
  },
});
