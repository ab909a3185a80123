import type { BrokerNode } from '../requests/cluster-view.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

/** The current leader, for a client that sent its request to the wrong broker (KIP-951). */
export interface CurrentLeader {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly node: BrokerNode | undefined;
}

/** The latest known leader of a partition; leader and epoch are -1 when the partition does not exist. */
export function currentLeaderOf(
  services: Pick<BrokerServices, 'replicaManager' | 'image' | 'cluster'>,
  context: RequestContext,
  topic: string,
  partition: number,
): CurrentLeader {
  // The partition object may be newer than the metadata image, but never older.
  const registration =
    services.replicaManager.get(topic, partition)?.registration ?? services.image.topic(topic)?.partitions[partition];
  if (registration === undefined) return { leaderId: -1, leaderEpoch: -1, node: undefined };
  const { leader, leaderEpoch } = registration;
  return { leaderId: leader, leaderEpoch, node: services.cluster.aliveBroker(leader, context) };
}

/** Collects the endpoints of the leaders that a response names. */
export class LeaderHints {
  readonly #nodes = new Map<number, BrokerNode>();

  add(leader: CurrentLeader): void {
    if (leader.node !== undefined) this.#nodes.set(leader.node.nodeId, leader.node);
  }

  get endpoints(): BrokerNode[] {
    return [...this.#nodes.values()];
  }
}
