import {
  type ArgumentParser,
  argumentsOf,
  type DeclaredArguments,
  flag,
  value,
} from '../../framework/tool-options/argparse.ts';

function levelArguments(change: 'upgrade' | 'downgrade', example: string): DeclaredArguments {
  return {
    '--metadata': value(`DEPRECATED -- The level to which we should ${change} the metadata. For example, ${example}.`),
    '--release-version': value(
      `The release version to ${change === 'upgrade' ? 'update' : change} all features to. For example, 3.9-IV0 will set metadata.version=21 and kraft.version=1. Use the version-mapping command to learn which features will be set for any given version.`,
    ),
    '--feature': value(
      `A feature ${change} we should perform, in feature=level format. For example: \`metadata.version=5\`.`,
      { repeatable: true },
    ),
  };
}

export const FEATURES_PARSER: ArgumentParser = {
  prog: 'kafka-features',
  description: 'This tool manages feature flags in Kafka.',
  arguments: argumentsOf({
    '--bootstrap-server': value(
      'A comma-separated list of host:port pairs to use for establishing the connection to the Kafka cluster.',
    ),
    '--bootstrap-controller': value(
      'A comma-separated list of host:port pairs to use for establishing the connection to the KRaft quorum.',
    ),
    '--command-config': value('Property file containing configs to be passed to Admin Client.'),
  }),
  groups: [{ exclusive: true, members: ['--bootstrap-server', '--bootstrap-controller'] }],
  subcommands: [
    {
      name: 'describe',
      help: 'Describes the current active feature flags.',
      arguments: argumentsOf({
        '--node-id': value(
          'The node id to which the requests should be sent. If not specified, the requests will be sent to an arbitrary controller/broker.',
          { type: 'Integer' },
        ),
      }),
    },
    {
      name: 'upgrade',
      help: 'Upgrade one or more feature flags.',
      arguments: argumentsOf({
        ...levelArguments('upgrade', '3.3-IV3'),
        '--dry-run': flag('Validate this upgrade, but do not perform it.'),
      }),
    },
    {
      name: 'downgrade',
      help: 'Downgrade one or more feature flags.',
      arguments: argumentsOf({
        ...levelArguments('downgrade', '3.3-IV0'),
        '--unsafe': flag('Perform this downgrade even if it may irreversibly destroy metadata.'),
        '--dry-run': flag('Validate this downgrade, but do not perform it.'),
      }),
    },
    {
      name: 'disable',
      help: 'Disable one or more feature flags. This is the same as downgrading the version to zero.',
      arguments: argumentsOf({
        '--feature': value('A feature flag to disable.', { repeatable: true }),
        '--unsafe': flag('Disable this feature flag even if it may irreversibly destroy metadata.'),
        '--dry-run': flag('Perform a dry-run of this disable operation.'),
      }),
    },
    {
      name: 'version-mapping',
      help: 'Look up the corresponding features for a given metadata version. Using the command with no --release-version  argument will return the mapping for the latest stable metadata version',
      arguments: argumentsOf({
        '--release-version': value(
          'The release version to use for the corresponding feature mapping. The minimum is 3.3-IV3; the default is 4.4-IV2',
        ),
      }),
    },
    {
      name: 'feature-dependencies',
      help: 'Look up dependencies for a given feature version. If the feature is not known or the version not yet defined, an error is thrown. Multiple features can be specified.',
      arguments: argumentsOf({
        '--feature': value(
          'The feature and version to look up dependencies for, in feature=version format. For example: `metadata.version=5`.',
          { repeatable: true, required: true },
        ),
      }),
    },
  ],
};
