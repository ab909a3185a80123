import { defineCommand } from '../../framework/declaration.ts';
import { ALLOW_CONTROL_HELP, TEST_API_WRITE } from '../test-api/options.ts';

export const command = defineCommand({
  ...TEST_API_WRITE,
  name: 'force',
  summary: 'Trigger a rebalance, timeout, log cleanup or leader change',
  description: `Each subcommand returns when clients can see its effect. ${ALLOW_CONTROL_HELP}`,
  examples: {
    'ottla force rebalance billing': 'Rebalance a consumer group',
    'ottla force compact prices': 'Compact a topic now',
  },
  subcommands: [() => import('./subcommands.ts')],
});
