import type { NodeParts } from './node-parts.ts';
import { Forwarder } from './peers/forwarder.ts';
import { ClusterView } from './requests/cluster-view.ts';
import type { DispatchTable } from './requests/dispatch.ts';
import { FetchSessionCache } from './requests/fetch-session.ts';
import type { BrokerServices } from './requests/services.ts';

/**
 * Builds the services that request handlers use from the parts of a node.
 * @param handleForwarded handles a request that another broker has forwarded
 */
export function makeServices(
  parts: NodeParts,
  table: DispatchTable,
  handleForwarded: BrokerServices['handleForwarded'],
): BrokerServices {
  const { context, controllerHost, channel, listeners } = parts;
  const { clock, random, loggers, config, node, clusterId, loader, image, diskSpace, maxFetchWaitMs } = context;
  return {
    clock,
    random,
    logger: loggers.of('requests'),
    loggers,
    telemetry: parts.telemetry,
    isKnownHost: (name, done) => context.addressOfHost(name, (address) => done(address !== undefined)),
    nodeId: node.nodeId,
    clusterId,
    config,
    checkKeyStores: (changed, names) => context.tls?.checkChange(changed, names),
    logDirs: node.logDirs,
    image,
    metadataOffset: () => loader.lastAppliedOffset,
    cluster: new ClusterView(image, node.nodeId, node.listeners),
    raft: parts.raft,
    authorizer: parts.authorizer,
    forwarder: new Forwarder(channel, config.number('request.timeout.ms')),
    handleForwarded,
    controller: controllerHost.controller,
    replicaManager: parts.replicaManager,
    logManager: parts.logManager,
    fetchSessions: new FetchSessionCache(config.number('max.incremental.fetch.session.cache.slots'), clock, random),
    maxFetchWaitMs,
    networkMemory: listeners.memory,
    turns: listeners.turns,
    problems: listeners.problems,
    quotas: listeners.clientQuotas,
    shareCoordinator: parts.shareState.coordinator,
    groups: parts.groups.coordinator,
    shareDelivery: parts.shareDelivery,
    advertisedApis: (listenerType) => table.advertised(listenerType),
    autoCreateTopics: (names, link, done) => parts.autoTopics.create(names, link, done),
    isUnstorableTopic: (name) => parts.autoTopics.isUnstorable(name),
    createStreamsTopics: (topics, retryMs) => parts.autoTopics.createDefined(topics, retryMs),
    diskSpace,
    nextProducerId: (reply) => parts.producerIds.next(reply),
    transactions: parts.transactions.coordinator,
    transactionMarkers: parts.transactions.markers,
    transactionVerifier: parts.transactions.verifier,
  };
}
