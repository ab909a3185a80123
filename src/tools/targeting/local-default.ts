/** Chooses among the brokers that run on this machine, for a command that names none. */
import { groupBy } from '../../client/admin/by-topic.ts';
import { normalizeAddresses, parseHostPort } from '../../client/connections/bootstrap.ts';
import { type RunningNode, runningNodes } from '../../instances/running-nodes.ts';
import type { CommandContext } from '../framework/context.ts';
import { LOCAL_HOST } from '../instances/local-broker.ts';

/** The running brokers of one cluster, by node id. */
export type LocalCluster = readonly RunningNode[];

const USUAL_PORT = 9092;

/** A node may advertise a port on which it does not listen. Releases before 0.6.0 report only the advertised one. */
const hasUsualPort = ({ bootstrapServers, ports }: RunningNode): boolean =>
  bootstrapServers.endsWith(`:${USUAL_PORT}`) && ports?.includes(USUAL_PORT) !== false;

/** The running brokers by cluster. The one that the user most likely means comes first: that at port 9092, else the newest. */
export function localClusters(env: CommandContext['env']): LocalCluster[] {
  return rankClusters(runningNodes(env).filter(({ roles }) => roles.includes('broker')));
}

export function rankClusters(brokers: readonly RunningNode[]): LocalCluster[] {
  const oldestFirst = brokers.toSorted((a, b) => a.startedAtMs - b.startedAtMs);
  const clusters = [...groupBy(oldestFirst, ({ clusterId }) => clusterId).values()];
  const newestFirst = clusters.reverse().map((cluster) => cluster.toSorted((a, b) => a.nodeId - b.nodeId));
  const isUsual = (cluster: LocalCluster) => cluster.some(hasUsualPort);
  return [...newestFirst.filter(isUsual), ...newestFirst.filter((cluster) => !isUsual(cluster))];
}

export function addressesOf(cluster: LocalCluster): string {
  return cluster.map(({ bootstrapServers }) => bootstrapServers).join(',');
}

/** Normalizes a list of addresses for comparison. All loopback names become `localhost`. */
export function placesOf(addresses: string): string[] {
  return normalizeAddresses(addresses)
    .split(',')
    .map((address) => {
      const { host = address, port = '' } = parseHostPort(address) ?? {};
      return `${LOCAL_HOST.test(host.toLowerCase()) ? 'localhost' : host.toLowerCase()}:${port}`;
    });
}

/** True when each address of the first list is in the second one. */
export function isPartOf(addresses: string, others: string): boolean {
  const known = placesOf(others);
  return placesOf(addresses).every((place) => known.includes(place));
}

/** True when two lists have an address in common. */
export function isAmong(addresses: string, others: string): boolean {
  const known = placesOf(others);
  return placesOf(addresses).some((place) => known.includes(place));
}

/** True when exactly one local broker or cluster is running, and the addresses belong to it. */
export function isOnlyLocal(addresses: string, env: CommandContext['env']): boolean {
  const [only, ...others] = localClusters(env);
  const own = (only ?? []).flatMap((node) =>
    [node.bootstrapServers, node.internalAddress ?? [], node.addresses ?? []].flat(),
  );
  return others.length === 0 && isPartOf(addresses, own.join(','));
}
