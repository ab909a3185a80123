/** Subscriptions and sets of partitions, for consumer groups and share groups. */

import type { Uuid } from '../../../common/base/uuid.ts';
import type { GroupMetadataView } from '../types.ts';
import { partitionsInHashOrder, topicIdsInHashOrder } from './hash-order.ts';

/** Partitions by topic id. */
export type PartitionsByTopicId = ReadonlyMap<Uuid, ReadonlySet<number>>;
/** Partitions by topic id, as sets or as the keys of maps. */
type KeyedPartitions = ReadonlyMap<Uuid, Pick<ReadonlySet<number>, 'size' | 'has' | 'keys'>>;

interface Subscription {
  /** The topic names, sorted and without duplicates. */
  readonly subscribedTopicNames: readonly string[];
}

export const NO_PARTITIONS: PartitionsByTopicId = new Map();

/** Sorts topic names and removes duplicates, for {@link Subscription.subscribedTopicNames}. */
export function sortedNames(names: readonly string[]): string[] {
  return [...new Set(names)].sort();
}

export function hasSameTopics(a: Subscription, b: Subscription): boolean {
  const names = b.subscribedTopicNames;
  return a.subscribedTopicNames.length === names.length && a.subscribedTopicNames.every((name, i) => name === names[i]);
}

/** True when both contain the same partitions; the epochs are not compared. */
export function hasSamePartitions(a: KeyedPartitions, b: KeyedPartitions): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [topicId, partitions] of a) {
    const others = b.get(topicId);
    if (others === undefined || others.size !== partitions.size) return false;
    for (const partition of partitions.keys()) if (!others.has(partition)) return false;
  }
  return true;
}

/** The ids of the topics that exist; the other topics are left out. */
export function existingTopicIds(topics: Iterable<string>, metadata: GroupMetadataView): Set<Uuid> {
  const ids = new Set<Uuid>();
  for (const topic of topics) {
    const id = metadata.topicId(topic);
    if (id !== undefined) ids.add(id);
  }
  return ids;
}

/** Converts partitions to the form of messages and records and keeps their order. */
export function listPartitions(
  partitions: ReadonlyMap<Uuid, { keys(): Iterable<number> }>,
): { topicId: Uuid; partitions: number[] }[] {
  return [...partitions].map(([topicId, indexes]) => ({ topicId, partitions: [...indexes.keys()] }));
}

/** Converts partitions like {@link listPartitions}, but in the order in which Kafka keeps partitions read from a record. */
export function toTopicPartitions(
  partitions: ReadonlyMap<Uuid, { keys(): Iterable<number> }>,
): { topicId: Uuid; partitions: number[] }[] {
  return topicIdsInHashOrder(partitions.keys()).map((topicId) => ({
    topicId,
    partitions: partitionsInHashOrder(partitions.get(topicId)?.keys() ?? []),
  }));
}

/** Lists partitions with the names of their topics. Deleted topics have no name and are left out. */
export function namedPartitions(partitions: KeyedPartitions, metadata: GroupMetadataView) {
  return toTopicPartitions(partitions).flatMap((topic) => {
    const topicName = metadata.topicName(topic.topicId);
    return topicName === undefined ? [] : [{ topicName, ...topic }];
  });
}

/** The reverse of {@link listPartitions}. */
export function partitionsOfList(
  list: readonly { topicId: Uuid; partitions: readonly number[] }[],
): PartitionsByTopicId {
  return new Map(list.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
}

export function copyPartitions(partitions: PartitionsByTopicId): Map<Uuid, Set<number>> {
  const copy = new Map<Uuid, Set<number>>();
  for (const [topicId, indexes] of partitions) copy.set(topicId, new Set(indexes));
  return copy;
}

export function filterTopics(
  partitions: PartitionsByTopicId,
  predicate: (topicId: Uuid) => boolean,
): PartitionsByTopicId {
  return new Map([...partitions].filter(([topicId]) => predicate(topicId)));
}
