import { SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC } from '../../common/base/internal-topics.ts';
import { Lazy } from '../../common/base/lazy.ts';
import { storageError } from '../../common/base/system/files/storage-error.ts';
import { NodeNetwork } from '../../common/network/node-network.ts';
import type { LogManager } from '../log/log-manager.ts';
import type { FailedDirectory } from '../log/log-manager-options.ts';
import { RESOURCE_BROKER, RESOURCE_CLIENT_METRICS } from '../metadata/metadata-image.ts';
import { supportsDirectoryAssignment } from '../metadata/record-versions.ts';
import type { Persister } from '../share/persister.ts';
import { type HostAndPort, updateDynamicConfigs } from './config/node-config.ts';
import type { NodeContext } from './config/node-context.ts';
import { buildDiagnostics } from './diagnostics/diagnostics.ts';
import { ReplicaRecorders } from './diagnostics/replica-recorders.ts';
import { Groups, type GroupsDependencies } from './groups/groups.ts';
import { buildKraft, type KraftComponents, type KraftOptions } from './kraft/build-kraft.ts';
import { compactionHistory } from './kraft/config-history.ts';
import { addressesOf } from './kraft/open-metadata-log.ts';
import type { Listeners } from './listeners/listeners.ts';
import { BrokerMetadataPublisher } from './metadata-publisher.ts';
import { AutoTopicCreationManager } from './partitions/auto-topics.ts';
import { CoordinatorHost } from './partitions/coordinator-host.ts';
import { CoordinatorPartitions } from './partitions/coordinator-partitions.ts';
import { InternalTopicExpander } from './partitions/internal-topic-expander.ts';
import { MinInsyncReplicas } from './partitions/min-insync-replicas.ts';
import type { ReplicaListener } from './partitions/partition.ts';
import { ReplicaManager } from './partitions/replica-manager.ts';
import { Replication } from './partitions/replication/replication.ts';
import { BrokerChannels } from './peers/broker-channel.ts';
import { createEndOffsetsFetcher } from './peers/end-offsets.ts';
import { createProducerIds } from './peers/producer-ids.ts';
import { ClientTelemetry } from './requests/telemetry/client-telemetry.ts';
import { TopicIdNames } from './requests/topic-id-names.ts';
import { nodeAuthorizer } from './security/authorizer.ts';
import type { NodeSecurityContext } from './security/node-security.ts';
import { addQuotaPublisher } from './security/quotas.ts';
import { ShareDelivery } from './share/share-delivery.ts';
import { ShareState } from './share/share-state.ts';
import { openLogs } from './storage/open-logs.ts';
import { LostMarkers } from './transactions/lost-markers.ts';
import { Transactions } from './transactions/transactions.ts';

export interface NodeComponentsOptions extends Pick<KraftOptions, 'dataDirs' | 'onUnfenced' | 'onFatal'> {
  readonly listeners: Listeners;
  readonly security: NodeSecurityContext;
}

export type NodeComponents = ReturnType<typeof buildComponents>;

/**
 * Builds the components of a node in dependency order. Nothing runs before `BrokerServer` starts it. Three calls go
 * from an earlier component to a later one; they are bound at the end. The diagnostics come after the components
 * that they read, and those report their first event after the start.
 */
export function buildComponents(context: NodeContext, options: NodeComponentsOptions) {
  const { nodeId, node, config, loader, image, clock, random, logger, loggers, connector } = context;
  const { listeners, security, dataDirs, onUnfenced, onFatal } = options;
  const directoryFailed = lateBound<[FailedDirectory], void>('directoryFailed');
  const addressesOfNode = lateBound<[nodeId: number], HostAndPort[]>('addressesOfNode');
  const startPartitions = lateBound<[], void>('startPartitions');

  const logManager = openLogs(context, dataDirs.offline, directoryFailed.call);
  const { connectOptions, tls } = security;
  const network = new NodeNetwork({ clock, logger, connector, connectOptions, addressesOf: addressesOfNode.call });
  const kraft = closingOnFailure(logManager, () =>
    buildKraft(context, {
      dataDirs,
      logManager,
      network,
      portOf: (listenerName) => listeners.portOf(listenerName),
      onMetadataCurrent: () => tls?.markCaughtUp(),
      onCaughtUp: startPartitions.call,
      onUnfenced,
      onFatal,
    }),
  );
  const { raft, lifecycle } = kraft;
  const authorizer = node.authorizer && nodeAuthorizer(node.authorizer, loader, () => raft.hasCaughtUp);
  addQuotaPublisher(listeners.clientQuotas, context);
  const telemetry = new ClientTelemetry({ clock, random, logger, config, image });
  loader.addPublisher((_, { configs }) => {
    if (configs.has(RESOURCE_CLIENT_METRICS)) telemetry.subscriptionsChanged();
    if (!configs.has(RESOURCE_BROKER)) return;
    updateDynamicConfigs(config, image, nodeId);
    listeners.updateLimits();
    if (configs.get(RESOURCE_BROKER)?.has(String(nodeId))) tls?.reload();
    lifecycle.configsChanged();
  });
  const monitoredContext = { ...context, fileSystem: logManager.fileSystem };
  const replicas = new ReplicaRecorders({
    clock,
    logger,
    image,
    replicaCount: (): number => replicaManager.replicaCount,
  });
  const replicaManager = buildReplicaManager(monitoredContext, logManager, network, kraft, replicas.listener);
  const lostMarkers = new Lazy(() => new LostMarkers(context, logManager));
  // This listener comes first, so that a coordinator loads the restored markers.
  replicaManager.onLeadershipChange((partition, isLeader) => {
    if (isLeader) lostMarkers.ifInitialized?.restore(partition);
  });
  const features = buildFeatures(monitoredContext, listeners, network, kraft, replicaManager, logManager, replicas);
  const { groups, shareState, shareDelivery, internalReplicas, coordinatorPartitions } = features;
  const publisher = new BrokerMetadataPublisher({
    nodeId,
    logger: loggers.of('topics'),
    logManager,
    replicaManager,
    coordinatorPartitions,
    groups,
    shareState,
  });
  loader.addPublisher(publisher.publish);
  loader.addPublisher((_, changes) => shareDelivery.ifInitialized?.metadataChanged(changes));

  addressesOfNode.bind((id) => addressesOf(id, raft, image));
  startPartitions.bind(() => {
    if ([...logManager.logs()].some((log) => log.ongoingTransactions().length > 0)) lostMarkers.get().find();
    publisher.start(image);
    internalReplicas.start();
    features.diagnostics.listener.onStarted();
  });
  directoryFailed.bind((directory) => {
    const { isFirst, path, directoryId, error } = directory;
    const isLast = logManager.directoryIds.size === 1;
    if (isFirst) raft.fail(error);
    // Before KIP-858, a broker could not report the failure of a single data dir to the controller.
    else if (isLast || !supportsDirectoryAssignment(image.metadataVersion)) onFatal(storageError(path, error));
    else {
      replicaManager.directoryFailed(directory);
      lifecycle.directoryFailed(directoryId);
    }
  });
  return { listeners, tls, logManager, network, ...kraft, authorizer, telemetry, replicaManager, ...features };
}

function buildReplicaManager(
  context: NodeContext,
  logManager: LogManager,
  network: NodeNetwork,
  { channel, lifecycle, raft }: KraftComponents,
  diagnostics: ReplicaListener,
) {
  const { nodeId, node, config, loader, image, clock, loggers, fileSystem } = context;
  const { interBrokerListenerName } = node;
  const brokerEpoch = (): number => lifecycle.brokerEpoch;
  const common = { nodeId, clock, logger: loggers.of('replicas'), image, logManager, brokerEpoch };
  const minInsyncReplicas = new MinInsyncReplicas(image, config);
  loader.addPublisher((_, { configs, deletedTopics }) => {
    if (configs.size > 0 || deletedTopics.size > 0) minInsyncReplicas.clear();
  });
  const replication = new Replication({ ...common, fileSystem, config, channel, network, interBrokerListenerName });
  loader.addPublisher((_, changes) => replication.dataLoss.listener.onMetadataChanged(changes));
  return new ReplicaManager({
    ...common,
    fileSystem,
    replication,
    diagnostics,
    replicaLagTimeMaxMs: config.number('replica.lag.time.max.ms'),
    minInsyncReplicas: (topic) => minInsyncReplicas.of(topic),
    wasCompacted: compactionHistory(raft),
    fence: (isFenced) => lifecycle.fence(isFenced),
  });
}

/**
 * Builds the features that keep their state in internal topics: groups now, and transactions and share groups when they are first
 * used. The build leaves their modules unloaded until then.
 */
function buildFeatures(
  context: NodeContext,
  listeners: Listeners,
  network: NodeNetwork,
  { channel, lifecycle }: KraftComponents,
  replicaManager: ReplicaManager,
  { corruptionRegistry }: LogManager,
  replicas: ReplicaRecorders,
) {
  const { nodeId, node, config, image, clock, logger } = context;
  const { purgatory } = replicaManager;
  const brokers = new BrokerChannels({
    nodeId,
    clock,
    image,
    network,
    interBrokerListenerName: node.interBrokerListenerName,
    requestTimeoutMs: config.number('request.timeout.ms'),
    handleFrame: (...request) => listeners.handleFrame(...request),
  });
  const coordinatorPartitions = new CoordinatorPartitions({ image, logger });
  const coordinators = new CoordinatorHost({
    clock,
    logger,
    replicaManager,
    coordinatorPartitions,
    corruptionRegistry,
  });
  const producerIds = createProducerIds(
    channel,
    nodeId,
    () => lifecycle.brokerEpoch,
    context.leniencies.has('first-producer-id'),
  );
  const topicIdNames = new TopicIdNames(image);
  context.loader.addPublisher((_, changes) => topicIdNames.metadataChanged(changes));
  const transactionChannels = {
    markerChannel: brokers.open('txn-markers'),
    verifierChannel: brokers.open('txn-verifier'),
  };
  const transactions = new Lazy(
    () =>
      new Transactions(context, {
        coordinators,
        replicaManager,
        producerIds,
        onTimeout: diagnostics.listener.onTransactionTimeout,
        ...transactionChannels,
      }),
  );
  const autoTopics = new AutoTopicCreationManager({ clock, logger, config, image, purgatory, channel });
  const internalReplicas = new InternalTopicExpander({ nodeId, clock, logger, config, image, channel });
  context.loader.addPublisher((_, changes) => internalReplicas.metadataChanged(changes));
  const stateChannel = brokers.open('share-state');
  const shareState = new Lazy(() => new ShareState(context, { coordinators, autoTopics, channel: stateChannel }));
  const persister = persisterOf(shareState);
  const endOffsets = createEndOffsetsFetcher(brokers.open('share-lag'));
  const removalListener: GroupsDependencies['removalListener'] = {
    onRemoved: (member) => diagnostics.listener.onMemberRemoved(member),
    onAlive: (member) => diagnostics.listener.onRemovedMemberAlive(member),
  };
  const groups = new Groups(context, { coordinators, persister, endOffsets, listeners, removalListener });
  const diagnostics = buildDiagnostics(context, {
    ...{ replicaManager, replicas, topicIdNames, groupHistories: groups.coordinator.events.histories },
    channel: brokers.open('rejected-writes'),
  });
  listeners.diagnostics = diagnostics.listener;
  context.loader.addPublisher((_, changes) => diagnostics.listener.onMetadataCommitted(changes));
  const deliveryOptions = {
    buffers: listeners.memory.buffers,
    leaders: brokers.open('dead-letters'),
    includesPartialBatch: !context.leniencies.has('whole-batches'),
  };
  const shareDelivery = new Lazy(
    () =>
      new ShareDelivery({
        clock,
        logger,
        config,
        image,
        channel,
        persister,
        purgatory,
        ...deliveryOptions,
        diagnostics: diagnostics.shares.listener,
      }),
  );
  replicaManager.onLeadershipChange((partition, isLeader) => {
    // Stored state needs background processing, such as timing out an open transaction.
    if (isLeader && partition.topic === TRANSACTIONS_TOPIC) transactions.get();
    if (isLeader && partition.topic === SHARE_STATE_TOPIC) shareState.get();
    coordinators.leadershipChanged(partition, isLeader);
    shareDelivery.ifInitialized?.leadershipChanged(partition);
  });
  const stopCoordinators = (): void => {
    shareState.whenBuilt((state) => state.persister.close());
    shareDelivery.ifInitialized?.clear();
    coordinators.shutdown();
    internalReplicas.close();
    brokers.close();
  };
  const topics = { topicIdNames, autoTopics, internalReplicas, coordinatorPartitions };
  return { transactions, producerIds, ...topics, diagnostics, shareState, groups, shareDelivery, stopCoordinators };
}

function persisterOf(state: Lazy<ShareState>): Persister {
  return {
    initialize: (...call) => state.get().persister.initialize(...call),
    read: (...call) => state.get().persister.read(...call),
    write: (...call) => state.get().persister.write(...call),
    delete: (...call) => state.get().persister.delete(...call),
    readSummary: (...call) => state.get().persister.readSummary(...call),
  };
}

/** Runs `open`. When that throws, closes the logs, so that their data dirs do not stay locked. */
function closingOnFailure<T>(logManager: LogManager, open: () => T): T {
  try {
    return open();
  } catch (error) {
    logManager.close(-1);
    throw error;
  }
}

/** A function that an earlier component calls and a later one provides. */
function lateBound<Arguments extends unknown[], Result>(name: string) {
  let target = (..._: Arguments): Result => {
    throw new Error(`${name} was called before the node was built`);
  };
  return {
    call: (...values: Arguments): Result => target(...values),
    bind(provided: typeof target): void {
      target = provided;
    },
  };
}
