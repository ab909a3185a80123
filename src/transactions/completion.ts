import { PartitionSet, type TopicPartitions } from '../base/partition-set.ts';
import { TimerSlot, type TimerStarter } from '../coordinator/timer-slot.ts';
import { ErrorCode } from '../protocol/error-codes.ts';
import type { Marker, MarkerReport, TransactionCoordinatorOptions } from './types.ts';

const FIRST_BACKOFF_MS = 10;
const MAX_BACKOFF_MS = 1000;

/**
 * Completes a prepared transaction: sends its markers, then writes CompleteCommit or CompleteAbort. Retries until
 * stopped.
 */
export class Completion {
  readonly #options: TransactionCoordinatorOptions;
  readonly #timers: TimerStarter;
  readonly #marker: Marker;
  readonly #writeLastRecord: () => void;
  readonly #retryTimer = new TimerSlot();
  readonly #unmarked: PartitionSet;
  /** The partitions that need a marker and have none in flight. */
  #unsent: TopicPartitions[];
  #backoffMs = FIRST_BACKOFF_MS;
  #isStopped = false;

  /** @param writeLastRecord must stop this completion, unless the log rejects the record */
  constructor(
    options: TransactionCoordinatorOptions,
    timers: TimerStarter,
    marker: Marker,
    topics: readonly TopicPartitions[],
    writeLastRecord: () => void,
  ) {
    this.#options = options;
    this.#timers = timers;
    this.#marker = marker;
    this.#writeLastRecord = writeLastRecord;
    this.#unmarked = new PartitionSet(topics);
    this.#unsent = [...topics];
  }

  get unmarkedTopics(): TopicPartitions[] {
    return this.#unmarked.toTopics();
  }

  run(): void {
    if (this.#isStopped) return;
    if (this.#unmarked.isEmpty) {
      this.#writeLastRecord();
      this.#retryLater();
      return;
    }
    const topics = this.#unsent;
    this.#unsent = [];
    this.#options.sendMarkers(this.#marker, topics, this.#report);
  }

  readonly #report: MarkerReport = (topic, partition, errorCode) => {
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
    this.#unmarked.delete(topic, partition);
    if (this.#unmarked.isEmpty) this.run();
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
