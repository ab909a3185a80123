import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../client/index.ts';
import { pollUntil } from '../../common/base/async/deadline.ts';
import { SCHEMAS_TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { closestName, similarName } from '../../common/base/text/closest.ts';
import { hintedMessageOf, hintText, joinMessages, type Message } from '../../common/base/text/hint.ts';
import type { Properties } from '../../common/configs/properties.ts';
import { errorOf, isRetriable, PeerError } from '../../common/network/errors.ts';
import { aclsMayHideTopics } from '../connection/security/hidden-topics.ts';
import { WaitReporter } from '../connection/wait-reporter.ts';
import type { CommandContext } from '../framework/context.ts';
import { CommandError, usageError } from '../framework/error.ts';
import { topicElsewhereHint } from '../instances/running-elsewhere.ts';
import { suggestOnTarget } from '../targeting/suggested-command.ts';
import { canPrompt, promptName } from '../terminal/terminal.ts';
import { toCommandError } from './messages.ts';

/** The longest time that a broker may take to list the topics. */
const TOPICS_TIMEOUT_MS = 10_000;
const RETRY_BACKOFF_MS = 100;
const NO_TOPICS_HINT = 'There are no topics yet.';
const NO_VISIBLE_TOPICS_HINT = 'There are no topics, or none that you may see.';
export const listHint = (io: CommandContext): Message =>
  hintText`For a list, run: [[${suggestOnTarget(io, 'ottla topics')}]]`;

/** Timeouts that the user has configured override the default. */
function topicsTimeoutMs({ config: { values } }: KafkaClient): number {
  const configured = (name: string): number => (values.isSet(name) ? values.number(name) : 0);
  const requestMs = Math.max(TOPICS_TIMEOUT_MS, configured('request.timeout.ms'));
  return configured('default.api.timeout.ms') || requestMs + configured('socket.connection.setup.timeout.ms');
}

/** Finds the topic for a command line that names none: the only topic, or the one that the user selects. */
export async function chooseTopic(properties: Properties, io: CommandContext): Promise<string> {
  if (!canPrompt(io) || io.output === 'json') throw usageError('missing topic', hintText`Usage: [[${io.name} TOPIC]]`);
  const client = await KafkaClient.create('admin', properties, new WaitReporter(io).environment);
  try {
    const topics = await listTopics(client, { timeoutMs: topicsTimeoutMs(client) });
    const names = topics.map(({ name }) => name).filter((name) => name !== SCHEMAS_TOPIC);
    const [only, ...rest] = names;
    if (only === undefined)
      throw usageError('missing topic', (await aclsMayHideTopics(client)) ? NO_VISIBLE_TOPICS_HINT : NO_TOPICS_HINT);
    return rest.length === 0 ? only : await promptName('Select a topic', names);
  } catch (error) {
    throw await toCommandError(error);
  } finally {
    client.close();
  }
}

/** The error for a missing topic, with a similar name; undefined when it exists or is hidden. Rejects with KafkaError. */
async function missingTopicError(
  client: KafkaClient,
  topic: string,
  io: CommandContext,
): Promise<CommandError | undefined> {
  const topics = await listTopics(client, { timeoutMs: topicsTimeoutMs(client), listInternal: true });
  if (topics.some(({ name }) => name === topic)) return undefined;
  const mayBeHidden = await aclsMayHideTopics(client);
  if (mayBeHidden) {
    const found = (await describeTopics(client, [topic], { timeoutMs: topicsTimeoutMs(client) })).get(topic);
    if (found instanceof KafkaError && found.errorName === 'TOPIC_AUTHORIZATION_FAILED') return undefined;
  }
  const names = topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name);
  const similar = closestName(topic, names);
  const fallbackHint = names.length > 0 ? listHint(io) : mayBeHidden ? NO_VISIBLE_TOPICS_HINT : NO_TOPICS_HINT;
  const hint = topicElsewhereHint(topic, io) ?? (similar === undefined ? fallbackHint : `Did you mean ${similar}?`);
  return new CommandError('UNKNOWN_TOPIC_OR_PARTITION', `unknown topic ${JSON.stringify(topic)}`, { hint });
}

/** The same error as one line, for Kafka's tools. */
export async function missingTopicText(
  client: KafkaClient,
  topic: string,
  io: CommandContext,
): Promise<Message | undefined> {
  const error = await missingTopicError(client, topic, io);
  return error && joinMessages([error.message, error.details.hint], '. ');
}

/** The notice for a topic that was just created. It mentions a similar existing name, in case of a typo. */
export async function createdTopicText(client: KafkaClient, topic: string): Promise<string> {
  const topics = await listTopics(client, { timeoutMs: topicsTimeoutMs(client) }).catch(() => []);
  const similar = similarName(
    topic,
    topics.map(({ name }) => name),
  );
  return `created the topic ${topic}${similar === undefined ? '' : `; did you mean ${similar}?`}`;
}

/** A suggested ottla command for a topic, on the same cluster as the running command. */
export function topicCommand(command: string, topic: string, io: CommandContext): string {
  return suggestOnTarget(io, command, topic.startsWith('-') ? ['--', topic] : [topic]);
}

/** An error text for a partition that a topic with `count` partitions does not have. */
export function missingPartitionText(topic: string, partition: number, count: number): string {
  const existing = count === 1 ? 'only partition 0' : `partitions 0 to ${count - 1}`;
  return `${topic} has no partition ${partition}; it has ${existing}`;
}

/**
 * Returns the number of partitions of each topic. A missing topic is rejected with the most similar name. With `create` it is
 * created instead, with that many partitions (true = the broker's default).
 * @param onMissing is called for a topic that is rejected, or that this call has created
 */
export async function partitionCounts(
  client: KafkaClient,
  topics: readonly string[],
  io: CommandContext,
  create?: number | true,
  onMissing?: (topic: string) => void,
): Promise<Map<string, number>> {
  const { clock } = client.environment;
  const deadlineMs = clock.nowMs() + topicsTimeoutMs(client);
  const created = new Set<string>();
  const found = await pollUntil(client.pollOptions(topicsTimeoutMs(client), RETRY_BACKOFF_MS), async () => {
    // After a disconnect, the next attempt detects whether the broker requires authentication.
    await client.fetchMetadata(topics, deadlineMs).catch((error: unknown) => {
      if (!(error instanceof PeerError && error.kind === 'gone')) throw error;
      return client.fetchMetadata(topics, deadlineMs);
    });
    const counts = new Map<string, number>();
    for (const name of topics) {
      const topic = client.metadata.topics.get(name);
      const error = errorOf(topic?.errorCode ?? 0);
      if (topic !== undefined && error === undefined) counts.set(name, topic.partitions.length);
      else if (error !== undefined && !isRetriable(error))
        throw new KafkaError(error.errorName, `topic ${name}: ${error.message}`);
      else if (error?.errorName === 'UNKNOWN_TOPIC_OR_PARTITION' && !created.has(name)) {
        // Without an error the topic exists: it was created a moment ago.
        const missing = create === undefined ? await missingTopicError(client, name, io) : undefined;
        if (missing !== undefined || (create !== undefined && (await createTopic(client, name, create))))
          onMissing?.(name);
        if (missing !== undefined) throw missing;
        created.add(name);
      }
    }
    return counts.size === topics.length && counts;
  });
  if (found === undefined)
    throw new CommandError('LEADER_NOT_AVAILABLE', `no broker leads the topic ${topics.join(', ')}`);
  return found;
}

/** Resolves to false when the topic exists already. */
async function createTopic(client: KafkaClient, name: string, partitions: number | true): Promise<boolean> {
  const numPartitions = partitions === true ? undefined : partitions;
  const { planTopicCreation } = await import('../../admin/operations/create-topics.ts');
  // The broker's metadata may not yet include a topic that another client has just created.
  const [report] = await (
    await planTopicCreation({ client }, [{ name, numPartitions }], { ifNotExists: true })
  ).apply();
  const { failure, created } = report ?? {};
  if (failure === undefined) return created !== undefined;
  const { cause, outcome } = failure;
  const message =
    outcome === 'refused' ? `topic ${name} cannot be created: ${cause.message}` : hintedMessageOf(failure);
  throw new CommandError((await toCommandError(cause)).code, message, { outcome });
}
