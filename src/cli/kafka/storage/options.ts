import { type ArgumentParser, argumentsOf, flag, value } from '../../framework/tool-options/argparse.ts';

export const STORAGE_PARSER: ArgumentParser = {
  prog: 'kafka-storage',
  description: 'The Kafka storage tool.',
  arguments: argumentsOf({}),
  subcommands: [
    {
      name: 'info',
      help: 'Get information about the Kafka log directories on this node.',
      arguments: argumentsOf({ '--config -c': value('The Kafka configuration file to use.', { required: true }) }),
    },
    {
      name: 'format',
      help: 'Format the Kafka log directories on this node.',
      arguments: argumentsOf({
        '--config -c': value('The Kafka configuration file to use.', { required: true }),
        '--cluster-id -t': value('The cluster ID to use.', { required: true }),
        '--add-scram -S': value(
          'A SCRAM_CREDENTIAL to add to the __cluster_metadata log e.g.\n\'SCRAM-SHA-256=[name=alice,password=alice-secret]\'\n\'SCRAM-SHA-512=[name=alice,iterations=8192,salt="N3E=",saltedpassword="YCE="]\'',
          { repeatable: true },
        ),
        '--ignore-formatted -g': flag(
          'When this option is passed, the format command will skip over already formatted directories rather than failing.',
        ),
        '--release-version -r': value(
          'The release version to use for the initial feature settings. The minimum is 3.3-IV3; the default is 4.4-IV2. Note: formatted directories are not forward-compatible — the broker version must be greater than or equal to the kafka-storage tool that formatted the directory, regardless of this setting.',
        ),
        '--feature -f': value(
          'The setting to use for a specific feature, in feature=level format. For example: `kraft.version=1`.',
          { repeatable: true },
        ),
        '--standalone -s': flag(
          'Used to initialize a controller as a single-node dynamic quorum. When setting this flag, the controller.quorum.voters config must not be set, and controller.quorum.bootstrap.servers is set instead.',
        ),
        '--no-initial-controllers -N': flag(
          'Used to initialize a server without specifying a dynamic quorum. When setting this flag, the controller.quorum.voters config should not be set, and controller.quorum.bootstrap.servers is set instead.',
        ),
        '--initial-controllers -I': value(
          'Used to initialize a server with the specified dynamic quorum. The argument is a comma-separated list of id@hostname:port:directory. The same values must be used to format all nodes. For example:\n0@example.com:8082:JEXY6aqzQY-32P5TStzaFg,1@example.com:8083:MvDxzVmcRsaTz33bUuRU6A,2@example.com:8084:07R5amHmR32VDA6jHkGbTA\n. When setting this flag, the controller.quorum.voters config must not be set, and controller.quorum.bootstrap.servers is set instead.',
        ),
      }),
      groups: [{ exclusive: true, members: ['--standalone', '--no-initial-controllers', '--initial-controllers'] }],
    },
    {
      name: 'version-mapping',
      help: 'Look up the corresponding features for a given metadata version. Using the command with no --release-version  argument will return the mapping for the latest stable metadata version',
      arguments: argumentsOf({
        '--release-version -r': value(
          'The release version to use for the corresponding feature mapping. The minimum is 3.3-IV3; the default is 4.4-IV2',
        ),
      }),
    },
    {
      name: 'feature-dependencies',
      help: 'Look up dependencies for a given feature version. If the feature is not known or the version not yet defined, an error is thrown. Multiple features can be specified.',
      arguments: argumentsOf({
        '--feature -f': value(
          'The features and their versions to look up dependencies for, in feature=version format. For example: `metadata.version=5`.',
          { repeatable: true, required: true },
        ),
      }),
    },
    {
      name: 'random-uuid',
      help: 'Print a random UUID.',
      arguments: argumentsOf({}),
    },
  ],
};
