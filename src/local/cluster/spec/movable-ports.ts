/** The ports that the launcher has chosen, and may replace when another process has taken them. */
import { type NodeSpec, portsOf } from '../layout.ts';
import type { ClusterPlan } from './plan.ts';
import { freePorts, isPortFree } from './ports.ts';

export type ClientPortField = 'port' | 'containerPort';

/** The ports for clients for which a plan takes any free one. Port 0 does not apply to the container ports of a stored cluster. */
export function unpinnedPorts(plan: ClusterPlan, isNew: boolean): ClientPortField[] {
  const { port, containersPort = isNew ? port : undefined } = plan;
  return [...(port === 0 ? (['port'] as const) : []), ...(containersPort === 0 ? (['containerPort'] as const) : [])];
}

/**
 * Replaces the busy ports of stopped nodes: the unpinned ones, and those of controllers, because only nodes use them. Returns
 * `nodes` itself when all are free.
 */
export async function withFreePorts(
  nodes: readonly NodeSpec[],
  stoppedIds: readonly number[],
  unpinned: readonly ClientPortField[],
): Promise<readonly NodeSpec[]> {
  let moved = nodes;
  for (const stopped of nodes.filter(({ id }) => stoppedIds.includes(id))) {
    for (const field of ['controllerPort', ...unpinned] as const) {
      const port = stopped[field];
      if (port === undefined || (await isPortFree(port))) continue;
      const [free = port] = await freePorts(1, moved.flatMap(portsOf));
      moved = moved.map((node) => (node.id === stopped.id ? { ...node, [field]: free } : node));
    }
  }
  return moved;
}
