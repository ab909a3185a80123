import { type ArgumentParser, argumentsOf, flag, value } from '../../framework/tool-options/argparse.ts';

export const METADATA_QUORUM_PARSER: ArgumentParser = {
  prog: 'kafka-metadata-quorum',
  description: 'This tool describes kraft metadata quorum status.',
  arguments: argumentsOf({
    '--bootstrap-server': value(
      'A comma-separated list of host:port pairs to use for establishing the connection to the Kafka cluster.',
    ),
    '--bootstrap-controller': value(
      'A comma-separated list of host:port pairs to use for establishing the connection to the Kafka controllers.',
    ),
    '--command-config': value(
      'Property file containing configs to be passed to Admin Client. For add-controller, the file is used to specify the controller properties as well.',
    ),
  }),
  groups: [{ exclusive: true, required: true, members: ['--bootstrap-server', '--bootstrap-controller'] }],
  subcommands: [
    {
      name: 'describe',
      help: 'Describe the metadata quorum info',
      arguments: argumentsOf({
        '--status': flag(
          'A short summary of the quorum status and the other provides detailed information about the status of replication.',
        ),
        '--replication': flag('Detailed information about the status of replication'),
        '--human-readable': flag('Human-readable output'),
      }),
      groups: [
        { title: 'Status', members: ['--status'] },
        { title: 'Replication', members: ['--replication', '--human-readable'] },
      ],
    },
    {
      name: 'add-controller',
      help: 'Add a controller to the KRaft controller cluster',
      arguments: argumentsOf({ '--dry-run': flag('True if we should print what would be done, but not do it.') }),
    },
    {
      name: 'remove-controller',
      help: 'Remove a controller from the KRaft controller cluster',
      arguments: argumentsOf({
        '--controller-id -i': value('The id of the controller to remove.', { type: 'Integer', required: true }),
        '--controller-directory-id -d': value('The directory ID of the controller to remove.', { required: true }),
        '--dry-run': flag('True if we should print what would be done, but not do it.'),
        '--unregister': flag(
          'If set, also unregister the controller after successfully removing it from the voter set.',
        ),
      }),
    },
  ],
};
