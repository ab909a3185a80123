import { getOrInsert } from '../../base/get-or-insert.ts';
import type { TopicPartition } from '../types.ts';

/** Groups items by topic, in the order in which topics first appear. */
export function byTopic<T extends { readonly topic: string }>(items: readonly T[]): Map<string, T[]> {
  const topics = new Map<string, T[]>();
  for (const item of items) {
    getOrInsert(topics, item.topic, () => []).push(item);
  }
  return topics;
}

/** Groups partition numbers by topic. */
export function partitionsByTopic(items: readonly TopicPartition[]): [string, number[]][] {
  return [...byTopic(items)].map(([topic, group]) => [topic, group.map((item) => item.partition)]);
}
