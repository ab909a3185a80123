/** Chooses among the instances that run on this machine, for a command that names none. */
import { normalizeAddresses, parseHostPort } from '../../client/connections/bootstrap.ts';
import { connectsToLoopback } from '../../common/base/hosts.ts';
import { findProcess } from '../../common/base/system/processes/process-identity.ts';
import { hasProcessOf, type InstanceNode, isAlive, type LocalInstance } from '../../instances/instance.ts';
import { localInstances } from '../../instances/instances.ts';
import { areInOneCluster } from '../../instances/node-groups.ts';
import type { RunningNode } from '../../instances/running-nodes.ts';
import { type RunningCluster, startedAndRestartingNodes, syncUptimes } from '../../instances/uptime.ts';
import type { CommandContext } from '../framework/context.ts';

/** The running brokers of one cluster, by node id. Those that are starting count only while none is ready. */
export type LocalBrokers = readonly RunningNode[];

const DEFAULT_PORT = 9092;

/** A node may advertise a port on which it does not listen. Releases before 0.6.0 report only the advertised one. */
const isDefaultPort = (address: string | undefined, ports: readonly number[] | undefined): boolean =>
  address?.endsWith(`:${DEFAULT_PORT}`) === true && ports?.includes(DEFAULT_PORT) !== false;

const isBroker = ({ roles }: RunningNode): boolean => roles.includes('broker');

function brokersOf({ nodes }: RunningCluster): LocalBrokers {
  const ready = nodes.filter((node) => isBroker(node) && node.isStarting !== true);
  return ready.length > 0 ? ready : nodes.filter(isBroker);
}

/** True when a stopped node belongs to a running cluster, and no other node has taken its id. */
function isMemberOf({ nodes }: RunningCluster, stopped: InstanceNode, instance: LocalInstance): boolean {
  const { cluster, clusterId, entry, id } = stopped;
  if (cluster !== undefined) return nodes.some((node) => node.clusterId === clusterId && hasProcessOf(instance, node));
  return nodes.some((node) => entry && areInOneCluster(entry, node)) && nodes.every(({ nodeId }) => nodeId !== id);
}

/** The clusters and instances that have port 9092. A stopped broker keeps it for them while no other listens there. */
function defaultPortOwners(instances: readonly RunningCluster[][], env: CommandContext['env']) {
  const listens = ({ nodes }: RunningCluster): boolean =>
    nodes.some((node) => isBroker(node) && isDefaultPort(node.bootstrapServers, node.ports));
  const stopped = (instances.flat().some(listens) ? [] : localInstances(env)).flatMap((instance) =>
    instance.nodes.flatMap((node) =>
      !isAlive(node) && isDefaultPort(node.address, node.ports) ? { node, instance } : [],
    ),
  );
  const isOwner = (cluster: RunningCluster): boolean =>
    listens(cluster) || stopped.some(({ node, instance }) => isMemberOf(cluster, node, instance));
  // In a compose project, the whole cluster with that port may be stopped.
  const isBesideOwner = ({ nodes }: RunningCluster): boolean =>
    stopped.some(({ instance }) => nodes.some((node) => hasProcessOf(instance, node)));
  return {
    clusters: instances.flat().filter(isOwner),
    instances: instances.filter((clusters) => clusters.some((each) => isOwner(each) || isBesideOwner(each))),
  };
}

function ownersThenNewest<T>(items: readonly T[], owners: readonly T[], sinceMsOf: (item: T) => number): T[] {
  const rankOf = (item: T): number => Number(owners.includes(item));
  return items.toSorted((a, b) => rankOf(b) - rankOf(a) || sinceMsOf(b) - sinceMsOf(a));
}

/**
 * The running brokers by cluster. The default target comes first: the instance with port 9092, else the newest. Both
 * are properties of the whole instance, so the order stays when nodes fail or restart.
 */
export function localClusters(env: CommandContext['env']): LocalBrokers[] {
  const instances = syncUptimes(env, startedAndRestartingNodes(env))
    .map((clusters) => clusters.filter(({ nodes }) => nodes.some(isBroker)))
    .filter((clusters) => clusters.length > 0);
  if (instances.flat().length < 2) return instances.flat().map(brokersOf);
  const owners = defaultPortOwners(instances, env);
  return ownersThenNewest(instances, owners.instances, ([first]) => first?.instanceSinceMs ?? 0)
    .flatMap((clusters) => ownersThenNewest(clusters, owners.clusters, ({ clusterSinceMs }) => clusterSinceMs))
    .map(brokersOf);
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
