import { type ArgumentParser, argumentsOf, flag, value } from '../../framework/tool-options/argparse.ts';

export const TRANSACTIONS_PARSER: ArgumentParser = {
  prog: 'kafka-transactions.sh',
  description:
    'This tool is used to analyze the transactional state of producers in the cluster. It can be used to detect and recover from hanging transactions.',
  arguments: argumentsOf({
    '-v --version': flag('show the version of this Kafka distribution and exit'),
    '--command-config': value('property file containing configs to be passed to admin client', { metavar: 'FILE' }),
    '--bootstrap-server': value(
      'hostname and port for the broker to connect to, in the form `host:port`  (multiple comma-separated entries can be given)',
      { metavar: 'host:port', required: true },
    ),
  }),
  subcommandsTitle: 'commands',
  subcommandsMetavar: 'COMMAND',
  subcommands: [
    {
      name: 'list',
      help: 'list transactions',
      arguments: argumentsOf({
        '--duration-filter': value(
          'Duration (in millis) to filter by: if < 0, all transactions will be returned; otherwise, only transactions running longer than this duration will be returned',
          { type: 'Long' },
        ),
        '--transactional-id-pattern': value('Transactional id regular expression pattern to filter by'),
      }),
    },
    {
      name: 'describe',
      help: 'describe the state of an active transactional-id',
      description: 'Describe the state of an active transactional-id.',
      arguments: argumentsOf({ '--transactional-id': value('transactional id', { required: true }) }),
    },
    {
      name: 'describe-producers',
      help: 'describe the states of active producers for a topic partition',
      arguments: argumentsOf({
        '--broker-id': value('optional broker id to describe the producer state on a specific replica', {
          type: 'Integer',
        }),
        '--topic': value('topic name', { required: true }),
        '--partition': value('partition number', { type: 'Integer', required: true }),
      }),
    },
    {
      name: 'abort',
      help: 'abort a hanging transaction (requires administrative privileges)',
      arguments: argumentsOf({
        '--topic': value('topic name', { required: true }),
        '--partition': value('partition number', { type: 'Integer', required: true }),
        '--start-offset': value('start offset of the transaction to abort', { type: 'Long' }),
        '--producer-id': value('producer id', { type: 'Long' }),
        '--producer-epoch': value('producer epoch', { type: 'Short' }),
        '--coordinator-epoch': value('coordinator epoch', { type: 'Integer' }),
      }),
      groups: [
        {
          title: 'Brokers on versions 3.0 and above',
          description: 'For newer brokers, only the start offset of the transaction to be aborted is required',
          members: ['--start-offset'],
        },
        {
          title: 'Brokers on versions older than 3.0',
          description: 'For older brokers, you must provide all of these arguments',
          members: ['--producer-id', '--producer-epoch', '--coordinator-epoch'],
        },
      ],
    },
    {
      name: 'find-hanging',
      help: 'find hanging transactions',
      arguments: argumentsOf({
        '--broker-id': value('broker id to search for hanging transactions', { type: 'Integer' }),
        '--max-transaction-timeout': value(
          'maximum transaction timeout in minutes to limit the scope of the search (15 minutes by default)',
          { type: 'Integer', defaultValue: '15' },
        ),
        '--topic': value('topic name to limit search to (required if --partition is specified)'),
        '--partition': value('partition number', { type: 'Integer' }),
      }),
    },
    {
      name: 'forceTerminateTransaction',
      help: 'Force abort an ongoing transaction on transactionalId (requires administrative privileges)',
      description: 'Force abort an ongoing transaction on transactionalId',
      arguments: argumentsOf({ '--transactionalId': value('transactional id', { required: true }) }),
    },
  ],
};
