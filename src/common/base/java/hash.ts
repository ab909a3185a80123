/** Java's String.hashCode: a signed 32-bit number. Kafka uses it to find the partition of a group or transactional id. */
export function javaStringHash(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0;
  return hash;
}

/** Kafka's Utils.abs: the absolute value in 32 bits, 0 for the smallest int. */
export function kafkaAbs(value: number): number {
  return value === -0x8000_0000 ? 0 : Math.abs(value);
}

/** The partition that holds the state of `key` in an internal topic with `partitionCount` partitions. */
export function coordinatorPartition(key: string, partitionCount: number): number {
  return kafkaAbs(javaStringHash(key)) % partitionCount;
}

/**
 * Sorts items as a `java.util.HashMap` returns them after they were added one by one: by bucket, then by insertion.
 * Several responses and outputs of Kafka have this order.
 * @param hashOf the hashCode of an item's key
 * @param initialCapacity the initial capacity of the map
 */
export function inHashOrder<T>(items: readonly T[], hashOf: (item: T) => number, initialCapacity = 16): T[] {
  if (items.length < 2) return [...items];
  let capacity = 1;
  while (capacity < initialCapacity) capacity *= 2;
  while (items.length > capacity * 0.75) capacity *= 2;
  return inBucketOrder(items, hashOf, capacity);
}

/** Sorts items by their bucket in a `java.util.HashMap` with this capacity. Items of one bucket keep their order. */
export function inBucketOrder<T>(items: readonly T[], hashOf: (item: T) => number, capacity: number): T[] {
  // A counting sort: assignors call this for every member of a group.
  const buckets = items.map((item) => {
    const hash = hashOf(item);
    return (hash ^ (hash >>> 16)) & (capacity - 1);
  });
  const positions = new Array<number>(capacity + 1).fill(0);
  for (const bucket of buckets) positions[bucket + 1] = (positions[bucket + 1] ?? 0) + 1;
  for (let i = 1; i < capacity; i++) positions[i] = (positions[i] ?? 0) + (positions[i - 1] ?? 0);
  const sorted = [...items];
  items.forEach((item, i) => {
    const bucket = buckets[i] ?? 0;
    const position = positions[bucket] ?? 0;
    sorted[position] = item;
    positions[bucket] = position + 1;
  });
  return sorted;
}

/** Calls {@link inHashOrder} for items with string keys. Pass `hashOf` when Kafka's key is not a String. */
export function inHashMapOrder<T>(
  items: readonly T[],
  keyOf: (item: T) => string,
  hashOf = javaStringHash,
  initialCapacity?: number,
): T[] {
  return inHashOrder(items, (item) => hashOf(keyOf(item)), initialCapacity);
}

/** The hashCode of Kafka's TopicPartition. */
export function topicPartitionHash(topic: string, partition: number): number {
  return (Math.imul(31, 31 + partition) + javaStringHash(topic)) | 0;
}
