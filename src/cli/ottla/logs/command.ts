import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { integerInRange, tailCount } from '../../framework/options/values.ts';
import type { LogOptions } from '../../instances/follow-logs.ts';
import type { LogLine } from './logs.ts';

export const command = defineCommand<LogOptions, LogLine>({
  name: 'logs',
  summary: 'Print the logs of a local broker, cluster or compose project',
  arguments: { '[instance]': 'A name from ottla ps' },
  options: () => [
    option('-f, --follow', 'Keep printing new lines'),
    option('-n, --lines <n>', 'Number of last lines for each node', integerInRange(0, 1_000_000)).default(100),
    option('--tail <n>', 'Same as --lines; "all" prints the whole log', tailCount),
  ],
  examples: {
    'ottla logs': 'Print the last lines of the current instance',
    'ottla logs shop -f': 'Follow the log of the instance named shop',
  },
  json: 'lines',
  run: async (names, options, io) => (await import('./logs.ts')).logs(names, options, io),
});
