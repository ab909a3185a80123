import { hintText } from '../../../common/base/text/hint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { type CommandError, usageError } from '../../framework/error.ts';
import { printMessage } from '../../framework/render.ts';
import { illegalArgument } from '../../java/errors.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { canPrompt } from '../../terminal/terminal.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { ACTIONS, altersConfigs, TOPICS_OPTIONS, type TopicsCommandLine } from './options.ts';
import { translateSubcommand } from './subcommands.ts';

const PARTITION_FILTER_OPTIONS = [
  'under-replicated-partitions',
  'under-min-isr-partitions',
  'at-min-isr-partitions',
  'unavailable-partitions',
] as const;

export type TopicsAction = (typeof ACTIONS)[number];

const SPEC: CommandLineSpec<typeof TOPICS_OPTIONS> = {
  name: 'kafka-topics',
  summary: 'Create, list, describe, extend and delete topics',
  options: TOPICS_OPTIONS,
  helpMessage: 'This tool helps to create, delete, describe, or change a topic.',
  noArgumentsMessage: 'Create, delete, describe, or change a topic.',
  parserErrors: 'message and trace',
  connects: { writes: ['create', 'alter', 'delete'], deletesData: ['delete'] },
  supportsJsonOutput: true,
  promptedActions: {
    create: ['topic', 'partitions', 'replication-factor', 'replica-assignment', 'config', 'if-not-exists'],
    alter: ['topic', 'partitions', 'if-exists'],
    delete: ['topic', 'if-exists'],
  },
  rewriteArgs: translateSubcommand,
  examples: {
    '--bootstrap-server localhost:9092 --create --topic orders --partitions 3': 'Create a topic',
    '--bootstrap-server localhost:9092 --list': 'List all topics',
    '--bootstrap-server localhost:9092 --describe --topic orders': 'Describe a topic',
    '--bootstrap-server localhost:9092 --alter --topic orders --partitions 6': 'Add partitions',
    '--bootstrap-server localhost:9092 --delete --topic orders': 'Delete a topic',
  },
};

const DESCRIBE_ONLY_OPTIONS = [...PARTITION_FILTER_OPTIONS, 'topics-with-overrides'] as const;

/** Checks the options that an action does not accept, in the order of Kafka's error messages. */
function checkForbidden(line: TopicsCommandLine, io: CommandContext): void {
  const allExcept = (...allowed: TopicsAction[]) => ACTIONS.filter((action) => !allowed.includes(action));
  const forbid = (option: keyof typeof TOPICS_OPTIONS & string, actions: readonly TopicsAction[]) => {
    line.forbidWith(option, ...actions);
  };
  if (line.has('create')) line.forbidWith('replica-assignment', 'partitions', 'replication-factor');
  if (altersConfigs(line, io)) {
    if (line.has('replica-assignment')) line.require('partitions');
  } else if (line.has('alter')) {
    const hint = ' (To alter topic configurations, the kafka-configs tool can be used.)';
    line.forbidCombination(['bootstrap-server', 'config'], ['alter'], hint);
    line.require('partitions');
  }
  forbid('config', allExcept('create', 'alter'));
  forbid('partitions', allExcept('create', 'alter'));
  forbid('replication-factor', allExcept('create'));
  forbid('replica-assignment', allExcept('create', 'alter'));
  for (const report of PARTITION_FILTER_OPTIONS) line.forbidWith(report, 'topics-with-overrides');
  for (const report of DESCRIBE_ONLY_OPTIONS) forbid(report, allExcept('describe'));
  forbid('if-exists', allExcept('alter', 'delete', 'describe'));
  forbid('if-not-exists', allExcept('create'));
  forbid('exclude-internal', allExcept('list', 'describe'));
}

function checkArgs(line: TopicsCommandLine, io: CommandContext): TopicsAction {
  line.requireOneAction(ACTIONS, '--list, --describe, --create, --alter or --delete');
  // Kafka 2 rejected --delete with --delete-config, whereas Kafka 4 would delete the whole topic.
  if (io.tool?.legacyUsages.has('--zookeeper') || io.tool?.legacyUsages.has('--deleteConfig'))
    line.forbidWith('delete-config', 'delete');
  if (line.has('delete-config') && !altersConfigs(line, io)) {
    io.stderr.write(
      'delete-config option is no longer supported and deprecated since version 4.0. ' +
        'The config will be fully removed in future releases.\n',
    );
  }
  if (!line.has('bootstrap-server')) throw errorWithStackTrace(illegalArgument('--bootstrap-server must be specified'));
  if (line.has('describe') && line.has('if-exists')) {
    if (!line.has('topic') && !line.has('topic-id')) {
      line.reject('--topic or --topic-id is required to describe a topic');
    }
    if (line.has('topic') && line.has('topic-id')) {
      printMessage(
        io,
        'Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID\n',
      );
    }
  }
  if (!line.has('list') && !line.has('describe')) line.require('topic');
  checkForbidden(line, io);
  return ACTIONS.find((action) => line.has(action)) ?? 'list';
}

/** Suggests the kafka-configs command for a user who typed `--alter` with configs. */
function useKafkaConfigsError(line: TopicsCommandLine, io: CommandContext): CommandError {
  const topic = line.explicitValuesOf('topic')[0] ?? 'TOPIC';
  const added = line.explicitValuesOf('config').map((config) => config.replace(/=([^=[]*,[^=]*)$/, '=[$1]'));
  const changes = Object.entries({ '--add-config': added, '--delete-config': line.explicitValuesOf('delete-config') });
  const args = changes.flatMap(([option, values]) => (values.length > 0 ? [option, values.join(',')] : []));
  const command = suggestOnTarget(io, io.calledAs.replace(/topics?/, 'configs'), [
    '--alter',
    '--topic',
    topic,
    ...args,
  ]);
  return usageError(hintText`the configs of a topic are changed by another tool:\n  [[${command}]]`);
}

export const tool = joptTool(SPEC, async (parsed, io) => {
  // Beside --partitions, Kafka 4 accepts and ignores --delete-config.
  const changesConfigs = parsed.has('config') || (parsed.has('delete-config') && !parsed.has('partitions'));
  if (io.terminal.stderr && parsed.has('alter') && changesConfigs && !altersConfigs(parsed, io))
    throw useKafkaConfigsError(parsed, io);
  const shouldPrompt = canPrompt(io) && parsed.count(...ACTIONS) === 1;
  const line = shouldPrompt ? await (await import('./prompts.ts')).promptForMissingArgs(parsed, io) : parsed;
  const action = checkArgs(line, io);
  await (await import('./actions.ts')).runAction(action, line, io);
});
