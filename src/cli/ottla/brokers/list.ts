import { defineCommand } from '../../framework/declaration.ts';
import { listBrokers } from '../admin/brokers.ts';
import { type AdminOptions, formatOption } from '../admin/options.ts';
import { withSession } from '../admin/session.ts';

export const list = defineCommand({
  name: 'list',
  aliases: ['ls', 'describe', 'info', 'status'],
  summary: 'List brokers with the partitions that they lead and follow',
  options: () => [formatOption()],
  examples: {
    'ottla brokers list': 'List all brokers',
    "ottla brokers list --json | jq -r '.[].address'": 'Print only the addresses',
  },
  watch: true,
  json: 'document',
  run: (_args, options: AdminOptions, io) => withSession([], options, io, listBrokers),
});
