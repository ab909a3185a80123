import { defineCommand } from '../../framework/declaration.ts';
import { ADMIN_HINTS, exposeSubcommand } from '../admin/options.ts';
import { type ConfigsCommandOptions, resourceOptions } from './resource.ts';

export const command = defineCommand({
  name: 'configs',
  aliases: ['config'],
  summary: 'Get, set and unset the configs of topics, brokers and groups',
  description: 'With --describe or --alter, this is kafka-configs, which also has quotas and loggers.',
  arguments: { '[config-name...]': 'Show only these configs; * matches any text' },
  options: () => resourceOptions(),
  examples: {
    'ottla configs get --topic orders': 'Show the configs of a topic with their sources',
    'ottla configs set retention.ms=1d --topic orders': 'Set its retention to one day',
    'ottla configs set log.retention.ms=3d --broker default': 'Set a default for the whole cluster',
  },
  connects: true,
  watch: true,
  json: 'document',
  hints: {
    ...ADMIN_HINTS,
    '--cluster': 'For the cluster-wide default, use --broker default.',
    '--user --client --ip --client-metrics --broker-logger':
      'For these, add --describe or --alter, as in kafka-configs.',
  },
  subcommands: [() => import('./get.ts'), () => import('./changes.ts')],
  kafkaTools: {
    'kafka-configs': [
      'describe',
      'alter',
      'version',
      'entity-type',
      'entity-name',
      'add-config',
      'delete-config',
      'bootstrap-controller',
    ],
  },
  configure: exposeSubcommand,
  run: async (args, options: ConfigsCommandOptions, io) => (await import('./get.ts')).get.run?.(args, options, io),
});
