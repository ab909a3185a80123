/** Restores the node states and network partitions of a local cluster from a snapshot. */
import type { Target } from '../target.ts';
import type { State } from './state.ts';
import type { ClusterView, Visit } from './visit.ts';

export function nodesOf({ nodes, cuts }: Target): State['nodes'] {
  return new Map(nodes?.nodes.map(({ id, state }) => [String(id), { state, cutOffFrom: cuts?.of(id) ?? [] }]));
}

/**
 * Restarts nodes and heals the network, so that the cluster accepts changes. A node that is stopped in the snapshot
 * stays stopped unless the quorum needs it.
 */
export async function repairNodes(visit: Visit, state: State, fullDiskMs?: number): Promise<void> {
  const { nodes: control, cuts } = visit.session.target;
  const nodes = control?.nodes ?? [];
  if (nodes.some(({ id }) => cuts?.of(id).length)) await control?.heal();
  const mayRest = (id: number): boolean => state.nodes.get(String(id))?.state === 'stopped';
  const controllers = nodes.filter(({ roles }) => roles.includes('controller'));
  const hasMajority = 2 * controllers.filter(({ id }) => !mayRest(id)).length > controllers.length;
  const isNeeded = (id: number): boolean => !mayRest(id) || !hasMajority;
  for (const { id, state: now } of nodes) if (now === 'paused') await control?.resume(id);
  // A start waits for the quorum, which may need the other nodes.
  const stopped = nodes.filter(({ id, state: now }) => now === 'stopped' && isNeeded(id));
  await Promise.all(stopped.map(({ id }) => control?.start(id)));
  const brokerIds = nodes.flatMap(({ id, roles, state: now }) =>
    roles.includes('broker') && (now !== 'stopped' || isNeeded(id)) ? id : [],
  );
  await visit.look((view) => {
    const absent = brokerIds.find((id) => !view.activeIds.includes(id));
    return absent === undefined ? outOfSync(view, false) : `broker ${absent} has not rejoined the cluster`;
  }, fullDiskMs);
}

/** Names a replica on an active broker that is not in sync. */
export function outOfSync({ topics, activeIds }: ClusterView, countsMoves: boolean): string | undefined {
  for (const { name, partitions } of topics) {
    for (const [partition, { replicas, isr, isReassigning }] of partitions.entries()) {
      // A test's throttle may block a reassignment until the configs are restored.
      if (isReassigning && !countsMoves) continue;
      const late = replicas.find((id) => activeIds.includes(id) && !isr.includes(id));
      // Without a leader no replica can catch up.
      if (late !== undefined && isr.some((id) => activeIds.includes(id)))
        return `the replica of ${name}-${partition} on broker ${late} has not caught up`;
      if (isReassigning) return `the reassignment of ${name}-${partition} has not ended`;
    }
  }
  return undefined;
}

/** Stops, partitions and pauses the nodes as in the snapshot. */
export async function breakNodes({ nodes: control, cuts }: Target, { nodes }: State): Promise<void> {
  const known = (control?.nodes ?? []).flatMap(({ id, state: now }) => {
    const then = nodes.get(String(id));
    return then === undefined ? [] : { id, now, ...then };
  });
  for (const { id, now, state } of known) if (state === 'stopped' && now !== state) await control?.stop(id);
  const cut = known.filter(({ cutOffFrom }) => cutOffFrom.length > 0);
  if (cut.length > 0) await cuts?.set(new Map(cut.map(({ id, cutOffFrom }) => [id, cutOffFrom])));
  for (const { id, state } of known) if (state === 'paused') await control?.pause(id);
}
