import { type ArgumentParser, argumentsOf, value } from '../../framework/tool-options/argparse.ts';
import { CONNECTION_GROUP, connectionArguments } from '../verifiable/command-line.ts';

export const VERIFIABLE_PRODUCER_PARSER: ArgumentParser = {
  prog: 'verifiable-producer',
  description:
    'This tool produces increasing integers to the specified topic and prints JSON metadata to stdout on each "send" request, making externally visible which messages have been acked and which have not.',
  showsDefaults: true,
  arguments: argumentsOf(
    {
      '--topic': value('Produce messages to this topic.', { required: true }),
      '--max-messages': value(
        'Produce this many messages. If -1, produce messages until the process is killed externally.',
        { defaultValue: '-1' },
      ),
      '--throughput': value(
        'If set >= 0, throttle maximum message throughput to *approximately* THROUGHPUT messages/sec.',
        { defaultValue: '-1' },
      ),
      '--acks': value('Acks required on each produced message. See Kafka docs on acks for details.', {
        defaultValue: '-1',
      }),
      '--producer.config': value(
        '(DEPRECATED) Producer config properties file. This option will be removed in a future version. Use --command-config instead.',
        { metavar: 'CONFIG-FILE' },
      ),
      '--message-create-time': value(
        'Send messages with creation time starting at the arguments value, in milliseconds since epoch',
        { metavar: 'CREATE-TIME', defaultValue: '-1' },
      ),
      '--value-prefix': value('If specified, each produced value will have this prefix with a dot separator'),
      '--repeating-keys': value(
        'If specified, each produced record will have a key starting at 0 increment by 1 up to the number specified (exclusive), then the key is set to 0 again',
      ),
      ...connectionArguments('REQUIRED: '),
    },
    '-',
  ),
  groups: [CONNECTION_GROUP],
};
