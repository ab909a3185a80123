import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { LOCAL_BROKER } from '../../targeting/local-broker.ts';
import { MAX_PROMPTED_PARTITIONS, promptForNewTopic } from '../../terminal/new-topic.ts';
import { confirmDeletion, integerValidator, promptName, promptText } from '../../terminal/terminal.ts';
import { addressOf, withAdmin } from '../admin/admin-session.ts';
import { SHORT_TIMEOUTS } from '../admin/resource-name-lookup.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import type { TopicsCommandLine } from './options.ts';

async function promptForCreateArgs(
  line: TopicsCommandLine,
  admin: KafkaClient,
  names: readonly string[],
): Promise<string[]> {
  const isSpecified = (name: 'partitions' | 'replication-factor') =>
    line.has('replica-assignment') || line.has(name) || undefined;
  const specified = { partitions: isSpecified('partitions'), replicationFactor: isSpecified('replication-factor') };
  const { name, partitions, replicationFactor } = await promptForNewTopic(admin, names, specified);
  const answers = { '--topic': name, '--partitions': partitions, '--replication-factor': replicationFactor };
  return Object.entries(answers).flatMap(([option, value]) => (value === undefined ? [] : [option, String(value)]));
}

async function promptForPartitionCount(admin: KafkaClient, topic: string): Promise<string[]> {
  const described = (await describeTopics(admin, [topic])).get(topic);
  // The topic is a pattern or does not exist. The tool itself reports this later.
  const currentCount = described === undefined || described instanceof KafkaError ? 0 : described.partitions.length;
  const question = currentCount === 0 ? 'Number of partitions:' : `Number of partitions (${currentCount} now):`;
  return [
    '--partitions',
    await promptText(question, undefined, integerValidator(currentCount + 1, MAX_PROMPTED_PARTITIONS)),
  ];
}

async function promptForArgs(line: TopicsCommandLine, admin: KafkaClient, io: CommandContext): Promise<string[]> {
  let topic = line.valueOf('topic');
  const args: string[] = [];
  if (topic === undefined) {
    const names = (await listTopics(admin, { listInternal: false })).map(({ name }) => name).sort();
    if (line.has('create')) return promptForCreateArgs(line, admin, names);
    if (names.length === 0) throw new CommandError('FAILED', 'there are no topics');
    topic = await promptName(`Topic to ${line.has('delete') ? 'delete' : 'extend'}:`, names);
    args.push('--topic', topic);
    if (line.has('delete')) await confirmDeletion(io, `Delete topic ${topic} with all its records?`);
  }
  if (line.has('alter') && !line.has('partitions')) args.push(...(await promptForPartitionCount(admin, topic)));
  return args;
}

/** Prompts for the missing arguments, and returns the complete line. */
export async function promptForMissingArgs(parsed: TopicsCommandLine, io: CommandContext): Promise<TopicsCommandLine> {
  const line = parsed.has('bootstrap-server')
    ? parsed
    : parsed.with(['--bootstrap-server', await promptText('Broker:', LOCAL_BROKER)]);
  if (line.count('create', 'alter', 'delete') === 0) return line;
  if (line.has('topic') && (!line.has('alter') || line.has('partitions'))) return line;
  try {
    return line.with(
      await withAdmin(io, { ...addressOf(line), properties: SHORT_TIMEOUTS }, (admin) =>
        promptForArgs(line, admin, io),
      ),
    );
  } catch (error) {
    throw errorWithStackTrace(error);
  }
}
