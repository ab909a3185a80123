import { resolve } from 'node:path';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { randomUuid } from '../../common/base/random.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import { LOCAL_BROKER_PROPERTIES } from '../../common/configs/config-tables.ts';
import { disabledFeaturesHint } from '../../common/configs/features.ts';
import { applicableDefaults } from '../../common/configs/leniencies.ts';
import { Loggers } from '../../common/configs/loggers.ts';
import type { ScramUsers } from '../../common/security/sasl/scram.ts';
import { type UserChanges, withoutPendingUsers } from '../../common/security/setup/user-changes.ts';
import { DiskReserves } from '../log/directories/disk-reserve.ts';
import { BrokerConfig } from '../metadata/configs/broker-config.ts';
import { MetadataLoader } from '../metadata/metadata-loader.ts';
import type { BrokerView } from './broker-view.ts';
import { buildDispatcher } from './build-dispatcher.ts';
import { findDefaultHost } from './config/default-host.ts';
import { type BrokerEnvironment, systemEnvironment } from './config/environment.ts';
import { allDataDirs, type NodeConfig, nodeConfig } from './config/node-config.ts';
import type { NodeContext } from './config/node-context.ts';
import { authenticationCheckFor, brokerView, httpGateway } from './facades.ts';
import { FaultInjector, type FaultInjectorOptions } from './faults/fault-injector.ts';
import { removeDeadMembersAtShutdown } from './groups/dead-members.ts';
import { ALL_HANDLERS } from './handlers/all-handlers.ts';
import type { HttpGateway } from './http-gateway.ts';
import { controlledShutdown } from './kraft/controlled-shutdown.ts';
import { type InitialController, quorumFormatMode } from './kraft/open-metadata-log.ts';
import { Listeners } from './listeners/listeners.ts';
import { buildComponents, type NodeComponents } from './node-components.ts';
import { NodeLifecycleState } from './node-state.ts';
import { type BrokerOperations, brokerOperations } from './operations.ts';
import { createInitialTopics, type TopicDefinition } from './peers/topic-creation.ts';
import type { RegisteredHandler } from './requests/handler.ts';
import { type NodeSecurityContext, openSecurity } from './security/node-security.ts';
import { findMetadataLogDir, openDataDirs } from './storage/data-dir.ts';

const RAFT_CLOSE_TIMEOUT_MS = 1000;
const COMMIT_POLL_INTERVAL_MS = 5;
const MAX_COMMIT_CHECKS = 20;
const MAX_LOCAL_SYNC_WAIT_MS = 30_000;
const DISK_POLL_INTERVAL_MS = 5;
const MAX_DISK_WAIT_MS = 500;

export interface BrokerServerOptions {
  /** Broker properties with Kafka's names, as in server.properties. */
  readonly properties: ReadonlyMap<string, string>;
  /** The cluster id of a new directory; an existing directory must have this id. Default: random for a new directory. */
  readonly clusterId?: string | undefined;
  /** The directory id, like `clusterId`. Default: random, or the id in the initial controllers. */
  readonly directoryId?: Uuid | undefined;
  /** The first voters of a new directory's quorum; this node must be one of them. An existing directory knows its voters. */
  readonly initialControllers?: readonly InitialController[] | undefined;
  /** The features of a new cluster. Default: all, at their latest levels. */
  readonly featureLevels?: ReadonlyMap<string, number> | undefined;
  /** Topics that are created before the broker is ready. Existing topics are not changed. */
  readonly topics?: readonly TopicDefinition[];
  /** The value of KAFKA_OPTS, which may name a JAAS file. */
  readonly javaOptions?: string | undefined;
  readonly environment?: Partial<BrokerEnvironment>;
  /** True to respond to ZooKeeper's four-letter health checks. */
  readonly servesFourLetterCommands?: boolean | undefined;
  /** True when the data is deleted after the shutdown. */
  readonly isEphemeral?: boolean | undefined;
  /** The request handlers. Default: all. */
  readonly handlers?: readonly RegisteredHandler[];
  readonly faults?: FaultInjectorOptions | undefined;
  /**
   * Called when the broker's directory and ports are open. From then on it can be closed or network-partitioned, even
   * while it waits for a quorum.
   */
  readonly onOpened?: (broker: BrokerServer) => void;
  /** SCRAM users to upsert or delete before the first client is served. */
  readonly userChanges?: UserChanges | undefined;
  /** Called when the properties are known to be valid, before anything is opened. It may reject the start. */
  readonly onConfigured?: ((view: Pick<BrokerView, 'node' | 'requiresAuthentication'>) => void) | undefined;
  /** Called when the directory is locked, before any listener is open. A failure ends the start. */
  readonly beforeOpening?: (broker: BrokerServer) => void;
  /** Called when the node has the metadata and the users, before clients are served. A failure ends the start. */
  readonly beforeServing?: (broker: BrokerServer) => void;
  /** Called when the broker has failed, e.g. because of its metadata log. It serves no more requests. */
  readonly onFatal?: (error: unknown) => void;
}

/**
 * A node with the role of a broker, a controller, or both. Opens its data directories, joins or observes the metadata
 * quorum, registers itself, and serves clients and other nodes until it is closed.
 */
export class BrokerServer {
  /** Read-only state for code outside the broker. */
  readonly view: BrokerView;
  readonly gateway: HttpGateway;
  readonly operations: BrokerOperations;
  /** True when this start has formatted the data directories. */
  readonly isNew: boolean;
  readonly #options: BrokerServerOptions;
  readonly #context: NodeContext;
  readonly #components: NodeComponents;
  readonly #state: NodeLifecycleState;
  readonly #faults: FaultInjector;
  /** SCRAM user changes that are not in the metadata yet. */
  #pendingUserChanges: UserChanges | undefined;
  #closing: Promise<void> | undefined;

  /**
   * Starts a broker. Resolves when it serves clients. Throws KafkaError: INVALID_CONFIG (a property is wrong, or the
   * directory belongs to another node), KAFKA_STORAGE_ERROR (directory in use, not writable, disk full), NETWORK_EXCEPTION
   * (port in use), SHUTDOWN_IN_PROGRESS (closed before it was ready).
   */
  static async start(options: BrokerServerOptions): Promise<BrokerServer> {
    const baseEnvironment = { ...systemEnvironment, ...options.environment };
    const loggers = new Loggers(
      baseEnvironment.logger,
      baseEnvironment.logLevel,
      baseEnvironment.leniencies.has('package-loggers'),
    );
    loggers.enableInfo(baseEnvironment.infoComponents ?? []);
    const environment = { ...baseEnvironment, loggers, logger: loggers.of('node') };
    const config = new BrokerConfig(
      options.properties,
      applicableDefaults(baseEnvironment.leniencies, LOCAL_BROKER_PROPERTIES),
    );
    const node = nodeConfig(options.properties, config);
    const otherNodeRule = options.faults?.rules?.find((rule) => (rule.node ?? node.nodeId) !== node.nodeId);
    if (otherNodeRule !== undefined)
      throw new KafkaError(
        'INVALID_CONFIG',
        `a fault names the node ${otherNodeRule.node}, and this is node ${node.nodeId}`,
      );
    options.onConfigured?.({ node, requiresAuthentication: authenticationCheckFor(config) });
    const loader = new MetadataLoader();
    let server: BrokerServer | undefined;
    const users = (): ScramUsers => {
      const changes = server === undefined ? undefined : server.#pendingUserChanges;
      return changes === undefined ? loader.image.security : withoutPendingUsers(loader.image.security, changes);
    };
    const { clock, listen } = environment;
    const { javaOptions } = options;
    const security = await openSecurity({ ...environment, node, config, javaOptions, users });
    const defaultHost = await findDefaultHost(node, environment);
    const listeners = new Listeners({
      listeners: node.listeners,
      interBrokerListenerName: node.interBrokerListenerName,
      saslByListener: security.saslByListener,
      servesFourLetterCommands: options.servesFourLetterCommands,
      tlsAcceptors: security.tls?.acceptors,
      listen,
      config,
      clock,
      logger: loggers.of('listeners'),
    });
    // The ports are bound first, because the quorum needs the port of our controller listener.
    await listeners.bind();
    try {
      const logDirs = node.logDirs.map((directory) => resolve(directory));
      const metadataLogDir = findMetadataLogDir(environment, resolve(node.metadataLogDir), logDirs);
      const resolvedNode = { ...node, logDirs, metadataLogDir };
      const reserves = new DiskReserves(allDataDirs(resolvedNode), environment);
      const { fileSystem } = reserves;
      const context = { ...environment, fileSystem, reserves, config, node: resolvedNode, defaultHost, loader };
      server = new BrokerServer(options, context, listeners, security);
    } catch (error) {
      await listeners.close(0);
      throw error;
    }
    try {
      options.beforeOpening?.(server);
      options.onOpened?.(server);
      await server.#start();
    } catch (error) {
      await (server.#closing ?? server.#closeComponents());
      throw error;
    }
    return server;
  }

  private constructor(
    options: BrokerServerOptions,
    environment: Omit<NodeContext, 'nodeId' | 'clusterId' | 'incarnationId' | 'image'>,
    listeners: Listeners,
    security: NodeSecurityContext,
  ) {
    const { node, fileSystem, clock, random, logger, loader } = environment;
    const { nodeId } = node;
    const dataDirs = openDataDirs({
      fileSystem,
      clock,
      random,
      logger,
      directories: allDataDirs(node),
      nodeId,
      clusterId: options.clusterId,
      directoryId: options.directoryId,
      featureLevels: options.featureLevels,
      quorumFormat: quorumFormatMode(node, options.initialControllers, (name) => listeners.portOf(name)),
    });
    this.isNew = dataDirs.isNew;
    this.#options = options;
    this.#pendingUserChanges = options.userChanges;
    this.#state = new NodeLifecycleState({
      logger,
      stopServing: () => void listeners.close(0),
      onFatal: options.onFatal,
    });
    const { clusterId } = dataDirs;
    const incarnationId = randomUuid(random);
    this.#context = { ...environment, nodeId, clusterId, incarnationId, image: loader.image };
    this.#components = buildComponents(this.#context, {
      listeners,
      security,
      dataDirs,
      onFatal: this.#state.fail,
      onUnfenced: () => this.#createInitialTopics(),
    });
    this.view = brokerView(this.#context, this.#components);
    this.gateway = httpGateway(this.#context, this.#components);
    const dispatcher = buildDispatcher(this.#context, this.#components, options.handlers ?? ALL_HANDLERS);
    this.#faults = new FaultInjector(
      this.#context,
      dispatcher,
      this.#components.replicaManager.purgatory,
      options.faults ?? {},
    );
    this.operations = brokerOperations(
      this.#context,
      this.#components,
      this.#faults,
      () => this.#closing !== undefined,
    );
    listeners.handleFrame = dispatcher.handleFrame;
  }

  #createInitialTopics(): void {
    createInitialTopics(
      this.#components.channel,
      this.#options.topics ?? [],
      this.#state.markReady,
      this.#state.startFailed,
    );
  }

  async #start(): Promise<void> {
    const { raft, metadataListener, lifecycle, listeners, logManager } = this.#components;
    raft.addListener(metadataListener);
    // The registration may start before the quorum has a leader, because its request waits for one.
    if (this.node.roles.has('broker')) lifecycle.start();
    else this.#state.markReady();
    raft.start();
    listeners.open('controller');
    await this.#state.awaitStartup(this.config.number('server.max.startup.time.ms'), this.#context.clock);
    const isStopped = (): boolean => this.#closing !== undefined || this.#state.hasFailed;
    if (this.#pendingUserChanges !== undefined) {
      const { storeUserChanges } = await import('./security/users.ts');
      await storeUserChanges(this.#pendingUserChanges, this.#context, this.#components, isStopped);
    }
    if (isStopped()) throw new KafkaError('SHUTDOWN_IN_PROGRESS', 'the broker was closed');
    this.#pendingUserChanges = undefined;
    this.#options.beforeServing?.(this);
    logManager.start();
    this.#context.reserves.start();
    listeners.open('broker');
    const hint = this.node.roles.has('broker') ? disabledFeaturesHint(this.#context.image.features) : undefined;
    if (hint !== undefined) this.#context.logger.warn(hint);
  }

  get node(): NodeConfig {
    return this.#context.node;
  }

  get clusterId(): string {
    return this.#context.clusterId;
  }

  get logger() {
    return this.#context.logger;
  }

  get config(): BrokerConfig {
    return this.#context.config;
  }

  /** The components of this node, for tests only. All other code uses {@link view}. */
  get internals() {
    const { raft, controllerHost, logManager, replicaManager, groups, listeners } = this.#components;
    const { loader } = this.#context;
    const { controller } = controllerHost;
    return {
      raft,
      loader,
      controller,
      logManager,
      replicaManager,
      listeners,
      authorizer: this.#components.authorizer,
      diagnostics: this.#components.diagnostics,
      shareDelivery: this.#components.shareDelivery.get(),
      shareState: this.#components.shareState.get().coordinator,
      groups: groups.coordinator,
      transactions: this.#components.transactions.get().coordinator,
    };
  }

  port(listenerName?: string): number {
    return this.view.port(listenerName);
  }

  get bootstrapServers(): string {
    return this.view.bootstrapServers;
  }

  /** Drops everything that this node sends to the given nodes, until the next call. Messages from those nodes still arrive. */
  isolateFrom(nodeIds: readonly number[]): void {
    this.#components.network.isolateFrom(nodeIds);
  }

  /**
   * Stops cleanly: moves leaderships to other brokers, syncs all data, writes checkpoints and unlocks the directory. A
   * second call waits for the first one. A failed broker only unlocks the directory, at once.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#state.markClosed();
    this.#faults.close();
    if (this.#options.isEphemeral !== true && !this.#state.hasFailed)
      await removeDeadMembersAtShutdown(this.#context.clock, this.#components.groups.coordinator);
    this.#components.listeners.stopAccepting('broker');
    this.#components.raft.prepareClose();
    if (this.config.boolean('controlled.shutdown.enable') && !this.#state.hasFailed) {
      const { raft, lifecycle } = this.#components;
      const { nodeId, clock, image } = this.#context;
      await controlledShutdown({ nodeId, clock, image, raft, lifecycle, hasFailed: () => this.#state.hasFailed });
    }
    await this.#closeComponents();
  }

  /** Unlocks the directory without writing anything more, like a killed process. For simulated crashes. */
  abandon(): void {
    this.#context.reserves.close();
    this.#components.logManager.abandon();
  }

  // The controller's last records may not be committed yet. Other voters may be gone, but a slow local fsync will
  // complete.
  async #waitForCommits(): Promise<void> {
    const { loader, clock } = this.#context;
    const { raft } = this.#components;
    const deadlineMs = clock.monotonicMs() + MAX_LOCAL_SYNC_WAIT_MS;
    for (let checks = 0; checks < MAX_COMMIT_CHECKS && loader.lastAppliedOffset + 1 < raft.logEndOffset;) {
      const isSyncing = raft.isLeader && raft.recoveryPoint < raft.logEndOffset && clock.monotonicMs() < deadlineMs;
      if (!isSyncing || this.#state.hasFailed) checks++;
      await new Promise<void>((done) => void clock.schedule(COMMIT_POLL_INTERVAL_MS, done));
    }
  }

  // A running sync keeps its file open, and on Windows the directory could not be removed after the stop.
  async #waitForDisks(): Promise<void> {
    const { clock } = this.#context;
    const deadlineMs = clock.monotonicMs() + MAX_DISK_WAIT_MS;
    while (this.#components.logManager.dataDirectories.isBusy && clock.monotonicMs() < deadlineMs) {
      await new Promise<void>((done) => void clock.schedule(DISK_POLL_INTERVAL_MS, done));
    }
  }

  async #closeComponents(): Promise<void> {
    const components = this.#components;
    const { hasUnverifiedLogs, replication } = components.replicaManager;
    // Without an epoch, the next start counts as unclean: the controller removes this broker from the ELR, and it verifies its logs.
    const brokerEpoch = replication.lostReplicas.hasUnrecordedLoss ? -1 : components.lifecycle.brokerEpoch;
    this.#faults.close();
    this.#context.reserves.close();
    components.stopCoordinators();
    components.replicaManager.shutdown();
    await components.listeners.close(undefined, 'broker');
    components.diagnostics.listener.onStopped();
    components.lifecycle.close();
    components.registrar?.close();
    components.channel.close();
    components.controllerHost.close();
    if (!this.#state.hasFailed) await this.#waitForCommits();
    components.metadataListener.close(!this.#state.hasFailed);
    try {
      await new Promise<void>((done) => components.raft.close(RAFT_CLOSE_TIMEOUT_MS, done));
    } catch (error) {
      this.#context.logger.error('the metadata log could not be closed; it will be recovered', error);
    }
    // The controller listener closes last, because other nodes may need our vote until then.
    await components.listeners.close(0);
    components.network.close();
    if (!this.#state.hasFailed) await components.logManager.prepareClose();
    if (!this.#state.hasFailed) await this.#waitForDisks();
    if (this.#state.hasFailed) components.logManager.abandon();
    else components.logManager.close(brokerEpoch, hasUnverifiedLogs);
  }
}
