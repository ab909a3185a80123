import type { OptionToken } from '../../framework/tool-options/tokens.ts';
import { JavaException, javaMessageOf, javaTrace, withoutClassNames } from '../../java/errors.ts';
import { addressOf } from '../admin/admin-session.ts';
import { resourceNameLookup } from '../admin/resource-name-lookup.ts';
import { withoutSecrets } from '../admin/without-secrets.ts';
import { javaFailure } from '../output/failures.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { checkArgs } from './entities.ts';
import { CONFIGS_OPTIONS } from './options.ts';

const SPEC: CommandLineSpec<typeof CONFIGS_OPTIONS> = {
  name: 'kafka-configs',
  summary: 'Describe and change the configs of topics, brokers, groups, users and clients',
  options: CONFIGS_OPTIONS,
  helpMessage:
    'This tool helps to manipulate and describe entity config for a topic, client, user, broker, ip, client-metrics ' +
    'or group',
  parserErrors: 'message',
  connects: {
    writes: ['alter'],
    deletesData: ['delete-config'],
    prefersController: altersOnlyCredentials,
  },
  supportsJsonOutput: true,
  examples: {
    '--bootstrap-server localhost:9092 --alter --topic orders --add-config retention.ms=3600000':
      'Keep the records of a topic for an hour',
    '--bootstrap-server localhost:9092 --describe --topic orders': 'Show the config overrides of a topic',
    '--bootstrap-server localhost:9092 --describe --broker 1 --all': 'Show all configs of a broker, including defaults',
    '--bootstrap-server localhost:9092 --alter --topic orders --delete-config retention.ms':
      'Reset a config to its default',
  },
};

function altersOnlyCredentials(options: readonly OptionToken[]): boolean {
  const configs = options
    .filter(({ name }) => /^(?:add|delete)-config/.test(name))
    .flatMap(({ value = '' }) => value.replace(/\[[^[\]]*\]/g, '').split(','));
  return configs.length > 0 && configs.every((config) => config.trim().startsWith('SCRAM-SHA-'));
}

/** Errors for which Kafka's tool prints only the message. */
const MESSAGE_ONLY_EXCEPTIONS = [
  'java.lang.IllegalArgumentException',
  'org.apache.kafka.common.errors.InvalidConfigurationException',
  'org.apache.kafka.common.errors.UnsupportedVersionException',
];

function isMessageOnly(error: unknown): boolean {
  return (
    error instanceof JavaException &&
    (MESSAGE_ONLY_EXCEPTIONS.includes(error.className) || error.className.startsWith('joptsimple.'))
  );
}

export const tool = joptTool(SPEC, async (line, io) => {
  try {
    const entities = checkArgs(line, resourceNameLookup(io, addressOf(line)));
    if (line.has('alter')) {
      const { alter } = await import('./alter.ts');
      await alter(line, entities, io);
    } else {
      const { describe } = await import('./describe.ts');
      await describe(line, entities, io);
    }
  } catch (error) {
    if (isMessageOnly(error))
      throw javaFailure(error, { stderr: `${javaMessageOf(error)}\n` }, withoutClassNames(javaMessageOf(error)));
    const [args, reason] = [line.args.map(withoutSecrets).join(' '), javaTrace(error)];
    throw javaFailure(error, {
      stderr: `Error while executing config command with args '${args}'\n${reason}\n`,
      reason,
    });
  }
});
