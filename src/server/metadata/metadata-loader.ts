import { KafkaError } from '../../common/base/kafka-error.ts';
import { deltaBetween, MetadataDelta } from './metadata-delta.ts';
import { MetadataImage } from './metadata-image.ts';
import { decodeMetadataRecord, encodeMetadataRecord, type MetadataRecord } from './metadata-record.ts';

/** One committed batch of the metadata log, from the raft layer. */
export interface CommittedMetadataBatch {
  /** Offset of the first record. */
  readonly baseOffset: number;
  readonly epoch: number;
  /** Values of the records; the one at index i has offset baseOffset + i. */
  readonly values: readonly Buffer[];
}

/** Called after records were applied, with the resulting delta. */
export type MetadataPublisher = (image: MetadataImage, delta: MetadataDelta) => void;

/**
 * Applies the committed metadata log to an image. Records between BeginTransactionRecord and EndTransactionRecord are
 * buffered and applied atomically (KIP-866); an AbortTransactionRecord drops them. Changes are published once per call,
 * not once per batch.
 */
export class MetadataLoader {
  /** The state of the committed log. It is always the same object. */
  readonly image = new MetadataImage();
  readonly #publishers: MetadataPublisher[] = [];
  #transactionRecords: MetadataRecord[] | undefined;
  #lastAppliedOffset = -1;
  #lastAppliedEpoch = -1;

  /** Offset of the last record that was applied or buffered; -1 before the first. */
  get lastAppliedOffset(): number {
    return this.#lastAppliedOffset;
  }

  get lastAppliedEpoch(): number {
    return this.#lastAppliedEpoch;
  }

  /** True while a transaction is open. No snapshot can be taken then. */
  get isInTransaction(): boolean {
    return this.#transactionRecords !== undefined;
  }

  /** Publishers are called in the order in which they were added. */
  addPublisher(publisher: MetadataPublisher): void {
    this.#publishers.push(publisher);
  }

  /**
   * Applies committed batches. Throws KafkaError when a record cannot be read or contradicts the state; the node must
   * then stop.
   */
  handleCommit(batches: readonly CommittedMetadataBatch[]): void {
    const delta = new MetadataDelta();
    for (const batch of batches) {
      for (const value of batch.values) this.#handleRecord(decodeMetadataRecord(value), delta);
      this.#lastAppliedOffset = batch.baseOffset + batch.values.length - 1;
      this.#lastAppliedEpoch = batch.epoch;
    }
    this.#publish(delta);
  }

  /** Moves the position to `offset` when the log continues with control batches, which have no metadata records. */
  advanceTo(offset: number, epoch: number): void {
    if (offset <= this.#lastAppliedOffset) return;
    this.#lastAppliedOffset = offset;
    this.#lastAppliedEpoch = epoch;
  }

  /** Replaces the image with a snapshot that covers all offsets below `endOffset`. */
  handleLoadSnapshot(values: Iterable<Buffer>, endOffset: number, epoch: number): void {
    const next = new MetadataImage();
    for (const value of values) next.apply(decodeMetadataRecord(value));
    const delta = deltaBetween(this.image, next);
    this.image.copyFrom(next);
    this.#transactionRecords = undefined;
    this.#lastAppliedOffset = endOffset - 1;
    this.#lastAppliedEpoch = epoch;
    this.#publish(delta);
  }

  /** The record values for a snapshot of the current image. Throws Error while a transaction is open. */
  snapshotValues(): Buffer[] {
    if (this.#transactionRecords !== undefined)
      throw new Error('a snapshot cannot be taken while a transaction is open');
    return this.image.toRecords().map(encodeMetadataRecord);
  }

  #handleRecord(record: MetadataRecord, delta: MetadataDelta): void {
    switch (record.type) {
      case 'BeginTransactionRecord':
        if (this.#transactionRecords !== undefined) throw unexpectedRecordError(record);
        this.#transactionRecords = [];
        return;
      case 'EndTransactionRecord':
        if (this.#transactionRecords === undefined) throw unexpectedRecordError(record);
        for (const buffered of this.#transactionRecords) this.image.apply(buffered, delta);
        this.#transactionRecords = undefined;
        return;
      case 'AbortTransactionRecord':
        if (this.#transactionRecords === undefined) throw unexpectedRecordError(record);
        this.#transactionRecords = undefined;
        return;
      default:
        if (this.#transactionRecords !== undefined) this.#transactionRecords.push(record);
        else this.image.apply(record, delta);
    }
  }

  #publish(delta: MetadataDelta): void {
    for (const publisher of this.#publishers) publisher(this.image, delta);
  }
}

function unexpectedRecordError(record: MetadataRecord): KafkaError {
  return new KafkaError('UNKNOWN_SERVER_ERROR', `a ${record.type} is at a place where it is not allowed`);
}
