import { KafkaError } from '../../base/kafka-error.ts';
import { AlterConfigOpType, ConfigResourceType, incrementalAlterConfigs } from '../../client/admin/configs.ts';
import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import { deleteRecords } from '../../client/admin/topics/offsets.ts';
import { createPartitions, createTopics, deleteTopics } from '../../client/admin/topics/topic-changes.ts';
import type { KafkaClient } from '../../client/index.ts';
import { HttpError } from '../../http/answer.ts';

type Body = Readonly<Record<string, unknown>>;

/** Creates a topic from a {@link NewTopic} that a browser sent. */
export async function createTopic(client: KafkaClient, body: Body): Promise<void> {
  const { name } = body;
  if (typeof name !== 'string' || name === '') throw new HttpError(400, 'a topic needs a name');
  const configs = new Map<string, string>();
  for (const [config, value] of changedConfigs(body['configs'] ?? {})) if (value !== null) configs.set(config, value);
  const topic = {
    name,
    numPartitions: countOf(body, 'partitionCount'),
    replicationFactor: countOf(body, 'replicationFactor'),
    configs,
  };
  throwFirst(name, (await createTopics(client, [topic])).values());
}

/** Changes configs of a topic; null resets one to its default. */
export async function changeConfigs(client: KafkaClient, name: string, body: Body): Promise<void> {
  const ops = changedConfigs(body).map(([config, value]) => ({
    name: config,
    op: value === null ? AlterConfigOpType.DELETE : AlterConfigOpType.SET,
    value,
  }));
  throwFirst(
    name,
    await incrementalAlterConfigs(client, [{ resource: { type: ConfigResourceType.TOPIC, name }, ops }]),
  );
}

export async function addPartitions(client: KafkaClient, name: string, body: Body): Promise<void> {
  const totalCount = countOf(body, 'count');
  if (totalCount === undefined) throw new HttpError(400, 'count must be the new number of partitions');
  throwFirst(name, (await createPartitions(client, new Map([[name, { totalCount }]]))).values());
}

/** Deletes all records of a topic. */
export async function emptyTopic(client: KafkaClient, name: string): Promise<void> {
  const topic = (await describeTopics(client, [name])).get(name);
  if (topic === undefined || topic instanceof KafkaError)
    throw topic ?? new HttpError(404, `there is no topic ${name}`);
  const ends = topic.partitions.map(({ partition }) => ({ topic: name, partition, beforeOffset: -1 }));
  for (const result of (await deleteRecords(client, ends)).values()) {
    if (result instanceof KafkaError && result.errorName === 'POLICY_VIOLATION') {
      const ways = 'Delete the topic and create it again, or write a record without a value for each key.';
      throw new HttpError(422, `${name} is compacted, and Kafka does not empty compacted topics. ${ways}`);
    }
    if (result instanceof KafkaError) throw result;
  }
}

export async function deleteTopic(client: KafkaClient, name: string): Promise<void> {
  throwFirst(name, (await deleteTopics(client, [name])).values());
}

function throwFirst(name: string, results: Iterable<unknown>): void {
  for (const result of results) {
    if (!(result instanceof KafkaError)) continue;
    if (result.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') throw new HttpError(404, `there is no topic ${name}`);
    throw result;
  }
}

/** A count in a body; undefined when it is null or missing. */
function countOf(body: Body, field: string): number | undefined {
  const value = body[field] ?? undefined;
  if (value === undefined) return undefined;
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 1) return value;
  throw new HttpError(400, `${field} must be a whole number from 1 on, received ${JSON.stringify(value)}`);
}

function changedConfigs(value: unknown): [name: string, value: string | null][] {
  if (typeof value !== 'object' || value === null)
    throw new HttpError(400, 'configs must be an object of names and values');
  return Object.entries(value).map(([name, text]: [string, unknown]) => {
    if (text === null || typeof text === 'string') return [name, text];
    throw new HttpError(400, `the value of ${name} must be a text or null, received ${JSON.stringify(text)}`);
  });
}
