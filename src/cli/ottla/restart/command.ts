import { hintText } from '../../../common/base/text/hint.ts';
import { flagOf, START_OPTIONS } from '../../../node/options/table.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import type { StartedEvent } from '../../instances/started-result.ts';
import { unsetOption } from '../../instances/unset-option.ts';
import type { RestartOptions } from './restart.ts';

const START_FLAGS = START_OPTIONS.map(([, spec]) => flagOf(spec)).flatMap((flag) => [
  flag,
  flag.replace('--', '--no-'),
]);

export const command = defineCommand<RestartOptions, StartedEvent>({
  name: 'restart',
  summary: 'Stop a local broker, cluster or compose project, and start it with the same options',
  keywords: 'reload reboot bounce',
  description: 'It then runs in the background. A broker reads its properties file again.',
  arguments: { '[instance...]': 'Names from ottla ps' },
  options: () => [
    option('-y, --yes', 'Restart an ephemeral broker, which loses its data'),
    unsetOption(),
    option('-d, --detach'),
  ],
  examples: {
    'ottla restart': 'Restart the selected instance, or else the one that runs',
    'ottla restart shop': 'Restart the instance named shop',
  },
  json: 'lines',
  hints: {
    [START_FLAGS.join(' ')]:
      hintText`A restart keeps the options. To change them, run: [[ottla stop NAME && ottla start NAME OPTIONS]]`,
  },
  run: async (names, options, io) => (await import('./restart.ts')).restart(names, options, io),
});
