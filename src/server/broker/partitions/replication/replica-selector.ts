import type { ReplicaState } from './replica-state.ts';

/** A replica that could serve a consumer, as a `replica.selector.class` sees it (KIP-392). */
interface ReplicaView {
  readonly id: number;
  readonly rack: string | null;
  readonly logEndOffset: number;
  readonly msSinceCaughtUp: number;
}

/** Selects the replica that a consumer should read from. Returns the leader's id to keep it on the leader. */
export type ReplicaSelector = (rackId: string, leader: ReplicaView, replicas: readonly ReplicaView[]) => number;

const RACK_AWARE = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';

/** The selector for `replica.selector.class`; undefined = consumers read from the leader. */
export function replicaSelector(className: string | null): ReplicaSelector | undefined {
  return className === RACK_AWARE ? selectByRack : undefined;
}

/**
 * Selects a replica in the consumer's rack: the leader if possible, otherwise the replica with the highest log end
 * offset, then the one that caught up last.
 */
export const selectByRack: ReplicaSelector = (rackId, leader, replicas) => {
  if (rackId === '' || leader.rack === rackId) return leader.id;
  let best: ReplicaView | undefined;
  for (const replica of replicas) {
    if (replica.rack === rackId && (best === undefined || isBetter(replica, best))) best = replica;
  }
  return best?.id ?? leader.id;
};

function isBetter(a: ReplicaView, b: ReplicaView): boolean {
  if (a.logEndOffset !== b.logEndOffset) return a.logEndOffset > b.logEndOffset;
  if (a.msSinceCaughtUp !== b.msSinceCaughtUp) return a.msSinceCaughtUp < b.msSinceCaughtUp;
  return a.id > b.id;
}

export interface PreferredReplicaQuery {
  readonly leaderId: number;
  readonly rackId: string;
  readonly fetchOffset: number;
  readonly nowMs: number;
  /** The broker, if clients can reach it now. */
  reachable(brokerId: number): { readonly rack: string | null } | undefined;
}

interface LeaderState {
  readonly isr: readonly number[];
  readonly followers: ReadonlyMap<number, ReplicaState>;
}

/**
 * The replica that a consumer should read from; undefined = the leader. Only replicas in the ISR that have the offset
 * are candidates, because a consumer would fall behind on a slow replica.
 */
export function preferredReadReplica(
  select: ReplicaSelector,
  leaderState: LeaderState,
  logEndOffset: number,
  query: PreferredReplicaQuery,
): number | undefined {
  const { leaderId, rackId, fetchOffset, nowMs, reachable } = query;
  const replicas: ReplicaView[] = [];
  for (const {
    brokerId: id,
    logEndOffset: end,
    logStartOffset,
    lastCaughtUpTimeMs,
  } of leaderState.followers.values()) {
    const broker = reachable(id);
    if (broker === undefined || !leaderState.isr.includes(id) || end < fetchOffset || logStartOffset > fetchOffset)
      continue;
    replicas.push({ id, rack: broker.rack, logEndOffset: end, msSinceCaughtUp: nowMs - lastCaughtUpTimeMs });
  }
  const leader = { id: leaderId, rack: reachable(leaderId)?.rack ?? null, logEndOffset, msSinceCaughtUp: 0 };
  const chosen = select(rackId, leader, replicas);
  return chosen === leaderId ? undefined : chosen;
}
