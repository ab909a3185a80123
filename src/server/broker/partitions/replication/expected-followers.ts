import type { Clock } from '../../../../common/base/clock.ts';
import { getOrInsert } from '../../../../common/base/get-or-insert.ts';
import type { Partition } from '../partition.ts';
import type { Purgatory } from '../purgatory.ts';

/**
 * How long to wait for another broker to apply a metadata change that this one applied `ageMs` ago. That usually takes
 * milliseconds. The delay grows with the age, so a broker that stays behind causes few requests.
 */
export function metadataBackoffMs(ageMs: number, maxMs: number): number {
  return Math.min(maxMs, 1 + Math.floor(ageMs / 2));
}

interface Expectation {
  readonly partitions: Set<Partition>;
  /** The monotonic time of the latest change of these partitions. */
  changedMs: number;
}

/**
 * Tracks the followers that have not yet fetched a partition in its current leader epoch. A follower can add the partition
 * only to its next fetch, and acks=all waits for that. So the leader completes the follower's delayed fetch, and keeps the
 * next ones short, because the follower may not have the metadata yet. This object is a purgatory key of those fetches.
 */
export class ExpectedFollowers {
  readonly #clock: Clock;
  readonly #purgatory: Purgatory;
  readonly #byBroker = new Map<number, Expectation>();

  constructor(clock: Clock, purgatory: Purgatory) {
    this.#clock = clock;
    this.#purgatory = purgatory;
  }

  /** Must be called when the role or the metadata of a partition has changed. */
  update(partition: Partition): void {
    for (const { partitions } of this.#byBroker.values()) partitions.delete(partition);
    for (const { brokerId, hasFetchedInEpoch } of partition.leadership?.followers.values() ?? []) {
      if (hasFetchedInEpoch) continue;
      const expected = getOrInsert(this.#byBroker, brokerId, () => ({
        partitions: new Set<Partition>(),
        changedMs: 0,
      }));
      expected.partitions.add(partition);
      expected.changedMs = this.#clock.monotonicMs();
      this.#purgatory.checkAndComplete(this);
    }
  }

  /** The time for which a follower's fetch may be delayed. */
  maxWaitMs(brokerId: number, requestedMs: number): number {
    const expected = this.#byBroker.get(brokerId);
    if (expected === undefined) return requestedMs;
    for (const partition of expected.partitions) {
      if (partition.leadership?.followers.get(brokerId)?.hasFetchedInEpoch === false)
        return metadataBackoffMs(this.#clock.monotonicMs() - expected.changedMs, requestedMs);
      expected.partitions.delete(partition);
    }
    this.#byBroker.delete(brokerId);
    return requestedMs;
  }
}
