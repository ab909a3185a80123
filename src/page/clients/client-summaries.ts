import { getOrInsert } from '../../base/get-or-insert.ts';
import type { BrokerServer } from '../../broker/broker-server.ts';
import type { ConnectionInfo } from '../../broker/listeners/connection-info.ts';
import { ANONYMOUS } from '../../security/principal.ts';
import type { ClientSummary } from '../api.ts';
import type { Wiretap } from './wiretap.ts';

/** A screen with more connections helps nobody. */
export const MAX_CLIENTS = 500;
const MAX_TOPICS = 20;
const OWN_CLIENT_ID = /^ottla-(?:page|schema-registry)$/;
/** The client ids of brokers that copy records, here and in Apache Kafka. */
const BROKER_CLIENT_ID = /^broker-\d+-(?:fetcher-\d+|repair)$/;

/** The connections of Kafka clients, those with errors first, then by name. Browsers use the same port and are left out. */
export function summariseClients(broker: BrokerServer, tap: Wiretap): { clients: ClientSummary[]; more: number } {
  const connections = kafkaConnections(broker);
  const errorsOf = (info: ConnectionInfo): number => tap.trafficOf(info).errorCount;
  connections.sort((a, b) => errorsOf(b) - errorsOf(a) || compare(a.clientId, b.clientId) || compare(a.id, b.id));
  const writes = writtenTopics(broker);
  const groups = namedGroups(connections, tap);
  const clients = connections.slice(0, MAX_CLIENTS).map((info) => summaryOf(info, tap, writes, groups));
  return { clients, more: Math.max(0, connections.length - MAX_CLIENTS) };
}

/** The connection with this id; undefined when it is closed. */
export function findConnection(broker: BrokerServer, id: string): ConnectionInfo | undefined {
  for (const { info } of broker.internals.listeners.connections()) if (info.id === id) return info;
  return undefined;
}

export function summariseClient(broker: BrokerServer, tap: Wiretap, info: ConnectionInfo): ClientSummary {
  return summaryOf(info, tap, writtenTopics(broker), namedGroups(kafkaConnections(broker), tap));
}

function kafkaConnections(broker: BrokerServer): ConnectionInfo[] {
  return [...broker.internals.listeners.connections()].map(({ info }) => info).filter(isKafkaClient);
}

function isKafkaClient({ clientId, clientSoftwareName, hasWorked }: ConnectionInfo): boolean {
  return hasWorked || clientId !== '' || clientSoftwareName !== 'unknown';
}

type WrittenTopics = ReadonlyMap<ConnectionInfo, ReadonlySet<string>>;

function writtenTopics(broker: BrokerServer): WrittenTopics {
  const { replicaManager } = broker.internals;
  const topics = new Map<ConnectionInfo, Set<string>>();
  for (const { newestWriter, topic } of replicaManager.partitions()) {
    if (newestWriter !== undefined) getOrInsert(topics, newestWriter.connection, () => new Set()).add(topic);
  }
  for (const { connection, partition } of replicaManager.writers.earlier) {
    getOrInsert(topics, connection, () => new Set()).add(partition.topic);
  }
  return topics;
}

/** The groups by client. Consumers read on one connection and talk to the coordinator on another one. */
type NamedGroups = ReadonlyMap<string, ReadonlySet<string>>;

function namedGroups(connections: readonly ConnectionInfo[], tap: Wiretap): NamedGroups {
  const groups = new Map<string, Set<string>>();
  for (const info of connections) {
    for (const groupId of tap.trafficOf(info).groups)
      getOrInsert(groups, clientKey(info), () => new Set()).add(groupId);
  }
  return groups;
}

function clientKey({ clientId, remoteAddress }: ConnectionInfo): string {
  return `${remoteAddress} ${clientId}`;
}

function summaryOf(info: ConnectionInfo, tap: Wiretap, written: WrittenTopics, named: NamedGroups): ClientSummary {
  const { clientId, remoteAddress, requestCount } = info;
  const { errorCount, lastError } = tap.trafficOf(info);
  const reads = new Set<string>();
  for (const { topicName } of info.fetched) if (topicName !== undefined) reads.add(topicName);
  return {
    connectionId: info.id,
    kind: OWN_CLIENT_ID.test(clientId) ? 'page' : BROKER_CLIENT_ID.test(clientId) ? 'broker' : 'client',
    clientId: clientId.slice(0, 300),
    software: info.clientSoftwareName.slice(0, 100),
    softwareVersion: info.clientSoftwareVersion.slice(0, 100),
    address: `${remoteAddress}:${info.remotePort}`,
    listener: info.listener.name,
    user: info.principal.name === ANONYMOUS.name ? null : info.principal.name.slice(0, 300),
    connectedMs: info.connectedMs,
    writes: firstOf(written.get(info) ?? []),
    reads: firstOf(reads),
    groups: firstOf(named.get(clientKey(info)) ?? []),
    requestCount,
    errorCount,
    lastError,
  };
}

function compare(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}

function firstOf(names: Iterable<string>): string[] {
  return [...names].slice(0, MAX_TOPICS).sort();
}
