import type { NodeContext } from './config/node-context.ts';
import type { NodeComponents } from './node-components.ts';
import { Forwarder } from './peers/forwarder.ts';
import { ClusterView } from './requests/cluster-view.ts';
import { Dispatcher, DispatchTable } from './requests/dispatch.ts';
import { FetchSessionCache } from './requests/fetch-session.ts';
import type { RegisteredHandler } from './requests/handler.ts';

/** Builds the dispatcher of a node, with the services that its handlers get. */
export function buildDispatcher(
  context: NodeContext,
  components: NodeComponents,
  handlers: readonly RegisteredHandler[],
): Dispatcher {
  const { nodeId, clusterId, node, config, loader, image, clock, random, loggers } = context;
  const { listeners } = components;
  const table = new DispatchTable(handlers, context.leniencies);
  const dispatcher: Dispatcher = new Dispatcher(table, {
    nodeId,
    clusterId,
    clock,
    logger: loggers.of('requests'),
    config,
    image,
    cluster: new ClusterView(image, nodeId, node.listeners, random),
    replicaManager: components.replicaManager,
    topicIdNames: components.topicIdNames,
    listeners,
    diagnostics: components.diagnostics.listener,
    dispatch: {
      advertisedApis: (listenerType) => table.advertised(listenerType),
      // The handler of Envelope calls back into the dispatcher that runs it.
      handleForwarded: (...request) => dispatcher.handleForwarded(...request),
    },
    kraft: {
      raft: components.raft,
      controller: components.controllerHost.controller,
      deadNodes: components.deadNodes,
      forwarder: new Forwarder(components.channel, config.number('request.timeout.ms')),
      metadataOffset: () => loader.lastAppliedOffset,
      coordinatorPartitions: components.coordinatorPartitions,
    },
    security: {
      authorizer: components.authorizer,
      quotas: listeners.clientQuotas,
      checkKeyStores: (changed, names) => components.tls?.checkChange(changed, names),
      addressOfHost: context.addressOfHost,
    },
    storage: { logManager: components.logManager, logDirs: node.logDirs, diskSpace: context.diskSpace },
    fetch: {
      sessions: new FetchSessionCache(config.number('max.incremental.fetch.session.cache.slots'), clock, random),
      maxFetchWaitMs: context.maxFetchWaitMs,
    },
    autoTopics: components.autoTopics,
    leniencies: context.leniencies,
    groups: components.groups.coordinator,
    heartbeats: components.groups.heartbeats,
    share: {
      get coordinator() {
        return components.shareState.get().coordinator;
      },
      get delivery() {
        return components.shareDelivery.get();
      },
    },
    transactions: {
      producerIds: components.producerIds,
      get coordinator() {
        return components.transactions.get().coordinator;
      },
      get markers() {
        return components.transactions.get().markers;
      },
      get verifier() {
        return components.transactions.get().verifier;
      },
    },
    monitoring: { loggers, telemetry: components.telemetry },
  });
  return dispatcher;
}
