import type { PartitionRegistration } from '../../../src/server/metadata/partition-registration.ts';
import type { PartitionOracle } from './checks/oracle.ts';
import { flipBitOf } from './flipped-bit.ts';
import { loseDirectory } from './lost-log-dir.ts';
import type { SimulatedCluster, SimulatedNode } from './simulated-cluster.ts';
import { CALM_LINKS } from './simulated-internet.ts';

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
  /**
   * The faults to choose from. A fault that stands here several times happens more often. Each returns false when it is
   * not possible now.
   */
  readonly #kinds: readonly (() => boolean)[];
  /** A node whose disk lost data. Until it has all records again, no other node may fail. */
  #forgetful: { readonly node: SimulatedNode; readonly life: number } | undefined;
  /** Happens when the process of the forgetful node has ended. */
  #afterEnd: (() => void) | undefined;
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

  constructor(options: FaultsOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    for (const node of this.#cluster.nodes) node.disk.onSwap = (directory) => this.#onSwap(node, directory);
    options.oracle.onTruncation = (node) => this.#onTruncation(node);
    const start = (): boolean => this.#start();
    const heal = (): boolean => this.#heal();
    const losePower = (): boolean => this.#end(this.#any(), (node) => this.#losePower(node));
    const cutLeader = (): boolean => this.#cutOff(this.#leader());
    this.#kinds = [
      losePower,
      losePower,
      () => this.#end(this.#leader(), (node) => this.#losePower(node)),
      () => this.#end(this.#any(), (node) => this.#kill(node)),
      () => this.#end(this.#leader(), (node) => this.#kill(node)),
      () => this.#end(this.#any(), (node) => this.#restart(node)),
      () => this.#end(this.#any(), (node) => this.#close(node)),
      () => this.#end(this.#any(), (node) => this.#dieWithin(node, 1 + this.#cluster.random.int(30))),
      start,
      start,
      start,
      start,
      () => this.#cutOff(this.#any()),
      cutLeader,
      cutLeader,
      () => this.#cutOneWay(),
      heal,
      heal,
      () => this.#changeConditions(),
      () => this.#breakConnections(),
      () => this.#jumpClock(),
      () => this.#end(this.#quorumLeader(), (node) => this.#disruptElection(node)),
      () => this.#end(this.#any(), (node) => this.#fillDisk(node)),
      () => this.#end(this.#leader(), (node) => this.#fillDisk(node)),
      () => this.#end(this.#any(), (node) => this.#breakDisk(node)),
      () => this.#end(this.#leader(), (node) => this.#breakDisk(node)),
      () => this.#end(this.#any(), (node) => this.#flipBit(node)),
      () => this.#end(this.#any(), (node) => this.#flipBit(node)),
      () => this.#end(this.#any(), (node) => this.#flipBit(node)),
      () => this.#end(this.#leader(), (node) => this.#flipBit(node)),
      () => this.#end(this.#any(), (node) => this.#loseDirectory(node)),
      () => this.#end(this.#leader(), (node) => this.#loseDirectory(node)),
    ];
  }

  /** Ends all faults of disks, hosts and links. Nodes that are down stay down. */
  stop(): void {
    const { internet, nodes } = this.#cluster;
    this.#isOver = true;
    this.#options.oracle.revealDamage();
    internet.conditions = CALM_LINKS;
    internet.heal();
    for (const node of nodes) {
      node.disk.dieWithin(Number.POSITIVE_INFINITY, () => {});
      this.#cluster.emptyDisk(node);
      node.disk.failure = undefined;
    }
  }

  /** Sets all wall clocks to the latest time that a node has seen. A transaction from the future would not time out. */
  levelClocks(): void {
    for (const { clock } of this.#cluster.nodes) clock.skewMs = this.#maxSkewMs;
  }

  /** Causes a fault; returns false when none is possible. */
  happen(): boolean {
    for (let i = 0; i < MAX_TRIES; i++) {
      if (this.#pick(this.#kinds)?.() !== true) continue;
      this.count++;
      return true;
    }
    return false;
  }

  /** Flips a bit on a leader. Random faults seldom do so, because all nodes must be well. */
  damageLeader(): void {
    if (this.#end(this.#leader(), (node) => this.#flipBit(node, true))) this.count++;
  }

  /** Lets a leader lose a directory. That needs all nodes to be well, too. */
  loseLeaderDirectory(): void {
    if (this.#end(this.#leader(), (node) => this.#loseDirectory(node))) this.count++;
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
    if (node.life === life || !node.isReady) return;
    // Such a replica is in the ISR for a moment, to hand the partition over.
    if (node.server?.view.lostReplicas().some(({ state }) => state === 'waiting' || state === 'copying')) return;
    const replicated = newestPartitions(this.#cluster).filter(({ replicas }) => replicas.includes(node.id));
    if (replicated.every(({ isr }) => isr.includes(node.id)) && !this.#options.oracle.hasDamage) {
      this.#forgetful = undefined;
    }
  }

  #pick<T>(from: readonly T[]): T | undefined {
    return from[this.#cluster.random.int(Math.max(1, from.length))];
  }

  #any(): SimulatedNode | undefined {
    return this.#pick(this.#cluster.nodes.filter(({ isRunning }) => isRunning));
  }

  // The leader of a random partition.
  #leader(): SimulatedNode | undefined {
    const leaderId = this.#pick(newestPartitions(this.#cluster))?.leader;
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
    return this.#options.flushesEach || this.#canBeReplaced(node);
  }

  // True when all nodes are well, and each partition has another node in its ISR.
  #canBeReplaced(node: SimulatedNode): boolean {
    // A node whose disk was full is not well until its next start.
    const isWell = ({ isReady, isClosing, lastFullLife, life, disk }: SimulatedNode): boolean =>
      isReady && !isClosing && lastFullLife !== life && !disk.isFailing;
    if (!this.#cluster.nodes.every(isWell)) return false;
    return newestPartitions(this.#cluster).every(({ isr }) => isr.some((id) => id !== node.id));
  }

  #losePower(node: SimulatedNode): boolean {
    if (!this.#mayForget(node)) return false;
    if (!this.#options.flushesEach) this.#forgetful = { node, life: node.life };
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
    if (node.isClosing || node.server === undefined) return false;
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
    if (forgets && !this.#options.flushesEach) this.#forgetful = { node, life };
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
    const node = this.#pick(this.#cluster.nodes.filter(({ isRunning }) => !isRunning));
    if (node === undefined) return false;
    this.#cluster.start(node);
    return true;
  }

  #cutOff(node: SimulatedNode | undefined): boolean {
    const { internet, random, hosts } = this.#cluster;
    if (node === undefined) return false;
    const withClients = random.int(3) === 0;
    this.#cluster.trace(`${node.host} is cut off${withClients ? ' from clients too' : ''}`);
    internet.isolate(node.host, withClients ? [...hosts, ...this.#options.clientHosts()] : hosts);
    return true;
  }

  #cutOneWay(): boolean {
    const { internet, hosts } = this.#cluster;
    const from = this.#pick(hosts);
    const to = this.#pick(hosts);
    if (from === undefined || to === undefined || from === to) return false;
    this.#cluster.trace(`${from} > ${to} is cut`);
    internet.cut(from, to);
    return true;
  }

  #heal(): boolean {
    const { internet } = this.#cluster;
    if (!internet.hasCuts) return false;
    this.#cluster.trace('all links work again');
    internet.heal();
    return true;
  }

  #changeConditions(): boolean {
    const { internet } = this.#cluster;
    internet.conditions = {
      minDelayMs: 0.1,
      maxDelayMs: this.#pick([2, 2, 20, 300]) ?? 2,
      stallChance: this.#pick([0, 0, 0.01, 0.1]) ?? 0,
      stallMs: this.#pick([200, 3000]) ?? 200,
    };
    this.#cluster.trace(`conditions ${JSON.stringify(internet.conditions)}`);
    return true;
  }

  #breakConnections(): boolean {
    this.#cluster.trace('connections break');
    for (let i = this.#cluster.random.int(6); i >= 0; i--) this.#cluster.internet.breakOne();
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
    if (forgets && !this.#options.flushesEach) this.#forgetful = { node, life: node.life };
    this.failedDiskCount++;
    this.#cluster.breakDisk(node, random.int(2) === 0, forgets);
    return true;
  }

  // Damages an old record on the node's disk. Nobody notices before the next start of the process.
  #flipBit(node: SimulatedNode, isAnyLog = false): boolean {
    const partitions = [...(node.server?.internals.replicaManager.partitions() ?? [])];
    // A start reads only the active segment. Damage in a sealed segment must be found later, above all by the cleaner.
    const sealed = partitions.filter(({ log }) => log.hasSealedSegments);
    const compacted = sealed.filter(({ log }) => log.config.cleanupPolicy.includes('compact'));
    const mayBeAny = isAnyLog || this.#cluster.random.int(4) === 0;
    const partition = mayBeAny ? this.#pick(partitions) : (this.#pick(compacted) ?? this.#pick(sealed));
    if (partition === undefined || !this.#canBeReplaced(node) || this.#options.oracle.hasDamage) return false;
    const { life } = node;
    const { random } = this.#cluster;
    this.#cluster.kill(node);
    const damage = flipBitOf(partition.log, node.disk, random);
    if (damage !== undefined) {
      this.#forgetful = { node, life };
      const secretUntilMs = this.#cluster.clock.monotonicMs() + SECRET_MS;
      this.#options.oracle.damaged(partition, { ...damage, secretUntilMs });
      this.flippedBitCount++;
      this.#cluster.trace(
        `${node.host} ${partition} has a flipped bit in ${damage.firstOffset}-${damage.nextOffset - 1}`,
      );
    }
    if (random.int(4) > 0) this.#cluster.start(node);
    return true;
  }

  // The node stops, alone or with all others, and loses the records of a partition. It may restart once more before it has them back.
  #loseDirectory(node: SimulatedNode): boolean {
    const { random, clock, nodes } = this.#cluster;
    const { oracle } = this.#options;
    const partitions = [...(node.server?.internals.replicaManager.partitions() ?? [])];
    const partition = this.#pick(partitions.filter(({ log }) => log.highWatermark > log.logStartOffset));
    if (partition === undefined || !this.#canBeReplaced(node) || oracle.hasDamage) return false;
    // A node that has no checkpoint of the first records waits for the other replicas only for a while.
    node.server?.internals.logManager.checkpoint();
    const { directory } = partition.log;
    const stopped = random.int(3) === 0 ? [node] : nodes;
    const end = (one: SimulatedNode): boolean => (random.int(2) === 0 ? this.#kill(one) : this.#close(one));
    const soon = (run: () => void): void =>
      void clock.schedule(random.int(MAX_START_DELAY_MS), () => !this.#isOver && run());
    const forgetful = { node, life: node.life };
    this.#forgetful = forgetful;
    this.#afterEnd = () => {
      if (!node.disk.isDirectory(directory)) return;
      this.#cluster.trace(loseDirectory(node.disk, directory, random));
      oracle.lost(node, partition);
      this.lostDirectoryCount++;
      for (const one of stopped) soon(() => this.#cluster.start(one));
      if (random.int(2) === 0) soon(() => this.#forgetful === forgetful && node.isRunning && end(node));
    };
    for (const one of stopped) end(one);
    this.check();
    return true;
  }

  #jumpClock(): boolean {
    const node = this.#any();
    if (node === undefined) return false;
    node.clock.skewMs = this.#pick([-3_600_000, -5000, 0, 5000, 3_600_000]) ?? 0;
    this.#maxSkewMs = Math.max(this.#maxSkewMs, node.clock.skewMs);
    this.#cluster.trace(`${node.host} has a clock that is ${node.clock.skewMs} ms off`);
    return true;
  }
}

/** All partitions, as seen by the node with the newest metadata. */
export function newestPartitions(cluster: SimulatedCluster): PartitionRegistration[] {
  let newest: SimulatedNode | undefined;
  for (const node of cluster.nodes) {
    const offset = node.server?.internals.loader.lastAppliedOffset ?? -1;
    if (offset > (newest?.server?.internals.loader.lastAppliedOffset ?? -1)) newest = node;
  }
  const topics = [...(newest?.server?.internals.loader.image.topics() ?? [])];
  return topics.flatMap(({ partitions }) => partitions);
}
