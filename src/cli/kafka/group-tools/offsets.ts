import { type CommittedOffset, listConsumerGroupOffsets } from '../../../client/admin/groups/group-offsets.ts';
import { describeTopics, type TopicDescription } from '../../../client/admin/topics/describe-topics.ts';
import { listOffsetsAt } from '../../../client/admin/topics/offsets.ts';
import type { Result } from '../../../client/types.ts';
import { causesOf } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { hintedKafkaError } from '../../../common/base/text/hint.ts';
import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { namedError } from '../../../common/network/errors.ts';
import { logLine } from '../../java/log-line.ts';
import { isTerminalOutput } from '../../terminal/terminal.ts';
import { unknownTopicMessage } from '../admin/not-found-messages.ts';
import { futureException, type GroupsContext, runtimeException, throwableText } from './context.ts';

export async function orRuntimeException<T>(call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    throw runtimeException(futureException(error));
  }
}

function valueOrThrow<T>(result: Result<T> | undefined): T | undefined {
  if (result instanceof KafkaError) throw runtimeException(futureException(result));
  return result;
}

/** The offsets that the group has committed, by `topic-partition`. As in Kafka, a negative commit is listed without an offset. */
export async function committedOffsets(context: GroupsContext, groupId: string): Promise<Map<string, CommittedOffset>> {
  const { client, timeoutMs } = context;
  const groups = new Map([[groupId, undefined]]);
  const results = await orRuntimeException(listConsumerGroupOffsets(client, groups, { timeoutMs }));
  return valueOrThrow(results.get(groupId)) ?? new Map();
}

/** The offsets at a time in ms or at an OffsetSpec, by `topic-partition`; -1 when there is none. */
export async function logOffsets(
  context: GroupsContext,
  partitions: readonly TopicPartition[],
  timestamp: number,
): Promise<Map<string, number>> {
  const offsets = new Map<string, number>();
  if (partitions.length === 0) return offsets;
  const { client, timeoutMs } = context;
  const results = await orRuntimeException(
    listOffsetsAt(client, partitions, timestamp, { timeoutMs, failOnUnknownTopic: true }),
  );
  for (const [name, result] of results) {
    throwOnTopicError(context, name, result);
    const found = valueOrThrow(result);
    if (found !== undefined) offsets.set(name, found.offset);
  }
  return offsets;
}

/**
 * The messages of Java's admin client for a leader lookup of an invalid or unknown topic
 * (`PartitionLeaderStrategy.handleTopicError`).
 */
const TOPIC_ERROR_MESSAGES = {
  INVALID_TOPIC_EXCEPTION: (topic: string) => ({
    line: `Received invalid topic error for topic ${topic} in \`Metadata\` response`,
    reason: `due to invalid topic \`${topic}\``,
  }),
  UNKNOWN_TOPIC_OR_PARTITION: (topic: string) => ({
    line: `Received unknown topic error for topic ${topic}`,
    reason: `because metadata for topic \`${topic}\` could not be found`,
  }),
};

function throwOnTopicError({ client, io }: GroupsContext, name: string, result: unknown): void {
  const errorName = result instanceof KafkaError ? result.errorName : undefined;
  if (errorName !== 'INVALID_TOPIC_EXCEPTION' && errorName !== 'UNKNOWN_TOPIC_OR_PARTITION') return;
  const { line, reason } = TOPIC_ERROR_MESSAGES[errorName](name.slice(0, name.lastIndexOf('-')));
  if (!io.terminal.stderr) {
    logLine(io, 'ERROR', `${client.config.logPrefix}${line}`, LEADER_LOGGER);
    io.stderr.write(`${throwableText(namedError(errorName))}\n`);
  }
  throw runtimeException(
    futureException(namedError(errorName, `Failed to fetch metadata for partition ${name} ${reason}`)),
  );
}

/** At a terminal, throws at once for an unknown topic or partition. Kafka's tool retries until its timeout. */
export async function failFastOnUnknownPartitions(
  { client, io }: GroupsContext,
  partitions: readonly TopicPartition[],
): Promise<void> {
  if (!isTerminalOutput(io)) return;
  const lastPartitions = new Map(
    partitions
      .toSorted((a, b) => a.partition - b.partition)
      .map((topicPartition) => [topicPartition.topic, topicPartition.partition]),
  );
  for (const [topic, partition] of lastPartitions) {
    const text = await unknownTopicMessage(client, io, topic, partition);
    if (text !== undefined) throw hintedKafkaError('UNKNOWN_TOPIC_OR_PARTITION', text);
  }
}

const LEADER_LOGGER = 'org.apache.kafka.clients.admin.internals.PartitionLeaderStrategy';

/** Describes the topics of `partitions`. Throws when a topic does not exist. */
export async function topicsOf(
  context: GroupsContext,
  partitions: readonly TopicPartition[],
): Promise<TopicDescription[]> {
  const names = [...new Set(partitions.map(({ topic }) => topic))];
  if (names.length === 0) return [];
  const { client, timeoutMs } = context;
  const results = await orRuntimeException(describeTopics(client, names, { timeoutMs }));
  return [...results.values()].flatMap((result) => valueOrThrow(result) ?? []);
}

/** The names (`topic-partition`) of all partitions of the topics, and of those that have a leader. */
export function partitionNames(topics: readonly TopicDescription[]): { all: Set<string>; withLeader: Set<string> } {
  const all = new Set<string>();
  const withLeader = new Set<string>();
  for (const topic of topics) {
    for (const { partition, leader } of topic.partitions) {
      const name = partitionName(topic.name, partition);
      all.add(name);
      if (leader !== null) withLeader.add(name);
    }
  }
  return { all, withLeader };
}

/**
 * At a terminal, replaces UNKNOWN_TOPIC_OR_PARTITION by an error that names the missing topic, which the broker's
 * message does not.
 */
export async function withTopicName(
  { client, io }: GroupsContext,
  topics: readonly string[],
  error: unknown,
): Promise<unknown> {
  const kafkaError = causesOf(error).find((cause) => cause instanceof KafkaError);
  if (!isTerminalOutput(io) || kafkaError?.errorName !== 'UNKNOWN_TOPIC_OR_PARTITION') return error;
  for (const topic of new Set(topics)) {
    const text = await unknownTopicMessage(client, io, topic);
    if (text !== undefined) return hintedKafkaError('UNKNOWN_TOPIC_OR_PARTITION', text);
  }
  return error;
}
