import type { Callback } from '../../common/base/callback.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { NamedTopicPartitions } from '../../common/base/partition-set.ts';
import type { EndTransactionMarker } from '../../common/records/control-record.ts';
import type { AppendRecords } from '../coordinator-common/types.ts';

export interface TransactionConfig {
  /** `transaction.max.timeout.ms` */
  readonly maxTimeoutMs: number;
  /** `transaction.abort.timed.out.transaction.cleanup.interval.ms` */
  readonly timeoutCheckIntervalMs: number;
  /** `transactional.id.expiration.ms` */
  readonly idExpirationMs: number;
  /** `transaction.remove.expired.transaction.cleanup.interval.ms` */
  readonly expirationCheckIntervalMs: number;
  /** `add.partitions.to.txn.retry.backoff.max.ms`: requests wait this long for the markers of the previous transaction. */
  readonly maxMarkerWaitMs: number;
}

export interface PendingTransactionMarker extends EndTransactionMarker {
  readonly transactionVersion: number;
}

/** Reports that a marker is replicated in a partition (error code 0), or why it may not be. */
export type MarkerCallback = (topic: string, partition: number, errorCode: number) => void;

/** The error code for each partition of a request. */
export type PartitionErrorLookup = (topic: string, partition: number) => number;

export interface TransactionCoordinatorOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly config: TransactionConfig;
  readonly commitTimeoutMs: number;
  readonly append: AppendRecords;
  readonly messageMaxBytes: () => number;
  readonly partitionCount: () => number;
  /** The cluster's current `transaction.version`. */
  featureLevel(): number;
  /** The leader epoch of a partition of `__transaction_state`. */
  coordinatorEpoch(partition: number): number;
  partitionExists(topic: string, partition: number): boolean;
  nextProducerId(reply: Callback<number>): void;
  /** Tries once to write a marker to each partition. Calls `report` once for each of them, now or later. */
  sendMarkers(marker: PendingTransactionMarker, topics: readonly NamedTopicPartitions[], report: MarkerCallback): void;
  /** Called when a transaction was aborted because it timed out. */
  onTimeout?(transactionalId: string, timeoutMs: number): void;
}
