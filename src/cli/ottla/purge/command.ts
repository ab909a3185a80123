import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import type { RemovedEvent } from './purge.ts';

export const command = defineCommand<{ readonly yes?: true; readonly missing?: true }, RemovedEvent>({
  name: 'purge',
  summary: 'Stop a local broker, cluster or compose project, and delete its data',
  keywords: 'rm remove destroy wipe nuke prune teardown delete',
  description: 'Your own files in a data directory stay. For one topic, use ottla topics empty.',
  arguments: { '[instance...]': 'Names from ottla ps' },
  options: () => [
    option('--missing', 'Remove all stopped instances whose data is gone from ottla ps, with their log files'),
    option('-y, --yes', 'Do not ask for confirmation'),
  ],
  examples: {
    'ottla purge': 'Select an instance, and confirm its removal',
    'ottla purge shop --yes': 'Remove the instance named shop in a script',
    'ottla purge --missing': 'Forget the instances that tests have left in deleted directories',
  },
  writes: true,
  json: 'lines',
  run: async (names, { yes, missing }, io) =>
    (await import('./purge.ts'))[missing ? 'purgeMissing' : 'purge'](names, yes === true, io),
});
