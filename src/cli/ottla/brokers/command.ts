import { defineCommand } from '../../framework/declaration.ts';
import { unknownCommand } from '../../runner/suggestions.ts';
import { ADMIN_HINTS, type AdminOptions, formatOption } from '../admin/options.ts';

export const command = defineCommand({
  name: 'brokers',
  aliases: ['broker'],
  summary: 'List brokers with their partitions, and the controller',
  options: () => [formatOption()],
  examples: {
    'ottla brokers': 'List brokers with their addresses, racks and partitions',
    'ottla brokers -w': 'Watch the leaders move',
  },
  connects: true,
  watch: true,
  json: 'document',
  hints: ADMIN_HINTS,
  subcommands: [() => import('./list.ts')],
  configure: (parser) => parser.allowExcessArguments(),
  async run([arg], options: AdminOptions, io) {
    if (arg !== undefined) throw unknownCommand(arg, io.name);
    return (await import('./list.ts')).list.run?.([], options, io);
  },
});
