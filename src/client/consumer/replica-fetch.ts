import { fetchRequest, fetchResponse } from '../../common/protocol/messages/01-fetch.ts';
import * as batch from '../../common/records/record-batch.ts';
import { byTopic } from '../admin/by-topic.ts';
import type { KafkaClient } from '../client.ts';
import { partitionName, type TopicPartition, type Uuid } from '../types.ts';

/** The position at which one replica of a partition is read. */
export interface ReplicaFetch extends TopicPartition {
  readonly topicId: Uuid;
  readonly fetchOffset: number;
}

/** The records of a replica from an offset on. */
export interface ReplicaRecords {
  /** -1 when the broker rejects the request. */
  readonly highWatermark: number;
  readonly records: Buffer | null;
}

export interface ReplicaFetchLimits {
  /** Maximum number of bytes per partition. */
  readonly partitionMaxBytes: number;
  readonly maxWaitMs: number;
  readonly timeoutMs: number;
}

/** The replica id with which Kafka's debugging tools can read followers, too. */
const DEBUGGING_CONSUMER_ID = -2;
const FIRST_VERSION_WITH_TOPIC_IDS = 13;
const FIRST_VERSION_WITH_REPLICA_STATE = 15;
/** The time is short, because the replicas on the other brokers are compared even when one broker is down. */
const CONNECT_TIMEOUT_MS = 1000;

/**
 * Reads the replicas on one broker, leaders and followers, including uncommitted records. The keys of the results are
 * `topic-partition`. Rejects when the broker cannot be reached or does not respond.
 */
export async function fetchReplicas(
  client: KafkaClient,
  brokerId: number,
  partitions: readonly ReplicaFetch[],
  { partitionMaxBytes, maxWaitMs, timeoutMs }: ReplicaFetchLimits,
): Promise<Map<string, ReplicaRecords>> {
  const deadlineMs = client.environment.clock.nowMs() + CONNECT_TIMEOUT_MS;
  const connection = await client.assign(brokerId, deadlineMs, 'fetch');
  const names = new Map(partitions.map(({ topic, topicId }) => [topicId, topic]));
  const response = await connection.send(
    fetchRequest,
    fetchResponse,
    (version) => ({
      ...(version >= FIRST_VERSION_WITH_REPLICA_STATE
        ? { replicaState: { replicaId: DEBUGGING_CONSUMER_ID } }
        : { replicaId: DEBUGGING_CONSUMER_ID }),
      maxWaitMs,
      minBytes: 1,
      topics: [...byTopic(partitions)].map(([topic, group]) => ({
        ...(version >= FIRST_VERSION_WITH_TOPIC_IDS ? { topicId: group[0]?.topicId } : { topic }),
        partitions: group.map(({ partition, fetchOffset }) => ({
          partition,
          fetchOffset,
          logStartOffset: 0,
          partitionMaxBytes,
        })),
      })),
    }),
    { timeoutMs },
  );
  const results = new Map<string, ReplicaRecords>();
  for (const { topic, topicId, partitions: fetched } of response.responses) {
    for (const { partitionIndex, highWatermark, records } of fetched) {
      results.set(partitionName(names.get(topicId) ?? topic, partitionIndex), { highWatermark, records });
    }
  }
  return results;
}

/** The last offset and the checksum of each complete batch. */
export function* batchHeaders(
  records: Buffer,
): Generator<{ readonly lastOffset: number; readonly checksum: number }, undefined> {
  for (const at of batch.batchesIn(records)) {
    yield { lastOffset: batch.lastOffset(records, at), checksum: batch.storedCrc(records, at) };
  }
}
