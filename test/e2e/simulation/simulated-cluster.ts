import type { Clock } from '../../../src/common/base/clock.ts';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import type { Logger } from '../../../src/common/base/logger.ts';
import { type Random, randomUuid, seededRandom } from '../../../src/common/base/random.ts';
import type { Uuid } from '../../../src/common/base/uuid.ts';
import { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import type { BrokerEnvironment } from '../../../src/server/broker/config/environment.ts';
import type { Partition } from '../../../src/server/broker/partitions/partition.ts';
import { LogFloodCheck } from './checks/log-flood.ts';
import { ProcessClock, SimulatedClock } from './simulated-clock.ts';
import { SimulatedFileSystem } from './simulated-file-system.ts';
import { SimulatedInternet } from './simulated-internet.ts';

export const BROKER_PORT = 9092;
export const CONTROLLER_PORT = 9093;
const DISK_BYTES = 1e12;
/** A broker keeps a reserve on such a disk, so that its metadata log outlasts a full disk for a while. */
const SMALL_DISK_BYTES = 128 * 1024;
/** The time in which a process must end after its disk has failed. */
const MAX_END_MS = 10_000;

/** The nodes believe that they share a machine, and that the user has set no timeout. */
export const ON_LOOPBACK: Partial<BrokerEnvironment> = { isLoopback: () => true, origins: () => new Map() };

/** The data directories of each broker. The first one has the metadata log. */
const DISK_LAYOUTS = {
  'one directory': { 'log.dirs': ['data'] },
  'metadata apart': { 'metadata.log.dir': ['data'], 'log.dirs': ['more'] },
  'two log dirs': { 'log.dirs': ['data', 'more'] },
};

export type DiskLayout = keyof typeof DISK_LAYOUTS;

/** A machine with its disk, and its broker process while one runs. */
export interface SimulatedNode {
  readonly id: number;
  readonly host: string;
  readonly isBroker: boolean;
  readonly isController: boolean;
  directoryId: Uuid;
  readonly disk: SimulatedFileSystem;
  clock: ProcessClock;
  /** The number of starts. */
  life: number;
  /** Undefined while no process runs, and until a starting process has opened its logs. */
  server: BrokerServer | undefined;
  isRunning: boolean;
  isReady: boolean;
  isClosing: boolean;
  /** True when the last process did not stop cleanly. */
  wasKilled: boolean;
  /** The last life in which the disk was full for a while. */
  lastFullLife: number;
  /** The last life in which the disk failed; the process must end then. */
  lastFailedLife: number;
  /** True when the disk loses its unsynced data after it has failed. */
  losesUnsynced: boolean;
  /** False when a write has ever failed, so that a checkpoint may be outdated. */
  hasWrittenAll: boolean;
}

/** The options of a simulated cluster. */
export interface ClusterOptions {
  readonly seed: number;
  /** The number of brokers. */
  readonly nodeCount: number;
  /** The number of dedicated controllers. Without any, each broker is also a controller. */
  readonly controllerCount?: number;
  readonly diskLayout?: DiskLayout;
  /** `dynamic`, the default, begins with all controllers as voters. `joining` begins with one, and the others add themselves. */
  readonly quorum?: 'dynamic' | 'static' | 'joining';
  /** True when each broker has its own rack, and consumers fetch from the one in theirs (KIP-392). */
  readonly hasRacks?: boolean;
  readonly hasSmallDisks?: boolean;
  /** Further broker properties. */
  readonly properties?: Readonly<Record<string, string>>;
  readonly environment?: Partial<BrokerEnvironment>;
  /** The message of an error that may stop a node. */
  readonly expectedError?: RegExp;
  /** Gets a line for each thing that happens; set only when a person wants to read it. */
  readonly trace?: ((line: string) => void) | undefined;
}

/** Is called when processes begin and end. An exception from here fails the run. */
export interface ClusterObserver {
  /** The node has read its disk, and has not talked to other nodes yet. */
  opened(node: SimulatedNode): void;
  /** The node's process ends, if it has one. Its state can still be read. */
  stopping(node: SimulatedNode, losesUnsynced: boolean): void;
}

/** A cluster of real brokers in one process. Clock, network and disks are simulated, and everything follows from one seed. */
export class SimulatedCluster {
  readonly clock = new SimulatedClock();
  readonly random: Random;
  readonly internet: SimulatedInternet;
  /** The brokers come first. */
  readonly nodes: readonly SimulatedNode[];
  readonly brokers: readonly SimulatedNode[];
  readonly controllers: readonly SimulatedNode[];
  /** Exceptions that nobody caught, and errors that must not happen. */
  readonly failures: unknown[] = [];
  readonly #options: ClusterOptions;
  readonly clusterId: Uuid;
  observer: ClusterObserver | undefined;
  /** The number of processes that were started. */
  startCount = 0;
  /** Gets the log messages of running nodes. */
  onLog: ((message: string) => void) | undefined;

  constructor(options: ClusterOptions) {
    this.#options = options;
    this.random = seededRandom(options.seed);
    this.internet = new SimulatedInternet(this.clock, this.forkRandom());
    this.clusterId = randomUuid(this.random);
    const length = options.nodeCount + (options.controllerCount ?? 0);
    this.nodes = Array.from({ length }, (_, i) => this.#newNode(i + 1));
    this.brokers = this.nodes.filter(({ isBroker }) => isBroker);
    this.controllers = this.nodes.filter(({ isController }) => isController);
  }

  /** A random source for one part of the simulation. When a part asks for more numbers, the others still get the same ones. */
  forkRandom(): Random {
    return seededRandom(this.random.int(2 ** 32));
  }

  #newNode(id: number): SimulatedNode {
    const random = this.forkRandom();
    // Some disks are slow. Then much data is written but not synced when a machine stops.
    const maxSyncMs = [2, 20, 200][this.random.int(3)] ?? 2;
    const { nodeCount, controllerCount = 0 } = this.#options;
    // The end of a sync is an event of the process.
    const clock: Clock = {
      nowMs: () => node.clock.nowMs(),
      monotonicMs: () => this.clock.monotonicMs(),
      schedule: (delayMs, run) => node.clock.schedule(delayMs, run),
    };
    const node: SimulatedNode = {
      id,
      host: `n${id}`,
      isBroker: id <= nodeCount,
      isController: id > nodeCount || controllerCount === 0,
      directoryId: randomUuid(random),
      disk: new SimulatedFileSystem({ clock, random, maxSyncMs }),
      clock: new ProcessClock(this.clock),
      life: 0,
      server: undefined,
      isRunning: false,
      isReady: false,
      isClosing: false,
      wasKilled: false,
      lastFullLife: 0,
      lastFailedLife: 0,
      losesUnsynced: false,
      hasWrittenAll: true,
    };
    return node;
  }

  get hosts(): string[] {
    return this.nodes.map(({ host }) => host);
  }

  /** The node's replica of a partition, if the node believes that it leads. */
  leaderOn(nodeId: number, topic: string, index: number): Partition | undefined {
    const partition = this.nodes[nodeId - 1]?.server?.internals.replicaManager.get(topic, index);
    return partition?.isLeader === true ? partition : undefined;
  }

  trace(what: string): void {
    this.#options.trace?.(`${this.clock.monotonicMs().toFixed(2).padStart(10)} ${what}`);
  }

  // The process holds the lock of a directory, so two clusters must not have the same one.
  #directory(node: SimulatedNode): string {
    return `/simulated-${this.clusterId}-${node.host}`;
  }

  #directoryProperties(node: SimulatedNode): [name: string, paths: string[]][] {
    const layout = DISK_LAYOUTS[(node.isBroker && this.#options.diskLayout) || 'one directory'];
    return Object.entries(layout).map(([name, names]) => [
      name,
      names.map((each) => `${this.#directory(node)}-${each}`),
    ]);
  }

  dataDirectoriesOf(node: SimulatedNode): string[] {
    return this.#directoryProperties(node).flatMap(([, paths]) => paths);
  }

  metadataDirectoryOf(node: SimulatedNode): string {
    return `${this.#directory(node)}-data/__cluster_metadata-0`;
  }

  /** The names of the metadata snapshots on a node's disk, without the empty one with which each log begins. */
  snapshotsOf(node: SimulatedNode): string[] {
    const names = node.disk.list(this.metadataDirectoryOf(node));
    return names.filter((name) => name.endsWith('.checkpoint') && !/^0+-/.test(name));
  }

  #properties(node: SimulatedNode): Map<string, string> {
    const replicas = String(Math.min(3, this.brokers.length));
    const { host, isBroker, isController } = node;
    const { quorum, hasRacks } = this.#options;
    const listeners = [
      isBroker && `PLAINTEXT://${host}:${BROKER_PORT}`,
      isController && `CONTROLLER://${host}:${CONTROLLER_PORT}`,
    ];
    return new Map(
      Object.entries({
        'node.id': String(node.id),
        'process.roles': [isBroker && 'broker', isController && 'controller'].filter(Boolean).join(),
        ...Object.fromEntries(this.#directoryProperties(node).map(([name, paths]) => [name, paths.join()])),
        listeners: listeners.filter(Boolean).join(),
        'controller.listener.names': 'CONTROLLER',
        ...(quorum === 'static'
          ? {
              'controller.quorum.voters': this.controllers
                .map((each) => `${each.id}@${each.host}:${CONTROLLER_PORT}`)
                .join(),
            }
          : {
              'controller.quorum.bootstrap.servers': this.controllers
                .map((each) => `${each.host}:${CONTROLLER_PORT}`)
                .join(),
            }),
        ...(quorum === 'joining' && isController && { 'controller.quorum.auto.join.enable': 'true' }),
        ...(hasRacks && {
          'broker.rack': `rack-${node.id}`,
          'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
        }),
        'default.replication.factor': replicas,
        'offsets.topic.replication.factor': replicas,
        'offsets.topic.num.partitions': '1',
        'min.insync.replicas': String(this.minInsyncReplicas),
        'auto.create.topics.enable': 'false',
        // These times are short, so that a failover takes few events. The backoffs are longer, so that idle nodes send few
        // requests.
        'broker.heartbeat.interval.ms': '500',
        'broker.session.timeout.ms': '1500',
        'controller.quorum.election.timeout.ms': '300',
        'controller.quorum.election.backoff.max.ms': '300',
        'controller.quorum.fetch.timeout.ms': '1200',
        'controller.quorum.request.timeout.ms': '1200',
        'controller.quorum.retry.backoff.ms': '200',
        'replica.lag.time.max.ms': '1200',
        'replica.fetch.backoff.ms': '200',
        'group.initial.rebalance.delay.ms': '0',
        'log.initial.task.delay.ms': '1000',
        'log.flush.offset.checkpoint.interval.ms': '2000',
        'log.flush.start.offset.checkpoint.interval.ms': '2000',
        'log.index.interval.bytes': '200',
        'log.retention.check.interval.ms': '500',
        // Segments have about ten batches, so that the cleaner soon has work.
        'log.index.size.max.bytes': '72',
        'log.segment.delete.delay.ms': '500',
        'log.cleaner.backoff.ms': '300',
        'log.cleaner.min.cleanable.ratio': '0.1',
        'log.cleaner.min.compaction.lag.ms': '100',
        'log.cleaner.max.compaction.lag.ms': '5000',
        'log.cleaner.delete.retention.ms': '500',
        'metadata.log.max.record.bytes.between.snapshots': '4000',
        ...this.#options.properties,
      }),
    );
  }

  #logger(node: SimulatedNode, clock: ProcessClock): Logger {
    const flood = new LogFloodCheck();
    const traceLine = (level: string, message: string): void => {
      if (clock.isDead) return;
      this.onLog?.(message);
      if (level !== 'info' && flood.add(message, clock.monotonicMs()))
        this.fail(`${node.host} floods its log`, message);
      this.trace(`${node.host} ${level} ${message}`);
    };
    return {
      info: (message) => traceLine('info', message),
      warn: (message) => traceLine('warn', message),
      error: (message, cause) => {
        if (clock.isDead) return;
        traceLine('ERROR', `${message}: ${describe(cause)}`);
        if (isBug(cause) && !this.#isExcused(node, cause)) this.fail(`${node.host} logged "${message}"`, cause);
      },
    };
  }

  fail(what: string, cause: unknown): void {
    this.trace(`FAILED ${what}: ${describe(cause)}`);
    this.failures.push(
      new Error(`at ${this.clock.monotonicMs().toFixed(2)} ms: ${what}: ${describe(cause)}`, { cause }),
    );
  }

  // Each data directory may be a volume of its own.
  #chooseFaultyPath(node: SimulatedNode): void {
    const { disk } = node;
    if (!disk.isFull && disk.failure === undefined)
      disk.faultyPath = (this.random.int(2) === 0 && this.dataDirectoriesOf(node)[1]) || '';
    node.hasWrittenAll = false;
  }

  /** Makes the node's disk full: no more data can be written. */
  fillDisk(node: SimulatedNode): void {
    this.#chooseFaultyPath(node);
    node.disk.isFull = true;
    node.lastFullLife = node.life;
    this.trace(`the disk of ${node.host} is full ${node.disk.faultyPath}`);
  }

  emptyDisk(node: SimulatedNode): void {
    if (!node.disk.isFull) return;
    node.disk.isFull = false;
    this.trace(`the disk of ${node.host} has space again`);
  }

  get minInsyncReplicas(): number {
    return Math.min(2, this.brokers.length);
  }

  /** Lets the node's disk answer with EIO, either once or until the process has ended. The process must end soon, or take that directory offline. */
  breakDisk(node: SimulatedNode, isPermanent: boolean, losesUnsynced: boolean): void {
    const { disk, life } = node;
    this.#chooseFaultyPath(node);
    // A bad block is in one file or partition, however seldom that is written.
    const [directory = ''] = this.dataDirectoriesOf(node);
    const names = !disk.isFull && disk.isDirectory(directory) ? disk.list(directory) : [];
    if (names.length > 0 && this.random.int(2) === 0)
      disk.faultyPath = `${directory}/${names[this.random.int(names.length)]}`;
    this.trace(`the disk of ${node.host} fails ${disk.faultyPath}`);
    node.losesUnsynced = losesUnsynced;
    disk.failure = 'EIO';
    disk.onFailure = () => {
      if (!isPermanent) disk.failure = undefined;
      if (node.lastFailedLife === life) return;
      node.lastFailedLife = life;
      this.trace(`${node.host} gets an error from its disk`);
      this.clock.schedule(MAX_END_MS, () => {
        const isOffline = node.server?.internals.logManager.hasOfflineDirectories === true;
        if (node.life === life && node.isRunning && !isOffline && node.clock.resumedMs === 0 && !node.clock.isPaused)
          this.fail(`${node.host} still runs`, new Error('its disk has failed'));
      });
    };
  }

  // Tells whether the error is expected, or a full or failed disk explains it.
  #isExcused(node: SimulatedNode, error: unknown): boolean {
    if (this.#options.expectedError?.test(String(error))) return true;
    const { life, lastFullLife, lastFailedLife } = node;
    if (life !== lastFullLife && life !== lastFailedLife) return false;
    if (error instanceof KafkaError) return error.errorName === 'KAFKA_STORAGE_ERROR';
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    return (code === 'ENOSPC' && life === lastFullLife) || (code === 'EIO' && life === lastFailedLife);
  }

  // Ends a process that has stopped itself, but not cleanly.
  #giveUp(node: SimulatedNode): void {
    if (node.lastFailedLife === node.life && node.losesUnsynced) this.crash(node);
    else this.kill(node);
  }

  /** Starts a node's process. */
  start(node: SimulatedNode): void {
    if (node.isRunning) return;
    const life = ++node.life;
    const { skewMs } = node.clock;
    const clock = new ProcessClock(this.clock, (error) => this.fail(`an exception escaped on ${node.host}`, error));
    clock.skewMs = skewMs;
    clock.hasRun = true;
    node.clock = clock;
    node.isRunning = true;
    node.isReady = false;
    node.isClosing = false;
    if (node.disk.isFull) node.lastFullLife = life;
    this.startCount++;
    this.internet.setUp(node.host);
    this.trace(`${node.host} starts (life ${life})`);
    const process = { host: node.host, clock };
    const { directoryId } = node;
    const { quorum } = this.#options;
    const firstVoters = quorum === 'static' ? [] : this.controllers.slice(0, quorum === 'joining' ? 1 : undefined);
    const initialControllers = firstVoters.map((each) => {
      return { id: each.id, host: each.host, port: CONTROLLER_PORT, directoryId: each.directoryId };
    });
    const totalBytes = this.#options.hasSmallDisks === true ? SMALL_DISK_BYTES : DISK_BYTES;
    const started = BrokerServer.start({
      properties: this.#properties(node),
      clusterId: this.clusterId,
      ...(firstVoters.includes(node) && this.nodes.length > 1 ? { initialControllers } : { directoryId }),
      environment: {
        clock,
        random: this.forkRandom(),
        fileSystem: node.disk,
        logger: this.#logger(node, clock),
        connector: this.internet.connectorOf(process),
        listen: this.internet.listenOf(process),
        diskSpace: (path) => ({ totalBytes, usableBytes: node.disk.isFullAt(path) ? 0 : totalBytes }),
        ...this.#options.environment,
      },
      onOpened: (server) => {
        if (clock.isDead) {
          server.abandon();
          return;
        }
        node.server = server;
        this.#observe(`${node.host} has opened its logs`, () => this.observer?.opened(node));
      },
      onFatal: (error) => {
        if (clock.isDead) return;
        if (!this.#isExcused(node, error)) this.fail(`${node.host} had a fatal error`, error);
        // `ottla serve` does the same.
        clock.schedule(0, () => this.close(node));
      },
    });
    started.then(
      () => {
        if (clock.isDead) return;
        node.isReady = true;
        this.trace(`${node.host} is ready`);
      },
      (error: unknown) => {
        if (clock.isDead) return;
        this.trace(`${node.host} did not start: ${describe(error)}`);
        if (!isOrdinaryStartFailure(error) && !this.#isExcused(node, error))
          this.fail(`${node.host} did not start`, error);
        this.#giveUp(node);
      },
    );
  }

  #observe(what: string, look: () => void): void {
    try {
      look();
    } catch (error) {
      this.fail(what, error);
    }
  }

  /** The machine loses its power: unsynced data is lost, and the other nodes get no notice. */
  crash(node: SimulatedNode): void {
    this.#end(node, true);
    node.disk.crash();
    this.trace(`${node.host} lost its power`);
  }

  /** The process is killed. The machine runs on, so no written data is lost. */
  kill(node: SimulatedNode): void {
    this.#end(node, false);
    node.disk.kill();
    this.trace(`${node.host} was killed`);
  }

  #end(node: SimulatedNode, isMachine: boolean): void {
    const { clock, server } = node;
    this.#observe(`${node.host} ends`, () => this.observer?.stopping(node, isMachine));
    clock.die();
    // The next process has a disk that works.
    node.disk.failure = undefined;
    node.wasKilled = true;
    node.isRunning = false;
    node.isReady = false;
    node.server = undefined;
    this.internet.processEnded({ host: node.host, clock }, isMachine);
    try {
      server?.abandon();
    } catch {
      // The broker cannot write to its disk any more.
    }
  }

  /** Stops a process cleanly, which takes a while. */
  close(node: SimulatedNode): void {
    const { server, clock } = node;
    if (server === undefined || node.isClosing) return;
    node.isClosing = true;
    this.trace(`${node.host} closes`);
    server.close().then(
      () => {
        if (clock.isDead) return;
        this.trace(`${node.host} has closed`);
        if (node.lastFailedLife === node.life) {
          this.#giveUp(node);
          return;
        }
        this.#observe(`${node.host} has closed`, () => this.observer?.stopping(node, false));
        clock.die();
        node.disk.failure = undefined;
        node.wasKilled = false;
        node.isRunning = false;
        node.isReady = false;
        node.server = undefined;
        this.internet.processEnded({ host: node.host, clock }, false);
        node.disk.kill();
      },
      (error: unknown) => {
        if (clock.isDead) return;
        if (!this.#isExcused(node, error)) this.fail(`${node.host} could not be closed`, error);
        this.#giveUp(node);
      },
    );
  }
}

// These errors are normal when a broker is stopped during its start, or finds no controller.
function isOrdinaryStartFailure(error: unknown): boolean {
  return (
    error instanceof KafkaError &&
    ['SHUTDOWN_IN_PROGRESS', 'REQUEST_TIMED_OUT', 'BROKER_NOT_AVAILABLE'].includes(error.errorName)
  );
}

// Kafka's own errors may happen; all others are bugs of ottla.
function isBug(cause: unknown): boolean {
  return cause !== undefined && !(cause instanceof KafkaError);
}

export function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const name = error instanceof KafkaError ? error.errorName : error.name;
  return `${name} ${error.message}${error instanceof KafkaError ? '' : `\n${error.stack}`}`;
}
