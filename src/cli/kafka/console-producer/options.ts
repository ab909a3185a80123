import {
  flag,
  HELP_AND_VERSION,
  integer,
  long,
  type OptionDeclarations,
  text,
} from '../../framework/tool-options/jopt.ts';

/** The options of kafka-console-producer in Kafka 4.4. */
export const CONSOLE_PRODUCER_OPTIONS = {
  ...HELP_AND_VERSION,
  topic: text('topic', 'REQUIRED: The topic name to produce messages to.'),
  'bootstrap-server': text(
    'server to connect to',
    'REQUIRED: The server(s) to connect to. The broker list string in the form HOST1:PORT1,HOST2:PORT2.',
  ),
  sync: flag('If set message send requests to the brokers are synchronously, one at a time as they arrive.'),
  'compression-codec': text(
    'compression-codec',
    "The compression codec: either 'none', 'gzip', 'snappy', 'lz4', or 'zstd'.If specified without value, then it defaults to 'gzip'",
    { takes: 'optional argument' },
  ),
  'batch-size': integer(
    'size',
    'The buffer size in bytes allocated for a partition. When records are received which are smaller than this size the producer will attempt to optimistically group them together until this size is reached. This is the option to control batch.size in producer configs. Please note that this option will be replaced if max-partition-memory-bytes is also set.',
    { defaults: ['16384'] },
  ),
  'message-send-max-retries': {
    takes: 'argument',
    type: 'Integer',
    description:
      'Brokers can fail receiving the message for multiple reasons, and being unavailable transiently is just one of them. This property specifies the number of retries before the producer give up and drop this message. This is the option to control `retries` in producer configs.',
    defaults: ['3'],
  },
  'retry-backoff-ms': {
    takes: 'argument',
    type: 'Long',
    description:
      'Before each retry, the producer refreshes the metadata of relevant topics. Since leader election takes a bit of time, this property specifies the amount of time that the producer waits before refreshing the metadata. This is the option to control `retry.backoff.ms` in producer configs.',
    defaults: ['100'],
  },
  timeout: long(
    'timeout_ms',
    'If set and the producer is running in asynchronous mode, this gives the maximum amount of time a message will queue awaiting sufficient batch size. The value is given in ms. This is the option to control `linger.ms` in producer configs.',
    { defaults: ['1000'] },
  ),
  'request-required-acks': text('request required acks', 'The required `acks` of the producer requests', {
    defaults: ['-1'],
  }),
  'request-timeout-ms': integer(
    'request timeout ms',
    'The ack timeout of the producer requests. Value must be non-negative and non-zero.',
    { defaults: ['1500'] },
  ),
  'metadata-expiry-ms': long(
    'metadata expiration interval',
    "The period of time in milliseconds after which we force a refresh of metadata even if we haven't seen any leadership changes. This is the option to control `metadata.max.age.ms` in producer configs.",
    { defaults: ['300000'] },
  ),
  'max-block-ms': long('max block on send', 'The max time that the producer will block for during a send request.', {
    defaults: ['60000'],
  }),
  'max-memory-bytes': long(
    'total memory in bytes',
    'The total memory used by the producer to buffer records waiting to be sent to the server. This is the option to control `buffer.memory` in producer configs.',
    { defaults: ['33554432'] },
  ),
  'max-partition-memory-bytes': integer(
    'memory in bytes per partition',
    '(Deprecated) The buffer size in bytes allocated for a partition. When records are received which are smaller than this size the producer will attempt to optimistically group them together until this size is reached. This is the option to control batch.size in producer configs. This option will be removed in Apache Kafka 5.0. Use --batch-size instead.',
    { defaults: ['16384'] },
  ),
  'line-reader': text(
    'reader_class',
    'The class name of the class to use for reading lines from standard in. By default each line is read as a separate message.',
    { defaults: ['org.apache.kafka.tools.LineMessageReader'] },
  ),
  'socket-buffer-size': integer(
    'size',
    'The size of the tcp RECV size. This is the option to control `send.buffer.bytes` in producer configs.',
    { defaults: ['102400'] },
  ),
  property: text(
    'prop',
    '(DEPRECATED) A mechanism to pass user-defined properties in the form key=value to the message reader. This allows custom configuration for a user-defined message reader.\nDefault properties include:\n parse.key=false\n parse.headers=false\n ignore.error=false\n key.separator=\\t\n headers.delimiter=\\t\n headers.separator=,\n headers.key.separator=:\n null.marker=   When set, any fields (key, value and headers) equal to this will be replaced by null\nDefault parsing pattern when:\n parse.headers=true and parse.key=true:\n  "h1:v1,h2:v2...\\tkey\\tvalue"\n parse.key=true:\n  "key\\tvalue"\n parse.headers=true:\n  "h1:v1,h2:v2...\\tvalue"\n This option will be removed in a future version. Use --reader-property instead.',
  ),
  'reader-property': text(
    'prop',
    'A mechanism to pass user-defined properties in the form key=value to the message reader. This allows custom configuration for a user-defined message reader.\nDefault properties include:\n parse.key=false\n parse.headers=false\n ignore.error=false\n key.separator=\\t\n headers.delimiter=\\t\n headers.separator=,\n headers.key.separator=:\n null.marker=   When set, any fields (key, value and headers) equal to this will be replaced by null\nDefault parsing pattern when:\n parse.headers=true and parse.key=true:\n  "h1:v1,h2:v2...\\tkey\\tvalue"\n parse.key=true:\n  "key\\tvalue"\n parse.headers=true:\n  "h1:v1,h2:v2...\\tvalue"',
  ),
  'reader-config': text(
    'config file',
    'Config properties file for the message reader. Note that [reader-property] takes precedence over this config.',
  ),
  'producer-property': text(
    'producer_prop',
    '(DEPRECATED) Producer config properties in the form key=value. This option will be removed in a future version. Use --command-property instead.',
  ),
  'command-property': text('producer_prop', 'Producer config properties in the form key=value.'),
  'producer.config': text(
    'config file',
    '(DEPRECATED) Producer config properties file. Note that [command-property] takes precedence over this config. This option will be removed in a future version. Use --command-config instead.',
  ),
  'command-config': text(
    'config file',
    'Producer config properties file. Note that [command-property] takes precedence over this config.',
  ),
} satisfies OptionDeclarations;
