import { getOrInsert } from '../../common/base/get-or-insert.ts';
import type { TopicPartition } from '../types.ts';

/** Groups items by a key, in the order in which keys first appear. Node 20 has no `Map.groupBy`. */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) getOrInsert(groups, keyOf(item), () => []).push(item);
  return groups;
}

/** Groups items by topic, in the order in which topics first appear. */
export function byTopic<T extends { readonly topic: string }>(items: readonly T[]): Map<string, T[]> {
  return groupBy(items, ({ topic }) => topic);
}

/** Groups partition numbers by topic. */
export function partitionsByTopic(items: readonly TopicPartition[]): [string, number[]][] {
  return [...byTopic(items)].map(([topic, group]) => [topic, group.map((item) => item.partition)]);
}
