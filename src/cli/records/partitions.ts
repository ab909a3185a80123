import { partitionsByTopic } from '../../client/admin/by-topic.ts';
import { inHashOrder, topicPartitionHash } from '../../common/base/java/hash.ts';
import { plural } from '../../common/base/text/counts.ts';
import type { TopicPartition } from '../../common/base/topic-partition.ts';

/** Orders partitions like a Java hash map or hash set. */
export function inPartitionHashOrder<T extends TopicPartition>(partitions: readonly T[]): T[] {
  return inHashOrder(partitions, ({ topic, partition }) => topicPartitionHash(topic, partition));
}

/** Formats partitions as `partitions 0, 1 of orders`. */
export function partitionsText(owned: readonly TopicPartition[]): string {
  const texts = partitionsByTopic(owned).map(([topic, partitions]) => {
    const sorted = partitions.sort((a, b) => a - b);
    return `${plural(sorted.length, 'partition')} ${sorted.join(', ')} of ${topic}`;
  });
  return texts.join(', ');
}
