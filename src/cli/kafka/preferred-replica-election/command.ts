import { ADMIN_CONFIG, HELP_AND_VERSION, text } from '../../framework/tool-options/jopt.ts';
import { elect } from '../leader-election/command.ts';
import { LEADER_ELECTION_OPTIONS } from '../leader-election/options.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';

const OPTIONS = {
  ...HELP_AND_VERSION,
  'bootstrap-server': text('host:port', 'The brokers to connect to.'),
  'admin.config': ADMIN_CONFIG,
  'path-to-json-file': text(
    'file',
    'The partitions, as {"partitions": [{"topic": "orders", "partition": 0}]}. By default, all partitions.',
  ),
};

const SPEC: CommandLineSpec<typeof OPTIONS> = {
  name: 'kafka-preferred-replica-election',
  summary: 'Elect preferred leaders, with the options of Kafka 2',
  supportsJsonOutput: true,
  options: OPTIONS,
  helpMessage: 'This tool moves the leadership of partitions back to their preferred replicas.',
  parserErrors: 'message and trace',
  connects: { writes: true, deprecatedConfigOption: 'admin.config' },
  mapError: errorWithStackTrace,
  examples: { '--bootstrap-server localhost:9092': 'Elect the preferred leader of every partition' },
};

export const tool = joptTool(SPEC, (line, io) => {
  // The client properties already include this file.
  const options = line.options.filter(({ name }) => name !== 'admin.config');
  const scope = line.has('path-to-json-file') ? [] : ['--all-topic-partitions'];
  return elect(
    new CommandLine(LEADER_ELECTION_OPTIONS, options, line.args).with(['--election-type', 'preferred', ...scope]),
    io,
  );
});
