import { KafkaError } from '../../common/base/kafka-error.ts';
import { validateAndAssign } from '../../common/records/batch-validator.ts';
import * as batch from '../../common/records/record-batch.ts';
import { type AppendPlan, PendingProducerUpdates, planBatchesWithOffsets, sizeOfBatchesWithin } from './append-plan.ts';
import type { LogCore } from './log-core.ts';
import type { AppendOptions, AppendResult } from './partition-log-types.ts';
import type { ProducerOrigin } from './producers/producer-append.ts';

const MAX_RELATIVE_OFFSET = 0x7fffffff;

/** Appends records to a log: validates, writes, then updates the in-memory state. */
export class LogAppender {
  readonly #core: LogCore;

  constructor(core: LogCore) {
    this.#core = core;
  }

  /**
   * Validates batches, assigns their offsets and appends them in one write. Batches from the Raft leader keep their
   * offsets.
   */
  appendBatchesAsLeader(batches: readonly Buffer[], leaderEpoch: number, options: AppendOptions = {}): AppendResult {
    const origin = options.origin ?? 'client';
    if (origin === 'raftLeader') return this.#appendUnmodified(batches, leaderEpoch, origin);
    const rules = origin === 'client' ? this.#core.clientValidationRules : this.#core.coordinatorValidationRules;
    const nowMs = this.#core.environment.clock.nowMs();
    const producerUpdates = this.#newProducerUpdates(origin, options);
    const chunks: Buffer[] = [];
    const plan: AppendPlan = { chunks, sizeBytes: 0, lastOffset: this.#core.logEndOffset - 1, maxTimestamp: -1, nowMs };
    for (const bytes of batches) {
      const validated = validateAndAssign(bytes, rules, plan.lastOffset + 1, leaderEpoch, nowMs, options.decompressed);
      const duplicate = producerUpdates.add(validated.bytes, 0);
      if (duplicate !== undefined) {
        return {
          baseOffset: duplicate.firstOffset,
          lastOffset: duplicate.lastOffset,
          logAppendTimeMs: duplicate.timestamp,
          logStartOffset: this.#core.logStartOffset,
          isDuplicate: true,
          sizeBytes: 0,
        };
      }
      chunks.push(validated.bytes);
      plan.sizeBytes += validated.bytes.length;
      plan.lastOffset = validated.lastOffset;
      plan.maxTimestamp = Math.max(plan.maxTimestamp, validated.maxTimestamp);
    }
    const result = this.#write(plan, producerUpdates);
    return rules.timestampType === 'LogAppendTime' ? { ...result, logAppendTimeMs: nowMs } : result;
  }

  /** Writes batches that a leader sent, with their own offsets and epochs. A partial batch at the end is ignored. */
  appendAsFollower(records: Buffer, leaderEpoch: number): AppendResult {
    const firstBytes = sizeOfBatchesWithin(records, this.#core.config.segmentBytes);
    if (firstBytes >= records.length) return this.#appendUnmodified([records], leaderEpoch, 'replication');
    // The records do not fit into one segment, because a leader may send from several of its segments at once.
    const first = this.#appendUnmodified([records.subarray(0, firstBytes)], leaderEpoch, 'replication');
    if (first.sizeBytes < firstBytes) return first;
    const rest = this.appendAsFollower(records.subarray(firstBytes), leaderEpoch);
    return { ...first, lastOffset: rest.lastOffset, sizeBytes: first.sizeBytes + rest.sizeBytes };
  }

  #newProducerUpdates(origin: ProducerOrigin, options: AppendOptions): PendingProducerUpdates {
    const context =
      origin === 'replication'
        ? this.#core.replication
        : { topicPartition: this.#core.topicPartition, origin, transactionVersion: options.transactionVersion ?? 0 };
    return new PendingProducerUpdates(
      this.#core.producers,
      context,
      this.#core.verifiesTransactions,
      options.verificationGuard,
    );
  }

  #appendUnmodified(
    buffers: readonly Buffer[],
    leaderEpoch: number,
    origin: 'replication' | 'raftLeader',
  ): AppendResult {
    const producerUpdates = this.#newProducerUpdates(origin, {});
    const chunks: Buffer[] = [];
    const nowMs = this.#core.environment.clock.nowMs();
    const plan: AppendPlan = { chunks, sizeBytes: 0, lastOffset: this.#core.logEndOffset - 1, maxTimestamp: -1, nowMs };
    for (const buffer of buffers) {
      const sizeBytes = planBatchesWithOffsets(plan, buffer, {
        leaderEpoch,
        origin,
        topicPartition: this.#core.topicPartition,
      });
      if (sizeBytes === 0) continue;
      chunks.push(sizeBytes === buffer.length ? buffer : buffer.subarray(0, sizeBytes));
      for (let at = 0; at < sizeBytes; at += batch.batchSizeBytes(buffer, at)) producerUpdates.add(buffer, at);
    }
    return this.#write(plan, producerUpdates);
  }

  #write(plan: AppendPlan, producerUpdates: PendingProducerUpdates): AppendResult {
    const [first] = plan.chunks;
    const baseOffset = first === undefined ? this.#core.logEndOffset : batch.baseOffset(first, 0);
    if (first !== undefined) {
      this.#core.withStorageErrors('appending records', () => this.#append(plan, baseOffset));
      this.#applyProducers(plan, producerUpdates);
      this.#core.flushIfDue();
    }
    return {
      baseOffset,
      lastOffset: plan.lastOffset,
      logAppendTimeMs: batch.NO_TIMESTAMP,
      logStartOffset: this.#core.logStartOffset,
      isDuplicate: false,
      sizeBytes: plan.sizeBytes,
    };
  }

  #append(plan: AppendPlan, baseOffset: number): void {
    if (plan.sizeBytes > this.#core.config.segmentBytes) {
      throw new KafkaError(
        'RECORD_LIST_TOO_LARGE',
        `Message batch size is ${plan.sizeBytes} bytes in append to partition ${this.#core.topicPartition}, which exceeds the maximum configured segment size of ${this.#core.config.segmentBytes}.`,
      );
    }
    this.#core.assert(baseOffset >= this.#core.logEndOffset, 'an append overwrites no offset');
    // An append that has failed after its roll can leave an empty segment beyond the log end.
    const endOffset = Math.max(this.#core.logEndOffset, this.#core.segments.active.baseOffset);
    this.#core.assert(this.#core.flusher.recoveryPoint <= endOffset, 'new records do not count as synced');
    this.#core.assert(this.#core.producers.mapEndOffset === endOffset, 'the producer state ends where the log ends');
    this.#core.ensureDirectory();
    // A log that has lost its end reuses offsets. Until now, the lost files could have been restored.
    this.#core.markDirtyFrom(this.#core.logEndOffset);
    if (this.#core.segments.active.shouldRoll(this.#core.config, plan)) {
      // The earliest possible start: otherwise a gap from the leader's compaction would look like lost records.
      this.#core.rollAt(Math.min(baseOffset, plan.lastOffset - MAX_RELATIVE_OFFSET));
    }
    this.#assignEpochs(plan);
    const segment = this.#core.segments.active;
    let position = segment.sizeBytes;
    segment.preallocateIndexes(this.#core.config.segmentIndexBytes);
    segment.append(plan.chunks, plan.sizeBytes);
    this.#core.logEndOffset = plan.lastOffset + 1;
    segment.lastModifiedMs = plan.nowMs;
    this.#core.flusher.onAppend(plan.nowMs);
    this.#core.isDirty = true;
    const { indexIntervalBytes } = this.#core.config;
    for (const chunk of plan.chunks) {
      for (let at = 0; at < chunk.length;) {
        const size = batch.batchSizeBytes(chunk, at);
        segment.index(batch.lastOffset(chunk, at), batch.maxTimestamp(chunk, at), position, size, indexIntervalBytes);
        at += size;
        position += size;
      }
    }
  }

  // An epoch starts after the last record of the previous one: compaction may have removed the epoch's own first records.
  #assignEpochs(plan: AppendPlan): void {
    let startOffset = this.#core.logEndOffset;
    for (const chunk of plan.chunks) {
      for (let at = 0; at < chunk.length; at += batch.batchSizeBytes(chunk, at)) {
        const epoch = batch.partitionLeaderEpoch(chunk, at);
        if (epoch >= 0 && epoch !== this.#core.epochs.latestEpoch) this.#core.epochs.assignInMemory(epoch, startOffset);
        startOffset = batch.lastOffset(chunk, at) + 1;
      }
    }
    this.#core.epochs.writeBeforeAppend();
  }

  #applyProducers(plan: AppendPlan, producerUpdates: PendingProducerUpdates): void {
    this.#core.producers.mapEndOffset = plan.lastOffset + 1;
    if (producerUpdates.isEmpty) return;
    producerUpdates.apply((completed, lastStableOffset) => {
      if (!completed.isAborted) return;
      this.#core.withStorageErrors('writing the transaction index', () => {
        this.#core.segments.active.transactionIndex.append({ ...completed, lastStableOffset });
      });
    });
    this.#core.firstUnstableOffset = this.#core.producers.firstUnstableOffset;
  }
}
