import { classifyClient } from '../../../common/base/client-ids.ts';
import { ANONYMOUS } from '../../../common/security/principal.ts';
import type { BrokerView, ConnectionView } from '../../../server/broker/broker-view.ts';
import type { ClientSummary } from '../api.ts';
import type { RequestTap } from './request-tap.ts';

const MAX_TOPICS = 20;
/** The client ids with which nodes talk to each other, here and in Apache Kafka. */
const BROKER_CLIENT_ID = /^(?:broker-\d+-|raft-client-\d+$)/;

/** The connection with this id; undefined when it is closed. */
export function findConnection(broker: BrokerView, id: string): ConnectionView | undefined {
  return broker.connections().find((connection) => connection.id === id);
}

/** False for a browser, which uses the same port. */
export function isKafkaClient({ clientId, clientSoftwareName, isPastBootstrap }: ConnectionView): boolean {
  return isPastBootstrap || clientId !== '' || clientSoftwareName !== 'unknown';
}

/** 'page' stands for ottla's own clients: the web UI and its tools. */
export function connectionKindOf({ clientId, listener }: ConnectionView): ClientSummary['kind'] {
  if (BROKER_CLIENT_ID.test(clientId) || listener.type === 'controller') return 'broker';
  return classifyClient(clientId) === 'internal' ? 'page' : 'client';
}

/** @param tap supplies the errors, and the groups in the client's requests of which it is not a member */
export function summarizeConnection(
  broker: BrokerView,
  info: ConnectionView,
  tap: RequestTap | undefined,
  groups: readonly string[] = info.groupId ? [info.groupId] : [],
): ClientSummary {
  const { clientId, remoteAddress, requestCount } = info;
  const { errorCount = 0, lastError = null, groups: requestedGroups = [] } = tap?.trafficOf(info) ?? {};
  const written = [...(broker.producedBy(info)?.keys() ?? [])];
  return {
    connectionId: info.id,
    nodeId: broker.node.nodeId,
    kind: connectionKindOf(info),
    clientId: clientId.slice(0, 300),
    software: info.clientSoftwareName.slice(0, 100),
    softwareVersion: info.clientSoftwareVersion.slice(0, 100),
    address: `${remoteAddress}:${info.remotePort}`,
    listener: info.listener.name,
    user: info.principal.name === ANONYMOUS.name ? null : info.principal.name.slice(0, 300),
    connectedMs: info.connectedMs,
    writes: limitNames(written.flatMap((topicId) => broker.metadata.topicById(topicId)?.name ?? [])),
    reads: limitNames(Array.from(info.fetchedPartitions).flatMap(({ topicName }) => topicName ?? [])),
    groups: limitNames([...groups, ...requestedGroups].map((groupId) => groupId.slice(0, 300))),
    requestCount,
    errorCount,
    lastError,
  };
}

export function limitNames(names: Iterable<string>): string[] {
  return [...new Set(names)].slice(0, MAX_TOPICS).sort();
}
