/** The iteration orders of Java's hash maps and hash sets. Kafka's assignments and records depend on them. */
import { inHashOrder } from '../../../common/base/java/hash.ts';
import { type Uuid, uuidToBytes } from '../../../common/base/uuid.ts';

const DEFAULT_CAPACITY = 16;
const LOAD_FACTOR = 0.75;

/** Computes Uuid.hashCode of Kafka's clients: the XOR of the four 32-bit words. */
function uuidHash(id: Uuid): number {
  const bytes = uuidToBytes(id);
  return bytes.readInt32BE(0) ^ bytes.readInt32BE(4) ^ bytes.readInt32BE(8) ^ bytes.readInt32BE(12);
}

/** Sorts topic ids in the iteration order of a `HashMap` or `HashSet` with the given initial capacity. */
export function topicIdsInHashOrder(ids: Iterable<Uuid>, initialCapacity = DEFAULT_CAPACITY): Uuid[] {
  return inHashOrder([...ids], uuidHash, initialCapacity);
}

/** Sorts partitions in the iteration order of a `HashMap` or `HashSet`; `partitions` must be in insertion order. */
export function partitionsInHashOrder(partitions: Iterable<number>, initialCapacity = DEFAULT_CAPACITY): number[] {
  return inHashOrder([...partitions], (partition) => partition, initialCapacity);
}

/** The capacity of a `HashMap` copied from a map with `size` entries (Java 19 and newer). Removals do not change it. */
export function hashMapCopyCapacity(size: number): number {
  return size === 0 ? DEFAULT_CAPACITY : 1 << (32 - Math.clz32(Math.ceil(size / LOAD_FACTOR) - 1));
}

/** Compares topic ids like Uuid.compareTo of Kafka's clients: as signed numbers, the upper half first. */
export function compareTopicIds(a: Uuid, b: Uuid): number {
  const [left, right] = [uuidToBytes(a), uuidToBytes(b)];
  for (const at of [0, 8]) {
    const [x, y] = [left.readBigInt64BE(at), right.readBigInt64BE(at)];
    if (x !== y) return x < y ? -1 : 1;
  }
  return 0;
}
