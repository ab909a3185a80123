import type { Callback } from '../../../../../src/common/base/callback.ts';
import { KafkaError } from '../../../../../src/common/base/kafka-error.ts';
import type { Logger } from '../../../../../src/common/base/logger.ts';
import { type Random, seededRandom } from '../../../../../src/common/base/random.ts';
import { lenienciesOf } from '../../../../../src/common/configs/leniencies.ts';
import { DEFAULT_LOG_CONFIG } from '../../../../../src/common/configs/topic-configs.ts';
import type { NodeListenerAddress } from '../../../../../src/common/network/node-network.ts';
import type { PeerResult } from '../../../../../src/common/network/peer-connection.ts';
import { errorCodeOf } from '../../../../../src/common/protocol/error-codes.ts';
import type { fetchRequest, fetchResponse } from '../../../../../src/common/protocol/messages/01-fetch.ts';
import { listOffsetsRequest } from '../../../../../src/common/protocol/messages/02-list-offsets.ts';
import { Reader } from '../../../../../src/common/protocol/reader.ts';
import type { DecodedFields, Fields, InputFields, MessageSchema } from '../../../../../src/common/protocol/schema.ts';
import { Writer } from '../../../../../src/common/protocol/writer.ts';
import { ALL_PERMISSIONS, type Permissions } from '../../../../../src/common/security/acls/authorizer.ts';
import { ANONYMOUS } from '../../../../../src/common/security/principal.ts';
import { ReplicaRecorders } from '../../../../../src/server/broker/diagnostics/replica-recorders.ts';
import { FetchCall, type FetchServices } from '../../../../../src/server/broker/handlers/fetch-call.ts';
import { NetworkMemory } from '../../../../../src/server/broker/listeners/network-memory.ts';
import { RequestScheduler } from '../../../../../src/server/broker/listeners/request-scheduler.ts';
import type { Partition } from '../../../../../src/server/broker/partitions/partition.ts';
import { ReplicaManager } from '../../../../../src/server/broker/partitions/replica-manager.ts';
import { Replication } from '../../../../../src/server/broker/partitions/replication/replication.ts';
import { ClusterView } from '../../../../../src/server/broker/requests/cluster-view.ts';
import { FetchSessionCache } from '../../../../../src/server/broker/requests/fetch-session.ts';
import { Access } from '../../../../../src/server/broker/requests/permissions.ts';
import type { RequestContext } from '../../../../../src/server/broker/requests/request-context.ts';
import { LogManager } from '../../../../../src/server/log/log-manager.ts';
import { FilePool } from '../../../../../src/server/log/segments/file-pool.ts';
import { BrokerConfig } from '../../../../../src/server/metadata/configs/broker-config.ts';
import { MetadataLoader } from '../../../../../src/server/metadata/metadata-loader.ts';
import { ProcessClock } from '../../../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../../../e2e/simulation/simulated-file-system.ts';
import { SimulatedNetwork } from '../../../../e2e/simulation/simulated-network.ts';
import { batchOf } from '../../../../support/batches.ts';
import { ControllerHarness, registration, uuid } from '../../../metadata/harness.ts';

/** Node id of the controller in the network. */
export const CONTROLLER = 100;
const HEARTBEAT_MS = 300;
const CONTROLLER_TIMEOUT_MS = 2000;
const FETCH_VERSION = 18;
const DEBUGGING_CONSUMER = -2;

/** The records of one produce request and its outcome. */
export interface Produced {
  readonly values: readonly string[];
  /** NONE when the records are acknowledged, the name of an error, or undefined while there is no answer. */
  outcome: string | undefined;
  baseOffset: number;
}

export function roundTrip<F extends Fields>(
  schema: MessageSchema<F>,
  version: number,
  value: InputFields<F>,
): DecodedFields<F> {
  const writer = new Writer();
  schema.encode(writer, version, value);
  return schema.decode(new Reader(Buffer.concat(writer.finish())), version);
}

/** One process of a broker: the real replica manager, logs, fetchers and fetch handling on a simulated disk. */
export class SimulatedBroker {
  readonly id: number;
  readonly clock: ProcessClock;
  readonly loader = new MetadataLoader();
  readonly config: BrokerConfig;
  readonly logManager: LogManager;
  readonly replicaManager: ReplicaManager;
  readonly services: FetchServices;
  /** The bytes of records that fetches other than those of followers have got. */
  consumedBytes = 0;
  readonly incarnation: number;
  /** Fetch requests that this broker has received, newest last. */
  readonly received: DecodedFields<typeof fetchRequest.fields>[] = [];
  readonly #cluster: ReplicaCluster;
  readonly #inFlight = new Set<() => void>();
  brokerEpoch = -1;
  /** Those of all who fetch from this broker. */
  permissions = ALL_PERMISSIONS;
  isTakenUp = false;
  wantsFence = false;
  isAlive = true;

  constructor(cluster: ReplicaCluster, id: number, fileSystem: SimulatedFileSystem, incarnation: number) {
    this.id = id;
    this.#cluster = cluster;
    this.incarnation = incarnation;
    this.clock = new ProcessClock(cluster.clock);
    this.config = new BrokerConfig(new Map(Object.entries(cluster.properties)));
    const { clock, config } = this;
    const { random } = cluster;
    const { image } = this.loader;
    const logger = cluster.loggerOf(id);
    this.logManager = LogManager.open({
      directories: [`/simulated-${id}`],
      cleanerBackoffMs: config.number('log.cleaner.backoff.ms'),
      verifyTransactions: () => false,
      configOf: () => ({ ...DEFAULT_LOG_CONFIG, ...cluster.logConfig }),
      environment: {
        fileSystem,
        clock,
        random,
        logger,
        filePool: new FilePool(fileSystem),
      },
    });
    const common = { nodeId: id, clock, logger, image, brokerEpoch: () => this.brokerEpoch };
    this.replicaManager = new ReplicaManager({
      ...common,
      fileSystem,
      diagnostics: new ReplicaRecorders({ ...common, replicaCount: () => 1 }).listener,
      fence: (isFenced) => {
        this.wantsFence = isFenced;
      },
      logManager: this.logManager,
      replication: new Replication({
        ...common,
        fileSystem,
        config,
        logManager: this.logManager,
        interBrokerListenerName: 'PLAINTEXT',
        network: { brokerChannel: (clientId, destination) => this.#link(clientId, destination) as never },
        channel: {
          alterPartition: (request, reply) => cluster.askController(this, 'alterPartition', [request, 3], reply),
          assignReplicasToDirs: (request, reply) =>
            cluster.askController(this, 'assignReplicasToDirs', [request], reply),
        },
      }),
      replicaLagTimeMaxMs: config.number('replica.lag.time.max.ms'),
      wasCompacted: () => cluster.wasCompacted,
      minInsyncReplicas: () => cluster.minInsyncReplicas,
    });
    this.services = {
      nodeId: id,
      clock,
      logger,
      config,
      image,
      cluster: new ClusterView(image, id, [], random),
      replicaManager: this.replicaManager,
      listeners: { memory: new NetworkMemory(Number.POSITIVE_INFINITY, clock), scheduler: new RequestScheduler(clock) },
      diagnostics: {
        onFetch() {},
        onPartitionFetched() {},
        onRecordsSent: (_context, _partition, { recordsSizeBytes }) => {
          this.consumedBytes += recordsSizeBytes;
        },
      },
      fetch: { sessions: new FetchSessionCache(1000, clock, random), maxFetchWaitMs: Number.POSITIVE_INFINITY },
      // Every second broker cuts the last batch of a fetch, as Kafka does.
      leniencies: lenienciesOf(id % 2 === 0),
    };
    this.loader.addPublisher((_image, changes) => {
      this.replicaManager.replication.dataLoss.listener.onMetadataChanged(changes);
      if (this.isTakenUp) this.replicaManager.applyChanges(changes);
    });
    this.logManager.start();
  }

  partition(index = 0): Partition {
    return this.replicaManager.getOrThrow('t', index);
  }

  /** Values in the log from its start up to `end`, by offset. */
  values(end: 'logEnd' | 'highWatermark' = 'logEnd', index = 0): string[] {
    return valuesOf(this.partition(index), end);
  }

  #link(clientId: string, destination: () => NodeListenerAddress | undefined) {
    return {
      send: <Q extends Fields, P extends Fields>(
        request: MessageSchema<Q>,
        response: MessageSchema<P>,
        body: InputFields<Q>,
        timeoutMs: number,
        done: (result: PeerResult<DecodedFields<P>>) => void,
      ): void => {
        const to = destination()?.id;
        let isDone = false;
        const finish = (result: PeerResult<DecodedFields<P>>): void => {
          if (isDone) return;
          isDone = true;
          this.#inFlight.delete(broken);
          done(result);
        };
        const broken = (): void => finish({ error: new KafkaError('BROKER_NOT_AVAILABLE', 'the connection broke') });
        this.#inFlight.add(broken);
        this.clock.schedule(timeoutMs, () => finish({ error: new KafkaError('REQUEST_TIMED_OUT') }));
        const version = request.versions.max;
        const sent = roundTrip(request, version, body);
        const target = to === undefined ? undefined : this.#cluster.broker(to);
        if (target === undefined || this.#cluster.network.isCut(this.id, target.id)) {
          this.clock.schedule(1, broken);
          return;
        }
        this.#cluster.network.send(this.id, target.id, () => {
          target.serve(request, sent, clientId, (answer) => {
            // The microtasks of a killed broker still run.
            if (!target.isAlive) return;
            const received = roundTrip(response, version, answer as InputFields<P>);
            this.#cluster.network.send(target.id, this.id, () => finish({ response: received }));
          });
        });
      },
      disconnect: () => this.breakConnections(),
      close: () => {},
    };
  }

  /** Fails all pending requests of this broker, as when a peer dies. */
  breakConnections(): void {
    for (const broken of [...this.#inFlight]) this.clock.schedule(1, broken);
  }

  /** Serves a request of another broker. */
  serve(schema: MessageSchema, request: unknown, clientId: string, reply: (response: unknown) => void): void {
    if (schema.apiKey === listOffsetsRequest.apiKey) {
      reply(this.#listOffsets(request as DecodedFields<typeof listOffsetsRequest.fields>));
      return;
    }
    const fetch = request as DecodedFields<typeof fetchRequest.fields>;
    this.received.push(fetch);
    this.fetch(fetch, reply, clientId);
  }

  /** Serves a fetch as the handler does. */
  fetch(
    request: DecodedFields<typeof fetchRequest.fields>,
    reply: (response: InputFields<typeof fetchResponse.fields>) => void,
    clientId = 'test',
  ): void {
    const answered = (result: InputFields<typeof fetchResponse.fields> | KafkaError): void => {
      if (result instanceof KafkaError) throw result;
      reply(result);
    };
    const answer = Object.assign(answered, {
      fail: (error: unknown) => {
        throw error;
      },
      noResponse: () => {},
      disconnect: () => {},
    });
    const context = contextOf(FETCH_VERSION, this.clock.monotonicMs(), clientId, this.permissions);
    new FetchCall(this.services, request, context, answer).run();
  }

  #listOffsets({ topics, replicaId }: DecodedFields<typeof listOffsetsRequest.fields>) {
    return {
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp, currentLeaderEpoch }) => {
          try {
            const partition = this.replicaManager.getOrThrow(name, partitionIndex);
            const requireLeader = replicaId !== DEBUGGING_CONSUMER;
            const found = partition.offsetForTimestamp(timestamp, undefined, currentLeaderEpoch, requireLeader);
            return { partitionIndex, ...found };
          } catch (error) {
            return { partitionIndex, errorCode: errorCodeOf(error) };
          }
        }),
      })),
    };
  }

  /** Ends the process without a clean shutdown; the disk keeps what was written. */
  die(): void {
    this.isAlive = false;
    this.clock.die();
    this.logManager.abandon();
  }
}

/** The values of a partition's log. */
export function valuesOf(partition: Partition, end: 'logEnd' | 'highWatermark'): string[] {
  const { log } = partition;
  const values: string[] = [];
  for (let offset = log.logStartOffset; offset < partition.endOffset(end);) {
    const read = log.read(offset, 1 << 20, partition.endOffset(end), true);
    for (const chunk of read.chunks) values.push(...batchValues(chunk));
    if (read.nextOffset <= offset) break;
    offset = read.nextOffset;
  }
  return values;
}

// Values stand between << and >>, so they can be found in the bytes of an uncompressed batch.
function batchValues(chunk: Buffer): string[] {
  return [...chunk.toString('latin1').matchAll(/<<(\w+)>>/g)].map((match) => match[1] ?? '');
}

function contextOf(
  apiVersion: number,
  receivedAtMs: number,
  clientId: string,
  permissions: Permissions,
): RequestContext {
  const listener = { name: 'PLAINTEXT', type: 'broker', securityProtocol: 'PLAINTEXT', boundHost: '' } as const;
  return {
    header: { apiKey: 1, apiVersion, correlationId: 0, clientId },
    apiVersion,
    clientId,
    clientHost: '/127.0.0.1',
    connection: {
      id: '',
      localAddress: '127.0.0.1',
      localPort: 0,
      remoteAddress: '127.0.0.1',
      remotePort: 0,
      listener,
      clientSoftwareName: '',
      clientSoftwareVersion: '',
      clientId: '',
      requestCount: 0,
      isPastBootstrap: false,
      lastFetchMs: -1,
      fetchedPartitions: [],
      connectedMs: 0,
      principal: ANONYMOUS,
    },
    listener,
    principal: ANONYMOUS,
    access: new Access(permissions, { TOPIC: -1, CLUSTER: -1 }),
    isForwarded: false,
    requestSizeBytes: 0,
    receivedAtMs,
    channel: { isConnected: () => true, onClose: () => () => {} },
  };
}

export interface ClusterOptions {
  readonly seed?: number;
  readonly minInsyncReplicas?: number;
  readonly properties?: Record<string, string>;
}

/**
 * Brokers with the real replication code on a simulated clock, disks and network. The controller runs the real logic too,
 * but it is a single node that never fails: the quorum has its own tests.
 */
export class ReplicaCluster {
  readonly controller: ControllerHarness;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly properties: Record<string, string>;
  minInsyncReplicas: number;
  logConfig: Partial<typeof DEFAULT_LOG_CONFIG> = {};
  /** What the metadata log says about the past of every topic. */
  wasCompacted = false;
  readonly #disks = new Map<number, SimulatedFileSystem>();
  readonly #brokers = new Map<number, SimulatedBroker>();
  #incarnations = 0;

  constructor({ seed = 1, minInsyncReplicas = 1, properties = {} }: ClusterOptions = {}) {
    this.properties = {
      'replica.lag.time.max.ms': '3000',
      'replica.socket.timeout.ms': '2000',
      'replica.fetch.backoff.ms': '100',
      ...properties,
    };
    this.minInsyncReplicas = minInsyncReplicas;
    this.controller = ControllerHarness.active({
      'broker.session.timeout.ms': '2000',
      'min.insync.replicas': String(minInsyncReplicas),
    });
    this.random = seededRandom(seed);
    this.network = new SimulatedNetwork(this.clock, this.random);
  }

  get clock() {
    return this.controller.clock;
  }

  /** The log lines of all brokers, to find out why a history failed. */
  readonly story: string[] = [];

  loggerOf(id: number): Logger {
    const tell = (message: string, cause?: unknown): void => {
      const why = cause instanceof Error ? ` (${cause.message})` : '';
      this.story.push(`${this.clock.monotonicMs().toFixed(0)} broker ${id}: ${message}${why}`);
    };
    return { info: tell, warn: tell, error: tell };
  }

  /** The running process of a broker. */
  broker(id: number): SimulatedBroker | undefined {
    const broker = this.#brokers.get(id);
    return broker?.isAlive === true ? broker : undefined;
  }

  get(id: number): SimulatedBroker {
    const broker = this.broker(id);
    if (broker === undefined) throw new Error(`broker ${id} is down`);
    return broker;
  }

  get alive(): SimulatedBroker[] {
    return [...this.#brokers.values()].filter(({ isAlive }) => isAlive);
  }

  /** Lets time pass. Microtasks run after each event, because handlers defer work to the end of their turn. */
  async run(durationMs: number): Promise<void> {
    const untilMs = this.clock.monotonicMs() + durationMs;
    while (this.clock.step(untilMs)) await Promise.resolve();
    this.clock.runFor(untilMs - this.clock.monotonicMs());
  }

  async until(what: string, isDone: () => boolean, limitMs = 30_000): Promise<void> {
    const untilMs = this.clock.monotonicMs() + limitMs;
    while (!isDone()) {
      if (!this.clock.step(untilMs)) throw new Error(`${what} did not come within ${limitMs} ms`);
      await Promise.resolve();
    }
  }

  start(...ids: number[]): void {
    for (const id of ids) this.#start(id);
  }

  #start(id: number): void {
    let disk = this.#disks.get(id);
    if (disk === undefined) {
      disk = new SimulatedFileSystem({ clock: this.clock, random: this.random });
      disk.makeDirectory(`/simulated-${id}`);
      const text = `cluster.id=c\ndirectory.id=${uuid(id)}\nnode.id=${id}\nversion=1\n`;
      disk.writeFileAtomically(`/simulated-${id}/meta.properties`, text);
      this.#disks.set(id, disk);
    }
    this.network.setUp(id);
    const broker = new SimulatedBroker(this, id, disk, ++this.#incarnations);
    this.#brokers.set(id, broker);
    this.#register(broker);
    this.#deliverMetadata(broker);
  }

  #register(broker: SimulatedBroker): void {
    const { id, incarnation } = broker;
    const again = (): void => void broker.clock.schedule(100, () => this.#register(broker));
    if (this.network.isCut(id, CONTROLLER)) {
      again();
      return;
    }
    this.controller.controller.registerBroker(registration(id, { incarnation, rack: `rack-${id}` }), (result) => {
      if (!broker.isAlive) return;
      if (result instanceof KafkaError) {
        again();
        return;
      }
      broker.brokerEpoch = result.brokerEpoch ?? -1;
      this.#heartbeat(broker);
    });
  }

  #heartbeat(broker: SimulatedBroker): void {
    const { id, brokerEpoch } = broker;
    broker.clock.schedule(HEARTBEAT_MS, () => this.#heartbeat(broker));
    const request = {
      brokerId: id,
      brokerEpoch,
      currentMetadataOffset: broker.loader.lastAppliedOffset,
      wantFence: !broker.isTakenUp || broker.wantsFence,
      wantShutDown: false,
      offlineLogDirs: [],
      cordonedLogDirs: null,
    };
    if (this.network.isCut(id, CONTROLLER)) return;
    this.controller.controller.heartbeat(request, (result) => {
      if (!broker.isAlive || result instanceof KafkaError || broker.isTakenUp || result.isCaughtUp !== true) return;
      broker.isTakenUp = true;
      broker.replicaManager.startAll();
    });
  }

  #deliverMetadata(broker: SimulatedBroker): void {
    broker.clock.schedule(1 + this.random.float() * 20, () => this.#deliverMetadata(broker));
    if (this.network.isCut(CONTROLLER, broker.id)) return;
    const { log, loader } = this.controller;
    const from = broker.loader.lastAppliedOffset + 1;
    // Sometimes only a part of the committed records, as in the response of an earlier fetch.
    const committed = loader.lastAppliedOffset + 1;
    const end = from + Math.ceil((committed - from) * (this.random.int(2) === 0 ? 1 : this.random.float()));
    if (end > from && !this.#isWithinTransaction(end)) {
      broker.loader.handleCommit([{ baseOffset: from, epoch: 1, values: log.slice(from, end) }]);
    }
  }

  // Records that the controller wrote as one batch arrive together.
  #isWithinTransaction(end: number): boolean {
    let at = 0;
    for (const size of this.controller.batchSizes) {
      if (at === end) return false;
      if (at > end) return true;
      at += size;
    }
    return false;
  }

  askController<T>(
    broker: SimulatedBroker,
    method: 'alterPartition' | 'assignReplicasToDirs',
    args: unknown[],
    reply: Callback<T>,
  ): void {
    const again = (): void => void broker.clock.schedule(50, () => this.askController(broker, method, args, reply));
    if (this.network.isCut(broker.id, CONTROLLER)) {
      again();
      return;
    }
    // A cut loses the messages in flight. The real channel then times out, and sends the request again.
    let isTimedOut = false;
    const timer = broker.clock.schedule(CONTROLLER_TIMEOUT_MS, () => {
      isTimedOut = true;
      again();
    });
    const received = (result: T | KafkaError): void => {
      timer.cancel();
      if (!isTimedOut) reply(result);
    };
    this.network.send(broker.id, CONTROLLER, () => {
      const answered = (result: T | KafkaError): void =>
        this.network.send(CONTROLLER, broker.id, () => received(result));
      Reflect.apply(this.controller.controller[method], this.controller.controller, [...args, answered]);
    });
  }

  /** kill -9 of a broker's process. */
  kill(id: number): void {
    const broker = this.get(id);
    this.network.setDown(id);
    broker.die();
    this.#disks.get(id)?.kill();
    for (const other of this.alive) other.breakConnections();
  }

  /** Cuts a broker off from all others and from the controller. */
  isolate(id: number): void {
    this.network.isolate(id, [...this.#brokers.keys(), CONTROLLER]);
    for (const other of this.alive) other.breakConnections();
  }

  /** Cuts two brokers off from each other; both still reach the controller. */
  separate(a: number, b: number): void {
    this.network.isolate(a, [b]);
    for (const id of [a, b]) this.broker(id)?.breakConnections();
  }

  heal(): void {
    this.network.heal();
  }

  /** The disk of a broker; a test sets its failures here. */
  disk(id: number): SimulatedFileSystem {
    const disk = this.#disks.get(id);
    if (disk === undefined) throw new Error(`broker ${id} was never started`);
    return disk;
  }

  /** Starts the brokers of the assignments, waits until they are unfenced, and creates topic `t` on them. */
  async withTopic(assignments: number[][]): Promise<void> {
    const ids = [...new Set(assignments.flat())];
    this.start(...ids);
    await this.until('all brokers are unfenced', () =>
      ids.every((id) => this.controller.image.brokers.get(id)?.fenced === false),
    );
    this.controller.createTopic('t', assignments);
    await this.until('all replicas are there', () =>
      assignments.every((replicas, index) =>
        replicas.every((id) => this.broker(id)?.replicaManager.get('t', index) !== undefined),
      ),
    );
  }

  /** The controller's metadata of a partition of `t`. */
  registration(index = 0) {
    return this.controller.partition('t', index);
  }

  /** The leader by the controller's metadata; undefined until that broker knows that it leads. */
  leader(index = 0): SimulatedBroker | undefined {
    const broker = this.broker(this.registration(index).leader);
    return broker?.replicaManager.get('t', index)?.isLeader === true ? broker : undefined;
  }

  async untilLed(index = 0, limitMs = 30_000): Promise<SimulatedBroker> {
    await this.until('the partition is led', () => this.leader(index) !== undefined, limitMs);
    const leader = this.leader(index);
    if (leader === undefined) throw new Error('there is no leader');
    return leader;
  }

  async untilInSync(count: number, index = 0): Promise<void> {
    await this.until(
      `the ISR has ${count} members`,
      () => this.registration(index).isr.length === count && this.leader(index)?.partition(index).isr.length === count,
    );
  }

  /** Sends records to a broker as a producer; the outcome is set as time passes. */
  produce(broker: SimulatedBroker, values: readonly string[], acks = -1, index = 0): Produced {
    const produced: Produced = { values, outcome: undefined, baseOffset: -1 };
    try {
      const partition = broker.partition(index);
      const batch = batchOf(
        values.map((value) => `<<${value}>>`),
        {},
        this.clock.nowMs(),
      );
      const { baseOffset, lastOffset } = partition.append([batch], acks, {});
      produced.baseOffset = baseOffset;
      if (acks !== -1) produced.outcome = 'NONE';
      else this.#awaitReplicas(broker, partition, lastOffset + 1, produced);
    } catch (error) {
      produced.outcome = error instanceof KafkaError ? error.errorName : String(error);
    }
    return produced;
  }

  #awaitReplicas(broker: SimulatedBroker, partition: Partition, offset: number, produced: Produced): void {
    broker.replicaManager.purgatory.tryCompleteElseWatch(
      {
        isReady: () => partition.checkEnoughReplicasReachOffset(offset) !== undefined,
        complete: () => {
          if (broker.isAlive)
            produced.outcome = partition.checkEnoughReplicasReachOffset(offset) ?? 'REQUEST_TIMED_OUT';
        },
      },
      [partition],
      5000,
    );
  }

  /** Ends all processes. */
  close(): void {
    for (const broker of this.alive) this.kill(broker.id);
  }
}
