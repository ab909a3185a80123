import { attempt } from '../../../common/base/errors.ts';
import { SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { checkExpectedOffset } from '../../../common/records/conditional-batch.ts';
import { isControl, producerId } from '../../../common/records/record-batch.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import {
  type AppendOptions,
  type AppendResult,
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  type EpochAndOffset,
  LATEST_TIMESTAMP,
  type ReadResult,
  type TimestampAndOffset,
} from '../../log/partition-log-types.ts';
import type { MetadataDelta } from '../../metadata/metadata-delta.ts';
import type { PartitionRegistration } from '../../metadata/partition-registration.ts';
import { IdleFetches } from './idle-fetches.ts';
import type { AlterPartitionOutcome, IsrUpdate } from './replication/alter-partition-sender.ts';
import type { EarlyAcks } from './replication/data-loss.ts';
import { Leadership, type LeadershipEnvironment } from './replication/leadership.ts';
import type { ReplicaState } from './replication/replica-state.ts';

/** The end of the part of the log that a fetch may read. */
export type FetchIsolation = 'logEnd' | 'highWatermark' | 'lastStableOffset';

/** The events of a replica that the metrics only count. */
export type ReplicaCounter = 'appends' | 'failedAppends' | 'reads' | 'failedReads' | 'isrShrinks' | 'isrExpands';

/** The part of the diagnostics listener that gets the events of this broker's replicas. */
export interface ReplicaListener {
  onReplicaAdded(partition: Partition): void;
  /** A reassignment has removed the replica of another broker. */
  onPeerRemoved(partition: Partition): void;
  onOffsetsChanged(partition: Partition): void;
  /** The leader has appended records or a transaction marker. */
  onAppended(partition: Partition, result: AppendResult, isMarker: boolean): void;
  onCounted(partition: Partition, counter: ReplicaCounter): void;
  /** Called before the changes are applied to the replicas. */
  onMetadataChanged(changes: MetadataDelta): void;
}

export interface PartitionEnvironment extends LeadershipEnvironment {
  readonly diagnostics: ReplicaListener;
  /** Asks the controller to change the ISR. Calls `done` once, always after this function has returned. */
  alterIsr(partition: Partition, update: IsrUpdate, done: (outcome: AlterPartitionOutcome) => void): void;
  /** Called when the high watermark, the start or end of the log, or the leadership has changed. */
  onPartitionChanged(partition: Partition): void;
  /** True from when a loss of committed records is found, until the replica is in sync again. */
  hasLostRecords(partition: Partition): boolean;
  /** True when the metadata log shows an earlier `cleanup.policy=compact`. Other replicas may be compacted then, even if this one is not. */
  wasCompacted(topic: string): boolean;
  /** Called when a leader with followers has appended records with acks=0 or acks=1. */
  onEarlyAck(partition: Partition): void;
}

export interface PartitionRead {
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  readonly divergingEpoch: EpochAndOffset | undefined;
  /** The records; undefined when the epochs diverge. */
  readonly records: ReadResult | undefined;
}

const NO_EPOCH = -1;

/**
 * A replica of a partition on this broker, as leader or follower. Its role comes from the metadata log ({@link
 * becomeLeader}, {@link becomeFollower}). All replicas in the ISR have the records below the high watermark.
 */
export class Partition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly log: PartitionLog;
  /**
   * The latest writes that were acknowledged before replication (acks=0 or 1). Maintained by {@link DataLossTracker}.
   */
  earlyAcks: EarlyAcks | undefined;
  /** The fetch session entries of caught-up consumers. Those of followers are in the {@link leadership}. */
  readonly idleConsumerFetches = new IdleFetches();
  readonly #environment: PartitionEnvironment;
  #registration: PartitionRegistration;
  #leadership: Leadership | undefined;
  /** True from when the replica is new or has a gap, until it is in sync. */
  #isCopying: boolean;
  /** The leader that has sent all records of the log; undefined when that is unknown. */
  #sourceId: number | undefined;
  #followedEpoch = NO_EPOCH;

  constructor(
    environment: PartitionEnvironment,
    topic: string,
    topicId: Uuid,
    partition: number,
    log: PartitionLog,
    registration: PartitionRegistration,
  ) {
    this.#environment = environment;
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.log = log;
    this.#registration = registration;
    this.#isCopying =
      log.logEndOffset === 0 || log.isIncomplete || registration.addingReplicas.includes(environment.nodeId);
  }

  get registration(): PartitionRegistration {
    return this.#registration;
  }

  get isLeader(): boolean {
    return this.#leadership !== undefined;
  }

  /** The leader's state; undefined while this broker is a follower. */
  get leadership(): Leadership | undefined {
    return this.#leadership;
  }

  get leaderEpoch(): number {
    return this.#registration.leaderEpoch;
  }

  /** The ISR. A leader learns the result of its own change before the metadata has it. */
  get isr(): readonly number[] {
    return this.#leadership?.isr ?? this.#registration.isr;
  }

  /** The partition epoch. A leader learns a new one before {@link registration} has it. */
  get partitionEpoch(): number {
    return this.#leadership?.partitionEpoch ?? this.#registration.partitionEpoch;
  }

  /**
   * Makes this broker the leader, or updates the ISR if it already leads. True when the leader epoch is new. Throws
   * KAFKA_STORAGE_ERROR and then changes nothing.
   */
  becomeLeader(registration: PartitionRegistration): boolean {
    if (registration.partitionEpoch < this.partitionEpoch) return false;
    const leadership = this.#leadership ?? new Leadership(this, this.#environment);
    const isNewEpoch = leadership.applyRegistration(registration);
    this.#setRegistration(registration);
    this.#leadership = leadership;
    this.onOffsetsChanged();
    return isNewEpoch;
  }

  /** Makes this broker a follower; the partition may have no leader. True when the leader epoch is new. */
  becomeFollower(registration: PartitionRegistration): boolean {
    if (registration.partitionEpoch < this.partitionEpoch) return false;
    const isNewEpoch = this.isLeader || registration.leaderEpoch > this.#registration.leaderEpoch;
    this.#setRegistration(registration);
    this.#leadership?.end();
    this.#leadership = undefined;
    if (registration.leaderEpoch > this.#followedEpoch) this.#truncateAtCorruption();
    this.#followedEpoch = registration.leaderEpoch;
    this.onOffsetsChanged();
    return isNewEpoch;
  }

  #setRegistration(registration: PartitionRegistration): void {
    if (this.#registration.replicas.some((id) => !registration.replicas.includes(id)))
      this.#environment.diagnostics.onPeerRemoved(this);
    this.#registration = registration;
    const { isr, elr, lastKnownElr } = registration;
    if (![isr, elr, lastKnownElr].some((ids) => ids.includes(this.#environment.nodeId))) return;
    this.#isCopying = false;
    if (!this.#environment.hasLostRecords(this)) this.#sourceId = undefined;
    // A mark that stays costs only another copy after a restart.
    attempt(() => (this.log.isIncomplete = false));
  }

  get isOrWasCompacted(): boolean {
    const { config, cleanerCheckpoint, isIncomplete } = this.log;
    return (
      config.cleanupPolicy.includes('compact') ||
      cleanerCheckpoint !== undefined ||
      isIncomplete ||
      this.#environment.wasCompacted(this.topic)
    );
  }

  /**
   * False when this incomplete replica of a compacted log must {@link startOver}, because all its records must come from one leader.
   * That leader may have removed tombstones and markers, whose records this log, or that of another leader, still has.
   */
  prepareFetch(): boolean {
    const { leader } = this.#registration;
    if (this.#sourceId === leader || !(this.#isCopying || this.#environment.hasLostRecords(this))) return true;
    if (this.isOrWasCompacted) return false;
    this.#sourceId = leader;
    return true;
  }

  /** Empties the log, unless the replica is in the ISR, or has become eligible to lead meanwhile. Throws KAFKA_STORAGE_ERROR. */
  startOver(): void {
    if (this.prepareFetch() || this.isr.includes(this.#environment.nodeId)) return;
    const { log } = this;
    const { leader } = this.#registration;
    log.isIncomplete = true;
    if (log.logEndOffset > log.logStartOffset) {
      this.#environment.logger.info(
        `${this}: the replica is incomplete, fetching it from the start from broker ${leader}`,
      );
      log.truncateFullyAndStartAt(log.logStartOffset);
      rareBranch('an incomplete compacted replica starts over');
    }
    this.#sourceId = leader;
    this.onOffsetsChanged();
  }

  /** Continues with the leader instead of starting over. A key may come back then, but the last copy of a record stays. */
  keepLog(): void {
    const { leader } = this.#registration;
    this.#environment.logger.warn(
      `${this}: the replica keeps its records, because those of broker ${leader} are damaged`,
    );
    this.#sourceId = leader;
  }

  // Removes corrupt records and all that follow, so that the leader sends them again. This must happen before the first
  // fetch of an epoch, which can add the replica to the ISR with everything before its log end. A replica in the ISR or ELR keeps its
  // records, because it may have to lead at any time. Corruption below the high watermark is repaired in place.
  // A compacted log starts over instead.
  #truncateAtCorruption(): void {
    const { leader, isr, elr } = this.#registration;
    if (leader < 0 || isr.includes(this.#environment.nodeId) || elr.includes(this.#environment.nodeId)) return;
    const { corruptions, highWatermark } = this.log;
    const first = corruptions.find(({ kind, nextOffset }) => kind === 'missing' || nextOffset > highWatermark);
    if (first !== undefined && this.isOrWasCompacted) {
      this.#isCopying = true;
      this.#sourceId = undefined;
      // A full disk must not keep the replica from following. It is marked again when it starts over.
      attempt(() => (this.log.isIncomplete = true));
    } else if (first !== undefined) this.log.truncateTo(first.firstOffset);
  }

  alterIsr(update: IsrUpdate, done: (outcome: AlterPartitionOutcome) => void): void {
    this.#environment.alterIsr(this, update, done);
  }

  count(counter: ReplicaCounter): void {
    this.#environment.diagnostics.onCounted(this, counter);
  }

  /** Wakes idle fetches and checks the requests in the purgatory. */
  onOffsetsChanged(): void {
    this.idleConsumerFetches.wakeAll();
    this.#leadership?.wakeFollowers();
    this.#environment.onPartitionChanged(this);
  }

  /**
   * Returns the log if this broker may serve a request with the leader epoch `currentLeaderEpoch` (-1 = none). Throws
   * FENCED_LEADER_EPOCH when that epoch is older than ours, UNKNOWN_LEADER_EPOCH when it is newer, and NOT_LEADER_OR_FOLLOWER.
   */
  localLogOrThrow(currentLeaderEpoch: number, requireLeader: boolean): PartitionLog {
    const { leaderEpoch } = this;
    if (currentLeaderEpoch !== NO_EPOCH && currentLeaderEpoch !== leaderEpoch) {
      const name = currentLeaderEpoch < leaderEpoch ? 'FENCED_LEADER_EPOCH' : 'UNKNOWN_LEADER_EPOCH';
      throw new KafkaError(name, `${this} has leader epoch ${leaderEpoch}, received ${currentLeaderEpoch}`);
    }
    if (requireLeader && !this.isLeader) throw this.#notLeader();
    return this.log;
  }

  #notLeader(): KafkaError {
    return new KafkaError('NOT_LEADER_OR_FOLLOWER', `broker ${this.#environment.nodeId} does not lead ${this}`);
  }

  /**
   * Appends records as the leader. The log owns `batches` afterwards. Throws NOT_LEADER_OR_FOLLOWER,
   * NOT_ENOUGH_REPLICAS (only with `acks` -1), and the errors of the log.
   */
  append(batches: readonly Buffer[], acks: number, options: AppendOptions): AppendResult {
    this.count('appends');
    const leadership = this.#leadership;
    if (leadership === undefined) throw this.#notLeader();
    if (acks === -1) {
      const { isr, minInsyncReplicas: minimum } = leadership;
      if (isr.length < minimum) {
        const ids = isr.join(',');
        throw new KafkaError('NOT_ENOUGH_REPLICAS', `the ISR of ${this} is [${ids}], min.insync.replicas ${minimum}`);
      }
    }
    const singleBatch = batches.length === 1 ? batches[0] : undefined;
    if (singleBatch !== undefined && this.topic === SCHEMAS_TOPIC)
      checkExpectedOffset(singleBatch, this.log.logEndOffset);
    const result = this.#write(batches, options);
    const isMarker = options.origin === 'coordinator' && singleBatch !== undefined && isControl(singleBatch, 0);
    if (!result.isDuplicate) this.#environment.diagnostics.onAppended(this, result, isMarker);
    if (acks !== -1 && leadership.followers.size > 0) this.#environment.onEarlyAck(this);
    leadership.advanceHighWatermark();
    this.onOffsetsChanged();
    return result;
  }

  #write(batches: readonly Buffer[], options: AppendOptions): AppendResult {
    const { logEndOffset } = this.log;
    try {
      return this.log.appendBatchesAsLeader(batches, this.leaderEpoch, options);
    } catch (error) {
      // The records stay in the log when only their sync has failed.
      if (this.log.logEndOffset !== logEndOffset) this.onOffsetsChanged();
      const isSequenceGap = error instanceof KafkaError && error.errorName === 'OUT_OF_ORDER_SEQUENCE_NUMBER';
      // The missing sequences may be in a corrupt range. That error is fatal for some producers, so they get one that all retry.
      if (isSequenceGap && batches.some((it) => this.mayBeRepaired(this.log.producerEndOffset(producerId(it, 0)))))
        throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `${this} has to repair the producer's previous batch first`);
      throw error;
    }
  }

  /** True when the log has a corrupt range from `offset` on, and another replica may have those records. */
  mayBeRepaired(offset: number): boolean {
    const { corruptions, logStartOffset } = this.log;
    const from = Math.max(offset, logStartOffset);
    return this.#registration.replicas.length > 1 && corruptions.some(({ nextOffset }) => nextOffset > from);
  }

  /**
   * The result for a request that waits until the ISR has all records below `offset`: undefined = not yet; otherwise
   * NONE or an error.
   */
  checkEnoughReplicasReachOffset(
    offset: number,
  ): 'NONE' | 'NOT_LEADER_OR_FOLLOWER' | 'NOT_ENOUGH_REPLICAS_AFTER_APPEND' | undefined {
    return this.#leadership === undefined
      ? 'NOT_LEADER_OR_FOLLOWER'
      : this.#leadership.checkEnoughReplicasReachOffset(offset);
  }

  endOffset(isolation: FetchIsolation): number {
    if (isolation === 'logEnd') return this.log.logEndOffset;
    return isolation === 'highWatermark' ? this.log.highWatermark : this.log.lastStableOffset;
  }

  /**
   * Reads records for a fetch. The leader epoch must be checked before with {@link localLogOrThrow}. `lastFetchedEpoch` -1 =
   * none. Throws OFFSET_OUT_OF_RANGE.
   */
  read(
    fetchOffset: number,
    lastFetchedEpoch: number,
    isolation: FetchIsolation,
    maxBytes: number,
    minOneMessage: boolean,
    allocate?: (sizeBytes: number) => Buffer,
    includesPartialBatch = false,
  ): PartitionRead {
    const { log } = this;
    this.count('reads');
    const divergingEpoch = this.divergingEpoch(fetchOffset, lastFetchedEpoch);
    const { highWatermark, lastStableOffset, logStartOffset } = log;
    const endOffset =
      isolation === 'lastStableOffset' ? log.readCommittedEndOffset(fetchOffset, maxBytes) : this.endOffset(isolation);
    const records =
      divergingEpoch === undefined
        ? log.read(fetchOffset, maxBytes, endOffset, minOneMessage, allocate, includesPartialBatch)
        : undefined;
    return { highWatermark, lastStableOffset, logStartOffset, divergingEpoch, records };
  }

  /** The offset at which the fetcher's log diverges from ours; undefined when it does not. Throws OFFSET_OUT_OF_RANGE. */
  divergingEpoch(fetchOffset: number, lastFetchedEpoch: number): EpochAndOffset | undefined {
    if (lastFetchedEpoch === NO_EPOCH) return undefined;
    const end = this.log.endOffsetForEpoch(lastFetchedEpoch);
    if (end === undefined) {
      throw new KafkaError('OFFSET_OUT_OF_RANGE', `${this} does not know the end of epoch ${lastFetchedEpoch}`);
    }
    return end.leaderEpoch < lastFetchedEpoch || end.endOffset < fetchOffset ? end : undefined;
  }

  /**
   * The state of the follower that sends a fetch. Throws NOT_LEADER_OR_FOLLOWER, or UNKNOWN_LEADER_EPOCH when the
   * metadata of this broker has no such replica.
   */
  followerOrThrow(replicaId: number, knowsLeaderEpoch: boolean): ReplicaState {
    if (this.#leadership === undefined) throw this.#notLeader();
    return this.#leadership.followerOrThrow(replicaId, knowsLeaderEpoch);
  }

  /** Called when a follower has all records below `fetchOffset`. Throws NOT_LEADER_OR_FOLLOWER. */
  followerFetched(follower: ReplicaState, fetchOffset: number, logStartOffset: number, brokerEpoch: number): void {
    if (this.#leadership === undefined) throw this.#notLeader();
    this.#leadership.followerFetched(follower, fetchOffset, logStartOffset, brokerEpoch);
  }

  /** The smallest log start offset of all live replicas. Throws NOT_LEADER_OR_FOLLOWER. */
  get lowWatermark(): number {
    if (this.#leadership === undefined) throw this.#notLeader();
    return this.#leadership.lowWatermark;
  }

  /**
   * Finds an offset for ListOffsets. `isolation` is undefined for a replica, which may read the whole log. Throws
   * OFFSET_NOT_AVAILABLE while a new leader's high watermark is behind the start of its epoch.
   */
  offsetForTimestamp(
    timestamp: number,
    isolation: FetchIsolation | undefined,
    currentLeaderEpoch: number,
    requireLeader: boolean,
  ): TimestampAndOffset | undefined {
    const log = this.localLogOrThrow(currentLeaderEpoch, requireLeader);
    const lastFetchable = this.endOffset(isolation ?? 'logEnd');
    const epochStart = this.#leadership?.epochStartOffset;
    const isLagging = isolation !== undefined && epochStart !== undefined && epochStart > log.highWatermark;
    if (timestamp === LATEST_TIMESTAMP) {
      if (isLagging) throw offsetNotAvailable(this);
      return { timestamp: -1, offset: lastFetchable, leaderEpoch: this.leaderEpoch };
    }
    const found = log.offsetForTimestamp(timestamp);
    if (timestamp === EARLIEST_TIMESTAMP || timestamp === EARLIEST_LOCAL_TIMESTAMP) return found;
    if (found !== undefined && found.offset < lastFetchable) return found;
    if (isLagging) throw offsetNotAvailable(this);
    return undefined;
  }

  /**
   * Deletes the records below `offset` (DeleteRecords); -1 = the high watermark. Returns the offset that the low
   * watermark has to reach.
   */
  deleteRecords(offset: number): number {
    if (!this.isLeader) throw this.#notLeader();
    if (!this.log.config.cleanupPolicy.includes('delete') && this.log.config.cleanupPolicy.includes('compact')) {
      throw new KafkaError('POLICY_VIOLATION', `records of ${this} cannot be deleted: its cleanup.policy is compact`);
    }
    const target = offset === -1 ? this.log.highWatermark : offset;
    if (target < 0) throw new KafkaError('OFFSET_OUT_OF_RANGE', `offset ${offset} of ${this} is not valid`);
    this.log.deleteRecordsBefore(target);
    return target;
  }

  toString(): string {
    return nameOfPartition(this);
  }
}

function offsetNotAvailable(partition: Partition): KafkaError {
  return new KafkaError(
    'OFFSET_NOT_AVAILABLE',
    `the high watermark of ${partition} is behind its leader's first offset`,
  );
}
