import { attempt } from '../../../common/base/errors.ts';
import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { DirectoryLimits } from '../../../common/base/system/files/directory-limits.ts';
import type { FileLock } from '../../../common/base/system/files/file-lock.ts';
import { SHUTDOWN_PROGRESS_FILE } from '../../../common/base/system/processes/shutdown-progress.ts';
import { isUuid, type Uuid } from '../../../common/base/uuid.ts';
import { decodeProperties } from '../../../common/configs/properties.ts';
import type { PartitionLog } from '../partition-log.ts';
import type { LogEnvironment } from '../partition-log-types.ts';
import {
  type CheckpointEntries,
  CLEANER_OFFSET_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  type LogBlock,
  OffsetCheckpoint,
  type OffsetOf,
  RECOVERY_POINT_CHECKPOINT,
  REPLICATION_OFFSET_CHECKPOINT,
  readOffsetCheckpoint,
} from './checkpoint-files.ts';
import { lockDirectory } from './directory-lock.ts';
import { isDiskFailure } from './disk-watch.ts';
import { runSyncSteps, type SyncCallback, type SyncStep } from './sync-steps.ts';
import { parseCheckpointRows } from './text-file.ts';

const CLEAN_SHUTDOWN = '.kafka_cleanshutdown';
const CLEAN_SHUTDOWN_TEXT =
  /^\s*\{\s*"version"\s*:\s*0\s*,\s*"brokerEpoch"\s*:\s*(-?\d+)\s*(,"hasUnverifiedLogs":true)?\}\s*$/;
const LOGS_PER_BLOCK = 64;

/** The contents of the clean shutdown file. */
export interface CleanShutdown {
  readonly brokerEpoch: number;
  /** True when the checks after an earlier unclean shutdown have not ended. Apache Kafka ignores this field. */
  readonly hasUnverifiedLogs: boolean;
}

/** The contents of a data directory's checkpoint files at startup. */
export interface CheckpointedOffsets {
  readonly recoveryPoints: CheckpointEntries;
  readonly logStartOffsets: CheckpointEntries;
  readonly highWatermarks: CheckpointEntries;
  readonly cleanerOffsets: CheckpointEntries;
}

const recoveryPointOf: OffsetOf = (log) => log.recoveryPoint;
const highWatermarkOf: OffsetOf = (log) => log.highWatermark;
const cleanerCheckpointOf: OffsetOf = (log) => log.cleanerCheckpoint;
const advancedLogStartOf: OffsetOf = ({ logStartOffset, segmentBaseOffsets }) =>
  logStartOffset > (segmentBaseOffsets[0] ?? 0) ? logStartOffset : undefined;

/** A data directory (an entry of `log.dirs`): its lock, id, checkpoints and clean shutdown file. */
export class DataDirectory {
  readonly path: string;
  readonly directoryId: Uuid;
  readonly limits: DirectoryLimits;
  readonly hadCleanShutdown: boolean;
  /** Undefined after an unclean shutdown. */
  readonly cleanShutdown: CleanShutdown | undefined;
  readonly initialOffsets: CheckpointedOffsets;
  /** True when cleaner-offset-checkpoint was missing or malformed at startup. */
  readonly hasLostCleanerOffsets: boolean = false;
  /** True when the disk has failed. Data since the last sync may be lost, so the directory must not be closed cleanly. */
  hasFailed = false;
  isClosed = false;
  /** The names of the logs whose directories were found renamed for deletion. */
  readonly deletedLogs = new Set<string>();
  readonly #logs = new Map<string, PartitionLog>();
  readonly #blocks = new Map<PartitionLog, LogBlock>();
  #newestBlock: LogBlock = new Set();
  /** The offset up to which the metadata log is on the disk; 0 when there is no such log or no entry for it. */
  metadataRecoveryPoint: () => number;
  readonly #environment: LogEnvironment;
  readonly #lock: FileLock;
  readonly #recoveryPoints: OffsetCheckpoint;
  readonly #logStartOffsets: OffsetCheckpoint;
  readonly #highWatermarks: OffsetCheckpoint;
  readonly #cleanerOffsets: OffsetCheckpoint;
  readonly #checkpoints: readonly OffsetCheckpoint[];
  /** That file is not synced, so a power failure can tear it. */
  readonly #hasLostHighWatermarks: boolean;

  /** Locks and reads a data directory. Throws KAFKA_STORAGE_ERROR when it is in use or not formatted. */
  constructor(environment: LogEnvironment, limits: DirectoryLimits) {
    const { path } = limits;
    const { fileSystem, filePool, logger } = environment;
    this.#environment = environment;
    this.path = path;
    this.limits = limits;
    this.#lock = lockDirectory(fileSystem, path, logger);
    try {
      this.directoryId = this.#readDirectoryId();
      this.cleanShutdown = this.#readCleanShutdown();
      this.hadCleanShutdown = this.cleanShutdown !== undefined;
      // A crash during log loading must count as an unclean shutdown.
      fileSystem.remove(`${path}/${CLEAN_SHUTDOWN}`);
      if (this.hadCleanShutdown) fileSystem.syncDirectory(path);
      this.initialOffsets = {
        recoveryPoints: readOffsetCheckpoint(fileSystem, `${path}/${RECOVERY_POINT_CHECKPOINT}`, logger),
        logStartOffsets: readOffsetCheckpoint(fileSystem, `${path}/${LOG_START_OFFSET_CHECKPOINT}`, logger),
        highWatermarks: readOffsetCheckpoint(fileSystem, `${path}/${REPLICATION_OFFSET_CHECKPOINT}`, logger),
        cleanerOffsets: readOffsetCheckpoint(fileSystem, `${path}/${CLEANER_OFFSET_CHECKPOINT}`, logger),
      };
    } catch (error) {
      this.#lock.release();
      throw error;
    }
    const initialRecoveryPoint = this.initialOffsets.recoveryPoints.get(`${METADATA_TOPIC}-0`) ?? 0;
    this.metadataRecoveryPoint = () => initialRecoveryPoint;
    this.#recoveryPoints = new OffsetCheckpoint(filePool, `${path}/${RECOVERY_POINT_CHECKPOINT}`, true);
    this.#logStartOffsets = new OffsetCheckpoint(filePool, `${path}/${LOG_START_OFFSET_CHECKPOINT}`, true);
    this.#highWatermarks = new OffsetCheckpoint(filePool, `${path}/${REPLICATION_OFFSET_CHECKPOINT}`, false);
    this.#cleanerOffsets = new OffsetCheckpoint(filePool, `${path}/${CLEANER_OFFSET_CHECKPOINT}`, true);
    this.#checkpoints = [this.#recoveryPoints, this.#logStartOffsets, this.#highWatermarks, this.#cleanerOffsets];
    this.#hasLostHighWatermarks = this.initialOffsets.highWatermarks.size === 0 && this.#isTorn(this.#highWatermarks);
    // Kafka also creates this file at once. A corrupt file is emptied, so that it is not reported at each start.
    if (this.initialOffsets.cleanerOffsets.size === 0) {
      const cleanerPath = `${path}/${CLEANER_OFFSET_CHECKPOINT}`;
      this.hasLostCleanerOffsets =
        !fileSystem.exists(cleanerPath) ||
        parseCheckpointRows(fileSystem.readFile(cleanerPath).toString(), 3) === undefined;
      const file = fileSystem.open(cleanerPath, 'write');
      file.truncate(0);
      file.close();
    }
  }

  #readDirectoryId(): Uuid {
    const { fileSystem } = this.#environment;
    const path = `${this.path}/meta.properties`;
    const properties = fileSystem.exists(path) ? decodeProperties(fileSystem.readFile(path), path) : undefined;
    const directoryId = properties?.get('directory.id');
    if (directoryId !== undefined && isUuid(directoryId)) return directoryId;
    throw new KafkaError(
      'KAFKA_STORAGE_ERROR',
      `No \`meta.properties\` with a directory.id found in ${this.path} (have you run \`kafka-storage.sh\` to format the directory?)`,
    );
  }

  #readCleanShutdown(): CleanShutdown | undefined {
    const { fileSystem, logger } = this.#environment;
    const path = `${this.path}/${CLEAN_SHUTDOWN}`;
    if (!fileSystem.exists(path)) return undefined;
    const [, epoch, unverified] = CLEAN_SHUTDOWN_TEXT.exec(fileSystem.readFile(path).toString()) ?? [];
    if (epoch !== undefined) return { brokerEpoch: Number(epoch), hasUnverifiedLogs: unverified !== undefined };
    logger.warn(`${path} is damaged: the last shutdown is treated as unclean`);
    return undefined;
  }

  /**
   * The high watermark of a log that was just opened. A power failure can keep the checkpoint and tear records below it. The high
   * watermark then ends before them, so that a follower fetches them again before it joins the ISR.
   */
  initialHighWatermark({ topicPartition, corruptions }: PartitionLog): number {
    const highWatermark = this.initialOffsets.highWatermarks.get(topicPartition) ?? 0;
    if (this.hadCleanShutdown) return highWatermark;
    const recoveryPoint = this.initialOffsets.recoveryPoints.get(topicPartition) ?? 0;
    const tornRange = corruptions.find(({ nextOffset }) => nextOffset > recoveryPoint);
    return Math.min(highWatermark, tornRange?.firstOffset ?? highWatermark);
  }

  /** True when the recovery points are damaged, or missing although the checkpoint that is written after them exists. */
  hasLostRecoveryPoints(): boolean {
    const { fileSystem } = this.#environment;
    if (!fileSystem.exists(this.#recoveryPoints.file.path)) return fileSystem.exists(this.#logStartOffsets.file.path);
    return this.#isTorn(this.#recoveryPoints);
  }

  #isTorn({ file: { path } }: OffsetCheckpoint): boolean {
    const { fileSystem } = this.#environment;
    if (!fileSystem.exists(path)) return false;
    const text = fileSystem.readFile(path).toString();
    return text === '' || parseCheckpointRows(text, 3) === undefined;
  }

  /** True when a checkpoint had an offset above 0 for the log `name` at the start. */
  hadRecords(name: string): boolean {
    return Object.values(this.initialOffsets).some((offsets: CheckpointEntries) => offsets.has(name));
  }

  /** A kill can come between the deletion of a log and the next checkpoint, which then has the offsets of the deleted log. */
  #mayHaveOffsetsOfDeletedLog(name: string): boolean {
    return !this.hadCleanShutdown && this.deletedLogs.has(name);
  }

  /** The checkpointed log start offset of the log `name`. An empty log must not take it from a deleted one. */
  initialLogStartOffset(name: string): number {
    const offset = this.initialOffsets.logStartOffsets.get(name) ?? 0;
    if (offset === 0 || !this.#mayHaveOffsetsOfDeletedLog(name)) return offset;
    const { fileSystem } = this.#environment;
    const path = `${this.path}/${name}`;
    const hasRecords = (file: string): boolean =>
      /\.log(\.swap)?$/.test(file) && fileSystem.fileSizeBytes(`${path}/${file}`) > 0;
    return fileSystem.exists(path) && fileSystem.list(path).some(hasRecords) ? offset : 0;
  }

  /** The end offset of the log `name` according to the checkpoints. `log` is undefined if it is missing on disk. */
  checkpointedEndOffset(name: string, log: PartitionLog | undefined): number {
    if (name === `${METADATA_TOPIC}-0`) return 0;
    const isEmpty = (log?.sizeBytes ?? 0) === 0;
    if (isEmpty && this.#mayHaveOffsetsOfDeletedLog(name)) return 0;
    // A kill can come after a truncation, which may go below the recovery point, but not below the high watermark.
    // Without the high watermarks, a loss must be assumed, because a leader that lacks records makes its followers drop them.
    const recoveryPoint =
      isEmpty || this.#hasLostHighWatermarks ? (this.initialOffsets.recoveryPoints.get(name) ?? 0) : 0;
    return Math.max(recoveryPoint, this.initialOffsets.highWatermarks.get(name) ?? 0);
  }

  /** The logs in this directory by `topic-partition`. */
  get logs(): ReadonlyMap<string, PartitionLog> {
    return this.#logs;
  }

  add(log: PartitionLog): void {
    if (this.#blocks.has(log)) return;
    if (this.#newestBlock.size >= LOGS_PER_BLOCK) this.#newestBlock = new Set();
    this.#logs.set(log.topicPartition, log);
    this.#blocks.set(log, this.#newestBlock.add(log));
    for (const checkpoint of this.#checkpoints) checkpoint.markDirty(this.#newestBlock, log.logEndOffset > 0);
  }

  remove(log: PartitionLog): void {
    this.markDirty(log);
    this.#blocks.get(log)?.delete(log);
    this.#blocks.delete(log);
    this.#logs.delete(log.topicPartition);
  }

  /** Must be called when an offset of a log may have changed. Checkpoints do not look at other logs. */
  markDirty(log: PartitionLog): void {
    const block = this.#blocks.get(log);
    if (block !== undefined) for (const checkpoint of this.#checkpoints) checkpoint.markDirty(block);
  }

  /** Writes the recovery-point and log-start checkpoints. */
  checkpointOffsets(): void {
    this.checkpointRecoveryPoints();
    this.#logStartOffsets.write(advancedLogStartOf);
  }

  /** Removes the log start offsets that loading has rejected. The next start may lack the leader epochs that contradict them. */
  correctLogStartOffsets(): void {
    const { logStartOffsets } = this.initialOffsets;
    if ([...logStartOffsets].some(([name, offset]) => (this.#logs.get(name)?.logStartOffset ?? offset) < offset))
      this.#logStartOffsets.write(advancedLogStartOf);
  }

  /** Like checkpointOffsets, without blocking the event loop. */
  checkpointOffsetsInBackground(): void {
    const steps: SyncStep[] = [
      (done) => this.checkpointRecoveryPoints(done),
      (done) => this.#logStartOffsets.writeInBackground(advancedLogStartOf, done),
    ];
    runSyncSteps(steps, () => this.isClosed, this.#logCheckpointError);
  }

  checkpointCleanerOffsetsInBackground(): void {
    if (!this.hasFailed) this.#cleanerOffsets.writeInBackground(cleanerCheckpointOf, this.#logCheckpointError);
  }

  readonly #logCheckpointError: SyncCallback = (error) => {
    if (error !== undefined && !isDiskFailure(error))
      this.#environment.logger.error(`Error during checkpoint of ${this.path}`, error);
  };

  /**
   * Always syncs the file. If a power failure emptied it, gaps that compaction left would look like lost records. With `done`
   * it does not block the event loop.
   */
  checkpointRecoveryPoints(done?: SyncCallback): void {
    const metadata = this.metadataRecoveryPoint();
    const lastLine = metadata > 0 ? `${METADATA_TOPIC} 0 ${metadata}\n` : '';
    if (done === undefined) this.#recoveryPoints.write(recoveryPointOf, lastLine);
    else this.#recoveryPoints.writeInBackground(recoveryPointOf, done, lastLine);
  }

  checkpointHighWatermarks(): void {
    this.#highWatermarks.write(highWatermarkOf);
  }

  /** Tests the disk with a write; throws when it fails. */
  probeWrite(): void {
    this.#highWatermarks.invalidate();
    this.#highWatermarks.write(highWatermarkOf, '', true);
  }

  checkpointAll(): void {
    this.checkpointOffsets();
    this.checkpointHighWatermarks();
    this.#cleanerOffsets.write(cleanerCheckpointOf);
  }

  /**
   * Writes the checkpoints and the clean shutdown file, then unlocks the directory. All logs must already be closed
   * cleanly.
   */
  closeCleanly({ brokerEpoch, hasUnverifiedLogs }: CleanShutdown): void {
    // Kafka leaves these files with a line for every log, even if all offsets are 0.
    for (const checkpoint of this.#checkpoints) checkpoint.invalidate();
    this.checkpointHighWatermarks();
    this.checkpointOffsets();
    this.#cleanerOffsets.file.flush();
    const content = JSON.stringify({ version: 0, brokerEpoch, ...(hasUnverifiedLogs && { hasUnverifiedLogs }) });
    this.#environment.fileSystem.writeFileAtomically(`${this.path}/${CLEAN_SHUTDOWN}`, content);
    this.#unlock();
  }

  /** Unlocks the directory without writing the clean shutdown file, so the next startup recovers its logs. */
  closeUncleanly(): void {
    this.#unlock();
  }

  #unlock(): void {
    this.isClosed = true;
    for (const { file } of this.#checkpoints) file.cancel();
    attempt(() => this.#environment.fileSystem.remove(`${this.path}/${SHUTDOWN_PROGRESS_FILE}`));
    try {
      this.#lock.release();
      // The directory may be removed next, which Windows rejects while a file is open.
      this.#environment.filePool.closeAllUnder(this.path);
    } catch {
      // The lock file stays on a failed disk, but the lock itself has ended.
    }
  }
}
