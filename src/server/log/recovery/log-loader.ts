import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import { PARTITION_FILES } from '../../../common/base/system/files/safe-removal.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { LeaderEpochCache } from '../leader-epoch-cache.ts';
import type { LogEnvironment, OpenLogOptions } from '../partition-log-types.ts';
import type { ProducerAppendContext } from '../producers/producer-append.ts';
import { rebuildProducers, rebuildTransactionIndex, replayBatch } from '../producers/producer-replay.ts';
import { ProducerStateManager } from '../producers/producer-state.ts';
import {
  CLEANED_SUFFIX,
  DELETED_SUFFIX,
  INCOMPLETE_MARKER,
  LEADER_EPOCH_CHECKPOINT,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetFileName,
  offsetOfFileName,
  SNAPSHOT_SUFFIX,
  SWAP_SUFFIX,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from '../segments/log-files.ts';
import { LogSegment } from '../segments/log-segment.ts';
import { createSegment, emptySegment, randomJitterMs } from '../segments/new-segment.ts';
import type { SegmentScanner } from '../segments/segment-scanner.ts';
import type { AbortedTransactionEntry } from '../segments/transaction-index.ts';
import type { CorruptionReport } from './corruption-registry.ts';
import { type EpochSource, epochsInRecords } from './epoch-check.ts';
import { areIndexesWellFormed, isTransactionIndexValid, isTruncated } from './index-check.ts';
import {
  findMergedSegments,
  findSegmentsBeforeDeletedGap,
  hasOpenTransactionAtGap,
  moveToStrayDirectory,
} from './leftover-segments.ts';
import { appearsCompacted } from './missing-ranges.ts';
import { findRestorations, type Restoration } from './restored-records.ts';
import { hasPreallocatedTail, markShiftedBatch, markTailMissing } from './segment-tail.ts';

export const DEFAULT_PRODUCER_ID_EXPIRATION_MS = 24 * 3_600_000;
const INDEX_SUFFIXES = [OFFSET_INDEX_SUFFIX, TIME_INDEX_SUFFIX, TRANSACTION_INDEX_SUFFIX];

/** The content of a partition's directory after cleanup and recovery. */
export interface LoadedLog {
  /** Sorted by base offset, at least one; the last one is the active segment. */
  readonly segments: LogSegment[];
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerStateManager;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly recoveryPoint: number;
  /**
   * The data loss and corruption that loading found and left no trace of, such as a truncated tail or a rebuilt index.
   */
  readonly corruptionReports: readonly CorruptionReport[];
  readonly restorations: readonly Restoration[];
  /**
   * The end of the last gap that retention or DeleteRecords left behind a segment that is back; 0 without one. The leader
   * epochs start there, which shows the next start that the gap is no loss.
   */
  readonly deletedGapEnd: number;
  readonly isIncomplete: boolean;
}

/**
 * Cleans up a partition's directory, recovers it if needed and loads it, like Kafka's LogLoader.
 *
 * Logs open before the metadata is read, so their cleanup.policy is unknown. The cleaner writes the recovery point before it replaces
 * a segment, and only an offset gap above that point counts as lost records. After a crash, the high watermark starts before any
 * corruption in unsynced records, so that a follower fetches them again before it joins the ISR.
 */
export class LogLoader {
  readonly #options: OpenLogOptions;
  readonly #environment: LogEnvironment;
  readonly #context: ProducerAppendContext;
  #segments: LogSegment[] = [];
  #epochs: LeaderEpochCache;
  readonly #withCorruptIndexes = new Set<LogSegment>();
  /** Segments that have lost records at their end, as the indexes show. */
  readonly #truncatedSegments = new Set<LogSegment>();
  #appearsCompacted = false;
  readonly #corruptionReports: CorruptionReport[] = [];
  /** The names of the files that were being deleted or replaced. */
  #tempFiles: readonly string[] = [];
  /** The log start offset according to leader-epoch-checkpoint; 0 when it is unknown. */
  #formerStartOffset = 0;
  #deletedGapEnd = 0;
  #restorations: readonly Restoration[] = [];

  constructor(options: OpenLogOptions) {
    this.#options = options;
    this.#environment = options.environment;
    this.#context = {
      topicPartition: nameOfPartition(options),
      origin: 'replication',
      transactionVersion: 0,
    };
    this.#epochs = LeaderEpochCache.empty(
      options.environment.fileSystem,
      `${options.directory}/${LEADER_EPOCH_CHECKPOINT}`,
    );
  }

  /** @param isNew true when the directory was created just now */
  load(isNew = false): LoadedLog {
    const { clock } = this.#environment;
    const names = isNew ? [] : this.#cleanUpTempFiles();
    this.#loadEpochs(names);
    if ((this.#options.cleanedOffset ?? 0) > 0) this.#epochs.enableFsync(this.#environment.filePool, true);
    this.#loadSegments(names);
    // These explain the indexes without a segment, so they stay until those are gone.
    for (const name of names) if (name.endsWith(DELETED_SUFFIX)) this.#remove(name);
    this.#setAside(
      findMergedSegments(this.#segments, this.#options.cleanedOffset ?? 0, this.#epochs, (segment) =>
        this.#withCorruptIndexes.add(segment),
      ),
      'compaction or a truncation has replaced',
    );
    this.#restorations = findRestorations(
      this.#options.corruptionRegistry?.entriesOf(this.#options) ?? [],
      this.#segments,
      (segment) => !this.#withCorruptIndexes.has(segment) && !this.#truncatedSegments.has(segment),
    );
    const validatedStart = this.#checkpointedStartOffset();
    // Removing a batch that reaches into the next segment can open a gap, which may be among deleted records.
    for (const segment of this.#segments)
      if (this.#withCorruptIndexes.has(segment)) this.#truncateOverlap(segment, segment.nextSegment);
    this.#findDeletedGap(validatedStart);
    const snapshots = names.filter((name) => name.endsWith(SNAPSHOT_SUFFIX)).flatMap((n) => offsetOfFileName(n) ?? []);
    const producers = this.#newProducers(snapshots);
    // A snapshot in the compacted part may have an open transaction whose marker is gone.
    producers.removeSnapshotsBefore(Math.min(this.#options.cleanedOffset ?? 0, this.#segments.at(-1)?.baseOffset ?? 0));
    const checkpointedStart = Math.max(validatedStart, this.#segments[0]?.baseOffset ?? 0);
    const hadEpochs = this.#epochs.earliest !== undefined;
    const logEndOffset = this.#recover(producers, checkpointedStart);
    const logStartOffset = Math.max(checkpointedStart, this.#segments[0]?.baseOffset ?? 0);
    this.#epochs.truncateFromEnd(logEndOffset);
    const epochStartOffset = Math.max(logStartOffset, this.#deletedGapEnd);
    const source = { segments: this.#segments, logStartOffset: epochStartOffset, logEndOffset };
    // Recovery finds only the epochs of unflushed segments. The next start would take the first of them for the log start.
    const lacksEarlyEpochs = !hadEpochs && (this.#epochs.earliest?.startOffset ?? logEndOffset) > epochStartOffset;
    if (this.#hasRestoredHead || lacksEarlyEpochs) this.#epochs.replace(epochsInRecords(source));
    else this.#correctEpochs(source);
    this.#epochs.truncateFromStart(epochStartOffset);
    // Only now is the list complete.
    this.#epochs.write();
    producers.removeStraySnapshots(this.#segments.map((segment) => segment.baseOffset));
    this.#replayProducers(producers, logStartOffset, logEndOffset, clock.nowMs());
    return {
      segments: this.#segments,
      epochs: this.#epochs,
      producers,
      logStartOffset,
      logEndOffset,
      corruptionReports: this.#corruptionReports,
      restorations: this.#restorations,
      deletedGapEnd: this.#deletedGapEnd,
      isIncomplete: names.includes(INCOMPLETE_MARKER),
      recoveryPoint: this.#options.hadCleanShutdown
        ? logEndOffset
        : Math.min(this.#options.recoveryPoint ?? 0, logEndOffset),
    };
  }

  /** Returns an empty log without touching the disk. */
  emptyLog(): LoadedLog {
    const segments = [emptySegment(this.#environment, this.#options.directory, 0, this.#options.config)];
    const producers = this.#newProducers([]);
    return {
      segments,
      epochs: this.#epochs,
      producers,
      logStartOffset: 0,
      logEndOffset: 0,
      recoveryPoint: 0,
      corruptionReports: [],
      restorations: [],
      deletedGapEnd: 0,
      isIncomplete: false,
    };
  }

  #newProducers(snapshotOffsets: readonly number[]): ProducerStateManager {
    const { fileSystem, logger } = this.#environment;
    const expirationMs = this.#options.producerIdExpirationMs ?? (() => DEFAULT_PRODUCER_ID_EXPIRATION_MS);
    return new ProducerStateManager(fileSystem, logger, this.#options.directory, snapshotOffsets, expirationMs);
  }

  #remove(name: string): void {
    this.#environment.fileSystem.remove(`${this.#options.directory}/${name}`);
  }

  // Other files, such as a user's copy of a segment, are neither read nor deleted.
  #listOwnFiles(): string[] {
    const names = this.#environment.fileSystem.list(this.#options.directory);
    return names.filter((name) => PARTITION_FILES.some(([pattern]) => pattern.test(name)));
  }

  // Removes temporary files and completes interrupted swaps. Returns the names of the remaining files.
  #cleanUpTempFiles(): string[] {
    const names = this.#listOwnFiles();
    const isTempFile = (name: string): boolean => /\.(deleted|cleaned|swap|tmp)$/.test(name);
    if (!names.some(isTempFile)) return names;
    this.#tempFiles = names.filter(isTempFile);
    for (const name of names) if (name.endsWith('.tmp')) this.#remove(name);
    const cleaned = names.filter((name) => name.endsWith(CLEANED_SUFFIX));
    const minCleaned = Math.min(...cleaned.map((name) => offsetOfFileName(name) ?? Number.POSITIVE_INFINITY));
    const swaps = names.filter((name) => name.endsWith(SWAP_SUFFIX));
    const isValid = (name: string): boolean => (offsetOfFileName(name) ?? -1) < minCleaned;
    for (const name of swaps) if (!isValid(name)) this.#remove(name);
    // These show that those swaps were incomplete, so they go last.
    for (const name of cleaned) this.#remove(name);
    this.#finishSwaps(swaps.filter(isValid));
    return this.#listOwnFiles();
  }

  #finishSwaps(swaps: readonly string[]): void {
    const { fileSystem } = this.#environment;
    const { directory } = this.#options;
    const logSwaps = swaps.filter((swap) => swap.endsWith(LOG_SUFFIX + SWAP_SUFFIX));
    for (const name of logSwaps) {
      const start = offsetOfFileName(name);
      if (start === undefined) continue;
      rareBranch('a start completes an interrupted swap');
      const end = this.#endOfSwap(name, start);
      for (const other of this.#listOwnFiles()) {
        const offset = offsetOfFileName(other);
        if (offset !== undefined && !other.endsWith(SWAP_SUFFIX) && offset >= start && offset < end) {
          this.#remove(other);
        }
      }
    }
    // The records come first. Beside their swap file, the next start would take a renamed index for the former one.
    for (const name of new Set([...logSwaps, ...swaps])) {
      fileSystem.rename(`${directory}/${name}`, `${directory}/${name.slice(0, -SWAP_SUFFIX.length)}`);
    }
  }

  #endOfSwap(name: string, start: number): number {
    const { fileSystem, filePool, clock } = this.#environment;
    const path = `${this.#options.directory}/${name}`;
    const files = {
      logBytes: fileSystem.fileSizeBytes(path),
      offsetIndexBytes: undefined,
      timeIndexBytes: undefined,
      hasTransactionIndex: false,
    };
    const segment = new LogSegment(filePool, this.#options.directory, start, files, clock.nowMs(), 0, SWAP_SUFFIX);
    const end = segment.readNextOffset();
    segment.release();
    return end;
  }

  #loadEpochs(names: readonly string[]): void {
    if (!names.includes(LEADER_EPOCH_CHECKPOINT)) return;
    const { fileSystem } = this.#environment;
    const { directory, hadCleanShutdown, recoveryPoint = 0 } = this.#options;
    const path = `${directory}/${LEADER_EPOCH_CHECKPOINT}`;
    const epochs = LeaderEpochCache.read(fileSystem, path);
    if (epochs === undefined) return;
    this.#epochs = epochs;
    this.#formerStartOffset = epochs.earliest?.startOffset ?? 0;
    const active = names.findLast((name) => name.endsWith(LOG_SUFFIX));
    if (epochs.earliest !== undefined || active === undefined) return;
    // A log without records has no epochs. But a power failure may empty this file, or undo its latest change.
    const baseOffset = offsetOfFileName(active) ?? 0;
    const isCurrent = (hadCleanShutdown || baseOffset <= recoveryPoint) && baseOffset > 0;
    if (isCurrent && fileSystem.fileSizeBytes(path) > 0 && fileSystem.fileSizeBytes(`${directory}/${active}`) === 0)
      this.#formerStartOffset = baseOffset;
  }

  /** True when lost oldest segments are back, and only their loss had moved the log start. */
  get #hasRestoredHead(): boolean {
    return this.#restorations.some(
      ({ entry: { kind, nextOffset = 0 } }) => kind === 'deleted' && nextOffset >= this.#formerStartOffset,
    );
  }

  // The records before such a gap stay readable, as in Kafka, unless the gap may hide that a transaction has aborted.
  #findDeletedGap(logStartOffset: number): void {
    if (this.#hasRestoredHead) return;
    const leftovers = findSegmentsBeforeDeletedGap(
      this.#segments,
      this.#formerStartOffset,
      this.#options.cleanedOffset ?? 0,
    );
    this.#deletedGapEnd = leftovers.at(-1)?.nextSegment?.baseOffset ?? 0;
    if (this.#deletedGapEnd > logStartOffset && hasOpenTransactionAtGap(leftovers))
      this.#setAside(leftovers, 'retention or DeleteRecords has deleted');
  }

  #setAside(leftovers: readonly LogSegment[], cause: string): void {
    if (leftovers.length === 0) return;
    rareBranch('a start sets leftover segments aside');
    const stray = moveToStrayDirectory(this.#options, leftovers);
    this.#environment.logger.warn(`${this.#options.directory} had segments that ${cause}; they were moved to ${stray}`);
    this.#segments = this.#segments.filter((segment) => !leftovers.includes(segment));
    for (const [i, segment] of this.#segments.entries()) segment.nextSegment = this.#segments[i + 1];
  }

  // The latest epoch matters most: followers use it to find where they diverge from the leader. The others are checked
  // later.
  #correctEpochs(source: EpochSource): void {
    const last = this.#segments.findLast(({ sizeBytes }) => sizeBytes > 0);
    const { latestEpoch = -1 } = this.#epochs;
    if (last?.lastEpoch === undefined) last?.readNextOffset();
    if (last?.lastEpoch === undefined || last.lastEpoch === latestEpoch || last.health.corruptRanges.length > 0) return;
    const epochs = epochsInRecords(source);
    // Deleted records stay in the file until their segment is removed, but they have no epochs any more.
    if (epochs.length === 0 && latestEpoch < 0) return;
    const text = `${this.#options.directory}/${LEADER_EPOCH_CHECKPOINT} is broken; the epochs are taken from the records`;
    // A process that was killed may have written this file before it changed the records.
    if (this.#options.hadCleanShutdown) this.#environment.logger.warn(text);
    else this.#environment.logger.info(text);
    this.#epochs.replace(epochs);
  }

  #loadSegments(names: readonly string[]): void {
    const { fileSystem, filePool, clock } = this.#environment;
    const { directory, config } = this.#options;
    const present = new Set(names);
    const sizeOf = (name: string): number | undefined =>
      present.has(name) ? fileSystem.fileSizeBytes(`${directory}/${name}`) : undefined;
    for (const name of names) {
      const baseOffset = offsetOfFileName(name);
      if (baseOffset === undefined) continue;
      if (INDEX_SUFFIXES.some((s) => name.endsWith(s)) && !present.has(offsetFileName(baseOffset, LOG_SUFFIX))) {
        this.#remove(name);
        if (name.endsWith(OFFSET_INDEX_SUFFIX)) this.#handleOrphanedIndex(baseOffset, names);
      }
      if (!name.endsWith(LOG_SUFFIX)) continue;
      const files = {
        logBytes: sizeOf(name) ?? 0,
        offsetIndexBytes: sizeOf(offsetFileName(baseOffset, OFFSET_INDEX_SUFFIX)),
        timeIndexBytes: sizeOf(offsetFileName(baseOffset, TIME_INDEX_SUFFIX)),
        hasTransactionIndex: present.has(offsetFileName(baseOffset, TRANSACTION_INDEX_SUFFIX)),
      };
      const jitterMs = randomJitterMs(this.#environment, config);
      const segment = new LogSegment(filePool, directory, baseOffset, files, clock.nowMs(), jitterMs);
      if (!areIndexesWellFormed(segment, files)) this.#withCorruptIndexes.add(segment);
      if (isTruncated(segment)) this.#truncatedSegments.add(segment);
      const previous = this.#segments.at(-1);
      if (previous !== undefined) previous.nextSegment = segment;
      this.#segments.push(segment);
    }
  }

  // A kill during a deletion can leave an index beside its renamed log. If both are renamed, they are from an earlier compaction.
  #wasBeingDeleted(baseOffset: number): boolean {
    const isRenamed = (suffix: string): boolean =>
      this.#tempFiles.includes(offsetFileName(baseOffset, suffix + DELETED_SUFFIX));
    const wasSwapping = this.#tempFiles.some((name) => name.endsWith(SWAP_SUFFIX));
    return isRenamed(LOG_SUFFIX) && (wasSwapping || !isRenamed(OFFSET_INDEX_SUFFIX));
  }

  #handleOrphanedIndex(firstOffset: number, names: readonly string[]): void {
    const { hadCleanShutdown, directory, logStartOffset = 0 } = this.#options;
    if (!hadCleanShutdown && this.#wasBeingDeleted(firstOffset)) return;
    const name = offsetFileName(firstOffset, LOG_SUFFIX);
    const message = `${directory}/${name} is missing, though its index was there: its records are lost`;
    const nextOffset = offsetOfFileName(names.find((other) => other > name && other.endsWith(LOG_SUFFIX)) ?? '');
    if (nextOffset !== undefined && nextOffset <= this.#formerStartOffset) return;
    const previous = this.#segments.at(-1);
    if (previous !== undefined && (hadCleanShutdown || nextOffset !== undefined)) {
      this.#environment.logger.warn(message);
      this.#truncatedSegments.add(previous);
    } else if (nextOffset === undefined) this.#corruptionReports.push({ kind: 'truncated', firstOffset, message });
    else if (nextOffset > logStartOffset && this.#corruptionReports.length === 0)
      this.#corruptionReports.push({ kind: 'deleted', firstOffset, nextOffset, message });
  }

  // Scans the segments that may be corrupt. Returns the log end offset.
  #recover(producers: ProducerStateManager, logStartOffset: number): number {
    const { recoveryPoint = 0, hadCleanShutdown } = this.#options;
    const firstUnflushedIndex = Math.max(
      0,
      this.#segments.findLastIndex((segment) => segment.baseOffset <= recoveryPoint),
    );
    // After a clean shutdown the recovery point is the log end offset, unless records were missing before.
    const hasRecoveryPoint = !hadCleanShutdown || recoveryPoint > 0;
    const retainedOffset = Math.max(logStartOffset, this.#deletedGapEnd);
    const restoredOffset = this.#restoredTailOffset;
    for (const [i, segment] of this.#segments.entries()) {
      const nextOffset = segment.nextSegment?.baseOffset ?? Infinity;
      const isUnflushed = i >= firstUnflushedIndex && hasRecoveryPoint;
      const needsRecovery =
        (isUnflushed && !hadCleanShutdown) || nextOffset > restoredOffset || this.#hasInvalidIndex(segment);
      if (needsRecovery && !isEmptySegment(segment)) {
        this.#truncateOverlap(segment, this.#segments[i + 1]);
        this.#recoverSegment(segment, producers, logStartOffset);
      }
      if (nextOffset > retainedOffset && (isUnflushed || this.#truncatedSegments.has(segment)))
        this.#detectMissingTail(segment, this.#segments[i + 1]);
    }
    return this.#endOffset(producers, logStartOffset);
  }

  /** Indexes, snapshots and checkpoints do not know the restored records from this offset on; Infinity without any. */
  get #restoredTailOffset(): number {
    return Math.min(...this.#restorations.flatMap(({ entry }) => (entry.kind === 'deleted' ? [] : entry.firstOffset)));
  }

  // A power failure may undo a truncation that was not synced, but not the creation of the next segment. Then the truncated
  // records are back, in front of the records that replaced them.
  #truncateOverlap(segment: LogSegment, next: LogSegment | undefined): void {
    if (next === undefined) return;
    for (const scanner = segment.scan(0, 'headers'); scanner.next();) {
      if (batch.lastOffset(scanner.buffer, scanner.at) < next.baseOffset) continue;
      this.#environment.logger.warn(
        `${segment.path} overlaps the start of ${next.path}; the overlapping records are removed`,
      );
      segment.truncateTo(next.baseOffset, this.#environment.clock.nowMs());
      return;
    }
  }

  #hasInvalidIndex(segment: LogSegment): boolean {
    const isValid =
      !this.#withCorruptIndexes.has(segment) &&
      (!segment.transactionIndex.isPreexisting || isTransactionIndexValid(segment, this.#segments));
    if (isValid) return false;
    const message = `an index of ${segment.path} is wrong; all its indexes are rebuilt`;
    this.#corruptionReports.push({ kind: 'rebuilt', firstOffset: segment.baseOffset, message });
    return true;
  }

  // After a power failure the next segment's file may exist although earlier records are missing. Compaction leaves such
  // gaps too, but only below the recovery point, or in directories of Apache Kafka below the cleaner's offset.
  #detectMissingTail(segment: LogSegment, next: LogSegment | undefined): void {
    if (next === undefined) return;
    const { recoveryPoint = 0, cleanedOffset = 0 } = this.#options;
    const isCompacted =
      next.baseOffset <= Math.max(recoveryPoint, cleanedOffset) && !this.#truncatedSegments.has(segment);
    const nextOffset = segment.readNextOffset();
    if (nextOffset >= next.baseOffset || isCompacted) return;
    rareBranch('a start finds a gap before the next segment');
    const isUnproven = recoveryPoint === 0 && !this.#truncatedSegments.has(segment);
    this.#appearsCompacted ||= isUnproven && appearsCompacted(this.#segments);
    markTailMissing(segment, nextOffset, isUnproven && this.#appearsCompacted);
  }

  #endOffset(producers: ProducerStateManager, logStartOffset: number): number {
    const last = this.#segments.at(-1);
    if (last === undefined) return this.#startAt(logStartOffset);
    const scannedEnd = last.readNextOffset();
    const closedEnd = this.#cleanShutdownEndOffset(producers) ?? scannedEnd;
    // Valid batches after that offset stay: a refreshed backup keeps an old clean shutdown file.
    const isShifted =
      closedEnd < scannedEnd && !Number.isFinite(this.#restoredTailOffset) && markShiftedBatch(last, closedEnd);
    const end = isShifted ? closedEnd : Math.max(closedEnd, scannedEnd);
    if (end !== scannedEnd) {
      rareBranch('a log ends before its clean shutdown');
      // The records there must be rejected, and their offsets must not be given to other records.
      if (!isShifted) markTailMissing(last, scannedEnd);
      last.seal();
      this.#startAt(end);
    } else if (this.#options.mayTruncateAt?.(end) !== false) this.#truncateCorruptTail(last, end);
    if (!this.#options.hadCleanShutdown && end < (this.#options.recoveryPoint ?? 0)) {
      const message = `${last.path} ends at byte ${last.sizeBytes} with offset ${end}, but was synced up to ${this.#options.recoveryPoint}`;
      this.#corruptionReports.push({ kind: 'truncated', firstOffset: end, message });
    }
    if (end >= logStartOffset) return end;
    this.#environment.logger.warn(
      `Deleting all segments because logEndOffset (${end}) is smaller than logStartOffset ${logStartOffset}.`,
    );
    this.#dropSegments(logStartOffset);
    this.#epochs.clear();
    producers.truncateFullyAndStartAt(logStartOffset);
    return this.#startAt(logStartOffset);
  }

  #truncateCorruptTail(last: LogSegment, endOffset: number): void {
    const isPadding = hasPreallocatedTail(last);
    if (last.truncateCorruptTail() === 0) return;
    rareBranch('a start truncates a torn write');
    const message = `Corruption found in segment ${last.path}, truncating to offset ${endOffset} at byte ${last.sizeBytes}`;
    if (isPadding) this.#environment.logger.warn(message);
    else this.#corruptionReports.push({ kind: 'truncated', firstOffset: endOffset, message });
  }

  // Returns the log end offset at a clean shutdown. Two files must agree on it, because one of them may be corrupt.
  #cleanShutdownEndOffset(producers: ProducerStateManager): number | undefined {
    const { recoveryPoint = 0, highWatermark = 0, hadCleanShutdown } = this.#options;
    if (!hadCleanShutdown || this.#segments.length === 0) return undefined;
    const isConfirmed = recoveryPoint === highWatermark || recoveryPoint === producers.snapshotOffsets.at(-1);
    return isConfirmed && recoveryPoint > 0 ? recoveryPoint : undefined;
  }

  #startAt(offset: number): number {
    this.#segments.push(createSegment(this.#environment, this.#options.directory, offset, this.#options.config));
    return offset;
  }

  // Records below the start offset were deleted on purpose if the high watermark confirms that offset.
  #dropSegments(logStartOffset: number): void {
    const { fileSystem, logger } = this.#environment;
    const { directory, highWatermark = 0 } = this.#options;
    const segments = this.#segments.splice(0);
    if (logStartOffset > highWatermark && segments.some(({ sizeBytes }) => sizeBytes > 0))
      logger.warn(`the segments of ${directory} were moved to ${moveToStrayDirectory(this.#options, segments)}`);
    else for (const path of segments.flatMap((segment) => segment.renameForDeletion())) fileSystem.remove(path);
  }

  // A wrong start offset would delete records. The high watermark is never below it, and the first leader epoch starts there.
  #checkpointedStartOffset(): number {
    const { logStartOffset = 0, highWatermark = 0, recoveryPoint = 0, directory } = this.#options;
    const firstOffset = this.#segments[0]?.baseOffset ?? 0;
    if (logStartOffset <= firstOffset) return firstOffset;
    const highest = Math.max(highWatermark, recoveryPoint);
    const epochStart = this.#epochs.earliest?.startOffset ?? logStartOffset;
    const isUnconfirmed =
      highest > 0 && logStartOffset > highest && this.#epochs.earliest?.startOffset !== logStartOffset;
    const validatedOffset = isUnconfirmed ? 0 : Math.min(logStartOffset, epochStart);
    if (validatedOffset !== logStartOffset) {
      this.#environment.logger.warn(
        `${directory} does not start at ${logStartOffset}, although log-start-offset-checkpoint says so`,
      );
    }
    return validatedOffset;
  }

  #recoverSegment(segment: LogSegment, producers: ProducerStateManager, logStartOffset: number): void {
    const { clock, logger } = this.#environment;
    logger.info(`Recovering unflushed segment ${segment.baseOffset} for ${this.#context.topicPartition}.`);
    this.#replayProducers(producers, logStartOffset, segment.baseOffset, clock.nowMs());
    let startOffset = this.#segments[this.#segments.indexOf(segment) - 1]?.readNextOffset() ?? segment.baseOffset;
    const oldAborts = segment.transactionIndex.preexistingEntries;
    const aborts: AbortedTransactionEntry[] = [];
    segment.recover(this.#options.config.indexIntervalBytes, (scanner) => {
      this.#maybeAssignEpoch(scanner, startOffset);
      startOffset = batch.lastOffset(scanner.buffer, scanner.at) + 1;
      producers.mapEndOffset = batch.lastOffset(scanner.buffer, scanner.at) + 1;
      const aborted = replayBatch(producers, this.#context, scanner.buffer, scanner.at);
      if (aborted !== undefined) aborts.push(aborted);
    });
    rebuildTransactionIndex(this.#segments, segment, oldAborts, aborts);
    producers.takeSnapshot();
    segment.seal();
  }

  #maybeAssignEpoch(scanner: SegmentScanner, startOffset: number): void {
    const epoch = batch.partitionLeaderEpoch(scanner.buffer, scanner.at);
    const latest = this.#epochs.latestEpoch;
    if (epoch >= 0 && (latest === undefined || epoch > latest)) {
      this.#epochs.assignInMemory(epoch, startOffset);
    }
  }

  // Restores the producers as they were at `logEndOffset`: the newest snapshot, then the batches after it.
  #replayProducers(producers: ProducerStateManager, logStartOffset: number, logEndOffset: number, nowMs: number): void {
    rebuildProducers(this.#segments, producers, this.#context, { logStartOffset, logEndOffset, nowMs });
  }
}

// A power failure can lose all records of a segment and keep any of its indexes.
function isEmptySegment({ sizeBytes, offsetIndex, timeIndex, transactionIndex }: LogSegment): boolean {
  const hasEntries = offsetIndex.entries.count > 0 || timeIndex.entries.count > 0 || transactionIndex.isPreexisting;
  return sizeBytes === 0 && !hasEntries;
}
