import {
  flag,
  HELP_AND_VERSION,
  integer,
  long,
  type OptionDeclarations,
  text,
} from '../../framework/tool-options/jopt.ts';
import { ADDRESS_AND_DESERIALIZERS, formatterOptions, PROPERTY_OPTIONS } from '../console/options.ts';

/** The options of kafka-console-consumer in Kafka 4.4. */
export const CONSOLE_CONSUMER_OPTIONS = {
  ...HELP_AND_VERSION,
  topic: text('topic', 'The topic to consume from.'),
  include: text('Java regex (String)', 'Regular expression specifying list of topics to include for consumption.'),
  partition: integer(
    'partition',
    "The partition to consume from. Consumption starts from the end of the partition unless '--offset' is specified.",
  ),
  offset: text(
    'consume offset',
    "The offset to consume from (a non-negative number), or 'earliest' which means from beginning, or 'latest' which means from end",
    { defaults: ['latest'] },
  ),
  ...PROPERTY_OPTIONS,
  'consumer.config': text(
    'config file',
    '(DEPRECATED) Consumer config properties file. Note that [command-property] takes precedence over this config. This option will be removed in a future version. Use --command-config instead.',
  ),
  'command-config': text(
    'config file',
    'Consumer config properties file. Note that [command-property] takes precedence over this config.',
  ),
  formatter: text('class', 'The name of a class to use for formatting kafka messages for display.', {
    defaults: ['org.apache.kafka.tools.consumer.DefaultMessageFormatter'],
  }),
  ...formatterOptions(['offset', 'epoch']),
  'from-beginning': flag(
    'If the consumer does not already have an established offset to consume from, start with the earliest message present in the log rather than the latest message.',
  ),
  'max-messages': integer(
    'num_messages',
    'The maximum number of messages to consume before exiting. If not set, consumption is continual.',
  ),
  'timeout-ms': long(
    'timeout_ms',
    'If specified, exit if no message is available for consumption for the specified interval.',
  ),
  'skip-message-on-error': flag('If there is an error when processing a message, skip it instead of halt.'),
  ...ADDRESS_AND_DESERIALIZERS,
  'enable-systest-events': flag(
    'Log lifecycle events of the consumer in addition to logging consumed messages. (This is specific for system tests.)',
  ),
  'isolation-level': {
    takes: 'argument',
    type: 'String',
    description:
      'Set to read_committed in order to filter out transactional messages which are not committed. Set to read_uncommitted to read all messages.',
    defaults: ['read_uncommitted'],
  },
  group: text('consumer group id', 'The consumer group id of the consumer.'),
} satisfies OptionDeclarations;
