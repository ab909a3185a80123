import { flag, HELP_AND_VERSION, integer, type OptionDeclarations, text } from '../../framework/tool-options/jopt.ts';
import { ADDRESS_AND_DESERIALIZERS, formatterOptions, PROPERTY_OPTIONS } from '../console/options.ts';

export const CONSOLE_SHARE_CONSUMER_OPTIONS = {
  ...HELP_AND_VERSION,
  topic: text('topic', 'The topic to consume from.'),
  ...PROPERTY_OPTIONS,
  'consumer-config': text(
    'config file',
    '(DEPRECATED) Consumer config properties file. Note that [command-property] takes precedence over this config. This option will be removed in a future version. Use --command-config instead.',
  ),
  'command-config': text(
    'config file',
    'Consumer config properties file. Note that [command-property] takes precedence over this config.',
  ),
  formatter: text('class', 'The name of a class to use for formatting Kafka messages for display.', {
    defaults: ['org.apache.kafka.tools.consumer.DefaultMessageFormatter'],
  }),
  ...formatterOptions(['offset', 'delivery', 'epoch']),
  'max-messages': integer(
    'num_messages',
    'The maximum number of messages to consume before exiting. If not set, consumption is continual.',
  ),
  'timeout-ms': integer(
    'timeout_ms',
    'If specified, exit if no message is available for consumption for the specified interval.',
  ),
  reject: flag('If specified, messages are rejected as they are consumed.'),
  release: flag('If specified, messages are released as they are consumed.'),
  'reject-message-on-error': flag('If there is an error when processing a message, reject it instead of halting.'),
  ...ADDRESS_AND_DESERIALIZERS,
  group: text('share group id', 'The share group id of the consumer.'),
  'enable-systest-events': flag(
    'Log lifecycle events of the share consumer in addition to logging consumed messages. (This is specific for system tests.)',
  ),
} satisfies OptionDeclarations;
