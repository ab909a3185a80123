import { defineCommand } from '../../framework/declaration.ts';
import { TEST_API_WRITE, URL_VARIABLE_HELP } from '../test-api/options.ts';

export const command = defineCommand({
  ...TEST_API_WRITE,
  name: 'seed',
  summary: 'Load topics, schemas, records and group offsets from a file',
  keywords: 'apply',
  description: `ottla clear --reseed restores this state between two tests.\n${URL_VARIABLE_HELP}`,
  arguments: { '<file>': 'YAML or JSON file; its paths are relative to its directory' },
  examples: { 'ottla seed kafka.yaml': 'Write the content of a seed file to the running broker' },
  run: async ([file = ''], _options, io) => (await import('./send-seed.ts')).sendSeed(file, io),
});
