import { HELP_AND_VERSION, integer, type OptionDeclarations, text } from '../../framework/tool-options/jopt.ts';

/** The options of kafka-e2e-latency, as Kafka 4.4 declares and describes them. */
export const E2E_LATENCY_OPTIONS = {
  ...HELP_AND_VERSION,
  'bootstrap-server': text(
    'bootstrap-server',
    'REQUIRED: The Kafka broker list string in the form HOST1:PORT1,HOST2:PORT2.',
  ),
  topic: text('topic-name', 'REQUIRED: The topic to use for the test.'),
  'num-records': integer('count', 'REQUIRED: The number of messages to send.'),
  'producer-acks': text('producer-acks', "REQUIRED: Producer acknowledgements. Must be '1' or 'all'."),
  'record-size': integer('bytes', 'REQUIRED: The size of each message payload in bytes.'),
  'record-key-size': integer(
    'bytes',
    'Optional: The size of the message key in bytes. If not set, messages are sent without a key.',
    { takes: 'optional argument', defaults: ['0'] },
  ),
  'record-header-key-size': integer(
    'bytes',
    'Optional: The size of the message header key in bytes. Used together with record-header-size.',
    { takes: 'optional argument', defaults: ['0'] },
  ),
  'record-header-size': integer(
    'bytes',
    'Optional: The size of message header value in bytes. Use -1 for null header value.',
    { takes: 'optional argument', defaults: ['0'] },
  ),
  'num-headers': integer('count', 'Optional: The number of headers to include in each message.', {
    takes: 'optional argument',
    defaults: ['0'],
  }),
  'command-config': text(
    'config-file',
    'Optional: A property file for Kafka producer/consumer/admin client configuration.',
    { takes: 'optional argument' },
  ),
} satisfies OptionDeclarations;
