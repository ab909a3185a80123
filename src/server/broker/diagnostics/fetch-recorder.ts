import { classifyClient } from '../../../common/base/client-ids.ts';
import type { Clock } from '../../../common/base/clock.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { Partition } from '../partitions/partition.ts';
import type { SentRecords } from '../requests/diagnostics-listener.ts';
import type { RequestContext } from '../requests/request-context.ts';
import { FetchHistories } from './fetch-history.ts';
import type { ReplicaRecorders } from './replica-recorders.ts';

const MAX_CLOSED_CONSUMERS = 100;

/** A connection that has fetched. */
export type ConsumerConnection = Pick<ConnectionInfo, 'clientId' | 'remoteAddress' | 'clientSoftwareName' | 'closedMs'>;

/** Records the fetches of applications: by connection in fetch histories, and by replica in deliveries. */
export class FetchRecorder {
  /** ottla's own clients have none. */
  readonly histories = new WeakMap<ConsumerConnection, FetchHistories>();
  /** The most recently closed connections. They show at which offset an application stopped. */
  closedConsumers: readonly ConsumerConnection[] = [];
  readonly #clock: Clock;
  readonly #replicas: ReplicaRecorders;

  constructor(clock: Clock, replicas: ReplicaRecorders) {
    this.#clock = clock;
    this.#replicas = replicas;
  }

  onFetch(connection: ConnectionInfo, readsCommitted: boolean): void {
    let histories = this.histories.get(connection);
    if (histories === undefined) {
      if (classifyClient(connection.clientId) === 'internal') return;
      histories = new FetchHistories(connection.clientId, connection.connectedMs);
      this.histories.set(connection, histories);
    }
    histories.readsCommitted = readsCommitted;
    histories.lastFetchMs = this.#clock.nowMs();
  }

  onPartitionFetched(connection: ConnectionInfo, partition: Partition, offset: number, isRedirected: boolean): void {
    const histories = this.histories.get(connection);
    if (histories === undefined) return;
    if (!isRedirected) histories.recordFetch(partition.topicId, partition.partition, offset, histories.lastFetchMs);
    // A redirected fetch counts, because only the leader knows whether the consumer has started at the end.
    this.#replicas.of(partition).deliveries.recordFetch(histories.recipient, offset);
  }

  onRecordsSent({ connection, clientId }: RequestContext, partition: Partition, records: SentRecords): void {
    const { request, chunks, recordsSizeBytes, nextOffset = request.fetchOffset } = records;
    const recordCount =
      classifyClient(clientId) === 'internal'
        ? undefined
        : (records.recordCount ?? recordCountOf(chunks, request.fetchOffset));
    this.#replicas.recordConsumed(partition, recordsSizeBytes, recordCount);
    const histories = this.histories.get(connection);
    if (histories === undefined) return;
    histories.find(partition.topicId, partition.partition)?.recordResponse(nextOffset, this.#clock.nowMs());
    this.#replicas.of(partition).deliveries.recordResponse(histories.recipient, request.fetchOffset, nextOffset);
  }

  onClosed(connection: ConsumerConnection): void {
    const histories = this.histories.get(connection);
    if (histories === undefined) return;
    const { clientId, remoteAddress, clientSoftwareName, closedMs } = connection;
    histories.recipient.closedMs = closedMs;
    // The connection itself would keep its fetch session in memory.
    const consumer = { clientId, remoteAddress, clientSoftwareName, closedMs };
    this.histories.set(consumer, histories);
    this.closedConsumers = [...this.closedConsumers.slice(1 - MAX_CLOSED_CONSUMERS), consumer];
  }
}

/** Counts the records in complete batches from `fetchOffset` on, using the batch headers. Skips control batches. */
function recordCountOf(chunks: readonly Buffer[], fetchOffset: number): number {
  let count = 0;
  for (const bytes of chunks) {
    for (let at = 0; at + batch.BATCH_HEADER_SIZE <= bytes.length; at += batch.batchSizeBytes(bytes, at)) {
      if (batch.magic(bytes, at) !== batch.CURRENT_MAGIC || at + batch.batchSizeBytes(bytes, at) > bytes.length)
        return count;
      if (batch.isControl(bytes, at)) continue;
      const inBatch = batch.recordCount(bytes, at);
      count += at > 0 ? inBatch : Math.max(0, Math.min(inBatch, batch.lastOffset(bytes, at) + 1 - fetchOffset));
    }
  }
  return count;
}
