import { KafkaError } from '../../common/base/kafka-error.ts';
import { rareBranch } from '../../common/base/simulation-hooks.ts';
import { isDiskFull } from '../../common/base/system/files/disk-error.ts';
import { countExpiredSegments } from './cleaning/retention.ts';
import type { LogCore } from './log-core.ts';
import { rebuildProducers } from './producers/producer-replay.ts';

/**
 * Moves the bounds of a log: high watermark, log start, truncation and retention.
 *
 * A truncation is synced before new records follow. Otherwise a power failure could restore the removed records in the
 * middle of the log, which replication would not notice, because it compares only the last epoch. Emptying a partition
 * needs no free space: sealed (inactive) segments are deleted first, and the name of a new, empty segment preserves the
 * end offset.
 */
export class LogTrimmer {
  readonly #core: LogCore;

  constructor(core: LogCore) {
    this.#core = core;
  }

  /** Sets the high watermark, clamped to the log's bounds. Returns the new value. */
  updateHighWatermark(offset: number): number {
    const before = this.#core.highWatermark;
    this.#core.highWatermark = Math.min(Math.max(offset, this.#core.logStartOffset), this.#core.logEndOffset);
    if (this.#core.highWatermark !== before) this.#core.notifyChanged();
    if (this.#core.producers.onHighWatermark(this.#core.highWatermark)) {
      this.#core.firstUnstableOffset = this.#core.producers.firstUnstableOffset;
      this.#core.notifyChanged();
    }
    return this.#core.highWatermark;
  }

  /** Moves the log start, and leaves the files to retention. Throws OFFSET_OUT_OF_RANGE above the high watermark. */
  advanceLogStartOffset(offset: number): boolean {
    if (!this.#maybeIncrementLogStartOffset(offset)) return false;
    // The write comes last, because the start has moved even when it fails.
    this.#core.withStorageErrors('writing the leader epochs', () => this.#core.epochs.truncateFromStart(offset));
    return true;
  }

  /**
   * Moves the log start, and removes the segments before it at once. This also works on a full disk. Returns true when the start
   * has moved. Throws OFFSET_OUT_OF_RANGE above the high watermark.
   */
  deleteRecordsBefore(offset: number): boolean {
    const core = this.#core;
    const hasMoved = this.#maybeIncrementLogStartOffset(offset);
    if (hasMoved) core.onRecordsDeleted?.();
    core.withStorageErrors('deleting records', () => {
      // The sealed segments go first, because the steps after that may need their space.
      this.#discardSealed();
      try {
        this.#discardActive();
        core.epochs.truncateFromStart(core.logStartOffset);
        core.epochs.writeIfFailed();
      } catch (error) {
        if (!isDiskFull(error)) throw error;
        // The records are deleted in any case. The next check of retention repeats these steps.
        core.notifyChanged();
      }
    });
    return hasMoved;
  }

  // Kafka keeps such files for `file.delete.delay.ms`, because its reads may still use them. Here all reads are
  // synchronous.
  #discardSealed(): void {
    const { segments, producers, flusher, logStartOffset } = this.#core;
    const count = segments.floorIndex(logStartOffset);
    this.#core.assert(logStartOffset <= this.#core.highWatermark, 'the log starts at or below its high watermark');
    if (count > 0) {
      this.#core.generation++;
      this.#core.isDirty = true;
      this.#core.reader.reset();
      this.#core.notifyChanged();
      flusher.markDirectoryDirty();
    }
    segments.discardFirst(count);
    if (count > 0) producers.removeSnapshotsBefore(segments.first.baseOffset);
  }

  // The new segment's name preserves the end offset across a crash, so it is created before the old one is deleted. It
  // needs no producer snapshot, because loading ignores one at the log start offset.
  #discardActive(): void {
    const { segments, logStartOffset, logEndOffset, config } = this.#core;
    if (logStartOffset < logEndOffset || segments.active.baseOffset >= logEndOffset) return;
    segments.startAfterDeleted(logEndOffset, config);
    this.#discardSealed();
  }

  #maybeIncrementLogStartOffset(offset: number): boolean {
    if (offset > this.#core.highWatermark) {
      throw new KafkaError(
        'OFFSET_OUT_OF_RANGE',
        `Cannot increment the log start offset to ${offset} of partition ${this.#core.topicPartition} since it is larger than the high watermark ${this.#core.highWatermark}`,
      );
    }
    if (offset <= this.#core.logStartOffset) return false;
    this.#core.logStartOffset = offset;
    this.#core.flusher.onLogStartAdvanced(offset);
    this.#core.notifyChanged();
    this.#core.producers.onLogStartOffset(offset);
    this.#core.isDirty = true;
    this.#core.firstUnstableOffset = this.#core.producers.firstUnstableOffset;
    this.#core.onLogStartAdvanced?.();
    return true;
  }

  /** Removes all records from `offset` on and syncs that; false when there were none. */
  truncateTo(offset: number): boolean {
    if (offset < 0)
      throw new RangeError(`cannot truncate ${this.#core.topicPartition} to the negative offset ${offset}`);
    this.#core.ensureDirectory();
    if (offset >= this.#core.logEndOffset) {
      this.#core.withStorageErrors('writing the leader epochs', () =>
        this.#core.epochs.truncateFromEnd(this.#core.logEndOffset),
      );
      return false;
    }
    if (this.#core.segments.first.baseOffset > offset) {
      this.truncateFullyAndStartAt(offset);
      return true;
    }
    this.#core.onRewrite?.(offset);
    const hadNoProducers = this.#core.producers.isEmpty;
    this.#core.withStorageErrors('truncating', () => {
      const { endOffset, removed } = this.#core.segments.truncateTo(offset, this.#core.config.fileDeleteDelayMs);
      rareBranch('a follower truncates its log');
      this.#core.logEndOffset = endOffset;
      this.#core.logStartOffset = Math.min(endOffset, this.#core.logStartOffset);
      try {
        this.#core.epochs.truncateFromEnd(endOffset);
        this.#core.deleteProducerSnapshots(removed);
      } finally {
        // The records are gone, even if a full disk has failed those writes.
        this.#afterTruncation();
        this.#rebuildProducers(hadNoProducers);
        this.#core.flusher.syncTruncation(removed.length > 0);
      }
    });
    // This also marks the replayed transactions as replicated.
    this.updateHighWatermark(this.#core.highWatermark);
    const { logEndOffset, firstUnstableOffset = -1 } = this.#core;
    this.#core.assert(logEndOffset <= offset, 'a truncation removes all records from its offset on');
    this.#core.assert(firstUnstableOffset < logEndOffset, 'no transaction begins after the log end');
    return true;
  }

  /** Removes all records. The log starts again at `offset`. */
  truncateFullyAndStartAt(offset: number, logStartOffset = offset): void {
    this.#core.ensureDirectory();
    this.#core.withStorageErrors('truncating', () => {
      this.#core.segments.replaceAll(offset, this.#core.config, this.#core.config.fileDeleteDelayMs);
      try {
        this.#core.epochs.clear();
      } finally {
        this.#core.producers.truncateFullyAndStartAt(offset);
        this.#core.logStartOffset = logStartOffset;
        this.#core.logEndOffset = offset;
        this.#afterTruncation();
        this.#rebuildProducers(true);
      }
    });
    this.updateHighWatermark(offset);
  }

  #afterTruncation(): void {
    const { highWatermark, logStartOffset, logEndOffset } = this.#core;
    this.#core.highWatermark = Math.min(Math.max(highWatermark, logStartOffset), logEndOffset);
    this.#core.clearObsoleteCorruption();
    this.#core.generation++;
    const { recoveryPoint } = this.#core.flusher;
    this.#core.flusher.onTruncate(this.#core.logEndOffset);
    this.#core.notifyChanged();
    if (this.#core.flusher.recoveryPoint < recoveryPoint) this.#core.onRecoveryPointLowered?.();
    this.#core.reader.reset();
    this.#core.isDirty = true;
  }

  #rebuildProducers(hadNoProducers: boolean): void {
    rebuildProducers(this.#core.segments.all, this.#core.producers, this.#core.replication, {
      logStartOffset: this.#core.logStartOffset,
      logEndOffset: this.#core.logEndOffset,
      nowMs: this.#core.environment.clock.nowMs(),
      hadNoProducers,
    });
    this.#core.firstUnstableOffset = this.#core.producers.firstUnstableOffset;
  }

  /** Deletes the segments that breach retention. Returns their number. */
  applyRetention(): number {
    const count = countExpiredSegments(this.#core.segments.all, this.#core.config, {
      logStartOffset: this.#core.logStartOffset,
      logEndOffset: this.#core.logEndOffset,
      highWatermark: this.#core.highWatermark,
      sizeBytes: this.#core.segments.sizeBytes,
      nowMs: this.#core.environment.clock.nowMs(),
    });
    if (count === 0) return 0;
    const nextStart = this.#core.segments.all[count]?.baseOffset ?? this.#core.logEndOffset;
    this.#core.assert(nextStart <= this.#core.highWatermark, 'retention deletes only committed records');
    try {
      this.#deleteOldestSegments(count, nextStart);
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      this.deleteRecordsBefore(nextStart);
    }
    this.#core.generation++;
    this.#core.reader.reset();
    this.#core.notifyChanged();
    return count;
  }

  #deleteOldestSegments(count: number, nextStart: number): void {
    this.#core.withStorageErrors('deleting segments', () => {
      if (count === this.#core.segments.all.length) this.#core.rollAt(nextStart);
      this.advanceLogStartOffset(nextStart);
      this.#core.deleteProducerSnapshots(this.#core.segments.removeFirst(count, this.#core.config.fileDeleteDelayMs));
    });
  }
}
