import { dirname } from 'node:path';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import type { LogConfig } from '../../common/configs/topic-configs.ts';
import type { ValidationRules } from '../../common/records/batch-validator.ts';
import { type CleanableLog, cleanableLog } from './cleaning/compaction.ts';
import { retentionDueMs } from './cleaning/retention.ts';
import { removeLater, suffixedLogDirPath } from './directories/directory-removal.ts';
import type { DirectoryRenames } from './directories/directory-renames.ts';
import type { SyncCallback } from './directories/sync-steps.ts';
import { LogAppender } from './log-appender.ts';
import { type LogCore, withStorageErrors } from './log-core.ts';
import { CorruptRecordError, collectAbortedTransactions, emptyRead } from './log-reader.ts';
import { LogTrimmer } from './log-trimmer.ts';
import { LogCopy } from './moves/log-copy.ts';
import { type LookupSource, lookUpOffset, segmentOffsetsBefore } from './offset-lookup.ts';
import type {
  AbortedTransaction,
  ActiveProducer,
  AppendOptions,
  AppendResult,
  EpochAndOffset,
  LogPosition,
  OngoingTransaction,
  OpenLogOptions,
  ReadResult,
  TimestampAndOffset,
  VerificationGuard,
} from './partition-log-types.ts';
import type { CorruptionReport } from './recovery/corruption-registry.ts';
import type { InDoubtRange, LogCorruption } from './recovery/log-corruption.ts';
import { LogRepairer } from './recovery/log-repairer.ts';
import { detectMissingRanges, findRemovedFiles } from './recovery/missing-ranges.ts';
import { openLogCore } from './recovery/open-log.ts';

/**
 * One partition's log on the disk, in Apache Kafka's file format. All calls are synchronous. Errors are KafkaErrors with
 * Kafka's names; an I/O error of the disk is KAFKA_STORAGE_ERROR.
 */
export class PartitionLog {
  readonly topic: string;
  readonly partition: number;
  readonly topicPartition: string;
  readonly #core: LogCore;
  readonly #appender: LogAppender;
  readonly #trimmer: LogTrimmer;
  readonly #repairer: LogRepairer;

  /** Opens or creates a log, and recovers it after an unclean shutdown. */
  static open(options: OpenLogOptions): PartitionLog {
    return new PartitionLog(openLogCore(options));
  }

  private constructor(core: LogCore) {
    this.topic = core.topic;
    this.partition = core.partition;
    this.topicPartition = core.topicPartition;
    this.#core = core;
    this.#appender = new LogAppender(core);
    this.#trimmer = new LogTrimmer(core);
    this.#repairer = new LogRepairer(core);
  }

  /** The id in partition.metadata; undefined when the file is missing or broken. */
  get topicId(): Uuid | undefined {
    return this.#core.metadata.topicId;
  }

  get isTopicIdSynced(): boolean {
    return !this.#core.metadata.needsSync;
  }

  /** True when a power failure has taken the topic id before any record was synced. */
  get isTopicIdLostBeforeSync(): boolean {
    return this.#core.withStorageErrors('reading partition.metadata', () => this.#core.metadata.isLostBeforeSync);
  }

  /** The path of the log's directory. It changes when the log is moved or deleted. */
  get directory(): string {
    return this.#core.directory;
  }

  get config(): LogConfig {
    return this.#core.config;
  }

  get logStartOffset(): number {
    return this.#core.logStartOffset;
  }

  get logEndOffset(): number {
    return this.#core.logEndOffset;
  }

  get highWatermark(): number {
    return this.#core.highWatermark;
  }

  /** The largest timestamp of the log, -1 when it is empty. This needs no disk access after the first time. */
  get newestTimestamp(): number {
    return this.#core.segments.all.reduce((max, { maxTimestamp }) => Math.max(max, maxTimestamp), -1);
  }

  /** The offset up to which a read_committed consumer may read. */
  get lastStableOffset(): number {
    return this.#core.lastStableOffset;
  }

  /** The offset up to which everything is synced. */
  get recoveryPoint(): number {
    // A recovery point above 0 tells the next start that the topic id is on the disk.
    if (!this.isTopicIdSynced) return 0;
    const { recoveryPoint } = this.#core.flusher;
    // Missing records must stay above the recovery point. Below it they would count as compacted at the next start.
    if (this.#core.config.cleanupPolicy.includes('compact')) return recoveryPoint;
    const missing = this.#core.segments.corruptions.find(({ kind }) => kind === 'missing');
    return Math.min(recoveryPoint, missing?.firstOffset ?? recoveryPoint);
  }

  /** The offset in cleaner-offset-checkpoint, from which the log is not compacted yet; undefined when it never was. */
  get cleanerCheckpoint(): number | undefined {
    return this.#core.cleanerCheckpoint;
  }

  set cleanerCheckpoint(offset: number) {
    this.#core.cleanerCheckpoint = offset;
  }

  /** Set while a compacted replica is being copied from its leader. It outlasts a restart. */
  get isIncomplete(): boolean {
    return this.#core.isIncomplete;
  }

  set isIncomplete(isIncomplete: boolean) {
    this.#core.isIncomplete = isIncomplete;
  }

  /** See {@link LogCore.assert}. */
  assert(holds: boolean, invariant: string): void {
    this.#core.assert(holds, invariant);
  }

  get sizeBytes(): number {
    return this.#core.segments.sizeBytes;
  }

  get clientValidationRules(): ValidationRules {
    return this.#core.clientValidationRules;
  }

  /** True when there are segments besides the active one. */
  get hasSealedSegments(): boolean {
    return this.#core.segments.all.length > 1;
  }

  /** The base offsets of the segments in ascending order. */
  get segmentBaseOffsets(): number[] {
    return this.#core.segments.all.map((segment) => segment.baseOffset);
  }

  /** The newest leader epoch with an entry; undefined when there is none. */
  get latestEpoch(): number | undefined {
    return this.#core.epochs.latestEpoch;
  }

  /** The time since the oldest unsynced append in ms; 0 when everything is synced. */
  get unflushedMs(): number {
    return this.#core.flusher.unflushedMs;
  }

  /** The corrupt or missing ranges of the log in ascending order. */
  get corruptions(): readonly LogCorruption[] {
    return this.#repairer.corruptions;
  }

  /** The ranges with transactions whose markers may be lost to corruption. read_committed fetches fail there. */
  get inDoubtRanges(): readonly InDoubtRange[] {
    return this.#repairer.inDoubtRanges;
  }

  findRemovedFiles(): CorruptionReport | undefined {
    return findRemovedFiles(this.#core);
  }

  /**
   * Looks for lost records between the segments. Must be called when the topic's config is known. Returns the end of the
   * last gap that counts as compacted; 0 without one.
   */
  detectMissingRanges(cleanedOffset = 0): number {
    if (!this.hasSealedSegments) return 0;
    return this.#core.withStorageErrors('reading', () => detectMissingRanges(this.#core, cleanedOffset));
  }

  /**
   * Replaces a corrupt range with the batches that another replica has in [corruption.firstOffset, endOffset): whole
   * batches, or none. Returns false when the corrupt range does not exist any more. Throws CORRUPT_MESSAGE when the
   * batches are invalid or do not fit.
   */
  replaceCorruptRange(
    corruption: LogCorruption,
    batches: readonly Buffer[],
    endOffset = corruption.nextOffset,
  ): boolean {
    return this.#repairer.replace(corruption, batches, endOffset);
  }

  /** Sets a listener for new corruption. It is called in the middle of a read, so it must not use the log. */
  set onCorruption(listener: (() => void) | undefined) {
    this.#core.onCorruption = listener;
  }

  /** Sets a listener for changes. It is called once, in the middle of a change, and again only after {@link rearmChangeListener}. */
  set onChanged(listener: (() => void) | undefined) {
    this.#core.onChanged = listener;
  }

  /** Re-arms the change listener. Must be called whenever the log is removed from a list of changed logs. */
  rearmChangeListener(): void {
    this.#core.isChangeListenerArmed = true;
  }

  get isClosed(): boolean {
    return this.#core.isClosed;
  }

  /** Sets a listener for increments of the log start offset, which retention can cause at any time. */
  set onLogStartAdvanced(listener: (() => void) | undefined) {
    this.#core.onLogStartAdvanced = listener;
  }

  updateConfig(config: LogConfig): void {
    this.#core.setConfig(config);
  }

  /** Tells whether the log belongs to this topic; undefined when it has had records and their topic is no longer known. */
  belongsTo(topicId: Uuid): boolean | undefined {
    return this.#core.withStorageErrors('reading partition.metadata', () => this.#core.metadata.belongsTo(topicId));
  }

  /** Throws INCONSISTENT_TOPIC_ID when the records belong to another topic, KAFKA_STORAGE_ERROR when their topic is unknown. */
  assignTopicId(topicId: Uuid): void {
    this.#core.withStorageErrors('writing partition.metadata', () => this.#core.metadata.assign(topicId));
  }

  // ---- appending ----

  /**
   * Validates one batch as a leader, sets its offsets and epoch, and writes it. `bytes` is changed in place and belongs to
   * the log from then on.
   */
  appendAsLeader(bytes: Buffer, leaderEpoch: number, options?: AppendOptions): AppendResult {
    return this.#appender.appendBatchesAsLeader([bytes], leaderEpoch, options);
  }

  /** Does the same as appendAsLeader for several small batches that this broker made, in one write. */
  appendBatchesAsLeader(batches: readonly Buffer[], leaderEpoch: number, options?: AppendOptions): AppendResult {
    return this.#appender.appendBatchesAsLeader(batches, leaderEpoch, options);
  }

  /** Writes batches that a leader sent, with their own offsets and epochs. A partial batch at the end is ignored. */
  appendAsFollower(records: Buffer, leaderEpoch: number): AppendResult {
    return this.#appender.appendAsFollower(records, leaderEpoch);
  }

  // ---- reading ----

  /**
   * Reads whole batches from the one that contains `fetchOffset`, up to `maxBytes` and below `maxOffset` (high watermark,
   * last stable offset or log end). With `minOneMessage` the first batch is returned even if it is larger. `allocate`
   * returns the buffer to read into. With `includesPartialBatch` the start of a batch that does not fit fills up `maxBytes`.
   * Throws OFFSET_OUT_OF_RANGE when `fetchOffset` is not within the log.
   */
  read(
    fetchOffset: number,
    maxBytes: number,
    maxOffset: number,
    minOneMessage: boolean,
    allocate?: (sizeBytes: number) => Buffer,
    includesPartialBatch = false,
  ): ReadResult {
    if (fetchOffset < this.logStartOffset || fetchOffset > this.logEndOffset) throw this.#core.outOfRange(fetchOffset);
    const endOffset = Math.min(maxOffset, this.#core.logEndOffset);
    if (fetchOffset >= endOffset) return emptyRead(fetchOffset);
    // Kafka's reads end with a segment, and its followers reject more bytes at once than a segment may have.
    const limits = {
      fetchOffset,
      maxBytes: Math.min(maxBytes, this.#core.config.segmentBytes),
      endOffset,
      minOneMessage,
      allocate,
      includesPartialBatch,
      skipsMissing: this.#core.config.cleanupPolicy.includes('compact'),
    };
    return this.#core.withStorageErrors('reading', () =>
      this.#core.reader.read(this.#core.segments.all, this.#core.segments.floorIndex(fetchOffset), limits),
    );
  }

  /** Reads up to the log end like {@link read}, but skips corruption instead of throwing. */
  readSkippingCorruption(fetchOffset: number, maxBytes: number): ReadResult {
    try {
      return this.read(fetchOffset, maxBytes, this.logEndOffset, true);
    } catch (error) {
      const corruptOffset = error instanceof CorruptRecordError ? error.offset : fetchOffset;
      const nextOffset = this.#repairer.nextReadableOffset(corruptOffset);
      if (nextOffset === undefined) throw error;
      return this.readSkippingCorruption(nextOffset, maxBytes);
    }
  }

  /**
   * Finds the start of the batch that contains `offset`, or the end of the log when there is none. Needs no disk access
   * for the end of the log or for a cached position.
   */
  positionOf(offset: number): LogPosition {
    const { segments, reader, logEndOffset } = this.#core;
    const found =
      offset >= logEndOffset
        ? undefined
        : this.#core.withStorageErrors('reading', () => reader.find(segments.all, segments.floorIndex(offset), offset));
    if (found !== undefined) return { segmentBaseOffset: found.segment.baseOffset, position: found.position };
    return { segmentBaseOffset: segments.active.baseOffset, position: segments.active.sizeBytes };
  }

  /**
   * The limit for a read_committed read of `maxBytes`. Throws CORRUPT_MESSAGE within a transaction whose marker may be
   * corrupt.
   */
  readCommittedEndOffset(fetchOffset: number, maxBytes = 1024 * 1024): number {
    return this.#repairer.readCommittedEndOffset(fetchOffset, maxBytes);
  }

  /** Finds the aborted transactions for a read of [fetchOffset, upperBoundOffset). */
  abortedTransactions(fetchOffset: number, upperBoundOffset: number): AbortedTransaction[] {
    this.#repairer.outcomeChecker.check(fetchOffset, 0);
    const first = this.#core.segments.floorIndex(fetchOffset);
    return this.#core.withStorageErrors('reading the transaction index', () =>
      collectAbortedTransactions(this.#core.segments.all, first, fetchOffset, upperBoundOffset),
    );
  }

  /** Finds an offset for ListOffsets: by time in ms, or by a special timestamp. Undefined = nothing found. */
  offsetForTimestamp(timestamp: number): TimestampAndOffset | undefined {
    return this.#lookUp((source) => lookUpOffset(source, timestamp));
  }

  /** Finds the offsets for ListOffsets v0. `maxOffset` replaces all that are higher. */
  segmentOffsetsBefore(timestamp: number, maxCount: number, maxOffset: number): number[] {
    const nowMs = this.#core.environment.clock.nowMs();
    const offsets = this.#lookUp((source) => segmentOffsetsBefore(source, timestamp, nowMs)).slice(0, maxCount);
    const visible = offsets.filter((offset) => offset <= maxOffset);
    return visible.length < offsets.length ? [maxOffset, ...visible] : visible;
  }

  #lookUp<T>(find: (source: LookupSource) => T): T {
    const { segments, epochs, logStartOffset, logEndOffset } = this.#core;
    const source = { segments: segments.all, epochs, logStartOffset, logEndOffset };
    return this.#core.withStorageErrors('looking up an offset', () => find(source));
  }

  // ---- epochs ----

  /**
   * For OffsetForLeaderEpoch: the largest epoch at or below `leaderEpoch` and its end offset; undefined when unknown.
   */
  endOffsetForEpoch(leaderEpoch: number): EpochAndOffset | undefined {
    return this.#core.epochs.endOffsetFor(leaderEpoch, this.#core.logEndOffset);
  }

  /** Starts the epoch of a new leader at `startOffset`, the log's end. It is written to the disk with the first records. */
  assignEpochStart(leaderEpoch: number, startOffset: number): void {
    this.#core.assignEpochStart(leaderEpoch, startOffset);
  }

  /** The leader epoch of the record at `offset`, undefined when unknown. */
  epochForOffset(offset: number): number | undefined {
    return this.#core.epochs.epochForOffset(offset);
  }

  // ---- offsets ----

  /** Sets the high watermark, clamped to the log's bounds. Returns the new value. */
  updateHighWatermark(offset: number): number {
    return this.#trimmer.updateHighWatermark(offset);
  }

  /** Moves the log start, and leaves the files to retention. Throws OFFSET_OUT_OF_RANGE above the high watermark. */
  advanceLogStartOffset(offset: number): boolean {
    return this.#trimmer.advanceLogStartOffset(offset);
  }

  /** Does the same and removes the files at once, for DeleteRecords or to follow a leader. */
  deleteRecordsBefore(offset: number): boolean {
    return this.#trimmer.deleteRecordsBefore(offset);
  }

  /** Removes all records from `offset` on and syncs that; false when there were none. */
  truncateTo(offset: number): boolean {
    return this.#trimmer.truncateTo(offset);
  }

  /** Removes all records. The log starts again at `offset`. */
  truncateFullyAndStartAt(offset: number, logStartOffset?: number): void {
    this.#trimmer.truncateFullyAndStartAt(offset, logStartOffset);
  }

  /** Deletes the segments that breach retention. Returns their number. */
  applyRetention(): number {
    return this.#trimmer.applyRetention();
  }

  /** When a segment will breach retention if the log does not change; Infinity for never. */
  get retentionDueMs(): number {
    return retentionDueMs(this.#core.segments.all, this.#core.config);
  }

  // ---- segments ----

  /** Starts a new segment at the log end. Does nothing when the active one is empty. */
  roll(): void {
    this.#core.withStorageErrors('rolling', () => this.#core.rollAt(this.#core.logEndOffset));
  }

  /** Syncs everything up to the log end before it returns. */
  flush(): void {
    this.#core.withStorageErrors('flushing', () => this.#core.flusher.flush(this.#core.logEndOffset));
  }

  /** Syncs the leader epochs to the disk, now and after each change. With `done` it does not block the event loop. */
  enableEpochFsync(done?: SyncCallback): void {
    const { epochs } = this.#core;
    this.#core.ensureDirectory();
    this.#core.withStorageErrors('writing the leader epochs', () => {
      epochs.enableFsync(this.#core.environment.filePool);
      if (done === undefined) epochs.sync();
      else epochs.syncInBackground(done);
    });
  }

  syncTopicIdInBackground(done: SyncCallback): void {
    this.#core.flusher.syncTopicIdInBackground(done);
  }

  /** Syncs everything before `endOffset` (default: the log end) without blocking the event loop. */
  flushInBackground(done?: (error: Error | undefined) => void, endOffset = this.#core.logEndOffset): void {
    this.#core.flusher.flushInBackground(endOffset, done);
  }

  /** Returns the log for the cleaner. It becomes invalid when the log is truncated, deleted or closed. */
  cleanable(): CleanableLog {
    return cleanableLog(this.#core, this.#repairer);
  }

  // ---- producers ----

  /**
   * Call before verifying the producer with the transaction coordinator (KIP-890). Returns the guard for the append;
   * undefined when the transaction is already ongoing here. Throws INVALID_PRODUCER_EPOCH when the producer was fenced.
   */
  startTransactionVerification(
    producerId: number,
    sequence: number,
    producerEpoch: number,
    supportsEpochBump: boolean,
  ): VerificationGuard | undefined {
    const entry = this.#core.producers.get(producerId);
    if (entry !== undefined && producerEpoch < entry.producerEpoch) {
      throw new KafkaError(
        'INVALID_PRODUCER_EPOCH',
        `Epoch of producer ${producerId} is ${producerEpoch}, which is smaller than the last seen epoch ${entry.producerEpoch}`,
      );
    }
    if (this.hasOngoingTransaction(producerId, producerEpoch)) return undefined;
    const nowMs = this.#core.environment.clock.nowMs();
    this.#core.notifyChanged();
    return this.#core.producers.startVerification(producerId, sequence, producerEpoch, supportsEpochBump, nowMs);
  }

  hasProducer(producerId: number): boolean {
    return this.#core.producers.get(producerId) !== undefined;
  }

  /** The offset after the last known batch of a producer; 0 without one. */
  producerEndOffset(producerId: number): number {
    return (this.#core.producers.get(producerId)?.batches.at(-1)?.lastOffset ?? -1) + 1;
  }

  hasOngoingTransaction(producerId: number, producerEpoch: number): boolean {
    const entry = this.#core.producers.get(producerId);
    return entry?.transactionFirstOffset !== undefined && entry.producerEpoch === producerEpoch;
  }

  ongoingTransactions(): OngoingTransaction[] {
    return this.#core.producers.ongoingTransactions();
  }

  /** Makes read_committed fetches fail within a transaction whose outcome is lost. */
  markUnknownOutcome({ producerId, firstOffset, nextOffset }: OngoingTransaction): void {
    this.#core.markUnknownOutcome(producerId, firstOffset, nextOffset);
  }

  activeProducers(): ActiveProducer[] {
    return this.#core.producers.activeProducers();
  }

  /** Returns the last timestamp of the producer that will expire next; Infinity when none will. */
  removeExpiredProducers(): number {
    return this.#core.producers.removeExpired(this.#core.environment.clock.nowMs());
  }

  // ---- closing ----

  /**
   * Writes the indexes for a clean shutdown. Returns true when the log has records that {@link flushForShutdown} must
   * flush.
   */
  sealForShutdown(): boolean {
    if (this.isClosed || !this.#core.isDirty) return false;
    this.#core.withStorageErrors('closing', () => this.#core.segments.active.seal());
    return this.logEndOffset > this.recoveryPoint;
  }

  flushForShutdown(done: (error: Error | undefined) => void): void {
    this.#core.flusher.flushInBackground(this.logEndOffset, done, true);
  }

  /** Closes the files. With `isClean` it first syncs the log and writes the indexes and the producer snapshot. */
  close(isClean = true): void {
    if (this.#core.isClosed) return;
    if (isClean) this.#core.withStorageErrors('closing', () => this.#core.writeState(this.recoveryPoint));
    withStorageErrors(`closing ${this.directory}`, () => {
      for (const segment of this.#core.segments.all) segment.close();
    });
    this.#core.isClosed = true;
    this.#core.flusher.close();
  }

  /**
   * Closes the log and renames its directory, so that the next start does not load it. A `…-delete` directory is removed after
   * `file.delete.delay.ms`. Returns the new path.
   */
  closeAndRenameDirectory(kind: 'delete' | 'stray', renames: DirectoryRenames): string {
    const { environment, directory: oldDirectory, config } = this.#core;
    const directory = suffixedLogDirPath(environment, dirname(oldDirectory), this, kind);
    this.#core.withStorageErrors(`renaming the directory to ${directory}`, () => {
      // A full disk must not keep a start from setting aside a log without a topic id.
      this.close(kind !== 'delete' && this.topicId !== undefined);
      if (!this.#core.hasDirectory) return;
      renames.rename(this.topicPartition, oldDirectory, directory, () => {
        this.#core.moveTo(directory);
        if (kind === 'delete') removeLater(environment, directory, config.fileDeleteDelayMs);
      });
    });
    return directory;
  }

  copyTo(directory: string): LogCopy {
    this.#core.ensureDirectory();
    return this.#core.withStorageErrors(`creating ${directory}`, () => new LogCopy(this.#core, directory));
  }
}
