import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  CONTROL_RECORD_TYPES,
  controlRecordType,
  markerCoordinatorEpoch,
} from '../../../common/records/control-record.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { AppendOrigin } from '../partition-log-types.ts';
import type { ProducerStateEntry } from './producer-state-entry.ts';

/** The origin of an append, for producer state validation. A follower trusts its leader. */
export type ProducerOrigin = AppendOrigin | 'replication';

/** A transaction that a marker ended. */
export interface CompletedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
  /** The offset of the marker. */
  readonly lastOffset: number;
  readonly isAborted: boolean;
}

/** A producer whose transaction is verified by the coordinator. Its first batch may not start above `lowestSequence`. */
export interface VerificationState {
  readonly guard: { readonly producerId: number };
  readonly timestamp: number;
  lowestSequence: number;
  producerEpoch: number;
  readonly supportsEpochBump: boolean;
}

export interface ProducerAppendContext {
  readonly topicPartition: string;
  readonly origin: ProducerOrigin;
  readonly transactionVersion: number;
}

const MAX_EPOCH = 0x7fff;
const cursor = new RecordCursor();

function isNextSequence(lastSequence: number, nextSequence: number): boolean {
  return nextSequence === lastSequence + 1 || (nextSequence === 0 && lastSequence === 0x7fffffff);
}

/**
 * The batches of one producer in one append. They are checked and applied to a copy first, so nothing has changed when one
 * of them is rejected (Kafka's ProducerAppendInfo).
 */
export class ProducerAppend {
  readonly #context: ProducerAppendContext;
  readonly #current: ProducerStateEntry;
  readonly #verification: VerificationState | undefined;
  readonly updated: ProducerStateEntry;
  /** The first offsets of the transactions that start in this append. */
  readonly startedTransactions: number[] = [];

  constructor(
    context: ProducerAppendContext,
    current: ProducerStateEntry,
    verification: VerificationState | undefined,
  ) {
    this.#context = context;
    this.#current = current;
    this.#verification = verification;
    this.updated = current.forUpdate();
  }

  /**
   * Applies the batch at `at`, which already has offsets. Throws when epoch, sequence or transaction validation fails.
   */
  append(bytes: Buffer, at: number): CompletedTransaction | undefined {
    if (batch.isControl(bytes, at)) return this.#appendMarker(bytes, at);
    this.#appendData(bytes, at);
    return undefined;
  }

  #appendData(bytes: Buffer, at: number): void {
    const { updated } = this;
    const firstOffset = batch.baseOffset(bytes, at);
    const epoch = batch.producerEpoch(bytes, at);
    const firstSequence = batch.baseSequence(bytes, at);
    this.#checkEpoch(epoch, firstOffset, 0);
    if (this.#context.origin === 'client') this.#checkSequence(epoch, firstSequence, firstOffset);
    updated.addBatch(epoch, {
      firstSequence,
      lastSequence: batch.lastSequence(bytes, at),
      firstOffset,
      lastOffset: batch.lastOffset(bytes, at),
      timestamp: batch.maxTimestamp(bytes, at),
    });
    const isTransactional = batch.isTransactional(bytes, at);
    if (updated.transactionFirstOffset !== undefined && !isTransactional) {
      throw new KafkaError(
        'INVALID_TXN_STATE',
        `Expected transactional write from producer ${updated.producerId} at offset ${firstOffset} in partition ${this.#context.topicPartition}`,
      );
    }
    if (updated.transactionFirstOffset === undefined && isTransactional) {
      updated.transactionFirstOffset = firstOffset;
      this.startedTransactions.push(firstOffset);
    }
  }

  #appendMarker(bytes: Buffer, at: number): CompletedTransaction | undefined {
    const { updated } = this;
    cursor.open(bytes, at);
    const epoch = batch.producerEpoch(bytes, at);
    const { producerId, transactionFirstOffset: firstOffset } = updated;
    if (!cursor.next()) {
      // Compaction has kept this header for its epoch. It still ends a transaction whose records a backup has brought back.
      if (epoch <= updated.producerEpoch && firstOffset === undefined) return undefined;
      updated.endTransaction(epoch, updated.coordinatorEpoch, batch.maxTimestamp(bytes, at));
      const lastOffset = batch.lastOffset(bytes, at);
      return firstOffset === undefined ? undefined : { producerId, firstOffset, lastOffset, isAborted: false };
    }
    const type = controlRecordType(cursor);
    if (type !== CONTROL_RECORD_TYPES.abort && type !== CONTROL_RECORD_TYPES.commit) return undefined;
    const offset = cursor.offset;
    const coordinatorEpoch = markerCoordinatorEpoch(cursor);
    this.#checkEpoch(epoch, offset, this.#context.transactionVersion);
    if (updated.coordinatorEpoch > coordinatorEpoch && this.#context.origin !== 'replication') {
      throw new KafkaError(
        'TRANSACTION_COORDINATOR_FENCED',
        `Invalid coordinator epoch for producerId ${updated.producerId} at offset ${offset} in partition ${this.#context.topicPartition}: ${coordinatorEpoch} (zombie), ${updated.coordinatorEpoch} (current)`,
      );
    }
    updated.endTransaction(epoch, coordinatorEpoch, cursor.timestamp);
    if (firstOffset === undefined) return undefined;
    const isAborted = type === CONTROL_RECORD_TYPES.abort;
    return { producerId, firstOffset, lastOffset: offset, isAborted };
  }

  #checkEpoch(epoch: number, offset: number, transactionVersion: number): void {
    const { updated } = this;
    const current = updated.producerEpoch;
    const isStale = transactionVersion >= 2 ? epoch <= current : epoch < current;
    if (!isStale || this.#context.origin === 'replication') return;
    // A coordinator may repeat a marker after its transaction was completed. Writing it again does no harm (KIP-890).
    const isRetry = epoch === current && (updated.transactionFirstOffset === undefined || epoch === MAX_EPOCH);
    if (transactionVersion >= 2 && isRetry) return;
    throw new KafkaError(
      'INVALID_PRODUCER_EPOCH',
      `Epoch of producer ${updated.producerId} at offset ${offset} in ${this.#context.topicPartition} is ${epoch}, which is ${transactionVersion >= 2 ? '<=' : '<'} the last seen epoch ${current} (TV${transactionVersion})`,
    );
  }

  #outOfOrder(text: string): KafkaError {
    return new KafkaError('OUT_OF_ORDER_SEQUENCE_NUMBER', text);
  }

  #checkSequence(epoch: number, firstSequence: number, offset: number): void {
    const { updated } = this;
    const current = this.#current;
    const where = `producer ${updated.producerId} at offset ${offset} in partition ${this.#context.topicPartition}`;
    const verification = this.#verification;
    if (verification?.supportsEpochBump === true && firstSequence !== 0 && current.isEmpty) {
      throw this.#outOfOrder(
        `Invalid sequence number for ${where}: ${firstSequence} (incoming seq. number). Expected sequence 0 for transactions v2 idempotent producer with no existing state.`,
      );
    }
    if (verification !== undefined && firstSequence > verification.lowestSequence) {
      throw this.#outOfOrder(
        `Out of order sequence number for ${where}: ${firstSequence} (incoming seq. number), ${verification.lowestSequence} (earliest seen sequence)`,
      );
    }
    if (epoch !== updated.producerEpoch) {
      if (firstSequence === 0 || updated.producerEpoch === batch.NO_PRODUCER_EPOCH) return;
      throw this.#outOfOrder(
        `Invalid sequence number for new epoch of ${where}: ${epoch} (request epoch), ${firstSequence} (seq. number), ${updated.producerEpoch} (current producer epoch)`,
      );
    }
    let lastSequence = updated.lastSequence;
    if (updated.isEmpty) lastSequence = epoch === current.producerEpoch ? current.lastSequence : batch.NO_SEQUENCE;
    if (current.producerEpoch === batch.NO_PRODUCER_EPOCH || isNextSequence(lastSequence, firstSequence)) return;
    throw this.#outOfOrder(
      `Out of order sequence number for ${where}: ${firstSequence} (incoming seq. number), ${lastSequence} (current end sequence number)`,
    );
  }
}
