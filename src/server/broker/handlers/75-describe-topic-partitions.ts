/**
 * DescribeTopicPartitions, key 75 (KIP-966): describes topics in the order of their names. A response has at
 * most min(responsePartitionLimit, max.request.partition.size.limit) partitions; `nextCursor` is the start of the next
 * page.
 */

import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  type DescribeTopicPartitionsRequest,
  type DescribeTopicPartitionsResponseInput,
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
} from '../../../common/protocol/messages/75-describe-topic-partitions.ts';
import type { TopicImage } from '../../metadata/metadata-image.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, partitionBy } from '../requests/permissions.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';
import { isValidTopicName } from './topic-names.ts';

type TopicResponse = NonNullable<DescribeTopicPartitionsResponseInput['topics']>[number];

export const describeTopicPartitions = defineHandler({
  request: describeTopicPartitionsRequest,
  response: describeTopicPartitionsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'TOPIC')],
  handle(services, request, context, reply) {
    const { access } = context;
    const isForAll = request.topics.length === 0;
    const [visible, denied] = partitionBy(topicNames(services, request), (name) =>
      isForAll ? access.has('DESCRIBE', 'TOPIC', name) : access.authorize('DESCRIBE', 'TOPIC', name),
    );
    const page = describePage(services, request, context, visible);
    const deniedResults = (isForAll ? [] : denied).map((name) => ({
      name,
      errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    }));
    reply({ ...page, topics: [...page.topics, ...deniedResults] });
  },
  errorResponse: (error, request) => ({
    topics: request.topics.map(({ name }) => ({ errorCode: error.code, name })),
  }),
});

/** Describes as many partitions as one response may have. */
function describePage(
  services: BrokerServices,
  request: DescribeTopicPartitionsRequest,
  context: RequestContext,
  names: readonly string[],
) {
  const limit = services.config.number('max.request.partition.size.limit');
  let partitionsLeft = Math.max(1, Math.min(limit, request.responsePartitionLimit));
  const topics: TopicResponse[] = [];
  for (const name of names) {
    if (partitionsLeft === 0) return { topics, nextCursor: { topicName: name, partitionIndex: 0 } };
    const topic = services.image.topic(name);
    if (topic === undefined) {
      if (request.topics.length > 0) topics.push(missingTopic(context, name));
      continue;
    }
    const start = request.cursor?.topicName === name ? request.cursor.partitionIndex : 0;
    const end = Math.min(topic.partitions.length, start + partitionsLeft);
    topics.push(knownTopic(services, context, topic, start, end));
    if (end < topic.partitions.length) return { topics, nextCursor: { topicName: name, partitionIndex: end } };
    partitionsLeft -= Math.max(0, end - start);
  }
  return { topics };
}

function topicNames(services: BrokerServices, request: DescribeTopicPartitionsRequest): string[] {
  const from = request.cursor?.topicName ?? '';
  const isForAll = request.topics.length === 0;
  const requested = isForAll ? [...services.image.topics()] : request.topics;
  const names = new Set(requested.map(({ name }) => name).filter((name) => name >= from));
  const { cursor } = request;
  if (cursor !== null && !isForAll && !names.has(cursor.topicName)) {
    const problem = 'DescribeTopicPartitionsRequest topic list should contain the cursor topic';
    throw new KafkaError('INVALID_REQUEST', `${problem}: ${cursor.topicName}`);
  }
  if (cursor !== null && cursor.partitionIndex < 0) {
    const problem = 'DescribeTopicPartitionsRequest cursor partition must be valid';
    throw new KafkaError('INVALID_REQUEST', `${problem}, received ${cursor.partitionIndex}`);
  }
  return [...names].sort();
}

function missingTopic({ access }: RequestContext, name: string): TopicResponse {
  return {
    errorCode: isValidTopicName(name) ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.INVALID_TOPIC_EXCEPTION,
    name,
    isInternal: INTERNAL_TOPICS.has(name),
    topicAuthorizedOperations: access.authorizedOperations('TOPIC', name),
  };
}

function knownTopic(
  services: BrokerServices,
  context: RequestContext,
  topic: TopicImage,
  start: number,
  end: number,
): TopicResponse {
  const { cluster } = services;
  return {
    name: topic.name,
    topicId: topic.id,
    isInternal: INTERNAL_TOPICS.has(topic.name),
    topicAuthorizedOperations: context.access.authorizedOperations('TOPIC', topic.name),
    partitions: topic.partitions.slice(start, end).map((partition, i) => ({
      partitionIndex: start + i,
      leaderId: cluster.hasListener(partition.leader, context) ? partition.leader : -1,
      leaderEpoch: partition.leaderEpoch,
      replicaNodes: partition.replicas,
      isrNodes: partition.isr,
      eligibleLeaderReplicas: partition.elr,
      lastKnownElr: partition.lastKnownElr,
      offlineReplicas: cluster.offlineReplicas(partition, context),
    })),
  };
}
