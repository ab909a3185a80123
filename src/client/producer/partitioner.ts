import type { Random } from '../../common/base/random.ts';
import type { ProducerConfig } from './config.ts';

/**
 * Kafka's murmur2 hash of `bytes` from `start` to `end`, as a signed 32-bit number. It decides the partition of a key,
 * so it must be the same in all clients.
 */
export function murmur2(bytes: Uint8Array, start = 0, end = bytes.length): number {
  const length = end - start;
  let hash = 0x9747b28c ^ length;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    let k =
      (bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24);
    k = Math.imul(k, M);
    k ^= k >>> 24;
    hash = Math.imul(hash, M) ^ Math.imul(k, M);
  }
  const remaining = end - at;
  if (remaining === 3) hash ^= (bytes[at + 2] as number) << 16;
  if (remaining >= 2) hash ^= (bytes[at + 1] as number) << 8;
  if (remaining >= 1) hash = Math.imul(hash ^ (bytes[at] as number), M);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, M);
  return hash ^ (hash >>> 15);
}

const M = 0x5bd1e995;

/** The partition of a key in a topic with `partitionCount` partitions. */
export function partitionOfKey(bytes: Uint8Array, start: number, end: number, partitionCount: number): number {
  return (murmur2(bytes, start, end) & 0x7fffffff) % partitionCount;
}

/** Chooses partitions of one topic for records without a key. Skips partitions without a leader while others have one. */
export class KeylessPartitioner {
  readonly #batchSizeBytes: number;
  readonly #random: Random;
  readonly #hasLeader: (partition: number) => boolean;
  #sticky = -1;
  #stickyBytes = 0;
  #next: number | undefined;

  constructor(config: ProducerConfig, random: Random, hasLeader: (partition: number) => boolean) {
    this.#batchSizeBytes = config.batchSize;
    // Kafka's RoundRobinPartitioner always starts at the first partition.
    if (config.isRoundRobin) this.#next = 0;
    this.#random = random;
    this.#hasLeader = hasLeader;
  }

  /** Stays with one partition until it got `batch.size` bytes, then chooses another one (KIP-480). */
  sticky(partitionCount: number, sizeBytes: number): number {
    if (this.#sticky < 0 || this.#stickyBytes >= this.#batchSizeBytes) {
      this.#sticky = this.#nextAvailablePartition(this.#random.int(partitionCount), partitionCount, this.#sticky);
      this.#stickyBytes = 0;
    }
    this.#stickyBytes += sizeBytes;
    return this.#sticky;
  }

  /** Chooses one partition after another. The first is random, so that short runs do not all fill the same one. */
  roundRobin(partitionCount: number): number {
    this.#next ??= this.#random.int(partitionCount);
    const partition = this.#nextAvailablePartition(this.#next % partitionCount, partitionCount, -1);
    this.#next = partition + 1;
    return partition;
  }

  #nextAvailablePartition(start: number, partitionCount: number, except: number): number {
    let fallback = start;
    for (let i = 0; i < partitionCount; i++) {
      const partition = (start + i) % partitionCount;
      if (!this.#hasLeader(partition)) continue;
      if (partition !== except) return partition;
      fallback = partition;
    }
    return fallback;
  }
}
