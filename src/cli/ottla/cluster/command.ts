import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';

export const command = defineCommand({
  name: 'cluster',
  summary: 'Run a local Kafka cluster, with one process per node',
  examples: {
    'ottla cluster up -d': 'Run three brokers on 9092, 9093 and 9094 in the background',
    'ottla cluster kill 2 && ottla cluster status --watch': 'Crash a node and watch the failover',
    'ottla cluster partition 1 / 2,3 && ottla cluster heal': 'Isolate node 1, then reconnect it',
  },
  hints: {
    'create new run': { meant: 'ottla cluster up -d' },
    'delete destroy remove rm reset': { meant: 'ottla cluster purge' },
    ARGUMENT: 'To name a cluster, use --name NAME.',
    unpause: { meant: 'ottla cluster resume' },
    'config configs': hintText`To read, use: [[ottla configs get --broker ID]]. To change the whole cluster, use: [[ottla configs set NAME=VALUE --broker default]]`,
    partitions: { meant: 'ottla topics describe' },
    unregister: { meant: 'ottla kafka-cluster unregister' },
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
