import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { listOffsetsAt } from '../../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { comparePartitions, nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { CommandError } from '../../framework/error.ts';
import { executionException, javaMessageOf, javaToString, javaTrace } from '../../java/errors.ts';
import { writeTable } from '../../terminal/terminal.ts';
import { addressOf, withAdmin, withExecutionException } from '../admin/admin-session.ts';
import { bootstrapAddressProblem } from '../admin/bootstrap-address.ts';
import { javaFailure } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { parseTime, partitionFilterOf, TerseError } from './filters.ts';
import { GET_OFFSETS_OPTIONS } from './options.ts';

type GetOffsetsCommandLine = CommandLine<typeof GET_OFFSETS_OPTIONS>;

const SPEC: CommandLineSpec<typeof GET_OFFSETS_OPTIONS> = {
  name: 'kafka-get-offsets',
  summary: 'Print the offsets of partitions',
  supportsJsonOutput: true,
  options: GET_OFFSETS_OPTIONS,
  helpMessage: 'An interactive shell for getting topic-partition offsets.',
  parserErrors: 'error occurred',
  connects: {},
  mapError,
  examples: {
    '--bootstrap-server localhost:9092 --topic orders': 'Show the end offsets',
    '--bootstrap-server localhost:9092 --topic orders --time earliest': 'Show the start offsets',
    '--bootstrap-server localhost:9092 --topic orders --time 1700000000000': 'Find the offset of a point in time',
  },
};

async function matchingPartitions(admin: KafkaClient, line: GetOffsetsCommandLine): Promise<TopicPartition[]> {
  const filter = partitionFilterOf(line.valueOf('topic-partitions'), line.valueOf('topic'), line.valueOf('partitions'));
  const excludeInternal = line.has('exclude-internal-topics');
  const listings = await withExecutionException(listTopics(admin, { listInternal: !excludeInternal }));
  const names = listings.map(({ name }) => name).filter((name) => filter.allowsTopic(name));
  const partitions: TopicPartition[] = [];
  if (names.length === 0) return partitions;
  for (const [topic, description] of await withExecutionException(describeTopics(admin, names))) {
    if (description instanceof KafkaError) throw executionException(description);
    for (const { partition } of description.partitions) {
      if (filter.allowsPartition(topic, partition)) partitions.push({ topic, partition });
    }
  }
  return partitions;
}

interface PartitionOffset extends TopicPartition {
  readonly offset: number;
}

async function fetchOffsets(line: GetOffsetsCommandLine, io: CommandContext): Promise<PartitionOffset[]> {
  if (line.has('topic-partitions') && line.count('topic', 'partitions') > 0) {
    throw new TerseError('--topic-partitions cannot be used with --topic or --partitions');
  }
  const timestamp = parseTime(line.valueOf('time') ?? 'latest');
  // The filter is parsed before the connection is opened, so that its errors come first.
  partitionFilterOf(line.valueOf('topic-partitions'), line.valueOf('topic'), line.valueOf('partitions'));
  const address = { ...addressOf(line), defaultClientId: 'GetOffsetShell' };
  return withAdmin(io, address, async (admin) => {
    const partitions = await matchingPartitions(admin, line);
    if (partitions.length === 0) {
      throw new TerseError('Could not match any topic-partitions with the specified filters');
    }
    const results = await withExecutionException(listOffsetsAt(admin, partitions, timestamp));
    const sorted = partitions.sort((a, b) => (nameOfPartition(a) < nameOfPartition(b) ? -1 : 1));
    const offsets: PartitionOffset[] = [];
    for (const partition of sorted) {
      const name = nameOfPartition(partition);
      const result = results.get(name);
      if (result instanceof KafkaError) {
        io.stderr.write(`Skip getting offsets for topic-partition ${name} due to error: ${javaToString(result)}\n`);
      } else if (result !== undefined && result.offset !== -1) offsets.push({ ...partition, offset: result.offset });
    }
    return offsets;
  });
}

async function print(
  offsets: readonly PartitionOffset[],
  line: GetOffsetsCommandLine,
  io: CommandContext,
): Promise<void> {
  if (line.output === 'json') printJson(io, offsets);
  else if (io.terminal.stdout) {
    const sorted = offsets.toSorted(comparePartitions);
    const rows = sorted.map(({ topic, partition, offset }) => [topic, String(partition), String(offset)]);
    await writeTable(io, ['Topic', 'Partition', 'Offset'], rows, 'No partition has such an offset.');
  } else {
    for (const { topic, partition, offset } of offsets) io.stdout.write(`${topic}:${partition}:${offset}\n`);
  }
}

function mapError(error: unknown): CommandError {
  const [reason, trace] = [javaMessageOf(error), error instanceof TerseError ? '' : `${javaTrace(error)}\n\n`];
  return javaFailure(error, { stderr: `Error occurred: ${reason}\n${trace}`, reason });
}

export const tool = joptTool(SPEC, async (line, io) => {
  line.require('bootstrap-server');
  const problem = bootstrapAddressProblem(line.valueOf('bootstrap-server') ?? '');
  if (problem !== undefined) line.reject(problem);
  await print(await fetchOffsets(line, io), line, io);
});
