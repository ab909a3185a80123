import type { Timer } from '../../../common/base/clock.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { tunable } from '../../../common/base/simulation-hooks.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import { UNASSIGNED_DIRECTORY, type Uuid } from '../../../common/base/uuid.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { FailedDirectory } from '../../log/log-manager-options.ts';
import type { AppendOptions, AppendResult } from '../../log/partition-log-types.ts';
import { topicPartitionOfDirectory } from '../../log/segments/log-files.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import type { TopicImage } from '../../metadata/metadata-image.ts';
import type { PartitionRegistration } from '../../metadata/partition-registration.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { PeerChannel } from '../listeners/connection-info.ts';
import { DeletedPartitions } from './deleted-partitions.ts';
import { DiskErrorLog } from './disk-errors.ts';
import { FullDiskHandler } from './full-disk.ts';
import { Partition, type PartitionEnvironment, type ReplicaListener } from './partition.ts';
import { Purgatory } from './purgatory.ts';
import { ExpectedFollowers } from './replication/expected-followers.ts';
import type { Replication } from './replication/replication.ts';

/**
 * The number of logs to create per event loop iteration. Each one is a directory with two files and takes about a
 * millisecond.
 */
const maxLogsPerTick = (): number => tunable('maxLogsPerTick', 16);
/** When more logs than this are queued for creation, a smaller topic such as `__consumer_offsets` goes to the front. */
const LARGE_BACKLOG = 256;
/** The delay before a failed log creation is tried again. */
const STORAGE_BACKOFF_MS = 5000;
/** The delay when the directory of a deleted log with the same name has not been renamed yet. */
const RENAME_BACKOFF_MS = 10;

export interface ReplicaManagerOptions extends PickNodeContext<'nodeId' | 'clock' | 'logger' | 'fileSystem' | 'image'> {
  readonly logManager: LogManager;
  readonly replication: Replication;
  readonly diagnostics: ReplicaListener;
  readonly replicaLagTimeMaxMs: number;
  brokerEpoch(): number;
  minInsyncReplicas(topic: string): number;
  /** True when the topic had `cleanup.policy=compact` earlier. */
  wasCompacted(topic: string): boolean;
  fence(isFenced: boolean): void;
}

/**
 * Manages the partitions that have a replica on this broker. Applies the committed metadata to them, and holds the
 * requests that wait for a change of a partition.
 *
 * Logs are created and deleted in batches: a thousand at once would delay the quorum's heartbeats until another
 * controller is elected. Until its log exists, a partition returns NOT_LEADER_OR_FOLLOWER, as in Kafka.
 */
export class ReplicaManager {
  readonly purgatory: Purgatory;
  readonly expectedFollowers: ExpectedFollowers;
  readonly replication: Replication;
  readonly #options: ReplicaManagerOptions;
  readonly #environment: PartitionEnvironment;
  readonly #partitions = new Map<string, (Partition | undefined)[]>();
  readonly #highWatermarkListeners = new Map<Partition, Set<(partition: Partition) => void>>();
  /** The partitions whose logs still have to be created. */
  readonly #missingLogs: { readonly topicId: Uuid; readonly index: number }[] = [];
  /** The partitions, by topic id and number, whose data dir failed while they were on this broker. */
  readonly #offline = new Set<string>();
  readonly diskErrors: DiskErrorLog;
  readonly #fullDisk: FullDiskHandler;
  readonly #deleted: DeletedPartitions;
  readonly #leadershipListeners: ((partition: Partition, isLeader: boolean) => void)[] = [];
  #creationTimer: Timer | undefined;
  #isShutDown = false;
  #isStarting = true;
  #fetchValidationEpoch = 0;
  #replicaCount = 0;

  constructor(options: ReplicaManagerOptions) {
    const { nodeId, clock, logger } = options;
    this.#options = options;
    this.#deleted = new DeletedPartitions(clock, (partition) => this.#stopReplica(partition, true));
    this.#fullDisk = new FullDiskHandler({
      clock,
      logger,
      fileSystem: options.fileSystem,
      fence: options.fence,
      directories: () => options.logManager.directoryIds.keys(),
      canOthersTakeOver: () => this.#canOthersTakeOver(),
    });
    this.diskErrors = new DiskErrorLog(clock, logger, (error) => this.#fullDisk.onWriteError(error));
    this.purgatory = new Purgatory(clock, logger);
    this.expectedFollowers = new ExpectedFollowers(clock, this.purgatory);
    this.replication = options.replication;
    this.replication.onWriteError = (error) => this.#fullDisk.onWriteError(error);
    this.replication.lostReplicas.onMayLeadChanged = ({ topicId, partition }) =>
      this.#applyCurrentMetadata(topicId, partition);
    this.#environment = {
      nodeId,
      clock,
      logger,
      diagnostics: options.diagnostics,
      replicaLagTimeMaxMs: options.replicaLagTimeMaxMs,
      minInsyncReplicas: options.minInsyncReplicas,
      brokerEpoch: () => options.brokerEpoch(),
      broker: (id) => options.image.brokers.get(id),
      alterIsr: ({ topicId, partition }, update, done) =>
        options.replication.alterPartitions.submit(topicId, partition, update, done),
      onPartitionChanged: (partition) => this.#onPartitionChanged(partition),
      hasLostRecords: ({ log }) => options.logManager.lostLogs.endOffsetOf(log.topicPartition) !== undefined,
      wasCompacted: options.wasCompacted,
      onEarlyAck: options.replication.dataLoss.listener.onEarlyAck,
    };
  }

  /** Increases whenever the ACLs or the brokers change, so that fetch sessions validate their partitions again. */
  get fetchValidationEpoch(): number {
    return this.#fetchValidationEpoch;
  }

  get replicaCount(): number {
    return this.#replicaCount;
  }

  #onPartitionChanged(partition: Partition): void {
    this.#options.diagnostics.onOffsetsChanged(partition);
    this.purgatory.checkAndComplete(partition);
    this.replication.partitionChanged(partition);
    const listeners = this.#highWatermarkListeners.get(partition);
    if (listeners !== undefined) for (const listener of [...listeners]) listener(partition);
  }

  /** Calls `listener` when the partition's offsets or leadership change. The returned function removes the listener. */
  watch(partition: Partition, listener: (partition: Partition) => void): () => void {
    const listeners = this.#highWatermarkListeners.get(partition) ?? new Set();
    this.#highWatermarkListeners.set(partition, listeners);
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0) this.#highWatermarkListeners.delete(partition);
    };
  }

  /** Calls `listener` when this broker becomes or is no longer the leader of a partition. */
  onLeadershipChange(listener: (partition: Partition, isLeader: boolean) => void): void {
    this.#leadershipListeners.push(listener);
  }

  #leadershipChanged(partition: Partition, isLeader: boolean): void {
    for (const listener of this.#leadershipListeners) listener(partition, isLeader);
  }

  /** The partition, if this broker has a replica of it. */
  get(topic: string, partition: number): Partition | undefined {
    return this.#partitions.get(topic)?.[partition];
  }

  /** The replicas of a topic on this broker, by ascending partition. */
  replicasOf(topic: string): Partition[] {
    return this.#partitions.get(topic)?.filter((partition) => partition !== undefined) ?? [];
  }

  /**
   * The partition. Throws UNKNOWN_TOPIC_OR_PARTITION when it does not exist in the cluster, NOT_LEADER_OR_FOLLOWER when
   * this broker has no replica of it, and KAFKA_STORAGE_ERROR when its data dir has failed.
   */
  getOrThrow(topic: string, partition: number): Partition {
    const found = this.get(topic, partition);
    if (found !== undefined) return found;
    const known = this.#options.image.topic(topic);
    const registration = known?.partitions[partition];
    if (known === undefined || registration === undefined) {
      throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no partition ${topic}-${partition}`);
    }
    if (this.#isOffline(known, partition, registration)) {
      throw new KafkaError('KAFKA_STORAGE_ERROR', `the data directory that holds ${topic}-${partition} has failed`);
    }
    throw new KafkaError(
      'NOT_LEADER_OR_FOLLOWER',
      `broker ${this.#options.nodeId} has no replica of ${topic}-${partition}`,
    );
  }

  *partitions(): IterableIterator<Partition> {
    for (const topicPartitions of this.#partitions.values()) {
      for (const partition of topicPartitions) if (partition !== undefined) yield partition;
    }
  }

  #canOthersTakeOver(): boolean {
    const { nodeId, image } = this.#options;
    for (const { isr } of this.partitions()) {
      if (isr.includes(nodeId) && isr.some((id) => id !== nodeId && image.brokers.get(id)?.fenced === false))
        return true;
    }
    return false;
  }

  exists(topic: string, partition: number): boolean {
    return this.#options.image.topic(topic)?.partitions[partition] !== undefined;
  }

  /**
   * Applies committed metadata: deletes and creates logs, and changes leaderships. The creation of many logs continues
   * in later event loop iterations, so that heartbeats and the quorum's fetches are not delayed. Each iteration uses
   * the metadata that is current at that time.
   */
  applyChanges(changes: MetadataDelta): void {
    if (changes.brokers.size > 0 || changes.parts.has('acls')) this.#fetchValidationEpoch++;
    this.#options.diagnostics.onMetadataChanged(changes);
    for (const topic of changes.deletedTopics.values()) this.#deleteTopic(topic.name);
    if (changes.deletedTopics.size > 0) this.#deleted.removeBatch();
    const waitingCount = this.#missingLogs.length;
    let createdCount = 0;
    for (const [topicId, partitions] of changes.partitions) {
      for (const index of partitions.keys()) {
        if (createdCount >= maxLogsPerTick() && this.#isLogMissing(topicId, index))
          this.#missingLogs.push({ topicId, index });
        else if (this.#applyCurrentMetadata(topicId, index)) createdCount++;
      }
    }
    if (waitingCount > LARGE_BACKLOG && this.#missingLogs.length - waitingCount <= LARGE_BACKLOG)
      this.#missingLogs.unshift(...this.#missingLogs.splice(waitingCount));
    if (this.#missingLogs.length > 0) this.#scheduleLogCreation();
    this.replication.fetchers.closeIdle();
    if (changes.configs.size > 0) this.replication.configsChanged();
  }

  #isLogMissing(topicId: Uuid, index: number): boolean {
    const topic = this.#options.image.topicById(topicId);
    if (topic === undefined || this.get(topic.name, index) !== undefined) return false;
    const registration = topic.partitions[index];
    if (registration?.replicas.includes(this.#options.nodeId) !== true) return false;
    return !this.#isOffline(topic, index, registration);
  }

  /**
   * True when a partition's log is or may be in a failed data dir. A new log would replace one that has records with an
   * empty one (Kafka's Partition.createLogInAssignedDirectoryId).
   */
  #isOffline({ id, name }: TopicImage, index: number, { replicas, directories }: PartitionRegistration): boolean {
    const { nodeId, logManager } = this.#options;
    if (!logManager.hasOfflineDirectories || !replicas.includes(nodeId)) return false;
    if (this.#offline.has(`${id}-${index}`)) return true;
    const assigned = directories[replicas.indexOf(nodeId)] ?? UNASSIGNED_DIRECTORY;
    if (assigned === UNASSIGNED_DIRECTORY || logManager.get(name, index) !== undefined) return false;
    if (logManager.futureLogs.interruptedTarget(partitionName(name, index)) !== undefined) return true;
    return ![...logManager.directoryIds.values()].includes(assigned);
  }

  /** Removes the partitions of a data dir whose disk has failed. */
  directoryFailed({ path, directoryId, logs }: FailedDirectory): void {
    const { directoryMoves } = this.replication;
    directoryMoves.directoryFailed(path);
    for (const { topic, partition: index } of logs) {
      const partition = this.get(topic, index);
      if (partition === undefined) continue;
      this.#partitions.get(topic)?.splice(index, 1, undefined);
      this.#offline.add(`${partition.topicId}-${index}`);
      const wasMoving = directoryMoves.targetOf(partition) !== undefined;
      this.#stopReplica(partition, false);
      // The controller may not know yet that the partition was in this directory.
      const { directories, replicas } = partition.registration;
      if (!wasMoving && directories[replicas.indexOf(this.#options.nodeId)] === directoryId) continue;
      this.replication.directories.assign(partition.topicId, index, directoryId);
    }
  }

  // Applies the current metadata to a partition. True when its log had to be created.
  #applyCurrentMetadata(topicId: Uuid, index: number): boolean {
    const topic = this.#options.image.topicById(topicId);
    const registration = topic?.partitions[index];
    if (topic === undefined || registration === undefined) return false;
    const isMissing = this.#isLogMissing(topicId, index);
    this.#applyPartition(topic, index, registration);
    return isMissing;
  }

  // Tries again later, because a full disk may get free space. The timer does not keep the process alive.
  #retryLater(topicId: Uuid, index: number, delayMs: number): void {
    const retry = (): void => {
      if (this.#isShutDown || !this.#isLogMissing(topicId, index)) return;
      this.#missingLogs.push({ topicId, index });
      this.#scheduleLogCreation();
    };
    this.#options.clock.schedule(delayMs, retry, true);
  }

  #scheduleLogCreation(): void {
    this.#creationTimer ??= this.#options.clock.schedule(0, () => {
      this.#creationTimer = undefined;
      for (const { topicId, index } of this.#missingLogs.splice(0, maxLogsPerTick())) {
        if (this.#isLogMissing(topicId, index)) this.#applyCurrentMetadata(topicId, index);
      }
      if (this.#missingLogs.length > 0) this.#scheduleLogCreation();
      this.replication.fetchers.closeIdle();
      this.purgatory.checkAndComplete(this.#missingLogs);
    });
  }

  /** Calls `done`, now or later, when no log of a topic waits to be created, or after `timeoutMs`. */
  awaitLogs(topic: string, timeoutMs: number, channel: PeerChannel, done: () => void): void {
    const id = this.#options.image.topic(topic)?.id;
    const isReady = (): boolean => !this.#missingLogs.some(({ topicId }) => topicId === id);
    this.purgatory.tryCompleteElseWatch({ isReady, complete: done }, [this.#missingLogs], timeoutMs, channel);
  }

  /** Starts all partitions of this broker that are in the metadata. */
  startAll(): void {
    for (const topic of this.#options.image.topics()) {
      for (const [index, registration] of topic.partitions.entries()) {
        this.#applyPartition(topic, index, registration);
      }
    }
    this.#isStarting = false;
    const { image, logManager, nodeId } = this.#options;
    for (const name of logManager.lostLogs.names) {
      const { topic = '', partition = -1 } = topicPartitionOfDirectory(name) ?? {};
      if (image.topic(topic)?.partitions[partition]?.replicas.includes(nodeId) !== true) logManager.clearDataLoss(name);
    }
    this.replication.scheduleIsrShrink(this.#options.replicaLagTimeMaxMs / 2);
  }

  #deleteTopic(topic: string): void {
    const partitions = this.#partitions.get(topic);
    if (partitions === undefined) return;
    this.#partitions.delete(topic);
    for (const partition of partitions) if (partition !== undefined) this.#deleted.add(partition);
  }

  #applyPartition(topicImage: TopicImage, index: number, registration: PartitionRegistration): void {
    const { nodeId, logger } = this.#options;
    const { name: topic, id: topicId } = topicImage;
    let partition = this.get(topic, index);
    if (!registration.replicas.includes(nodeId)) {
      this.#offline.delete(`${topicId}-${index}`);
      if (partition === undefined) return;
      this.#partitions.get(topic)?.splice(index, 1, undefined);
      this.#stopReplica(partition, true);
      return;
    }
    if (partition === undefined) {
      if (this.#isOffline(topicImage, index, registration)) return;
      try {
        partition = this.#create(topic, topicId, index, registration);
      } catch (error) {
        const isRenamePending = this.#options.logManager.dataDirectories.renames.isPending(partitionName(topic, index));
        if (!isRenamePending) this.#reportOpenFailure(topicImage, index, error);
        this.#retryLater(topicId, index, isRenamePending ? RENAME_BACKOFF_MS : STORAGE_BACKOFF_MS);
        return;
      }
    }
    try {
      const mayLead = !this.replication.lostReplicas.blocksLeadership(partition);
      if (registration.leader === nodeId && mayLead) this.#makeLeader(partition, registration);
      else this.#makeFollower(partition, registration);
    } catch (error) {
      logger.error(`${partition} could not change its leader`, error);
    }
    this.expectedFollowers.update(partition);
    this.replication.directoryMoves.reportDirectory(partition);
    this.replication.repair.maybeRepair(partition);
    this.replication.replicatedOffsets.registrationChanged(partition);
    this.replication.lostReplicas.advanceRecovery(partition);
  }

  #reportOpenFailure({ name: topic, id: topicId }: TopicImage, partition: number, error: unknown): void {
    this.diskErrors.report(`the log of ${topic}-${partition} cannot be opened, trying again later`, error);
    this.#options.logManager.corruptionRegistry.record(
      { topic, partition, topicId },
      { kind: 'unopened', firstOffset: 0, message: messageOf(error) },
    );
  }

  #makeLeader(partition: Partition, registration: PartitionRegistration): void {
    this.replication.fetchers.unfollow(partition);
    if (partition.becomeLeader(registration)) this.#leadershipChanged(partition, true);
  }

  #makeFollower(partition: Partition, registration: PartitionRegistration): void {
    const { nodeId, image } = this.#options;
    const { fetchers } = this.replication;
    const wasLeader = partition.isLeader;
    partition.becomeFollower(registration);
    if (wasLeader && !partition.isLeader) this.#leadershipChanged(partition, false);
    const isShuttingDown = image.brokers.get(nodeId)?.inControlledShutdown === true;
    // During a controlled shutdown, a replica outside the ISR stops fetching. Otherwise it would join the ISR again.
    if (registration.leader === nodeId || (isShuttingDown && !registration.isr.includes(nodeId)))
      fetchers.unfollow(partition);
    else fetchers.follow(partition);
  }

  #create(topic: string, topicId: Uuid, index: number, registration: PartitionRegistration): Partition {
    const { nodeId, logManager, logger } = this.#options;
    this.#deleted.removeNow(partitionName(topic, index));
    const assigned = registration.directories[registration.replicas.indexOf(nodeId)];
    const assignedDirectory = this.replication.directoryMoves.pathForNewLog(partitionName(topic, index), assigned);
    const found = logManager.get(topic, index);
    const hasOtherLeader = registration.leader >= 0 && registration.leader !== nodeId;
    const isEmptied = found?.sizeBytes === 0 && logManager.lostLogs.endOffsetOf(found.topicPartition) !== undefined;
    if (found !== undefined && (hasOtherLeader || isEmptied) && found.belongsTo(topicId) !== true) {
      // These records may belong to an older topic with the same name, and the leader has the correct ones.
      const path = logManager.markStray(found);
      logger.warn(
        `${found.topicPartition} is fetched again: its directory has no valid topic id and was renamed to ${path}`,
      );
    }
    const log = logManager.getOrCreate(topic, index, topicId, assignedDirectory);
    logManager.detectMissingRanges(log, this.#options.wasCompacted);
    logManager.corruptionRegistry.remove(log, ({ kind }) => kind === 'unopened');
    const partition = new Partition(this.#environment, topic, topicId, index, log, registration);
    this.#options.diagnostics.onReplicaAdded(partition);
    log.onCorruption = () => this.replication.repair.maybeRepair(partition);
    log.onLogStartAdvanced = () => partition.onOffsetsChanged();
    const topicPartitions = this.#partitions.get(topic) ?? [];
    this.#partitions.set(topic, topicPartitions);
    while (topicPartitions.length <= index) topicPartitions.push(undefined);
    topicPartitions[index] = partition;
    this.#replicaCount++;
    this.replication.lostReplicas.detectLoss(partition, found === undefined, this.#isStarting);
    this.replication.directoryMoves.resume(partition);
    return partition;
  }

  #stopReplica(partition: Partition, deleteLog: boolean): void {
    this.#replicaCount--;
    this.replication.fetchers.unfollow(partition);
    this.replication.repair.remove(partition);
    this.replication.lostReplicas.remove(partition);
    this.replication.directoryMoves.remove(partition);
    this.#resign(partition);
    this.expectedFollowers.update(partition);
    this.#highWatermarkListeners.delete(partition);
    if (!deleteLog) return;
    try {
      this.#options.logManager.delete(partition.topic, partition.partition);
    } catch (error) {
      this.#options.logger.error(`the log of ${partition} cannot be deleted`, error);
    }
  }

  #resign(partition: Partition): void {
    const wasLeader = partition.isLeader;
    const { registration, partitionEpoch } = partition;
    partition.becomeFollower({ ...registration, partitionEpoch, leader: -1 });
    if (wasLeader) this.#leadershipChanged(partition, false);
  }

  /** Appends records of this broker itself, e.g. group records, in one atomic write. */
  appendInternal(partition: Partition, batches: readonly Buffer[], options: AppendOptions = {}): AppendResult {
    try {
      return partition.append(batches, -1, { origin: 'coordinator', ...options });
    } catch (error) {
      if (error instanceof KafkaError && error.errorName === 'KAFKA_STORAGE_ERROR')
        this.diskErrors.report(`records for ${partition} were rejected`, error);
      throw error;
    }
  }

  /** True when the next start must compare the empty logs with the other replicas, even after a clean shutdown. */
  get hasUnverifiedLogs(): boolean {
    const { needsVerification } = this.#options.logManager;
    return (needsVerification && this.#isStarting) || this.replication.lostReplicas.hasUnverifiedLogs;
  }

  /** Resigns all leaderships for a clean shutdown, and completes all delayed requests. */
  shutdown(): void {
    this.#isShutDown = true;
    this.#fullDisk.close();
    this.#creationTimer?.cancel();
    this.#deleted.removeAll();
    this.replication.close();
    for (const partition of this.partitions()) if (partition.isLeader) this.#resign(partition);
    this.purgatory.completeAll();
  }
}
