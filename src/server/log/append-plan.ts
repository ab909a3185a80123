import { KafkaError } from '../../common/base/kafka-error.ts';
import { firstBatchSize } from '../../common/records/batch-validator.ts';
import * as batch from '../../common/records/record-batch.ts';
import type { VerificationGuard } from './partition-log-types.ts';
import type { CompletedTransaction, ProducerAppend, ProducerAppendContext } from './producers/producer-append.ts';
import type { ProducerStateManager } from './producers/producer-state.ts';
import type { BatchMetadata } from './producers/producer-state-entry.ts';

/** The data that an append will write; nothing has changed yet. */
export interface AppendPlan {
  readonly chunks: readonly Buffer[];
  sizeBytes: number;
  lastOffset: number;
  maxTimestamp: number;
  readonly nowMs: number;
}

/** The size in bytes of as many batches as fit into `maxBytes`, but of at least one. */
export function sizeOfBatchesWithin(records: Buffer, maxBytes: number): number {
  if (records.length <= maxBytes) return records.length;
  let at = 0;
  for (;;) {
    const size = firstBatchSize(records, at);
    if (size === 0) return records.length;
    if (at > 0 && at + size > maxBytes) return at;
    at += size;
  }
}

/** The sender of batches that already have offsets. */
export interface BatchSource {
  readonly origin: 'replication' | 'raftLeader';
  readonly leaderEpoch: number;
  readonly topicPartition: string;
}

/**
 * Checks batches that already have offsets: size, magic, CRC and rising offsets. Adds them to the plan and returns their
 * size in bytes. A follower stops at a partial batch and at a leader epoch above its own.
 */
export function planBatchesWithOffsets(plan: AppendPlan, records: Buffer, source: BatchSource): number {
  let at = 0;
  for (let size = firstBatchSize(records); size > 0; size = firstBatchSize(records, at)) {
    const epoch = batch.partitionLeaderEpoch(records, at);
    if (source.origin === 'replication' && epoch > source.leaderEpoch) break;
    validateBatch(records, at, size, source);
    const first = batch.baseOffset(records, at);
    const last = batch.lastOffset(records, at);
    if (first <= plan.lastOffset || last < first) {
      throw new KafkaError(
        'UNKNOWN_SERVER_ERROR',
        `Unexpected offset in append to ${source.topicPartition}. Batch [${first}, ${last}] does not follow offset ${plan.lastOffset}.`,
      );
    }
    plan.lastOffset = last;
    plan.maxTimestamp = Math.max(plan.maxTimestamp, batch.maxTimestamp(records, at));
    at += size;
  }
  plan.sizeBytes += at;
  return at;
}

function validateBatch(records: Buffer, at: number, size: number, source: BatchSource): void {
  if (size < batch.BATCH_HEADER_SIZE || batch.magic(records, at) !== batch.CURRENT_MAGIC) {
    throw new KafkaError('CORRUPT_MESSAGE', `invalid batch of ${size} bytes in the append to ${source.topicPartition}`);
  }
  const epoch = batch.partitionLeaderEpoch(records, at);
  if (source.origin === 'raftLeader' && epoch !== source.leaderEpoch) {
    throw new KafkaError(
      'INVALID_RECORD',
      `Append from Raft leader did not set the batch epoch correctly, expected ${source.leaderEpoch} but the batch has ${epoch}`,
    );
  }
  if (!batch.hasValidCrc(records, at)) {
    throw new KafkaError(
      'CORRUPT_MESSAGE',
      `Record is corrupt (stored crc = ${batch.storedCrc(records, at)}) in topic partition ${source.topicPartition}.`,
    );
  }
}

/** Checks the producers of all batches in one append, and keeps their new states until the batches are written. */
export class PendingProducerUpdates {
  readonly #producers: ProducerStateManager;
  readonly #context: ProducerAppendContext;
  readonly #verifiesTransactions: () => boolean;
  readonly #guard: VerificationGuard | undefined;
  #appends: Map<number, ProducerAppend> | undefined;
  #completed: CompletedTransaction[] | undefined;
  #verified: number[] | undefined;

  constructor(
    producers: ProducerStateManager,
    context: ProducerAppendContext,
    verifiesTransactions: () => boolean,
    guard: VerificationGuard | undefined,
  ) {
    this.#producers = producers;
    this.#context = context;
    this.#verifiesTransactions = verifiesTransactions;
    this.#guard = guard;
  }

  get isEmpty(): boolean {
    return this.#appends === undefined;
  }

  /** Checks the batch at `at`. If it is a duplicate, returns the earlier batch. */
  add(bytes: Buffer, at: number): BatchMetadata | undefined {
    if (!batch.hasProducerId(bytes, at)) return undefined;
    const producerId = batch.producerId(bytes, at);
    const epoch = batch.producerEpoch(bytes, at);
    if (this.#context.origin === 'client') {
      const first = batch.baseSequence(bytes, at);
      const duplicate = this.#producers.get(producerId)?.findDuplicate(epoch, first, batch.lastSequence(bytes, at));
      if (duplicate !== undefined) return duplicate;
    }
    const isTransactional = batch.isTransactional(bytes, at);
    if (isTransactional && this.#context.origin !== 'replication') this.#checkVerified(bytes, at, producerId, epoch);
    this.#appends ??= new Map();
    let append = this.#appends.get(producerId);
    if (append === undefined) {
      append = this.#producers.prepare(producerId, this.#context);
      this.#appends.set(producerId, append);
    }
    const completed = append.append(bytes, at);
    if (completed !== undefined) {
      this.#completed ??= [];
      this.#completed.push(completed);
    }
    if (isTransactional && !this.#startsNextTransaction(bytes, at, producerId)) {
      this.#verified ??= [];
      this.#verified.push(producerId);
    }
    return undefined;
  }

  // With transaction.version 2 a marker has the epoch of the next transaction, which may already have its guard.
  #startsNextTransaction(bytes: Buffer, at: number, producerId: number): boolean {
    if (!batch.isControl(bytes, at)) return false;
    const state = this.#producers.verification(producerId);
    return state?.supportsEpochBump === true && state.producerEpoch === batch.producerEpoch(bytes, at);
  }

  #checkVerified(bytes: Buffer, at: number, producerId: number, epoch: number): void {
    const entry = this.#appends?.get(producerId)?.updated ?? this.#producers.get(producerId);
    if (entry?.transactionFirstOffset !== undefined && entry.producerEpoch === epoch) return;
    if (entry !== undefined && epoch < entry.producerEpoch) {
      throw new KafkaError(
        'INVALID_PRODUCER_EPOCH',
        `Epoch of producer ${producerId} is ${epoch}, which is smaller than the last seen epoch ${entry.producerEpoch}`,
      );
    }
    if (!this.#verifiesTransactions() || batch.isControl(bytes, at)) return;
    const guard = this.#producers.verification(producerId)?.guard;
    if (guard === undefined || guard !== this.#guard) {
      throw new KafkaError('INVALID_TXN_STATE', 'Record was not part of an ongoing transaction');
    }
  }

  /** Applies the new states. `onCompleted` gets each transaction that ended, and the last stable offset after it. */
  apply(onCompleted: (completed: CompletedTransaction, lastStableOffset: number) => void): void {
    for (const append of this.#appends?.values() ?? []) this.#producers.apply(append);
    for (const producerId of this.#verified ?? []) this.#producers.clearVerification(producerId);
    for (const completed of this.#completed ?? []) {
      onCompleted(completed, this.#producers.lastStableOffsetAfter(completed));
      this.#producers.complete(completed);
    }
  }
}
