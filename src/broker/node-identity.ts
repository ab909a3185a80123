import { hostname } from 'node:os';
import { KafkaError } from '../base/kafka-error.ts';
import type { Uuid } from '../base/uuid.ts';
import { SUPPORTED_FEATURES } from '../configs/features.ts';
import type { Endpoint } from '../metadata/registrations.ts';
import type { NodeConfig } from './config/node-config.ts';
import type { ListenerType } from './listeners/connection-info.ts';
import { type ListenerConfig, securityProtocolId } from './listeners/listener-config.ts';

/**
 * The listeners of one type for a registration. A listener without an advertised address gets the host that it is bound
 * to, or the name of this machine if it is bound to all addresses, as in Kafka.
 */
function registeredEndpoints(
  listeners: readonly ListenerConfig[],
  type: ListenerType,
  portOf: (listenerName: string) => number,
): Endpoint[] {
  return listeners
    .filter((listener) => listener.type === type)
    .map(({ name, boundHost, advertised, securityProtocol }) => ({
      name,
      host: advertised?.host || boundHost || hostname(),
      port: advertised?.port || portOf(name),
      securityProtocol: securityProtocolId(securityProtocol),
      unknownTaggedFields: undefined,
    }));
}

/** The supported feature levels in the form of a registration. */
function registeredFeatures() {
  return [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
    name,
    minSupportedVersion: min,
    maxSupportedVersion: max,
  }));
}

type PortOf = (listenerName: string) => number;

export function controllerRegistration(node: NodeConfig, incarnationId: Uuid, portOf: PortOf) {
  return {
    controllerId: node.nodeId,
    incarnationId,
    zkMigrationReady: false,
    listeners: registeredEndpoints(node.listeners, 'controller', portOf),
    features: registeredFeatures(),
  };
}

/** The part of a broker's registration that is not in its configuration. */
export interface BrokerIdentity {
  readonly clusterId: string;
  /** Random for each start of the process. */
  readonly incarnationId: Uuid;
  /** The ids of the data dirs. */
  readonly logDirs: Uuid[];
  /** The broker epoch before a clean stop; -1 after any other stop. */
  readonly previousBrokerEpoch: number;
  readonly portOf: PortOf;
}

export function brokerRegistration(node: NodeConfig, { portOf, ...identity }: BrokerIdentity) {
  return {
    ...identity,
    brokerId: node.nodeId,
    listeners: registeredEndpoints(node.listeners, 'broker', portOf),
    features: registeredFeatures(),
    rack: node.rack,
    isMigratingZkBroker: false,
  };
}

/** The first broker listener, or the first listener if there is none. Throws INVALID_CONFIG when there are no listeners. */
export function firstListener(listeners: readonly ListenerConfig[]): ListenerConfig {
  const listener = listeners.find(({ type }) => type === 'broker') ?? listeners[0];
  if (listener === undefined) throw new KafkaError('INVALID_CONFIG', 'there is no listener');
  return listener;
}

/** The `host:port` of a listener for clients on this machine. */
export function clientAddress({ name, boundHost, advertised }: ListenerConfig, portOf: PortOf): string {
  const host = advertised?.host || boundHost || 'localhost';
  return `${host.includes(':') ? `[${host}]` : host}:${advertised?.port || portOf(name)}`;
}
