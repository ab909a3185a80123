import type { PartitionFacts } from '../inspect/topics.ts';

/**
 * The replicas of each partition of a topic for a new replication factor. Leaders stay, and as few copies move as possible. A new
 * copy goes to the broker that has the fewest. A copy that is out of sync goes first, and then one of the broker that has the most.
 */
export function replicasFor(
  partitions: readonly PartitionFacts[],
  factor: number,
  brokerIds: readonly number[],
): number[][] {
  const counts = new Map<number, number>();
  const countOf = (id: number): number => counts.get(id) ?? 0;
  const add = (ids: readonly number[], step: number): void => {
    for (const id of ids) counts.set(id, countOf(id) + step);
  };
  for (const { replicas } of partitions) add(replicas, 1);
  return partitions.map(({ leader, replicas, isr }) => {
    const worth = (id: number): number => Number(id === leader) + Number(isr.includes(id));
    const dropped = replicas.toSorted((a, b) => worth(b) - worth(a) || countOf(a) - countOf(b)).slice(factor);
    const free = brokerIds.filter((id) => !replicas.includes(id)).sort((a, b) => countOf(a) - countOf(b));
    const added = free.slice(0, Math.max(0, factor - replicas.length));
    add(dropped, -1);
    add(added, 1);
    return [...replicas.filter((id) => !dropped.includes(id)), ...added];
  });
}
