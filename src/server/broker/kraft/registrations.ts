import type { Uuid } from '../../../common/base/uuid.ts';
import { SUPPORTED_FEATURES } from '../../../common/configs/features.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { Endpoint } from '../../metadata/registrations.ts';
import { configuredHost } from '../config/default-host.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { ListenerType } from '../listeners/connection-info.ts';
import { securityProtocolId } from '../listeners/listener-config.ts';

/** The listeners of one type for a registration. */
function registeredEndpoints(
  { node, defaultHost }: PickNodeContext<'node' | 'defaultHost'>,
  type: ListenerType,
  portOf: PortOf,
): Endpoint[] {
  return node.listeners
    .filter((listener) => listener.type === type)
    .map((listener) => ({
      name: listener.name,
      host: configuredHost(listener, node) ?? defaultHost,
      port: listener.advertised?.port || portOf(listener.name),
      securityProtocol: securityProtocolId(listener.securityProtocol),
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

export function controllerRegistration(
  context: PickNodeContext<'node' | 'defaultHost'>,
  incarnationId: Uuid,
  portOf: PortOf,
) {
  return {
    controllerId: context.node.nodeId,
    incarnationId,
    zkMigrationReady: false,
    listeners: registeredEndpoints(context, 'controller', portOf),
    features: registeredFeatures(),
  };
}

export function brokerRegistration(
  {
    node,
    defaultHost,
    clusterId,
    incarnationId,
  }: PickNodeContext<'node' | 'defaultHost' | 'clusterId' | 'incarnationId'>,
  logManager: LogManager,
  portOf: PortOf,
) {
  return {
    brokerId: node.nodeId,
    clusterId,
    incarnationId,
    listeners: registeredEndpoints({ node, defaultHost }, 'broker', portOf),
    features: registeredFeatures(),
    rack: node.rack,
    isMigratingZkBroker: false,
    logDirs: [...logManager.directoryIds.values()],
    previousBrokerEpoch: logManager.previousBrokerEpoch,
  };
}
