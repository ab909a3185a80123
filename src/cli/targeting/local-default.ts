/** The clusters that run on this machine, with their names and addresses. */
import { normalizeAddresses, parseHostPort } from '../../client/connections/bootstrap.ts';
import { connectsToLoopback } from '../../common/base/hosts.ts';
import { findProcess } from '../../common/base/system/processes/process-identity.ts';
import { isClassicClusterId } from '../../instances/classic-clusters.ts';
import { currentInstance } from '../../instances/current-instance.ts';
import { hasProcessOf } from '../../instances/instance.ts';
import { localInstances, RUNNING } from '../../instances/instances.ts';
import { type LocalCluster, runningClusters } from '../../instances/running-clusters.ts';
import type { CommandContext } from '../framework/context.ts';

export type LocalBrokers = LocalCluster['brokers'];

/** The running brokers by cluster, the default target first. */
export function localClusters(env: CommandContext['env']): LocalBrokers[] {
  const choice = currentInstance({ candidates: runningClusters(env) });
  return choice === undefined ? [] : [choice.instance, ...choice.others].map(({ brokers }) => brokers);
}

/** Its name in `ottla ps`. */
export function nameOfCluster([node]: LocalBrokers, env: CommandContext['env']): string {
  if (node?.name !== undefined && !isClassicClusterId(node.clusterId)) return node.name;
  return localInstances(env, RUNNING).find((instance) => node && hasProcessOf(instance, node))?.name ?? 'unnamed';
}

/** How every message about the target shows an instance or a profile, such as `"shop" (127.0.0.1:10400)`. */
export const targetText = (name: string, addresses: string): string => `"${name}" (${addresses})`;

export function clusterText(cluster: LocalBrokers, env: CommandContext['env']): string {
  return targetText(nameOfCluster(cluster, env), addressesOf(cluster));
}

export function addressesOf(cluster: LocalBrokers): string {
  return cluster.map(({ bootstrapServers }) => bootstrapServers).join(',');
}

/** Leaves out paused brokers, which accept connections and never respond, unless all are paused. */
export function responsiveBrokers(cluster: LocalBrokers): LocalBrokers {
  const responsive = cluster.length === 1 ? cluster : cluster.filter((node) => !findProcess(node)?.isSuspended);
  return responsive.length > 0 ? responsive : cluster;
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
