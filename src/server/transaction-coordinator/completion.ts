import { type NamedTopicPartitions, PartitionSet } from '../../common/base/partition-set.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import { type CoordinatorTimer, TimerSlot } from '../coordinator-common/timer-slot.ts';
import type { MarkerCallback, PendingTransactionMarker, TransactionCoordinatorOptions } from './types.ts';

const FIRST_BACKOFF_MS = 10;
const MAX_BACKOFF_MS = 1000;

/**
 * Completes a prepared transaction: sends its markers, then writes CompleteCommit or CompleteAbort. Retries until
 * stopped.
 */
export class TransactionCompletion {
  readonly #options: TransactionCoordinatorOptions;
  readonly #timers: CoordinatorTimer;
  readonly #marker: PendingTransactionMarker;
  readonly #writeCompleteRecord: () => void;
  readonly #retryTimer = new TimerSlot();
  readonly #awaitingMarker: PartitionSet;
  /** The partitions that need a marker and have none in flight. */
  #unsent: NamedTopicPartitions[];
  #backoffMs = FIRST_BACKOFF_MS;
  #isStopped = false;

  /** @param writeCompleteRecord must stop this completion, unless the log rejects the record */
  constructor(
    options: TransactionCoordinatorOptions,
    timers: CoordinatorTimer,
    marker: PendingTransactionMarker,
    topics: readonly NamedTopicPartitions[],
    writeCompleteRecord: () => void,
  ) {
    this.#options = options;
    this.#timers = timers;
    this.#marker = marker;
    this.#writeCompleteRecord = writeCompleteRecord;
    this.#awaitingMarker = new PartitionSet(topics);
    this.#unsent = [...topics];
  }

  get topicsAwaitingMarker(): NamedTopicPartitions[] {
    return this.#awaitingMarker.toTopics();
  }

  run(): void {
    if (this.#isStopped) return;
    if (this.#awaitingMarker.isEmpty) {
      this.#writeCompleteRecord();
      this.#retryLater();
      return;
    }
    const topics = this.#unsent;
    this.#unsent = [];
    this.#options.sendMarkers(this.#marker, topics, this.#onMarkerResult);
  }

  readonly #onMarkerResult: MarkerCallback = (topic, partition, errorCode) => {
    if (this.#isStopped) return;
    if (errorCode === ErrorCode.INVALID_PRODUCER_EPOCH) {
      // The partition will never accept this marker. Waiting for it would block the transactional id forever.
      const { producerId, producerEpoch } = this.#marker;
      this.#options.logger.warn(
        `${topic}-${partition} gets no marker: producer ${producerId} has left epoch ${producerEpoch}`,
      );
    } else if (errorCode !== ErrorCode.NONE && this.#options.partitionExists(topic, partition)) {
      this.#unsent.push({ name: topic, partitions: [partition] });
      this.#retryLater();
      return;
    }
    this.#awaitingMarker.delete(topic, partition);
    if (this.#awaitingMarker.isEmpty) this.run();
  };

  #retryLater(): void {
    if (this.#isStopped || this.#retryTimer.isSet) return;
    this.#retryTimer.set(this.#timers, this.#backoffMs, () => this.run());
    this.#backoffMs = Math.min(2 * this.#backoffMs, MAX_BACKOFF_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#retryTimer.cancel();
  }
}
