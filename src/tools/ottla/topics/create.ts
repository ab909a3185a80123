import { KafkaError } from '../../../base/kafka-error.ts';
import { counted } from '../../../base/text/counts.ts';
import { waitUntilTopicsKnown } from '../../../client/admin/topics/known-topics.ts';
import { type CreatedTopic, createTopics } from '../../../client/admin/topics/topic-changes.ts';
import { ifAnswered } from '../../../client/results.ts';
import { nameText } from '../../../inspect/words.ts';
import { type Outcome, printOutcomes, sentenceOf } from '../../shared/daily/outcomes.ts';
import { failure } from '../../shared/daily/verbs.ts';
import { withProgress } from '../../shared/terminal/progress.ts';
import { canAsk } from '../../shared/terminal/terminal.ts';
import { askForNewTopic, newNameProblem } from '../../shared/topics/new-topic.ts';
import { configSuggestion, withConfigWords } from './configs.ts';
import { refuseWithoutName } from './names.ts';
import { COMMAND, type TopicsRun } from './run.ts';

/** Refuses more copies than there are brokers. */
export function checkReplicationFactor({ admin, options: { replicationFactor = 1 } }: TopicsRun): void {
  const { size } = admin.metadata.brokers;
  if (replicationFactor <= size) return;
  const problem = `${replicationFactor} replicas need ${replicationFactor} brokers, and the cluster has ${size} running`;
  throw failure(COMMAND, `${problem}. Use -r ${size}, or start more brokers.`);
}

function createdOutcome(topic: string, { topicId, numPartitions, replicationFactor }: CreatedTopic): Outcome {
  // Brokers before Kafka 2.4 do not tell the numbers, and none tells them to a user who may not read configs.
  const [partitions, replicas] = [numPartitions, replicationFactor].map((count) => (count > 0 ? count : null));
  const copies = replicas && replicas > 1 ? ` and ${replicas} replicas of each` : '';
  const text = `Created topic ${topic}${partitions ? ` with ${counted(partitions, 'partition')}` : ''}${copies}.`;
  return { json: { topic, created: true, topicId, partitions, replicationFactor: replicas }, text };
}

export async function createNamedTopics(typed: TopicsRun): Promise<void> {
  const run = withConfigWords(typed);
  const { admin, io, look, options, configs } = run;
  if (run.names.length === 0 && !canAsk(io)) refuseWithoutName('create');
  for (const name of run.names) {
    const problem = newNameProblem(name, []);
    if (problem !== undefined) throw failure(COMMAND, `no topic can be named ${nameText(name)}. ${problem}`);
  }
  const asked = run.names.length === 0 ? await askForNewTopic(admin, [...look.topics.keys()], options) : undefined;
  const names = asked === undefined ? run.names : [asked.name];
  const { partitions: numPartitions, replicationFactor } = { ...options, ...asked };
  const topics = names.map((name) => ({ name, numPartitions, replicationFactor, configs }));
  const results = await withProgress(io, { what: 'Creating' }, () => createTopics(admin, topics));
  const created = names.filter((name) => !(results.get(name) instanceof KafkaError));
  // The next command of a script must find the topics at every broker.
  await ifAnswered(waitUntilTopicsKnown(admin, created, { timeoutMs: look.timeoutMs }));
  const outcomes = [...results].map(([topic, result]): Outcome => {
    if (!(result instanceof KafkaError)) return createdOutcome(topic, result);
    const json = { topic, created: false };
    if (result.errorName === 'INVALID_REPLICATION_FACTOR') checkReplicationFactor(run);
    if (result.errorName !== 'TOPIC_ALREADY_EXISTS') {
      const hint = result.errorName === 'INVALID_CONFIG' ? configSuggestion(configs.keys()) : '';
      return { json, error: `topic ${topic} was not created. ${sentenceOf(result)}${hint}` };
    }
    if (options.ifNotExists) return { json, text: `Topic ${topic} exists already.` };
    return { json, error: `topic ${topic} exists already. Change it with alter, or add --if-not-exists.` };
  });
  const number = names.slice(1).find((name) => /^\d+$/.test(name));
  if (number !== undefined && numPartitions === undefined)
    io.stderr.write(
      `${number} is taken as the name of a topic. To give the number of partitions, write: -p ${number}\n`,
    );
  printOutcomes(COMMAND, io, options, outcomes);
}
