/** Chooses among the brokers that run on this machine, for a command that names none. */
import { normalizeAddresses, parseHostPort } from '../../client/connections/bootstrap.ts';
import { groupBy } from '../../common/base/get-or-insert.ts';
import { connectsToLoopback } from '../../common/base/hosts.ts';
import { type RunningNode, runningNodes } from '../../instances/running-nodes.ts';
import type { CommandContext } from '../framework/context.ts';

/** The running brokers of one cluster, by node id. */
export type LocalBrokers = readonly RunningNode[];

const DEFAULT_PORT = 9092;

/** A node may advertise a port on which it does not listen. Releases before 0.6.0 report only the advertised one. */
const hasDefaultPort = ({ bootstrapServers, ports }: RunningNode): boolean =>
  bootstrapServers.endsWith(`:${DEFAULT_PORT}`) && ports?.includes(DEFAULT_PORT) !== false;

/** The running brokers by cluster. The one that the user most likely means comes first: that at port 9092, else the newest. */
export function localClusters(env: CommandContext['env']): LocalBrokers[] {
  return rankClusters(runningNodes(env).filter(({ roles }) => roles.includes('broker')));
}

export function rankClusters(brokers: readonly RunningNode[]): LocalBrokers[] {
  const oldestFirst = brokers.toSorted((a, b) => a.startedAtMs - b.startedAtMs);
  const clusters = [...groupBy(oldestFirst, ({ clusterId }) => clusterId).values()];
  const newestFirst = clusters.reverse().map((cluster) => cluster.toSorted((a, b) => a.nodeId - b.nodeId));
  const isOnDefaultPort = (cluster: LocalBrokers) => cluster.some(hasDefaultPort);
  return [...newestFirst.filter(isOnDefaultPort), ...newestFirst.filter((cluster) => !isOnDefaultPort(cluster))];
}

export function addressesOf(cluster: LocalBrokers): string {
  return cluster.map(({ bootstrapServers }) => bootstrapServers).join(',');
}

/** Normalizes a list of addresses for comparison. All loopback names become `localhost`. */
export function canonicalAddresses(addresses: string): string[] {
  return normalizeAddresses(addresses)
    .split(',')
    .map((address) => {
      const { host = address, port = '' } = parseHostPort(address) ?? {};
      return `${connectsToLoopback(host.toLowerCase()) ? 'localhost' : host.toLowerCase()}:${port}`;
    });
}

/** True when each address of the first list is in the second one. */
export function isAddressSubset(addresses: string, others: string): boolean {
  const known = canonicalAddresses(others);
  return canonicalAddresses(addresses).every((address) => known.includes(address));
}

/** True when two lists have an address in common. */
export function sharesAddress(addresses: string, others: string): boolean {
  const known = canonicalAddresses(others);
  return canonicalAddresses(addresses).some((address) => known.includes(address));
}

/** True when exactly one local broker or cluster is running, and the addresses belong to it. */
export function isOnlyLocalCluster(addresses: string, env: CommandContext['env']): boolean {
  const [only, ...others] = localClusters(env);
  const clusterAddresses = (only ?? []).flatMap((node) =>
    [node.bootstrapServers, node.internalAddress ?? [], node.addresses ?? []].flat(),
  );
  return others.length === 0 && isAddressSubset(addresses, clusterAddresses.join(','));
}
