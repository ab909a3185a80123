import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { ALLOW_CONTROL_HELP, callTestApi, TEST_API_WRITE } from '../test-api/options.ts';

export const command = defineCommand({
  ...TEST_API_WRITE,
  isDestructive: true,
  name: 'clear',
  summary: 'Delete all records, faults and empty groups',
  description: `Topics and client connections stay. ${ALLOW_CONTROL_HELP}`,
  options: () => [option('--reseed', 'Apply the seed files again'), option('--schemas', 'Also delete all schemas')],
  examples: {
    'ottla clear': 'Empty the broker between two tests',
    'ottla clear --reseed': 'Empty it, and restore its seed',
  },
  run: async (_args, options: { reseed?: true; schemas?: true }, io) => ({
    json: await callTestApi('clear', options, io),
    text: options.reseed ? 'cleared and seeded' : 'cleared',
  }),
});
