import type { NodeRoutes } from '../../network/node-network.ts';
import type { NodeConfig } from '../config/node-config.ts';
import type { NodeLogins } from './logins.ts';
import type { NodeTls } from './tls.ts';

/** The protection of this node's connections to brokers and to controllers, by the security protocols of their listeners. */
export function nodeRoutes(node: NodeConfig, tls: NodeTls | undefined, logins: NodeLogins): NodeRoutes {
  return {
    broker: { ...tls?.routeTo(node.interBrokerListenerName), login: logins.atBrokers },
    controller: { ...tls?.routeTo(node.controllerListenerName), login: logins.atControllers },
  };
}

/** The names of the listeners with TLS that this node has or connects to. */
export function tlsListenersOf(node: NodeConfig): Set<string> {
  // A node that is only a broker has no controller listener of its own.
  const controllers = { name: node.controllerListenerName, securityProtocol: node.controllerProtocol };
  const withTls = [...node.listeners, controllers].filter(({ securityProtocol }) => securityProtocol.endsWith('SSL'));
  return new Set(withTls.map(({ name }) => name));
}
