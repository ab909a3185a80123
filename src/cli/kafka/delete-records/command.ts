import { deleteRecords } from '../../../client/admin/topics/offsets.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { nameOfPartition, partitionName } from '../../../common/base/topic-partition.ts';
import type { CommandContext } from '../../framework/context.ts';
import { adminCommandFailed, javaToString } from '../../java/errors.ts';
import { logErrorUnlessTerminal } from '../../java/log-line.ts';
import { inPartitionHashOrder } from '../../records/partitions.ts';
import { withProgress } from '../../terminal/progress.ts';
import { canPrompt } from '../../terminal/terminal.ts';
import { addressOf, withAdmin } from '../admin/admin-session.ts';
import { findDuplicates } from '../admin/json-file.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { type Deletion, readOffsetFile } from './deletions.ts';
import { DELETE_RECORDS_OPTIONS } from './options.ts';

type DeleteRecordsCommandLine = CommandLine<typeof DELETE_RECORDS_OPTIONS>;

const SPEC: CommandLineSpec<typeof DELETE_RECORDS_OPTIONS> = {
  name: 'kafka-delete-records',
  summary: 'Delete the oldest records of partitions',
  options: DELETE_RECORDS_OPTIONS,
  helpMessage: 'This tool helps to delete records of the given partitions down to the specified offset.',
  parserErrors: 'message and trace',
  connects: { writes: true, deletesData: true },
  supportsJsonOutput: true,
  promptsWithoutArguments: canPrompt,
  mapError: errorWithStackTrace,
  examples: {
    '--bootstrap-server localhost:9092 --offset-json-file offsets.json':
      'Delete the records before the offsets in a file',
  },
};

const HANDLER_LOGGER = 'org.apache.kafka.clients.admin.internals.DeleteRecordsHandler';

function readDeletions(line: DeleteRecordsCommandLine, io: CommandContext): Deletion[] {
  const deletions = readOffsetFile(line.valueOf('offset-json-file') ?? '', io);
  const names = deletions.map(nameOfPartition);
  const duplicates = findDuplicates(names);
  if (duplicates.length > 0) {
    throw adminCommandFailed(`Offset json file contains duplicate topic partitions: ${duplicates.join(',')}`);
  }
  return inPartitionHashOrder(deletions);
}

function run(line: DeleteRecordsCommandLine, io: CommandContext): Promise<void> {
  return withAdmin(io, addressOf(line), async (admin) => {
    const deletions = line.has('offset-json-file')
      ? readDeletions(line, io)
      : await import('./prompts.ts').then(({ promptForDeletions }) => promptForDeletions(admin, io));
    if (line.output === 'text') io.stdout.write('Executing records delete operation\n');
    const results = await withProgress(io, { label: 'Deleting records' }, () => deleteRecords(admin, deletions));
    if (line.output === 'json') {
      printJson(
        io,
        [...results].map(([partition, result]) =>
          result instanceof KafkaError
            ? { partition, error: result.errorName, code: result.errorName, message: result.message }
            : { partition, lowWatermark: result },
        ),
      );
      return;
    }
    io.stdout.write('Records delete operation completed:\n');
    for (const { topic, partition } of deletions) {
      const name = partitionName(topic, partition);
      const result = results.get(name);
      if (!(result instanceof KafkaError)) {
        io.stdout.write(`partition: ${name}\tlow_watermark: ${result}\n`);
        continue;
      }
      io.stdout.write(`partition: ${name}\terror: ${javaToString(result)}\n`);
      const message = `DeleteRecords request for topic partition ${name} failed due to an unexpected error ${result.errorName}`;
      logErrorUnlessTerminal(io, admin.config.logPrefix + message, HANDLER_LOGGER);
    }
  });
}

export const tool = joptTool(SPEC, async (line, io) => {
  line.require('bootstrap-server');
  if (!canPrompt(io)) line.require('offset-json-file');
  await run(line, io);
});
