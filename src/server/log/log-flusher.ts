import { dirname } from 'node:path';
import type { PartitionMetadataFile } from './directories/partition-metadata.ts';
import { runSyncSteps, type SyncCallback, type SyncStep } from './directories/sync-steps.ts';
import type { LeaderEpochCache } from './leader-epoch-cache.ts';
import type { LogEnvironment } from './partition-log-types.ts';
import type { LogSegment } from './segments/log-segment.ts';
import type { SegmentList } from './segments/segment-list.ts';

/** The parts of a log that its flusher uses. */
interface FlushedLog {
  readonly environment: LogEnvironment;
  readonly segments: SegmentList;
  readonly topicPartition: string;
  readonly metadata: PartitionMetadataFile;
  readonly epochs: LeaderEpochCache;
  readonly logEndOffset: number;
  notifyChanged(): void;
}

/** Flushes a log to disk and tracks its recovery point. */
export class LogFlusher {
  readonly #log: FlushedLog;
  readonly #environment: LogEnvironment;
  readonly #segments: SegmentList;
  #recoveryPoint: number;
  #unflushedSinceMs: number | undefined;
  /** The number of changes to the directory, and how many of them are synced. */
  #directoryChanges = 0;
  #syncedDirectoryChanges: number | undefined;
  #isClosed = false;
  // A sync that started before a truncation does not cover what was written afterwards.
  #generation = 0;

  constructor(log: FlushedLog, recoveryPoint: number) {
    this.#log = log;
    this.#environment = log.environment;
    this.#segments = log.segments;
    this.#recoveryPoint = recoveryPoint;
  }

  get recoveryPoint(): number {
    return this.#recoveryPoint;
  }

  /** The time since the oldest unsynced append in ms; 0 when everything is synced. */
  get unflushedMs(): number {
    const since = this.#unflushedSinceMs;
    return since === undefined ? 0 : Math.max(0, this.#environment.clock.nowMs() - since);
  }

  onAppend(nowMs: number): void {
    this.#unflushedSinceMs ??= nowMs;
    this.#log.notifyChanged();
  }

  /** Must be called after files were created or removed, because the directory must be synced too. */
  markDirectoryDirty(): void {
    this.#directoryChanges++;
  }

  get #isDirectoryDirty(): boolean {
    return (this.#syncedDirectoryChanges ?? 0) < this.#directoryChanges;
  }

  // A killed process may have left the name of the newest segment unsynced.
  get #needsDirectorySync(): boolean {
    return this.#isDirectoryDirty || (this.#syncedDirectoryChanges === undefined && this.#log.logEndOffset > 0);
  }

  // Any topic of its name can use a log that has never had a record.
  get #needsTopicIdSync(): boolean {
    return this.#log.metadata.needsSync && this.#log.logEndOffset > 0;
  }

  onLogStartAdvanced(offset: number): void {
    this.#recoveryPoint = Math.max(this.#recoveryPoint, offset);
  }

  onTruncate(logEndOffset: number): void {
    this.#generation++;
    this.markDirectoryDirty();
    // The recovery point goes below the new end. So the truncated segment is synced too, even if new records go to another.
    this.#recoveryPoint = Math.max(0, Math.min(this.#recoveryPoint, logEndOffset - 1));
  }

  /**
   * Syncs a truncation before new records follow. Otherwise a power failure could leave a mixture of removed and new
   * records, and replication would not notice: it compares only the epoch of the last record.
   */
  syncTruncation(hasRemovedSegments: boolean): void {
    if (hasRemovedSegments) this.#syncDirectory();
    this.#segments.active.sync(false);
  }

  close(): void {
    this.#isClosed = true;
    this.#log.epochs.close();
  }

  /** Syncs everything up to the log end before it returns. `isFinal` includes the indexes of the active segment. */
  flush(logEndOffset: number, isFinal = false): void {
    const { metadata, epochs } = this.#log;
    if (this.#needsTopicIdSync) {
      metadata.sync();
      this.markDirectoryDirty();
      this.#syncDirectory();
      this.#environment.fileSystem.syncDirectory(dirname(this.#segments.directory));
      metadata.isSynced = true;
    } else if (logEndOffset <= this.#recoveryPoint && !this.#isDirectoryDirty) return;
    for (const segment of this.#unflushedSegments()) segment.sync(isFinal || segment !== this.#segments.active);
    epochs.sync();
    this.#syncDirectory();
    this.#markFlushed(logEndOffset);
  }

  /** Syncs everything before `endOffset` without blocking the event loop. `isFinal` includes the indexes of the active segment. */
  flushInBackground(endOffset: number, done?: SyncCallback, isFinal = false): void {
    const generation = this.#generation;
    const steps = this.#unflushedSegments()
      .filter((segment) => segment.baseOffset < endOffset)
      .map(
        (segment): SyncStep =>
          (next) =>
            segment.syncInBackground(isFinal || segment !== this.#segments.active, next),
      );
    steps.push(
      (next) => this.syncTopicIdInBackground(next),
      (next) => this.#log.epochs.syncInBackground(next),
      (next) => this.#syncDirectoryInBackground(next),
    );
    this.#run(steps, (error) => {
      if (error === undefined && !this.#isClosed) {
        if (generation === this.#generation) this.#markFlushed(endOffset);
      }
      if (done !== undefined) done(error);
      else if (error !== undefined)
        this.#environment.logger.error(`${this.#log.topicPartition} cannot be flushed`, error);
    });
  }

  /** Syncs `partition.metadata`, its name and that of the log's directory, unless that was done before. */
  syncTopicIdInBackground(done: SyncCallback): void {
    if (!this.#needsTopicIdSync) {
      done(undefined);
      return;
    }
    const { metadata } = this.#log;
    this.markDirectoryDirty();
    const steps: SyncStep[] = [
      (next) => this.#environment.filePool.syncInBackground(metadata.path, next),
      (next) => this.#syncDirectoryInBackground(next),
      (next) => this.#environment.filePool.syncDirectoryInBackground(dirname(this.#segments.directory), next),
      (next) => {
        metadata.isSynced = true;
        this.#log.notifyChanged();
        next(undefined);
      },
    ];
    this.#run(steps, done);
  }

  #run(steps: SyncStep[], done: SyncCallback): void {
    runSyncSteps(steps, () => this.#isClosed, done);
  }

  #syncDirectoryInBackground(done: SyncCallback): void {
    if (!this.#needsDirectorySync) {
      done(undefined);
      return;
    }
    const changes = this.#directoryChanges;
    this.#environment.filePool.syncDirectoryInBackground(this.#segments.directory, (error) => {
      if (error === undefined) this.#syncedDirectoryChanges = Math.max(this.#syncedDirectoryChanges ?? 0, changes);
      done(error);
    });
  }

  #syncDirectory(): void {
    if (!this.#needsDirectorySync) return;
    this.#environment.fileSystem.syncDirectory(this.#segments.directory);
    this.#syncedDirectoryChanges = this.#directoryChanges;
  }

  // Starts with the segment of the last synced record: it may have been sealed since, and then its indexes are new.
  #unflushedSegments(): LogSegment[] {
    return this.#segments.all.slice(this.#segments.floorIndex(this.#recoveryPoint - 1));
  }

  #markFlushed(endOffset: number): void {
    this.#recoveryPoint = Math.max(this.#recoveryPoint, endOffset);
    if (this.#recoveryPoint >= this.#log.logEndOffset) this.#unflushedSinceMs = undefined;
    this.#log.notifyChanged();
  }
}
