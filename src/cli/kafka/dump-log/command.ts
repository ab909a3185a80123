import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { DUMP_LOG_OPTIONS } from './options.ts';

const SPEC: CommandLineSpec<typeof DUMP_LOG_OPTIONS> = {
  name: 'kafka-dump-log',
  summary: 'Show the records and indexes in data files',
  options: DUMP_LOG_OPTIONS,
  helpMessage:
    'This tool helps to parse a log file and dump its contents to the console, useful for debugging a seemingly ' +
    'corrupt log segment.',
  parserErrors: 'uncaught',
  examples: {
    '--files orders-0/00000000000000000000.log': 'Show the batches of a segment',
    '--print-data-log --files orders-0/00000000000000000000.log': 'Show its records too',
    '--offsets-decoder --files __consumer_offsets-0/00000000000000000000.log': 'Read committed offsets',
    '--cluster-metadata-decoder --files __cluster_metadata-0/00000000000000000000.log': 'Read the metadata log',
  },
};

/** kafka-dump-log: shows the contents of files in a data directory, without a broker. */
export const tool = joptTool(SPEC, async (line, io) => {
  line.require('files');
  const { dumpFiles } = await import('./dump.ts');
  return await dumpFiles(line, io);
});
