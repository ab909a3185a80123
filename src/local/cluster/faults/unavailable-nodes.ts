import type { ControllerCount } from '../../../client/environment.ts';
import { plural } from '../../../common/base/text/counts.ts';
import type { Cluster } from '../cluster.ts';
import type { NodeSpec } from '../layout.ts';

/**
 * The unavailable nodes, each with the reason: it is paused, or a network partition has cut it off from the majority of
 * the controllers. Launchers do not wait for these nodes.
 */
export function unavailableNodes(cluster: Cluster): Map<number, 'paused' | 'isolated'> {
  const { nodes } = cluster;
  const paused = new Set(nodes.filter(({ id }) => cluster.process(id).state() === 'paused').map(({ id }) => id));
  const blockedPeers = new Map(nodes.map(({ id }) => [id, cluster.isolatedFrom(id)]));
  const isPartitioned = (a: number, b: number): boolean =>
    blockedPeers.get(a)?.includes(b) === true || blockedPeers.get(b)?.includes(a) === true;
  const controllers = nodes.filter((node) => node.controllerPort !== undefined).map(({ id }) => id);
  const unavailable = new Map<number, 'paused' | 'isolated'>();
  for (const { id } of nodes) {
    const reachable = controllers.filter((other) => other === id || !(paused.has(other) || isPartitioned(id, other)));
    if (paused.has(id)) unavailable.set(id, 'paused');
    else if (reachable.length <= controllers.length / 2) unavailable.set(id, 'isolated');
  }
  return unavailable;
}

/** Counts the controllers, and those among them whose process runs and is not paused. */
export function countControllers(
  nodes: readonly { readonly roles: readonly string[]; readonly state: string }[],
): ControllerCount {
  const controllers = nodes.filter(({ roles }) => roles.includes('controller'));
  return { all: controllers.length, present: controllers.filter(({ state }) => state === 'running').length };
}

/** The brokers that run and can follow the metadata log. */
export function reachableBrokers(cluster: Cluster): NodeSpec[] {
  const unavailable = unavailableNodes(cluster);
  return cluster.nodes.filter(
    ({ id, port }) => port !== undefined && !unavailable.has(id) && cluster.process(id).state() === 'running',
  );
}

/** Describes which nodes are paused or isolated, and the commands that recover them; undefined when there are none. */
export function recoveryHint(cluster: Cluster): string | undefined {
  const unavailable = unavailableNodes(cluster);
  if (unavailable.size === 0) return undefined;
  const paused = [...unavailable].flatMap(([id, reason]) => (reason === 'paused' ? [id] : []));
  const isolated = [...unavailable].flatMap(([id, reason]) => (reason === 'isolated' ? [id] : []));
  const isPartitioned = cluster.nodes.some(({ id }) => cluster.isolatedFrom(id).length > 0);
  const reasons = [
    ...(paused.length === 0 ? [] : [`${nodesText(paused)} ${plural(paused.length, 'is', 'are')} paused`]),
    ...(isolated.length === 0 ? [] : [`${nodesText(isolated)} cannot reach a majority of the controllers`]),
  ];
  const commands = [
    ...paused.map((id) => cluster.commandLine('resume', String(id))),
    ...(isPartitioned ? [cluster.commandLine('heal')] : []),
  ];
  return `${reasons.join(', ')}; fix it with: ${commands.join(' && ')}`;
}

function nodesText(ids: readonly number[]): string {
  return `${plural(ids.length, 'node')} ${ids.join(', ')}`;
}
