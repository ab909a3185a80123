import type { Cluster } from '../cluster.ts';

/**
 * Nodes that cannot take part now, each with the reason: a user paused them, or cut them off from the majority of the
 * controllers. Launchers do not wait for these nodes.
 */
export function absentNodes(cluster: Cluster): Map<number, 'paused' | 'cut off'> {
  const { nodes } = cluster;
  const paused = new Set(nodes.filter(({ id }) => cluster.process(id).state() === 'paused').map(({ id }) => id));
  const cuts = new Map(nodes.map(({ id }) => [id, cluster.cutOffFrom(id)]));
  const isCut = (a: number, b: number): boolean =>
    cuts.get(a)?.includes(b) === true || cuts.get(b)?.includes(a) === true;
  const controllers = nodes.filter((node) => node.controllerPort !== undefined).map(({ id }) => id);
  const absent = new Map<number, 'paused' | 'cut off'>();
  for (const { id } of nodes) {
    const reached = controllers.filter((other) => other === id || !(paused.has(other) || isCut(id, other)));
    if (paused.has(id)) absent.set(id, 'paused');
    else if (reached.length <= controllers.length / 2) absent.set(id, 'cut off');
  }
  return absent;
}

/** Describes which nodes are paused or cut off, and the commands that bring them back; undefined when there are none. */
export function wayBack(cluster: Cluster): string | undefined {
  const absent = absentNodes(cluster);
  if (absent.size === 0) return undefined;
  const paused = [...absent].flatMap(([id, why]) => (why === 'paused' ? [id] : []));
  const cutOff = [...absent].flatMap(([id, why]) => (why === 'cut off' ? [id] : []));
  const isCut = cluster.nodes.some(({ id }) => cluster.cutOffFrom(id).length > 0);
  const reasons = [
    ...(paused.length === 0 ? [] : [`${named(paused)} ${paused.length === 1 ? 'is' : 'are'} paused`]),
    ...(cutOff.length === 0 ? [] : [`${named(cutOff)} cannot reach a majority of the controllers`]),
  ];
  const commands = [...paused.map((id) => `ottla cluster resume ${id}`), ...(isCut ? ['ottla cluster heal'] : [])];
  return `${reasons.join(', ')}; fix it with: ${commands.join(' && ')}`;
}

function named(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'node' : 'nodes'} ${ids.join(', ')}`;
}
