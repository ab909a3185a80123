import { defineCommand } from '../../framework/declaration.ts';
import { ALLOW_CONTROL_HELP, TEST_API_WRITE } from '../test-api/options.ts';

export const command = defineCommand({
  ...TEST_API_WRITE,
  name: 'fault',
  aliases: ['faults'],
  summary: 'Inject errors, delays and disconnects into requests',
  description: ALLOW_CONTROL_HELP,
  examples: {
    'ottla fault add --api Produce --topic orders --error NOT_ENOUGH_REPLICAS --times 2': 'Fail two writes to a topic',
    'ottla fault list': 'List the faults and their hits',
    'ottla fault remove --all': 'Remove all faults',
  },
  subcommands: [() => import('./subcommands.ts')],
});
