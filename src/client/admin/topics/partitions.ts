import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { errorOf, throwIfError } from '../../../common/network/errors.ts';
import { electLeadersRequest, electLeadersResponse } from '../../../common/protocol/messages/43-elect-leaders.ts';
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from '../../../common/protocol/messages/45-alter-partition-reassignments.ts';
import {
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
} from '../../../common/protocol/messages/46-list-partition-reassignments.ts';
import type { KafkaClient } from '../../client.ts';
import type { CallOptions, ChangeOptions, Results } from '../../types.ts';
import { byTopic, partitionsByTopic } from '../by-topic.ts';
import { sendToController } from '../controller-call.ts';

const FIRST_VERSION_WITH_ELECTION_TYPE = 1;

export const ElectionType = { PREFERRED: 0, UNCLEAN: 1 } as const;

/** Elects leaders; `partitions` undefined = all partitions that need it. Results by `topic-partition`. */
export async function electLeaders(
  client: KafkaClient,
  electionType: number,
  partitions: readonly TopicPartition[] | undefined,
  options: ChangeOptions = {},
): Promise<Results<string, undefined>> {
  const topicPartitions =
    partitions === undefined
      ? null
      : partitionsByTopic(partitions).map(([topic, numbers]) => ({ topic, partitions: numbers }));
  const response = await sendToController(client, {
    name: 'electLeaders',
    servedByControllers: true,
    request: electLeadersRequest,
    response: electLeadersResponse,
    body: (timeoutMs, version) => {
      options.onSend?.((partitions ?? []).map(nameOfPartition));
      const isImplied = version < FIRST_VERSION_WITH_ELECTION_TYPE && electionType === ElectionType.PREFERRED;
      return { ...(isImplied ? {} : { electionType }), topicPartitions, timeoutMs };
    },
    errorCodes: (reply) => [reply.errorCode],
  });
  throwIfError(response.errorCode);
  const results: Results<string, undefined> = new Map();
  for (const { topic, partitionResult } of response.replicaElectionResults) {
    for (const { partitionId, errorCode, errorMessage } of partitionResult) {
      results.set(partitionName(topic, partitionId), errorOf(errorCode, errorMessage));
    }
  }
  return results;
}

/** Starts reassignments; `replicas` null cancels one (KIP-455). Results by `topic-partition`. */
export async function alterPartitionReassignments(
  client: KafkaClient,
  reassignments: readonly (TopicPartition & { readonly replicas: readonly number[] | null })[],
  options: ChangeOptions & { readonly allowReplicationFactorChange?: boolean } = {},
): Promise<Results<string, undefined>> {
  const topics = [...byTopic(reassignments)].map(([name, group]) => ({
    name,
    partitions: group.map(({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
  }));
  const response = await sendToController(client, {
    name: 'alterPartitionReassignments',
    timeoutMs: options.timeoutMs,
    servedByControllers: true,
    request: alterPartitionReassignmentsRequest,
    response: alterPartitionReassignmentsResponse,
    body: (timeoutMs) => {
      options.onSend?.(reassignments.map(nameOfPartition));
      const isFixed = options.allowReplicationFactorChange === false;
      return { timeoutMs, topics, ...(isFixed ? { allowReplicationFactorChange: false } : {}) };
    },
    errorCodes: (reply) => [reply.errorCode],
  });
  const requestError = errorOf(response.errorCode, response.errorMessage);
  const results: Results<string, undefined> = new Map();
  for (const { topic, partition } of reassignments) results.set(partitionName(topic, partition), requestError);
  if (requestError !== undefined) return results;
  for (const { name, partitions } of response.responses) {
    for (const { partitionIndex, errorCode, errorMessage } of partitions) {
      results.set(partitionName(name, partitionIndex), errorOf(errorCode, errorMessage));
    }
  }
  return results;
}

export interface PartitionReassignment extends TopicPartition {
  readonly replicas: readonly number[];
  readonly addingReplicas: readonly number[];
  readonly removingReplicas: readonly number[];
}

/** Running reassignments; `partitions` undefined = all. */
export async function listPartitionReassignments(
  client: KafkaClient,
  partitions?: readonly TopicPartition[] | undefined,
  options: CallOptions = {},
): Promise<PartitionReassignment[]> {
  const topics =
    partitions === undefined
      ? null
      : partitionsByTopic(partitions).map(([name, partitionIndexes]) => ({ name, partitionIndexes }));
  const response = await sendToController(client, {
    name: 'listPartitionReassignments',
    timeoutMs: options.timeoutMs,
    servedByControllers: true,
    request: listPartitionReassignmentsRequest,
    response: listPartitionReassignmentsResponse,
    body: (timeoutMs) => ({ timeoutMs, topics }),
    errorCodes: (reply) => [reply.errorCode],
  });
  throwIfError(response.errorCode, response.errorMessage);
  return response.topics.flatMap(({ name, partitions: ongoing }) =>
    ongoing.map(({ partitionIndex, replicas, addingReplicas, removingReplicas }) => ({
      topic: name,
      partition: partitionIndex,
      replicas,
      addingReplicas,
      removingReplicas,
    })),
  );
}
