import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { rareBranch } from '../../../../common/base/simulation-hooks.ts';
import type { PartitionLog } from '../../../log/partition-log.ts';
import { type PartitionRegistration, RECOVERED } from '../../../metadata/partition-registration.ts';
import { type BrokerRegistration, isActive } from '../../../metadata/registrations.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { IdleFetchSet } from '../idle-fetches.ts';
import type { AlterPartitionOutcome, IsrUpdate } from './alter-partition-sender.ts';
import { ReplicaState } from './replica-state.ts';

export interface LeadershipEnvironment extends PickNodeContext<'nodeId' | 'clock' | 'logger'> {
  /** `replica.lag.time.max.ms`. */
  readonly replicaLagTimeMaxMs: number;
  minInsyncReplicas(topic: string): number;
  brokerEpoch(): number;
  broker(id: number): BrokerRegistration | undefined;
}

export interface LeaderPartition {
  readonly topic: string;
  readonly log: PartitionLog;
  count(counter: 'isrShrinks' | 'isrExpands'): void;
  toString(): string;
  /** Asks the controller to change the ISR. Calls `done` once, always after this function has returned. */
  alterIsr(update: IsrUpdate, done: (outcome: AlterPartitionOutcome) => void): void;
  /** Called when the high watermark or the ISR has changed. */
  onOffsetsChanged(): void;
}

/** An ISR change that awaits the controller's response. */
interface PendingIsr {
  readonly update: IsrUpdate;
  /** All replicas that may be in the ISR after the change. Records are committed only when all of them have the records. */
  readonly maximalIsr: readonly number[];
}

/** Errors that drop the change; our state of the partition is still correct. */
const REJECTION_ERRORS: ReadonlySet<string> = new Set(['OPERATION_NOT_ATTEMPTED', 'INELIGIBLE_REPLICA']);
/** Errors that show that our state is outdated. The change stays pending until new metadata arrives. */
const STALE_STATE_ERRORS: ReadonlySet<string> = new Set([
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'FENCED_LEADER_EPOCH',
  'INVALID_UPDATE_VERSION',
  'INVALID_REQUEST',
  'NEW_LEADER_ELECTED',
]);
const RETRY_BACKOFF_MS = 50;

/**
 * The leader's state of a partition: the progress of each follower, the ISR and the high watermark (Kafka's Partition
 * with KIP-497, KIP-903, KIP-966). Starts with {@link applyRegistration} and ends with {@link end}.
 *
 * The response to AlterPartition may arrive before its metadata record, which must not undo a later change. A follower
 * that is about to join the ISR already holds back the high watermark, or it would join without the records
 * acknowledged in between.
 */
export class Leadership {
  readonly #partition: LeaderPartition;
  readonly #environment: LeadershipEnvironment;
  readonly #followers = new Map<number, ReplicaState>();
  #isr: readonly number[] = [];
  #pendingIsr: PendingIsr | undefined;
  #leaderEpoch = -1;
  #partitionEpoch = -1;
  #epochStartOffset = 0;
  #isEnded = false;

  constructor(partition: LeaderPartition, environment: LeadershipEnvironment) {
    this.#partition = partition;
    this.#environment = environment;
  }

  get followers(): ReadonlyMap<number, ReplicaState> {
    return this.#followers;
  }

  /** The ISR that the controller has confirmed. */
  get isr(): readonly number[] {
    return this.#isr;
  }

  get maximalIsr(): readonly number[] {
    return this.#pendingIsr?.maximalIsr ?? this.#isr;
  }

  /** True while an ISR change is in flight. */
  get isChangingIsr(): boolean {
    return this.#pendingIsr !== undefined;
  }

  /** True when no replica can leave the ISR for lagging, until the partition changes. */
  get isIsrAtLogEnd(): boolean {
    const { logEndOffset } = this.#partition.log;
    return this.#isr.every(
      (id) => id === this.#environment.nodeId || this.#followers.get(id)?.logEndOffset === logEndOffset,
    );
  }

  get partitionEpoch(): number {
    return this.#partitionEpoch;
  }

  /** The end offset of the log at the start of the current leader epoch. */
  get epochStartOffset(): number {
    return this.#epochStartOffset;
  }

  /** `min.insync.replicas`, but at most the number of replicas. */
  get minInsyncReplicas(): number {
    return Math.min(this.#environment.minInsyncReplicas(this.#partition.topic), this.#followers.size + 1);
  }

  /** Applies a partition's metadata; true when it starts a new leader epoch. Throws KAFKA_STORAGE_ERROR. */
  applyRegistration(registration: PartitionRegistration): boolean {
    const { log } = this.#partition;
    const isNewEpoch = registration.leaderEpoch > this.#leaderEpoch;
    // Followers may have records of epochs that this log does not know. The start of the new epoch tells them where to
    // truncate.
    if (isNewEpoch) log.assignEpochStart(registration.leaderEpoch, log.logEndOffset);
    const isFirst = this.#leaderEpoch < 0;
    this.#updateFollowers(registration, isFirst);
    // The leader may know this epoch already from its own request. A change that it has requested since then stays pending.
    const isNewState = isNewEpoch || registration.partitionEpoch !== this.#partitionEpoch;
    if (isNewState) {
      this.#isr = registration.isr;
      this.#pendingIsr = undefined;
    }
    if (isNewEpoch) {
      this.#epochStartOffset = log.logEndOffset;
      if (!isFirst) this.#resetFollowers(registration);
    }
    this.#leaderEpoch = registration.leaderEpoch;
    this.#partitionEpoch = registration.partitionEpoch;
    this.advanceHighWatermark();
    return isNewEpoch;
  }

  #updateFollowers(registration: PartitionRegistration, isFirst: boolean): void {
    const { nodeId, clock } = this.#environment;
    this.wakeFollowers();
    for (const id of this.#followers.keys()) if (!registration.replicas.includes(id)) this.#followers.delete(id);
    for (const id of registration.replicas) {
      if (id === nodeId || this.#followers.has(id)) continue;
      const isInSync = isFirst && registration.isr.includes(id);
      this.#followers.set(id, new ReplicaState(id, isInSync ? clock.nowMs() : 0));
    }
  }

  #resetFollowers(registration: PartitionRegistration): void {
    const nowMs = this.#environment.clock.nowMs();
    for (const follower of this.#followers.values()) {
      follower.onNewLeaderEpoch(registration.isr.includes(follower.brokerId), nowMs, this.#epochStartOffset);
    }
  }

  /** Called when this broker is no longer the leader. Later responses of the controller are ignored. */
  end(): void {
    this.#isEnded = true;
    this.#pendingIsr = undefined;
    this.wakeFollowers();
  }

  /**
   * Where to register a follower's fetch as idle, so that its session can skip the partition; undefined when repeating
   * the fetch would change state here or return records.
   */
  idleSetFor(
    replicaId: number,
    fetchOffset: number,
    logStartOffset: number,
    brokerEpoch: number,
  ): IdleFetchSet | undefined {
    const follower = this.#followers.get(replicaId);
    if (follower === undefined || !this.#isr.includes(replicaId)) return undefined;
    const { logEndOffset, highWatermark } = this.#partition.log;
    const isKnown =
      follower.logEndOffset === fetchOffset &&
      follower.logStartOffset === logStartOffset &&
      follower.brokerEpoch === brokerEpoch;
    return isKnown && fetchOffset === logEndOffset && highWatermark === logEndOffset ? follower : undefined;
  }

  wakeFollowers(): void {
    if (this.#followers.size > 0) for (const follower of this.#followers.values()) follower.idleFetch?.wake();
  }

  /**
   * The state of a follower that fetches. Throws UNKNOWN_LEADER_EPOCH or NOT_LEADER_OR_FOLLOWER when `replicaId` is unknown.
   */
  followerOrThrow(replicaId: number, knowsLeaderEpoch: boolean): ReplicaState {
    const follower = this.#followers.get(replicaId);
    if (follower !== undefined) return follower;
    // This broker may not know about a reassignment yet; the follower has to try again.
    const name = knowsLeaderEpoch ? 'UNKNOWN_LEADER_EPOCH' : 'NOT_LEADER_OR_FOLLOWER';
    throw new KafkaError(name, `broker ${replicaId} has no replica of ${this.#partition}`);
  }

  /** Updates a follower after its fetch. Throws NOT_LEADER_OR_FOLLOWER when that broker has registered again since. */
  followerFetched(follower: ReplicaState, fetchOffset: number, logStartOffset: number, brokerEpoch: number): void {
    const registeredEpoch = this.#aliveBrokerEpoch(follower.brokerId);
    if (brokerEpoch !== -1 && registeredEpoch !== undefined && registeredEpoch > brokerEpoch) {
      const sender = `broker ${follower.brokerId} of epoch ${brokerEpoch}`;
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `${sender} sent a fetch, but its epoch is now ${registeredEpoch}`);
    }
    const lowWatermarkBefore = this.lowWatermark;
    const hasLostRecords = fetchOffset < follower.logEndOffset;
    const { clock } = this.#environment;
    follower.update(fetchOffset, logStartOffset, clock.nowMs(), this.#partition.log.logEndOffset, brokerEpoch);
    this.#maybeExpandIsr(follower);
    const moved = this.advanceHighWatermark();
    if (moved || hasLostRecords || this.lowWatermark !== lowWatermarkBefore) this.#partition.onOffsetsChanged();
  }

  #aliveBrokerEpoch(id: number): number | undefined {
    const broker = this.#environment.broker(id);
    return broker === undefined || broker.fenced ? undefined : broker.epoch;
  }

  /** The smallest log start offset of the leader and the live followers; records below it are deleted everywhere. */
  get lowWatermark(): number {
    let lowest = this.#partition.log.logStartOffset;
    for (const { brokerId, logStartOffset } of this.#followers.values()) {
      if (logStartOffset < lowest && this.#aliveBrokerEpoch(brokerId) !== undefined) lowest = logStartOffset;
    }
    return lowest;
  }

  /**
   * Moves the high watermark to the smallest log end offset in the ISR. Replicas that are about to join the ISR count,
   * too, because they must then have all records below it. It stays while the ISR is smaller than
   * `min.insync.replicas`, because records could still be lost (KIP-966).
   */
  advanceHighWatermark(): boolean {
    if (this.#isr.length < this.minInsyncReplicas) return false;
    const { log } = this.#partition;
    const { clock, replicaLagTimeMaxMs } = this.#environment;
    const { logEndOffset, highWatermark } = log;
    let lowest = logEndOffset;
    const { maximalIsr } = this;
    for (const follower of this.#followers.values()) {
      if (follower.logEndOffset >= lowest) continue;
      const limitsHighWatermark =
        maximalIsr.includes(follower.brokerId) ||
        (follower.isCaughtUp(logEndOffset, clock.nowMs(), replicaLagTimeMaxMs) && this.#isEligible(follower));
      if (limitsHighWatermark) lowest = follower.logEndOffset;
    }
    return lowest > highWatermark && log.updateHighWatermark(lowest) > highWatermark;
  }

  // True when the broker is unfenced and not shutting down, and its epoch in the fetch is the one in the metadata (KIP-903).
  #isEligible(follower: ReplicaState): boolean {
    const broker = this.#environment.broker(follower.brokerId);
    if (!isActive(broker)) return false;
    const { brokerEpoch } = follower;
    return brokerEpoch !== undefined && (brokerEpoch === -1 || brokerEpoch === broker.epoch);
  }

  #maybeExpandIsr(follower: ReplicaState): void {
    if (this.#pendingIsr !== undefined || this.#isr.includes(follower.brokerId)) return;
    const { highWatermark } = this.#partition.log;
    if (follower.logEndOffset < highWatermark || follower.logEndOffset < this.#epochStartOffset) return;
    if (!this.#isEligible(follower)) return;
    const isr = [...this.#isr, follower.brokerId].sort((a, b) => a - b);
    this.#environment.logger.info(
      `${this.#partition}: broker ${follower.brokerId} has caught up, requesting the ISR [${isr}] instead of [${this.#isr}]`,
    );
    this.#propose(isr, isr);
  }

  /** Asks to remove the replicas from the ISR that have not caught up for `replica.lag.time.max.ms`. */
  maybeShrinkIsr(): void {
    if (this.#pendingIsr !== undefined) return;
    const { clock, nodeId, replicaLagTimeMaxMs, logger } = this.#environment;
    const { logEndOffset } = this.#partition.log;
    const nowMs = clock.nowMs();
    const isr = this.#isr.filter(
      (id) => id === nodeId || this.#followers.get(id)?.isCaughtUp(logEndOffset, nowMs, replicaLagTimeMaxMs) === true,
    );
    if (isr.length === this.#isr.length) return;
    logger.info(
      `${this.#partition}: requesting the ISR [${isr}] instead of [${this.#isr}], because the others have not reached the ` +
        `log end for ${replicaLagTimeMaxMs} ms (now offset ${logEndOffset})`,
    );
    // The change may fail, so the current ISR counts until the controller confirms the new one.
    this.#propose(isr, this.#isr);
  }

  #propose(isr: readonly number[], maximalIsr: readonly number[]): void {
    const { nodeId, brokerEpoch } = this.#environment;
    const update: IsrUpdate = {
      leaderEpoch: this.#leaderEpoch,
      partitionEpoch: this.#partitionEpoch,
      leaderRecoveryState: RECOVERED,
      isr: isr.map((brokerId) => ({
        brokerId,
        brokerEpoch: brokerId === nodeId ? brokerEpoch() : (this.#followers.get(brokerId)?.brokerEpoch ?? -1),
      })),
    };
    const { log } = this.#partition;
    log.assert(isr.includes(nodeId), 'the leader stays in its ISR');
    log.assert(
      [...this.#isr, ...isr].every((id) => maximalIsr.includes(id)),
      'the old and the new ISR hold back the high watermark',
    );
    const pending = { update, maximalIsr };
    this.#pendingIsr = pending;
    this.#submit(pending);
  }

  #submit(pending: PendingIsr): void {
    this.#partition.alterIsr(pending.update, (outcome) => {
      // New metadata or a new leader may have replaced this change.
      if (this.#isEnded || this.#pendingIsr !== pending) return;
      if (outcome.error === undefined) this.#isrChanged(outcome.isr, outcome.leaderEpoch, outcome.partitionEpoch);
      else this.#isrRejected(pending, outcome.error);
    });
  }

  #isrChanged(isr: readonly number[], leaderEpoch: number, partitionEpoch: number): void {
    if (leaderEpoch !== this.#leaderEpoch || partitionEpoch < this.#partitionEpoch) return;
    if (isr.length < this.#isr.length) this.#partition.count('isrShrinks');
    else if (isr.length > this.#isr.length) this.#partition.count('isrExpands');
    this.#isr = isr;
    this.#partitionEpoch = partitionEpoch;
    this.#pendingIsr = undefined;
    this.#environment.logger.info(`${this.#partition}: the ISR is now [${isr}], partition epoch ${partitionEpoch}`);
    this.advanceHighWatermark();
    this.#partition.onOffsetsChanged();
  }

  #isrRejected(pending: PendingIsr, errorName: string): void {
    const { logger, clock } = this.#environment;
    if (STALE_STATE_ERRORS.has(errorName)) return;
    if (REJECTION_ERRORS.has(errorName)) {
      rareBranch('the controller rejects a new ISR');
      this.#pendingIsr = undefined;
      return;
    }
    logger.warn(`${this.#partition}: the ISR could not be changed (${errorName}), trying again`);
    clock.schedule(RETRY_BACKOFF_MS, () => {
      if (!this.#isEnded && this.#pendingIsr === pending) this.#submit(pending);
    });
  }

  /**
   * The result for a request that waits until the ISR has all records below `offset`: undefined = not yet; otherwise
   * NONE or an error.
   */
  checkEnoughReplicasReachOffset(offset: number): 'NONE' | 'NOT_ENOUGH_REPLICAS_AFTER_APPEND' | undefined {
    if (this.#partition.log.highWatermark < offset) return undefined;
    return this.maximalIsr.length >= this.minInsyncReplicas ? 'NONE' : 'NOT_ENOUGH_REPLICAS_AFTER_APPEND';
  }
}
