import { resolve } from 'node:path';
import { systemClock } from '../base/clock.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { systemRandom } from '../base/random.ts';
import { nodeFileSystem } from '../base/system/files/file-system.ts';
import { abandonedFolders, makeTemporaryFolder } from '../base/system/files/temporary-folder.ts';
import { blockUntilReleased, killProcess } from '../base/system/processes/signals.ts';
import { createTopics } from '../client/admin/topics/topic-changes.ts';
import type { SecurityChoice } from '../security/setup/choice.ts';
import type { Access } from '../security/setup/client-settings.ts';
import { Cluster, type ClusterEnvironment } from './cluster.ts';
import { clientOfAll } from './cluster-client.ts';
import { ClusterError } from './layout.ts';
import { ClusterNodes, type NodeControl } from './node-control.ts';
import { ottlaCommand } from './processes/ottla-command.ts';
import { waitForTopics } from './readiness.ts';
import { userAccess } from './security/access.ts';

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

/** Options of {@link launchCluster}. All of them have a default. */
export interface LaunchOptions {
  /** The number of brokers; default 3. */
  readonly brokers?: number;
  /** Nodes that are only controllers. By default the first three brokers are controllers; of fewer, only the first. */
  readonly controllers?: number;
  /** The replication factor of new and internal topics. The default is 3, but at most the number of brokers. */
  readonly replicationFactor?: number;
  /**
   * Properties of every node by Kafka's names, e.g. `{ 'min.insync.replicas': 2 }`. By default the cluster notices a dead
   * broker after 3 seconds (`broker.session.timeout.ms`).
   */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
  /**
   * True to answer as Apache Kafka does where ottla is friendlier, so that a program that passes here also passes there: the first
   * request for a new topic fails, a new group waits 3 s, and more. `config` wins over it. The default is false, or what the
   * cluster in `dataDir` had.
   */
  readonly likeKafka?: boolean;
  /** Topics to create before the cluster is ready; existing topics are not changed. */
  readonly topics?: readonly (ClusterTopic | string)[];
  /** The port of the first broker; the other brokers get the next ports. The default 0 takes any free ports. */
  readonly port?: number;
  /**
   * The cluster's folder. When it holds a cluster already, that cluster must have the requested number of nodes; the other
   * options change it. The default is a temporary folder that is removed when the cluster is closed.
   */
  readonly dataDir?: string;
  /**
   * True to remove the cluster's files when it is closed. The default is true without a dataDir, else false. A folder that
   * holds other files is kept, with those files.
   */
  readonly ephemeral?: boolean;
  /** True to allow calls by HTTP that destroy data or disturb clients, although the cluster is not ephemeral. */
  readonly allowControl?: boolean;
}

/** A cluster of node processes on this machine. */
export interface LaunchedCluster extends NodeControl {
  readonly clusterId: string;
  /** `host:port,...` of all brokers. */
  readonly bootstrapServers: string;
  /** `http://host:port` of the first broker that runs: the page and the schema registry. */
  readonly url: string;
  /** `host:port,...` of all controllers. */
  readonly controllerBootstrapServers: string;
  /** The cluster's folder. */
  readonly dataDir: string;
  /** Stops all nodes. An ephemeral cluster is killed and its folder removed. Repeated calls are allowed. */
  close(): Promise<void>;
}

/**
 * Starts a real cluster: one process for each node, a quorum of controllers, replicated partitions. Resolves when every
 * broker is unfenced. The nodes end when this process ends, even when it is killed.
 *
 * Throws ClusterError with a readable message: an impossible number of nodes, a port in use, a node that ended (with
 * its last output), a topic that cannot be created.
 */
export async function launchCluster(
  options: LaunchOptions = {},
  security: Partial<SecurityChoice> = {},
): Promise<{ running: LaunchedCluster; cluster: Cluster }> {
  const environment: ClusterEnvironment = {
    fileSystem: nodeFileSystem,
    clock: systemClock,
    random: systemRandom,
    command: ottlaCommand(),
    endsWithUs: true,
  };
  const isEphemeral = options.ephemeral ?? options.dataDir === undefined;
  const dataDir = options.dataDir === undefined ? await makeClusterFolder(environment) : resolve(options.dataDir);
  let cluster: Cluster;
  try {
    cluster = await openOrCreate(dataDir, options, security, environment);
  } catch (error) {
    // A folder of the user's keeps its files: they were there before.
    if (options.dataDir === undefined) nodeFileSystem.removeDirectory(dataDir);
    throw error;
  }
  cluster.allowsControl = isEphemeral || options.allowControl === true;
  const running = new OwnedCluster(cluster, isEphemeral);
  try {
    await cluster.start();
    await createMissingTopics(cluster, options.topics ?? []);
  } catch (error) {
    await running.close();
    throw error;
  }
  return { running, cluster };
}

const FOLDER_KIND = 'cluster';

/** Makes the folder of a temporary cluster. Removes such clusters whose process was killed, and their nodes that still run. */
export async function makeClusterFolder(environment: ClusterEnvironment): Promise<string> {
  for (const folder of abandonedFolders(FOLDER_KIND, 'cluster.json')) {
    // The cluster may belong to another user, or another process may be removing it now.
    await Cluster.purgeFolder(folder, environment).catch(() => {});
  }
  return makeTemporaryFolder(FOLDER_KIND);
}

async function openOrCreate(
  dataDir: string,
  options: LaunchOptions,
  security: Partial<SecurityChoice>,
  environment: ClusterEnvironment,
): Promise<Cluster> {
  const { brokers, controllers, replicationFactor, port = 0, config = {} } = options;
  const overrides = Object.fromEntries(Object.entries(config).map(([name, value]) => [name, String(value)]));
  const plan = { port, overrides, security, replicationFactor, isLikeKafka: options.likeKafka };
  const found = Cluster.find(dataDir, environment);
  if (found === undefined)
    return Cluster.create(dataDir, { ...plan, brokers, controllers, isForTests: true }, environment);
  if (found.runningIds().length > 0) throw new ClusterError(`the cluster in ${dataDir} is running already`);
  const brokerCount = found.nodes.filter((node) => node.port !== undefined).length;
  const checkCount = (name: string, count: number, requested = count): void => {
    if (count !== requested)
      throw new ClusterError(`the cluster in ${dataDir} has ${name} ${count}, asked for ${requested}`);
  };
  checkCount('brokers', brokerCount, brokers);
  checkCount('controllers', found.nodes.length - brokerCount, controllers);
  await found.change(plan);
  return found;
}

/** Creates the topics that the cluster lacks. Resolves when every broker knows them. Throws ClusterError. */
export async function createMissingTopics(cluster: Cluster, topics: readonly (ClusterTopic | string)[]): Promise<void> {
  if (topics.length === 0) return;
  const definitions = topics.map((topic): ClusterTopic => (typeof topic === 'string' ? { name: topic } : topic));
  const client = await clientOfAll(cluster);
  try {
    const results = await createTopics(
      client,
      definitions.map(({ name, partitions, replicationFactor, configs = {} }) => ({
        name,
        numPartitions: partitions,
        replicationFactor,
        configs: new Map(Object.entries(configs)),
      })),
    );
    for (const [name, result] of results) {
      if (!(result instanceof KafkaError) || result.errorName === 'TOPIC_ALREADY_EXISTS') continue;
      throw new ClusterError(`topic ${name} cannot be created: ${result.message}`, { cause: result });
    }
    await waitForTopics(cluster, client, [...results.keys()]);
  } finally {
    client.close();
  }
}

/** `http://host:port` of the first broker that runs. */
export function brokerUrl({ nodes }: NodeControl, hasTls: boolean): string {
  const brokers = nodes.filter(({ port }) => port !== undefined);
  const { host, port } = brokers.find(({ state }) => state === 'running') ?? brokers[0] ?? {};
  return `${hasTls ? 'https' : 'http'}://${host}:${port}`;
}

/** A cluster that belongs to this process. */
class OwnedCluster extends ClusterNodes implements LaunchedCluster {
  readonly #isEphemeral: boolean;
  readonly #onExit = (): void => this.#killNow();
  #closing: Promise<void> | undefined;

  constructor(cluster: Cluster, isEphemeral: boolean) {
    super(cluster, true);
    this.#isEphemeral = isEphemeral;
    process.on('exit', this.#onExit);
  }

  get clusterId(): string {
    return this.cluster.spec.clusterId;
  }

  get bootstrapServers(): string {
    return this.cluster.bootstrapServers;
  }

  get access(): Access {
    return userAccess(this.cluster);
  }

  get url(): string {
    return brokerUrl(this, this.access.tls);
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
    this.endGuards();
    if (this.#isEphemeral) await this.cluster.purge();
    else await this.cluster.stop();
  }

  // An exit handler cannot wait. Nodes with kept data notice the end of this process and stop; a frozen one cannot, so it is
  // killed.
  #killNow(): void {
    for (const { id } of this.cluster.nodes) {
      const node = this.cluster.process(id);
      const identity = this.#isEphemeral || node.state() === 'paused' ? node.identity() : undefined;
      if (identity === undefined) continue;
      killProcess(identity);
      blockUntilReleased(identity);
    }
    if (this.#isEphemeral) this.cluster.layout.remove();
  }
}
