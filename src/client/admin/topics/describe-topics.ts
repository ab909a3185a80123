import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Node } from '../../../common/network/connection.ts';
import { errorOf, namedError } from '../../../common/network/errors.ts';
import {
  type MetadataResponse,
  metadataRequest,
  metadataResponse,
} from '../../../common/protocol/messages/03-metadata.ts';
import {
  type DescribeTopicPartitionsResponse,
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
} from '../../../common/protocol/messages/75-describe-topic-partitions.ts';
import type { KafkaClient } from '../../client.ts';
import { metadataBody } from '../../metadata.ts';
import type { CallOptions, Results, Uuid } from '../../types.ts';

export interface TopicPartitionInfo {
  readonly partition: number;
  /** null when the partition has no leader. */
  readonly leader: Node | null;
  /** Unknown brokers have an empty host and port -1. */
  readonly replicas: readonly Node[];
  readonly isr: readonly Node[];
  /** Eligible leader replicas (KIP-966); undefined when the broker did not report them. */
  readonly eligibleLeaderReplicas: readonly Node[] | undefined;
  readonly lastKnownElr: readonly Node[] | undefined;
}

export interface TopicDescription {
  readonly name: string;
  readonly topicId: Uuid;
  readonly isInternal: boolean;
  /** Ordered by partition number. */
  readonly partitions: readonly TopicPartitionInfo[];
}

type DescribedTopic = DescribeTopicPartitionsResponse['topics'][number];
type DescribedPartition = DescribedTopic['partitions'][number];

type PagedOptions = CallOptions & { readonly partitionSizeLimit?: number };

const DEFAULT_PARTITION_LIMIT = 2000;

/**
 * Describes topics by name. Uses DescribeTopicPartitions with a cursor (KIP-966), or Metadata if the broker does not
 * support that. A topic that does not exist has the result UNKNOWN_TOPIC_OR_PARTITION.
 */
export async function describeTopics(
  client: KafkaClient,
  topics: readonly string[],
  options: PagedOptions = {},
): Promise<Results<string, TopicDescription>> {
  const results: Results<string, TopicDescription> = new Map();
  for (const topic of topics) {
    const text = `The given topic name '${topic}' cannot be represented in a request.`;
    if (topic === '') results.set(topic, namedError('INVALID_TOPIC_EXCEPTION', text));
  }
  const names = [...new Set(topics)].filter((topic) => topic !== '').sort();
  const found = names.length === 0 ? results : await describeNamed(client, names, options);
  for (const topic of topics) {
    if (topic !== '') results.set(topic, found.get(topic) ?? notFound(topic));
  }
  return results;
}

function notFound(topic: string): KafkaError {
  return namedError('UNKNOWN_TOPIC_OR_PARTITION', `Topic ${topic} not found.`);
}

async function describeNamed(
  client: KafkaClient,
  names: readonly string[],
  options: PagedOptions,
): Promise<Results<string, TopicDescription>> {
  try {
    return await describeByCursor(client, names, options);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'UNSUPPORTED_VERSION') throw error;
    const topics = names.map((name) => ({ name }));
    return describeThroughMetadata(client, topics, options, (topic) => topic.name ?? '');
  }
}

async function describeByCursor(
  client: KafkaClient,
  names: readonly string[],
  options: PagedOptions,
): Promise<Results<string, TopicDescription>> {
  const described = new Map<string, DescribedTopic>();
  let cursor: DescribeTopicPartitionsResponse['nextCursor'] = null;
  do {
    const firstName: string = cursor?.topicName ?? '';
    const currentCursor: DescribeTopicPartitionsResponse['nextCursor'] = cursor;
    const response: DescribeTopicPartitionsResponse = await client.request({
      name: 'describeTopicPartitions',
      node: 'any',
      timeoutMs: options.timeoutMs,
      request: describeTopicPartitionsRequest,
      response: describeTopicPartitionsResponse,
      body: () => ({
        topics: names.filter((name) => name >= firstName).map((name) => ({ name })),
        responsePartitionLimit: options.partitionSizeLimit ?? DEFAULT_PARTITION_LIMIT,
        cursor: currentCursor,
      }),
    });
    for (const topic of response.topics) mergeTopic(described, topic);
    cursor = response.nextCursor;
  } while (cursor !== null);
  if (!client.metadata.isReady) await client.refreshNodes();
  const nodeOf = nodesOf(client);
  const results: Results<string, TopicDescription> = new Map();
  for (const [name, topic] of described) {
    results.set(name, errorOf(topic.errorCode) ?? description(topic, topic.partitions, nodeOf));
  }
  return results;
}

// The partition limit can split a topic over several responses.
function mergeTopic(described: Map<string, DescribedTopic>, topic: DescribedTopic): void {
  const name = topic.name ?? '';
  const known = described.get(name);
  if (known === undefined) described.set(name, topic);
  else known.partitions.push(...topic.partitions);
}

/** Describes topics by id. An unknown id has the result UNKNOWN_TOPIC_ID. */
export function describeTopicsById(
  client: KafkaClient,
  topicIds: readonly Uuid[],
): Promise<Results<Uuid, TopicDescription>> {
  const topics = topicIds.map((topicId) => ({ topicId, name: null }));
  return describeThroughMetadata(client, topics, {}, (topic) => topic.topicId);
}

async function describeThroughMetadata(
  client: KafkaClient,
  topics: readonly { readonly name: string | null; readonly topicId?: Uuid }[],
  options: CallOptions,
  keyOf: (topic: { readonly name: string | null; readonly topicId: Uuid }) => string,
): Promise<Results<string, TopicDescription>> {
  const response = await client.request({
    name: 'describeTopics',
    node: 'any',
    timeoutMs: options.timeoutMs,
    request: metadataRequest,
    response: metadataResponse,
    body: (_timeoutMs, version) => metadataBody(topics, version),
  });
  client.updateMetadata(response);
  const nodeOf = nodesOf(client);
  const results: Results<string, TopicDescription> = new Map();
  for (const topic of response.topics) {
    const partitions = topic.partitions.map((data) => ({ ...data, eligibleLeaderReplicas: null, lastKnownElr: null }));
    results.set(keyOf(topic), errorOf(topic.errorCode) ?? description(topic, partitions, nodeOf));
  }
  return results;
}

/** A description as a Metadata response, with which another client can go to the leaders at once. It has no leader epochs. */
export function asMetadataResponse({ metadata }: KafkaClient, topic: TopicDescription): MetadataResponse {
  const partitions = topic.partitions.map(({ partition, leader, replicas, isr }) => ({
    errorCode: 0,
    partitionIndex: partition,
    leaderId: leader?.id ?? -1,
    leaderEpoch: -1,
    replicaNodes: replicas.map(({ id }) => id),
    isrNodes: isr.map(({ id }) => id),
    offlineReplicas: [],
  }));
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    clusterId: metadata.clusterId,
    controllerId: metadata.controllerId,
    clusterAuthorizedOperations: -1,
    brokers: Array.from(metadata.brokers.values(), ({ id, ...address }) => ({ nodeId: id, ...address })),
    topics: [{ ...topic, errorCode: 0, topicAuthorizedOperations: -1, partitions }],
  };
}

function nodesOf(client: KafkaClient): (id: number) => Node {
  const { brokers } = client.metadata;
  return (id) => brokers.get(id) ?? { id, host: '', port: -1, rack: null };
}

function description(
  topic: Pick<DescribedTopic, 'name' | 'topicId' | 'isInternal'>,
  partitions: readonly DescribedPartition[],
  nodeOf: (id: number) => Node,
): TopicDescription {
  return {
    name: topic.name ?? '',
    topicId: topic.topicId,
    isInternal: topic.isInternal,
    partitions: partitions.map((data) => partitionInfo(data, nodeOf)).sort((a, b) => a.partition - b.partition),
  };
}

function partitionInfo(partition: DescribedPartition, nodeOf: (id: number) => Node): TopicPartitionInfo {
  const leader = partition.leaderId < 0 ? null : nodeOf(partition.leaderId);
  return {
    partition: partition.partitionIndex,
    leader: leader === null || leader.port < 0 ? null : leader,
    replicas: partition.replicaNodes.map(nodeOf),
    isr: partition.isrNodes.map(nodeOf),
    eligibleLeaderReplicas: partition.eligibleLeaderReplicas?.map(nodeOf),
    lastKnownElr: partition.lastKnownElr?.map(nodeOf),
  };
}
