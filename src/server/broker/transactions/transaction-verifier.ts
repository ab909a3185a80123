import { TRANSACTIONS_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { PartitionSet } from '../../../common/base/partition-set.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from '../../../common/protocol/messages/24-add-partitions-to-txn.ts';
import type { VerificationGuard } from '../../log/partition-log-types.ts';
import { FIRST_LEVEL_WITH_EPOCH_BUMP } from '../../transaction-coordinator/transaction.ts';
import {
  downgradeFencedError,
  type PartitionsToAdd,
  type TransactionalProducer,
  type TransactionCoordinator,
} from '../../transaction-coordinator/transaction-coordinator.ts';
import type { PartitionErrorLookup } from '../../transaction-coordinator/types.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { Partition } from '../partitions/partition.ts';
import type { Purgatory } from '../partitions/purgatory.ts';
import type { BrokerChannel } from '../peers/broker-channel.ts';
import { BatchErrors, BatchQueue } from './batch-queue.ts';

/** The limit for all requests that wait for a coordinator. They keep their memory when their connections close. */
const MAX_WAITING_BYTES = 128 * 1024 * 1024;
/** The memory of a waiting request beside its own bytes, roughly. */
const OVERHEAD_BYTES = 4096;

export interface TransactionVerifierOptions extends PickNodeContext<'nodeId' | 'clock' | 'config'> {
  readonly coordinator: TransactionCoordinator;
  readonly purgatory: Purgatory;
  readonly channel: BrokerChannel;
}

/** A request that writes within a transaction. */
export interface TransactionalRequest extends TransactionalProducer {
  /** True when the request's version adds partitions to the transaction. Older clients must have added them before. */
  readonly addsPartitions: boolean;
  /** True when the request's version has the error TRANSACTION_ABORTABLE. */
  readonly supportsAbortable: boolean;
  readonly sizeBytes: number;
}

/** A write to one partition. The verifier sets `guard` and `errorCode`. */
export interface WriteToVerify {
  readonly partition: Partition;
  readonly firstSequence: number;
  guard: VerificationGuard | undefined;
  errorCode: number;
}

/**
 * Makes sure that the coordinator knows a partition before a transaction first writes to it (KIP-890). Otherwise no
 * marker would come, and the last stable offset would never move again.
 *
 * The transaction can end while the coordinator's response is in flight. So the log issues a guard before the request,
 * a marker cancels the guard, and the append needs it.
 */
export class TransactionVerifier {
  readonly #options: TransactionVerifierOptions;
  readonly #queue = new BatchQueue<string, PartitionsToAdd>((...batch) => this.#sendBatch(...batch));
  #waitingBytes = 0;

  constructor(options: TransactionVerifierOptions) {
    this.#options = options;
  }

  /** Verifies writes. Calls `done` before it returns, unless it has to wait for another broker or for markers. */
  verify(request: TransactionalRequest, writes: readonly WriteToVerify[], done: () => void): void {
    const { config, clock } = this.#options;
    const { transactionalId, producerId, producerEpoch, addsPartitions, supportsAbortable } = request;
    const isNeeded = addsPartitions || config.boolean('transaction.partition.verification.enable');
    const guarded = isNeeded ? writes.filter((write) => startVerification(request, write)) : [];
    if (guarded.length === 0 || this.#waitingBytes > MAX_WAITING_BYTES) {
      for (const write of guarded) write.errorCode = ErrorCode.COORDINATOR_NOT_AVAILABLE;
      done();
      return;
    }
    const partitions = new PartitionSet();
    for (const { partition } of guarded) partitions.add(partition.topic, partition.partition);
    const transaction = {
      transactionalId,
      producerId,
      producerEpoch,
      verifyOnly: !addsPartitions,
      topics: partitions.toTopics(),
    };
    const sizeBytes = request.sizeBytes + OVERHEAD_BYTES;
    const retryUntilMs = clock.monotonicMs() + config.number('add.partitions.to.txn.retry.backoff.max.ms');
    const onResponse = (errorOf: PartitionErrorLookup): void => {
      for (const write of guarded) {
        write.errorCode = producerErrorCode(
          errorOf(write.partition.topic, write.partition.partition),
          supportsAbortable,
        );
      }
      const isEnding = guarded[0]?.errorCode === ErrorCode.CONCURRENT_TRANSACTIONS;
      if (addsPartitions && isEnding && clock.monotonicMs() < retryUntilMs) {
        this.#afterBackoff(() => this.#sendToCoordinator(transaction, onResponse));
        return;
      }
      this.#waitingBytes -= sizeBytes;
      done();
    };
    this.#waitingBytes += sizeBytes;
    this.#sendToCoordinator(transaction, onResponse);
  }

  // The purgatory ends the wait when the broker stops.
  #afterBackoff(complete: () => void): void {
    const { purgatory, config } = this.#options;
    const backoffMs = config.number('add.partitions.to.txn.retry.backoff.ms');
    purgatory.tryCompleteElseWatch({ isReady: () => false, complete }, [this], backoffMs);
  }

  #sendToCoordinator(transaction: PartitionsToAdd, done: (errors: PartitionErrorLookup) => void): void {
    const { nodeId, coordinator, channel } = this.#options;
    const leader = channel.leaderOf(TRANSACTIONS_TOPIC, coordinator.runtime.partitionFor(transaction.transactionalId));
    if (leader === undefined) done(() => ErrorCode.COORDINATOR_NOT_AVAILABLE);
    else if (leader === nodeId) coordinator.addOrVerify(transaction, FIRST_LEVEL_WITH_EPOCH_BUMP, done);
    else this.#queue.add(leader, transaction.transactionalId, transaction, done);
  }

  #sendBatch(
    brokerId: number,
    transactions: PartitionsToAdd[],
    done: (errors: BatchErrors<string> | undefined) => void,
  ): void {
    const { channel } = this.#options;
    channel.send(brokerId, addPartitionsToTxnRequest, addPartitionsToTxnResponse, { transactions }, (response) => {
      if (response instanceof KafkaError) {
        done(undefined);
        return;
      }
      const errors = new BatchErrors<string>();
      for (const { transactionalId, topicResults } of response.resultsByTransaction) {
        for (const { name, resultsByPartition } of topicResults) {
          for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
            errors.set(transactionalId, name, partitionIndex, partitionErrorCode);
          }
        }
      }
      done(errors);
    });
  }
}

/** Returns false when the log can decide alone: the transaction is open there, or the write is rejected. */
function startVerification(
  { producerId, producerEpoch, addsPartitions }: TransactionalRequest,
  write: WriteToVerify,
): boolean {
  try {
    const log = write.partition.localLogOrThrow(-1, true);
    write.guard = log.startTransactionVerification(producerId, write.firstSequence, producerEpoch, addsPartitions);
  } catch (error) {
    write.errorCode = errorCodeOf(error);
  }
  return write.guard !== undefined;
}

/** Translates the error of the coordinator into one that the producer understands. */
function producerErrorCode(errorCode: number, supportsAbortable: boolean): number {
  if (errorCode === ErrorCode.TRANSACTION_ABORTABLE && !supportsAbortable) return ErrorCode.INVALID_TXN_STATE;
  // The coordinator does not know another partition of the request yet. The producer should retry.
  if (errorCode === ErrorCode.OPERATION_NOT_ATTEMPTED) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  return downgradeFencedError(errorCode, false);
}
