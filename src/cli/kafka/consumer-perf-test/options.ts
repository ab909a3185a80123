import { flag, HELP_AND_VERSION, integer, type OptionDeclarations, text } from '../../framework/tool-options/jopt.ts';
import { PERF_TEST_OPTIONS } from '../perf-test/options.ts';

/** The options of kafka-consumer-perf-test in Kafka 4.4. */
export const CONSUMER_PERF_OPTIONS = {
  ...HELP_AND_VERSION,
  'bootstrap-server': text('server to connect to', 'REQUIRED: The server(s) to connect to.'),
  topic: text('topic', 'The topic to consume from.'),
  include: text('Java regex (String)', 'Regular expression specifying list of topics to include for consumption.'),
  group: text('gid', 'The group id to consume on.'),
  'fetch-size': integer('size', 'The maximum amount of data to fetch from a single partition per request.', {
    defaults: ['1048576'],
  }),
  'command-property': text(
    'prop1=val1',
    'Kafka consumer related configuration properties like client.id. These configs take precedence over those passed via --command-config or --consumer.config.',
  ),
  'from-latest': flag(
    'If the consumer does not already have an established offset to consume from, start with the latest record present in the log rather than the earliest record.',
  ),
  'socket-buffer-size': integer('size', 'The size of the tcp RECV size.', { defaults: ['2097152'] }),
  'consumer.config': text(
    'config file',
    '(DEPRECATED) Consumer config properties file. This option will be removed in a future version. Use --command-config instead.',
  ),
  ...PERF_TEST_OPTIONS,
} satisfies OptionDeclarations;
