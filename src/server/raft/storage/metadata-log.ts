import { dirname, join } from 'node:path';
import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import { METADATA_TOPIC_ID } from '../../../common/base/uuid.ts';
import { DEFAULT_LOG_CONFIG } from '../../../common/configs/topic-configs.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { PartitionMetadataFile } from '../../log/directories/partition-metadata.ts';
import { LeaderEpochCache } from '../../log/leader-epoch-cache.ts';
import { PartitionLog } from '../../log/partition-log.ts';
import type { LogEnvironment, ReadResult } from '../../log/partition-log-types.ts';
import { CorruptionRegistry, type CorruptionReport } from '../../log/recovery/corruption-registry.ts';
import { LEADER_EPOCH_CHECKPOINT, LOG_SUFFIX, offsetFileName, offsetOfFileName } from '../../log/segments/log-files.ts';
import type { RaftConfig } from '../raft-config.ts';
import type { OffsetAndEpoch, SnapshotContent } from '../raft-types.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { compareOffsetAndEpoch, MAX_BATCH_SIZE_BYTES } from './snapshot-format.ts';

/** The result of the leader's validation of a follower's fetch offset and epoch. */
export type ValidOffsetAndEpoch =
  | { readonly kind: 'valid' }
  /** The follower's log has diverged. `end` is the largest common epoch that the leader knows, with its end offset. */
  | { readonly kind: 'diverging'; readonly end: OffsetAndEpoch }
  /** The leader's log no longer contains this offset, so the follower needs a snapshot. */
  | { readonly kind: 'snapshot'; readonly id: OffsetAndEpoch };

/** Records that were on this node's disk, so they may have been acknowledged, and that cannot be read any more. */
export interface MetadataLoss {
  /** The offset of the first lost record. */
  readonly offset: number;
  /** Names the corrupt file and the position in it. */
  readonly description: string;
  readonly endBeforeLoss: OffsetAndEpoch;
}

const UNLIMITED = -1;
const EXTERNAL_WRITE_SETTLE_MS = 3000;
/** The number of records to verify at the log end. It covers those written while another process starts up. */
const TAIL_CHECK_RECORDS = 1000;

/** `__cluster_metadata-0` on disk: the partition log and its snapshots. It does not know the node's role. */
export class MetadataLog {
  /** The valid snapshots. */
  readonly snapshots: SnapshotFiles;
  #log: PartitionLog;
  readonly #environment: LogEnvironment;
  readonly #config: RaftConfig;
  readonly #directory: string;
  readonly #corruptionRegistry: CorruptionRegistry;
  #loss: MetadataLoss | undefined;
  #endBeforeLoss: OffsetAndEpoch | undefined;
  /** The high watermark of the latest leader since this log was opened. Lost records after it were not committed. */
  leaderHighWatermark = Infinity;
  /** The active segment, with its mtime at the last append or check. */
  #lastFileStat: { readonly path: string; readonly modifiedMs: number | undefined } | undefined;
  /** The monotonic time in ms of the last write by another process. */
  #externalWriteMs: number | undefined;

  /** @param recoveryPoint the last recorded offset up to which the log was on disk */
  constructor(directory: string, config: RaftConfig, environment: LogEnvironment, recoveryPoint = 0) {
    this.#directory = directory;
    this.#config = config;
    this.#environment = environment;
    this.#corruptionRegistry = new CorruptionRegistry(environment);
    const { fileSystem } = environment;
    fileSystem.makeDirectory(directory);
    const epochsPath = join(directory, LEADER_EPOCH_CHECKPOINT);
    const checkpointedEpochs = fileSystem.exists(epochsPath)
      ? LeaderEpochCache.read(fileSystem, epochsPath)
      : undefined;
    // The whole log is scanned below. The epochs in its records are right; this file may be older than a crash.
    fileSystem.remove(epochsPath);
    // There is only one metadata topic, so partition.metadata can be rewritten in case it is corrupt.
    PartitionMetadataFile.unwritten(fileSystem, directory, METADATA_TOPIC_ID).write();
    // Records that were on disk may have been acknowledged. If they cannot be read, nothing is truncated until it is clear
    // that another node has them.
    this.#log = this.#open(recoveryPoint);
    // The directory also holds this node's vote. The first flush of records syncs its name, but a vote can come before that.
    if (this.#log.logEndOffset === 0) fileSystem.syncDirectory(dirname(directory));
    this.snapshots = new SnapshotFiles(environment, directory);
    const snapshotError = this.snapshots.recover(this.#log.logStartOffset);
    this.#dropCorruptionBeforeSnapshot();
    const offset = this.#validEndOffset();
    const isLost = offset < Math.max(recoveryPoint, this.startOffset) || (snapshotError !== undefined && offset === 0);
    if (!isLost) {
      this.#recoverTo(offset);
      return;
    }
    const expectedEndOffset = Math.max(recoveryPoint, this.#log.logEndOffset);
    const epoch = checkpointedEpochs?.epochForOffset(expectedEndOffset - 1) ?? this.lastEpoch;
    const description = snapshotError ?? this.#describeCorruptionAt(offset);
    this.#loss = { offset, description, endBeforeLoss: { offset: expectedEndOffset, epoch } };
  }

  /** @param minTruncationOffset if the log ends before this offset, its corrupt tail is kept */
  #open(minTruncationOffset: number): PartitionLog {
    const { segmentBytes, segmentMs } = this.#config;
    return PartitionLog.open({
      directory: this.#directory,
      topic: METADATA_TOPIC,
      partition: 0,
      topicId: METADATA_TOPIC_ID,
      config: {
        ...DEFAULT_LOG_CONFIG,
        segmentBytes,
        segmentMs,
        retentionMs: UNLIMITED,
        retentionBytes: UNLIMITED,
        maxMessageBytes: MAX_BATCH_SIZE_BYTES,
      },
      // Kafka also recovers the whole metadata log at every start.
      hadCleanShutdown: false,
      corruptionRegistry: this.#corruptionRegistry,
      mayTruncateAt: (endOffset) => endOffset >= minTruncationOffset,
      environment: this.#environment,
    });
  }

  /** The lost records. The log is not truncated until {@link acceptLoss} is called. */
  get loss(): MetadataLoss | undefined {
    return this.#loss;
  }

  /** The corruption at which the log was truncated when it was opened. */
  get truncation(): CorruptionReport | undefined {
    return this.#corruptionRegistry.all.findLast(({ kind }) => kind === 'truncated');
  }

  /** Truncates the log to its valid prefix. The lost records must be fetched from a leader. */
  acceptLoss(): void {
    if (this.#loss === undefined) return;
    const { offset, endBeforeLoss, description } = this.#loss;
    this.#corruptionRegistry.record(this.#log, { kind: 'truncated', firstOffset: offset, message: description });
    this.#loss = undefined;
    this.#endBeforeLoss = endBeforeLoss;
    this.#log.close(false);
    this.#log = this.#open(0);
    this.#dropCorruptionBeforeSnapshot();
    this.#recoverTo(offset);
  }

  /** The end of this node's log before it was corrupted; undefined when the node has all its records (again). */
  get endBeforeLoss(): OffsetAndEpoch | undefined {
    const lost = this.#endBeforeLoss;
    if (lost === undefined) return undefined;
    // A later epoch alone proves nothing, because the epoch of the lost end may be lost, too.
    const hasCommitted = this.endOffset >= Math.min(lost.offset, this.leaderHighWatermark);
    if (hasCommitted && compareOffsetAndEpoch(this.end, lost) >= 0) this.#endBeforeLoss = undefined;
    return this.#endBeforeLoss;
  }

  /** Throws CORRUPT_MESSAGE when the file is corrupt. */
  loadLatestSnapshot(): { bytes: Buffer; content: SnapshotContent } | undefined {
    const { latest } = this.snapshots;
    return latest === undefined ? undefined : this.snapshots.load(latest);
  }

  #describeCorruptionAt(offset: number): string {
    const corruptRange = this.#log.corruptions.find(({ nextOffset }) => nextOffset > offset);
    if (corruptRange !== undefined) return `${corruptRange.path} is damaged at byte ${corruptRange.position}`;
    const { fileSystem } = this.#environment;
    const containsOffset = (name: string): boolean =>
      name.endsWith(LOG_SUFFIX) && (offsetOfFileName(name) ?? 0) <= offset;
    const name = fileSystem.list(this.#directory).findLast(containsOffset) ?? offsetFileName(0, LOG_SUFFIX);
    const path = join(this.#directory, name);
    return `${path} has no complete records after byte ${fileSystem.exists(path) ? fileSystem.fileSizeBytes(path) : 0}`;
  }

  // Corrupt records do not matter if the latest snapshot covers them.
  #dropCorruptionBeforeSnapshot(): void {
    const latest = this.snapshots.latest;
    if (latest === undefined || latest.offset > this.#log.logEndOffset) return;
    if (!this.#log.corruptions.some(({ firstOffset }) => firstOffset < latest.offset)) return;
    this.#log.updateHighWatermark(latest.offset);
    this.#startAtSnapshot(latest);
  }

  #startAtSnapshot(id: OffsetAndEpoch): void {
    this.#log.advanceLogStartOffset(id.offset);
    this.snapshots.removeBefore(id);
  }

  /** The offset up to which the snapshot and the log have all records. */
  #validEndOffset(): number {
    const snapshotEndOffset = this.snapshots.latest?.offset ?? 0;
    if (snapshotEndOffset < this.startOffset) return 0;
    if (snapshotEndOffset > this.#log.logEndOffset) return snapshotEndOffset;
    const corruptRange = this.#log.corruptions.find(({ nextOffset }) => nextOffset > this.startOffset);
    const limit = corruptRange?.firstOffset ?? this.#log.logEndOffset;
    let expectedOffset = this.startOffset;
    while (expectedOffset < limit) {
      const next = this.#contiguousEnd(expectedOffset, limit);
      if (next === expectedOffset) break;
      expectedOffset = next;
    }
    return expectedOffset;
  }

  /**
   * Recovers the log so that it ends at `offset`. A power failure can lose the unsynced end of a segment, but keep a
   * part of the next one. The records after this gap were never acknowledged and are truncated.
   */
  #recoverTo(offset: number): void {
    if (offset < this.#log.logEndOffset) {
      const message = `${this.#describeCorruptionAt(offset)}; the metadata log has a gap at offset ${offset}: the records after it are removed`;
      this.#corruptionRegistry.report(this.#log, { kind: 'truncated', firstOffset: offset, message }, 'warn');
      this.truncateTo(offset);
    }
    // The data of corrupt snapshots is also in an older snapshot and the log, or comes from a leader.
    this.snapshots.removeCorrupt();
    this.truncateToLatestSnapshot();
    this.#log.flush();
  }

  /** The offset after the batches that follow `offset` without a gap, within one read. */
  #contiguousEnd(offset: number, limit: number): number {
    let expectedOffset = offset;
    for (const chunk of this.read(offset, MAX_BATCH_SIZE_BYTES, limit).chunks) {
      for (let at = 0; at < chunk.length; at += batch.batchSizeBytes(chunk, at)) {
        const isFirst = expectedOffset === this.startOffset && batch.baseOffset(chunk, at) <= expectedOffset;
        if (batch.baseOffset(chunk, at) !== expectedOffset && !isFirst) return expectedOffset;
        expectedOffset = batch.lastOffset(chunk, at) + 1;
      }
    }
    return expectedOffset;
  }

  get startOffset(): number {
    return this.#log.logStartOffset;
  }

  get endOffset(): number {
    return this.#loss?.offset ?? this.#log.logEndOffset;
  }

  /** The epoch of the last record. For an empty log, the epoch of the latest snapshot; 0 without one. */
  get lastEpoch(): number {
    return this.#log.latestEpoch ?? this.snapshots.latest?.epoch ?? 0;
  }

  get end(): OffsetAndEpoch {
    return { offset: this.endOffset, epoch: this.lastEpoch };
  }

  append(bytes: Buffer, epoch: number): void {
    this.#append(() => this.#log.appendAsLeader(bytes, epoch, { origin: 'raftLeader' }));
  }

  /** Appends records from a leader. Throws KafkaError, e.g. CORRUPT_MESSAGE, when they are not valid. */
  appendAsFollower(records: Buffer, epoch: number): void {
    this.#append(() => this.#log.appendAsFollower(records, epoch));
  }

  // Runs an append and detects writes by other processes. Apache Kafka in combined mode briefly leads the metadata log
  // before it tries to lock the directory.
  #append(run: () => void): void {
    this.checkForExternalWrite();
    this.#lastFileStat = undefined;
    run();
    const path = this.#activePath;
    this.#lastFileStat = { path, modifiedMs: this.#environment.fileSystem.modifiedMs(path) };
  }

  /** Detects a write by another process since the last append or check. See {@link needsResetAt}. */
  checkForExternalWrite(): void {
    const { fileSystem, clock, logger } = this.#environment;
    const path = this.#activePath;
    const modifiedMs = fileSystem.modifiedMs(path);
    const isKnown = path === this.#lastFileStat?.path && modifiedMs !== undefined;
    if (isKnown && modifiedMs !== this.#lastFileStat?.modifiedMs && !this.#isTailValid(path)) {
      if (this.#externalWriteMs === undefined) {
        logger.error(`another program has written to ${path}: was Apache Kafka started on this directory?`);
      }
      this.#externalWriteMs = clock.monotonicMs();
    }
    this.#lastFileStat = { path, modifiedMs };
  }

  // NFS and shared directories of virtual machines can change the mtime later, without a write.
  #isTailValid(path: string): boolean {
    const { logEndOffset } = this.#log;
    if (this.#environment.fileSystem.fileSizeBytes(path) !== this.#log.positionOf(logEndOffset).position) return false;
    try {
      let expectedOffset = this.read(
        Math.max(this.startOffset, logEndOffset - TAIL_CHECK_RECORDS),
        1,
        logEndOffset,
      ).baseOffset;
      while (expectedOffset < logEndOffset) {
        const { chunks } = this.read(expectedOffset, MAX_BATCH_SIZE_BYTES, logEndOffset);
        const bytes = Buffer.concat(chunks);
        if (bytes.length === 0) return false;
        for (let at = 0; at < bytes.length; at += batch.batchSizeBytes(bytes, at)) {
          if (batch.baseOffset(bytes, at) !== expectedOffset || !batch.hasValidCrc(bytes, at)) return false;
          expectedOffset = batch.lastOffset(bytes, at) + 1;
        }
      }
      return true;
    } catch {
      return false;
    }
  }

  get #activePath(): string {
    const { segmentBaseOffset } = this.#log.positionOf(this.#log.logEndOffset);
    return join(this.#directory, offsetFileName(segmentBaseOffset, LOG_SUFFIX));
  }

  /**
   * True when a snapshot up to `offset` must replace the log, some time after another process has overwritten records.
   */
  needsResetAt(offset: number): boolean {
    if (this.#externalWriteMs === undefined || offset !== this.endOffset) return false;
    return this.#environment.clock.monotonicMs() - this.#externalWriteMs >= EXTERNAL_WRITE_SETTLE_MS;
  }

  startEpoch(epoch: number): void {
    this.#log.assignEpochStart(epoch, this.endOffset);
  }

  syncInBackground(done: (error: Error | undefined) => void): void {
    this.#log.flushInBackground(done);
  }

  read(fromOffset: number, maxBytes: number, maxOffset: number): ReadResult {
    return this.#log.read(fromOffset, maxBytes, maxOffset, true);
  }

  /** The timestamp of the batch that contains `offset`; undefined when the log does not have it. */
  timestampAt(offset: number): number | undefined {
    if (offset < this.startOffset || offset >= this.endOffset) return undefined;
    const [chunk] = this.read(offset, 1, this.endOffset).chunks;
    return chunk === undefined ? undefined : batch.maxTimestamp(chunk, 0);
  }

  /** The highest offset that is known to be committed, in any state of the node; the log start while it is unknown. */
  get highWatermark(): number {
    return this.#log.highWatermark;
  }

  updateHighWatermark(offset: number): void {
    this.#log.updateHighWatermark(offset);
  }

  /** The largest epoch that is not above `epoch`, with its end offset. */
  endOffsetForEpoch(epoch: number): OffsetAndEpoch {
    const found = this.#log.endOffsetForEpoch(epoch);
    if (found === undefined) return this.end;
    const earliest = this.snapshots.earliest;
    // The log's smallest epoch may have begun before the log start. Then the snapshot has the right values.
    if (earliest !== undefined && found.endOffset === earliest.offset && found.leaderEpoch === epoch) return earliest;
    return { offset: found.endOffset, epoch: found.leaderEpoch };
  }

  /** Checks if a follower whose log ends at `offset` with `epoch` can continue there. */
  validate(offset: number, epoch: number): ValidOffsetAndEpoch {
    if (this.startOffset === 0 && offset === 0) return { kind: 'valid' };
    const earliest = this.snapshots.earliest;
    const latest = this.snapshots.latest;
    if (
      earliest !== undefined &&
      latest !== undefined &&
      (offset < this.startOffset || (offset === this.startOffset && epoch !== earliest.epoch) || epoch < earliest.epoch)
    ) {
      return { kind: 'snapshot', id: latest };
    }
    const end = this.endOffsetForEpoch(epoch);
    return end.epoch !== epoch || end.offset < offset ? { kind: 'diverging', end } : { kind: 'valid' };
  }

  /** The offset at which this log must be truncated when the leader has different records from `leaderEnd` on. */
  truncationOffset(leaderEnd: OffsetAndEpoch): number {
    if (leaderEnd.epoch === 0) return leaderEnd.offset;
    const local = this.endOffsetForEpoch(leaderEnd.epoch);
    return local.epoch === leaderEnd.epoch ? Math.min(local.offset, leaderEnd.offset) : local.offset;
  }

  /** Removes all records from `offset` on and syncs the file. Returns the new log end. */
  truncateTo(offset: number): number {
    this.#lastFileStat = undefined;
    this.#log.truncateTo(offset);
    rareBranch('the metadata log is truncated');
    return this.endOffset;
  }

  /** Restarts the log after the latest snapshot if that is ahead or must replace the log. Returns true if it did. */
  truncateToLatestSnapshot(): boolean {
    const latest = this.snapshots.latest;
    if (latest === undefined) return false;
    if (compareOffsetAndEpoch(latest, this.end) <= 0 && !this.needsResetAt(latest.offset)) return false;
    this.#log.truncateFullyAndStartAt(latest.offset);
    rareBranch('a snapshot replaces the metadata log');
    this.snapshots.removeBefore(latest);
    this.#lastFileStat = undefined;
    this.#externalWriteMs = undefined;
    this.checkForExternalWrite();
    return true;
  }

  /** True when a batch starts at `offset`, or the log ends there. */
  isBatchBoundary(offset: number): boolean {
    if (offset === this.endOffset || offset === this.startOffset) return true;
    return this.read(offset, 1, this.endOffset).baseOffset === offset;
  }

  /**
   * Removes the oldest snapshots, and the log before the next one, while they are too old (metadata.max.retention.ms) or too
   * large together (metadata.max.retention.bytes). The latest snapshot always stays.
   */
  clean(): boolean {
    const { retentionMaxBytes, retentionMs } = this.#config;
    const sizes = this.snapshots.ids.map((id) => this.snapshots.sizeBytes(id));
    let totalBytes = sizes.reduce((sum, size) => sum + size, 0);
    let hasCleaned = false;
    for (;;) {
      const [oldest, next] = this.snapshots.ids;
      if (oldest === undefined || next === undefined) return hasCleaned;
      const isTooLarge = retentionMaxBytes >= 0 && this.#log.sizeBytes + totalBytes > retentionMaxBytes;
      if (!isTooLarge && !(retentionMs >= 0 && this.#ageMs(oldest) > retentionMs)) return hasCleaned;
      if (next.offset <= this.startOffset || next.offset > this.#log.highWatermark) return hasCleaned;
      if (!this.#log.advanceLogStartOffset(next.offset)) return hasCleaned;
      this.#log.applyRetention();
      totalBytes -= sizes.shift() ?? 0;
      this.snapshots.removeBefore(next);
      hasCleaned = true;
      rareBranch('old metadata is deleted');
    }
  }

  #ageMs(id: OffsetAndEpoch): number {
    return this.#environment.clock.nowMs() - this.snapshots.load(id).content.lastContainedLogTimestamp;
  }

  /** Closes the log. Writes nothing more when `isClean` is false. */
  close(isClean: boolean): void {
    this.#log.close(isClean);
  }
}
