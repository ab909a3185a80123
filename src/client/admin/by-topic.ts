import { groupBy } from '../../common/base/get-or-insert.ts';
import type { TopicPartition } from '../../common/base/topic-partition.ts';

/** Groups items by topic, in the order in which topics first appear. */
export function byTopic<T extends { readonly topic: string }>(items: readonly T[]): Map<string, T[]> {
  return groupBy(items, ({ topic }) => topic);
}

/** Groups partition numbers by topic. */
export function partitionsByTopic(items: readonly TopicPartition[]): [string, number[]][] {
  return [...byTopic(items)].map(([topic, group]) => [topic, group.map((item) => item.partition)]);
}
