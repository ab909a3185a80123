/** One Fetch request without a fetch session, for callers that track offsets and leaders themselves. */

import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import { ZERO_UUID } from '../../common/base/uuid.ts';
import type { Connection } from '../../common/network/connection.ts';
import { type FetchResponse, fetchRequest, fetchResponse } from '../../common/protocol/messages/01-fetch.ts';
import { byTopic } from '../admin/by-topic.ts';
import type { Uuid } from '../types.ts';

export interface PartitionFetch extends TopicPartition {
  /** Without an id, the request uses a version with topic names. */
  readonly topicId?: Uuid;
  readonly fetchOffset: number;
}

export interface FetchOnceOptions {
  /** `committed` is read_committed from the leader. `replica` also reads followers, and beyond the high watermark. */
  readonly mode: 'committed' | 'replica';
  readonly maxBytes?: number;
  readonly partitionMaxBytes: number;
  readonly maxWaitMs: number;
  readonly timeoutMs: number;
}

export type PartitionData = FetchResponse['responses'][number]['partitions'][number];

export interface FetchOnceResult {
  readonly errorCode: number;
  /** By `topic-partition`, including those with an error. */
  readonly partitions: Map<string, PartitionData>;
}

const READ_COMMITTED = 1;
/** The replica id with which Kafka's debugging tools read followers. */
const DEBUGGING_CONSUMER = { replicaId: -2 };
const LAST_VERSION_WITH_TOPIC_NAMES = 12;
const FIRST_VERSION_WITH_REPLICA_STATE = 15;

/**
 * Resolves to the value of `read`, which runs while the records are valid: a connection may reuse their memory for its
 * next response. Rejects when no response arrives, or `read` throws.
 */
export function fetchOnce<T>(
  connection: Connection,
  fetches: readonly PartitionFetch[],
  { mode, maxBytes, partitionMaxBytes, maxWaitMs, timeoutMs }: FetchOnceOptions,
  read: (result: FetchOnceResult) => T,
): Promise<T> {
  const namesById = new Map(fetches.map(({ topic, topicId = ZERO_UUID }) => [topicId, topic]));
  const maxVersion = namesById.has(ZERO_UUID) ? LAST_VERSION_WITH_TOPIC_NAMES : undefined;
  const topics = Array.from(byTopic(fetches), ([topic, entries]) => ({
    topic,
    topicId: entries[0]?.topicId,
    partitions: entries.map(({ partition, fetchOffset }) => ({ partition, fetchOffset, partitionMaxBytes })),
  }));
  return new Promise((resolve, reject) => {
    const version = connection.versions.choose(fetchRequest, { maxVersion });
    const replica =
      version >= FIRST_VERSION_WITH_REPLICA_STATE ? { replicaState: DEBUGGING_CONSUMER } : DEBUGGING_CONSUMER;
    const isolation = mode === 'replica' ? replica : { isolationLevel: READ_COMMITTED };
    const body = { ...isolation, maxWaitMs, minBytes: 1, maxBytes, topics };
    connection.request(fetchRequest, fetchResponse, version, body, timeoutMs, (error, response) => {
      try {
        if (response === undefined) throw error;
        resolve(read(resultOf(response, namesById)));
      } catch (failure) {
        reject(failure);
      }
    });
  });
}

function resultOf({ errorCode, responses }: FetchResponse, namesById: ReadonlyMap<Uuid, string>): FetchOnceResult {
  const results = new Map<string, PartitionData>();
  for (const { topic, topicId, partitions } of responses) {
    const name = topic || (namesById.get(topicId) ?? '');
    for (const data of partitions) results.set(partitionName(name, data.partitionIndex), data);
  }
  return { errorCode, partitions: results };
}
