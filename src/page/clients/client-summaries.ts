import { classifyClient } from '../../base/own-clients.ts';
import type { BrokerView, ConnectionView } from '../../broker/broker-view.ts';
import { ANONYMOUS } from '../../security/principal.ts';
import type { ClientSummary } from '../api.ts';
import type { Wiretap } from './wiretap.ts';

const MAX_TOPICS = 20;
/** The client ids with which nodes talk to each other, here and in Apache Kafka. */
const BROKER_CLIENT_ID = /^(?:broker-\d+-|raft-client-\d+$)/;

/** The connection with this id; undefined when it is closed. */
export function findConnection(broker: BrokerView, id: string): ConnectionView | undefined {
  return broker.connections().find((connection) => connection.id === id);
}

/** False for a browser, which uses the same port. */
export function isKafkaClient({ clientId, clientSoftwareName, hasWorked }: ConnectionView): boolean {
  return hasWorked || clientId !== '' || clientSoftwareName !== 'unknown';
}

export function kindOf({ clientId, listener }: ConnectionView): ClientSummary['kind'] {
  if (BROKER_CLIENT_ID.test(clientId) || listener.type === 'controller') return 'broker';
  return classifyClient(clientId) === 'internal' ? 'page' : 'client';
}

/** @param tap supplies the errors, and the groups in the client's requests of which it is not a member */
export function summaryOf(
  broker: BrokerView,
  info: ConnectionView,
  tap: Wiretap | undefined,
  groups: readonly string[] = info.groupId ? [info.groupId] : [],
): ClientSummary {
  const { clientId, remoteAddress, requestCount } = info;
  const { errorCount = 0, lastError = null, groups: named = [] } = tap?.trafficOf(info) ?? {};
  const written = [...(broker.writtenBy(info)?.keys() ?? [])];
  return {
    connectionId: info.id,
    nodeId: broker.node.nodeId,
    kind: kindOf(info),
    clientId: clientId.slice(0, 300),
    software: info.clientSoftwareName.slice(0, 100),
    softwareVersion: info.clientSoftwareVersion.slice(0, 100),
    address: `${remoteAddress}:${info.remotePort}`,
    listener: info.listener.name,
    user: info.principal.name === ANONYMOUS.name ? null : info.principal.name.slice(0, 300),
    connectedMs: info.connectedMs,
    writes: firstOf(written.flatMap((topicId) => broker.metadata.topicById(topicId)?.name ?? [])),
    reads: firstOf(Array.from(info.fetched).flatMap(({ topicName }) => topicName ?? [])),
    groups: firstOf([...groups, ...named].map((groupId) => groupId.slice(0, 300))),
    requestCount,
    errorCount,
    lastError,
  };
}

export function firstOf(names: Iterable<string>): string[] {
  return [...new Set(names)].slice(0, MAX_TOPICS).sort();
}
