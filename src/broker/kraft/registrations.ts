import { hostname } from 'node:os';
import type { Uuid } from '../../base/uuid.ts';
import { SUPPORTED_FEATURES } from '../../configs/features.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { Endpoint } from '../../metadata/registrations.ts';
import type { NodeConfig } from '../config/node-config.ts';
import type { FromNode } from '../config/node-context.ts';
import type { ListenerType } from '../listeners/connection-info.ts';
import { type ListenerConfig, securityProtocolId } from '../listeners/listener-config.ts';

/**
 * The listeners of one type for a registration. A listener without an advertised address gets the host that it is bound
 * to, or the name of this machine if it is bound to all addresses, as in Kafka.
 */
function registeredEndpoints(listeners: readonly ListenerConfig[], type: ListenerType, portOf: PortOf): Endpoint[] {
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

export function brokerRegistration(
  { node, clusterId, incarnationId }: FromNode<'node' | 'clusterId' | 'incarnationId'>,
  logManager: LogManager,
  portOf: PortOf,
) {
  return {
    brokerId: node.nodeId,
    clusterId,
    incarnationId,
    listeners: registeredEndpoints(node.listeners, 'broker', portOf),
    features: registeredFeatures(),
    rack: node.rack,
    isMigratingZkBroker: false,
    logDirs: [...logManager.directoryIds.values()],
    previousBrokerEpoch: logManager.previousBrokerEpoch,
  };
}
