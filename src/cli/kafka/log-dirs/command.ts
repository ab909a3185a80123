import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { describeLogDirs, type LogDirDescription, type ReplicaInfo } from '../../../client/admin/cluster/log-dirs.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { comparePartitions, partitionName } from '../../../common/base/topic-partition.ts';
import { exceptionName } from '../../../common/network/errors.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { executionException, parseInteger } from '../../java/errors.ts';
import { inPartitionHashOrder } from '../../records/partitions.ts';
import { writeTable } from '../../terminal/terminal.ts';
import { addressOf, withAdmin } from '../admin/admin-session.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { LOG_DIRS_OPTIONS } from './options.ts';

type LogDirsCommandLine = CommandLine<typeof LOG_DIRS_OPTIONS>;

const SPEC: CommandLineSpec<typeof LOG_DIRS_OPTIONS> = {
  name: 'kafka-log-dirs',
  summary: 'Show how much disk each partition takes',
  keywords: 'disk du df storage usage',
  supportsJsonOutput: true,
  options: LOG_DIRS_OPTIONS,
  helpMessage: 'This tool helps to query log directory usage on the specified brokers.',
  parserErrors: 'message and trace',
  connects: {},
  mapError: errorWithStackTrace,
  examples: {
    '--bootstrap-server localhost:9092 --describe': 'Show the size of each partition',
    '--bootstrap-server localhost:9092 --describe --topic-list orders': 'Show only one topic',
  },
};

function parseCommaList(text: string | undefined): string[] {
  return (text ?? '').split(',').filter((part) => part !== '');
}

function replicasOf(dir: LogDirDescription, topics: ReadonlySet<string>): ReplicaInfo[] {
  return inPartitionHashOrder(dir.replicas.filter(({ topic }) => topics.size === 0 || topics.has(topic)));
}

function logDirsJson(brokers: ReadonlyMap<number, readonly LogDirDescription[]>, topics: ReadonlySet<string>): unknown {
  return {
    brokers: [...brokers].map(([broker, dirs]) => ({
      broker,
      logDirs: dirs.map((dir) => ({
        partitions: replicasOf(dir, topics).map(({ topic, partition, sizeBytes, offsetLag, isFuture }) => ({
          partition: partitionName(topic, partition),
          size: sizeBytes,
          offsetLag,
          isFuture,
        })),
        error: dir.error === undefined ? null : exceptionName(dir.error),
        logDir: dir.logDir,
      })),
    })),
    version: 1,
  };
}

async function print(
  brokers: ReadonlyMap<number, readonly LogDirDescription[]>,
  line: LogDirsCommandLine,
  io: CommandContext,
): Promise<void> {
  const topics = new Set(parseCommaList(line.valueOf('topic-list')));
  if (line.output === 'json') printJson(io, logDirsJson(brokers, topics));
  else if (io.terminal.stdout) {
    const rows = [...brokers].flatMap(([broker, dirs]) =>
      dirs.flatMap((dir) =>
        replicasOf(dir, topics)
          .sort(comparePartitions)
          .map(({ topic, partition, sizeBytes, offsetLag }) => [
            String(broker),
            dir.logDir,
            partitionName(topic, partition),
            String(sizeBytes),
            String(offsetLag),
          ]),
      ),
    );
    const headers = [
      'Broker',
      { title: 'Directory', dropOrder: 2, shorten: 'middle' },
      'Partition',
      'Bytes',
      { title: 'Lag', dropOrder: 1 },
    ] as const;
    await writeTable(io, headers, rows, 'These brokers have no such partitions.');
  } else io.stdout.write(`${JSON.stringify(logDirsJson(brokers, topics))}\n`);
}

function describe(line: LogDirsCommandLine, io: CommandContext): Promise<void> {
  return withAdmin(io, addressOf(line), async (admin) => {
    const { nodes } = await describeCluster(admin);
    const existing = nodes.map(({ id }) => id).sort((a, b) => a - b);
    const requested = new Set(parseCommaList(line.valueOf('broker-list')).map(parseInteger));
    const unknown = [...requested].filter((id) => !existing.includes(id));
    if (unknown.length > 0) {
      const reason = `The given brokers do not exist from --broker-list: ${unknown.join(',')}. Current existent brokers: ${existing.join(',')}`;
      throw new CommandError('NOT_FOUND', reason, { kafka: { stderr: `ERROR: ${reason}\n`, reason } });
    }
    const queried = requested.size === 0 ? existing : existing.filter((id) => requested.has(id));
    const isPipedText = line.output === 'text' && !io.terminal.stdout;
    if (isPipedText) io.stdout.write('Querying brokers for log directories information\n');
    const brokers = new Map<number, readonly LogDirDescription[]>();
    for (const [id, dirs] of await describeLogDirs(admin, queried)) {
      if (dirs instanceof KafkaError) throw executionException(dirs);
      brokers.set(id, dirs);
    }
    if (isPipedText) io.stdout.write(`Received log directory information from brokers ${queried.join(',')}\n`);
    await print(brokers, line, io);
  });
}

export const tool = joptTool(SPEC, async (line, io) => {
  line.require('bootstrap-server', 'describe');
  await describe(line, io);
});
