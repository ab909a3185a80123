import { randomUuid } from '../base/random.ts';
import type { Loggers, LoggingPart } from '../configs/loggers.ts';
import type { DiskReserves } from '../log/directories/disk-reserve.ts';
import type { LogManager } from '../log/log-manager.ts';
import type { FailedDirectory } from '../log/log-manager-options.ts';
import type { BrokerConfig } from '../metadata/configs/broker-config.ts';
import type { MetadataChanges } from '../metadata/metadata-changes.ts';
import { type MetadataImage, RESOURCE_BROKER, RESOURCE_CLIENT_METRICS } from '../metadata/metadata-image.ts';
import type { MetadataLoader } from '../metadata/metadata-loader.ts';
import { supportsDirectoryAssignment } from '../metadata/record-versions.ts';
import { NodeNetwork } from '../network/node-network.ts';
import { produceRequest, produceResponse } from '../protocol/messages/00-produce.ts';
import type { RaftNode } from '../raft/raft-node.ts';
import type { Authorizer } from '../security/acls/authorizer.ts';
import type { BrokerEnvironment } from './broker-options.ts';
import { type NodeConfig, updateDynamicConfigs } from './config/node-config.ts';
import { Groups } from './groups/groups.ts';
import { BrokerLifecycle } from './kraft/broker-lifecycle.ts';
import { ControllerHost } from './kraft/controller-host.ts';
import { ControllerRegistrar } from './kraft/controller-registrar.ts';
import { MetadataListener } from './kraft/metadata-listener.ts';
import { addressesOf, openMetadataLog } from './kraft/open-metadata-log.ts';
import type { Listeners } from './listeners/listeners.ts';
import { MetadataPublisher } from './metadata-publisher.ts';
import { brokerRegistration, controllerRegistration } from './node-identity.ts';
import { AutoTopics } from './partitions/auto-topics.ts';
import { CoordinatorHost } from './partitions/coordinator-host.ts';
import { MinInsyncReplicas } from './partitions/min-insync-replicas.ts';
import { ReplicaManager } from './partitions/replica-manager.ts';
import { Replication } from './partitions/replication/replication.ts';
import { BrokerChannel } from './peers/broker-channel.ts';
import { ActiveControllerChannel } from './peers/controller-channel.ts';
import { endOffsetsThrough } from './peers/end-offsets.ts';
import { type ProducerIds, producerIdsFrom } from './peers/producer-ids.ts';
import { createTopics } from './peers/topic-creation.ts';
import { ClientTelemetry } from './requests/telemetry/client-telemetry.ts';
import { nodeAuthorizer } from './security/authorizer.ts';
import type { NodeLogins } from './security/logins.ts';
import { followQuotas } from './security/quotas.ts';
import { nodeRoutes } from './security/routes.ts';
import type { NodeTls } from './security/tls.ts';
import { ShareDelivery } from './share/share-delivery.ts';
import { ShareState } from './share/share-state.ts';
import { type DataDirs, storageError } from './storage/data-dir.ts';
import { openLogs } from './storage/open-logs.ts';
import { Transactions } from './transactions/transactions.ts';

/** The context that all parts of a node share, including its environment. */
export interface NodeContext extends BrokerEnvironment {
  readonly config: BrokerConfig;
  readonly loggers: Loggers;
  readonly node: NodeConfig;
  /** Undefined when the node does not use TLS. */
  readonly tls: NodeTls | undefined;
  readonly logins: NodeLogins;
  readonly reserves: DiskReserves;
  readonly nodeId: number;
  readonly clusterId: string;
  /** A random id for each start of the process. */
  readonly incarnationId: string;
  readonly loader: MetadataLoader;
  /** The committed metadata, which `loader` keeps up to date. */
  readonly image: MetadataImage;
}

export interface NodeEvents {
  /** Called when the broker is unfenced and may serve clients. */
  onUnfenced(): void;
  readonly onFatal: (error: unknown) => void;
}

/** Builds the parts of a node and connects them. Nothing runs before {@link BrokerServer} starts it. */
export class NodeParts {
  readonly context: NodeContext;
  readonly listeners: Listeners;
  readonly logManager: LogManager;
  readonly network: NodeNetwork;
  readonly raft: RaftNode;
  readonly authorizer: Authorizer | undefined;
  readonly controllerHost: ControllerHost;
  readonly channel: ActiveControllerChannel;
  readonly registrar: ControllerRegistrar | undefined;
  readonly coordinators: CoordinatorHost;
  readonly replicaManager: ReplicaManager;
  readonly producerIds: ProducerIds;
  readonly transactions: Transactions;
  readonly autoTopics: AutoTopics;
  readonly shareState: ShareState;
  readonly groups: Groups;
  readonly shareDelivery: ShareDelivery;
  readonly metadataListener: MetadataListener;
  readonly telemetry: ClientTelemetry;
  readonly lifecycle: BrokerLifecycle;
  readonly #publisher: MetadataPublisher;
  readonly #minInsyncReplicas: MinInsyncReplicas;
  readonly #events: NodeEvents;
  readonly #brokerChannels: BrokerChannel[] = [];

  constructor(context: NodeContext, listeners: Listeners, dataDirs: DataDirs, events: NodeEvents) {
    const { node, image, config } = context;
    this.context = context;
    this.listeners = listeners;
    this.#events = events;
    this.telemetry = new ClientTelemetry(context);
    this.logManager = openLogs(this.#contextOf('logs'), dataDirs.offline, (directory) =>
      this.#directoryFailed(directory),
    );
    this.network = new NodeNetwork({
      ...context,
      routes: nodeRoutes(node, context.tls, context.logins),
      addressesOf: (nodeId) => addressesOf(nodeId, this.raft, image),
    });
    try {
      this.raft = openMetadataLog(this.#contextOf('raft'), { ...this.#shared, dataDirs });
    } catch (error) {
      this.logManager.close(-1);
      throw error;
    }
    this.authorizer = node.authorizer && nodeAuthorizer(node.authorizer, context.loader, () => this.raft.hasCaughtUp);
    followQuotas(listeners.clientQuotas, context.loader, context.addressOfHost);
    this.controllerHost = new ControllerHost({ ...this.#contextOf('controller'), ...this.#shared });
    this.channel = new ActiveControllerChannel({
      ...context,
      network: this.network,
      controller: () => this.controllerHost.controller,
      leader: () => this.raft.leaderEndpoint,
    });
    this.registrar = node.roles.has('controller') ? this.#makeRegistrar() : undefined;
    this.#minInsyncReplicas = new MinInsyncReplicas(image, config);
    this.coordinators = new CoordinatorHost({ ...context, replicaManager: () => this.replicaManager });
    this.replicaManager = this.#makeReplicaManager();
    this.producerIds = producerIdsFrom(this.channel, context.nodeId, () => this.lifecycle.brokerEpoch);
    this.transactions = new Transactions(this.#contextOf('transactions'), this);
    this.autoTopics = new AutoTopics({
      ...context,
      purgatory: this.replicaManager.purgatory,
      create: (topics, reply) => createTopics(this.channel, topics, reply),
    });
    this.shareState = new ShareState({
      ...this.#contextOf('shareState'),
      coordinators: this.coordinators,
      autoTopics: this.autoTopics,
      channel: this.openBrokerChannel('share-state'),
    });
    this.groups = new Groups({
      ...this.#contextOf('groups'),
      coordinators: this.coordinators,
      persister: this.shareState.persister,
      endOffsets: endOffsetsThrough(this.openBrokerChannel('share-lag')),
    });
    this.shareDelivery = this.#makeShareDelivery();
    this.#publisher = new MetadataPublisher({
      ...this.#contextOf('topics'),
      ...this.#shared,
      replicaManager: this.replicaManager,
      groups: this.groups,
      shareState: this.shareState,
      onConfigs: (changes) => this.#configsChanged(changes),
    });
    context.loader.addPublisher(this.#publisher.publish);
    context.loader.addPublisher((_, changes) => this.shareDelivery.metadataChanged(changes));
    this.metadataListener = this.#makeMetadataListener();
    this.lifecycle = this.#makeLifecycle();
  }

  #contextOf(part: LoggingPart): NodeContext {
    return { ...this.context, logger: this.context.loggers.of(part) };
  }

  /** The parts that several others need; some may still be undefined during construction. */
  get #shared() {
    return {
      logManager: this.logManager,
      network: this.network,
      raft: this.raft,
      portOf: (listenerName: string) => this.listeners.portOf(listenerName),
      onFatal: this.#events.onFatal,
    };
  }

  /** Opens a channel for requests to brokers. It closes when the coordinators stop. */
  readonly openBrokerChannel = (purpose: string): BrokerChannel => {
    const { nodeId, node, config } = this.context;
    const channel = new BrokerChannel(`broker-${nodeId}-${purpose}`, {
      ...this.context,
      network: this.network,
      interBrokerListenerName: node.interBrokerListenerName,
      requestTimeoutMs: config.number('request.timeout.ms'),
      handleFrame: (...request) => this.listeners.handleFrame(...request),
    });
    this.#brokerChannels.push(channel);
    return channel;
  };

  /** Stops the coordinators and their requests to other brokers. */
  stopCoordinators(): void {
    this.shareState.persister.close();
    this.shareDelivery.clear();
    this.coordinators.shutdown();
    for (const channel of this.#brokerChannels) channel.close();
  }

  #directoryFailed(directory: FailedDirectory): void {
    const { isFirst, path, directoryId, error } = directory;
    const isLast = this.logManager.directoryIds.size === 1;
    if (isFirst) this.raft.fail(error);
    // Before KIP-858, a broker could not report the failure of a single data dir to the controller.
    else if (isLast || !supportsDirectoryAssignment(this.context.image.metadataVersion)) {
      this.#events.onFatal(storageError(path, error));
    } else {
      this.replicaManager.directoryFailed(directory);
      this.lifecycle.directoryFailed(directoryId);
    }
  }

  #makeRegistrar(): ControllerRegistrar {
    const { node, random } = this.context;
    const incarnationId = randomUuid(random);
    return new ControllerRegistrar({
      ...this.context,
      channel: this.channel,
      registration: () => controllerRegistration(node, incarnationId, this.#shared.portOf),
    });
  }

  #makeReplicaManager(): ReplicaManager {
    const { config, node } = this.context;
    const { interBrokerListenerName } = node;
    const common = { ...this.#contextOf('replicas'), ...this.#shared, brokerEpoch: () => this.lifecycle.brokerEpoch };
    return new ReplicaManager({
      ...common,
      replication: new Replication({ ...common, channel: this.channel, interBrokerListenerName }),
      replicaLagTimeMaxMs: config.number('replica.lag.time.max.ms'),
      minInsyncReplicas: (topic) => this.#minInsyncReplicas.of(topic),
      fence: (isFenced) => this.lifecycle.fence(isFenced),
      onLeadership: (partition, isLeader) => {
        this.coordinators.leadershipChanged(partition, isLeader);
        this.shareDelivery.leadershipChanged(partition);
      },
    });
  }

  #makeShareDelivery(): ShareDelivery {
    const brokers = this.openBrokerChannel('dead-letters');
    return new ShareDelivery({
      ...this.context,
      channel: this.channel,
      persister: this.shareState.persister,
      purgatory: this.replicaManager.purgatory,
      buffers: this.listeners.memory.buffers,
      produce: (brokerId, request, done) => brokers.send(brokerId, produceRequest, produceResponse, request, done),
    });
  }

  #configsChanged(changes: MetadataChanges): void {
    const { config, image, nodeId } = this.context;
    if (changes.configs.size > 0 || changes.deletedTopics.size > 0) this.#minInsyncReplicas.clear();
    if (changes.configs.has(RESOURCE_CLIENT_METRICS)) this.telemetry.subscriptionsChanged();
    if (changes.configs.has(RESOURCE_BROKER)) {
      updateDynamicConfigs(config, image, nodeId);
      this.listeners.updateLimits();
      if (changes.configs.get(RESOURCE_BROKER)?.has(String(nodeId))) this.context.tls?.reload();
      this.lifecycle.configsChanged();
    }
  }

  #makeMetadataListener(): MetadataListener {
    return new MetadataListener({
      ...this.context,
      ...this.#shared,
      onBootstrap: (values) => this.controllerHost.bootstrap(values),
      onLeaderChange: (leader) => {
        this.controllerHost.leaderChanged(leader);
        this.channel.leaderChanged();
      },
      onAdvanced: () => {
        if (this.raft.hasCaughtUp) this.context.tls?.caughtUp();
        this.controllerHost.committed();
        this.registrar?.metadataAdvanced();
        this.lifecycle.metadataAdvanced();
      },
    });
  }

  #makeLifecycle(): BrokerLifecycle {
    const { config, node, loader, image } = this.context;
    const { logManager } = this;
    return new BrokerLifecycle({
      ...this.context,
      ...this.#shared,
      channel: this.channel,
      registration: () =>
        brokerRegistration(node, {
          ...this.context,
          ...this.#shared,
          logDirs: [...logManager.directoryIds.values()],
          previousBrokerEpoch: logManager.previousBrokerEpoch,
        }),
      heartbeatIntervalMs: config.number('broker.heartbeat.interval.ms'),
      registrationTimeoutMs: config.number('initial.broker.registration.timeout.ms'),
      directoryFailureTimeoutMs: config.number('log.dir.failure.timeout.ms'),
      cordonedDirectories: () =>
        [...logManager.directoryIds].flatMap(([path, id]) => (logManager.isCordoned(path) ? [id] : [])),
      metadataOffset: () => loader.lastAppliedOffset,
      onCaughtUp: () => {
        this.#publisher.start(image);
        this.lifecycle.ready();
      },
      onUnfenced: () => this.#events.onUnfenced(),
    });
  }
}
