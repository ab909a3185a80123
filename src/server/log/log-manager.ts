import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { METADATA_TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { rareBranch } from '../../common/base/simulation-hooks.ts';
import { systemErrorOf } from '../../common/base/system/files/disk-error.ts';
import { isPartitionDirectory } from '../../common/base/system/files/safe-removal.ts';
import { partitionName } from '../../common/base/topic-partition.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import type { LogConfig } from '../../common/configs/topic-configs.ts';
import { LogCleaner } from './cleaning/log-cleaner.ts';
import { DataDirectories } from './directories/data-directories.ts';
import type { DataDirectory } from './directories/data-directory.ts';
import { removeLater, removeStaleDirectory } from './directories/directory-removal.ts';
import { isDiskFailure } from './directories/disk-watch.ts';
import { LostLogs } from './directories/lost-logs.ts';
import { SyncQueue } from './directories/sync-queue.ts';
import { withStorageErrors } from './log-core.ts';
import type { LogManagerOptions } from './log-manager-options.ts';
import { LogMaintenance } from './maintenance/log-maintenance.ts';
import { closeDirectories, flushForShutdown } from './maintenance/shutdown-flush.ts';
import { ShutdownReporter } from './maintenance/shutdown-reporter.ts';
import { FutureLogs } from './moves/future-logs.ts';
import { PartitionLog } from './partition-log.ts';
import type { LogEnvironment } from './partition-log-types.ts';
import { CorruptionRegistry } from './recovery/corruption-registry.ts';
import { isDeleteDirectory, topicPartitionOfDirectory } from './segments/log-files.ts';

/**
 * Manages a broker's partition logs across its data directories: loading, creation, deletion, checkpoints, retention
 * and clean shutdown. The raft layer manages `__cluster_metadata-0` itself.
 */
export class LogManager {
  readonly #options: LogManagerOptions;
  readonly #directories: DataDirectories;
  readonly #logs = new Map<string, { readonly log: PartitionLog; readonly dataDir: DataDirectory }>();
  readonly #logsByTopic = new Map<string, Set<PartitionLog>>();
  readonly #maintenance: LogMaintenance;
  readonly #syncQueue: SyncQueue;
  readonly #environment: LogEnvironment;
  readonly #pendingCheckpoints = new Set<DataDirectory>();
  #isClosed = false;
  #shutdownReporter: ShutdownReporter | undefined;
  /** Compacts logs in the background after {@link LogManager.start}. */
  readonly cleaner: LogCleaner;
  readonly futureLogs: FutureLogs;
  readonly lostLogs: LostLogs;
  /** Records the corrupt or missing offset ranges found in the logs. */
  readonly corruptionRegistry: CorruptionRegistry;

  /** Locks the data directories and opens every partition directory. Throws KAFKA_STORAGE_ERROR when one is in use. */
  static open(options: LogManagerOptions): LogManager {
    const manager = new LogManager(options);
    const directories = manager.#directories;
    try {
      for (const path of options.directories) directories.open(path);
      if (directories.metadataLogDir !== undefined) manager.corruptionRegistry.load(directories.metadataLogDir.path);
      for (const directory of [...directories.online]) manager.#loadLogsOrTakeOffline(directory);
      if (directories.hasOffline && directories.liveLogDirs.length === 0)
        throw new KafkaError('KAFKA_STORAGE_ERROR', 'all directories in log.dirs have failed');
      manager.lostLogs.detect(directories.online, (name) => manager.#logs.get(name)?.log);
      manager.#persistDataLoss();
      // The next recovery must not take the records that reuse lost offsets for synced.
      for (const [name, { log, dataDir }] of manager.#logs)
        if (log.recoveryPoint < (dataDir.initialOffsets.recoveryPoints.get(name) ?? 0))
          manager.#scheduleCheckpoint(dataDir);
      return manager;
    } catch (error) {
      manager.corruptionRegistry.close();
      for (const directory of directories.online) directory.closeUncleanly();
      throw error;
    }
  }

  private constructor(options: LogManagerOptions) {
    this.#options = options;
    this.#directories = new DataDirectories(options, (...failure) => this.#handleLogDirFailure(...failure));
    this.#environment = this.#directories.environment;
    const { clock, logger } = this.#environment;
    this.corruptionRegistry = new CorruptionRegistry(this.#environment);
    this.lostLogs = new LostLogs(this.#environment, options.directories[0] ?? '');
    this.#syncQueue = new SyncQueue(clock, logger, () =>
      this.#forEachDirectory((dir) => dir.checkpointOffsetsInBackground()),
    );
    this.#maintenance = new LogMaintenance(options, {
      runLoggingErrors: (action, run) => this.#runLoggingErrors(action, run),
      forEachDirectory: (run) => this.#forEachDirectory(run),
    });
    this.cleaner = new LogCleaner({
      environment: this.#environment,
      // Compaction would replace segments that a move has copied.
      isPaused: (log) => this.futureLogs.get(log) !== undefined || options.isAssigned?.(log) === false,
      bytesPerSecond: options.cleanerBytesPerSecond,
      onCheckpoint: (log, isInBackground) => {
        this.#onLogChanged(log);
        const dataDir = this.#logs.get(log.topicPartition)?.dataDir;
        if (isInBackground) dataDir?.checkpointCleanerOffsetsInBackground();
        else this.#scheduleCheckpoint(dataDir);
      },
      syncRecoveryPoint: (log, done) => this.#logs.get(log.topicPartition)?.dataDir.checkpointRecoveryPoints(done),
      ...(options.cleanerBackoffMs === undefined ? {} : { backoffMs: options.cleanerBackoffMs }),
      ...(options.cleanerDedupeBufferBytes === undefined
        ? {}
        : { dedupeBufferBytes: options.cleanerDedupeBufferBytes }),
    });
    this.futureLogs = new FutureLogs({
      directories: this.#directories,
      cleaner: this.cleaner,
      onMoved: (dataDir, log) => {
        this.#scheduleCheckpoint(this.#logs.get(log.topicPartition)?.dataDir);
        this.#register(dataDir, log);
      },
    });
  }

  #loadLogsOrTakeOffline(directory: DataDirectory): void {
    try {
      this.#loadLogs(directory);
    } catch (error) {
      if (directory === this.#directories.metadataLogDir || systemErrorOf(error) === undefined) throw error;
      this.#takeOffline(directory, error);
    }
  }

  #handleLogDirFailure(directory: DataDirectory, error: Error): void {
    if (this.#isClosed) return;
    const { path, directoryId } = directory;
    const isMetadataLogDir = directory === this.#directories.metadataLogDir;
    this.#options.onDirectoryFailed?.({
      path,
      directoryId,
      isFirst: isMetadataLogDir,
      error,
      logs: [...directory.logs.values()],
    });
    if (!isMetadataLogDir) this.#takeOffline(directory, error);
  }

  #takeOffline(directory: DataDirectory, error: unknown): void {
    rareBranch('a data directory goes offline');
    this.#directories.takeOffline(directory, error);
    for (const log of [...directory.logs.values()]) {
      this.cleaner.abortCleaning(log);
      this.#unregister(log);
      this.#runLoggingErrors(`closing ${log.topicPartition}`, () => log.close(false));
    }
    directory.closeUncleanly();
  }

  #loadLogs(directory: DataDirectory): void {
    const environment = this.#environment;
    const { fileSystem, logger } = environment;
    const configs = new Map<string, LogConfig>();
    const names = fileSystem.list(directory.path);
    for (const name of names.filter(isDeleteDirectory)) {
      directory.deletedLogs.add(name.slice(0, name.lastIndexOf('.')));
      removeLater(environment, `${directory.path}/${name}`, this.#options.configOf('').fileDeleteDelayMs);
    }
    for (const name of names.filter((each) => !isDeleteDirectory(each))) {
      const recoveredName = this.futureLogs.recover(directory, name);
      const path = `${directory.path}/${recoveredName ?? name}`;
      const found = topicPartitionOfDirectory(recoveredName ?? name);
      if (found === undefined || found.topic === METADATA_TOPIC || !isPartitionDirectory(fileSystem, path)) continue;
      const { topic, partition } = found;
      const config = configs.get(topic) ?? this.#options.configOf(topic);
      configs.set(topic, config);
      const isClean = directory.hadCleanShutdown && recoveredName === undefined;
      const log = this.#openLog(directory, topic, partition, undefined, isClean, config);
      // A creation that has failed on a full disk leaves an empty directory, and may then succeed in another data directory.
      const hasIt = (other: DataDirectory): boolean =>
        other !== directory && fileSystem.exists(`${other.path}/${name}`);
      if (log.logEndOffset === 0 && this.#directories.online.some(hasIt)) {
        log.closeAndRenameDirectory('stray', this.#directories.renames);
        continue;
      }
      if (log.isTopicIdLostBeforeSync) {
        if (!directory.hasLostRecoveryPoints()) {
          this.#setAsideUnidentified(log);
          continue;
        }
        // It may have been flushed, so the operator decides. The next checkpoint must not show it as unflushed.
        log.flush();
      }
      log.updateHighWatermark(directory.initialHighWatermark(log));
      const other = this.#logs.get(log.topicPartition);
      if (other !== undefined) {
        throw new KafkaError(
          'KAFKA_STORAGE_ERROR',
          `Duplicate log directories for ${log.topicPartition} are found in both ${other.log.directory} and ${log.directory}`,
        );
      }
      this.#register(directory, log);
    }
    this.#runLoggingErrors(`checkpoint of ${directory.path}`, () => directory.correctLogStartOffsets());
    logger.info(`Loaded ${directory.logs.size} logs from ${directory.path}`);
    if (!directory.hadCleanShutdown) this.#syncQueue.addRecovered(directory.logs.values());
  }

  // Its records may be those of a deleted topic with the same name. The partition then counts as missing.
  #setAsideUnidentified(log: PartitionLog): void {
    rareBranch('a power failure takes the topic id of a new log');
    const path = log.closeAndRenameDirectory('stray', this.#directories.renames);
    this.corruptionRegistry.remove(log);
    this.#environment.logger.warn(
      `${log.topicPartition} has unflushed records but no topic id after an unclean shutdown; its directory was renamed to ${path}`,
    );
  }

  #openLog(
    directory: DataDirectory,
    topic: string,
    partition: number,
    topicId: Uuid | undefined,
    hadCleanShutdown: boolean,
    config = this.#options.configOf(topic),
  ): PartitionLog {
    const name = partitionName(topic, partition);
    const { maxEagerLogs = Number.POSITIVE_INFINITY } = this.#options;
    const scheduleCheckpoint = (): void => this.#scheduleCheckpoint(this.#logs.get(name)?.dataDir ?? directory);
    return PartitionLog.open({
      directory: `${directory.path}/${name}`,
      topic,
      partition,
      topicId,
      config,
      hadCleanShutdown,
      defersDirectory: directory.logs.size >= maxEagerLogs && !directory.hadRecords(name),
      recoveryPoint: directory.initialOffsets.recoveryPoints.get(name) ?? 0,
      logStartOffset: directory.initialLogStartOffset(name),
      highWatermark: directory.initialOffsets.highWatermarks.get(name) ?? 0,
      cleanedOffset: directory.initialOffsets.cleanerOffsets.get(name),
      onRecoveryPointLowered: scheduleCheckpoint,
      onRecordsDeleted: scheduleCheckpoint,
      syncRecoveryPoint: () => this.#logs.get(name)?.dataDir.checkpointRecoveryPoints(),
      onCleanerCheckpointLowered: () => this.#checkpointCleaner(name),
      environment: this.#environment,
      corruptionRegistry: this.corruptionRegistry,
      producerIdExpirationMs: this.#options.producerIdExpirationMs,
      verifyTransactions: this.#options.verifyTransactions,
    });
  }

  // This broker's cleaner survives a checkpoint that is too high, but Apache Kafka's would bring deleted keys back.
  #checkpointCleaner(name: string): void {
    const { log, dataDir } = this.#logs.get(name) ?? {};
    if (log !== undefined) this.#onLogChanged(log);
    this.#runLoggingErrors(`checkpoint of ${name}`, () => dataDir?.checkpointAll());
  }

  #register(dataDir: DataDirectory, log: PartitionLog): void {
    dataDir.add(log);
    this.#logs.set(log.topicPartition, { log, dataDir });
    getOrInsert(this.#logsByTopic, log.topic, () => new Set()).add(log);
    log.onChanged = () => this.#onLogChanged(log);
    log.rearmChangeListener();
    // A log that has never had a record needs no maintenance.
    if (log.logEndOffset > 0) this.#onLogChanged(log);
  }

  #onLogChanged(log: PartitionLog): void {
    this.#logs.get(log.topicPartition)?.dataDir.markDirty(log);
    this.#maintenance.onLogChanged(log);
    this.cleaner.onLogChanged(log);
    if (!this.#environment.fileSystem.isEphemeral) this.#syncQueue.addTopicId(log);
  }

  // Recovery trusts everything below the recovery point, and a new log must not find the offsets of a deleted one with the
  // same name. One checkpoint serves many changes, because a change of leaders truncates many logs.
  #scheduleCheckpoint(dataDir: DataDirectory | undefined): void {
    if (dataDir === undefined || this.#pendingCheckpoints.has(dataDir)) return;
    this.#pendingCheckpoints.add(dataDir);
    this.#environment.clock.schedule(0, () => {
      this.#pendingCheckpoints.delete(dataDir);
      if (this.#isClosed || dataDir.hasFailed) return;
      this.#persistDataLoss();
      this.#runLoggingErrors(`checkpoint of ${dataDir.path}`, () => dataDir.checkpointAll());
    });
  }

  /** Called when a log that has lost records may lead again, or is no longer needed. */
  clearDataLoss(name: string): void {
    if (!this.lostLogs.remove(name)) return;
    // With the old checkpoints, the next startup would detect the same loss again.
    for (const directory of this.#directories.online) this.#scheduleCheckpoint(directory);
  }

  #persistDataLoss(): void {
    this.corruptionRegistry.save();
    this.#runLoggingErrors('recording the lost logs', () => this.lostLogs.write());
  }

  #unregister(log: PartitionLog): void {
    const { topicPartition } = log;
    const dataDir = this.#logs.get(topicPartition)?.dataDir;
    this.#logs.delete(topicPartition);
    const topicLogs = this.#logsByTopic.get(log.topic);
    if (topicLogs?.delete(log) && topicLogs.size === 0) this.#logsByTopic.delete(log.topic);
    log.onChanged = undefined;
    this.#maintenance.remove(log);
    this.cleaner.remove(log);
    this.#syncQueue.remove(log);
    dataDir?.remove(log);
    this.futureLogs.unregister(log);
    for (const { initialOffsets } of this.#directories.online) {
      for (const offsets of Object.values(initialOffsets)) offsets.delete(topicPartition);
    }
    this.#scheduleCheckpoint(dataDir);
  }

  /**
   * The broker epoch of the last clean shutdown; -1 when the directories disagree, or one was shut down uncleanly or is
   * offline.
   */
  get previousBrokerEpoch(): number {
    if (this.hasOfflineDirectories) return -1;
    const epochs = new Set(this.#directories.online.map((directory) => directory.cleanShutdown?.brokerEpoch));
    const [epoch] = epochs;
    return epochs.size === 1 && epoch !== undefined ? epoch : -1;
  }

  /** True after an unclean shutdown, and after a clean one that came before the logs were verified. */
  get needsVerification(): boolean {
    const { online } = this.#directories;
    return this.previousBrokerEpoch < 0 || online.some(({ cleanShutdown }) => cleanShutdown?.hasUnverifiedLogs);
  }

  /** True when a data directory cannot be used. It may have logs that this broker does not know. */
  get hasOfflineDirectories(): boolean {
    return this.#directories.hasOffline;
  }

  /** For other files in the data directories: an I/O error on this file system takes its directory offline, as that of a log does. */
  get fileSystem(): LogEnvironment['fileSystem'] {
    return this.#environment.fileSystem;
  }

  /** The ids of the working data directories by path, from meta.properties. */
  get directoryIds(): ReadonlyMap<string, Uuid> {
    return this.#directories.ids;
  }

  /** The offset up to which the metadata log is on the disk, as far as it was recorded. */
  get metadataRecoveryPoint(): number {
    return this.#directories.metadataLogDir?.metadataRecoveryPoint() ?? 0;
  }

  /** Sets the function that returns the metadata log's recovery point. It is written together with those of the other logs. */
  trackMetadataLog(recoveryPoint: () => number): void {
    const { metadataLogDir } = this.#directories;
    if (metadataLogDir !== undefined) metadataLogDir.metadataRecoveryPoint = recoveryPoint;
  }

  /** Writes the recovery point of the metadata log now. */
  checkpointMetadataLog(): void {
    this.#directories.metadataLogDir?.checkpointRecoveryPoints();
  }

  /** The state and the limits of the data directories. */
  get dataDirectories(): Pick<DataDirectories, 'caseInsensitivePath' | 'directoryProblem' | 'isBusy' | 'renames'> {
    return this.#directories;
  }

  get(topic: string, partition: number): PartitionLog | undefined {
    return this.#logs.get(partitionName(topic, partition))?.log;
  }

  *logs(): Iterable<PartitionLog> {
    for (const { log } of this.#logs.values()) yield log;
  }

  /** The names of the topics that have logs. */
  topics(): Iterable<string> {
    return this.#logsByTopic.keys();
  }

  /** The path of the data directory that contains a log; undefined when there is no such log. */
  directoryOf(topic: string, partition: number): string | undefined {
    return this.#logs.get(partitionName(topic, partition))?.dataDir.path;
  }

  /**
   * Returns a log. A missing one is created in `directory`, or in the directory with the fewest logs. Throws
   * INCONSISTENT_TOPIC_ID when the existing log has another topic id, and KAFKA_STORAGE_ERROR when it cannot get a directory.
   */
  getOrCreate(topic: string, partition: number, topicId: Uuid, directory?: string): PartitionLog {
    this.lostLogs.logLoss(partitionName(topic, partition));
    const existing = this.get(topic, partition);
    if (existing !== undefined) {
      existing.assignTopicId(topicId);
      return existing;
    }
    if (this.#directories.renames.isPending(partitionName(topic, partition))) {
      throw new KafkaError('KAFKA_STORAGE_ERROR', `the former directory of ${topic}-${partition} is still in use`);
    }
    const dataDir = this.#chooseDataDir(topic, partition, directory);
    const isInUse = (id: Uuid): boolean => [...this.logs()].some((log) => log.topicId === id);
    withStorageErrors(`opening ${topic}-${partition}`, () =>
      removeStaleDirectory(this.#environment, dataDir.path, { topic, partition, topicId }, isInUse),
    );
    // A new log needs no recovery.
    const log = this.#openLog(dataDir, topic, partition, topicId, true);
    this.#register(dataDir, log);
    // The recovery point of a lost directory must not vouch for the new one.
    if (dataDir.hadRecords(log.topicPartition)) this.#scheduleCheckpoint(dataDir);
    return log;
  }

  /**
   * Looks for lost records between the segments of a log. Must be called when the topic's config is known.
   * @param wasCompacted tells whether a topic had `cleanup.policy=compact` earlier
   */
  detectMissingRanges(log: PartitionLog, wasCompacted: (topic: string) => boolean): void {
    const dataDir = this.#logs.get(log.topicPartition)?.dataDir;
    const cleanedOffset = log.cleanerCheckpoint;
    const isOffsetLost =
      cleanedOffset === undefined &&
      dataDir?.hasLostCleanerOffsets === true &&
      log.hasSealedSegments &&
      !log.config.cleanupPolicy.includes('compact') &&
      wasCompacted(log.topic);
    const gapEnd = log.detectMissingRanges(isOffsetLost ? log.logEndOffset : cleanedOffset);
    if (!isOffsetLost || gapEnd === 0) return;
    // The cleaner had come at least this far. The next start has a checkpoint file again, and maybe no config history.
    log.cleanerCheckpoint = gapEnd;
    this.#onLogChanged(log);
    this.#scheduleCheckpoint(dataDir);
  }

  isCordoned(path: string): boolean {
    return this.#options.isCordoned?.(path) === true;
  }

  #chooseDataDir(topic: string, partition: number, path: string | undefined): DataDirectory {
    const candidates = this.#directories.liveLogDirs.filter(
      (directory) => path === undefined || directory.path === path,
    );
    if (candidates.length === 0) throw new KafkaError('LOG_DIR_NOT_FOUND', `${path} is not one of the log directories`);
    const usable = this.#directories.eligibleFor(topic, partition, candidates);
    const uncordoned = usable.filter((directory) => !this.isCordoned(directory.path));
    return (uncordoned.length > 0 ? uncordoned : usable).reduce((least, next) =>
      next.logs.size < least.logs.size ? next : least,
    );
  }

  /** Renames a log's directory for deletion and unregisters the log; false when there is no such log. */
  delete(topic: string, partition: number): boolean {
    const log = this.get(topic, partition);
    if (log !== undefined) this.#renameAndUnregister(log, 'delete');
    this.clearDataLoss(partitionName(topic, partition));
    return log !== undefined;
  }

  /**
   * Renames a log's directory to `…-stray` and unregisters the log. Its files are kept, but never loaded. Returns the
   * new path.
   */
  markStray(log: PartitionLog): string {
    return this.#renameAndUnregister(log, 'stray');
  }

  #renameAndUnregister(log: PartitionLog, kind: 'delete' | 'stray'): string {
    this.cleaner.abortCleaning(log);
    this.#runLoggingErrors(`ending the move of ${log.topicPartition}`, () => this.futureLogs.cancel(log));
    const path = log.closeAndRenameDirectory(kind, this.#directories.renames);
    this.#unregister(log);
    this.corruptionRegistry.remove(log);
    return path;
  }

  /** Applies the current result of `configOf` to a topic's logs. */
  updateConfig(topic: string): void {
    const logs = this.#logsByTopic.get(topic);
    if (logs === undefined) return;
    const config = this.#options.configOf(topic);
    for (const log of logs) {
      if (!config.cleanupPolicy.includes('compact')) this.cleaner.abortCleaning(log);
      this.#runLoggingErrors(`configuring ${log.topicPartition}`, () => log.updateConfig(config));
    }
  }

  // ---- periodic work ----

  start(): void {
    this.#maintenance.start();
    if (this.#options.isCleanerEnabled !== false) this.cleaner.start();
  }

  #forEachDirectory(run: (directory: DataDirectory) => void): void {
    for (const directory of this.#directories.online)
      this.#runLoggingErrors(`checkpoint of ${directory.path}`, () => run(directory));
  }

  // Background work must continue after a disk error, because the next attempt may succeed.
  #runLoggingErrors(action: string, run: () => void): void {
    try {
      run();
    } catch (error) {
      if (!isDiskFailure(error)) this.#environment.logger.error(`Error during ${action}`, error);
    }
  }

  /** The checkpoint files from startup that cover all acknowledged records of a log, as of the time when each was written. */
  acknowledgedOffsetsAtStartup({ topic, topicPartition }: PartitionLog): ReadonlyMap<string, number>[] {
    const offsets = this.#logs.get(topicPartition)?.dataDir.initialOffsets;
    if (offsets === undefined) return [];
    return [
      offsets.highWatermarks,
      ...(this.#options.configOf(topic).flushMessages === 1 ? [offsets.recoveryPoints] : []),
    ];
  }

  /** Writes all checkpoints now. An error is logged, and the periodic work tries again. */
  checkpoint(): void {
    this.#forEachDirectory((directory) => {
      directory.checkpointOffsets();
      directory.checkpointHighWatermarks();
    });
  }

  // ---- closing ----

  #stopTimers(): void {
    // The next start removes the files of an unfinished compaction.
    this.#runLoggingErrors('stopping the cleaner', () => this.cleaner.stop());
    this.#isClosed = true;
    this.#syncQueue.stop();
    this.#directories.renames.stop();
    this.#maintenance.stop();
  }

  /** Flushes the logs concurrently, so that {@link close} need not flush them one by one. */
  async prepareClose(): Promise<void> {
    this.#stopTimers();
    const { fileSystem, filePool, logger } = this.#environment;
    const reporter = new ShutdownReporter(this.#options.environment, this.#directories);
    this.#shutdownReporter = reporter;
    filePool.onSynced = () => reporter.onStep();
    if (fileSystem.isEphemeral !== true)
      await Promise.all(this.#directories.online.map((directory) => flushForShutdown(directory, logger, reporter)));
  }

  /** Clean shutdown: closes all logs, writes checkpoints and `.kafka_cleanshutdown`, and releases the locks. */
  close(brokerEpoch: number, hasUnverifiedLogs = false): void {
    this.#stopTimers();
    this.#persistDataLoss();
    this.corruptionRegistry.close();
    closeDirectories(this.#directories, { brokerEpoch, hasUnverifiedLogs }, this.#shutdownReporter);
    this.#logs.clear();
  }

  /** Closes everything without writing, as if the process was killed. This is for simulated crashes. */
  abandon(): void {
    this.corruptionRegistry.close();
    this.#stopTimers();
    for (const directory of this.#directories.online) {
      for (const log of directory.logs.values())
        this.#runLoggingErrors(`closing ${log.topicPartition}`, () => log.close(false));
      directory.closeUncleanly();
    }
    this.#logs.clear();
  }
}
