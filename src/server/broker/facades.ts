/**
 * Implements `BrokerView` and `HttpGateway`, the interfaces for code outside the broker. No other file connects them to
 * the components of a node.
 */
import type { StreamsGroup } from '../group-coordinator/streams/streams-group.ts';
import type { BrokerConfig } from '../metadata/configs/broker-config.ts';
import type { BrokerView } from './broker-view.ts';
import { listenerSettings } from './config/listener-settings.ts';
import type { NodeContext } from './config/node-context.ts';
import type { HttpGateway } from './http-gateway.ts';
import { denialReport } from './listeners/client-problems.ts';
import { clientAddress, firstListener } from './listeners/listener-config.ts';
import type { NodeComponents } from './node-components.ts';
import { listStorageCorruption } from './partitions/storage-corruption.ts';
import { inProcessConnection } from './peers/broker-channel.ts';
import { recentView } from './recent-view.ts';

export function brokerView(context: NodeContext, components: NodeComponents): BrokerView {
  const { raft, logManager, replicaManager, listeners, authorizer, telemetry, shareDelivery, diagnostics } = components;
  const { node, clusterId, loader, image } = context;
  const first = firstListener(node.listeners);
  const port = (name = first.name): number => listeners.portOf(name);
  return {
    node,
    clusterId,
    bootstrapServers: clientAddress(first, port),
    port,
    firstListener: first,
    addressOf: (listener) => clientAddress(listener, port),
    requiresAuthentication: authenticationCheckFor(context.config),
    isSecured:
      authorizer !== undefined ||
      node.listeners.some(({ type, securityProtocol }) => type === 'broker' && securityProtocol !== 'PLAINTEXT'),
    metadata: image,
    metadataOffset: () => loader.lastAppliedOffset,
    onMetadataChange: (listener) => loader.addPublisher((_, changes) => listener(changes)),
    quorum: () => raft.status,
    activeController: () => (raft.status.hasLeader ? raft.leaderAndEpoch.leaderId : undefined),
    hasAcls: () => image.security.acls.size > 0,
    onlineDataDirs: () => [...logManager.directoryIds.keys()],
    replicas: () => replicaManager.partitions(),
    replica: (topic, partition) => replicaManager.get(topic, partition),
    isAutoCreated: (topic) => components.autoTopics.wasAutoCreated(topic),
    lostReplicas: () => replicaManager.replication.lostReplicas.list(),
    dataLosses: () => replicaManager.replication.dataLoss.list(),
    storageCorruption: () =>
      listStorageCorruption(
        context,
        logManager,
        raft.status.voters.every(({ id }) => id === node.nodeId),
      ),
    unwrittenRecords: () => diagnostics.rejections.writes.findUnwritten(),
    traffic: diagnostics.replicas.traffic,
    recent: recentView(image, components),
    producerOf(topic, partition, offset) {
      const replica = replicaManager.get(topic, partition);
      return replica && diagnostics.producers.find(replica, offset);
    },
    recentProducers: () => diagnostics.producers.connections,
    producedBy: (connection) => diagnostics.producers.producedBy(connection),
    connections: () => Array.from(listeners.connections(), ({ info }) => info),
    observeRequests: (observer) => listeners.observe(observer),
    clientProblems() {
      diagnostics.leniencies.resolvePending();
      return diagnostics.problems.all();
    },
    clientMetrics: () => telemetry.clients(),
    permissionsOf: (principal, address) =>
      authorizer?.isSuperUser(principal) === false ? authorizer.permissionsOf(principal, address) : undefined,
    quotas: () => listeners.clientQuotas.all(),
    hasQuota: (quota) => listeners.clientQuotas.tables[quota.key].has(quota),
    acceptThrottles: () => listeners.acceptThrottles,
    shareDeliveries: (groupId) => shareDelivery.ifInitialized?.describe(groupId) ?? [],
    ...groupsView(components),
  };
}

type GroupsView = Pick<BrokerView, 'groups' | 'committedOffsets' | 'commitTimeMs' | 'groupEvents' | 'topologyProblem'>;

function groupsView({ groups: { coordinator } }: NodeComponents): GroupsView {
  const shards = () => [...coordinator.runtime.activeStates];
  return {
    groups: () =>
      shards().flatMap(({ groups }) =>
        Array.from(groups.values(), (group) => {
          const memberCount = 'members' in group && group.members instanceof Map ? group.members.size : 0;
          return { groupId: group.groupId, type: group.type, memberCount };
        }),
      ),
    committedOffsets: () =>
      shards().flatMap(({ offsets }) =>
        [...offsets.groupIds()].flatMap((groupId) =>
          Array.from(offsets.offsetsOf(groupId) ?? [], ([topic, partitions]) => ({
            groupId,
            topic,
            offsets: [...partitions].flatMap(([partition, { committed }]) =>
              committed === null ? [] : [{ partition, offset: committed.offset }],
            ),
          })),
        ),
      ),
    commitTimeMs(groupId, topic, partition) {
      for (const { offsets } of coordinator.runtime.activeStates) {
        const committed = offsets.get(groupId, topic, partition)?.committed;
        if (committed) return committed.recordTimestampMs;
      }
      return undefined;
    },
    groupEvents: (groupId, after) => coordinator.events.eventsOf(groupId, after),
    topologyProblem(groupId) {
      const [group] = shards().flatMap(({ groups }) => groups.get(groupId) ?? []);
      return group?.type === 'streams'
        ? (group as StreamsGroup).resolvedTopology?.notReadyStatus?.statusDetail
        : undefined;
    },
  };
}

export function httpGateway(context: NodeContext, { listeners, network, diagnostics }: NodeComponents): HttpGateway {
  return {
    serveHttp(acceptor) {
      listeners.httpAcceptor = acceptor;
    },
    adoptSocket: (listenerName, socket) => listeners.acceptHttp(listenerName, socket),
    checkCredentials: (...attempt) => listeners.checkCredentials(...attempt),
    reportFailedAuthentication: (logger, address, kind, reason) =>
      diagnostics.listener.onClientProblem({
        kind,
        client: { remoteAddress: address },
        clientId: '',
        describe: () => reason,
        subject: { reason },
        logger,
      }),
    reportDenial: (logger, address, request, denied) =>
      diagnostics.listener.onClientProblem(denialReport(logger, { remoteAddress: address }, '', request, denied)),
    connectInProcess(clientId, principal) {
      const connection = {
        ...inProcessConnection(clientId, context.clock, context.node.interBrokerListenerName),
        ...(principal && { principal }),
      };
      return (frame, sink, channel) => listeners.handleFrame(frame, connection, sink, channel);
    },
    brokerConnectOptions: network.brokerConnectOptions,
  };
}

export function authenticationCheckFor(config: BrokerConfig): BrokerView['requiresAuthentication'] {
  return ({ name, securityProtocol }) =>
    securityProtocol.startsWith('SASL') ||
    (securityProtocol === 'SSL' &&
      listenerSettings(config, name).string('ssl.client.auth').toLowerCase() === 'required');
}
