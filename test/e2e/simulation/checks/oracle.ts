import type { Random } from '../../../../src/common/base/random.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import type { Partition } from '../../../../src/server/broker/partitions/partition.ts';
import { originOf, textAt } from '../clients/simulated-record.ts';
import type { ClusterObserver, SimulatedCluster, SimulatedNode } from '../simulated-cluster.ts';
import { TransactionLedger } from '../transactions/ledger.ts';
import {
  batchesOf,
  CommittedPartition,
  type DamagedRecords,
  type HeldRecords,
  isDamageOf,
} from './committed-partition.ts';
import { afterPowerFailure, durabilityProblem, type KeptLog, keptLogProblem } from './durability.ts';
import { Promptness } from './promptness.ts';
import { RetentionCheck } from './retention.ts';
import { cleanerCheckpointProblem, sideFileProblem } from './side-files.ts';

/** The state of a replica at the last check. A restarted broker has new ones. */
interface WatchedReplica {
  readonly committed: CommittedPartition;
  /** The end of the part of the log that was compared with the committed records. */
  verified: number;
  /** The committed records that the replica has in that part. */
  held: HeldRecords;
  /** The last epoch in which the replica led. Within an epoch, the offsets of a leader never go back. */
  ledEpoch: number;
  ledHighWatermark: number;
  ledLogStartOffset: number;
  /** The partition epoch at the last check, if the ISR was below min.insync.replicas. */
  underMinIsrEpoch: number | undefined;
  logStartOffset: number;
  logEndOffset: number;
  sizeBytes: number;
  swapCount: number;
  segmentCount: number;
  highWatermark: number;
  leaderEpoch: number;
  isLeader: boolean;
  /** The replicas that count for the high watermark; only a leader knows them. */
  maximalIsr: readonly number[] | undefined;
  committedEndOffset: number;
  maxLeaderEpoch: number;
}

/** Checks all partitions of all nodes after every event. */
export class PartitionOracle implements ClusterObserver {
  readonly #cluster: SimulatedCluster;
  readonly #partitions = new Map<string, CommittedPartition>();
  readonly #watched = new WeakMap<Partition, WatchedReplica>();
  readonly #compactedTopics = new Set(['__consumer_offsets', '__transaction_state']);
  readonly transactions = new TransactionLedger();
  /** The committed records in the logs of each node when its last process ended. The next start must find them again. */
  readonly #keptLogs = new Map<SimulatedNode, KeptLog[]>();
  readonly #random: Random;
  /** A check reads a log, which can trigger the broker's own lazy checks. So some seeds leave the side files alone. */
  readonly #checksSideFiles: boolean;
  readonly #promptness = new Promptness();
  readonly #retention = new RetentionCheck();
  /** Called when a replica has truncated its log. */
  onTruncation: ((node: SimulatedNode) => void) | undefined;
  /** Counts of what happened, summed over all replicas. */
  readonly counts = {
    committedRecords: 0,
    ackedRecords: 0,
    consumedRecords: 0,
    truncations: 0,
    expiredRecords: 0,
    surplusRecords: 0,
    rolledSegments: 0,
    compactions: 0,
    mergedSegments: 0,
    removedTombstones: 0,
    removedMarkers: 0,
    removedAborted: 0,
    repairs: 0,
    recoveredCompactedLogs: 0,
  };

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
    this.#random = cluster.forkRandom();
    this.#checksSideFiles = this.#random.int(3) > 0;
  }

  get partitions(): Iterable<CommittedPartition> {
    return this.#partitions.values();
  }

  get epochCount(): number {
    let count = 0;
    for (const { leaderOfEpoch } of this.#partitions.values()) count += leaderOfEpoch.size;
    return count;
  }

  committed(topicId: string, partition: number): CommittedPartition {
    const key = `${topicId}/${partition}`;
    const known = this.#partitions.get(key);
    if (known !== undefined) return known;
    const committed = new CommittedPartition(this.transactions);
    this.#partitions.set(key, committed);
    return committed;
  }

  /** Checks all nodes, or the given ones. Throws an Error at the first violation. */
  check(nodes: Iterable<SimulatedNode> = this.#cluster.nodes): void {
    for (const node of nodes) {
      // A process that has died in a write has no working files, and may be in any state.
      if (node.server === undefined || node.clock.isDead) continue;
      for (const partition of node.server.internals.replicaManager.partitions()) {
        this.#checkPartition(node, partition);
        this.#promptness.check(node, partition);
      }
    }
  }

  opened(node: SimulatedNode): void {
    const logManager = node.server?.internals.logManager;
    for (const kept of this.#keptLogs.get(node) ?? []) {
      const { topic, partition, committed, start, end } = kept;
      const log = logManager?.get(topic, partition);
      if (log === undefined && logManager?.hasOfflineDirectories && !node.hasWrittenAll) continue;
      if (log !== undefined && committed.isSecret(log, node.clock.monotonicMs())) continue;
      const held: HeldRecords = new Map();
      const problem = keptLogProblem(kept, log, held);
      if (problem !== undefined) throw new Error(`after a start, ${topic}-${partition} on ${node.host} ${problem}`);
      if (committed.isCompacted && held.size < end - start && node.wasKilled) this.counts.recoveredCompactedLogs++;
    }
  }

  /** The committed records in the replicas that a running node has opened. */
  keptLogsOf(node: SimulatedNode): KeptLog[] {
    return [...(node.server?.internals.replicaManager.partitions() ?? [])].map((replica) => {
      const { topic, topicId, partition, log } = replica;
      const { committed, verified } = this.#watched.get(replica) ?? this.#watch(replica);
      const end = Math.min(verified, log.highWatermark);
      const syncedEnd = committed.endBefore(Math.min(end, log.recoveryPoint));
      return { topic, topicId, partition, committed, start: log.logStartOffset, end, syncedEnd };
    });
  }

  stopping(node: SimulatedNode, losesUnsynced: boolean): void {
    const logManager = node.server?.internals.logManager;
    const opened = this.keptLogsOf(node);
    // The process may have ended before it had the metadata of a log.
    const unopened = (this.#keptLogs.get(node) ?? []).filter(({ topic, topicId, partition, committed }) => {
      const exists = logManager === undefined || logManager.get(topic, partition)?.topicId === topicId;
      return exists && !opened.some((other) => other.committed === committed);
    });
    const kept = [...unopened, ...opened];
    this.#keptLogs.set(node, losesUnsynced ? kept.map(afterPowerFailure) : kept);
  }

  #watch(partition: Partition): WatchedReplica {
    const committed = this.committed(partition.topicId, partition.partition);
    // The share coordinator deletes the records that its snapshots replace.
    if (partition.topic === '__share_group_state') committed.deletableTo = Number.POSITIVE_INFINITY;
    const replica: WatchedReplica = {
      committed,
      verified: partition.log.logStartOffset,
      held: new Map(),
      ledEpoch: -1,
      ledHighWatermark: 0,
      ledLogStartOffset: 0,
      underMinIsrEpoch: undefined,
      logStartOffset: -1,
      logEndOffset: -1,
      sizeBytes: -1,
      swapCount: 0,
      segmentCount: 0,
      highWatermark: -1,
      leaderEpoch: -1,
      isLeader: false,
      maximalIsr: undefined,
      committedEndOffset: -1,
      maxLeaderEpoch: -1,
    };
    this.#watched.set(partition, replica);
    return replica;
  }

  #checkPartition(node: SimulatedNode, partition: Partition): void {
    const { log, isLeader, leaderEpoch } = partition;
    const { logStartOffset, logEndOffset, highWatermark, sizeBytes } = log;
    const maximalIsr = partition.leadership?.maximalIsr;
    const swapCount = node.disk.swapCounts.get(log.directory) ?? 0;
    const replica = this.#watched.get(partition) ?? this.#watch(partition);
    const { committed } = replica;
    committed.isCompacted ||= this.#compactedTopics.has(partition.topic);
    if (committed.isSecret(log, node.clock.monotonicMs())) {
      // This reads no records. Without it, a deposed leader would still count as the newest.
      if (isLeader) this.#checkLeader(node, partition, replica);
      return;
    }
    if (committed.damage !== undefined && committed.isRepaired(log, replica.held)) this.counts.repairs++;
    const isSame =
      replica.logEndOffset === logEndOffset &&
      replica.highWatermark === highWatermark &&
      replica.logStartOffset === logStartOffset &&
      replica.sizeBytes === sizeBytes &&
      replica.swapCount === swapCount &&
      replica.leaderEpoch === leaderEpoch &&
      replica.isLeader === isLeader &&
      replica.maximalIsr === maximalIsr &&
      replica.committedEndOffset === committed.endOffset &&
      replica.maxLeaderEpoch === committed.maxLeaderEpoch;
    if (isSame) return;
    if (logEndOffset < replica.logEndOffset) {
      this.counts.truncations++;
      for (const offset of replica.held.keys()) if (offset >= logEndOffset) replica.held.delete(offset);
      this.onTruncation?.(node);
    }
    if (replica.committed.isShortLived && replica.logStartOffset >= 0) {
      const reason = log.config.retentionBytes < 0 ? 'expiredRecords' : 'surplusRecords';
      this.counts[reason] += Math.max(0, logStartOffset - replica.logStartOffset);
    }
    if (replica.logEndOffset === logEndOffset && replica.logStartOffset === logStartOffset) {
      // A compaction may also change only the delete horizons of tombstones.
      const isCompacted = replica.sizeBytes !== sizeBytes || replica.swapCount !== swapCount;
      if (isCompacted) this.#checkCompacted(node, partition, replica);
    }
    this.#checkChanged(node, partition, replica);
    if (committed.isShortLived) this.#retention.check(node, partition, committed);
    // A log is new after a start. Otherwise only a truncation and a compaction rewrite its side files.
    if (replica.logEndOffset < 0 || logEndOffset < replica.logEndOffset || swapCount !== replica.swapCount)
      this.#checkSideFiles(node, partition, committed);
    else if (
      logEndOffset > Math.max(replica.logEndOffset, logStartOffset) &&
      (log.cleanerCheckpoint ?? 0) > Math.max(replica.logEndOffset, logStartOffset)
    )
      throw new Error(`${partition} on ${node.host} counts its new records as compacted`);
    replica.verified = Math.min(replica.verified, logEndOffset);
    const segmentCount = log.segmentBaseOffsets.length;
    if (replica.segmentCount > 0) this.counts.rolledSegments += Math.max(0, segmentCount - replica.segmentCount);
    Object.assign(replica, { logEndOffset, highWatermark, logStartOffset, sizeBytes, swapCount, segmentCount });
    Object.assign(replica, { leaderEpoch, isLeader, maximalIsr });
    replica.committedEndOffset = committed.endOffset;
    replica.maxLeaderEpoch = committed.maxLeaderEpoch;
  }

  #checkSideFiles(node: SimulatedNode, { log }: Partition, committed: CommittedPartition): void {
    // A process whose disk has failed is about to end, and may have been interrupted anywhere.
    if (!this.#checksSideFiles || !committed.isWhole(log) || node.lastFailedLife === node.life) return;
    const problem =
      sideFileProblem(log, committed, this.#random) ??
      durabilityProblem(log, node.disk) ??
      (node.hasWrittenAll ? cleanerCheckpointProblem(log, committed) : undefined);
    if (problem !== undefined) throw new Error(`${log.topicPartition} on ${node.host} ${problem}`);
  }

  // Compaction replaced segments, or retention removed some. The rest is compared again.
  #checkCompacted(node: SimulatedNode, partition: Partition, replica: WatchedReplica): void {
    const { log } = partition;
    const { committed, verified, held } = replica;
    const left: HeldRecords = new Map();
    // The check of a repair can have added records from `verified` on. They are compared later.
    for (const offset of held.keys()) if (offset < log.logStartOffset || offset >= verified) held.delete(offset);
    const problem =
      committed.difference(log, log.logStartOffset, verified, left) ??
      committed.tooEarly(held, left, log.segmentBaseOffsets.at(-1) ?? 0, node.clock.latestMs) ??
      // The producer may have a newer batch that is not committed yet. A deposed leader may have other records up to the same end.
      committed.forgottenProducer(log, log.logEndOffset !== verified || verified !== committed.endOffset);
    if (problem !== undefined) throw new Error(`${partition} on ${node.host} was compacted and ${problem}`);
    replica.held = left;
    if (!committed.isCompacted) return;
    this.counts.compactions++;
    this.counts.mergedSegments += Math.max(0, replica.segmentCount - log.segmentBaseOffsets.length);
    for (const [offset, horizonMs] of held) {
      if (left.has(offset)) continue;
      const kind = committed.kindAt(offset);
      if (kind === 'marker') this.counts.removedMarkers++;
      else if (kind === 'aborted') this.counts.removedAborted++;
      else if (horizonMs !== undefined) this.counts.removedTombstones++;
    }
  }

  #checkChanged(node: SimulatedNode, partition: Partition, replica: WatchedReplica): void {
    const { log } = partition;
    const { committed, verified } = replica;
    const isNewest = partition.isLeader && this.#checkLeader(node, partition, replica);
    const { highWatermark, logStartOffset, logEndOffset } = log;
    if (logStartOffset > highWatermark) {
      throw new Error(
        `${partition} on ${node.host} starts at ${logStartOffset}, above its high watermark ${highWatermark}`,
      );
    }
    if (isNewest) this.#checkInSync(node, partition);
    if (highWatermark > committed.endOffset) this.#learn(node, partition, committed);
    const deletableTo = committed.isShortLived ? committed.endOffset : committed.deletableTo;
    if (logStartOffset > Math.min(deletableTo, committed.endOffset)) {
      throw new Error(
        `${partition} on ${node.host} starts at ${logStartOffset}, but ${committed.endOffset} records are committed and only those before ${deletableTo} may be deleted`,
      );
    }
    committed.deletedTo = Math.max(committed.deletedTo, logStartOffset);
    const limit = isNewest ? committed.endOffset : Math.min(highWatermark, committed.endOffset);
    if (logEndOffset < Math.min(verified, limit) || (isNewest && logEndOffset < committed.endOffset)) {
      const role = isNewest ? `leader of epoch ${partition.leaderEpoch}` : 'follower';
      throw new Error(
        `${partition} on ${node.host}, ${role}, ends at ${logEndOffset}, but ${committed.endOffset} were committed`,
      );
    }
    const from = Math.max(verified, logStartOffset);
    if (limit > from) {
      const problem = committed.difference(log, from, limit, replica.held);
      if (problem !== undefined) throw new Error(`${partition} on ${node.host} ${problem}`);
      replica.verified = limit;
    }
  }

  // Returns true when no leader of a later epoch is known.
  #checkLeader(node: SimulatedNode, partition: Partition, replica: WatchedReplica): boolean {
    const { leaderEpoch, log } = partition;
    const { committed, ledHighWatermark, ledLogStartOffset } = replica;
    const known = committed.leaderOfEpoch.get(leaderEpoch);
    if (known === undefined) committed.leaderOfEpoch.set(leaderEpoch, node.id);
    else if (known !== node.id) {
      throw new Error(`${partition} has two leaders in epoch ${leaderEpoch}: n${known} and ${node.host}`);
    }
    const { highWatermark, logStartOffset } = log;
    const hasLed = replica.ledEpoch === leaderEpoch;
    if (hasLed && (highWatermark < ledHighWatermark || logStartOffset < ledLogStartOffset)) {
      throw new Error(
        `${partition}: the leader ${node.host} went back from log start ${ledLogStartOffset} and high watermark ${ledHighWatermark} to ${logStartOffset} and ${highWatermark}`,
      );
    }
    // Only this lets the controller elect a replica that has left a small ISR (KIP-966).
    const minSize = Math.min(this.#cluster.minInsyncReplicas, partition.registration.replicas.length);
    const isUnderMinIsr = partition.isr.length < minSize;
    // One event can bring the leader two changes: an ISR that is large enough, and a small one again.
    const partitionEpoch = partition.leadership?.partitionEpoch ?? -1;
    const staysUnderMinIsr = isUnderMinIsr && partitionEpoch - (replica.underMinIsrEpoch ?? -Infinity) < 2;
    if (hasLed && highWatermark > ledHighWatermark && staysUnderMinIsr)
      throw new Error(`${partition} on ${node.host} commits records with the ISR ${partition.isr}`);
    replica.underMinIsrEpoch = isUnderMinIsr ? partitionEpoch : undefined;
    replica.ledEpoch = leaderEpoch;
    replica.ledHighWatermark = highWatermark;
    replica.ledLogStartOffset = logStartOffset;
    committed.maxLeaderEpoch = Math.max(committed.maxLeaderEpoch, leaderEpoch);
    return leaderEpoch === committed.maxLeaderEpoch;
  }

  // Each replica that counts for the high watermark must have all records below it. A replica that is not yet in the ISR
  // must have all records from before the leader epoch, too.
  #checkInSync(node: SimulatedNode, leader: Partition): void {
    const { leadership, leaderEpoch, topicId } = leader;
    if (leadership === undefined) return;
    for (const id of leadership.maximalIsr) {
      const { isReady, server } = this.#cluster.nodes.find((candidate) => candidate.id === id) ?? {};
      const internals = isReady ? server?.internals : undefined;
      const follower = leadership.followers.get(id);
      const replica = internals?.replicaManager.get(leader.topic, leader.partition);
      // A restarted broker may have lost records, and in another leader epoch the log may have been truncated.
      if (follower === undefined || replica?.topicId !== topicId || replica.leaderEpoch !== leaderEpoch) continue;
      // The leader learns of the restart from the metadata, which remove the follower from the ISR.
      const epochs = [internals, node.server?.internals].map((known) => known?.loader.image.brokers.get(id)?.epoch);
      if (epochs.some((epoch) => epoch !== follower.brokerEpoch)) continue;
      // A replica that has found a loss does not lead, and is on its way out of the ISR.
      if (internals?.logManager.lostLogs.endOffsetOf(replica.log.topicPartition) !== undefined) continue;
      const { logEndOffset } = replica.log;
      const needed = Math.max(leader.log.highWatermark, leadership.isr.includes(id) ? 0 : leadership.epochStartOffset);
      if (logEndOffset >= needed) continue;
      throw new Error(
        `${leader} on ${node.host}, high watermark ${leader.log.highWatermark}, epoch from ${leadership.epochStartOffset}, has n${id} in its ISR, which ends at ${logEndOffset}`,
      );
    }
  }

  #learn(node: SimulatedNode, partition: Partition, committed: CommittedPartition): void {
    const { log } = partition;
    // The share coordinator can delete records in the event that commits them.
    const from = Math.max(committed.endOffset, Math.min(log.logStartOffset, committed.deletableTo));
    for (const [offset, bytes] of batchesOf(log, from, log.highWatermark)) {
      if (from > committed.endOffset) committed.skipTo(offset);
      const problem = committed.learn(offset, bytes, (at, text) => {
        if (!partition.topic.startsWith('__')) this.#learnRecord(node, partition, committed, at, text);
      });
      if (problem !== undefined) throw new Error(`${partition} on ${node.host} ${problem}`);
    }
  }

  #learnRecord(
    node: SimulatedNode,
    partition: Partition,
    committed: CommittedPartition,
    offset: number,
    text: string,
  ): void {
    this.counts.committedRecords++;
    const written = originOf(text);
    const acked = committed.unseenAcks.get(offset);
    committed.unseenAcks.delete(offset);
    if (acked !== undefined && acked !== text) {
      throw new Error(`${partition}: ${acked} was acknowledged at ${offset}, but ${text} was committed there`);
    }
    if (written === undefined || committed.kindAt(offset) === 'open') return;
    const last = committed.lastSequences.get(written.producer) ?? -1;
    if (written.sequence !== last + 1 && !committed.isShortLived) {
      throw new Error(
        `${partition} on ${node.host}: ${text} was committed at ${offset} after sequence number ${last} of its producer`,
      );
    }
    committed.lastSequences.set(written.producer, written.sequence);
  }

  /** Notes that a producer got an acknowledgement for `value` at `offset`. */
  acked(topicId: string, partition: number, offset: number, value: string): void {
    const committed = this.committed(topicId, partition);
    if (committed.isDoomed) return;
    this.counts.ackedRecords++;
    const producer = originOf(value)?.producer ?? '';
    committed.lastAcked.set(producer, Math.max(offset, committed.lastAcked.get(producer) ?? -1));
    const known = committed.textAt(offset);
    if (known === undefined) {
      // The leader may have died before the oracle saw the record. The other replicas must have it.
      if (offset < committed.endOffset) throw new Error(`${value} was acknowledged at ${offset}, which is empty`);
      committed.unseenAcks.set(offset, value);
    } else if (known !== value) throw new Error(`${value} was acknowledged at ${offset}, but ${known} is there`);
  }

  /** Notes that a consumer read `value` at `offset`. */
  consumed(topicId: string, partition: number, offset: number, value: string): void {
    const committed = this.committed(topicId, partition);
    if (committed.isDoomed) return;
    this.counts.consumedRecords++;
    const known = committed.textAt(offset);
    if (known === undefined && offset >= committed.endOffset) committed.unseenAcks.set(offset, value);
    else if (known !== value) throw new Error(`a consumer read ${value} at ${offset}, but ${known} is there`);
  }

  endOffset(topicId: string, partition: number): number {
    return this.committed(topicId, partition).endOffset;
  }

  /** Notes that the topic will be deleted. From now on, nothing is promised for it. */
  doom(topicId: string, partitionCount: number): void {
    for (let partition = 0; partition < partitionCount; partition++) this.committed(topicId, partition).isDoomed = true;
  }

  /** Notes that records of a replica were damaged on its disk. Other replicas must restore them. */
  damaged(partition: Partition, damage: DamagedRecords): void {
    this.committed(partition.topicId, partition.partition).damage = damage;
  }

  /** Notes that a stopped node has lost all records of a replica. Other replicas must restore them. */
  lost(node: SimulatedNode, { topicId, partition }: Partition): void {
    const others = this.#keptLogs.get(node)?.filter((kept) => kept.topicId !== topicId || kept.partition !== partition);
    this.#keptLogs.set(node, others ?? []);
  }

  /** Lets the oracle read all damaged logs from now on. */
  revealDamage(): void {
    for (const committed of this.#partitions.values()) committed.reveal();
  }

  /** True while a replica has damage that is not repaired. */
  get hasDamage(): boolean {
    for (const { damage } of this.#partitions.values()) if (damage !== undefined) return true;
    return false;
  }

  /** Notes that topics with this name may be compacted from now on. */
  compact(topic: string): void {
    this.#compactedTopics.add(topic);
  }

  /** Notes that the topic has the shortest possible retention. */
  expire(topicId: string, partition: number): void {
    this.committed(topicId, partition).isShortLived = true;
  }

  isShortLived(topicId: string, partition: number): boolean {
    return this.committed(topicId, partition).isShortLived;
  }

  /**
   * The highest offset up to which records may be deleted. Each of the producers must keep one record: a restarted broker
   * does not know a producer without records, and would write its repeated batches again, as Kafka does.
   */
  deletableTo(topicId: string, partition: number, producers: readonly string[]): number {
    const { lastAcked } = this.committed(topicId, partition);
    return Math.max(0, Math.min(...producers.map((producer) => lastAcked.get(producer) ?? 0)));
  }

  /** Notes that a request will delete all records before `offset`. */
  willDelete(topicId: string, partition: number, offset: number): void {
    const committed = this.committed(topicId, partition);
    committed.deletableTo = Math.max(committed.deletableTo, offset);
  }

  /** Checks that no record is missing between the `position` of a consumer and the `offset` that it got next. */
  jumped(topicId: string, partition: number, position: number, offset: number): void {
    const committed = this.committed(topicId, partition);
    const missing = committed.isDoomed ? undefined : committed.missing(position, offset);
    if (missing !== undefined) throw new Error(`a consumer at ${position} got ${offset} next: it ${missing}`);
  }

  /** Checks that all records may be gone between the `position` of a consumer and the `offset` it was sent to. */
  skipped(topicId: string, partition: number, position: number, offset: number): void {
    const { deletableTo, isDoomed, isShortLived } = this.committed(topicId, partition);
    if (isDoomed || isShortLived || (position < offset && offset <= deletableTo)) return;
    throw new Error(
      `a consumer at ${position} was sent to ${offset}, but only records before ${deletableTo} may be gone`,
    );
  }

  /** The last sequence number of a producer in the log of the newest leader, committed or not; -1 = none. */
  lastWritten(producer: string, topicId: string, index: number): number {
    const committed = this.committed(topicId, index);
    let last = committed.lastSequences.get(producer) ?? -1;
    for (const node of this.#cluster.nodes) {
      for (const partition of node.server?.internals.replicaManager.partitions() ?? []) {
        const isNewest = partition.isLeader && partition.leaderEpoch === committed.maxLeaderEpoch;
        if (!isNewest || partition.topicId !== topicId || partition.partition !== index) continue;
        for (const [, bytes] of batchesOf(partition.log, committed.endOffset, partition.log.logEndOffset)) {
          forEachRecord(bytes, (cursor) => {
            const written = originOf(textAt(cursor));
            if (written?.producer === producer) last = Math.max(last, written.sequence);
          });
        }
      }
    }
    return last;
  }

  /** Checks that no acknowledged record is lost. The caller calls this when everything has settled. */
  checkSettled(): void {
    this.check();
    this.transactions.checkSettled();
    for (const { server, host } of this.#cluster.nodes) {
      for (const partition of server?.internals.replicaManager.partitions() ?? []) {
        const committed = this.committed(partition.topicId, partition.partition);
        const problem = committed.wrongOutcome(partition.log) ?? committed.undeletedKey(partition.log);
        if (problem !== undefined) throw new Error(`${partition} on ${host} ${problem}`);
      }
    }
    for (const [key, { unseenAcks, isDoomed }] of this.#partitions) {
      if (isDoomed) continue;
      for (const [offset, value] of unseenAcks) {
        throw new Error(`partition ${key}: ${value} was acknowledged or consumed at ${offset} and is lost`);
      }
    }
  }

  /** True when all replicas have all committed records, and know that they are committed and stable. */
  get isEven(): boolean {
    for (const node of this.#cluster.nodes) {
      for (const partition of node.server?.internals.replicaManager.partitions() ?? []) {
        const { endOffset, damage, hasOpenTransaction } = this.committed(partition.topicId, partition.partition);
        const { logEndOffset, highWatermark } = partition.log;
        if (hasOpenTransaction || partition.log.lastStableOffset !== endOffset) return false;
        if (highWatermark !== endOffset || logEndOffset !== endOffset || isDamageOf(damage, partition.log))
          return false;
      }
    }
    return true;
  }
}
