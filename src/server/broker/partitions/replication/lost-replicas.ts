import type { Timer } from '../../../../common/base/clock.ts';
import { collectEach } from '../../../../common/base/collector.ts';
import { getOrInsert } from '../../../../common/base/get-or-insert.ts';
import { rareBranch } from '../../../../common/base/simulation-hooks.ts';
import { LOST_DIRECTORY, MIGRATING_DIRECTORY, UNASSIGNED_DIRECTORY, type Uuid } from '../../../../common/base/uuid.ts';
import type { NodeChannel } from '../../../../common/network/node-network.ts';
import type { LogManager } from '../../../log/log-manager.ts';
import { RECOVERED } from '../../../metadata/partition-registration.ts';
import { supportsDirectoryAssignment } from '../../../metadata/record-versions.ts';
import { isActive } from '../../../metadata/registrations.ts';
import type { PickNodeContext } from '../../config/node-context.ts';
import type { Partition } from '../partition.ts';
import type { DirectoryAssignments } from './directory-assignments.ts';
import { queryReplicaLogEnds, type ReplicaLogEnd } from './replica-ends.ts';

export interface LostReplicasOptions extends PickNodeContext<'nodeId' | 'clock' | 'logger' | 'image'> {
  readonly logManager: LogManager;
  readonly assignments: Pick<DirectoryAssignments, 'assign'>;
  /** The timeout of a request to another broker, and of the verification of a loss that is only suspected. */
  readonly timeoutMs: number;
  brokerEpoch(): number;
  openChannel(clientId: string, brokerId: number): Pick<NodeChannel, 'send' | 'close'>;
}

/** A replica on this broker that was found without records that it had. */
export interface ReplicaLoss {
  readonly topic: string;
  readonly partition: number;
  /** The offset at which its log ended before; undefined when that is not known. */
  readonly formerEndOffset: number | undefined;
  /**
   * `waiting`: the partition has no leader. `copying`: it follows a leader. `restored`: it is in sync again. `gone`: no
   * replica had the records, and the partition continues without them.
   */
  readonly state: 'waiting' | 'copying' | 'restored' | 'gone';
  /** The brokers that must respond before a leader can be chosen. */
  readonly awaited: readonly number[];
}

interface Recovery {
  /**
   * `suspect`: the log is empty after an unclean shutdown, and may always have been. A `restored` or `gone` replica may
   * lead again.
   */
  phase: 'suspect' | 'lost' | 'restored' | 'gone';
  /** True for a newly detected loss; false for a LOST directory assignment left by an earlier recovery. */
  isReported: boolean;
  readonly formerEndOffset: number | undefined;
  /** True when the controller has had its chance to elect another replica. */
  hasResigned: boolean;
  /** True when the replica was outside the ISR since it was last elected. A leader adds it only when it has caught up. */
  wasOutsideIsr: boolean;
  /** The monotonic time at which a suspected loss is dismissed even if some replicas have not responded. */
  verifyDeadlineMs: number | undefined;
  awaited: readonly number[];
}

/** The log ends that one broker reported. Its epoch proves that it has not restarted since. */
interface BrokerLogEnds {
  readonly brokerEpoch: number;
  readonly ends: ReadonlyMap<Partition, ReplicaLogEnd>;
}

const RETRY_BACKOFF_MS = 200;
const MAX_PER_REQUEST = 10_000;

/**
 * Keeps replicas that have lost records from leading, because their followers would truncate those records, too.
 *
 * Such a replica reports its data dir as lost (KIP-858), so the controller elects another one. When the controller
 * knows no other that has all records, this broker queries the log ends of all replicas. It lets itself be elected
 * without serving, adds the best of them to the ISR, and resigns again. If its own log is the best, it leads.
 */
export class LostReplicas {
  /** Called when {@link blocksLeadership} has a new result. */
  onMayLeadChanged: (partition: Partition) => void = () => {};
  readonly #options: LostReplicasOptions;
  readonly #recoveries = new Map<Partition, Recovery>();
  /** Completed recoveries, which `ottla doctor` reports. */
  readonly #finished = new Map<Partition, Recovery>();
  readonly #channels = new Map<number, Pick<NodeChannel, 'send' | 'close'>>();
  #timer: Timer | undefined;
  #isQuerying = false;
  #isClosed = false;

  constructor(options: LostReplicasOptions) {
    this.#options = options;
  }

  /**
   * Checks a replica that is new to this process for lost records.
   * @param wasMissing true when it had no directory
   * @param existedAtStartup true when the metadata had the replica before this process started
   */
  detectLoss(partition: Partition, wasMissing: boolean, existedAtStartup: boolean): void {
    const { logManager, logger } = this.#options;
    const directory = this.#directoryOf(partition);
    const isReserved = [UNASSIGNED_DIRECTORY, MIGRATING_DIRECTORY, LOST_DIRECTORY].includes(directory);
    const isGone = !isReserved && ![...logManager.directoryIds.values()].includes(directory);
    const { log, registration } = partition;
    if (registration.replicas.length > 1 && readableEndOf(partition) < log.logEndOffset) logManager.lostLogs.add(log);
    if (logManager.lostLogs.endOffsetOf(log.topicPartition) !== undefined) this.#startRecovery(partition, 'lost', true);
    else if (!existedAtStartup || log.logEndOffset > 0) return;
    else if (isGone) {
      const effect = 'only another replica can bring its records back';
      if (wasMissing) logger.error(`${partition} was in a log directory that is gone: ${effect}`);
      this.#startRecovery(partition, 'lost', wasMissing);
    } else if (registration.replicas.length > 1 && logManager.needsVerification) {
      // The checkpoints are some seconds behind, so they may not know the first records.
      this.#startRecovery(partition, 'suspect', true);
    }
  }

  /** Treats a replica with damage as one that has lost its records. Returns false when it could not leave the ISR. */
  rebuild(partition: Partition): boolean {
    if (!supportsDirectoryAssignment(this.#options.image.metadataVersion)) return false;
    if (this.blocksLeadership(partition)) return true;
    // The leader may be adding it to the ISR already, and it would get there with an empty log. So it waits until it is there.
    if (!partition.isr.includes(this.#options.nodeId)) return true;
    const { lostLogs } = this.#options.logManager;
    if (!lostLogs.add(partition.log)) {
      lostLogs.remove(partition.log.topicPartition);
      return false;
    }
    rareBranch('a compacted replica is rebuilt instead of repaired');
    this.#startRecovery(partition, 'lost', true);
    this.onMayLeadChanged(partition);
    return true;
  }

  #startRecovery(partition: Partition, phase: Recovery['phase'], isReported: boolean): Recovery {
    const formerEndOffset = this.#options.logManager.lostLogs.endOffsetOf(partition.log.topicPartition);
    const progress = { hasResigned: false, wasOutsideIsr: false, verifyDeadlineMs: undefined, awaited: [] };
    const recovery = { phase, isReported, formerEndOffset, ...progress };
    this.#recoveries.set(partition, recovery);
    return recovery;
  }

  /** True while the replica must not lead, whatever the metadata says. */
  blocksLeadership(partition: Partition): boolean {
    const phase = this.#recoveries.get(partition)?.phase;
    return phase === 'lost' || phase === 'suspect';
  }

  /** True while a replica must not lead for a reason that no checkpoint shows. */
  get hasUnverifiedLogs(): boolean {
    return [...this.#recoveries].some(
      ([partition, { formerEndOffset }]) => formerEndOffset === undefined && this.blocksLeadership(partition),
    );
  }

  /** True while a replica has a loss that neither a checkpoint nor the metadata shows. */
  get hasUnrecordedLoss(): boolean {
    return [...this.#recoveries].some(
      ([partition, { phase, formerEndOffset }]) =>
        phase === 'lost' && formerEndOffset === undefined && this.#directoryOf(partition) !== LOST_DIRECTORY,
    );
  }

  /** True while this class decides which data dir is reported to the controller. */
  ownsDirectoryAssignment(partition: Partition): boolean {
    return this.#recoveries.get(partition)?.phase === 'lost';
  }

  /** Takes the next step for a replica; called when it has its new metadata. */
  advanceRecovery(partition: Partition): void {
    const isMarkedLost = this.#directoryOf(partition) === LOST_DIRECTORY;
    const recovery =
      this.#recoveries.get(partition) ?? (isMarkedLost ? this.#startRecovery(partition, 'lost', false) : undefined);
    if (recovery === undefined) return;
    const { nodeId } = this.#options;
    const { leader, isr, replicas } = partition.registration;
    const hasOtherLeader = leader >= 0 && leader !== nodeId;
    if (recovery.phase === 'suspect') {
      if (isMarkedLost) Object.assign(recovery, { phase: 'lost', isReported: false });
      else if (hasOtherLeader) this.#recoveries.delete(partition);
      else if (leader === nodeId) this.#scheduleQuery(0);
    }
    if (recovery.phase === 'lost') {
      recovery.wasOutsideIsr = leader !== nodeId && (recovery.wasOutsideIsr || !isr.includes(nodeId));
      recovery.hasResigned ||= isMarkedLost || !supportsDirectoryAssignment(this.#options.image.metadataVersion);
      if (hasOtherLeader && isr.includes(nodeId) && recovery.wasOutsideIsr)
        this.#unblockLeadership(partition, recovery, true);
      else if (replicas.length === 1) this.#unblockLeadership(partition, recovery, false);
      else if (!hasOtherLeader && recovery.hasResigned && this.#isLastCandidate(partition)) this.#scheduleQuery(0);
      else if (hasOtherLeader && isr.includes(nodeId) && isMarkedLost) this.#prepareNewReport(partition);
      else if (!hasOtherLeader || isr.includes(nodeId)) this.#assignDirectory(partition, LOST_DIRECTORY);
    } else if (recovery.phase !== 'suspect') this.#finishRecovery(partition, recovery);
  }

  #directoryOf({ registration: { directories, replicas } }: Partition, id = this.#options.nodeId): Uuid {
    return directories[replicas.indexOf(id)] ?? UNASSIGNED_DIRECTORY;
  }

  // True when the controller has elected this replica and nobody can take over, or would elect it if its data dir were online.
  #isLastCandidate({ registration: { leader, isr, elr, lastKnownElr } }: Partition): boolean {
    const { nodeId } = this.#options;
    if (leader >= 0) return leader === nodeId && isr.length === 1;
    return [isr, elr, lastKnownElr].find((candidates) => candidates.length > 0)?.includes(nodeId) === true;
  }

  #assignDirectory(partition: Partition, directoryId: Uuid | undefined): void {
    const { image, assignments } = this.#options;
    if (directoryId === undefined || !supportsDirectoryAssignment(image.metadataVersion)) return;
    if (directoryId === LOST_DIRECTORY && this.#directoryOf(partition) === LOST_DIRECTORY) return;
    assignments.assign(partition.topicId, partition.partition, directoryId);
  }

  // This also requests an election. The controller's election uses the directory assignment from before the request, so
  // it takes a second request to get elected.
  #assignOwnDirectory(partition: Partition): void {
    const { logManager } = this.#options;
    const path = logManager.directoryOf(partition.topic, partition.partition) ?? '';
    this.#assignDirectory(partition, logManager.directoryIds.get(path));
  }

  // One metadata update may hide that the replica left the ISR and came back. Only a new report of the loss takes it out
  // again, and only if the broker has registered its directories. Until that report, a file must keep the loss.
  #prepareNewReport(partition: Partition): void {
    const { nodeId, image, logManager } = this.#options;
    if (image.brokers.get(nodeId)?.directories.length === 0) return;
    if (logManager.lostLogs.add(partition.log)) this.#assignOwnDirectory(partition);
  }

  #finishRecovery(partition: Partition, recovery: Recovery): void {
    const isLeaderless = partition.registration.leader < 0 && this.#isLastCandidate(partition);
    if (isLeaderless || this.#directoryOf(partition) === LOST_DIRECTORY) {
      this.#assignOwnDirectory(partition);
      this.#scheduleQuery(RETRY_BACKOFF_MS);
      return;
    }
    this.#recoveries.delete(partition);
    if (recovery.isReported) this.#finished.set(partition, recovery);
  }

  #unblockLeadership(partition: Partition, recovery: Recovery, hasCaughtUp: boolean): void {
    const { logger, logManager } = this.#options;
    const { logEndOffset, sizeBytes, topicPartition } = partition.log;
    const { formerEndOffset } = recovery;
    const isRestored = formerEndOffset === undefined ? hasCaughtUp || sizeBytes > 0 : logEndOffset >= formerEndOffset;
    recovery.phase = isRestored ? 'restored' : 'gone';
    logManager.clearDataLoss(topicPartition);
    if (recovery.isReported && isRestored) logger.warn(`${partition} is in sync again after the loss of its records`);
    else if (recovery.isReported) {
      const message = `${partition} goes on at offset ${logEndOffset}, because no replica has the lost records`;
      logManager.corruptionRegistry.report(partition, {
        kind: 'truncated',
        firstOffset: logEndOffset,
        nextOffset: formerEndOffset,
        message,
      });
    }
    this.onMayLeadChanged(partition);
  }

  #scheduleQuery(delayMs: number): void {
    if (this.#isClosed || this.#isQuerying) return;
    if (delayMs === 0) this.#timer?.cancel();
    else if (this.#timer !== undefined) return;
    this.#timer = this.#options.clock.schedule(delayMs, () => {
      this.#timer = undefined;
      this.#queryReplicas();
    });
  }

  #needsLogEnds(partition: Partition, { phase, hasResigned }: Recovery): boolean {
    if (phase === 'suspect') return partition.registration.leader === this.#options.nodeId;
    return phase === 'lost' && hasResigned && this.#isLastCandidate(partition);
  }

  // A broker that was unregistered does not come back.
  #otherReplicas({ registration }: Partition): number[] {
    const { nodeId, image } = this.#options;
    return registration.replicas.filter((id) => id !== nodeId && image.brokers.has(id));
  }

  #queryReplicas(): void {
    const { nodeId, image, timeoutMs, openChannel } = this.#options;
    const leaderEpochs = new Map<Partition, number>();
    const byBroker = new Map<number, Partition[]>();
    for (const [partition, recovery] of [...this.#recoveries]) {
      if (!this.blocksLeadership(partition)) this.#finishRecovery(partition, recovery);
      if (!this.#needsLogEnds(partition, recovery) || leaderEpochs.size >= MAX_PER_REQUEST) continue;
      leaderEpochs.set(partition, partition.leaderEpoch);
      // The next round begins with the others.
      this.#recoveries.delete(partition);
      this.#recoveries.set(partition, recovery);
      for (const id of this.#otherReplicas(partition)) {
        if (isActive(image.brokers.get(id))) getOrInsert(byBroker, id, () => []).push(partition);
      }
    }
    if (leaderEpochs.size === 0) {
      this.#closeChannels();
      return;
    }
    this.#isQuerying = true;
    collectEach<[number, Partition[]], [number, BrokerLogEnds]>(
      [...byBroker],
      ([id, partitions], done) => {
        const brokerEpoch = image.brokers.get(id)?.epoch ?? -1;
        const channel = getOrInsert(this.#channels, id, () => openChannel(`broker-${nodeId}-repair`, id));
        queryReplicaLogEnds(channel, partitions, timeoutMs, (ends) => done([id, { brokerEpoch, ends }]));
      },
      (logEnds) => this.#chooseLeaders(leaderEpochs, new Map(logEnds)),
    );
  }

  #chooseLeaders(leaderEpochs: ReadonlyMap<Partition, number>, logEnds: ReadonlyMap<number, BrokerLogEnds>): void {
    this.#isQuerying = false;
    if (this.#isClosed) return;
    this.#scheduleQuery(RETRY_BACKOFF_MS);
    for (const [partition, leaderEpoch] of leaderEpochs) {
      const recovery = this.#recoveries.get(partition);
      if (recovery === undefined || !this.#needsLogEnds(partition, recovery)) continue;
      // Another leader may have changed the logs meanwhile.
      if (partition.leaderEpoch === leaderEpoch) this.#chooseLeader(partition, recovery, logEnds);
      else this.#scheduleQuery(0);
    }
  }

  #chooseLeader(partition: Partition, recovery: Recovery, logEnds: ReadonlyMap<number, BrokerLogEnds>): void {
    const { nodeId, clock, logger, timeoutMs } = this.#options;
    const endOf = (id: number): ReplicaLogEnd | undefined => logEnds.get(id)?.ends.get(partition);
    const others = this.#otherReplicas(partition);
    const awaited = others.filter((id) => endOf(id) === undefined);
    if (recovery.phase === 'suspect') {
      recovery.verifyDeadlineMs ??= clock.monotonicMs() + timeoutMs;
      const holder = others.find((id) => (endOf(id)?.endOffset ?? 0) > 0);
      if (holder !== undefined) {
        logger.error(`${partition} was found empty here, though broker ${holder} has records of it`);
        recovery.phase = 'lost';
        this.advanceRecovery(partition);
      } else if (awaited.length === 0 || clock.monotonicMs() >= recovery.verifyDeadlineMs) {
        this.#recoveries.delete(partition);
        this.onMayLeadChanged(partition);
      }
      return;
    }
    if (awaited.length > 0 && recovery.awaited.length === 0) {
      logger.warn(`${partition} has no leader until it is known which records the brokers [${awaited}] have`);
    }
    recovery.awaited = awaited;
    if (awaited.length > 0) {
      this.#assignDirectory(partition, LOST_DIRECTORY);
      return;
    }
    let best = { id: nodeId, endOffset: readableEndOf(partition), latestEpoch: partition.log.latestEpoch ?? -1 };
    // The first of equal logs wins. Another lost replica reports the end of its log even if its last records are missing.
    const isLost = (id: number): number => Number(this.#directoryOf(partition, id) === LOST_DIRECTORY);
    for (const id of others.toSorted((one, other) => isLost(one) - isLost(other))) {
      const end = endOf(id);
      if (end !== undefined && isBetter(end, best, recovery.formerEndOffset ?? 0)) best = { id, ...end };
    }
    if (best.id === nodeId) this.#unblockLeadership(partition, recovery, false);
    else if (partition.registration.leader !== nodeId) this.#assignOwnDirectory(partition);
    else this.#transferLeadership(partition, best.id, logEnds.get(best.id)?.brokerEpoch ?? -1);
  }

  // When the metadata has the new ISR, `advanceRecovery` takes this replica out of it. After an error, the next round
  // tries again.
  #transferLeadership(partition: Partition, successor: number, successorEpoch: number): void {
    const { nodeId, logger, brokerEpoch } = this.#options;
    const { leaderEpoch, partitionEpoch } = partition;
    const isr = [
      { brokerId: nodeId, brokerEpoch: brokerEpoch() },
      { brokerId: successor, brokerEpoch: successorEpoch },
    ];
    partition.alterIsr({ leaderEpoch, partitionEpoch, leaderRecoveryState: RECOVERED, isr }, ({ error }) => {
      if (error !== undefined) return;
      rareBranch('a replica that has lost records hands over its partition');
      logger.warn(`${partition} is left to broker ${successor}, which has the most of its records`);
      if (supportsDirectoryAssignment(this.#options.image.metadataVersion)) return;
      logger.error(`${partition} has no leader until this broker restarts, because metadata.version is below 3.7-IV2`);
    });
  }

  /** The losses since the start of this process, in partitions that still exist. */
  list(): ReplicaLoss[] {
    return [...this.#finished, ...this.#recoveries].flatMap(
      ([replica, { phase, isReported, formerEndOffset, awaited }]) => {
        if (phase === 'suspect' || (!isReported && phase !== 'lost')) return [];
        const { topic, partition, registration } = replica;
        const follows = registration.leader >= 0 && registration.leader !== this.#options.nodeId;
        const state = phase !== 'lost' ? phase : follows ? 'copying' : 'waiting';
        return { topic, partition, formerEndOffset, state, awaited: state === 'waiting' ? awaited : [] };
      },
    );
  }

  /** Called when the partition is no longer on this broker. */
  remove(partition: Partition): void {
    this.#recoveries.delete(partition);
    this.#finished.delete(partition);
  }

  #closeChannels(): void {
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#closeChannels();
  }
}

/** After a clean shutdown, a log keeps its end offset when it loses its last segments. It no longer knows their producers. */
function readableEndOf({ log: { corruptions, logEndOffset } }: Partition): number {
  const last = corruptions.at(-1);
  return last?.kind === 'missing' && last.nextOffset === logEndOffset ? last.firstOffset : logEndOffset;
}

/** A log with a newer epoch is better than a longer one, which may end with records that were never committed (KIP-966). */
function isBetter(one: ReplicaLogEnd, other: ReplicaLogEnd, formerEndOffset: number): boolean {
  const reaches = ({ endOffset }: ReplicaLogEnd): number => Number(endOffset >= Math.max(1, formerEndOffset));
  const difference =
    reaches(one) - reaches(other) || one.latestEpoch - other.latestEpoch || one.endOffset - other.endOffset;
  return difference > 0;
}
