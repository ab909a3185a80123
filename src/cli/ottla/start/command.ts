import { hintText } from '../../../common/base/text/hint.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option, storedAs } from '../../framework/options/option.ts';
import { integerInRange, notEmpty } from '../../framework/options/values.ts';
import { startOptions } from '../../instances/start-options.ts';
import type { StartedEvent } from '../../instances/started-result.ts';
import { type UnsetFlag, unsetOption } from '../../instances/unset-option.ts';

/** The start options in the help. Those of `ottla serve` and `ottla cluster start` have the others. */
const COMMON_FLAGS = ['--port', '--ephemeral', '--topic', '--allow-control', '--user', '--tls'];

export const command = defineCommand<ServeOptions & UnsetFlag & { readonly create?: true }, StartedEvent>({
  name: 'start',
  summary: 'Start a local broker, cluster or compose project in the background',
  keywords: 'run daemon background',
  description:
    'An instance starts with the options that it had. Further ones add to them. For all options, see ottla help serve for a broker, and ottla help cluster start for a cluster. A new name creates a broker; a script needs --create for that.',
  arguments: {
    '[instance...]': 'Names from ottla ps (default: on a terminal the selected one, else the default broker)',
  },
  options: () => [
    option('-d, --detach'),
    option('--name <instance>', undefined, notEmpty),
    option('--create', 'Create a broker if no instance has the name'),
    option('--brokers <n>', 'Start a cluster of this many brokers, and create it if needed', integerInRange(1, 100)),
    storedAs('brokers', option('-n, --nodes <n>', undefined, integerInRange(1, 100))),
    unsetOption(),
    [...startOptions('serve'), ...startOptions('cluster')]
      .filter(({ long }, i, all) => long !== '--brokers' && all.findIndex((other) => other.long === long) === i)
      .map((it) => it.hideHelp(!COMMON_FLAGS.includes(it.long ?? '')).helpGroup('Options:')),
  ],
  examples: {
    'ottla start': 'Run the default broker on 127.0.0.1:9092',
    'ottla start --brokers 3': 'Create a cluster on 9092, 9093 and 9094',
    'ottla start shop': 'Run the instance named shop, with its own port and data',
  },
  json: 'lines',
  hints: {
    '-p': 'Did you mean --port?',
    '--all -a': hintText`Name the instances. For a list, run: [[ottla ps]]`,
  },
  run: async (names, options, io) => (await import('./start.ts')).start(names, options, io),
});
