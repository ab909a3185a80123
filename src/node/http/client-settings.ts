/** Connects the Kafka clients of the web UI, the metrics and the registry to the cluster of their broker. */

import type { ClientEnvironment, NodeAddress } from '../../client/environment.ts';
import type { Clock } from '../../common/base/clock.ts';
import { hostAndPort, isWildcard } from '../../common/base/hosts.ts';
import type { GuardedBroker } from '../../http/guard.ts';
import type { BrokerView } from '../../server/broker/broker-view.ts';
import { InProcessStream } from './in-process-stream.ts';

type ListenerConfig = BrokerView['firstListener'];

/** The address of a listener for clients in the broker's own process. It works whatever the broker advertises. */
function localListenerAddress(broker: BrokerView, { name, boundHost }: ListenerConfig): NodeAddress {
  return {
    host: isWildcard(boundHost) || boundHost === 'localhost' ? '127.0.0.1' : boundHost,
    port: broker.port(name),
  };
}

function interBrokerListener({ node }: BrokerView): ListenerConfig | undefined {
  return node.listeners.find(({ name }) => name === node.interBrokerListenerName);
}

/** The properties of the internal clients. They use the inter-broker listener. */
export function internalClientProperties(broker: BrokerView): Map<string, string> {
  const listener = interBrokerListener(broker);
  const { host, port } =
    listener === undefined ? { host: '127.0.0.1', port: broker.port() } : localListenerAddress(broker, listener);
  return new Map([['bootstrap.servers', hostAndPort(host, port)]]);
}

/**
 * In a secured cluster the clients act as the broker: they reach it in-process, and other brokers with its credentials.
 */
export function internalClientEnvironment(
  { view: broker, gateway }: GuardedBroker,
  clientId: string,
  clock: Clock,
): Pick<ClientEnvironment, 'addressOf' | 'host'> {
  const addressOf = (address: NodeAddress) => localAddress(address, broker);
  const { node } = broker;
  if (node.authorizer === undefined && interBrokerListener(broker)?.securityProtocol === 'PLAINTEXT')
    return { addressOf };
  // A controller on another node gets this user with forwarded requests, and would not know the node's own principal.
  const [superUser = ''] = node.authorizer?.superUsers ?? [];
  const [, type, name] = /^([^:]*):(.*)$/s.exec(superUser) ?? [];
  const principal = type === undefined || name === undefined ? undefined : { type, name };
  const connect = () => new InProcessStream(gateway.connectInProcess(clientId, principal), clock);
  return { addressOf, host: { nodeId: node.nodeId, connect, connectOptions: gateway.brokerConnectOptions } };
}

/** Replaces the address that this broker advertises. */
function localAddress(node: NodeAddress, broker: BrokerView): NodeAddress {
  const listener = broker.node.listeners.find(
    ({ name, type, advertised }) =>
      type === 'broker' && advertised?.host === node.host && (advertised.port || broker.port(name)) === node.port,
  );
  return listener === undefined ? node : localListenerAddress(broker, listener);
}

/** Another broker's address on the inter-broker listener; undefined when it is gone. */
export function interBrokerAddress({ node, metadata }: BrokerView, nodeId: number): NodeAddress | undefined {
  const { listeners = [] } = metadata.brokers.get(nodeId) ?? {};
  return listeners.find(({ name }) => name === node.interBrokerListenerName);
}
