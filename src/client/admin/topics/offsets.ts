import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { errorOf } from '../../../common/network/errors.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../common/protocol/messages/02-list-offsets.ts';
import { deleteRecordsRequest, deleteRecordsResponse } from '../../../common/protocol/messages/21-delete-records.ts';
import type { KafkaClient } from '../../client.ts';
import { callLeaders } from '../../lookups.ts';
import type { CallOptions, ChangeOptions, Result, Results } from '../../types.ts';
import { byTopic } from '../by-topic.ts';

/** Special timestamps of ListOffsets; any other number is a time in ms. */
export const OffsetSpec = {
  LATEST: -1,
  EARLIEST: -2,
  MAX_TIMESTAMP: -3,
  EARLIEST_LOCAL: -4,
  LATEST_TIERED: -5,
  EARLIEST_PENDING_UPLOAD: -6,
} as const;

export interface OffsetAndTimestamp {
  /** -1 when there is no such offset. */
  readonly offset: number;
  /** -1 when not known. */
  readonly timestamp: number;
  readonly leaderEpoch: number;
}

const FIRST_VERSION_WITH_ISOLATION_LEVEL = 2;

export type ListOffsetsOptions = CallOptions & {
  readonly readCommitted?: boolean;
  /** True when an unknown topic is an error at once, as for Kafka's Admin client. */
  readonly failOnUnknownTopic?: boolean;
  /** Gets each partition's result as soon as it is known. */
  readonly onResult?: (name: string, result: Result<OffsetAndTimestamp>) => void;
};
type OffsetQuery = TopicPartition & { readonly timestamp: number };

// The lowest version of ListOffsets that has all special timestamps of the queries.
function minVersionFor(queries: Iterable<OffsetQuery>): number {
  let version = 1;
  for (const { timestamp } of queries) {
    if (timestamp === OffsetSpec.MAX_TIMESTAMP) version = Math.max(version, 7);
    else if (timestamp === OffsetSpec.EARLIEST_LOCAL) version = Math.max(version, 8);
    else if (timestamp === OffsetSpec.LATEST_TIERED) version = Math.max(version, 9);
    else if (timestamp === OffsetSpec.EARLIEST_PENDING_UPLOAD) version = Math.max(version, 11);
  }
  return version;
}

/** Looks up offsets by timestamp at the leaders; the keys of the results are `topic-partition`. */
export function listOffsets(
  client: KafkaClient,
  partitions: readonly OffsetQuery[],
  options: ListOffsetsOptions = {},
): Promise<Results<string, OffsetAndTimestamp>> {
  return callLeaders(client, partitions, {
    name: 'listOffsets',
    api: 'LIST_OFFSETS',
    failOnUnknownTopic: options.failOnUnknownTopic,
    onResult: options.onResult,
    timeoutMs: options.timeoutMs,
    attempt: async (connection, brokerPartitions, timeoutMs) => {
      const topics = [...byTopic(brokerPartitions)].map(([name, group]) => ({
        name,
        partitions: group.map(({ partition, timestamp }) => ({ partitionIndex: partition, timestamp })),
      }));
      const response = await connection.send(
        listOffsetsRequest,
        listOffsetsResponse,
        (version) => ({
          replicaId: -1,
          ...(version >= FIRST_VERSION_WITH_ISOLATION_LEVEL
            ? { isolationLevel: options.readCommitted === true ? 1 : 0 }
            : {}),
          topics,
          timeoutMs,
        }),
        { timeoutMs, minVersion: minVersionFor(brokerPartitions) },
      );
      const results: Results<string, OffsetAndTimestamp> = new Map();
      for (const topic of response.topics) {
        for (const { partitionIndex, errorCode, offset, timestamp, leaderEpoch } of topic.partitions) {
          const result = errorOf(errorCode) ?? { offset, timestamp, leaderEpoch };
          results.set(partitionName(topic.name, partitionIndex), result);
        }
      }
      return results;
    },
  });
}

/** Looks up the same time or {@link OffsetSpec} in all partitions. */
export function listOffsetsAt(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  timestamp: number,
  options: ListOffsetsOptions = {},
): Promise<Results<string, OffsetAndTimestamp>> {
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }));
  return listOffsets(client, queries, options);
}

/** Deletes records before `beforeOffset` (-1 = the high watermark); the result is the new low watermark. */
export function deleteRecords(
  client: KafkaClient,
  partitions: readonly (TopicPartition & { readonly beforeOffset: number })[],
  options: ChangeOptions = {},
): Promise<Results<string, number>> {
  return callLeaders(client, partitions, {
    name: 'deleteRecords',
    api: 'DELETE_RECORDS',
    timeoutMs: options.timeoutMs,
    attempt: async (connection, brokerPartitions, timeoutMs) => {
      const topics = [...byTopic(brokerPartitions)].map(([name, group]) => ({
        name,
        partitions: group.map(({ partition, beforeOffset }) => ({ partitionIndex: partition, offset: beforeOffset })),
      }));
      const body = { topics, timeoutMs };
      options.onSend?.(brokerPartitions.map(nameOfPartition));
      const response = await connection.send(deleteRecordsRequest, deleteRecordsResponse, body, { timeoutMs });
      const results: Results<string, number> = new Map();
      for (const topic of response.topics) {
        for (const { partitionIndex, errorCode, lowWatermark } of topic.partitions) {
          results.set(partitionName(topic.name, partitionIndex), errorOf(errorCode) ?? lowWatermark);
        }
      }
      return results;
    },
  });
}
