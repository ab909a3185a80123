import { asError } from '../../common/base/errors.ts';
import type { LogEnvironment } from './partition-log-types.ts';
import type { LogSegment } from './segments/log-segment.ts';
import type { SegmentList } from './segments/segment-list.ts';

/** The parts of a log that its flusher uses. */
interface FlushedLog {
  readonly environment: LogEnvironment;
  readonly segments: SegmentList;
  readonly topicPartition: string;
  notifyChanged(): void;
}

/** Flushes a log to disk and tracks its recovery point. */
export class LogFlusher {
  readonly #log: FlushedLog;
  readonly #environment: LogEnvironment;
  readonly #segments: SegmentList;
  #recoveryPoint: number;
  #unflushedSinceMs: number | undefined;
  #isDirectoryDirty = false;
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
    this.#isDirectoryDirty = true;
  }

  onLogStartAdvanced(offset: number): void {
    this.#recoveryPoint = Math.max(this.#recoveryPoint, offset);
  }

  onTruncate(logEndOffset: number): void {
    this.#generation++;
    this.#isDirectoryDirty = true;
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
  }

  /** Syncs everything up to the log end before it returns. `isFinal` includes the indexes of the active segment. */
  flush(logEndOffset: number, isFinal = false): void {
    if (logEndOffset <= this.#recoveryPoint && !this.#isDirectoryDirty) return;
    for (const segment of this.#unflushedSegments()) segment.sync(isFinal || segment !== this.#segments.active);
    this.#syncDirectory();
    this.#markFlushed(logEndOffset, logEndOffset);
  }

  /** Syncs everything before `endOffset` without blocking the event loop. `isFinal` includes the indexes of the active segment. */
  flushInBackground(
    endOffset: number,
    logEndOffset: () => number,
    done: ((error: Error | undefined) => void) | undefined,
    isFinal = false,
  ): void {
    const segments = this.#unflushedSegments().filter((segment) => segment.baseOffset < endOffset);
    const generation = this.#generation;
    const next = (error: Error | undefined): void => {
      const segment = segments.shift();
      if (error === undefined && segment !== undefined && !this.#isClosed) {
        segment.syncInBackground(isFinal || segment !== this.#segments.active, next);
        return;
      }
      const failure = runUnlessFailed(error, () => {
        if (!this.#isClosed) this.#syncDirectory();
        if (generation === this.#generation) this.#markFlushed(endOffset, logEndOffset());
      });
      if (done !== undefined) done(failure);
      else if (failure !== undefined)
        this.#environment.logger.error(`${this.#log.topicPartition} cannot be flushed`, failure);
    };
    next(undefined);
  }

  #syncDirectory(): void {
    if (!this.#isDirectoryDirty) return;
    this.#environment.fileSystem.syncDirectory(this.#segments.directory);
    this.#isDirectoryDirty = false;
  }

  // Starts with the segment of the last synced record: it may have been sealed since, and then its indexes are new.
  #unflushedSegments(): LogSegment[] {
    return this.#segments.all.slice(this.#segments.floorIndex(this.#recoveryPoint - 1));
  }

  #markFlushed(endOffset: number, logEndOffset: number): void {
    this.#recoveryPoint = Math.max(this.#recoveryPoint, endOffset);
    if (this.#recoveryPoint >= logEndOffset) this.#unflushedSinceMs = undefined;
    this.#log.notifyChanged();
  }
}

/** Runs `run` unless there is already an `error`. Returns the error of either. */
function runUnlessFailed(error: Error | undefined, run: () => void): Error | undefined {
  if (error !== undefined) return error;
  try {
    run();
    return undefined;
  } catch (thrown) {
    return asError(thrown);
  }
}
