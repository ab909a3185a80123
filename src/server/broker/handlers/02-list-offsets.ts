/**
 * ListOffsets, key 2: finds offsets by timestamp. Special timestamps: -1 latest, -2 earliest, -3 (v7)
 * largest timestamp, -4 (v8) earliest local, -5 (v9) latest tiered, -6 (v11) earliest pending upload. v2: isolation
 * level. v4: leader epochs. v5: OFFSET_NOT_AVAILABLE when the leader does not know the offset yet; older versions get
 * LEADER_NOT_AVAILABLE. v0 returns the boundaries of segments instead.
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { PartitionSet } from '../../../common/base/partition-set.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import {
  type ListOffsetsRequest,
  listOffsetsRequest,
  listOffsetsResponse,
} from '../../../common/protocol/messages/02-list-offsets.ts';
import { LATEST_TIMESTAMP } from '../../log/partition-log-types.ts';
import type { FetchIsolation } from '../partitions/partition.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, partitionBy } from '../requests/permissions.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

type PartitionRequest = ListOffsetsRequest['topics'][number]['partitions'][number];

const CONSUMER = -1;
const DEBUGGING_CONSUMER = -2;
const READ_COMMITTED = 1;
const FIRST_VERSION_WITH_OFFSET_NOT_AVAILABLE = 5;
const FIRST_VERSION_WITH_LEADER_EPOCH = 4;
/** The first version that supports each special timestamp. */
const SPECIAL_TIMESTAMPS: ReadonlyMap<number, number> = new Map([
  [-1, 0],
  [-2, 0],
  [-3, 7],
  [-4, 8],
  [-5, 9],
  [-6, 11],
]);

export const listOffsets = defineHandler({
  request: listOffsetsRequest,
  response: listOffsetsResponse,
  versions: { min: 1, max: 11 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'TOPIC')],
  handle(services, request, context, reply) {
    const duplicates = duplicatePartitions(request);
    const [allowed, denied] = partitionBy(request.topics, ({ name }) =>
      context.access.authorize('DESCRIBE', 'TOPIC', name),
    );
    const found = allowed.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((requested) => {
        const { partitionIndex } = requested;
        if (context.apiVersion > 0 && duplicates.has(name, partitionIndex))
          return { partitionIndex, errorCode: ErrorCode.INVALID_REQUEST };
        try {
          return findOffset(services, request, context, name, requested);
        } catch (error) {
          return partitionErrorResponse(services, context, partitionIndex, error);
        }
      }),
    }));
    reply({ topics: [...found, ...failedTopics(denied, ErrorCode.TOPIC_AUTHORIZATION_FAILED)] });
  },
  errorResponse: (error, request) => ({ topics: failedTopics(request.topics, error.code) }),
});

function failedTopics(topics: ListOffsetsRequest['topics'], errorCode: number) {
  return topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
}

/** The partitions that the request names more than once. */
function duplicatePartitions(request: ListOffsetsRequest): PartitionSet {
  const seen = new PartitionSet();
  const duplicates = new PartitionSet();
  for (const { name, partitions } of request.topics) {
    for (const { partitionIndex } of partitions) {
      const isSeen = seen.has(name, partitionIndex);
      (isSeen ? duplicates : seen).add(name, partitionIndex);
    }
  }
  return duplicates;
}

function findOffset(
  services: BrokerServices,
  request: ListOffsetsRequest,
  context: RequestContext,
  topic: string,
  requested: PartitionRequest,
) {
  const { timestamp, partitionIndex, currentLeaderEpoch, maxNumOffsets } = requested;
  if (timestamp < 0 && context.apiVersion < (SPECIAL_TIMESTAMPS.get(timestamp) ?? Number.POSITIVE_INFINITY)) {
    throw new KafkaError('UNSUPPORTED_VERSION');
  }
  // Throwing an error is slow, and a request may name 100,000 partitions that do not exist.
  if (!services.replicaManager.exists(topic, partitionIndex)) {
    return { partitionIndex, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
  }
  const isolation: FetchIsolation | undefined =
    request.replicaId !== CONSUMER
      ? undefined
      : request.isolationLevel === READ_COMMITTED
        ? 'lastStableOffset'
        : 'highWatermark';
  const requireLeader = request.replicaId !== DEBUGGING_CONSUMER;
  const partition = services.replicaManager.getOrThrow(topic, partitionIndex);
  const recordLookup = (offset: number | undefined): void => {
    if (offset !== undefined && timestamp === LATEST_TIMESTAMP)
      services.diagnostics.onEndOffsetLookup(context.clientId, partition, offset);
  };
  if (maxNumOffsets !== undefined) {
    const log = partition.localLogOrThrow(currentLeaderEpoch, requireLeader);
    if (maxNumOffsets < 0) throw new KafkaError('UNKNOWN_SERVER_ERROR');
    const oldStyleOffsets = log.segmentOffsetsBefore(
      timestamp,
      maxNumOffsets,
      partition.endOffset(isolation ?? 'logEnd'),
    );
    recordLookup(oldStyleOffsets[0]);
    return { partitionIndex, oldStyleOffsets };
  }
  const found = partition.offsetForTimestamp(timestamp, isolation, currentLeaderEpoch, requireLeader);
  if (found === undefined) return { partitionIndex };
  recordLookup(found.offset);
  return {
    partitionIndex,
    timestamp: found.timestamp,
    offset: found.offset,
    leaderEpoch: context.apiVersion >= FIRST_VERSION_WITH_LEADER_EPOCH ? found.leaderEpoch : -1,
  };
}

function partitionErrorResponse(
  services: BrokerServices,
  context: RequestContext,
  partitionIndex: number,
  error: unknown,
) {
  if (!(error instanceof KafkaError)) services.logger.error('looking up an offset failed', error);
  const code = errorCodeOf(error);
  const isUnknownToClient =
    code === ErrorCode.OFFSET_NOT_AVAILABLE && context.apiVersion < FIRST_VERSION_WITH_OFFSET_NOT_AVAILABLE;
  return { partitionIndex, errorCode: isUnknownToClient ? ErrorCode.LEADER_NOT_AVAILABLE : code };
}
