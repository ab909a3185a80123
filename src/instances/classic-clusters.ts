/**
 * Classic clusters: a controller that `zookeeper-server-start` runs instead of ZooKeeper, and the brokers that have
 * joined it. Their cluster id has a fixed prefix, so meta.properties alone distinguishes their data directories from
 * those of standalone brokers.
 */

import { groupBy } from '../common/base/get-or-insert.ts';
import { type Random, randomUuid } from '../common/base/random.ts';
import type { InstanceNode, LocalInstance } from './instance.ts';
import { instanceOf } from './instance.ts';
import { digestOf } from './instance-records.ts';
import type { RunningNode } from './running-nodes.ts';

const ID_PREFIX = 'zookeeper-';

export function newClassicClusterId(random: Random): string {
  return ID_PREFIX + randomUuid(random).slice(ID_PREFIX.length);
}

export function isClassicClusterId(clusterId: string | undefined): boolean {
  return clusterId?.startsWith(ID_PREFIX) === true && /^[\w-]{22}$/.test(clusterId);
}

/** True for a controller that runs in ZooKeeper's place. */
export function isZooKeeperNode(node: RunningNode | undefined): boolean {
  return node !== undefined && isClassicClusterId(node.clusterId) && !node.roles.includes('broker');
}

/** Joins the nodes of each classic cluster into one instance, the controller first. The result is sorted by name. */
export function withClassicClusters(instances: readonly LocalInstance[]): LocalInstance[] {
  const isMember = ({ kind, clusterId }: LocalInstance): boolean => kind === 'broker' && isClassicClusterId(clusterId);
  const orderOf = ({ id = 0, entry }: InstanceNode): number => (isZooKeeperNode(entry) ? -1 : id);
  const members = instances
    .filter(isMember)
    .flatMap(({ nodes }) => nodes)
    .sort((a, b) => orderOf(a) - orderOf(b));
  const taken = new Set(instances.map(({ name }) => name));
  const clusters = [...groupBy(members, ({ clusterId = '' }) => clusterId)].map(([clusterId, nodes]) => {
    // The name follows the controller's directory, so it survives a fresh start with the same files.
    const short = `classic-${digestOf(nodes.find(({ entry }) => isZooKeeperNode(entry))?.directory ?? clusterId).slice(0, 4)}`;
    const name = taken.has(short) ? `classic-${digestOf(clusterId).slice(0, 8)}` : short;
    taken.add(name);
    return instanceOf(name, 'cluster', nodes);
  });
  return [...instances.filter((instance) => !isMember(instance)), ...clusters].sort((a, b) =>
    a.name < b.name ? -1 : 1,
  );
}
