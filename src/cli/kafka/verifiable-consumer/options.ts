import { type ArgumentParser, argumentsOf, flag, value } from '../../framework/tool-options/argparse.ts';
import { CONNECTION_GROUP, connectionArguments } from '../verifiable/command-line.ts';

export const VERIFIABLE_CONSUMER_PARSER: ArgumentParser = {
  prog: 'verifiable-consumer',
  description:
    'This tool consumes messages from a specific topic and emits consumer events (e.g. group rebalances, received messages, and offsets committed) as JSON objects to STDOUT.',
  showsDefaults: true,
  arguments: argumentsOf(
    {
      '--topic': value('Consumes messages from this topic.', { required: true }),
      '--group-protocol': value('Group protocol (must be one of CLASSIC, CONSUMER)', { defaultValue: 'classic' }),
      '--group-remote-assignor': value('Group remote assignor; only used if the group protocol is CONSUMER'),
      '--group-id': value('The group id of the consumer group', { required: true }),
      '--group-instance-id': value('A unique identifier of the consumer instance'),
      '--max-messages': value(
        'Consume this many messages. If -1 (the default), the consumer will consume until the process is killed externally',
        { defaultValue: '-1' },
      ),
      '--session-timeout': value(
        "Set the consumer's session timeout, note that this configuration is not supported when group protocol is consumer",
        { metavar: 'TIMEOUT-MS' },
      ),
      '--verbose': flag('Enable to log individual consumed records'),
      '--enable-autocommit': flag('Enable offset auto-commit on consumer'),
      '--close-timeout': value('Timeout in milliseconds for closing the consumer (default: 30000)', {
        metavar: 'CLOSE-TIMEOUT-MS',
        defaultValue: '30000',
      }),
      '--reset-policy': value("Set reset policy (must be either 'earliest', 'latest', or 'none')", {
        defaultValue: 'earliest',
      }),
      '--assignment-strategy': value(
        'Set assignment strategy (e.g. org.apache.kafka.clients.consumer.RoundRobinAssignor); only used if the group protocol is CLASSIC',
        { defaultValue: 'org.apache.kafka.clients.consumer.RangeAssignor' },
      ),
      '--consumer.config': value(
        '(DEPRECATED) Consumer config properties file. This option will be removed in a future version. Use --command-config instead',
        { metavar: 'CONFIG-FILE' },
      ),
      ...connectionArguments(),
    },
    '-',
  ),
  groups: [CONNECTION_GROUP],
};
