/** Changes of topics that return when every broker knows them. The controller answers before the brokers have read a change. */
import { KafkaError } from '../base/kafka-error.ts';
import {
  type AlterConfigOp,
  AlterConfigOpType,
  ConfigResourceType,
  ConfigSource,
  describeConfigs,
  incrementalAlterConfigs,
} from '../client/admin/configs.ts';
import { askEveryBroker } from '../client/admin/every-broker.ts';
import { waitUntilTopicsKnown } from '../client/admin/topics/known-topics.ts';
import { deleteTopics } from '../client/admin/topics/topic-changes.ts';
import type { KafkaClient, NodeChoice } from '../client/client.ts';
import { FIRST_VERSION_WITH_AUTO_TOPIC_CREATION } from '../client/metadata.ts';
import { metadataRequest, metadataResponse } from '../protocol/messages/03-metadata.ts';
import type { Decoded } from '../protocol/schema.ts';

const POLL_MS = 2;

const resourceOf = (name: string) => ({ type: ConfigResourceType.TOPIC, name });
const isUnknown = (error: unknown): boolean =>
  error instanceof KafkaError && error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';

/** Throws KafkaError REQUEST_TIMED_OUT. */
async function untilEveryBroker(
  client: KafkaClient,
  change: string,
  knows: (brokerId: number) => Promise<boolean>,
): Promise<void> {
  const { clock } = client.environment;
  const deadlineMs = clock.monotonicMs() + client.config.defaultApiTimeoutMs;
  await askEveryBroker(client, async (brokerId) => {
    while (!(await knows(brokerId))) {
      if (clock.monotonicMs() > deadlineMs)
        throw new KafkaError('REQUEST_TIMED_OUT', `broker ${brokerId} has not learned of ${change}`);
      await client.sleep(POLL_MS);
    }
  });
}

/** The topics among the names that one broker knows. */
async function topicsAt(
  client: KafkaClient,
  node: NodeChoice,
  names: readonly string[],
): Promise<Decoded<typeof metadataResponse>['topics']> {
  const response = await client.request({
    name: 'describeTopics',
    node,
    request: metadataRequest,
    response: metadataResponse,
    minVersion: FIRST_VERSION_WITH_AUTO_TOPIC_CREATION,
    body: () => ({ topics: names.map((name) => ({ name })), allowAutoTopicCreation: false }),
  });
  client.takeMetadata(response);
  return response.topics.filter(({ errorCode }) => errorCode === 0);
}

/** Waits until every broker knows the added partitions of topics, and serves those that it leads. */
export async function untilPartitionsKnown(
  client: KafkaClient,
  topics: readonly { readonly name: string; readonly partitions: number }[],
): Promise<void> {
  const names = topics.map(({ name }) => name);
  await untilEveryBroker(client, 'new partitions', async (node) => {
    const counts = new Map(
      (await topicsAt(client, node, names)).map(({ name, partitions }) => [name, partitions.length]),
    );
    return topics.every(({ name, partitions }) => (counts.get(name) ?? 0) >= partitions);
  });
  await waitUntilTopicsKnown(client, names);
}

/** The ids of topics, by name. */
export type TopicIds = ReadonlyMap<string, string>;

/** The topics among the names that exist now. The client also learns their partitions. */
export async function topicIdsOf(client: KafkaClient, names: readonly string[]): Promise<TopicIds> {
  const topics = names.length === 0 ? [] : await topicsAt(client, 'any', [...new Set(names)]);
  return new Map(topics.map(({ name, topicId }) => [name ?? '', topicId]));
}

/** Deletes topics, and waits until no broker knows them. */
export async function deleteEverywhere(client: KafkaClient, names: readonly string[]): Promise<void> {
  await deleteByIds(client, await topicIdsOf(client, names));
}

/** Deletes exactly these topics. Another one may take the name at any time, for example because a connected client asks for it. */
export async function deleteByIds(client: KafkaClient, topics: TopicIds): Promise<void> {
  if (topics.size === 0) return;
  const names = [...topics.keys()];
  for (const error of (await deleteTopics(client, names, { topicIds: topics })).values())
    if (error && error.errorName !== 'UNKNOWN_TOPIC_ID') throw error;
  await untilEveryBroker(client, `the deletion of ${names.join(', ')}`, async (node) =>
    (await topicsAt(client, node, names)).every(({ name, topicId }) => topics.get(name ?? '') !== topicId),
  );
}

export interface ConfigChange {
  readonly topic: string;
  /** Only SET and DELETE. */
  readonly ops: readonly AlterConfigOp[];
}

/** @param isSame compares a value that was set with the broker's way to write it */
export async function alterEverywhere(
  client: KafkaClient,
  changes: readonly ConfigChange[],
  isSame = (_name: string, wanted: string, found: string | null): boolean => wanted === found,
): Promise<void> {
  if (changes.length === 0) return;
  const resources = changes.map(({ topic }) => resourceOf(topic));
  const alterations = changes.map(({ topic, ops }) => ({ resource: resourceOf(topic), ops }));
  for (const error of await incrementalAlterConfigs(client, alterations)) if (error && !isUnknown(error)) throw error;
  await untilEveryBroker(client, 'changed configs', async (node) => {
    const described = await describeConfigs(client, resources, { node });
    return described.every(({ error, entries }, i) => {
      const own = entries.filter(({ source }) => source === ConfigSource.DYNAMIC_TOPIC_CONFIG);
      const isApplied = ({ name, op, value }: AlterConfigOp): boolean => {
        const entry = own.find((found) => found.name === name);
        return op === AlterConfigOpType.DELETE
          ? entry === undefined
          : !!entry && isSame(name, value ?? '', entry.value);
      };
      return error === undefined ? changes[i]?.ops.every(isApplied) : isUnknown(error);
    });
  });
}
