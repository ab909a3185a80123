import { ElectionType, electLeaders } from '../../../client/admin/topics/partitions.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, type ErrorCode } from '../../framework/error.ts';
import { printMessage } from '../../framework/render.ts';
import { adminCommandFailed, executionException, JavaException, javaToString } from '../../java/errors.ts';
import { clientSettings, printDeprecation } from '../../targeting/command-config.ts';
import { withProgress } from '../../terminal/progress.ts';
import { addressOf, withAdmin } from '../admin/admin-session.ts';
import { arrayIn, findDuplicates, objectOf, operationFailed, partitionIn, readJsonFile } from '../admin/json-file.ts';
import { resourceNameLookup } from '../admin/resource-name-lookup.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { JoptError } from '../parsers/jopt-error.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { LEADER_ELECTION_OPTIONS } from './options.ts';

type ElectionCommandLine = CommandLine<typeof LEADER_ELECTION_OPTIONS>;

const SPEC: CommandLineSpec<typeof LEADER_ELECTION_OPTIONS> = {
  name: 'kafka-leader-election',
  summary: 'Elect leaders of partitions',
  supportsJsonOutput: true,
  options: LEADER_ELECTION_OPTIONS,
  helpMessage:
    'This tool attempts to elect a new leader for a set of topic partitions. The type of elections supported are ' +
    'preferred replicas and unclean replicas.',
  parserErrors: 'message and trace',
  connects: { writes: true, deprecatedConfigOption: 'admin.config' },
  mapError: errorWithStackTrace,
  examples: {
    '--bootstrap-server localhost:9092 --election-type preferred --all-topic-partitions':
      'Elect the preferred leader of every partition',
    '--bootstrap-server localhost:9092 --election-type unclean --topic orders --partition 0':
      'Elect an out-of-sync replica; records may be lost',
  },
};

const TIMEOUT_MS = 30_000;

function promptHelpers(line: ElectionCommandLine, io: CommandContext) {
  const names = resourceNameLookup(io, addressOf(line));
  const choices = {
    topic: names.topic,
    'election-type': async () => ['preferred', 'unclean'],
    partition: () => names.partitionsOf(line.valueOf('topic') ?? ''),
  };
  const required = (...names: (keyof typeof LEADER_ELECTION_OPTIONS)[]) => {
    const missing = names.filter((name) => !line.has(name));
    const error = errorWithStackTrace(adminCommandFailed(`Missing required option(s): ${missing.join(', ')}`));
    if (missing.length > 0) throw line.errorOrPrompt(error, missing.slice(0, 1), choices);
  };
  return { required, choices };
}

function checkArgs(line: ElectionCommandLine, io: CommandContext): void {
  const { required, choices } = promptHelpers(line, io);
  required('bootstrap-server', 'election-type');
  line.forbidWith('admin.config', 'command-config');
  const targets = ['topic', 'all-topic-partitions', 'path-to-json-file'] as const;
  if (line.count(...targets) !== 1) {
    const error = adminCommandFailed(`One and only one of the following options is required: ${targets.join(', ')}`);
    throw line.count(...targets) === 0 ? line.errorOrPrompt(errorWithStackTrace(error), targets, choices) : error;
  }
  if (line.has('topic')) required('partition');
  if (!line.has('topic') && line.has('partition'))
    throw adminCommandFailed('Option partition is only allowed if topic is used');
}

function electionTypeOf(line: ElectionCommandLine): 'PREFERRED' | 'UNCLEAN' {
  const text = line.valueOf('election-type') ?? '';
  const name = text.toUpperCase();
  if (name === 'PREFERRED' || name === 'UNCLEAN') return name;
  throw new JoptError('OptionArgumentConversionException', `Cannot parse argument '${text}' of option election-type`);
}

function partitionsInFile(path: string, io: CommandContext): TopicPartition[] {
  const document = readJsonFile(path, io, 'Replica election data is empty');
  if (!document.has('partitions')) throw operationFailed('Replica election data is missing "partitions" field');
  const partitions = arrayIn(document, 'partitions').map(objectOf).map(partitionIn);
  const names = partitions.map(nameOfPartition);
  const duplicates = findDuplicates(names);
  if (duplicates.length > 0) {
    throw operationFailed(`Replica election data contains duplicate partitions: [${duplicates.join(', ')}]`);
  }
  return partitions;
}

/** Returns the selected partitions; undefined means all. */
function partitionsOf(line: ElectionCommandLine, io: CommandContext): TopicPartition[] | undefined {
  const file = line.valueOf('path-to-json-file');
  if (file !== undefined) return partitionsInFile(file, io);
  const topic = line.valueOf('topic');
  return topic === undefined ? undefined : [{ topic, partition: line.integerOf('partition') ?? 0 }];
}

function report(type: string, results: ReadonlyMap<string, KafkaError | undefined>, io: CommandContext): void {
  const elected = [...results].filter(([, result]) => result === undefined).map(([name]) => name);
  const isNoop = (result: KafkaError | undefined) => result?.errorName === 'ELECTION_NOT_NEEDED';
  const notNeeded = [...results].filter(([, result]) => isNoop(result)).map(([name]) => name);
  const failed = [...results].filter(([, result]) => result !== undefined && !isNoop(result));
  if (elected.length > 0) {
    printMessage(io, `Successfully completed leader election (${type}) for partitions ${elected.join(', ')}\n`);
  }
  if (notNeeded.length > 0) printMessage(io, `Valid replica already elected for partitions ${notNeeded.join(', ')}\n`);
  for (const [name, error] of failed) {
    printMessage(io, `Error completing leader election (${type}) for partition: ${name}: ${javaToString(error)}\n`);
  }
  if (failed.length > 0) throw adminCommandFailed(`${failed.length} replica(s) could not be elected`);
}

/** Converts an error of the whole request. Kafka's tool prints some of these errors to stdout. */
function topLevelFailure(error: unknown, io: CommandContext): unknown {
  if (!(error instanceof KafkaError)) return error;
  const messages: Readonly<Record<string, string>> = {
    REQUEST_TIMED_OUT: 'Timeout waiting for election results',
    CLUSTER_AUTHORIZATION_FAILED: 'Not authorized to perform leader election',
  };
  const message = messages[error.errorName];
  if (message === undefined) {
    return new JavaException('java.lang.RuntimeException', javaToString(executionException(error)), { cause: error });
  }
  printMessage(io, `${message}\n`);
  const { details } = errorWithStackTrace(adminCommandFailed(message));
  return new CommandError(error.errorName as ErrorCode, message, details);
}

export async function elect(line: ElectionCommandLine, io: CommandContext): Promise<void> {
  checkArgs(line, io);
  const type = electionTypeOf(line);
  const partitions = partitionsOf(line, io);
  if (line.has('admin.config')) printDeprecation(io, 'admin.config', 'command-config');
  const properties = new Map([
    ['default.api.timeout.ms', String(TIMEOUT_MS)],
    ['request.timeout.ms', String(TIMEOUT_MS / 2)],
    ...clientSettings(io),
  ]);
  await withAdmin(io, { ...addressOf(line), properties }, async (admin) => {
    const results = await withProgress(io, { label: 'Electing leaders' }, () =>
      electLeaders(admin, ElectionType[type], partitions),
    ).catch((error: unknown) => {
      throw topLevelFailure(error, io);
    });
    if (line.output === 'text') report(type, results, io);
    else {
      const entries = [...results].map(([partition, error]) => ({ partition, error: error?.errorName ?? null }));
      printJson(io, entries);
      if (entries.some(({ error }) => error !== null && error !== 'ELECTION_NOT_NEEDED'))
        throw new CommandError('FAILED', '');
    }
  });
}

export const tool = joptTool(SPEC, elect);
