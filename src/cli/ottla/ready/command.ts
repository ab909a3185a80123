import { defineCommand } from '../../framework/declaration.ts';
import { durationParser } from '../../framework/options/duration.ts';
import { option } from '../../framework/options/option.ts';
import { collect } from '../../framework/options/values.ts';
import type { ReadyOptions } from './readiness.ts';

export const command = defineCommand({
  name: 'ready',
  summary: 'Check whether a broker is ready, or wait for it',
  keywords: 'ping alive',
  options: (io) => [
    option(
      '--wait <duration>',
      'Retry for this long (default: try once; a terminal waits 10s for a local broker)',
      durationParser(io, 'seconds'),
    ),
    option('-t, --topic <topic>', 'Require this topic, with a leader for each partition; repeatable', collect),
  ],
  examples: {
    'ottla ready': 'Check the local broker',
    'ottla ready --wait 10s && npm test': 'Wait up to ten seconds in a script',
    'ottla ready --wait 10s --topic orders': 'Wait until a topic can be used',
  },
  connects: true,
  json: 'lines',
  exitCodes: { 0: 'Ready', 1: 'Not ready; the error says why' },
  run: async (_args, options: ReadyOptions, io) => (await import('./readiness.ts')).waitUntilReady(options, io),
});
