import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import type { StartedEvent } from '../../instances/started-result.ts';

export const command = defineCommand<{ readonly yes?: true }, StartedEvent>({
  name: 'restart',
  summary: 'Stop a local broker, cluster or compose project, and start it with the same options',
  description: 'It then runs in the background. A broker reads its properties file again.',
  arguments: { '[instance...]': 'Names from ottla ps' },
  options: () => [option('-y, --yes', 'Restart an ephemeral broker, which loses its data'), option('-d, --detach')],
  examples: {
    'ottla restart': 'Restart the running instance, or select one of several',
    'ottla restart shop': 'Restart the instance named shop',
  },
  json: 'lines',
  hints: {
    '--name': 'Give the name as an argument: ottla restart NAME',
    '--override --port --user --tls': 'To change options, run ottla stop NAME, and give them to ottla start NAME.',
  },
  run: async (names, { yes }, io) => (await import('./restart.ts')).restart(names, yes === true, io),
});
