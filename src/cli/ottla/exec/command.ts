import { hintText } from '../../../common/base/text/hint.ts';
import type { StartFlags } from '../../../node/options/table.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';
import { startOptions } from '../../instances/start-options.ts';
import { COMPOSE_EXEC_HINT } from './hints.ts';
import { ADDRESS_VARIABLES, REGISTRY_VARIABLES } from './variables.ts';

export const command = defineCommand({
  name: 'exec',
  summary: 'Run a command with a fresh broker that ends with it',
  description: `The command gets the bootstrap servers in these variables:
  ${ADDRESS_VARIABLES.join('\n  ')}
\nand the schema registry in these:
  ${REGISTRY_VARIABLES.join('\n  ')}
\nOTTLA_URL is the address of the HTTP API for tests, below /ottla/v1.
\nWith --containers it gets these addresses for its containers:
  OTTLA_CONTAINER_BOOTSTRAP_SERVERS, OTTLA_CONTAINER_SCHEMA_REGISTRY_URL, OTTLA_CONTAINER_URL
\nWith --user or --tls it gets the first user's client settings:
  OTTLA_COMMAND_CONFIG: properties file for Java clients and Kafka's tools
  KCAT_CONFIG: properties file for kcat and librdkafka
  OTTLA_SECURITY_PROTOCOL, OTTLA_SASL_MECHANISM, OTTLA_SASL_USERNAME, OTTLA_SASL_PASSWORD, OTTLA_CA_FILE`,
  arguments: { '[command...]': 'The command to run, with its arguments' },
  options: () => startOptions('exec'),
  examples: {
    'ottla exec -- pytest': 'Run a test suite in any language with its own broker',
    'ottla exec --topic orders:3 --topic audit -- npm test': 'Create topics first',
    'ottla exec --brokers 3 -- ./gradlew test': 'Use a cluster of three brokers',
    'ottla exec --user alice:secret --tls -- pytest': 'Require SASL and TLS',
  },
  hints: { '-it -i -T --interactive --tty': COMPOSE_EXEC_HINT },
  exitCodes: {
    0: 'The command succeeded. Its other exit codes are passed on too',
    1: 'The broker did not start',
    126: 'The command is not executable',
    127: 'The command was not found',
  },
  configure: (parser) => parser.usage('[options] -- <command> [arguments]').passThroughOptions(),
  async run(args, options: StartFlags, io) {
    if (args.length === 0 && options.untilStdinEnds !== true)
      throw usageError("missing required argument 'command'", hintText`For example: [[ottla exec -- npm test]]`);
    if (args.length > 0 && options.untilStdinEnds === true) throw usageError('--until-stdin-ends takes no command');
    return { exitCode: await (await import('./execute.ts')).execute(args, options, io) };
  },
});
