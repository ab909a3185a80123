import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';

export const command = defineCommand({
  name: 'ps',
  summary: 'List local brokers, clusters and compose projects',
  keywords: 'instance container running',
  description:
    'ottla start, stop, restart, status, logs and purge take a name from this list. On a terminal, * marks the instance that commands without an address use.',
  // `docker ps` needs this option to show stopped containers.
  options: () => [option('-a, --all')],
  examples: {
    'ottla ps': 'List running and stopped instances with their ports and sizes',
    'ottla ps --output json': 'The same for a script',
  },
  json: 'lines',
  watch: true,
  run: async (_args, _options, io) => (await import('./list.ts')).list(io),
});
