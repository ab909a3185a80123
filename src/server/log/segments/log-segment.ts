import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../common/configs/topic-configs.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { runSyncSteps, type SyncStep } from '../directories/sync-steps.ts';
import { hasTimestampAt, isBatchAt, isTimeIndexValid } from '../recovery/index-check.ts';
import { type FilePool, PooledFile } from './file-pool.ts';
import { OffsetIndex, TimeIndex } from './index-file.ts';
import {
  DELETED_SUFFIX,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetFileName,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from './log-files.ts';
import { type CorruptRange, SegmentHealth } from './segment-health.ts';
import { type ScanDepth, type ScannedSegment, SegmentScanner } from './segment-scanner.ts';
import { TransactionIndex } from './transaction-index.ts';

const MAX_RELATIVE_OFFSET = 0x7fffffff;

/** The sizes of a segment's existing files; undefined = the file is missing. */
export interface SegmentFiles {
  readonly logBytes: number;
  readonly offsetIndexBytes: number | undefined;
  readonly timeIndexBytes: number | undefined;
  readonly hasTransactionIndex: boolean;
}

/** The values that decide if a segment is rolled. */
export interface RollParameters {
  readonly sizeBytes: number;
  readonly maxTimestamp: number;
  readonly lastOffset: number;
  readonly nowMs: number;
}

/** One segment of a log: its `.log` file and indexes. */
export class LogSegment implements ScannedSegment {
  readonly baseOffset: number;
  readonly offsetIndex: OffsetIndex;
  readonly timeIndex: TimeIndex;
  readonly transactionIndex: TransactionIndex;
  readonly file: PooledFile;
  readonly health: SegmentHealth;
  sizeBytes: number;
  nextSegment: LogSegment | undefined;
  /** The random part of segment.ms, chosen once. */
  readonly rollJitterMs: number;
  readonly #pool: FilePool;
  #createdMs: number;
  /** Undefined until the time of a loaded file is needed. */
  #lastModifiedMs: number | undefined;
  #maxTimestamp: number | undefined;
  #offsetOfMaxTimestamp = 0;
  #firstTimestamp: number | undefined;
  #bytesSinceIndexEntry = 0;
  #indexIntervalBytes = DEFAULT_LOG_CONFIG.indexIntervalBytes;
  #isClosed = false;

  constructor(
    pool: FilePool,
    directory: string,
    baseOffset: number,
    files: SegmentFiles,
    nowMs: number,
    rollJitterMs: number,
    suffix = '',
  ) {
    const path = `${directory}/${offsetFileName(baseOffset, '')}`;
    this.baseOffset = baseOffset;
    this.#pool = pool;
    this.file = new PooledFile(pool, path + LOG_SUFFIX + suffix);
    this.sizeBytes = files.logBytes;
    this.health = new SegmentHealth(files.logBytes);
    this.offsetIndex = new OffsetIndex(
      pool,
      path + OFFSET_INDEX_SUFFIX + suffix,
      baseOffset,
      files.offsetIndexBytes ?? 0,
    );
    this.timeIndex = new TimeIndex(pool, path + TIME_INDEX_SUFFIX + suffix, baseOffset, files.timeIndexBytes ?? 0);
    this.transactionIndex = new TransactionIndex(
      pool,
      path + TRANSACTION_INDEX_SUFFIX + suffix,
      files.hasTransactionIndex,
    );
    this.#createdMs = nowMs;
    this.#lastModifiedMs = files.logBytes === 0 ? nowMs : undefined;
    this.rollJitterMs = rollJitterMs;
    if (files.logBytes === 0) this.#maxTimestamp = batch.NO_TIMESTAMP;
  }

  get path(): string {
    return this.file.path;
  }

  get endPosition(): number {
    return this.sizeBytes;
  }

  get #allFiles(): PooledFile[] {
    return [this.file, this.offsetIndex.entries.file, this.timeIndex.entries.file, this.transactionIndex.file];
  }

  moveTo(directory: string): void {
    for (const file of this.#allFiles) {
      file.close();
      file.path = `${directory}/${file.path.slice(file.path.lastIndexOf('/') + 1)}`;
    }
  }

  /**
   * Changes the suffix of all files, as the steps of a compaction do. The log file gets a suffix last, because its name
   * shows that the step is complete. It loses the suffix first: when startup finds a `.log.swap`, it treats the
   * segment's unsuffixed files as old and removes them. Can be retried after a disk error.
   */
  changeSuffix(from: string, to: string): void {
    const { fileSystem } = this.#pool;
    for (const file of to === '' ? this.#allFiles : this.#allFiles.reverse()) {
      if (!file.path.endsWith(from)) continue;
      file.close();
      const path = file.path.slice(0, file.path.length - from.length) + to;
      if (fileSystem.exists(file.path)) fileSystem.rename(file.path, path);
      file.path = path;
    }
  }

  // ---- timestamps ----

  /** The largest timestamp of the records, -1 when there is none. */
  get maxTimestamp(): number {
    this.#maxTimestamp ??= this.#loadMaxTimestamp();
    return this.#maxTimestamp;
  }

  /** The last offset of the batch with the largest timestamp. */
  get offsetOfMaxTimestamp(): number {
    this.#maxTimestamp ??= this.#loadMaxTimestamp();
    return this.#offsetOfMaxTimestamp;
  }

  #loadMaxTimestamp(): number {
    if (!isTimeIndexValid(this)) this.#rebuildIndexes(this.timeIndex.entries.file.path);
    this.#offsetOfMaxTimestamp = this.timeIndex.lastOffset;
    return this.timeIndex.lastTimestamp;
  }

  /** The time that retention uses: the largest timestamp, or that of the last append if its records have none. */
  get largestTimestamp(): number {
    const { maxTimestamp } = this;
    return maxTimestamp >= 0 ? maxTimestamp : this.lastModifiedMs;
  }

  get lastModifiedMs(): number {
    this.#lastModifiedMs ??= Math.floor(this.#pool.fileSystem.modifiedMs(this.path) ?? this.#createdMs);
    return this.#lastModifiedMs;
  }

  set lastModifiedMs(timeMs: number) {
    this.#lastModifiedMs = timeMs;
  }

  #timeWaitedForRoll(nowMs: number, messageTimestamp: number): number {
    if (this.#firstTimestamp === undefined && this.sizeBytes > 0) {
      const scanner = this.scan(0, 'headers');
      if (scanner.next()) this.#firstTimestamp = batch.maxTimestamp(scanner.buffer, scanner.at);
    }
    const first = this.#firstTimestamp ?? -1;
    return first >= 0 ? messageTimestamp - first : nowMs - this.#createdMs;
  }

  // ---- appending ----

  /** True when the next records need a new segment. */
  shouldRoll(config: LogConfig, next: RollParameters): boolean {
    if (this.sizeBytes > config.segmentBytes - next.sizeBytes) return true;
    if (next.lastOffset - this.baseOffset > MAX_RELATIVE_OFFSET || next.lastOffset < this.baseOffset) return true;
    if (this.offsetIndex.entries.count >= Math.floor(config.segmentIndexBytes / OffsetIndex.entryBytes)) return true;
    // The last slot is reserved for the entry that a roll adds.
    if (this.timeIndex.entries.count >= Math.floor(config.segmentIndexBytes / TimeIndex.entryBytes) - 1) return true;
    if (this.sizeBytes === 0) return false;
    // Only a rolled segment can be compacted.
    const isCompacted = config.cleanupPolicy.includes('compact');
    const segmentMs = isCompacted ? Math.min(config.segmentMs, config.maxCompactionLagMs) : config.segmentMs;
    return this.#timeWaitedForRoll(next.nowMs, next.maxTimestamp) > segmentMs - this.rollJitterMs;
  }

  /**
   * Extends the index files to their largest size before records are added to the active segment. After a kill the zeros at
   * their ends show that the indexes must be rebuilt.
   */
  preallocateIndexes(segmentIndexBytes: number): void {
    if (this.timeIndex.entries.isPreallocated) return;
    this.offsetIndex.entries.preallocate(segmentIndexBytes);
    this.timeIndex.entries.preallocate(segmentIndexBytes);
  }

  /** Appends batches. A partial write is rolled back. */
  append(chunks: readonly Buffer[], sizeBytes: number): void {
    // The time index must be compared with the old records before new ones are added.
    this.#maxTimestamp ??= this.#loadMaxTimestamp();
    this.offsetIndex.entries.flushIfFull();
    this.timeIndex.entries.flushIfFull();
    const handle = this.file.handle();
    try {
      handle.write(chunks, this.sizeBytes);
    } catch (error) {
      handle.truncate(this.sizeBytes);
      throw error;
    }
    this.sizeBytes += sizeBytes;
  }

  /** Adds a batch to the indexes, if an entry is due. `position` is the start of the batch. */
  index(
    lastOffset: number,
    maxTimestamp: number,
    position: number,
    sizeBytes: number,
    indexIntervalBytes: number,
  ): void {
    if (maxTimestamp > this.maxTimestamp) {
      this.#maxTimestamp = maxTimestamp;
      this.#offsetOfMaxTimestamp = lastOffset;
    }
    if (this.#firstTimestamp === undefined && position === 0) this.#firstTimestamp = maxTimestamp;
    this.#indexIntervalBytes = indexIntervalBytes;
    if (this.#bytesSinceIndexEntry > indexIntervalBytes) {
      this.offsetIndex.append(lastOffset, position);
      this.timeIndex.append(this.maxTimestamp, this.#offsetOfMaxTimestamp);
      this.#bytesSinceIndexEntry = 0;
    }
    this.#bytesSinceIndexEntry += sizeBytes;
  }

  // ---- reading ----

  /** @param nextOffset the next expected offset at `position`, if it is known */
  scan(position: number, depth: ScanDepth, nextOffset?: number): SegmentScanner {
    return new SegmentScanner(this, position, depth, position === 0 ? this.baseOffset : nextOffset);
  }

  /** Returns a scanner that is positioned before the batch that contains `offset`, maybe by several batches. */
  seek(offset: number, depth: ScanDepth): SegmentScanner {
    const position = this.offsetIndex.lookup(offset);
    const { unverifiedOffset } = this.offsetIndex;
    if (unverifiedOffset === undefined || isBatchAt(this, position, unverifiedOffset))
      return this.scan(position, depth);
    // Either the entry is wrong, or its batch is corrupt.
    const scanner = this.scan(0, 'full');
    while (scanner.position <= position && scanner.next());
    if (this.health.corruptRangeAtPosition(position) === undefined)
      this.#rebuildIndexes(this.offsetIndex.entries.file.path);
    return this.scan(0, depth);
  }

  /** Does the same as seek for the first record at or after both `timestamp` and `startOffset`. */
  seekTimestamp(timestamp: number, startOffset: number): SegmentScanner {
    const offset = this.timeIndex.lookup(timestamp);
    const { unverifiedTimestamp } = this.timeIndex;
    const isValid = unverifiedTimestamp === undefined || hasTimestampAt(this, offset, unverifiedTimestamp);
    if (!isValid) this.#rebuildIndexes(this.timeIndex.entries.file.path);
    return this.seek(Math.max(isValid ? offset : this.timeIndex.lookup(timestamp), startOffset), 'full');
  }

  /** Returns a scanner at the first batch whose last offset is at or above `offset`; undefined when there is none. */
  findBatch(offset: number, depth: ScanDepth = 'headers'): SegmentScanner | undefined {
    const scanner = this.seek(offset, depth);
    while (scanner.next()) {
      if (batch.lastOffset(scanner.buffer, scanner.at) >= offset) return scanner;
    }
    return undefined;
  }

  /** The leader epoch of the last valid batch, as {@link readNextOffset} found it. */
  lastEpoch: number | undefined;

  /** Finds the offset after the last valid batch. */
  readNextOffset(): number {
    const scanner = this.seek(this.offsetIndex.lastOffset, 'headers');
    let next = this.baseOffset;
    this.lastEpoch = undefined;
    while (scanner.next()) {
      next = batch.lastOffset(scanner.buffer, scanner.at) + 1;
      this.lastEpoch = batch.partitionLeaderEpoch(scanner.buffer, scanner.at);
    }
    return next;
  }

  // ---- changing ----

  /** Removes the batch that contains `offset` and everything after it. Returns the new end offset of the segment. */
  truncateTo(offset: number, nowMs: number): number {
    // The time index must be right, because its remaining entries are used below.
    this.#maxTimestamp ??= this.#loadMaxTimestamp();
    const found = this.findBatch(offset);
    // A corrupt range can only be removed as a whole.
    const corruptRange = this.health.corruptRangeAtOffset(offset);
    const position = corruptRange?.position ?? found?.position;
    const firstOffset = corruptRange?.firstOffset ?? (found && batch.baseOffset(found.buffer, found.at)) ?? offset;
    const endOffset = Math.min(offset, firstOffset);
    this.offsetIndex.truncateTo(endOffset);
    this.timeIndex.truncateTo(endOffset);
    this.transactionIndex.truncateTo(endOffset);
    if (position !== undefined) this.#truncateFile(position);
    if (this.sizeBytes === 0) {
      this.#createdMs = nowMs;
      this.#firstTimestamp = undefined;
    }
    this.#bytesSinceIndexEntry = 0;
    this.#reloadMaxTimestamp();
    return endOffset;
  }

  #truncateFile(position: number): void {
    this.file.handle().truncate(position);
    this.sizeBytes = position;
    this.health.truncateTo(position);
  }

  // The time index has the largest timestamp up to its last entry. The batches after that are read here.
  #reloadMaxTimestamp(): void {
    this.#maxTimestamp = this.timeIndex.lastTimestamp;
    this.#offsetOfMaxTimestamp = this.timeIndex.lastOffset;
    const scanner = this.seek(this.#offsetOfMaxTimestamp, 'headers');
    while (scanner.next()) this.#updateMaxTimestamp(scanner);
  }

  #updateMaxTimestamp(scanner: SegmentScanner): void {
    const timestamp = batch.maxTimestamp(scanner.buffer, scanner.at);
    if (timestamp <= (this.#maxTimestamp ?? -1)) return;
    this.#maxTimestamp = timestamp;
    this.#offsetOfMaxTimestamp = batch.lastOffset(scanner.buffer, scanner.at);
  }

  /** Checks all batches and rebuilds the indexes. Calls `visit` for each valid batch. */
  recover(indexIntervalBytes: number, visit: (scanner: SegmentScanner) => void): void {
    this.health.reset(this.sizeBytes);
    this.transactionIndex.reset();
    this.#indexIntervalBytes = indexIntervalBytes;
    this.#index(visit);
  }

  #index(visit?: (scanner: SegmentScanner) => void): void {
    this.offsetIndex.reset();
    this.timeIndex.reset();
    this.#maxTimestamp = batch.NO_TIMESTAMP;
    this.#offsetOfMaxTimestamp = this.baseOffset;
    this.#firstTimestamp = undefined;
    this.#bytesSinceIndexEntry = 0;
    const scanner = this.scan(0, 'full');
    while (scanner.next()) {
      const { buffer, at, position, sizeBytes } = scanner;
      const lastOffset = batch.lastOffset(buffer, at);
      this.offsetIndex.entries.flushIfFull();
      this.timeIndex.entries.flushIfFull();
      this.index(lastOffset, batch.maxTimestamp(buffer, at), position, sizeBytes, this.#indexIntervalBytes);
      visit?.(scanner);
    }
  }

  #rebuildIndexes(path: string): void {
    rareBranch('an index contradicts the records');
    this.#index();
    this.seal();
    this.health.listener?.onIndexRebuilt(path);
  }

  /**
   * Replaces a corrupt range with valid batches. The corrupt range is at the end of the file, or has exactly the size
   * of the batches.
   */
  repair(corruptRange: CorruptRange, batches: readonly Buffer[]): void {
    const { position, endPosition } = corruptRange;
    if (endPosition === this.sizeBytes) {
      if (endPosition > position) this.#truncateFile(position);
      this.health.remove(corruptRange);
      for (const bytes of batches) this.append([bytes], bytes.length);
    } else {
      this.file.handle().write(batches, position);
      this.health.remove(corruptRange);
      this.health.markChecked(position, endPosition);
    }
    // Indexes that a recovery has built lack these batches. Older ones may name offsets that are gone now.
    this.#index();
    this.seal();
    this.sync(true);
  }

  /** Truncates after the last valid batch. Returns the number of bytes removed. */
  truncateCorruptTail(): number {
    const end = this.health.corruptRanges.at(-1);
    if (end === undefined || end.nextOffset !== undefined) return 0;
    this.#truncateFile(end.position);
    return end.endPosition - end.position;
  }

  // ---- closing ----

  /** Completes the index files, with a last entry for the largest timestamp. Called on roll and on clean shutdown. */
  seal(): void {
    this.transactionIndex.write();
    if (this.maxTimestamp >= 0) {
      this.timeIndex.entries.flushIfFull();
      this.timeIndex.append(this.maxTimestamp, this.#offsetOfMaxTimestamp);
    }
    this.offsetIndex.entries.seal();
    this.timeIndex.entries.seal();
  }

  /**
   * Syncs the records to the disk before it returns. The indexes of the active segment can wait, because recovery rebuilds
   * them for the segment with the recovery point.
   */
  sync(isSealed: boolean): void {
    this.file.handle().sync();
    if (!isSealed) return;
    this.offsetIndex.entries.file.handle().sync();
    this.timeIndex.entries.file.handle().sync();
    if (!this.transactionIndex.isEmpty) this.transactionIndex.file.handle().sync();
  }

  /** Like sync, without blocking the event loop. Stops early when the segment is closed. */
  syncInBackground(isSealed: boolean, done: (error: Error | undefined) => void): void {
    const files = [this.file];
    if (isSealed) files.push(this.offsetIndex.entries.file, this.timeIndex.entries.file);
    const steps = files.map((file): SyncStep => file.syncInBackground.bind(file));
    // A truncation may remove this file meanwhile, and a sync would create it again.
    if (isSealed)
      steps.push((next) =>
        this.transactionIndex.isEmpty ? next(undefined) : this.transactionIndex.file.syncInBackground(next),
      );
    runSyncSteps(steps, () => this.#isClosed, done);
  }

  /** Closes the files and frees memory. The next use opens the files again. */
  release(): void {
    for (const file of this.#allFiles) file.close();
    this.offsetIndex.entries.release();
    this.timeIndex.entries.release();
  }

  /** Closes the files permanently. */
  close(): void {
    this.#isClosed = true;
    this.release();
  }

  /** Adds the `.deleted` suffix to the files, so that the next startup removes them. Returns their new paths. */
  renameForDeletion(): string[] {
    const { fileSystem } = this.#pool;
    this.close();
    // Beside a deleted index from an earlier compaction, an interrupted deletion would look like the loss of the segment.
    const formerIndex = this.offsetIndex.entries.file.path + DELETED_SUFFIX;
    if (!this.#pool.isSyncing(formerIndex) && fileSystem.exists(formerIndex)) fileSystem.remove(formerIndex);
    return this.#allFiles.flatMap((file) => {
      if (!fileSystem.exists(file.path)) return [];
      if (file.path.endsWith(DELETED_SUFFIX)) return [file.path];
      let path = file.path + DELETED_SUFFIX;
      // An earlier segment with the same offset may still be open for a sync, and Windows renames nothing onto an open file.
      while (this.#pool.isSyncing(path)) path += DELETED_SUFFIX;
      fileSystem.rename(file.path, path);
      file.path = path;
      return [path];
    });
  }
}
