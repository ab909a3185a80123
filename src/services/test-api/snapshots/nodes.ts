/**
 * Restores the node states and network partitions of a local cluster from a snapshot. `cutOffFrom` lists the peers that
 * a node is partitioned from.
 */
import type { TestCluster } from '../test-cluster.ts';
import type { ClusterStateView, SnapshotContext } from './context.ts';
import type { ClusterSnapshot } from './snapshot.ts';

export function nodesOf({ nodes, networkPartitions }: TestCluster): ClusterSnapshot['nodes'] {
  return new Map(
    nodes?.nodes.map(({ id, state }) => [
      String(id),
      { state, cutOffFrom: networkPartitions?.blockedPeersOf(id) ?? [] },
    ]),
  );
}

/**
 * Restarts nodes and heals the network, so that the cluster accepts changes. A node that is stopped in the snapshot
 * stays stopped unless the quorum needs it.
 */
export async function repairNodes(
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  fullDiskTimeoutMs?: number,
): Promise<void> {
  const { nodes: control, networkPartitions } = context.session.target;
  const nodes = control?.nodes ?? [];
  if (nodes.some(({ id }) => networkPartitions?.blockedPeersOf(id).length)) await control?.heal();
  const mayStayStopped = (id: number): boolean => snapshot.nodes.get(String(id))?.state === 'stopped';
  const controllers = nodes.filter(({ roles }) => roles.includes('controller'));
  const hasMajority = 2 * controllers.filter(({ id }) => !mayStayStopped(id)).length > controllers.length;
  const isNeeded = (id: number): boolean => !mayStayStopped(id) || !hasMajority;
  for (const { id, state: currentState } of nodes) if (currentState === 'paused') await control?.resume(id);
  // A start waits for the quorum, which may need the other nodes.
  const stopped = nodes.filter(({ id, state: currentState }) => currentState === 'stopped' && isNeeded(id));
  await Promise.all(stopped.map(({ id }) => control?.start(id)));
  const brokerIds = nodes.flatMap(({ id, roles, state: currentState }) =>
    roles.includes('broker') && (currentState !== 'stopped' || isNeeded(id)) ? id : [],
  );
  await context.refresh((view) => {
    const absent = brokerIds.find((id) => !view.activeIds.includes(id));
    return absent === undefined ? describeOutOfSync(view, false) : `broker ${absent} has not rejoined the cluster`;
  }, fullDiskTimeoutMs);
}

/** Names a replica on an active broker that is not in sync. */
export function describeOutOfSync(
  { topics, activeIds }: ClusterStateView,
  includesReassignments: boolean,
): string | undefined {
  for (const { name, partitions } of topics) {
    for (const [partition, { replicas, isr, isReassigning }] of partitions.entries()) {
      // A test's throttle may block a reassignment until the configs are restored.
      if (isReassigning && !includesReassignments) continue;
      const laggingId = replicas.find((id) => activeIds.includes(id) && !isr.includes(id));
      // Without a leader no replica can catch up.
      if (laggingId !== undefined && isr.some((id) => activeIds.includes(id)))
        return `the replica of ${name}-${partition} on broker ${laggingId} has not caught up`;
      if (isReassigning) return `the reassignment of ${name}-${partition} has not ended`;
    }
  }
  return undefined;
}

/** Stops, partitions and pauses the nodes as in the snapshot. */
export async function reapplyNodeFaults(
  { nodes: control, networkPartitions }: TestCluster,
  { nodes }: ClusterSnapshot,
): Promise<void> {
  const known = (control?.nodes ?? []).flatMap(({ id, state: currentState }) => {
    const saved = nodes.get(String(id));
    return saved === undefined ? [] : { id, currentState, ...saved };
  });
  for (const { id, currentState, state } of known)
    if (state === 'stopped' && currentState !== state) await control?.stop(id);
  const partitioned = known.filter(({ cutOffFrom: blockedPeers }) => blockedPeers.length > 0);
  if (partitioned.length > 0)
    await networkPartitions?.set(new Map(partitioned.map(({ id, cutOffFrom: blockedPeers }) => [id, blockedPeers])));
  for (const { id, state } of known) if (state === 'paused') await control?.pause(id);
}
