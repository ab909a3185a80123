import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { ADMIN_HINTS, type AdminOptions, formatOption } from '../admin/options.ts';
import { allowUnknownSubcommand, rejectSubcommand } from '../admin/resources.ts';

const HINTS = {
  ...ADMIN_HINTS,
  'start stop restart kill run serve up down pause resume --port --data-dir --detach -d': hintText`For a single broker, use: [[ottla start]], or: [[ottla stop]]. For one in a cluster, use: [[ottla cluster stop ID]], or: [[ottla cluster start ID]]`,
  'add create': hintText`For a local cluster, use: [[ottla cluster add-broker]]`,
  'remove rm delete decommission': hintText`For a local cluster, use: [[ottla cluster remove-broker ID]]`,
  'config configs': { meant: 'ottla configs get --broker ID' },
};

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
  hints: HINTS,
  subcommands: [() => import('./list.ts')],
  configure: allowUnknownSubcommand,
  async run([arg], options: AdminOptions, io) {
    rejectSubcommand(arg, options, io, HINTS);
    return (await import('./list.ts')).list.run?.([], options, io);
  },
});
