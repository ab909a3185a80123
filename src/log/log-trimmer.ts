import { KafkaError } from '../base/kafka-error.ts';
import { countExpiredSegments } from './cleaning/retention.ts';
import type { LogCore } from './log-core.ts';
import { rebuildProducers } from './producers/producer-replay.ts';

/** Moves the bounds of a log: high watermark, log start, truncation and retention. */
export class LogTrimmer {
  readonly #core: LogCore;

  constructor(core: LogCore) {
    this.#core = core;
  }

  /** Moves the high watermark, but not out of the log. Returns the new value. */
  updateHighWatermark(offset: number): number {
    const before = this.#core.highWatermark;
    this.#core.highWatermark = Math.min(Math.max(offset, this.#core.logStartOffset), this.#core.logEndOffset);
    if (this.#core.highWatermark !== before) this.#core.reportChange();
    if (this.#core.producers.onHighWatermark(this.#core.highWatermark)) {
      this.#core.firstUnstableOffset = this.#core.producers.firstUnstableOffset;
      this.#core.reportChange();
    }
    return this.#core.highWatermark;
  }

  /** Moves the log start, for DeleteRecords or to follow a leader. Throws OFFSET_OUT_OF_RANGE above the high watermark. */
  advanceLogStartOffset(offset: number): boolean {
    if (offset > this.#core.highWatermark) {
      throw new KafkaError(
        'OFFSET_OUT_OF_RANGE',
        `Cannot increment the log start offset to ${offset} of partition ${this.#core.topicPartition} since it is larger than the high watermark ${this.#core.highWatermark}`,
      );
    }
    if (offset <= this.#core.logStartOffset) return false;
    this.#core.logStartOffset = offset;
    this.#core.flusher.logStartMoved(offset);
    this.#core.reportChange();
    this.#core.producers.onLogStartOffset(offset);
    this.#core.isChanged = true;
    this.#core.firstUnstableOffset = this.#core.producers.firstUnstableOffset;
    this.#core.onStartMoved?.();
    // The write comes last, because the start has moved even when it fails.
    this.#core.guarded('writing the leader epochs', () => this.#core.epochs.truncateFromStart(offset));
    return true;
  }

  /** Removes all records from `offset` on and syncs that; false when there were none. */
  truncateTo(offset: number): boolean {
    if (offset < 0)
      throw new RangeError(`cannot truncate ${this.#core.topicPartition} to the negative offset ${offset}`);
    this.#core.makeFolder();
    if (offset >= this.#core.logEndOffset) {
      this.#core.guarded('writing the leader epochs', () => this.#core.epochs.truncateFromEnd(this.#core.logEndOffset));
      return false;
    }
    if (this.#core.segments.first.baseOffset > offset) {
      this.truncateFullyAndStartAt(offset);
      return true;
    }
    this.#core.onRewrite?.(offset);
    const hadNone = this.#core.producers.isEmpty;
    this.#core.guarded('truncating', () => {
      this.#core.onRecordsReplaced?.(offset);
      const { endOffset, removed } = this.#core.segments.truncateTo(offset, this.#core.config.fileDeleteDelayMs);
      this.#core.retireSnapshots(removed);
      this.#core.logEndOffset = endOffset;
      this.#core.epochs.truncateFromEnd(endOffset);
      this.#core.logStartOffset = Math.min(endOffset, this.#core.logStartOffset);
      this.#afterTruncation();
      this.#rebuildProducers(hadNone);
      this.#core.flusher.syncTruncation(removed.length > 0);
    });
    // This also tells the replayed transactions that their markers are replicated.
    this.updateHighWatermark(this.#core.highWatermark);
    return true;
  }

  /** Removes all records. The log starts again at `offset`. */
  truncateFullyAndStartAt(offset: number, logStartOffset = offset): void {
    this.#core.makeFolder();
    this.#core.guarded('truncating', () => {
      this.#core.onRecordsReplaced?.(offset);
      this.#core.metadata.sync();
      this.#core.segments.replaceAll(offset, this.#core.config, this.#core.config.fileDeleteDelayMs);
      this.#core.epochs.clear();
      this.#core.producers.truncateFullyAndStartAt(offset);
      this.#core.logStartOffset = logStartOffset;
      this.#core.logEndOffset = offset;
      this.#afterTruncation();
      this.#rebuildProducers(true);
    });
    this.updateHighWatermark(offset);
  }

  #afterTruncation(): void {
    this.#core.generation++;
    const { recoveryPoint } = this.#core.flusher;
    this.#core.flusher.truncated(this.#core.logEndOffset);
    this.#core.reportChange();
    if (this.#core.flusher.recoveryPoint < recoveryPoint) this.#core.onRecoveryPointLowered?.();
    this.#core.reader.reset();
    this.#core.isChanged = true;
  }

  #rebuildProducers(hadNone: boolean): void {
    rebuildProducers(this.#core.segments.all, this.#core.producers, this.#core.replication, {
      logStartOffset: this.#core.logStartOffset,
      logEndOffset: this.#core.logEndOffset,
      nowMs: this.#core.environment.clock.nowMs(),
      hadNone,
    });
    this.#core.firstUnstableOffset = this.#core.producers.firstUnstableOffset;
  }

  /** Deletes the segments that retention does not keep. Returns their number. */
  applyRetention(): number {
    const count = countExpiredSegments(this.#core.segments.all, this.#core.config, {
      logStartOffset: this.#core.logStartOffset,
      logEndOffset: this.#core.logEndOffset,
      highWatermark: this.#core.highWatermark,
      sizeBytes: this.#core.segments.sizeBytes,
      nowMs: this.#core.environment.clock.nowMs(),
    });
    if (count === 0) return 0;
    this.#core.guarded('deleting segments', () => {
      if (count === this.#core.segments.all.length) this.#core.rollAt(this.#core.logEndOffset);
      const nextStart = this.#core.segments.all[count]?.baseOffset ?? this.#core.segments.active.baseOffset;
      this.advanceLogStartOffset(Math.max(this.#core.logStartOffset, nextStart));
      this.#core.retireSnapshots(this.#core.segments.removeFirst(count, this.#core.config.fileDeleteDelayMs));
    });
    this.#core.generation++;
    this.#core.reader.reset();
    this.#core.reportChange();
    return count;
  }
}
