import { randomUuid } from '../../../src/common/base/random.ts';
import type { MetadataImage } from '../../../src/server/metadata/metadata-image.ts';
import type { PartitionRegistration } from '../../../src/server/metadata/partition-registration.ts';
import { isDamageOf } from './checks/committed-partition.ts';
import { durableMetadataEnd } from './checks/durable-quorum.ts';
import type { PartitionOracle } from './checks/oracle.ts';
import { damageMetadata, loseMiddleSegment, loseRecords } from './file-damage.ts';
import { flipBitOf } from './flipped-bit.ts';
import { NetworkFaults } from './network-faults.ts';
import { pick, someOf } from './plan.ts';
import type { SimulatedCluster, SimulatedNode } from './simulated-cluster.ts';

const MAX_TRIES = 10;
const MAX_FULL_DISK_MS = 3000;
const SECRET_MS = 4000;
/** One in this many compactions kills the process; more of them do when much data is not synced. */
const SWAPS_A_DEATH = 16;
const UNSYNCED_SWAPS_A_DEATH = 3;
/** The number of renames when a compacted segment replaces others. */
const WRITES_OF_SWAP = 12;
/** One in this many truncations is followed by a power failure. */
const TRUNCATIONS_A_LOSS = 2;
const MAX_LOSS_DELAY_MS = 600;
const ELECTION_MS = 300;
const ELECTION_RESTARTS = 4;
const MAX_START_DELAY_MS = 2500;

export interface FaultsOptions {
  readonly cluster: SimulatedCluster;
  readonly oracle: PartitionOracle;
  /** True when brokers sync every write before they acknowledge it. Then any disk may lose its unsynced data at any time. */
  readonly flushesEach: boolean;
  /** True when the seed has only a few kinds of fault, and at least one that loses data. */
  readonly isBare: boolean;
  /** The hosts of the clients, which may be cut off, too. */
  clientHosts(): readonly string[];
}

/**
 * Chooses the faults of a scenario at random, within Kafka's promises.
 *
 * The faults stay within what Kafka promises to survive. Only one broker at a time loses unsynced data, unless all sync every write. A
 * broker that had a full disk is restarted before the end, as Kafka's would have to be.
 */
export class Faults {
  readonly #options: FaultsOptions;
  readonly #cluster: SimulatedCluster;
  readonly #network: NetworkFaults;
  /** The faults of this seed, and what ends them. Each returns false when it is not possible now. */
  readonly #kinds: readonly (() => boolean)[];
  /** Those of them that other faults would hardly ever leave room for. */
  readonly #kindsNeedingHealth: readonly (() => boolean)[];
  /** A node whose disk lost data. Until it has all records again, no other node may fail. */
  #forgetful: { readonly node: SimulatedNode; readonly life: number } | undefined;
  /** Happens when the process of the forgetful node has ended. */
  #afterEnd: (() => void) | undefined;
  #metadataEndAtLoss = 0;
  #isOver = false;
  #maxSkewMs = 0;
  /** The number of faults that happened. */
  count = 0;
  /** The number of times a machine lost its power, or a process died in the middle of a write. */
  lossCount = 0;
  fullDiskCount = 0;
  failedDiskCount = 0;
  flippedBitCount = 0;
  lostDirectoryCount = 0;
  pauseCount = 0;

  constructor(options: FaultsOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    for (const node of this.#cluster.nodes) node.disk.onSwap = (directory) => this.#onSwap(node, directory);
    options.oracle.onTruncation = (node) => this.#onTruncation(node);
    const { random } = this.#cluster;
    const network = new NetworkFaults(this.#cluster, options.clientHosts);
    this.#network = network;
    // A seed prefers some victims, too.
    const victims = someOf(random, [
      () => this.#any(),
      () => this.#any(),
      () => this.#leader(),
      () => this.#leader(),
      () => this.#quorumLeader(),
    ]);
    const victim = (): SimulatedNode | undefined => pick(random, victims)?.();
    const ending = (run: (node: SimulatedNode) => boolean) => (): boolean => this.#end(victim(), run);
    const needingHealth = [
      ending((node) => this.#losePower(node)),
      ending((node) => this.#flipBit(node)),
      ending((node) => this.#flipBit(node)),
      ending((node) => this.#loseDirectory(node)),
      ending((node) => this.#loseDirectory(node)),
      ending((node) => this.#damageMetadata(node)),
      ending((node) => this.#replaceDisk(node)),
    ];
    const others = [
      ending((node) => this.#kill(node)),
      ending((node) => this.#restart(node)),
      ending((node) => this.#close(node)),
      ending((node) => this.#dieWithin(node, 1 + random.int(30))),
      ending((node) => this.#fillDisk(node)),
      ending((node) => this.#breakDisk(node)),
      () => this.#end(this.#quorumLeader(), (node) => this.#disruptElection(node)),
      () => this.#pause(victim()),
      () => this.#jumpClock(),
      () => network.cutOff(victim()),
      () => network.cutOneWay(),
      () => network.changeConditions(),
      () => network.slowDownApis(),
      () => network.breakConnections(),
      () => network.repeatOldRequests(),
    ];
    this.#kindsNeedingHealth = someOf(random, needingHealth, Number(options.isBare)).slice(0, 3);
    const chosen = [
      ...someOf(random, others, 2).slice(0, pick(random, options.isBare ? [1, 2, 3] : [3, 5, others.length])),
      ...this.#kindsNeedingHealth,
    ];
    const repairs = chosen.slice(random.int(chosen.length)).map(() => () => this.#start() || network.heal());
    this.#kinds = [...chosen, ...repairs];
  }

  /** Ends all faults of disks, processes and links, until the next one. Nodes that are down stay down. */
  calmDown(): void {
    this.#network.stop();
    this.#options.oracle.revealDamage();
    for (const node of this.#cluster.nodes) {
      this.#cluster.emptyDisk(node);
      node.disk.failure = undefined;
      // The others wait for the death of such a node.
      if (this.#isOver || this.#forgetful?.node !== node) node.disk.dieWithin(Number.POSITIVE_INFINITY, () => {});
      if (node.clock.isPaused) node.clock.resume();
    }
  }

  /** Ends all faults for good. */
  stop(): void {
    this.#isOver = true;
    const { node, life } = this.#forgetful ?? {};
    // A node that was to lose data with its next failure has lost none.
    if (node?.life === life && node?.isRunning && !node.clock.isDead && !node.isClosing && node.lastFailedLife !== life)
      this.#forgetful = undefined;
    this.calmDown();
  }

  /** Starts the nodes that are down, and restarts those that need it, as in Kafka. True when all are ready and in sync. */
  restoreNodes(): boolean {
    const cluster = this.#cluster;
    const registered = newestImage(cluster)?.brokers;
    const needsRestart = (node: SimulatedNode): boolean =>
      [node.lastFullLife, node.lastFailedLife].includes(node.life) ||
      (node.isBroker && node.isReady && registered?.has(node.id) === false);
    for (const node of cluster.nodes) {
      if (!node.isRunning) cluster.start(node);
      else if (needsRestart(node) && (!this.isRecovering || this.#forgetful?.node === node)) cluster.kill(node);
    }
    return (
      cluster.nodes.every((node) => node.isReady && !node.isClosing && !needsRestart(node)) &&
      newestPartitions(cluster).every(({ isr, replicas }) => isr.length === replicas.length)
    );
  }

  /** Sets all wall clocks to the latest time that a node has seen. A transaction from the future would not time out. */
  levelClocks(): void {
    for (const { clock } of this.#cluster.nodes) clock.skewMs = this.#maxSkewMs;
  }

  /** Causes a fault; returns false when none is possible. */
  happen(): boolean {
    for (let i = 0; i < MAX_TRIES; i++) {
      const kinds = i === 0 && this.#cluster.random.int(2) === 0 ? this.#kindsNeedingHealth : this.#kinds;
      if (pick(this.#cluster.random, kinds)?.() !== true) continue;
      this.count++;
      return true;
    }
    return false;
  }

  /** True while no process may be stopped, because other nodes must still restore the data that a disk lost. */
  get isRecovering(): boolean {
    return this.#forgetful !== undefined;
  }

  /** Checks whether the node that lost data has caught up. The caller calls this after every event. */
  check(): void {
    if (this.#forgetful === undefined) return;
    const { node, life } = this.#forgetful;
    if (node.life !== life || !node.isRunning) {
      if (node.life === life) this.#afterEnd?.();
      this.#afterEnd = undefined;
    }
    if (node.life === life || !node.isReady || node.server?.internals.raft.highWatermark === undefined) return;
    if (node.server.internals.raft.logEndOffset < this.#metadataEndAtLoss) return;
    // Such a replica is in the ISR for a moment, to hand the partition over.
    if (node.server.view.lostReplicas().some(({ state }) => state === 'waiting' || state === 'copying')) return;
    const replicated = newestPartitions(this.#cluster).filter(({ replicas }) => replicas.includes(node.id));
    // A reassignment may have taken the damaged replica away.
    const hasDamage = [...node.server.internals.replicaManager.partitions()].some(({ topicId, partition, log }) =>
      isDamageOf(this.#options.oracle.committed(topicId, partition).damage, log),
    );
    if (replicated.every(({ isr }) => isr.includes(node.id)) && !hasDamage) this.#forgetful = undefined;
  }

  #any(): SimulatedNode | undefined {
    return pick(
      this.#cluster.random,
      this.#cluster.nodes.filter(({ isRunning }) => isRunning),
    );
  }

  // The leader of a random partition.
  #leader(): SimulatedNode | undefined {
    const leaderId = pick(this.#cluster.random, newestPartitions(this.#cluster))?.leader;
    return this.#cluster.nodes.find(({ id, isRunning }) => isRunning && id === leaderId);
  }

  #quorumLeader(): SimulatedNode | undefined {
    return this.#cluster.nodes.find(({ isRunning, server }) => isRunning && server?.internals.raft.isLeader === true);
  }

  // Ends a node, unless acknowledged records could be lost.
  #end(node: SimulatedNode | undefined, run: (node: SimulatedNode) => boolean): boolean {
    if (node?.isRunning !== true) return false;
    return !this.isRecovering && run(node);
  }

  // Tells whether the node's disk may lose its unsynced data.
  #mayForget(node: SimulatedNode): boolean {
    return this.#options.flushesEach || !node.isBroker || this.#canBeReplaced(node);
  }

  // True when all nodes are well, and each partition has another node in its ISR.
  #canBeReplaced(node: SimulatedNode): boolean {
    // A node whose disk was full is not well until its next start.
    const isWell = ({ isReady, isClosing, lastFullLife, lastFailedLife, life, disk }: SimulatedNode): boolean =>
      isReady && !isClosing && lastFullLife !== life && lastFailedLife !== life && !disk.isFailing;
    if (!this.#cluster.nodes.every(isWell)) return false;
    return newestPartitions(this.#cluster).every(({ isr }) => isr.some((id) => id !== node.id));
  }

  #expectLoss(node: SimulatedNode): void {
    if (!this.#options.flushesEach && node.isBroker) this.#forgetful = { node, life: node.life };
  }

  #losePower(node: SimulatedNode): boolean {
    if (!this.#mayForget(node)) return false;
    this.#expectLoss(node);
    this.lossCount++;
    this.#cluster.crash(node);
    return true;
  }

  // A power failure soon after a truncation may bring back the old end of the log.
  #onTruncation(node: SimulatedNode): void {
    const { random, clock } = this.#cluster;
    const { life } = node;
    if (this.#isOver || random.int(TRUNCATIONS_A_LOSS) > 0) return;
    clock.schedule(random.int(MAX_LOSS_DELAY_MS), () => {
      if (this.#isOver || node.life !== life || !node.isRunning) return;
      // A node that has just lost data may lose more: the others have all records.
      const mayEnd = this.#forgetful === undefined || this.#forgetful.node === node;
      if (mayEnd && this.#losePower(node)) this.count++;
    });
  }

  #kill(node: SimulatedNode): boolean {
    this.#cluster.kill(node);
    return true;
  }

  // The node is back before the others notice.
  #restart(node: SimulatedNode): boolean {
    if (this.#cluster.random.int(2) === 0 || !this.#losePower(node)) this.#cluster.kill(node);
    this.#cluster.start(node);
    return true;
  }

  // Votes arrive late, and voters restart. Each epoch must have only one leader, nevertheless.
  #disruptElection(leader: SimulatedNode): boolean {
    const { random, internet, clock } = this.#cluster;
    this.#cluster.trace(`the quorum loses its leader ${leader.host}, and voters restart`);
    internet.conditions = { minDelayMs: 0.1, maxDelayMs: ELECTION_MS, stallChance: 0, stallMs: 0 };
    this.#cluster.kill(leader);
    const startAgain = (node: SimulatedNode): boolean => {
      this.#cluster.kill(node);
      this.#cluster.start(node);
      return true;
    };
    for (let i = 0; i < ELECTION_RESTARTS; i++) {
      clock.schedule(random.int(4 * ELECTION_MS), () => !this.#isOver && this.#end(this.#any(), startAgain));
    }
    clock.schedule(random.int(4 * ELECTION_MS), () => this.#cluster.start(leader));
    return true;
  }

  #close(node: SimulatedNode): boolean {
    if (node.isClosing || node.server === undefined || node.clock.isPaused) return false;
    this.#cluster.close(node);
    return true;
  }

  // Random faults would hardly ever hit the short time in which segments are replaced.
  #onSwap(node: SimulatedNode, directory: string): void {
    const { random } = this.#cluster;
    const log = [...(node.server?.internals.logManager.logs() ?? [])].find(
      (candidate) => candidate.directory === directory,
    );
    const isSynced = log === undefined || log.recoveryPoint >= (log.segmentBaseOffsets.at(-2) ?? 0);
    if (this.#isOver || random.int(isSynced ? SWAPS_A_DEATH : UNSYNCED_SWAPS_A_DEATH) > 0) return;
    const forgets = random.int(2) === 0 && this.#mayForget(node);
    if (this.#end(node, () => this.#dieWithin(node, 1 + random.int(WRITES_OF_SWAP), forgets))) this.count++;
  }

  #dieWithin(node: SimulatedNode, writeCount: number, forgets = this.#mayForget(node)): boolean {
    const { clock } = this.#cluster;
    const { life } = node;
    // No other node may fail from now on, because this node may die at any time.
    if (forgets) this.#expectLoss(node);
    this.#cluster.trace(`${node.host} will die in the middle of a write`);
    node.disk.dieWithin(writeCount, () => {
      if (node.life !== life || !node.isRunning) return;
      this.#cluster.trace(`${node.host} dies in the middle of a write`);
      this.lossCount++;
      node.clock.die();
      clock.schedule(0, () => {
        if (node.life !== life) return;
        if (forgets) this.#cluster.crash(node);
        else this.#cluster.kill(node);
      });
    });
    return true;
  }

  #start(): boolean {
    const node = pick(
      this.#cluster.random,
      this.#cluster.nodes.filter(({ isRunning }) => !isRunning),
    );
    if (node === undefined) return false;
    this.#cluster.start(node);
    return true;
  }

  #pause(node: SimulatedNode | undefined): boolean {
    if (node === undefined || node.clock.isPaused) return false;
    const { clock } = node;
    const durationMs = pick(this.#cluster.random, [300, 1300, 2000, 4000]);
    this.#cluster.trace(`${node.host} is paused for ${durationMs} ms`);
    this.pauseCount++;
    clock.pause();
    this.#cluster.clock.schedule(durationMs, () => clock.isPaused && clock.resume());
    return true;
  }

  #fillDisk(node: SimulatedNode): boolean {
    const { random, clock } = this.#cluster;
    if (node.disk.isFull) return false;
    this.fullDiskCount++;
    this.#cluster.fillDisk(node);
    clock.schedule(50 + random.int(MAX_FULL_DISK_MS), () => this.#cluster.emptyDisk(node));
    return true;
  }

  #breakDisk(node: SimulatedNode): boolean {
    const { random } = this.#cluster;
    if (node.disk.failure !== undefined) return false;
    const forgets = random.int(2) === 0 && this.#mayForget(node);
    if (forgets) this.#expectLoss(node);
    this.failedDiskCount++;
    this.#cluster.breakDisk(node, random.int(2) === 0, forgets);
    return true;
  }

  // Damages an old record on the node's disk. Nobody notices before the next start of the process.
  #flipBit(node: SimulatedNode): boolean {
    const partitions = [...(node.server?.internals.replicaManager.partitions() ?? [])];
    // A start reads only the active segment. Damage in a sealed segment must be found later, above all by the cleaner.
    const sealed = partitions.filter(({ log }) => log.hasSealedSegments);
    const compacted = sealed.filter(({ log }) => log.config.cleanupPolicy.includes('compact'));
    const mayBeAny = this.#cluster.random.int(2) === 0;
    const partition = mayBeAny
      ? pick(this.#cluster.random, partitions)
      : (pick(this.#cluster.random, compacted) ?? pick(this.#cluster.random, sealed));
    if (partition === undefined || !this.#canBeReplaced(node) || this.#options.oracle.hasDamage) return false;
    const { life } = node;
    const { random } = this.#cluster;
    this.#cluster.kill(node);
    // In a compacted log, such a gap looks like compaction.
    const mayLoseSegment = !this.#options.oracle.committed(partition.topicId, partition.partition).isCompacted;
    const damage = (mayLoseSegment && random.int(2) === 0 ? loseMiddleSegment : flipBitOf)(
      partition.log,
      node.disk,
      random,
    );
    if (damage !== undefined) {
      this.#forgetful = { node, life };
      const secretUntilMs = this.#cluster.clock.monotonicMs() + SECRET_MS;
      this.#options.oracle.damaged(partition, { ...damage, secretUntilMs });
      this.flippedBitCount++;
      this.#cluster.trace(`${node.host} ${partition} has damage in ${damage.firstOffset}-${damage.nextOffset - 1}`);
    }
    if (random.int(4) > 0) this.#cluster.start(node);
    return true;
  }

  // The node stops, alone or with all others, and loses the records of a partition. It may restart once more before it has them back.
  #loseDirectory(node: SimulatedNode): boolean {
    const { random, clock, nodes } = this.#cluster;
    const { oracle } = this.#options;
    const partitions = [...(node.server?.internals.replicaManager.partitions() ?? [])];
    const partition = pick(
      this.#cluster.random,
      partitions.filter(({ log }) => log.highWatermark > log.logStartOffset),
    );
    if (partition === undefined || !this.#canBeReplaced(node) || oracle.hasDamage) return false;
    // A node that has no checkpoint of the first records waits for the other replicas only for a while.
    node.server?.internals.logManager.checkpoint();
    const stopped = random.int(3) === 0 ? [node] : nodes;
    const end = (one: SimulatedNode): boolean => (random.int(2) === 0 && this.#close(one)) || this.#kill(one);
    const soon = (run: () => void): void =>
      void clock.schedule(random.int(MAX_START_DELAY_MS), () => !this.#isOver && run());
    const forgetful = { node, life: node.life };
    this.#forgetful = forgetful;
    this.#afterEnd = () => {
      const { directory, highWatermark } = partition.log;
      if (!node.disk.isDirectory(directory)) return;
      this.#cluster.trace(loseRecords(node.disk, directory, random, highWatermark));
      oracle.lost(node, partition);
      // After a clean shutdown, the log keeps its end offset, and has a gap before it.
      if (!node.wasKilled)
        oracle.damaged(partition, {
          directory,
          firstOffset: 0,
          nextOffset: partition.log.logEndOffset,
          secretUntilMs: 0,
        });
      this.lostDirectoryCount++;
      for (const one of stopped) soon(() => this.#cluster.start(one));
      if (random.int(2) === 0) soon(() => this.#forgetful === forgetful && node.isRunning && end(node));
    };
    for (const one of stopped) end(one);
    this.check();
    return true;
  }

  // Two of three voters may have had a committed record, so the others must not fail until this one has it again.
  #damageMetadata(node: SimulatedNode): boolean {
    const { random, nodes } = this.#cluster;
    const voterCounts = nodes.map(({ server }) => server?.internals.raft.status.voters.length ?? 0);
    // A controller that began alone knows the others only from its log. Without that, it rightly refuses to start.
    const beganAlone = node.server?.config.boolean('controller.quorum.auto.join.enable') === true;
    if (!this.#canBeReplaced(node) || (node.isController && (beganAlone || Math.min(...voterCounts) < 3))) return false;
    // A voter takes damage in its last batch for a torn write, and votes as if it had never had that batch.
    const endOffset = node.server?.internals.raft.logEndOffset ?? 0;
    const lacksRecords = (voter: SimulatedNode): boolean => durableMetadataEnd(this.#cluster, voter) < endOffset;
    if (node.isController && this.#cluster.controllers.some(lacksRecords)) return false;
    this.#forgetful = { node, life: node.life };
    this.#metadataEndAtLoss = endOffset;
    this.#cluster.kill(node);
    this.#cluster.trace(damageMetadata(node.disk, this.#cluster.metadataDirectoryOf(node), random));
    this.#cluster.start(node);
    return true;
  }

  #replaceDisk(node: SimulatedNode): boolean {
    if (node.isController || !this.#canBeReplaced(node) || this.#options.oracle.hasDamage) return false;
    const partitions = [...(node.server?.internals.replicaManager.partitions() ?? [])];
    this.#forgetful = { node, life: node.life };
    this.#cluster.kill(node);
    this.#cluster.trace(`${node.host} gets a new disk`);
    node.disk.wipe();
    node.directoryId = randomUuid(this.#cluster.random);
    for (const partition of partitions) this.#options.oracle.lost(node, partition);
    return true;
  }

  #jumpClock(): boolean {
    const node = this.#any();
    if (node === undefined) return false;
    node.clock.skewMs = pick(this.#cluster.random, [-3_600_000, -5000, 0, 5000, 3_600_000]);
    this.#maxSkewMs = Math.max(this.#maxSkewMs, node.clock.skewMs);
    this.#cluster.trace(`${node.host} has a clock that is ${node.clock.skewMs} ms off`);
    return true;
  }
}

/** The newest metadata that a running node has. */
export function newestImage({ nodes }: SimulatedCluster): MetadataImage | undefined {
  const loaders = nodes.flatMap(({ server }) => server?.internals.loader ?? []);
  return loaders.sort((a, b) => b.lastAppliedOffset - a.lastAppliedOffset)[0]?.image;
}

export function newestPartitions(cluster: SimulatedCluster): PartitionRegistration[] {
  return [...(newestImage(cluster)?.topics() ?? [])].flatMap(({ partitions }) => partitions);
}
