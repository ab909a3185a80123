import { type ArgumentParser, argumentsOf, flag, value } from '../../framework/tool-options/argparse.ts';
import { CONNECTION_GROUP, connectionArguments } from '../verifiable/command-line.ts';

export const VERIFIABLE_SHARE_CONSUMER_PARSER: ArgumentParser = {
  prog: 'verifiable-share-consumer',
  description:
    'This tool creates a share group and consumes messages from a specific topic and emits share consumer events (e.g. share consumer startup, received messages, and offsets acknowledged) as JSON objects to STDOUT.',
  showsDefaults: true,
  arguments: argumentsOf(
    {
      '--topic': value('Consumes messages from this topic.', { required: true }),
      '--group-id': value('The group id of the share group', { required: true }),
      '--max-messages': value(
        'Consume this many messages. If -1 (the default), the share consumers will consume until the process is killed externally',
        { type: 'Integer', defaultValue: '-1' },
      ),
      '--verbose': flag('Enable to log individual consumed records'),
      '--acknowledgement-mode': value(
        "Acknowledgement mode for the share consumers (must be either 'auto', 'sync' or 'async')",
        { defaultValue: 'auto' },
      ),
      '--ack-pattern': value(
        "Comma-separated cycle of accept|release|reject|renew applied to each consumed record via AcknowledgeType, selected by (record offset % pattern length). RENEW re-delivers the same record, so its next delivery advances to the following pattern entry instead of renewing again (a pattern of only 'renew' is rejected, since it could never resolve). When set, the share consumer uses explicit acknowledgement and requires --acknowledgement-mode to be 'sync' or 'async'.",
        { defaultValue: '' },
      ),
      '--offset-reset-strategy': value("Share group offset reset strategy (must be either 'earliest' or 'latest')", {
        defaultValue: '',
      }),
      ...connectionArguments(),
    },
    '-',
  ),
  groups: [CONNECTION_GROUP],
};
