import type { Timer } from '../../../base/clock.ts';
import { collectEach } from '../../../base/collector.ts';
import { getOrInsert } from '../../../base/get-or-insert.ts';
import { LOST_DIRECTORY, MIGRATING_DIRECTORY, UNASSIGNED_DIRECTORY, type Uuid } from '../../../base/uuid.ts';
import type { LogManager } from '../../../log/log-manager.ts';
import { RECOVERED } from '../../../metadata/partition-registration.ts';
import { supportsDirectoryAssignment } from '../../../metadata/record-versions.ts';
import { isActive } from '../../../metadata/registrations.ts';
import type { NodeLink } from '../../../network/node-network.ts';
import type { FromNode } from '../../config/node-context.ts';
import type { Partition } from '../partition.ts';
import type { DirectoryAssignments } from './directory-assignments.ts';
import { askReplicaEnds, type ReplicaEnd } from './replica-ends.ts';

export interface LostReplicasOptions extends FromNode<'nodeId' | 'clock' | 'logger' | 'image'> {
  readonly logManager: LogManager;
  readonly assignments: Pick<DirectoryAssignments, 'assign'>;
  /** The timeout of a request to another broker, and of the verification of a loss that is only suspected. */
  readonly timeoutMs: number;
  brokerEpoch(): number;
  link(clientId: string, brokerId: number): Pick<NodeLink, 'send' | 'close'>;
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

interface Case {
  /** `doubtful`: it is empty after an unclean stop, and may always have been. After `lost` it may lead again. */
  phase: 'doubtful' | 'lost' | 'restored' | 'gone';
  /** True for a newly detected loss; false for a LOST directory assignment left by an earlier recovery. */
  isReported: boolean;
  readonly formerEndOffset: number | undefined;
  /** True when the controller has had its chance to elect another replica. */
  hasStoodBack: boolean;
  /** True when the replica was outside the ISR since it was last elected. A leader adds it only when it has caught up. */
  wasOutsideIsr: boolean;
  /** The monotonic time at which a suspected loss is dismissed even if some replicas have not responded. */
  doubtEndMs: number | undefined;
  awaited: readonly number[];
}

/** The log ends that one broker reported. Its epoch proves that it has not restarted since. */
interface Answers {
  readonly brokerEpoch: number;
  readonly ends: ReadonlyMap<Partition, ReplicaEnd>;
}

const RETRY_MS = 200;
const MAX_PER_REQUEST = 10_000;

/**
 * Keeps replicas that have lost records from leading, because their followers would truncate those records, too.
 *
 * Such a replica reports its data dir as lost (KIP-858), so the controller elects another one. When the controller
 * knows no other that has all records, this broker queries the log ends of all replicas. It lets itself be elected
 * without serving, adds the best of them to the ISR, and resigns again. If its own log is the best, it leads.
 */
export class LostReplicas {
  /** Called when a blocked replica may lead again. */
  onReleased: (partition: Partition) => void = () => {};
  readonly #options: LostReplicasOptions;
  readonly #cases = new Map<Partition, Case>();
  /** Kept for the doctor. */
  readonly #closed = new Map<Partition, Case>();
  readonly #links = new Map<number, Pick<NodeLink, 'send' | 'close'>>();
  #timer: Timer | undefined;
  #isAsking = false;
  #isClosed = false;

  constructor(options: LostReplicasOptions) {
    this.#options = options;
  }

  /**
   * Checks a replica that is new to this process for lost records.
   * @param wasMissing true when it had no directory
   * @param existedAtStartup true when the metadata had the replica before this process started
   */
  examine(partition: Partition, wasMissing: boolean, isFromBefore: boolean): void {
    const { logManager, logger } = this.#options;
    const directory = this.#directoryOf(partition);
    const isReserved = [UNASSIGNED_DIRECTORY, MIGRATING_DIRECTORY, LOST_DIRECTORY].includes(directory);
    const isGone = !isReserved && ![...logManager.directoryIds.values()].includes(directory);
    const { log, registration } = partition;
    if (logManager.lost.endOffsetOf(log.topicPartition) !== undefined) this.#open(partition, 'lost', true);
    else if (!isFromBefore || log.logEndOffset > 0) return;
    else if (isGone) {
      const effect = 'only another replica can bring its records back';
      if (wasMissing) logger.error(`${partition} was in a log directory that is gone: ${effect}`);
      this.#open(partition, 'lost', wasMissing);
    } else if (registration.replicas.length > 1 && logManager.previousBrokerEpoch < 0) {
      // The checkpoints are some seconds behind, so they may not know the first records.
      this.#open(partition, 'doubtful', true);
    }
  }

  #open(partition: Partition, phase: Case['phase'], isReported: boolean): Case {
    const formerEndOffset = this.#options.logManager.lost.endOffsetOf(partition.log.topicPartition);
    const progress = { hasStoodBack: false, wasOutsideIsr: false, doubtEndMs: undefined, awaited: [] };
    const opened = { phase, isReported, formerEndOffset, ...progress };
    this.#cases.set(partition, opened);
    return opened;
  }

  /** True while the replica must not lead, whatever the metadata says. */
  holdsBack(partition: Partition): boolean {
    const phase = this.#cases.get(partition)?.phase;
    return phase === 'lost' || phase === 'doubtful';
  }

  /** True while this class decides which data dir is reported to the controller. */
  decidesDirectory(partition: Partition): boolean {
    return this.#cases.get(partition)?.phase === 'lost';
  }

  /** Takes the next step for a replica; called when it has its new metadata. */
  consider(partition: Partition): void {
    const isMarked = this.#directoryOf(partition) === LOST_DIRECTORY;
    const known = this.#cases.get(partition) ?? (isMarked ? this.#open(partition, 'lost', false) : undefined);
    if (known === undefined) return;
    const { nodeId } = this.#options;
    const { leader, isr, replicas } = partition.registration;
    const hasOtherLeader = leader >= 0 && leader !== nodeId;
    if (known.phase === 'doubtful') {
      if (isMarked) Object.assign(known, { phase: 'lost', isReported: false });
      else if (hasOtherLeader) this.#cases.delete(partition);
      else if (leader === nodeId) this.#askIn(0);
    }
    if (known.phase === 'lost') {
      known.wasOutsideIsr = leader !== nodeId && (known.wasOutsideIsr || !isr.includes(nodeId));
      known.hasStoodBack ||= isMarked || !supportsDirectoryAssignment(this.#options.image.metadataVersion);
      if (hasOtherLeader && isr.includes(nodeId) && known.wasOutsideIsr) this.#release(partition, known, true);
      else if (replicas.length === 1) this.#release(partition, known, false);
      else if (!hasOtherLeader && known.hasStoodBack && this.#isHeir(partition)) this.#askIn(0);
      else if (!hasOtherLeader || isr.includes(nodeId)) this.#assign(partition, LOST_DIRECTORY);
    } else if (known.phase !== 'doubtful') this.#comeBack(partition, known);
  }

  #directoryOf({ registration: { directories, replicas } }: Partition): Uuid {
    return directories[replicas.indexOf(this.#options.nodeId)] ?? UNASSIGNED_DIRECTORY;
  }

  // True when the controller has elected this replica and nobody can take over, or would elect it if its data dir were online.
  #isHeir({ registration: { leader, isr, elr, lastKnownElr } }: Partition): boolean {
    const { nodeId } = this.#options;
    if (leader >= 0) return leader === nodeId && isr.length === 1;
    return [isr, elr, lastKnownElr].find((candidates) => candidates.length > 0)?.includes(nodeId) === true;
  }

  #assign(partition: Partition, directoryId: Uuid | undefined): void {
    const { image, assignments } = this.#options;
    if (directoryId === undefined || !supportsDirectoryAssignment(image.metadataVersion)) return;
    if (directoryId === LOST_DIRECTORY && this.#directoryOf(partition) === LOST_DIRECTORY) return;
    assignments.assign(partition.topicId, partition.partition, directoryId);
  }

  // A controller elects by the data dir that a replica had before the request. So only a second request gets it elected.
  #standForElection(partition: Partition): void {
    const { logManager } = this.#options;
    const path = logManager.directoryOf(partition.topic, partition.partition) ?? '';
    this.#assign(partition, logManager.directoryIds.get(path));
  }

  #comeBack(partition: Partition, known: Case): void {
    const isLeaderless = partition.registration.leader < 0 && this.#isHeir(partition);
    if (isLeaderless || this.#directoryOf(partition) === LOST_DIRECTORY) {
      this.#standForElection(partition);
      this.#askIn(RETRY_MS);
      return;
    }
    this.#cases.delete(partition);
    if (known.isReported) this.#closed.set(partition, known);
  }

  #release(partition: Partition, known: Case, hasCaughtUp: boolean): void {
    const { logger, logManager } = this.#options;
    const { logEndOffset, sizeBytes, topicPartition } = partition.log;
    const { formerEndOffset } = known;
    const isRestored = formerEndOffset === undefined ? hasCaughtUp || sizeBytes > 0 : logEndOffset >= formerEndOffset;
    known.phase = isRestored ? 'restored' : 'gone';
    logManager.forgetLoss(topicPartition);
    if (known.isReported && isRestored) logger.warn(`${partition} is in sync again after the loss of its records`);
    else if (known.isReported) {
      const message = `${partition} goes on at offset ${logEndOffset}, because no replica has the lost records`;
      logManager.damage.report(partition, {
        kind: 'truncated',
        firstOffset: logEndOffset,
        nextOffset: formerEndOffset,
        message,
      });
    }
    this.onReleased(partition);
  }

  #askIn(delayMs: number): void {
    if (this.#isClosed || this.#isAsking) return;
    if (delayMs === 0) this.#timer?.cancel();
    else if (this.#timer !== undefined) return;
    this.#timer = this.#options.clock.schedule(delayMs, () => {
      this.#timer = undefined;
      this.#ask();
    });
  }

  #needsAnswers(partition: Partition, { phase, hasStoodBack }: Case): boolean {
    if (phase === 'doubtful') return partition.registration.leader === this.#options.nodeId;
    return phase === 'lost' && hasStoodBack && this.#isHeir(partition);
  }

  // A broker that was unregistered does not come back.
  #othersOf({ registration }: Partition): number[] {
    const { nodeId, image } = this.#options;
    return registration.replicas.filter((id) => id !== nodeId && image.brokers.has(id));
  }

  #ask(): void {
    const { nodeId, image, timeoutMs, link } = this.#options;
    const leaderEpochs = new Map<Partition, number>();
    const byBroker = new Map<number, Partition[]>();
    for (const [partition, known] of [...this.#cases]) {
      if (!this.holdsBack(partition)) this.#comeBack(partition, known);
      if (!this.#needsAnswers(partition, known) || leaderEpochs.size >= MAX_PER_REQUEST) continue;
      leaderEpochs.set(partition, partition.leaderEpoch);
      // The next round begins with the others.
      this.#cases.delete(partition);
      this.#cases.set(partition, known);
      for (const id of this.#othersOf(partition)) {
        if (isActive(image.brokers.get(id))) getOrInsert(byBroker, id, () => []).push(partition);
      }
    }
    if (leaderEpochs.size === 0) {
      this.#closeLinks();
      return;
    }
    this.#isAsking = true;
    collectEach<[number, Partition[]], [number, Answers]>(
      [...byBroker],
      ([id, partitions], answer) => {
        const brokerEpoch = image.brokers.get(id)?.epoch ?? -1;
        const toBroker = getOrInsert(this.#links, id, () => link(`broker-${nodeId}-repair`, id));
        askReplicaEnds(toBroker, partitions, timeoutMs, (ends) => answer([id, { brokerEpoch, ends }]));
      },
      (answers) => this.#decideAll(leaderEpochs, new Map(answers)),
    );
  }

  #decideAll(leaderEpochs: ReadonlyMap<Partition, number>, answers: ReadonlyMap<number, Answers>): void {
    this.#isAsking = false;
    if (this.#isClosed) return;
    this.#askIn(RETRY_MS);
    for (const [partition, leaderEpoch] of leaderEpochs) {
      const known = this.#cases.get(partition);
      if (known === undefined || !this.#needsAnswers(partition, known)) continue;
      // Another leader may have changed the logs meanwhile.
      if (partition.leaderEpoch === leaderEpoch) this.#decide(partition, known, answers);
      else this.#askIn(0);
    }
  }

  #decide(partition: Partition, known: Case, answers: ReadonlyMap<number, Answers>): void {
    const { nodeId, clock, logger, timeoutMs } = this.#options;
    const endOf = (id: number): ReplicaEnd | undefined => answers.get(id)?.ends.get(partition);
    const others = this.#othersOf(partition);
    const awaited = others.filter((id) => endOf(id) === undefined);
    if (known.phase === 'doubtful') {
      known.doubtEndMs ??= clock.monotonicMs() + timeoutMs;
      const holder = others.find((id) => (endOf(id)?.endOffset ?? 0) > 0);
      if (holder !== undefined) {
        logger.error(`${partition} was found empty here, though broker ${holder} has records of it`);
        known.phase = 'lost';
        this.consider(partition);
      } else if (awaited.length === 0 || clock.monotonicMs() >= known.doubtEndMs) {
        this.#cases.delete(partition);
        this.onReleased(partition);
      }
      return;
    }
    if (awaited.length > 0 && known.awaited.length === 0) {
      logger.warn(`${partition} has no leader until it is known which records the brokers [${awaited}] have`);
    }
    known.awaited = awaited;
    if (awaited.length > 0) {
      this.#assign(partition, LOST_DIRECTORY);
      return;
    }
    const { logEndOffset, latestEpoch = -1 } = partition.log;
    let best = { id: nodeId, endOffset: logEndOffset, latestEpoch };
    for (const id of others) {
      const end = endOf(id);
      if (end !== undefined && isBetter(end, best, known.formerEndOffset ?? 0)) best = { id, ...end };
    }
    if (best.id === nodeId) this.#release(partition, known, false);
    else if (partition.registration.leader !== nodeId) this.#standForElection(partition);
    else this.#handOver(partition, best.id, answers.get(best.id)?.brokerEpoch ?? -1);
  }

  // When the metadata has the new ISR, `consider` takes this replica out of it. After an error, the next round tries again.
  #handOver(partition: Partition, successor: number, successorEpoch: number): void {
    const { nodeId, logger, brokerEpoch } = this.#options;
    const { leaderEpoch, partitionEpoch } = partition;
    const isr = [
      { brokerId: nodeId, brokerEpoch: brokerEpoch() },
      { brokerId: successor, brokerEpoch: successorEpoch },
    ];
    partition.alterIsr({ leaderEpoch, partitionEpoch, leaderRecoveryState: RECOVERED, isr }, ({ error }) => {
      if (error !== undefined) return;
      logger.warn(`${partition} is left to broker ${successor}, which has the most of its records`);
      if (supportsDirectoryAssignment(this.#options.image.metadataVersion)) return;
      logger.error(`${partition} has no leader until this broker restarts, because metadata.version is below 3.7-IV2`);
    });
  }

  /** The losses since the start of this process, in partitions that still exist. */
  list(): ReplicaLoss[] {
    return [...this.#closed, ...this.#cases].flatMap(([replica, { phase, isReported, formerEndOffset, awaited }]) => {
      if (phase === 'doubtful' || (!isReported && phase !== 'lost')) return [];
      const { topic, partition, registration } = replica;
      const follows = registration.leader >= 0 && registration.leader !== this.#options.nodeId;
      const state = phase !== 'lost' ? phase : follows ? 'copying' : 'waiting';
      return { topic, partition, formerEndOffset, state, awaited: state === 'waiting' ? awaited : [] };
    });
  }

  /** Called when the partition is no longer on this broker. */
  forget(partition: Partition): void {
    this.#cases.delete(partition);
    this.#closed.delete(partition);
  }

  #closeLinks(): void {
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#closeLinks();
  }
}

/** A log with a newer epoch is better than a longer one, which may end with records that were never committed (KIP-966). */
function isBetter(one: ReplicaEnd, other: ReplicaEnd, formerEndOffset: number): boolean {
  const reaches = ({ endOffset }: ReplicaEnd): number => Number(endOffset >= Math.max(1, formerEndOffset));
  const difference =
    reaches(one) - reaches(other) || one.latestEpoch - other.latestEpoch || one.endOffset - other.endOffset;
  return difference > 0;
}
