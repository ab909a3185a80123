import { messageOf } from '../../common/base/errors.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { rareBranch } from '../../common/base/simulation-hooks.ts';
import { nameOfPartition } from '../../common/base/topic-partition.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import type { LogConfig } from '../../common/configs/topic-configs.ts';
import type { ValidationRules } from '../../common/records/batch-validator.ts';
import type { PartitionMetadataFile } from './directories/partition-metadata.ts';
import type { EpochEntry, LeaderEpochCache } from './leader-epoch-cache.ts';
import { LogFlusher } from './log-flusher.ts';
import { SegmentReader } from './log-reader.ts';
import type { LogEnvironment, OpenLogOptions } from './partition-log-types.ts';
import type { ProducerAppendContext } from './producers/producer-append.ts';
import type { ProducerStateManager } from './producers/producer-state.ts';
import { CorruptionRegistry, type CorruptionReport } from './recovery/corruption-registry.ts';
import { areEpochsConsistent, epochsInRecords } from './recovery/epoch-check.ts';
import type { LoadedLog } from './recovery/log-loader.ts';
import { INCOMPLETE_MARKER, LEADER_EPOCH_CHECKPOINT } from './segments/log-files.ts';
import type { LogSegment } from './segments/log-segment.ts';
import { SegmentList } from './segments/segment-list.ts';
import { validationRules } from './validation-rules.ts';

/**
 * A log's directory: `existing` on disk, `new`, `deferred` until the first write, or `partial` after a disk error during
 * creation.
 */
type DirectoryState = 'existing' | 'new' | 'deferred' | 'partial';

/** The state that a log's components (append, truncate, read) share: its files, offsets and I/O error handling. */
export class LogCore {
  readonly topic: string;
  readonly partition: number;
  readonly topicPartition: string;
  readonly environment: LogEnvironment;
  readonly verifiesTransactions: () => boolean;
  readonly metadata: PartitionMetadataFile;
  /** Records the corrupt or missing offset ranges found in this broker's logs. */
  readonly corruptionRegistry: CorruptionRegistry;
  readonly segments: SegmentList;
  readonly flusher: LogFlusher;
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerStateManager;
  readonly reader = new SegmentReader();
  readonly replication: ProducerAppendContext;
  directory: string;
  config: LogConfig;
  #clientRules: ValidationRules | undefined;
  #coordinatorRules: ValidationRules | undefined;
  /** See {@link LoadedLog.deletedGapEnd}. */
  readonly deletedGapEnd: number;
  /** Compaction may have left gaps below this offset. */
  #cleanedOffset: number;
  cleanerCheckpoint: number | undefined;
  logStartOffset: number;
  logEndOffset: number;
  highWatermark: number;
  firstUnstableOffset: number | undefined;
  /** True when the files have changed since the last clean shutdown. */
  isDirty: boolean;
  isClosed = false;
  #isBroken = false;
  #isIncomplete: boolean;
  /** True when a scan has encountered a transaction. Its producer may have expired. */
  hasSeenTransactions = false;
  readonly #hadUncleanShutdown: boolean;
  #directoryState: DirectoryState;
  onCorruption: (() => void) | undefined;
  onLogStartAdvanced: (() => void) | undefined;
  /** Called before stored bytes change in the segment that has `offset`. */
  onRewrite: ((offset: number) => void) | undefined;
  readonly onRecoveryPointLowered: (() => void) | undefined;
  readonly onRecordsDeleted: (() => void) | undefined;
  readonly syncRecoveryPoint: (() => void) | undefined;
  readonly #onCleanerCheckpointLowered: (() => void) | undefined;
  /** Increases when segments are removed or repaired; a running compaction then stops. */
  generation = 0;
  isChangeListenerArmed = true;
  onChanged: (() => void) | undefined;

  constructor(options: OpenLogOptions, loaded: LoadedLog, directory: DirectoryState, metadata: PartitionMetadataFile) {
    const { environment } = options;
    this.topic = options.topic;
    this.partition = options.partition;
    this.topicPartition = nameOfPartition(options);
    this.environment = environment;
    this.verifiesTransactions = options.verifyTransactions ?? (() => true);
    this.directory = options.directory;
    this.config = options.config;
    this.metadata = metadata;
    this.#directoryState = directory;
    this.onRecoveryPointLowered = options.onRecoveryPointLowered;
    this.onRecordsDeleted = options.onRecordsDeleted;
    this.syncRecoveryPoint = options.syncRecoveryPoint;
    this.#onCleanerCheckpointLowered = options.onCleanerCheckpointLowered;
    const active = loaded.segments.at(-1);
    if (active === undefined) throw new RangeError(`${options.directory} has no segment`);
    this.corruptionRegistry = options.corruptionRegistry ?? new CorruptionRegistry(environment);
    this.corruptionRegistry.remove(this, ({ topicId = this.topicId }) => topicId !== (this.topicId ?? topicId));
    this.deletedGapEnd = loaded.deletedGapEnd;
    this.#isIncomplete = loaded.isIncomplete;
    this.#cleanedOffset = options.cleanedOffset ?? 0;
    this.cleanerCheckpoint = options.cleanedOffset;
    const recorded = this.corruptionRegistry.entriesOf(this);
    for (const { entry, remaining } of loaded.restorations) {
      if (remaining === undefined) this.corruptionRegistry.remove(this, (other) => other === entry);
      else this.corruptionRegistry.update(this, (other) => other === entry, remaining);
    }
    const report = (corruption: CorruptionReport): void => {
      const { kind, firstOffset, nextOffset = Infinity, message } = corruption;
      // The indexes of a restored segment are missing, or belong to the damaged file.
      if (kind === 'rebuilt' && hadCorruption(loaded.segments, firstOffset, recorded)) environment.logger.info(message);
      else if (kind === 'missing')
        this.corruptionRegistry.report(this, { ...corruption, isAboveCleanerOffset: nextOffset > this.#cleanedOffset });
      else this.corruptionRegistry.report(this, corruption, kind === 'damaged' ? 'error' : 'warn');
    };
    loaded.corruptionReports.forEach(report);
    this.segments = new SegmentList(environment, options.directory, loaded.segments, active, report);
    this.segments.onCorruption = (segment, range) => {
      const isAtEnd = range.nextOffset === undefined && segment === this.segments.active;
      if (isAtEnd) segment.health.setNextOffset(range, this.logEndOffset);
      this.notifyChanged();
      this.onCorruption?.();
    };
    this.flusher = new LogFlusher(this, loaded.recoveryPoint);
    this.epochs = loaded.epochs;
    this.producers = loaded.producers;
    if (directory === 'existing') this.epochs.validateLazily((entries) => this.#correctEpochs(entries));
    this.replication = { topicPartition: this.topicPartition, origin: 'replication', transactionVersion: 0 };
    this.logStartOffset = loaded.logStartOffset;
    this.logEndOffset = loaded.logEndOffset;
    this.highWatermark = loaded.logStartOffset;
    this.firstUnstableOffset = loaded.producers.firstUnstableOffset;
    this.#hadUncleanShutdown = !options.hadCleanShutdown;
    this.isDirty = directory === 'new' || !options.hadCleanShutdown;
    // After an unclean shutdown, the directory entries of new files may not be synced yet.
    if (this.#hadUncleanShutdown && this.logEndOffset > loaded.recoveryPoint) this.flusher.markDirectoryDirty();
  }

  #correctEpochs(entries: readonly EpochEntry[]): readonly EpochEntry[] | undefined {
    const { logEndOffset, environment, directory } = this;
    const logStartOffset = Math.max(this.logStartOffset, this.deletedGapEnd);
    const source = { segments: this.segments.all, logStartOffset, logEndOffset };
    if (areEpochsConsistent(entries, source)) return undefined;
    rareBranch('leader epochs contradict the records');
    const text = `${directory}/${LEADER_EPOCH_CHECKPOINT} contradicts the records and was rebuilt`;
    // A process that was killed may have written this file before it changed the records.
    if (this.#hadUncleanShutdown) environment.logger.info(text);
    else environment.logger.warn(text);
    // A leader's own epoch may have no records yet, so its entry is kept.
    return [...epochsInRecords(source), ...entries.filter(({ startOffset }) => startOffset >= logEndOffset)];
  }

  /**
   * Must be called after each change of offsets, segments, producers or config. Checkpoints, retention and the cleaner look only
   * at logs that have called it.
   */
  notifyChanged(): void {
    if (!this.isChangeListenerArmed) return;
    this.isChangeListenerArmed = false;
    this.onChanged?.();
  }

  get topicId(): Uuid | undefined {
    return this.metadata.topicId;
  }

  /** Makes read_committed fetches fail within a transaction whose outcome is lost. */
  markUnknownOutcome(producerId: number, firstOffset: number, nextOffset: number): void {
    const known = this.corruptionRegistry
      .entriesOf(this)
      .find((it) => it.kind === 'undecided' && it.nextOffset === nextOffset);
    if (known !== undefined && known.firstOffset <= firstOffset) return;
    this.corruptionRegistry.remove(this, (entry) => entry === known);
    const message = `${this.directory} has no marker for the transaction of producer ${producerId} at offsets ${firstOffset} to ${nextOffset - 1}, and its outcome is unknown`;
    this.corruptionRegistry.report(this, { kind: 'undecided', firstOffset, nextOffset, message });
  }

  /** Must be called when the cleaner passes over the log. Its offset then no longer tells a loss from compaction. */
  markCompacted(): void {
    this.#cleanedOffset = Infinity;
    this.corruptionRegistry.update(this, (it) => it.kind === 'missing' && it.isAboveCleanerOffset !== false, {
      isAboveCleanerOffset: false,
    });
  }

  /** Must be called before records are written at `offset`. The cleaner has not seen them, even if it has passed their offsets. */
  markDirtyFrom(offset: number): void {
    if ((this.cleanerCheckpoint ?? 0) <= offset) return;
    this.cleanerCheckpoint = offset;
    rareBranch('records are written below the checkpoint of the cleaner');
    this.#onCleanerCheckpointLowered?.();
  }

  /** Starts the epoch of a new leader, whose records may reuse lost offsets. */
  assignEpochStart(leaderEpoch: number, startOffset: number): void {
    this.epochs.assignInMemory(leaderEpoch, startOffset);
    this.corruptionRegistry.update(
      this,
      (it) => it.kind === 'truncated' && it.firstOffset >= startOffset && it.reusedFromEpoch === undefined,
      { reusedFromEpoch: leaderEpoch },
    );
  }

  /** Removes the recorded corruption that was repaired, truncated or deleted. */
  clearObsoleteCorruption(): void {
    this.corruptionRegistry.remove(this, ({ kind, firstOffset, nextOffset = firstOffset }) => {
      if (kind === 'damaged' || kind === 'missing')
        return !this.segments.corruptions.some(
          (corruption) => corruption.kind === kind && corruption.firstOffset === firstOffset,
        );
      return nextOffset < this.logStartOffset || (kind === 'undecided' && nextOffset > this.logEndOffset);
    });
  }

  get clientValidationRules(): ValidationRules {
    this.#clientRules ??= validationRules(this.config, this.topicPartition, true);
    return this.#clientRules;
  }

  get coordinatorValidationRules(): ValidationRules {
    this.#coordinatorRules ??= validationRules(this.config, this.topicPartition, false);
    return this.#coordinatorRules;
  }

  setConfig(config: LogConfig): void {
    if (config !== this.config) {
      this.config = config;
      this.#clientRules = undefined;
      this.#coordinatorRules = undefined;
      if (this.logEndOffset > 0) this.notifyChanged();
    }
    // Unsynced records of a killed process also count for `flush.messages`.
    this.flushIfDue();
  }

  /** The offset up to which a read_committed consumer may read. */
  get lastStableOffset(): number {
    const first = this.firstUnstableOffset;
    return first !== undefined && first < this.highWatermark
      ? Math.max(first, this.logStartOffset)
      : this.highWatermark;
  }

  outOfRange(offset: number): KafkaError {
    return new KafkaError(
      'OFFSET_OUT_OF_RANGE',
      `Received request for offset ${offset} for partition ${this.topicPartition}, but we only have log segments from offset ${this.logStartOffset} to ${this.logEndOffset}.`,
    );
  }

  get hasDirectory(): boolean {
    return this.#directoryState !== 'deferred';
  }

  get #hasFiles(): boolean {
    return this.#directoryState === 'existing' || this.#directoryState === 'new';
  }

  /** Creates a deferred directory and its files. Must be called before an empty log writes anything. */
  ensureDirectory(): void {
    if (this.#hasFiles) return;
    const { fileSystem } = this.environment;
    this.withStorageErrors('creating the directory', () => {
      if (this.#directoryState === 'deferred') {
        // It may belong to a topic whose name differs only in letter case.
        if (fileSystem.exists(this.directory)) throw new Error('another directory has taken its name');
        fileSystem.makeDirectory(this.directory);
        this.#directoryState = 'partial';
      }
      this.segments.active.file.handle();
      this.metadata.write();
    });
    this.#directoryState = 'new';
    this.isDirty = true;
  }

  /** True when the log has traces of transactions. */
  get hasTransactions(): boolean {
    return (
      this.hasSeenTransactions ||
      this.producers.hasTransactions ||
      this.segments.all.some(({ transactionIndex }) => !transactionIndex.isEmpty)
    );
  }

  /** Starts a new segment at `offset`, or at the log end if that is higher. Keeps an empty active segment that starts there. */
  rollAt(offset: number): void {
    if (!this.#hasFiles) return;
    const baseOffset = Math.max(offset, this.logEndOffset);
    // A full disk may stop the next lines after some files were created.
    this.flusher.markDirectoryDirty();
    this.isDirty = true;
    const previous = this.segments.roll(baseOffset, this.config);
    if (previous === undefined) return;
    this.notifyChanged();
    this.producers.mapEndOffset = baseOffset;
    this.producers.takeSnapshot();
    this.flusher.flushInBackground(baseOffset);
  }

  /** True while the file {@link INCOMPLETE_MARKER} exists. */
  get isIncomplete(): boolean {
    return this.#isIncomplete;
  }

  set isIncomplete(isIncomplete: boolean) {
    if (isIncomplete === this.#isIncomplete) return;
    this.ensureDirectory();
    const { fileSystem } = this.environment;
    const path = `${this.directory}/${INCOMPLETE_MARKER}`;
    this.withStorageErrors('marking the log', () =>
      isIncomplete ? fileSystem.writeFileAtomically(path, '') : fileSystem.remove(path),
    );
    this.#isIncomplete = isIncomplete;
  }

  /** Uses the files in another directory from now on. */
  moveTo(directory: string): void {
    this.directory = directory;
    this.metadata.moveTo(directory);
    this.epochs.moveTo(`${directory}/${LEADER_EPOCH_CHECKPOINT}`);
    this.producers.moveTo(directory);
    this.segments.moveTo(directory);
  }

  /** Syncs the log when `flush.messages` requires it. */
  flushIfDue(): void {
    if (this.logEndOffset - this.flusher.recoveryPoint < this.config.flushMessages) return;
    this.withStorageErrors('flushing', () => this.flusher.flush(this.logEndOffset));
  }

  /** Flushes the log, and writes the indexes and the producer snapshot, for a clean shutdown. */
  writeState(recoveryPoint: number): void {
    // The files of an unchanged log are already on the disk.
    if (!this.isDirty) return;
    this.segments.active.seal();
    if (this.logEndOffset > recoveryPoint) this.flusher.flush(this.logEndOffset, true);
    this.producers.mapEndOffset = this.logEndOffset;
    this.producers.takeSnapshot();
  }

  /** Renames the producer snapshots of removed segments. The files are removed later. */
  deleteProducerSnapshots(segments: readonly LogSegment[]): void {
    const paths = segments.flatMap((segment) => this.producers.markSnapshotForDeletion(segment.baseOffset) ?? []);
    this.segments.removeLater(paths, this.config.fileDeleteDelayMs);
  }

  /**
   * Checks an invariant that only a bug in ottla can break. A broken one fails the data directory, as an I/O error does: nothing more is
   * written or deleted there, and the next start recovers its logs from their records.
   */
  assert(holds: boolean, invariant: string): void {
    if (holds) return;
    const offsets = `log start ${this.logStartOffset}, high watermark ${this.highWatermark}, log end ${this.logEndOffset}`;
    const cause = new Error(`ottla has a bug: ${this.topicPartition} breaks the invariant "${invariant}" (${offsets})`);
    this.#isBroken = true;
    this.environment.onBrokenInvariant?.(this.directory, cause);
    throw new KafkaError('KAFKA_STORAGE_ERROR', cause.message, { cause });
  }

  /** Runs an operation on the disk. Disk errors, and calls after the log was closed, become KAFKA_STORAGE_ERROR. */
  withStorageErrors<T>(action: string, run: () => T): T {
    if (this.isClosed || this.#isBroken)
      throw new KafkaError('KAFKA_STORAGE_ERROR', `The log for ${this.topicPartition} is closed`);
    return withStorageErrors(`${action} for ${this.topicPartition} in ${this.directory}`, run);
  }
}

/** True when one of the entries is about the segment that starts at `baseOffset`. */
function hadCorruption(
  segments: readonly LogSegment[],
  baseOffset: number,
  entries: readonly CorruptionReport[],
): boolean {
  const endOffset = segments.find((segment) => segment.baseOffset > baseOffset)?.baseOffset ?? Infinity;
  return entries.some(
    ({ firstOffset, nextOffset = firstOffset + 1 }) => firstOffset < endOffset && nextOffset > baseOffset,
  );
}

/** Turns disk errors into KAFKA_STORAGE_ERROR. */
export function withStorageErrors<T>(action: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof KafkaError || error instanceof RangeError) throw error;
    throw new KafkaError('KAFKA_STORAGE_ERROR', `Error while ${action}: ${messageOf(error)}`, { cause: error });
  }
}
