/**
 * The partitions of a fetch and its session. A partition is idle while the client is caught up on it: fetches skip it
 * until the replica changes or the client changes its request.
 *
 * Every change of the offsets, the ISR or the leader must call `Partition.onOffsetsChanged`. While a follower's
 * partition is idle, each request of its session counts as a fetch of that partition.
 */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { type Uuid, ZERO_UUID } from '../../../common/base/uuid.ts';
import type { FetchRequest } from '../../../common/protocol/messages/01-fetch.ts';
import type { IdleFetch, IdleFetchSet } from '../partitions/idle-fetches.ts';

/** A partition in a fetch session: the request for it, and the offsets in its last response. */
export class CachedPartition implements IdleFetch {
  /** The topic's name; undefined while the topic id is unknown. */
  topicName: string | undefined;
  readonly topicId: Uuid;
  readonly partition: number;
  fetchOffset = 0;
  maxBytes = 0;
  /** The leader epoch in the request; -1 = none. */
  currentLeaderEpoch = -1;
  lastFetchedEpoch = -1;
  followerLogStartOffset = -1;
  sentHighWatermark = -1;
  sentLogStartOffset = -1;
  /** True when the partition does not exist or the client may not read it. */
  isRejected = false;
  /** Partitions with a lower rank are served first. */
  rank = 0;
  readonly #owner: CachedPartitions;
  #idleSet: IdleFetchSet | undefined;

  constructor(owner: CachedPartitions, topicName: string | undefined, topicId: Uuid, partition: number) {
    this.#owner = owner;
    this.topicName = topicName;
    this.topicId = topicId;
    this.partition = partition;
  }

  get lastFetchMs(): number {
    return this.#owner.lastFetchMs;
  }

  update(request: FetchRequest['topics'][number]['partitions'][number]): void {
    this.wake();
    this.fetchOffset = request.fetchOffset;
    this.maxBytes = request.partitionMaxBytes;
    this.currentLeaderEpoch = request.currentLeaderEpoch;
    this.lastFetchedEpoch = request.lastFetchedEpoch;
    this.followerLogStartOffset = request.logStartOffset;
  }

  joinIdleSet(idleSet: IdleFetchSet): void {
    this.#idleSet = idleSet;
    idleSet.add(this);
  }

  wake(): void {
    const idleSet = this.#idleSet;
    if (idleSet === undefined) return;
    this.#idleSet = undefined;
    idleSet.remove(this);
    this.#owner.markActive(this);
  }
}

// A session uses either topic names or topic ids, so the two types of key never mix.
function topicKeyOf(topicName: string | undefined, topicId: Uuid): string {
  return topicId === ZERO_UUID ? (topicName ?? '') : topicId;
}

export function byRank(a: CachedPartition, b: CachedPartition): number {
  return a.rank - b.rank;
}

/** The partitions of a session, or of a fetch without one. Iteration gives those that were not rejected. */
export class CachedPartitions {
  /** The wall-clock time of the last request. */
  lastFetchMs = 0;
  /** Notifies the delayed fetch when an idle partition wakes. */
  onWake: ((partition: CachedPartition) => void) | undefined;
  readonly #byTopic = new Map<string, Map<number, CachedPartition>>();
  readonly #active = new Set<CachedPartition>();
  #size = 0;
  #nextRank = 0;

  get size(): number {
    return this.#size;
  }

  *all(): Generator<CachedPartition> {
    for (const topicPartitions of this.#byTopic.values()) yield* topicPartitions.values();
  }

  *[Symbol.iterator](): Generator<CachedPartition> {
    for (const partition of this.all()) if (!partition.isRejected) yield partition;
  }

  /** The partitions that are not idle, in the order in which they are served. */
  active(): CachedPartition[] {
    const active = [...this.#active];
    return active.length > 1 ? active.sort(byRank) : active;
  }

  /** Finds a partition, or adds it at the end. */
  getOrAdd(topicName: string | undefined, topicId: Uuid, index: number): CachedPartition {
    const topicPartitions = getOrInsert(this.#byTopic, topicKeyOf(topicName, topicId), () => new Map());
    const known = topicPartitions.get(index);
    if (known !== undefined) return known;
    const partition = new CachedPartition(this, topicName, topicId, index);
    topicPartitions.set(index, partition);
    this.#active.add(partition);
    this.#size++;
    this.moveToEnd(partition);
    return partition;
  }

  remove(topicKey: string, index: number): void {
    const topicPartitions = this.#byTopic.get(topicKey);
    const partition = topicPartitions?.get(index);
    if (topicPartitions === undefined || partition === undefined) return;
    partition.wake();
    topicPartitions.delete(index);
    if (topicPartitions.size === 0) this.#byTopic.delete(topicKey);
    this.#active.delete(partition);
    this.#size--;
  }

  moveToEnd(partition: CachedPartition): void {
    partition.rank = this.#nextRank++;
  }

  markIdle(partition: CachedPartition, idleSet: IdleFetchSet): void {
    if (this.#active.delete(partition)) partition.joinIdleSet(idleSet);
  }

  /** Called by a partition when it wakes. */
  markActive(partition: CachedPartition): void {
    this.#active.add(partition);
    this.onWake?.(partition);
  }

  wakeAll(): void {
    for (const partition of this.all()) partition.wake();
  }
}
