import * as batch from '../../common/records/record-batch.ts';
import type { KafkaClient } from '../client.ts';
import { type FetchOnceOptions, fetchOnce, type PartitionFetch } from './fetch-once.ts';

/** The records of a replica from an offset on. */
export interface ReplicaRecords {
  readonly errorCode: number;
  /** -1 when the broker rejects the request. */
  readonly highWatermark: number;
  readonly records: Buffer | null;
}

export type ReplicaFetchLimits = Omit<FetchOnceOptions, 'mode'>;

/** The timeout is short, because the replicas on the other brokers are compared even when one broker is down. */
const CONNECT_TIMEOUT_MS = 1000;

/**
 * Reads the replicas on one broker, leaders and followers, including uncommitted records. The keys of the results are
 * `topic-partition`. Rejects when the broker cannot be reached or does not respond.
 */
export async function fetchReplicas(
  client: KafkaClient,
  brokerId: number,
  fetches: readonly PartitionFetch[],
  limits: ReplicaFetchLimits,
): Promise<Map<string, ReplicaRecords>> {
  const deadlineMs = client.environment.clock.nowMs() + CONNECT_TIMEOUT_MS;
  const connection = await client.assignNode(brokerId, deadlineMs, 'fetch');
  return fetchOnce(connection, fetches, { ...limits, mode: 'replica' }, ({ partitions }) => partitions);
}

/** The last offset and the checksum of each complete batch. */
export function* batchHeaders(
  records: Buffer,
): Generator<{ readonly lastOffset: number; readonly checksum: number }, undefined> {
  for (const at of batch.batchesIn(records)) {
    yield { lastOffset: batch.lastOffset(records, at), checksum: batch.storedCrc(records, at) };
  }
}
