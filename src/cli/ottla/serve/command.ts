import { hintText } from '../../../common/base/text/hint.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import type { ReadyEvent } from '../../../instances/startup-info.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { notEmpty } from '../../framework/options/values.ts';
import { startOptions } from '../../instances/start-options.ts';

export const command = defineCommand<ServeOptions, ReadyEvent>({
  name: 'serve',
  summary: 'Run a Kafka broker in the foreground',
  description:
    'The KAFKA_* variables of the official image set broker configs too, such as KAFKA_NUM_PARTITIONS=3. Later sources win: --config, variables, --override, other options.',
  options: () => [
    option('-d, --detach', 'Run in the background, and return when ready'),
    option('--name <broker-name>', 'Give it its own data directory and port; the name alone restarts it', notEmpty),
    option('--log-file <file>'),
    option('--launched'),
    startOptions('serve', {
      dataDir: 'Data directory (default: ottla/broker in $XDG_DATA_HOME or ~/.local/share)',
    }),
  ],
  examples: {
    'ottla serve': 'Run a broker on 127.0.0.1:9092 that keeps its data',
    'ottla serve --name shop': 'Run another, with its own port and data',
    'ottla serve --port 0 --ephemeral --topic orders:3': 'Run one for a test, on a free port and with temporary data',
    'ottla serve --user alice --tls': 'Require SASL and TLS; it asks for the password',
    'ottla serve --config server.properties --override num.partitions=3': "Use Kafka's own configuration",
  },
  json: 'lines',
  hints: {
    '-p': 'Did you mean --port?',
    '--unset': hintText`To drop a remembered variable: [[ottla restart NAME --unset VARIABLE]]`,
    '--brokers': hintText`For several brokers, use: [[ottla start --brokers N]]`,
    ARGUMENT: 'To name a broker, use --name NAME. For a properties file, use --config FILE.',
  },
  run: async (_args, options, io) => ({ exitCode: await (await import('./start.ts')).start(options, io) }),
});
