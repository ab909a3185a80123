import type { Timer } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { tunable } from '../../../common/base/simulation-hooks.ts';
import { systemErrorOf } from '../../../common/base/system/files/disk-error.ts';
import type { SyncCallback } from '../directories/sync-steps.ts';
import { DueLogQueue } from '../maintenance/due-log-queue.ts';
import { SLICE_MS } from '../maintenance/time-sliced-queue.ts';
import type { PartitionLog } from '../partition-log.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import {
  awaitCallback,
  bytesPerStep,
  type CompactionPause,
  compact,
  type DirtyRange,
  dirtyRange,
  nextLagDeadlineMs,
} from './compaction.ts';
import { type ExpiredBatch, findLastExpiredBatch } from './expired-batches.ts';
import { firstOffsetSince } from './record-limits.ts';

/** The options of the cleaner, named like the broker's options without `log.cleaner.`. */
export interface LogCleanerOptions {
  readonly environment: LogEnvironment;
  /** True while a log must not be compacted. */
  readonly isPaused: (log: PartitionLog) => boolean;
  /** `backoff.ms`, default 15 s: the pause when there is nothing to do. */
  readonly backoffMs?: number;
  /** `dedupe.buffer.size`, default 128 MiB: the memory limit for the keys of one pass. */
  readonly dedupeBufferBytes?: number;
  /** `io.max.bytes.per.second`, default no limit. */
  readonly bytesPerSecond?: (() => number) | undefined;
  /** Called when the checkpoint of a log has moved. */
  readonly onCheckpoint: (log: PartitionLog, isInBackground: boolean) => void;
  /** Syncs the recovery point of a log to the disk: before it returns, or with `done` in the background. */
  readonly syncRecoveryPoint: (log: PartitionLog, done?: SyncCallback) => void;
}

/** What is known about the replicas of a log on other brokers. */
export interface OtherReplicas {
  /** They all have the records before this offset; Infinity when there is no other replica. */
  replicatedOffset(log: PartitionLog): number;
  /** True when the replicated offset has reached `offset`. Otherwise it asks the replicas once, for a later call. */
  confirm(log: PartitionLog, offset: number): boolean;
}

const DEFAULT_BACKOFF_MS = 15_000;
const DEFAULT_DEDUPE_BUFFER_BYTES = 128 * 1024 * 1024;
// The interval at which a compaction checks if the disk has finished.
const DISK_POLL_MS = 10;

// True for errors that may go away: a full disk may get free space again.
function isDiskError(error: unknown): boolean {
  if (error instanceof KafkaError) return error.errorName === 'KAFKA_STORAGE_ERROR';
  return systemErrorOf(error) !== undefined;
}

interface Candidate {
  readonly log: PartitionLog;
  readonly range: DirtyRange;
}

/**
 * Compacts logs with `cleanup.policy=compact` in the background, the dirtiest log first (Kafka's LogCleaner). It works in
 * slices of a few ms, so the broker can do other work in between. A log that fails is skipped until the next start, or
 * only for some time when the disk is the reason.
 *
 * Unlike in Kafka, an expired tombstone or marker stays until all replicas have it. One more pass then removes it, even from an idle log.
 */
export class LogCleaner {
  otherReplicas: OtherReplicas = { replicatedOffset: () => Number.POSITIVE_INFINITY, confirm: () => true };
  readonly #options: LogCleanerOptions;
  /** The time until which a log is skipped, in monotonic ms. */
  readonly #skippedUntilMs = new Map<string, number>();
  readonly #due = new DueLogQueue<PartitionLog>();
  /** The due logs that the current round has not examined yet, the next one last. */
  #uncheckedLogs: PartitionLog[] = [];
  /** The logs that need a compaction, with their dirty ratios. */
  readonly #dirty = new Map<PartitionLog, number>();
  /** The logs to scan for expired tombstones and markers, with the end offset of each scan. */
  readonly #pendingScans = new Map<PartitionLog, number>();
  readonly #lastExpired = new Map<PartitionLog, ExpiredBatch>();
  #timer: Timer | undefined;
  #isStopped = true;
  #inProgress: { readonly log: PartitionLog; readonly steps: Generator<CompactionPause, void, undefined> } | undefined;

  constructor(options: LogCleanerOptions) {
    this.#options = options;
  }

  /** Must be called when a log or its checkpoint has changed. Other logs are not checked until they are due. */
  onLogChanged(log: PartitionLog): void {
    this.#due.add(log);
  }

  /** Must be called when a log may have tombstones or markers that were kept for another replica. */
  scanForExpired(log: PartitionLog, endOffset = log.logEndOffset): void {
    if (endOffset > (this.#pendingScans.get(log) ?? 0) && log.config.cleanupPolicy.includes('compact'))
      this.#pendingScans.set(log, endOffset);
  }

  remove(log: PartitionLog): void {
    this.#skippedUntilMs.delete(log.topicPartition);
    this.#due.remove(log);
    this.#pendingScans.delete(log);
    this.#lastExpired.delete(log);
    this.#dirty.delete(log);
  }

  /** Cancels the compaction of a log, if one is under way. */
  abortCleaning(log: PartitionLog): void {
    if (this.#inProgress?.log === log) this.#inProgress.steps.return();
  }

  start(): void {
    this.#isStopped = false;
    this.#schedule(this.#options.backoffMs ?? DEFAULT_BACKOFF_MS, () => this.#cleanNext());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#inProgress?.steps.return();
    this.#inProgress = undefined;
  }

  #schedule(delayMs: number, run: () => void): void {
    const guarded = (): void => {
      if (!this.#isStopped) run();
    };
    this.#timer = this.#options.environment.clock.schedule(delayMs, guarded, true);
  }

  /** Compacts one log completely and without a pause, for a caller that needs it now. False when there was nothing to do. */
  cleanNow(log: PartitionLog): boolean {
    const range = dirtyRange(log.cleanable(), log.cleanerCheckpoint, this.#nowMs);
    if (range.endOffset <= range.firstDirtyOffset) return false;
    const steps = this.#compact({ log, range }, false);
    while (steps.next().done !== true);
    return true;
  }

  /**
   * Compacts a log as if `elapsedMs` had passed without new records, with the cleaner running continuously. It rolls
   * the active segment, and runs synchronously.
   */
  cleanAsIfElapsed(log: PartitionLog, elapsedMs: number): void {
    this.abortCleaning(log);
    log.roll();
    const { deleteRetentionMs } = log.config;
    // One pass sets the delete horizon of tombstones, and only a later one removes them (KIP-534).
    if (elapsedMs >= deleteRetentionMs) this.#cleanAll(log, elapsedMs - deleteRetentionMs, 0);
    this.#cleanAll(log, elapsedMs, elapsedMs);
  }

  /** Compacts from the log start on. `agedMs` counts for min.compaction.lag.ms, and `elapsedMs` for tombstones. */
  #cleanAll(log: PartitionLog, agedMs: number, elapsedMs: number): void {
    const cleanable = log.cleanable();
    const lagMs = log.config.minCompactionLagMs;
    const tooYoung = lagMs > 0 ? firstOffsetSince(cleanable, this.#nowMs + agedMs - lagMs + 1) : Infinity;
    const checkpoint = (): number => log.cleanerCheckpoint ?? 0;
    const endOffset = Math.min(cleanable.firstUncleanableOffset, Math.max(tooYoung, checkpoint()));
    // A pass ends early when its keys fill the buffer.
    for (let firstDirtyOffset = log.logStartOffset; firstDirtyOffset < endOffset; firstDirtyOffset = checkpoint()) {
      const range = { firstDirtyOffset, endOffset, dirtyRatio: 1, isOverdue: true };
      const steps = this.#compact({ log, range }, false, elapsedMs);
      while (steps.next().done !== true);
      if (checkpoint() <= firstDirtyOffset) return;
    }
  }

  get #nowMs(): number {
    return this.#options.environment.clock.nowMs();
  }

  #cleanNext(): void {
    const { clock } = this.#options.environment;
    const [scan] = this.#pendingScans;
    if (scan !== undefined) {
      this.#run(scan[0], this.#scan(...scan));
      return;
    }
    if (this.#uncheckedLogs.length === 0) this.#uncheckedLogs = this.#due.take(this.#nowMs).reverse();
    const endMs = clock.monotonicMs() + SLICE_MS;
    for (let log = this.#uncheckedLogs.pop(); log !== undefined; log = this.#uncheckedLogs.pop()) {
      this.#checkLog(log);
      if (this.#uncheckedLogs.length === 0 || clock.monotonicMs() < endMs) continue;
      this.#schedule(0, () => this.#cleanNext());
      return;
    }
    const candidate = this.#dirtiest();
    if (candidate === undefined) this.#schedule(this.#options.backoffMs ?? DEFAULT_BACKOFF_MS, () => this.#cleanNext());
    else this.#run(candidate.log, this.#compact(candidate, true));
  }

  *#scan(log: PartitionLog, endOffset: number): Generator<CompactionPause, void, undefined> {
    this.#pendingScans.delete(log);
    if (log.isClosed) return;
    const cleanable = log.cleanable();
    const expired = yield* findLastExpiredBatch(cleanable, log.cleanerCheckpoint ?? 0, endOffset);
    if (!cleanable.isValid()) this.scanForExpired(log, endOffset);
    if (expired === undefined) return;
    this.#lastExpired.set(log, expired);
    this.#due.add(log);
    if (expired.baseOffset >= (log.segmentBaseOffsets.at(-1) ?? 0)) log.roll();
  }

  #dirtiest(): Candidate | undefined {
    for (;;) {
      let [log, highestRatio]: [PartitionLog | undefined, number] = [undefined, -1];
      for (const [other, ratio] of this.#dirty) if (ratio > highestRatio) [log, highestRatio] = [other, ratio];
      if (log === undefined) return undefined;
      // The log may have changed since it was examined.
      const range = this.#checkLog(log);
      if (range === undefined) continue;
      // A compaction may fail, or leave a part of the work.
      this.#due.add(log);
      return { log, range };
    }
  }

  /**
   * Returns the range to compact now. Without one, it schedules a check for when the log may have one even if it does
   * not change.
   */
  #checkLog(log: PartitionLog): DirtyRange | undefined {
    this.#dirty.delete(log);
    if (log.isClosed) return undefined;
    log.rearmChangeListener();
    // The active segment is never compacted.
    if (!log.hasSealedSegments || !log.config.cleanupPolicy.includes('compact')) return undefined;
    const nowMs = this.#nowMs;
    const skippedUntilMs = this.#skippedUntilMs.get(log.topicPartition) ?? 0;
    if (skippedUntilMs > this.#options.environment.clock.monotonicMs() || this.#options.isPaused(log)) {
      if (skippedUntilMs < Number.POSITIVE_INFINITY) this.#due.add(log);
      return undefined;
    }
    try {
      const cleanable = log.cleanable();
      const range = dirtyRange(cleanable, log.cleanerCheckpoint, nowMs);
      const expiredOffset = this.#removableOffset(log, range);
      const isDirty = range.dirtyRatio > log.config.minCleanableDirtyRatio || range.isOverdue;
      const firstDirtyOffset = Math.min(range.firstDirtyOffset, expiredOffset ?? range.firstDirtyOffset);
      if ((isDirty || expiredOffset !== undefined) && range.endOffset > firstDirtyOffset) {
        this.#dirty.set(log, range.dirtyRatio);
        return { ...range, firstDirtyOffset };
      }
      this.#due.setDue(log, nextLagDeadlineMs(cleanable, range.firstDirtyOffset, nowMs));
    } catch (error) {
      // The log's files cannot be read, or a wrong index cannot be rebuilt.
      this.#handleFailure(log.topicPartition, error);
      this.#due.add(log);
    }
    return undefined;
  }

  /** The offset of a log's last expired batch, once a pass over `range` would remove it and all earlier ones. */
  #removableOffset(log: PartitionLog, range: DirtyRange): number | undefined {
    const last = this.#lastExpired.get(log);
    const expired =
      last !== undefined && last.nextOffset > log.logStartOffset && last.nextOffset <= range.endOffset
        ? last
        : undefined;
    // The clean part is confirmed in advance, so that with healthy replicas a regular pass removes what has expired.
    if (this.otherReplicas.confirm(log, expired?.nextOffset ?? range.firstDirtyOffset)) return expired?.baseOffset;
    this.#due.add(log);
    return undefined;
  }

  #handleFailure(topicPartition: string, error: unknown): void {
    const isTemporary = isDiskError(error);
    this.#options.environment.logger.error(
      `${topicPartition} cannot be compacted ${isTemporary ? 'now' : 'and is skipped from now on'}`,
      error,
    );
    this.#skip(topicPartition, isTemporary ? undefined : Number.POSITIVE_INFINITY);
  }

  *#compact(
    { log, range }: Candidate,
    waitsForDisk: boolean,
    elapsedMs = 0,
  ): Generator<CompactionPause, void, undefined> {
    const checkpoint = log.cleanerCheckpoint;
    const before = log.cleanable();
    yield* this.#moveRecoveryPoint(log, waitsForDisk);
    const cleanable = log.cleanable();
    // A repair or a truncation during that wait has made the range wrong. The next round finds the new one.
    if (!before.isValid() || log.cleanerCheckpoint !== checkpoint) return;
    if (range.endOffset > cleanable.firstUncleanableOffset) return;
    const maxMapBytes = tunable('cleanerMapBytes', this.#options.dedupeBufferBytes ?? DEFAULT_DEDUPE_BUFFER_BYTES);
    const replicatedOffset = this.otherReplicas.replicatedOffset(log);
    // A replica that is added during the pass may fetch records whose tombstones the pass would remove.
    const isValid = () => cleanable.isValid() && this.otherReplicas.replicatedOffset(log) >= replicatedOffset;
    const cleanedUpTo = yield* compact(
      { ...cleanable, isValid },
      range,
      maxMapBytes,
      waitsForDisk,
      elapsedMs,
      replicatedOffset,
    );
    // Nothing was compacted, and an immediate second attempt would have the same result.
    if (cleanedUpTo === undefined || cleanedUpTo <= range.firstDirtyOffset) this.#skip(log.topicPartition);
    if (cleanedUpTo === undefined) return;
    // A power failure must not keep the checkpoint and undo the renames.
    yield* this.#flush(log, 0, waitsForDisk);
    if (!cleanable.isValid()) return;
    log.cleanerCheckpoint = cleanedUpTo;
    this.#options.onCheckpoint(log, waitsForDisk);
    const expiredEnd = this.#lastExpired.get(log)?.nextOffset ?? 0;
    // A batch can be gone after a truncation, so the requested range counts.
    if (expiredEnd <= Math.min(range.endOffset, replicatedOffset)) this.#lastExpired.delete(log);
    // Only progress leads to another scan, because corruption can keep an expired tombstone through any number of passes.
    const hasProgressed = cleanedUpTo > (checkpoint ?? 0) && expiredEnd <= range.endOffset;
    if (hasProgressed && Number.isFinite(replicatedOffset)) this.scanForExpired(log, cleanedUpTo);
  }

  // Recovery treats a gap above the recovery point as lost records, so that point must advance before a compaction. The
  // leader epochs must be synced too, because the remaining records will not show where an epoch began.
  *#moveRecoveryPoint(log: PartitionLog, waitsForDisk: boolean): Generator<CompactionPause, void, undefined> {
    const endOffset = log.segmentBaseOffsets.at(-1) ?? 0;
    if (log.recoveryPoint < endOffset) yield* this.#flush(log, endOffset, waitsForDisk);
    if (waitsForDisk) {
      yield* awaitCallback((done) => this.#options.syncRecoveryPoint(log, done));
      yield* awaitCallback((done) => log.enableEpochFsync(done));
    } else {
      this.#options.syncRecoveryPoint(log);
      log.enableEpochFsync();
    }
  }

  /** Syncs the log's directory, and the records before `endOffset`. */
  *#flush(log: PartitionLog, endOffset: number, waitsForDisk: boolean): Generator<CompactionPause, void, undefined> {
    if (waitsForDisk) yield* awaitCallback((done) => log.flushInBackground(done, endOffset));
    else log.flush();
  }

  #skip(topicPartition: string, forMs = this.#options.backoffMs ?? DEFAULT_BACKOFF_MS): void {
    this.#skippedUntilMs.set(topicPartition, this.#options.environment.clock.monotonicMs() + forMs);
  }

  #run(log: PartitionLog, steps: Generator<CompactionPause, void, undefined>): void {
    const { clock } = this.#options.environment;
    this.#inProgress = { log, steps };
    const end = clock.monotonicMs() + SLICE_MS;
    const pauseMs = Math.round(
      (bytesPerStep() * 1000) / Math.max(1, this.#options.bytesPerSecond?.() ?? Number.MAX_VALUE),
    );
    try {
      for (;;) {
        const step = steps.next();
        if (step.done === true) break;
        if (step.value === 'event-loop' && pauseMs === 0 && clock.monotonicMs() < end) continue;
        this.#schedule(step.value === 'disk' ? DISK_POLL_MS : pauseMs, () => this.#run(log, steps));
        return;
      }
    } catch (error) {
      this.#handleFailure(log.topicPartition, error);
    }
    this.#inProgress = undefined;
    this.#schedule(0, () => this.#cleanNext());
  }
}
