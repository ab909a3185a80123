import type { InstanceStatus } from '../../../instances/lifecycle/status.ts';
import { defineCommand } from '../../framework/declaration.ts';

export const command = defineCommand<object, InstanceStatus>({
  name: 'status',
  summary: 'Show the state, addresses and nodes of a local broker, cluster or compose project',
  keywords: 'url address port endpoint bootstrap connection env info inspect uptime where addr host pid',
  description:
    'A pipe and --json get the state of each process. A terminal also shows a broker that is fenced or unregistered, as fenced. To find problems, use ottla doctor.',
  arguments: { '[instance]': 'A name from ottla ps (default: the one marked with *)' },
  examples: {
    'ottla status': 'Show the instance that commands use by default',
    'ottla status shop || ottla start shop': 'Start the instance named shop if it is stopped',
  },
  exitCodes: { 0: 'At least one node runs', 1: 'The instance does not exist', 3: 'The instance is stopped' },
  json: 'document',
  watch: true,
  run: async (names, _options, io) => (await import('./status.ts')).status(names, io),
});
