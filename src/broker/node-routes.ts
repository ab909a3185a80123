import type { BrokerConfig } from '../metadata/configs/broker-config.ts';
import type { NodeRoutes } from '../network/node-network.ts';
import type { NodeConfig } from './node-config.ts';

/** The protection of this node's connections to brokers and to controllers, by the security protocols of their listeners. */
export function nodeRoutes(_node: NodeConfig, _config: BrokerConfig): NodeRoutes {
  return { broker: {}, controller: {} };
}
