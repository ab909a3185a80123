import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { Sampled } from '../../../common/base/metric-history.ts';
import type { OffsetCommitFields } from '../group-records.ts';
import type { CommitListener } from './recent-commits.ts';

/** A committed offset, with the log offset of its record. */
export interface StoredOffset extends OffsetCommitFields {
  readonly recordOffset: number;
  /** The broker's time of the commit. In OffsetCommit v1, the client may set any `commitTimestampMs`. */
  readonly recordTimestampMs: number;
}

/** The offset of one group for one partition. */
export interface OffsetSlot extends Sampled {
  /** The offset in the newest record, replicated or not. Write operations use this value. Null when there is none. */
  latest: StoredOffset | null;
  /** The newest replicated offset, for readers that do not wait for replication. */
  committed: StoredOffset | null;
  /** The last changes of `committed` as flattened (timestamp, offset) pairs. Maintained by {@link CommitListener}. */
  readonly recentChanges: number[];
  /** The highest value of `committed`. Loading rebuilds it from the records that compaction has retained. */
  peakOffset: number;
}

type ByPartition = Map<number, OffsetSlot>;
export type OffsetsByTopic = ReadonlyMap<string, ReadonlyMap<number, OffsetSlot>>;

interface PendingOffset {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: StoredOffset;
}

const pendingKey = (groupId: string, topic: string, partition: number): string =>
  JSON.stringify([groupId, topic, partition]);

/** The offsets of all groups in one partition of `__consumer_offsets`. Offsets of open transactions are stored separately. */
export class OffsetStore {
  readonly #groups = new Map<string, Map<string, ByPartition>>();
  /** The offsets in open transactions, by producer id. */
  readonly #pending = new Map<number, Map<string, PendingOffset>>();
  /** The producers with an open transaction for an offset, by {@link pendingKey}. */
  readonly #openTransactions = new Map<string, Set<number>>();
  /** The number of offsets in open transactions, by group id. */
  readonly #pendingCountByGroup = new Map<string, number>();
  readonly #listener: CommitListener;

  constructor(listener: CommitListener) {
    this.#listener = listener;
  }

  /** The offsets of a group as a flat list. */
  slotsOf(groupId: string): { readonly topic: string; readonly partition: number; readonly slot: OffsetSlot }[] {
    return [...(this.offsetsOf(groupId) ?? [])].flatMap(([topic, slots]) =>
      Array.from(slots, ([partition, slot]) => ({ topic, partition, slot })),
    );
  }

  /** All offsets of a group by topic and partition. Every slot contains an offset. */
  offsetsOf(groupId: string): OffsetsByTopic | undefined {
    return this.#groups.get(groupId);
  }

  groupIds(): Iterable<string> {
    return this.#groups.keys();
  }

  get(groupId: string, topic: string, partition: number): OffsetSlot | undefined {
    return this.#groups.get(groupId)?.get(topic)?.get(partition);
  }

  hasOffset(groupId: string, topic: string, partition: number): boolean {
    return (this.get(groupId, topic, partition)?.latest ?? null) !== null;
  }

  /** Sets an offset, or removes it when `offset` is null. Call `commit` when its record is committed. */
  put(groupId: string, topic: string, partition: number, offset: StoredOffset | null): void {
    const slot = this.#slot(groupId, topic, partition);
    slot.latest = offset;
    if (offset === null) this.#dropPending(groupId, topic, partition);
    this.#removeIfUnused(groupId, topic, partition, slot);
  }

  /** Makes the offset of an earlier `put` visible to readers that do not wait for replication. */
  commit(groupId: string, topic: string, partition: number, offset: StoredOffset | null): void {
    if (offset === null && this.get(groupId, topic, partition) === undefined) return;
    const slot = this.#slot(groupId, topic, partition);
    if (offset !== null && offset.offset !== slot.committed?.offset)
      this.#listener.beforeCommit(slot, offset.recordTimestampMs, offset.offset);
    slot.committed = offset;
    if (offset !== null && offset.offset > slot.peakOffset) slot.peakOffset = offset.offset;
    this.#removeIfUnused(groupId, topic, partition, slot);
  }

  /** Stores an offset that becomes valid when its transaction commits. */
  putPending(producerId: number, groupId: string, topic: string, partition: number, offset: StoredOffset): void {
    const key = pendingKey(groupId, topic, partition);
    const offsetsOfProducer = getOrInsert(this.#pending, producerId, () => new Map());
    offsetsOfProducer.set(key, { groupId, topic, partition, offset });
    let producers = this.#openTransactions.get(key);
    if (producers === undefined) {
      producers = new Set();
      this.#openTransactions.set(key, producers);
      this.#pendingCountByGroup.set(groupId, (this.#pendingCountByGroup.get(groupId) ?? 0) + 1);
    }
    producers.add(producerId);
  }

  /** Ends a producer's transaction. If there is also a commit outside the transaction, the later record wins. */
  endTransaction(producerId: number, isCommit: boolean): void {
    const offsetsOfProducer = this.#pending.get(producerId);
    if (offsetsOfProducer === undefined) return;
    this.#pending.delete(producerId);
    for (const [key, { groupId, topic, partition, offset }] of offsetsOfProducer) {
      this.#closeTransaction(key, groupId, producerId);
      if (!isCommit) continue;
      const current = this.get(groupId, topic, partition)?.latest ?? null;
      if (current !== null && current.recordOffset >= offset.recordOffset) continue;
      this.put(groupId, topic, partition, offset);
      this.commit(groupId, topic, partition, offset);
    }
  }

  hasPending(groupId: string, topic: string, partition: number): boolean {
    return this.#pendingCountByGroup.has(groupId) && this.#openTransactions.has(pendingKey(groupId, topic, partition));
  }

  hasPendingOfGroup(groupId: string): boolean {
    return this.#pendingCountByGroup.has(groupId);
  }

  /** The offsets in open transactions, of one group or of all groups. */
  *pendingOffsets(groupId?: string): Iterable<PendingOffset> {
    for (const offsetsOfProducer of this.#pending.values()) {
      for (const pending of offsetsOfProducer.values()) {
        if (groupId === undefined || pending.groupId === groupId) yield pending;
      }
    }
  }

  #slot(groupId: string, topic: string, partition: number): OffsetSlot {
    const topics = getOrInsert(this.#groups, groupId, () => new Map());
    const partitions = getOrInsert(topics, topic, () => new Map());
    return getOrInsert(partitions, partition, () => ({
      latest: null,
      committed: null,
      recentChanges: [],
      peakOffset: 0,
      sampledStep: 0,
    }));
  }

  #removeIfUnused(groupId: string, topic: string, partition: number, slot: OffsetSlot): void {
    if (slot.latest !== null || slot.committed !== null) return;
    const topics = this.#groups.get(groupId);
    const partitions = topics?.get(topic);
    partitions?.delete(partition);
    if (partitions?.size === 0) topics?.delete(topic);
    if (topics?.size === 0) this.#groups.delete(groupId);
  }

  // A tombstone also removes the partition's offsets in open transactions.
  #dropPending(groupId: string, topic: string, partition: number): void {
    if (!this.hasPending(groupId, topic, partition)) return;
    const key = pendingKey(groupId, topic, partition);
    for (const producerId of [...(this.#openTransactions.get(key) ?? [])]) {
      this.#pending.get(producerId)?.delete(key);
      this.#closeTransaction(key, groupId, producerId);
    }
  }

  #closeTransaction(key: string, groupId: string, producerId: number): void {
    const producers = this.#openTransactions.get(key);
    if (producers === undefined) return;
    producers.delete(producerId);
    if (producers.size > 0) return;
    this.#openTransactions.delete(key);
    const count = (this.#pendingCountByGroup.get(groupId) ?? 0) - 1;
    if (count > 0) this.#pendingCountByGroup.set(groupId, count);
    else this.#pendingCountByGroup.delete(groupId);
  }
}
