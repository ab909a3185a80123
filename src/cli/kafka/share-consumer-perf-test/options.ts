import { flag, HELP_AND_VERSION, integer, type OptionDeclarations, text } from '../../framework/tool-options/jopt.ts';
import { PERF_TEST_OPTIONS } from '../perf-test/options.ts';

export const SHARE_CONSUMER_PERF_TEST_OPTIONS = {
  ...HELP_AND_VERSION,
  'bootstrap-server': text('server to connect to', 'REQUIRED. The server(s) to connect to.'),
  topic: text('topic', 'REQUIRED: The topic to consume from.'),
  group: text('gid', 'The group id to consume on.', { defaults: ['perf-share-consumer'] }),
  'fetch-size': integer('size', 'The amount of data to fetch in a single request.', { defaults: ['1048576'] }),
  'command-property': text(
    'prop1=val1',
    'Kafka share consumer related configuration properties like client.id. These configs take precedence over those passed via --command-config or --consumer.config.',
  ),
  'socket-buffer-size': integer('size', 'The size of the tcp RECV size.', { defaults: ['2097152'] }),
  'consumer.config': text(
    'config file',
    '(DEPRECATED) Share consumer config properties file. This option will be removed in a future version. Use --command-config instead.',
  ),
  ...PERF_TEST_OPTIONS,
  threads: integer('count', 'The number of share consumers to use for sharing the load.', { defaults: ['1'] }),
  'show-consumer-stats': flag('If set, stats are reported for each share consumer depending on the no. of threads.'),
} satisfies OptionDeclarations;
