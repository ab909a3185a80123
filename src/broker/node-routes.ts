import type { BrokerConfig } from '../metadata/configs/broker-config.ts';
import type { NodeRoute, NodeRoutes } from '../network/node-network.ts';
import type { NodeConfig } from './node-config.ts';
import type { NodeTls } from './node-tls.ts';

/** The protection of this node's connections to brokers and to controllers, by the security protocols of their listeners. */
export function nodeRoutes(node: NodeConfig, _config: BrokerConfig, tls: NodeTls | undefined): NodeRoutes {
  const route = (listenerName: string): NodeRoute => ({ ...tls?.routeTo(listenerName) });
  return { broker: route(node.interBrokerListenerName), controller: route(node.controllerListenerName) };
}

/** The names of the listeners with TLS that this node has or connects to. */
export function tlsListenersOf(node: NodeConfig, config: BrokerConfig): Set<string> {
  const names = node.listeners
    .filter(({ securityProtocol }) => securityProtocol.endsWith('SSL'))
    .map(({ name }) => name);
  // A node that is only a broker has no controller listener of its own.
  const name = node.controllerListenerName;
  const entries = config.string('listener.security.protocol.map').toUpperCase().replaceAll(/\s/g, '').split(',');
  if (entries.includes(`${name}:SSL`) || entries.includes(`${name}:SASL_SSL`)) names.push(name);
  return new Set(names);
}
