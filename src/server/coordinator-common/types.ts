import type { KafkaError } from '../../common/base/kafka-error.ts';

/** One record of an internal topic; a null value is a tombstone. */
export interface CoordinatorRecord {
  readonly key: Buffer;
  readonly value: Buffer | null;
}

/** The producer whose transaction the records belong to. */
export interface TransactionProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** A producer that may write to a partition. The first write of its transaction needs the guard of the log (KIP-890). */
export interface VerifiedProducer extends TransactionProducer {
  readonly verificationGuard?: { readonly producerId: number } | undefined;
}

/** Sends the response to a request, now or later. Only the first call counts. */
export type CoordinatorReply<R> = (response: R) => void;

/** Reports that records are committed, or the error if they are not. */
export type CommitCallback = (error: KafkaError | undefined) => void;

/**
 * Appends records as one batch to a partition of the coordinator's topic that this broker leads. Returns the base offset
 * of the batch. `buildCoordinatorBatch` builds the batch as Kafka does.
 *
 * Throws KafkaError when the log rejects the batch (NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, KAFKA_STORAGE_ERROR,
 * MESSAGE_TOO_LARGE, …); nothing was written then. Otherwise it calls `onCommitted` exactly once, during the call or
 * later, in the order of the appends: without an error when the high watermark passes the batch, with an error when this
 * broker lost the leadership before that.
 */
export type AppendRecords = (
  partition: number,
  records: readonly CoordinatorRecord[],
  onCommitted: (error?: KafkaError) => void,
  transaction?: VerifiedProducer,
) => number;

/** The records that an operation generated. */
export interface CoordinatorWrite {
  readonly records: readonly CoordinatorRecord[];
  /** False when the operation has changed the state itself, as classic groups do. The records are then only written. */
  readonly applyRecords?: boolean;
  readonly transaction?: VerifiedProducer;
  /** Called once, after the records are appended and applied. Not called when the log rejected them. */
  onApplied?(): void;
  /** Called once, when the records are committed or failed, before the response to the request is sent. */
  onWritten?(error: KafkaError | undefined): void;
}

/** The result of an operation: records to write, or null when there is nothing to write. */
export type CoordinatorResult = CoordinatorWrite | null;

/** The state that a partition's records build. The rest (loading, writing and replication) is done by the runtime. */
export interface CoordinatorState {
  /**
   * Applies a record with its offset and timestamp. `producerId` is the producer of the transaction, or -1 outside a transaction.
   * Returns a callback for the time when the record is committed. When it throws KafkaError, the record is logged and
   * skipped.
   */
  apply(
    record: CoordinatorRecord,
    recordOffset: number,
    producerId: number,
    timestampMs: number,
  ): (() => void) | undefined;
  /** Ends a transaction that wrote records to the partition. */
  endTransaction(producerId: number, isCommit: boolean): void;
  /** Starts timers. Called after all records of the log are applied, before the first request. */
  onLoaded(): void;
  /** Stops timers and fails pending requests. Called when the partition moves away or the broker stops. */
  onUnloaded(): void;
}
