/** Chooses the replicas of topics for a new replication factor. */
import { listPartitionReassignments } from '../../client/admin/topics/partitions.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import type { PartitionInfo, TopicInfo } from '../inspect/topics.ts';
import type { ReplicaReassignment } from './alter-steps.ts';
import { requireLeaders } from './cluster-checks.ts';
import { type AdminContext, PlanError } from './outcome.ts';

const NO_REPLICAS = { leader: -1, replicas: [], isr: [] };

/**
 * The replica assignment of each partition. Leaders are kept, and as few replicas move as possible. A new replica goes
 * to the broker with the fewest. Replicas are removed in this order: on an unavailable broker, out of sync, on the
 * broker with the most.
 * @param brokerIds the responsive brokers
 */
export function assignReplicas(
  partitions: readonly PartitionInfo[],
  factor: number,
  brokerIds: readonly number[],
): number[][] {
  const [counts, preferredLeaderCounts] = [new Map<number, number>(), new Map<number, number>()];
  const countOf = (id: number, countsByBroker = counts): number => countsByBroker.get(id) ?? 0;
  const add = (ids: readonly number[], step: number, countsByBroker = counts): void => {
    for (const id of ids) countsByBroker.set(id, countOf(id, countsByBroker) + step);
  };
  for (const { replicas } of partitions) {
    add(replicas, 1);
    add(replicas.slice(0, 1), 1, preferredLeaderCounts);
  }
  return partitions.map(({ leader, replicas, isr }) => {
    const keepPriority = (id: number): number =>
      brokerIds.includes(id) ? Number(id === leader) + Number(isr.includes(id)) : -1;
    const dropped = replicas
      .toSorted((a, b) => keepPriority(b) - keepPriority(a) || countOf(a) - countOf(b))
      .slice(factor);
    const free = brokerIds.filter((id) => !replicas.includes(id)).sort((a, b) => countOf(a) - countOf(b));
    const added = free.slice(0, Math.max(0, factor - replicas.length));
    if (replicas.length === 0) {
      // The first replica is the preferred leader.
      added.sort((a, b) => countOf(a, preferredLeaderCounts) - countOf(b, preferredLeaderCounts));
      add(added.slice(0, 1), 1, preferredLeaderCounts);
    }
    add(dropped, -1);
    add(added, 1);
    return [...replicas.filter((id) => !dropped.includes(id)), ...added];
  });
}

/** The responsive brokers. Throws when there are fewer than the replication factor. */
export async function requireLiveBrokers({ client, initialMetadata }: AdminContext, factor = 1): Promise<number[]> {
  const unresponsive = await initialMetadata?.unresponsive;
  const ids = [...client.metadata.brokers.keys()].filter((id) => !unresponsive?.has(id));
  if (factor <= ids.length) return ids;
  const problem = `${factor} replicas need ${factor} brokers, and the cluster has ${ids.length} running`;
  throw new PlanError('INVALID_REPLICATION_FACTOR', 'too-many-replicas', problem);
}

/** The reassignments for each topic. Throws when an affected partition has no leader to replicate from. */
export async function planReassignments(
  context: AdminContext,
  resized: readonly { readonly topic: TopicInfo; readonly newPartitions: number }[],
  factor: number,
): Promise<Map<string, { moves: ReplicaReassignment[]; isReassigning: boolean }>> {
  const brokerIds = await requireLiveBrokers(context, factor);
  const moves = resized.map(({ topic: { name: topic, partitions }, newPartitions }) => {
    // Added partitions have no records yet, so their replicas may be chosen anew.
    const all = [...partitions, ...Array.from({ length: newPartitions - partitions.length }, () => NO_REPLICAS)];
    return assignReplicas(all, factor, brokerIds)
      .map((replicas, partition) => ({ topic, partition, replicas }))
      .filter(({ partition }) => (all[partition]?.replicas.length || partitions[0]?.replicas.length) !== factor);
  });
  const topics = resized.map(({ topic }) => topic);
  await requireLeaders(context, topics, 'changed', moves.flat());
  // The metadata lists an added replica before it joins the ISR.
  const mayBeMoving = topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(({ replicas, isr }, partition) => (isr.length < replicas.length ? { topic, partition } : [])),
  );
  const ongoing =
    mayBeMoving.length === 0 ? [] : await ignoreKafkaError(listPartitionReassignments(context.client, mayBeMoving));
  const moving = new Set(ongoing?.map(({ topic }) => topic));
  return new Map(topics.map(({ name }, i) => [name, { moves: moves[i] ?? [], isReassigning: moving.has(name) }]));
}
