import {
  type ArgumentParser,
  argumentsOf,
  type DeclaredArguments,
  flag,
  type Subcommand,
  value,
} from '../../framework/tool-options/argparse.ts';

const CONNECTION_ARGUMENTS: DeclaredArguments = {
  '--bootstrap-server -b': value(
    'A list of host/port pairs to use for establishing the connection to the Kafka cluster.',
  ),
  '--bootstrap-controller -C': value(
    'A list of host/port pairs to use for establishing the connection to the KRaft controllers.',
  ),
  '--config': value(
    '(DEPRECATED) A property file containing configurations for the Admin client. This option will be removed in a future version. Use --command-config instead.',
  ),
  '--command-config -c': value('Config properties file for the Admin client.'),
};

function subcommand(name: string, help: string, more: DeclaredArguments = {}): Subcommand {
  return {
    name,
    help,
    arguments: argumentsOf({ ...CONNECTION_ARGUMENTS, ...more }),
    groups: [{ exclusive: true, required: true, members: ['--bootstrap-server', '--bootstrap-controller'] }],
  };
}

function idArgument(role: 'broker' | 'controller'): DeclaredArguments {
  return { '--id -i': value(`The ID of the ${role} to unregister.`, { type: 'Integer', required: true }) };
}

export const CLUSTER_PARSER: ArgumentParser = {
  prog: 'kafka-cluster',
  description: 'The Kafka cluster tool.',
  arguments: argumentsOf({}),
  subcommands: [
    subcommand('cluster-id', 'Get information about the ID of a cluster.'),
    subcommand('unregister', 'Unregister a broker.', idArgument('broker')),
    subcommand('unregister-controller', 'Unregister a controller.', idArgument('controller')),
    subcommand('list-endpoints', 'List endpoints', {
      '--include-fenced-brokers': flag('Whether to include fenced brokers when listing broker endpoints'),
    }),
    subcommand('api-versions', 'Get information about the api versions of the brokers or controllers.'),
  ],
};
