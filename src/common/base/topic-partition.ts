export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** `topic-partition`, as Kafka prints it. It is also the key of a partition in maps, and the name of its directory. */
export function partitionName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/** {@link partitionName} of an object. */
export function nameOfPartition({ topic, partition }: TopicPartition): string {
  return partitionName(topic, partition);
}

/** Compares by topic, then by partition number. */
export function comparePartitions(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}
