import { hostname } from 'node:os';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { isThisMachine } from '../../../common/base/hosts.ts';
import type { ListenerConfig } from '../listeners/listener-config.ts';
import type { BrokerEnvironment } from './environment.ts';
import type { NodeConfig } from './node-config.ts';

const LOOKUP_TIMEOUT_MS = 2000;

function voterHost({ quorumVoters, nodeId }: NodeConfig): string | undefined {
  return quorumVoters.find(({ id }) => id === nodeId)?.host;
}

/**
 * The configured host of a listener. A controller listener on the wildcard address uses its host in
 * `controller.quorum.voters`.
 */
export function configuredHost({ advertised, boundHost, type }: ListenerConfig, node: NodeConfig): string | undefined {
  return advertised?.host || boundHost || (type === 'controller' ? voterHost(node) : undefined);
}

/**
 * The host that a node registers for a listener without one: the name of this machine, as in Kafka. On a laptop that name often
 * does not resolve, and nothing would replicate. Then it is the host under which the quorum's configuration knows this machine.
 */
export async function findDefaultHost(
  node: NodeConfig,
  { clock, addressOfHost }: Pick<BrokerEnvironment, 'clock' | 'addressOfHost'>,
): Promise<string> {
  const name = hostname();
  const mayHavePeers = !node.roles.has('controller') || node.listeners.some(({ type }) => type === 'controller');
  const needsDefaultHost = (listener: ListenerConfig): boolean =>
    configuredHost(listener, node) === undefined && (mayHavePeers || listener.advertised !== undefined);
  if (!node.listeners.some(needsDefaultHost)) return name;
  const address = await withTimeout(
    clock,
    LOOKUP_TIMEOUT_MS,
    new Promise<string | undefined>((done) => addressOfHost(name, done)),
  );
  if (address !== undefined && isThisMachine(address)) return name;
  const controllers = [...node.quorumVoters, ...node.quorumBootstrapServers].map(({ host }) => host);
  const host = controllers.length === 0 ? 'localhost' : (voterHost(node) ?? controllers.find(isThisMachine) ?? name);
  return ['127.0.0.1', '0.0.0.0'].includes(host) ? 'localhost' : host;
}
