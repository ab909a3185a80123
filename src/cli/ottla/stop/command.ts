import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import type { StoppedEvent } from './stop.ts';

export const command = defineCommand<{ readonly all?: true }, StoppedEvent>({
  name: 'stop',
  summary: 'Stop a local broker, cluster or compose project, and keep its data',
  arguments: { '[instance...]': 'Names from ottla ps' },
  options: () => [option('--all', 'Stop all running instances'), option('-a').implies({ all: true })],
  examples: {
    'ottla stop': 'Stop the selected instance, or else the one that runs',
    'ottla stop shop': 'Stop the instance named shop',
    'ottla stop --all': 'Stop everything that ottla ps lists',
  },
  json: 'lines',
  run: async (names, { all }, io) => (await import('./stop.ts')).stop(names, all === true, io),
});
