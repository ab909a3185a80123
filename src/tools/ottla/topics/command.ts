import { KafkaError } from '../../../base/kafka-error.ts';
import { about, counted } from '../../../base/text/counts.ts';
import type { RecordCounter } from '../../../inspect/record-counter.ts';
import type { GroupObserver } from '../../../inspect/verdict/observer.ts';
import { tool as kafkaTopics } from '../../kafka/topics/command.ts';
import { printJson } from '../../shared/json-output.ts';
import { type Example, notEmpty, ottlaProgram, outputFormat, runProgram } from '../../shared/options/ottla-command.ts';
import { runGuarded } from '../../shared/run-guarded.ts';
import { draw } from '../../shared/terminal/terminal.ts';
import { type Tool, ToolExit, type ToolIo } from '../../shared/tool.ts';

const EXAMPLES: readonly Example[] = [
  { does: 'see all topics: partitions, records, size, who reads them', line: 'ottla topics' },
  { does: 'the same, again every second', line: 'ottla topics --watch' },
  { does: 'make a topic', line: 'ottla topics --create --topic orders --partitions 3' },
  { does: 'delete all records of a topic; the topic stays', line: 'ottla topics empty orders' },
];

/** The actions of kafka-topics, which takes one dash or two. A command line with one of them is passed to that tool. */
const KAFKA_ACTION = /^--?(?:list|create|delete|alter|describe|version)(?:=|$)/;

interface Options {
  readonly bootstrapServer?: string;
  readonly commandConfig?: string;
  readonly output?: 'text' | 'json';
  readonly internal?: boolean;
}

/** `--watch` runs the command again in this process, and then only the new records are read. */
let counter: RecordCounter | undefined;
let observer: GroupObserver | undefined;

async function show(names: readonly string[], options: Options, io: ToolIo): Promise<void> {
  const [
    { withOttlaAdmin },
    { topicOverviews },
    { overviewTable, transactionsNote, verdictsNote },
    counting,
    observing,
    { localAccounts },
  ] = await Promise.all([
    import('../../shared/connection/ottla-session.ts'),
    import('../../../inspect/topic-overview.ts'),
    import('./print.ts'),
    import('../../../inspect/record-counter.ts'),
    import('../../../inspect/verdict/observer.ts'),
    import('../../shared/local-nodes/local-accounts.ts'),
  ]);
  counter ??= new counting.RecordCounter();
  const { topics, none } = await withOttlaAdmin('ottla topics', options, io, async (admin) => {
    const more = options.commandConfig === undefined ? [] : ['--command-config', options.commandConfig];
    const terminal = { command: 'ottla', bootstrapServers: admin.config.bootstrapServers.join(','), options: more };
    observer = new observing.GroupObserver(localAccounts(admin, io), terminal, observer);
    const found = await topicOverviews(admin, names, options.internal === true, counter, observer);
    if (found.length > 0) return { topics: found, none: '' };
    const { noTopicsSentence } = await import('../../shared/refusals/hidden-topics.ts');
    return { topics: found, none: await noTopicsSentence(admin, 'ottla topics') };
  });
  if (options.output === 'json') printJson(io, topics);
  else if (topics.length > 0) draw(io, await overviewTable(topics, io.terminal.stdout ? io.columns : undefined));
  else io.stderr.write(`${none}\n`);
  if (options.output !== 'json')
    (io.terminal.stdout ? io.stdout : io.stderr).write(
      transactionsNote(topics) + verdictsNote(topics, io.terminal.stdout),
    );
}

async function empty(names: readonly string[], options: Options, io: ToolIo): Promise<void> {
  const [{ withOttlaAdmin }, { emptyTopics }] = await Promise.all([
    import('../../shared/connection/ottla-session.ts'),
    import('./empty.ts'),
  ]);
  const emptied = await withOttlaAdmin('ottla topics', options, io, (admin) => emptyTopics(admin, names));
  if (options.output === 'json') printJson(io, emptied);
  else
    for (const { topic, deleted, isEstimate } of emptied)
      io.stdout.write(`${topic}: ${about(isEstimate)}${counted(deleted, 'record', String)} deleted\n`);
}

/** `ottla topics`: shows an overview, or runs kafka-topics. */
async function run(argv: readonly string[], io: ToolIo): Promise<number> {
  if (argv.some((word) => KAFKA_ACTION.test(word))) return runGuarded(kafkaTopics, argv, io, true);
  const program = ottlaProgram('ottla topics', 'Shows topics, and does all that kafka-topics does.', EXAMPLES, io);
  const withOptions = (command: typeof program) =>
    command
      .option('--bootstrap-server <host:port,...>', 'brokers to ask (default: those that run here)', notEmpty)
      .option('--command-config <file>', "Kafka's client settings, for TLS and SASL", notEmpty)
      .option('--output <format>', 'text or json (default: text)', outputFormat);
  withOptions(program)
    .argument('[topic...]', 'show only these topics')
    .option('--internal', "show Kafka's own topics, too")
    .option('--watch', 'show it again every second')
    .enablePositionalOptions()
    .addHelpText('after', '\nkafka-topics --help explains --list, --create, --delete, --alter and --describe.\n')
    .action((names: string[], options: Options) => show(names, options, io));
  withOptions(program.command('empty <topic...>'))
    .description('delete all records of topics; the topics and their consumers stay')
    .action((names: string[], options: Options) => empty(names, { ...program.opts<Options>(), ...options }, io));
  try {
    return await runProgram(program, argv, io);
  } catch (error) {
    if (error instanceof KafkaError) throw new ToolExit(1, { stderr: `ottla topics: ${error.message}\n` });
    throw error;
  }
}

export const tool: Tool = {
  name: 'topics',
  answersInJson: true,
  run,
};
