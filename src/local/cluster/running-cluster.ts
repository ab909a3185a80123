import { resolve } from 'node:path';
import { readInitialMetadata } from '../../admin/inspect/unresponsive-brokers.ts';
import { planTopicCreation } from '../../admin/operations/create-topics.ts';
import { systemClock } from '../../common/base/clock.ts';
import { systemRandom } from '../../common/base/random.ts';
import type { FileLock } from '../../common/base/system/files/file-lock.ts';
import { nodeFileSystem } from '../../common/base/system/files/file-system.ts';
import {
  abandonedDirectories,
  makeKeptDirectory,
  makeTemporaryDirectory,
} from '../../common/base/system/files/temporary-directory.ts';
import { blockUntilReleased, killProcess } from '../../common/base/system/processes/signals.ts';
import { hintedError, hintedMessageOf } from '../../common/base/text/hint.ts';
import type { ClientSecurityInfo } from '../../common/security/setup/client-settings.ts';
import { Cluster, type ClusterEnvironment } from './cluster.ts';
import { clusterAdminClient } from './cluster-client.ts';
import { type ContainerAddresses, containerAddressesOf } from './container-addresses.ts';
import type { InitialFault } from './faults/initial-faults.ts';
import { ClusterError, ClusterLayout } from './layout.ts';
import { ClusterNodes, type NodeControl } from './node-control.ts';
import { withoutRemovedLog } from './processes/exit-error.ts';
import { ottlaCommand } from './processes/ottla-command.ts';
import { waitForTopics } from './readiness.ts';
import { clientSecurityOf } from './security/access.ts';
import { unpinnedPorts } from './spec/movable-ports.ts';
import type { ClusterPlan } from './spec/plan.ts';

/** A topic that exists when the cluster is ready. */
export interface ClusterTopic {
  readonly name: string;
  /** The default is the brokers' `num.partitions`. */
  readonly partitions?: number;
  /** The default is the cluster's replication factor. */
  readonly replicationFactor?: number;
  /** Topic configs by Kafka's names, e.g. `cleanup.policy`. */
  readonly configs?: Readonly<Record<string, string>>;
}

/** Launch options that are not persisted in the cluster's directory. Most have the names of the start options. */
interface LaunchOptions {
  readonly dataDir?: string;
  readonly ephemeral?: boolean;
  readonly allowControl?: boolean;
  readonly topics?: readonly ClusterTopic[];
  readonly faults?: readonly InitialFault[];
  readonly environment?: Partial<ClusterEnvironment>;
  readonly isCancelled?: () => boolean;
}

/** A cluster of node processes on this machine. */
export interface LaunchedCluster extends NodeControl {
  readonly clusterId: string;
  /** `host:port,...` of all brokers. */
  readonly bootstrapServers: string;
  /** `http://host:port` of the first broker that runs: the web UI and the schema registry. */
  readonly url: string;
  /** The addresses for clients in containers. Throws ClusterError unless the option `containers` was true. */
  readonly containers: ContainerAddresses;
  /** `host:port,...` of all controllers. */
  readonly controllerBootstrapServers: string;
  /** The cluster's directory. */
  readonly dataDir: string;
  /** Stops all nodes. An ephemeral cluster is killed and its directory removed. Repeated calls are allowed. */
  close(): Promise<void>;
}

/**
 * Starts a cluster for tests, whose nodes end with this process. Its ports are free ones, unless the plan names one. Throws
 * ClusterError.
 */
export async function launchCluster(
  plan: ClusterPlan,
  options: LaunchOptions,
): Promise<{ running: LaunchedCluster; cluster: Cluster }> {
  const environment: ClusterEnvironment = {
    fileSystem: nodeFileSystem,
    clock: systemClock,
    random: systemRandom,
    command: ottlaCommand(),
    stopsWithParent: true,
    ...options.environment,
  };
  const isEphemeral = options.ephemeral ?? options.dataDir === undefined;
  const { dataDir, lock } = await claimDirectory(options.dataDir, isEphemeral, environment);
  let cluster: Cluster;
  try {
    cluster = await openOrCreate(dataDir, { port: 0, ...plan, isForTests: true }, environment);
  } catch (error) {
    lock?.release();
    // A user-supplied directory is not deleted: its files were there before.
    if (options.dataDir === undefined) nodeFileSystem.removeDirectory(dataDir);
    throw error;
  }
  cluster.allowsTestApi = isEphemeral || options.allowControl === true;
  cluster.initialFaults.push(...(options.faults ?? []));
  const running = new OwnedCluster(cluster, isEphemeral, lock);
  try {
    await cluster.start(options.isCancelled);
    await createMissingTopics(cluster, options.topics ?? []);
  } catch (error) {
    await running.close();
    throw withoutRemovedLog(error);
  }
  return { running, cluster };
}

const DIRECTORY_KIND = 'cluster';

/** Removes the ephemeral clusters whose process was killed, and their nodes that still run. */
async function removeAbandonedClusters(environment: ClusterEnvironment): Promise<void> {
  for (const directory of abandonedDirectories(DIRECTORY_KIND, 'cluster.json')) {
    try {
      // The pid in the name may be from another container. The lock proves that the cluster is ephemeral, and its process gone.
      nodeFileSystem.lockExisting(new ClusterLayout(directory, nodeFileSystem).ephemeralLockPath).release();
      await Cluster.purgeDirectory(directory, environment);
    } catch {
      // The cluster may also belong to another user, or another process may be removing it now.
    }
  }
}

/** Checks the given directory, or makes a temporary one. That of an ephemeral cluster is locked. */
async function claimDirectory(
  given: string | undefined,
  isEphemeral: boolean,
  environment: ClusterEnvironment,
): Promise<{ dataDir: string; lock?: FileLock }> {
  if (given !== undefined) {
    const layout = new ClusterLayout(resolve(given), nodeFileSystem);
    layout.checkNoRunningBroker();
    return { dataDir: layout.directory };
  }
  if (!isEphemeral) return { dataDir: makeKeptDirectory() };
  await removeAbandonedClusters(environment);
  const dataDir = makeTemporaryDirectory(DIRECTORY_KIND);
  return { dataDir, lock: nodeFileSystem.lock(new ClusterLayout(dataDir, nodeFileSystem).ephemeralLockPath) };
}

async function openOrCreate(dataDir: string, plan: ClusterPlan, environment: ClusterEnvironment): Promise<Cluster> {
  const existing = Cluster.find(dataDir, environment);
  const cluster = existing ?? (await Cluster.create(dataDir, plan, environment));
  cluster.unpinnedPorts.push(...unpinnedPorts(plan, existing === undefined));
  if (existing === undefined) return cluster;
  if (existing.runningIds().length > 0) throw new ClusterError(`the cluster in ${dataDir} is running already`);
  const brokerCount = existing.nodes.filter((node) => node.port !== undefined).length;
  const checkCount = (name: string, count: number, requested = count): void => {
    if (count !== requested)
      throw new ClusterError(`the cluster in ${dataDir} has ${name} ${count}, asked for ${requested}`);
  };
  checkCount('brokers', brokerCount, plan.brokers);
  checkCount('controllers', existing.nodes.length - brokerCount, plan.controllers);
  await existing.change(plan);
  return existing;
}

/** Creates the topics that the cluster lacks. Resolves when every broker knows them. Throws ClusterError. */
async function createMissingTopics(cluster: Cluster, topics: readonly ClusterTopic[]): Promise<void> {
  if (topics.length === 0) return;
  const client = await clusterAdminClient(cluster);
  try {
    const newTopics = topics.map(({ name, partitions: numPartitions, replicationFactor, configs = {} }) => {
      return { name, numPartitions, replicationFactor, configs: new Map(Object.entries(configs)) };
    });
    const plan = await planTopicCreation({ client, initialMetadata: await readInitialMetadata(client) }, newTopics, {
      ifNotExists: true,
      skipValidation: true,
    });
    for (const { name, failure } of await plan.apply()) {
      if (failure === undefined) continue;
      const problem =
        failure.outcome === 'refused'
          ? `topic ${name} cannot be created: ${failure.cause.message}`
          : hintedMessageOf(failure);
      throw hintedError(ClusterError, problem, { cause: failure });
    }
    await waitForTopics(
      cluster,
      client,
      newTopics.map(({ name }) => name),
    );
  } finally {
    client.close();
  }
}

/** A cluster that belongs to this process. */
class OwnedCluster extends ClusterNodes implements LaunchedCluster {
  readonly #isEphemeral: boolean;
  readonly #lock: FileLock | undefined;
  readonly #onExit = (): void => this.#killNow();
  #closing: Promise<void> | undefined;

  constructor(cluster: Cluster, isEphemeral: boolean, lock: FileLock | undefined) {
    super(cluster, true);
    this.#lock = lock;
    this.#isEphemeral = isEphemeral;
    process.on('exit', this.#onExit);
  }

  get clusterId(): string {
    return this.cluster.spec.clusterId;
  }

  get bootstrapServers(): string {
    return this.cluster.bootstrapServers;
  }

  get access(): ClientSecurityInfo {
    return clientSecurityOf(this.cluster);
  }

  get url(): string {
    const brokers = this.nodes.filter(({ port }) => port !== undefined);
    const { host, port } = brokers.find(({ state }) => state === 'running') ?? brokers[0] ?? {};
    return `${this.access.tls ? 'https' : 'http'}://${host}:${port}`;
  }

  get containers(): ContainerAddresses {
    const addresses = containerAddressesOf(this.cluster.spec);
    if (addresses === undefined) throw new ClusterError('containers needs startCluster({ containers: true })');
    return addresses;
  }

  get controllerBootstrapServers(): string {
    return this.cluster.controllerBootstrapServers;
  }

  get dataDir(): string {
    return this.cluster.layout.directory;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close().finally(() => process.off('exit', this.#onExit));
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.stopWatchdogs();
    this.#lock?.release();
    if (this.#isEphemeral) await this.cluster.purge();
    else await this.cluster.stop();
  }

  // An exit handler cannot wait. Persistent nodes detect the exit of this process and stop; a paused one cannot, so it
  // is killed.
  #killNow(): void {
    for (const { id } of this.cluster.nodes) {
      const node = this.cluster.process(id);
      const identity = this.#isEphemeral || node.state() === 'paused' ? node.identity() : undefined;
      if (identity === undefined) continue;
      killProcess(identity);
      blockUntilReleased(identity);
    }
    this.#lock?.release();
    if (this.#isEphemeral) this.cluster.layout.remove();
  }
}
