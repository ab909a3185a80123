import { Help } from 'commander';
import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';

/** `ottla start`, `stop`, `purge`, `ps` and `status` do the same, so only the text of the help leaves these out. */
const OLDER_SUBCOMMANDS = ['up', 'down', 'purge', 'list', 'status'];

export const command = defineCommand({
  name: 'cluster',
  summary: 'Kill, pause, isolate, add or restart nodes of a local cluster',
  description: 'For a whole cluster, use ottla start --brokers 3, ottla status, ottla stop and ottla purge.',
  examples: {
    'ottla cluster kill 2 && ottla status': 'Crash a node and see the failover',
    'ottla cluster start 2': 'Start it again',
    'ottla cluster partition 1 / 2,3 && ottla cluster heal': 'Isolate node 1, then reconnect it',
  },
  hints: {
    ARGUMENT: 'To name a cluster, use --name NAME.',
    'config configs': hintText`To read, use: [[ottla configs get --broker ID]]. To change the whole cluster, use: [[ottla configs set NAME=VALUE --broker default]]`,
    partitions: hintText`To see the partitions of a topic, use: [[ottla topics describe TOPIC]]`,
    unregister: hintText`Use Kafka's tool: [[ottla kafka-cluster unregister --id ID]]`,
  },
  configure(parser) {
    const visible = parser.createHelp().visibleCommands(parser);
    const visibleCommands = () => visible.filter((inner) => !OLDER_SUBCOMMANDS.includes(inner.name()));
    parser.configureHelp({
      ...parser.configureHelp(),
      formatHelp: (_, helper) => new Help().formatHelp(parser, Object.assign(helper, { visibleCommands })),
    });
  },
  subcommands: [
    () => import('./start.ts').then(({ start, restart, up }) => ({ start, restart, up })),
    () => import('./stop.ts').then(({ down, stop, purge }) => ({ down, stop, purge })),
    () => import('./status.ts').then(({ status, logs }) => ({ status, logs })),
    () => import('./list.ts'),
    () => import('./brokers.ts'),
    () =>
      import('./faults.ts').then(({ kill, pause, resume, partition, heal }) => ({
        kill,
        pause,
        resume,
        partition,
        heal,
      })),
  ],
});
