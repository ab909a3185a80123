/**
 * Runs one seed of the simulation.
 *
 * Transactional seeds avoid two cases in which Kafka promises nothing: a lost request of the old protocol joining the next
 * transaction, and a start time in the future. Share groups may repeat a delivery
 * count after a leader change, because locks are not stored. Dead letters and share offset resets are not simulated.
 */
import { simulationHooks } from '../../../src/common/base/simulation-hooks.ts';
import { LoneRestarts } from './checks/lone-restart.ts';
import { checkLostControllers } from './checks/lost-controllers.ts';
import { MetadataOracle } from './checks/metadata-oracle.ts';
import { PartitionOracle } from './checks/oracle.ts';
import { type RecoveryCheck, recoveryCheckOf } from './checks/recovery.ts';
import type { ActorContext } from './clients/actors.ts';
import { Administrator } from './clients/administrator.ts';
import { Workload } from './clients/workload.ts';
import { startZombie } from './clients/zombie.ts';
import type { Coverage } from './coverage.ts';
import { FalseSignals } from './false-signals.ts';
import { Faults, newestPartitions } from './faults.ts';
import { runOutage } from './outage.ts';
import { type Load, type Plan, pick, planOf } from './plan.ts';
import { NO_REGISTRY_COUNTS } from './registry/ledger.ts';
import { NO_SHARE_COUNTS } from './share/load.ts';
import { SimulatedCluster, type SimulatedNode } from './simulated-cluster.ts';
import { Timeline, turn } from './timeline.ts';
import { checkCoordinator } from './transactions/coordinator-check.ts';

const TOPIC = 'events';
const START_LIMIT_MS = 60_000;
const SETTLE_LIMIT_MS = 60_000;
const ONE_BATCH_BYTES = 200;
const MEDIUM_SYNC_MS = 20;
const IMAGE_CHECK_INTERVAL_MS = 500;
const MIN_ACTIONS = 8;
const MAX_ACTIONS = 24;
const BARE_ACTIONS = 30;
/** A calm period ends after this time, even if the cluster is not well again. */
const CALM_LIMIT_MS = 5000;

/** The options of one run. Everything that is left out follows from the seed. */
export interface ScenarioOptions {
  readonly seed: number;
  readonly nodeCount?: number;
  /** The number of faults and administrative actions. */
  readonly actionCount?: number;
  readonly trace?: ((line: string) => void) | undefined;
}

/** A violation of an invariant, with the seed that repeats it. */
export class SimulationFailure extends Error {
  readonly seed: number;

  constructor(seed: number, cause: unknown, options = '') {
    const message = cause instanceof Error ? cause.message : String(cause);
    super(`seed ${seed}: ${message}\n(to repeat: npm run simulate -- ${options}--from ${seed} --seeds 1 --trace)`, {
      cause,
    });
    this.seed = seed;
  }
}

/** Runs a cluster with its clients under faults, and checks all invariants. Throws {@link SimulationFailure}. */
export async function runScenario(options: ScenarioOptions): Promise<Coverage> {
  const plan = planOf(options.seed, options.nodeCount);
  options.trace?.(JSON.stringify(plan));
  simulationHooks.constants = plan.constants;
  try {
    return await new Scenario(options, plan).run();
  } catch (error) {
    throw new SimulationFailure(options.seed, error);
  } finally {
    simulationHooks.constants = {};
  }
}

class Scenario {
  readonly #loads: readonly Load[];
  readonly #cluster: SimulatedCluster;
  readonly #options: ScenarioOptions;
  readonly #plan: Plan;
  readonly #faults: Faults;
  readonly #recoveries: ReadonlyMap<SimulatedNode, RecoveryCheck>;
  readonly #loneRestarts: LoneRestarts;
  #outageCount = 0;
  readonly #falseSignals: FalseSignals;
  readonly #partitions: PartitionOracle;
  readonly #metadata: MetadataOracle;
  readonly #workload: Workload;
  readonly #administrator: Administrator;
  readonly #partitionCount: number;
  #nextImageCheckMs = 0;
  readonly #time: Timeline;

  constructor(options: ScenarioOptions, plan: Plan) {
    const { loads, flushesEach, policies, isBare } = plan;
    this.#options = options;
    this.#plan = plan;
    this.#loads = loads;
    this.#cluster = new SimulatedCluster({ ...plan.cluster, trace: options.trace });
    this.#falseSignals = new FalseSignals(this.#cluster);
    this.#time = new Timeline(
      this.#cluster,
      (touched) => this.#check(touched),
      () => this.#describe(),
    );
    this.#partitions = new PartitionOracle(this.#cluster);
    this.#cluster.observer = this.#partitions;
    this.#metadata = new MetadataOracle(this.#cluster, this.#partitions);
    this.#recoveries = new Map(
      this.#cluster.brokers.map((node) => [node, recoveryCheckOf(this.#cluster, this.#partitions, node)]),
    );
    this.#loneRestarts = new LoneRestarts(this.#cluster, this.#partitions);
    this.#partitionCount = loads.includes('transactions') ? 2 : 1 + this.#cluster.random.int(isBare ? 1 : 2);
    const context: ActorContext = { cluster: this.#cluster, oracle: this.#partitions };
    const workload = new Workload(context, TOPIC);
    this.#workload = workload;
    this.#faults = new Faults({
      cluster: this.#cluster,
      oracle: this.#partitions,
      flushesEach,
      isBare,
      clientHosts: () => workload.hosts,
    });
    this.#administrator = new Administrator({
      ...context,
      workload,
      topic: TOPIC,
      partitionCount: this.#partitionCount,
      internalTopics: [
        '__consumer_offsets',
        ...loads.map((load) => (load === 'share' ? '__share_group_state' : '__transaction_state')),
      ],
      policies,
    });
  }

  async run(): Promise<Coverage> {
    const { nodes } = this.#cluster;
    for (const node of nodes) this.#cluster.start(node);
    await turn();
    await this.#time.until(() => nodes.every(({ isReady }) => isReady), START_LIMIT_MS, 'the cluster does not start');
    await this.#startClients();
    await this.#chaos();
    await this.#settle();
    const coverage = this.#coverage();
    const options = { ...this.#plan.cluster, trace: this.#options.trace };
    await this.#loneRestarts.run(options);
    await checkLostControllers(this.#cluster, options);
    return coverage;
  }

  async #startClients(): Promise<void> {
    let topicId = '';
    this.#administrator.create(TOPIC, this.#partitionCount, (id) => {
      topicId = id;
    });
    await this.#time.until(() => topicId !== '', START_LIMIT_MS, 'no topic can be created');
    const context = {
      cluster: this.#cluster,
      oracle: this.#partitions,
      topic: TOPIC,
      topicId,
      partitionCount: this.#partitionCount,
    };
    if (this.#loads.includes('share')) this.#workload.startShareGroup(context);
    await this.#time.until(
      () => this.#workload.share?.hasStarted ?? true,
      START_LIMIT_MS,
      'the share group gets no configs',
    );
    if (this.#loads.includes('transactions')) this.#workload.startTransactions(context);
    const { isBare } = this.#plan;
    this.#workload.addTopic(
      TOPIC,
      'main',
      this.#partitionCount,
      isBare || this.#loads.includes('transactions') ? 1 : 2,
    );
    if (isBare) return;
    this.#workload.startMembers();
    if (this.#cluster.random.int(3) === 0) startZombie(this.#cluster, TOPIC);
    if (this.#cluster.random.int(3) === 0) this.#administrator.createAnother();
    // Coordinators need a while to create their topics. Most faults should meet them at work.
    if (this.#loads.length > 0) await this.#time.runFor(this.#cluster.random.int(2500));
  }

  #coverage(): Coverage {
    const administrator = this.#administrator;
    return {
      events: this.#time.events,
      ...NO_REGISTRY_COUNTS,
      ...this.#falseSignals.counts,
      simulatedMs: this.#cluster.clock.monotonicMs(),
      faults: this.#faults.count,
      losses: this.#faults.lossCount,
      fullDisks: this.#faults.fullDiskCount,
      failedDisks: this.#faults.failedDiskCount,
      flippedBits: this.#faults.flippedBitCount,
      lostDirectories: this.#faults.lostDirectoryCount,
      starts: this.#cluster.startCount,
      ...this.#partitions.counts,
      ...this.#partitions.transactions.counts,
      ...(this.#workload.share?.group.counts ?? NO_SHARE_COUNTS),
      pauses: this.#faults.pauseCount,
      outages: this.#outageCount,
      recoveredCopies: [...this.#recoveries.values(), this.#loneRestarts].reduce((sum, { count }) => sum + count, 0),
      movedLogs: administrator.movedLogCount,
      leaderEpochs: this.#partitions.epochCount,
      quorumEpochs: this.#metadata.epochCount,
      committedOffsets: this.#workload.committedOffsets,
      createdTopics: administrator.createdTopicCount,
      deletedTopics: administrator.deletedTopicCount,
      reassignments: administrator.reassignmentCount,
      deletedRecords: administrator.deletedRecordCount,
      voterChanges: administrator.voterChangeCount,
      changedConfigs: administrator.changedConfigCount,
      snapshots: this.#cluster.nodes.reduce((sum, node) => sum + this.#cluster.snapshotsOf(node).length, 0),
      changedPolicies: administrator.changedPolicyCount,
    };
  }

  // ---- checks ----

  #check(touched: readonly SimulatedNode[]): void {
    const { clock } = this.#cluster;
    this.#faults.check();
    this.#partitions.check(touched);
    this.#metadata.check(touched);
    for (const [node, recovery] of this.#recoveries) recovery.check(touched.includes(node));
    this.#loneRestarts.observe();
    if (this.#loads.includes('transactions')) for (const node of touched) checkCoordinator(node, this.#partitions);
    if (clock.monotonicMs() >= this.#nextImageCheckMs) {
      this.#nextImageCheckMs = clock.monotonicMs() + IMAGE_CHECK_INTERVAL_MS;
      this.#metadata.checkImages();
    }
  }

  #describe(): string {
    const nodes = this.#cluster.nodes.map(({ host, isRunning, isReady, server }) => {
      const leader = server?.internals.raft.leaderAndEpoch;
      const partitions = [...(server?.internals.replicaManager.partitions() ?? [])].map((partition) => {
        const { log, isLeader, leaderEpoch, isr } = partition;
        return `${partition}${isLeader ? '*' : ''} epoch ${leaderEpoch} isr ${isr} end ${log.logEndOffset} hw ${log.highWatermark} stable ${log.lastStableOffset}`;
      });
      return `${host} running ${isRunning} ready ${isReady} leader ${leader?.leaderId} epoch ${leader?.epoch}; ${partitions.join('; ')}`;
    });
    const moving = newestPartitions(this.#cluster)
      .filter(
        ({ isr, replicas, addingReplicas, removingReplicas }) =>
          isr.length !== replicas.length || addingReplicas.length + removingReplicas.length > 0,
      )
      .map(
        ({ leader, replicas, isr, addingReplicas, removingReplicas, elr, lastKnownElr }) =>
          `leader ${leader} replicas ${replicas} isr ${isr} elr ${elr} before ${lastKnownElr} adding ${addingReplicas} removing ${removingReplicas}`,
      );
    return `${nodes.join('\n')}\n${moving.join('\n')}\nnot done: ${this.#workload.unfinished} ${this.#administrator.unsettled ?? ''}`;
  }

  // ---- faults ----

  async #chaos(): Promise<void> {
    const { random } = this.#cluster;
    const { isBare } = this.#plan;
    const drawnCount = isBare ? BARE_ACTIONS : MIN_ACTIONS + random.int(MAX_ACTIONS - MIN_ACTIONS);
    const actionCount = this.#options.actionCount ?? drawnCount;
    const pauseMs = pick(random, isBare ? [100, 400] : [100, 400, 1400]);
    // Many faults are possible only in a healthy cluster.
    const actionsPerCalm = pick(random, isBare ? [1, 2, 3] : [2, 4, 8, actionCount]);
    await this.#time.runFor(random.int(1500));
    for (let i = 0; i < actionCount; i++) {
      if (this.#plan.isOnLoopback) {
        if (random.int(4) === 0) this.#falseSignals.hideNode();
        if (random.int(4) === 0) this.#workload.hideMember();
      }
      if (random.int(3) === 0) this.#administrator.act();
      else this.#faults.happen();
      await turn();
      await this.#time.runFor(50 + random.int(pauseMs));
      if (random.int(actionsPerCalm) === 0) await this.#calmPeriod();
    }
    this.#cluster.trace('all faults end');
    this.#faults.stop();
    this.#endMetadataOverload();
    if (this.#loads.length > 0) this.#faults.levelClocks();
    if (isBare || random.int(3) === 0) await this.#outage();
  }

  /**
   * A controller syncs after each fetch. With one batch per fetch, the slowest disk copies metadata more slowly than the faults
   * create it. That backlog grows with the length of the seed, so this combination ends with the other faults.
   */
  #endMetadataOverload(): void {
    if (Number(this.#plan.cluster.properties?.['controller.quorum.fetch.max.bytes']) !== ONE_BATCH_BYTES) return;
    for (const { disk } of this.#cluster.controllers) disk.maxSyncMs = Math.min(disk.maxSyncMs, MEDIUM_SYNC_MS);
  }

  async #calmPeriod(): Promise<void> {
    const { clock } = this.#cluster;
    this.#cluster.trace('a calm period begins');
    this.#faults.calmDown();
    const endMs = clock.monotonicMs() + CALM_LIMIT_MS;
    while (!this.#faults.restoreNodes() && clock.monotonicMs() < endMs) await this.#time.runFor(50);
  }

  async #outage(): Promise<void> {
    const isWell = (): boolean =>
      this.#faults.restoreNodes() && !this.#faults.isRecovering && this.#administrator.unsettled === undefined;
    // The clients are still at work, and may leave a throttled replica no bandwidth.
    const removal = this.#cluster.clock.schedule(SETTLE_LIMIT_MS / 3, () => this.#administrator.removeThrottles());
    await this.#time.until(isWell, SETTLE_LIMIT_MS, 'the cluster does not settle');
    removal.cancel();
    const context = { cluster: this.#cluster, oracle: this.#partitions, time: this.#time };
    const unregister = (node: SimulatedNode): void => this.#administrator.unregister(node);
    if (await runOutage({ ...context, topic: TOPIC, unregister })) this.#outageCount++;
    this.#faults.stop();
  }

  // ---- the end ----

  // The cluster must recover, and every node and client must get all data.
  async #settle(): Promise<void> {
    const { nodes } = this.#cluster;
    this.#workload.calmDown();
    const isSettled = (): boolean =>
      this.#faults.restoreNodes() &&
      this.#workload.unfinished.length === 0 &&
      this.#administrator.unsettled === undefined;
    await this.#time.until(isSettled, SETTLE_LIMIT_MS, 'the cluster does not settle');
    let isChecked = false;
    this.#workload.stopMembers(() => {
      isChecked = true;
    });
    await this.#time.until(() => isChecked, SETTLE_LIMIT_MS, 'committed offsets cannot be fetched');
    // Followers learn the last high watermark with their next fetch, and groups may still write a little. Requests from
    // before the end of the faults may be done only now.
    const isEven = (): boolean => this.#partitions.isEven && this.#administrator.unsettled === undefined;
    await this.#time.until(isEven, SETTLE_LIMIT_MS, 'the replicas do not become equal');
    this.#partitions.checkSettled();
    this.#metadata.checkImages();
    this.#administrator.checkSettled();
    for (const node of nodes) if (node.isRunning) this.#cluster.kill(node);
  }
}
