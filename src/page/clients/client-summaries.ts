import { getOrInsert } from '../../base/get-or-insert.ts';
import type { BrokerView, ConnectionView } from '../../broker/broker-view.ts';
import { ANONYMOUS } from '../../security/principal.ts';
import type { ClientSummary } from '../api.ts';
import type { Wiretap } from './wiretap.ts';

/** A screen with more connections helps nobody. */
const MAX_CLIENTS = 500;
const MAX_TOPICS = 20;
const OWN_CLIENT_ID = /^ottla-(?:page|schema-registry)$/;
/** The client ids of brokers that copy records, here and in Apache Kafka. */
const BROKER_CLIENT_ID = /^broker-\d+-(?:fetcher-\d+|repair)$/;

/** The connections of Kafka clients, those with errors first, then by name. Browsers use the same port and are left out. */
export function summariseClients(broker: BrokerView, tap: Wiretap): { clients: ClientSummary[]; more: number } {
  const connections = kafkaConnections(broker);
  const errorsOf = (info: ConnectionView): number => tap.trafficOf(info).errorCount;
  connections.sort((a, b) => errorsOf(b) - errorsOf(a) || compare(a.clientId, b.clientId) || compare(a.id, b.id));
  const writes = writtenTopics(broker);
  const groups = namedGroups(connections, tap);
  const clients = connections.slice(0, MAX_CLIENTS).map((info) => summaryOf(info, tap, writes, groups));
  return { clients, more: Math.max(0, connections.length - MAX_CLIENTS) };
}

/** The connection with this id; undefined when it is closed. */
export function findConnection(broker: BrokerView, id: string): ConnectionView | undefined {
  return broker.connections().find((connection) => connection.id === id);
}

export function summariseClient(broker: BrokerView, tap: Wiretap, info: ConnectionView): ClientSummary {
  return summaryOf(info, tap, writtenTopics(broker), namedGroups(kafkaConnections(broker), tap));
}

function kafkaConnections(broker: BrokerView): ConnectionView[] {
  return broker.connections().filter(isKafkaClient);
}

function isKafkaClient({ clientId, clientSoftwareName, hasWorked }: ConnectionView): boolean {
  return hasWorked || clientId !== '' || clientSoftwareName !== 'unknown';
}

type WrittenTopics = ReadonlyMap<ConnectionView, ReadonlySet<string>>;

function writtenTopics(broker: BrokerView): WrittenTopics {
  const topics = new Map<ConnectionView, Set<string>>();
  for (const { connection, partition } of broker.writers()) {
    getOrInsert(topics, connection, () => new Set()).add(partition.topic);
  }
  return topics;
}

/** The groups by client. Consumers read on one connection and talk to the coordinator on another one. */
type NamedGroups = ReadonlyMap<string, ReadonlySet<string>>;

function namedGroups(connections: readonly ConnectionView[], tap: Wiretap): NamedGroups {
  const groups = new Map<string, Set<string>>();
  for (const info of connections) {
    for (const groupId of tap.trafficOf(info).groups)
      getOrInsert(groups, clientKey(info), () => new Set()).add(groupId);
  }
  return groups;
}

function clientKey({ clientId, remoteAddress }: ConnectionView): string {
  return `${remoteAddress} ${clientId}`;
}

function summaryOf(info: ConnectionView, tap: Wiretap, written: WrittenTopics, named: NamedGroups): ClientSummary {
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
