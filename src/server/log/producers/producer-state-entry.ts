import { NO_PRODUCER_EPOCH, NO_SEQUENCE, NO_TIMESTAMP } from '../../../common/records/record-batch.ts';

const BATCHES_TO_RETAIN = 5;

/** One of a producer's most recent batches, retained to respond to duplicates. */
export interface BatchMetadata {
  readonly firstSequence: number;
  readonly lastSequence: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly timestamp: number;
}

/** The state of one producer in a log. */
export class ProducerStateEntry {
  readonly producerId: number;
  producerEpoch: number = NO_PRODUCER_EPOCH;
  coordinatorEpoch = -1;
  lastTimestamp: number = NO_TIMESTAMP;
  /** The first offset of its open transaction; undefined when there is none. */
  transactionFirstOffset: number | undefined = undefined;
  batches: readonly BatchMetadata[] = [];

  constructor(producerId: number) {
    this.producerId = producerId;
  }

  /** Makes a copy without batches. An append is applied to this copy first. */
  forUpdate(): ProducerStateEntry {
    const copy = new ProducerStateEntry(this.producerId);
    copy.producerEpoch = this.producerEpoch;
    copy.coordinatorEpoch = this.coordinatorEpoch;
    copy.lastTimestamp = this.lastTimestamp;
    copy.transactionFirstOffset = this.transactionFirstOffset;
    return copy;
  }

  get isEmpty(): boolean {
    return this.batches.length === 0;
  }

  get lastSequence(): number {
    return this.batches.at(-1)?.lastSequence ?? NO_SEQUENCE;
  }

  addBatch(producerEpoch: number, batch: BatchMetadata): void {
    this.#changeEpoch(producerEpoch);
    const retained = this.batches.length < BATCHES_TO_RETAIN ? this.batches : this.batches.slice(1);
    this.batches = [...retained, batch];
    this.lastTimestamp = batch.timestamp;
  }

  /** Ends the open transaction, because its marker was written. */
  endTransaction(producerEpoch: number, coordinatorEpoch: number, timestamp: number): void {
    this.#changeEpoch(producerEpoch);
    this.coordinatorEpoch = coordinatorEpoch;
    this.transactionFirstOffset = undefined;
    this.lastTimestamp = timestamp;
  }

  #changeEpoch(producerEpoch: number): void {
    if (this.producerEpoch === producerEpoch) return;
    this.batches = [];
    this.producerEpoch = producerEpoch;
  }

  /** Applies the changes in `update`, which was made by {@link forUpdate}. */
  apply(update: ProducerStateEntry): void {
    this.#changeEpoch(update.producerEpoch);
    for (const batch of update.batches) this.addBatch(update.producerEpoch, batch);
    this.coordinatorEpoch = update.coordinatorEpoch;
    this.transactionFirstOffset = update.transactionFirstOffset;
    this.lastTimestamp = update.lastTimestamp;
  }

  /** Finds the stored batch with these sequences. */
  findDuplicate(producerEpoch: number, firstSequence: number, lastSequence: number): BatchMetadata | undefined {
    if (producerEpoch !== this.producerEpoch) return undefined;
    return this.batches.find((b) => b.firstSequence === firstSequence && b.lastSequence === lastSequence);
  }
}
