import { inHashOrder, topicPartitionHash } from '../../../base/java/hash.ts';
import type { TopicPartition } from '../../../client/types.ts';

/** Compares by topic, then by partition number. */
export function comparePartitions(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}

/** Orders partitions like a Java hash map or hash set. */
export function inPartitionHashOrder<T extends TopicPartition>(partitions: readonly T[]): T[] {
  return inHashOrder(partitions, ({ topic, partition }) => topicPartitionHash(topic, partition));
}
