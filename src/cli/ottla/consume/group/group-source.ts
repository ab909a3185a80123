import { describeConsumerGroups } from '../../../../client/admin/groups/describe-groups.ts';
import { listConsumerGroupOffsets } from '../../../../client/admin/groups/group-offsets.ts';
import { FetchedRecord } from '../../../../client/consumer/fetched-record.ts';
import type { GroupConsumer } from '../../../../client/consumer/group/group-consumer.ts';
import { unwrapResults } from '../../../../client/results.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../../../common/base/topic-partition.ts';
import type { DisplayRecordSource, DisplayRecordVisitor } from '../../../records/record-source.ts';
import type { RangeLookup } from '../partitions/range-lookup.ts';
import { StallTimeout } from '../partitions/stall-timeout.ts';
import type { TopicWatcher } from '../partitions/topic-watcher.ts';

/** An unbounded source for the partitions that a group assigns to this member. */
export function followGroup(consumer: GroupConsumer): DisplayRecordSource {
  const record = new FetchedRecord();
  return {
    isAtEnd: () => false,
    async poll(timeoutMs, visit) {
      await consumer.poll(timeoutMs, (cursor, topic, partition) => visit(record.at(cursor, topic, partition)));
    },
  };
}

/**
 * Consumes in a group up to the end offsets at startup. It ends when every partition is finished, or is assigned to
 * another member of a stable group. This member's assignment alone is not enough: it is empty during a rebalance, and
 * stale when a member has just left.
 */
export class GroupRangeSource implements DisplayRecordSource {
  readonly #consumer: GroupConsumer;
  readonly #lookup: RangeLookup;
  readonly #watcher: TopicWatcher;
  readonly #stallTimeout: StallTimeout;
  readonly #record = new FetchedRecord();
  /** The finished partitions, and those assigned to other members at the last check. */
  readonly #finished = new Set<string>();
  #assignedToOthers = new Set<string>();
  #isAtEnd = false;
  #needsGroupCheck = false;

  constructor(consumer: GroupConsumer, lookup: RangeLookup, watcher: TopicWatcher) {
    this.#consumer = consumer;
    this.#lookup = lookup;
    this.#watcher = watcher;
    // The stall timeout does not apply to a rebalance, which the coordinator already bounds.
    this.#stallTimeout = new StallTimeout(consumer.client, () =>
      consumer.hasCoordinator && this.#isAssignmentFinished()
        ? Number.NaN
        : consumer.owned.reduce((sum, owned) => sum + this.#positionOf(owned), 0),
    );
  }

  /** The partitions that must still reach their end offset before this member can exit. */
  get unfinished(): string[] {
    const { ranges, pending } = this.#lookup;
    return [...ranges, ...pending].flatMap(([name, { topic }]) =>
      this.#finished.has(name) || this.#assignedToOthers.has(name) || !this.#watcher.currentTopics.has(topic)
        ? []
        : name,
    );
  }

  isAtEnd(): boolean {
    return this.#isAtEnd;
  }

  async poll(timeoutMs: number, visit: DisplayRecordVisitor): Promise<void> {
    const consumer = this.#consumer;
    this.#lookup.drainNewRanges();
    // The check runs in a separate poll, so that it delays no record.
    if (this.#needsGroupCheck) await this.#checkOtherMembers();
    else await this.#stallTimeout.awaitPoll(this.#pollRecords(timeoutMs, visit));
    const isIdle = consumer.isAssigned && this.#isAssignmentFinished();
    this.#isAtEnd = isIdle && this.unfinished.length === 0;
    this.#needsGroupCheck = isIdle && !this.#needsGroupCheck;
    if (!isIdle) this.#assignedToOthers.clear();
  }

  #pollRecords(timeoutMs: number, visit: DisplayRecordVisitor): Promise<number> {
    const record = this.#record;
    let end: number | undefined;
    return this.#consumer.poll(timeoutMs, (cursor, topic, partition) => {
      if (end === undefined || partition !== record.partition || topic !== record.topic)
        end = this.#endOffsetOf(partitionName(topic, partition));
      record.at(cursor, topic, partition);
      if (cursor.offset < end) return visit(record);
      this.#consumer.stopAt(record);
      return true;
    });
  }

  /** A partition that was added after the start has no records in range. */
  #endOffsetOf(name: string): number {
    return this.#lookup.pending.has(name) ? Number.POSITIVE_INFINITY : (this.#lookup.ranges.get(name)?.to ?? 0);
  }

  #positionOf({ topic, partition }: TopicPartition): number {
    return this.#consumer.position(topic, partition) ?? -1;
  }

  #isAssignmentFinished(): boolean {
    const remaining = this.#consumer.owned.filter((owned) => {
      const name = nameOfPartition(owned);
      if (this.#positionOf(owned) >= this.#endOffsetOf(name)) this.#finished.add(name);
      else this.#finished.delete(name);
      return !this.#finished.has(name);
    });
    return remaining.length === 0;
  }

  async #checkOtherMembers(): Promise<void> {
    const { groupId, memberId, client } = this.#consumer;
    const [descriptions, offsets] = await Promise.all([
      describeConsumerGroups(client.auxiliary, [groupId]).then(unwrapResults),
      listConsumerGroupOffsets(client.auxiliary, new Map([[groupId, undefined]])).then(unwrapResults),
    ]);
    for (const [name, { committed }] of offsets.get(groupId) ?? [])
      if (committed !== null && committed.offset >= this.#endOffsetOf(name)) this.#finished.add(name);
    const { state, members = [] } = descriptions.get(groupId) ?? {};
    const others = state === 'Stable' ? members.filter((member) => member.memberId !== memberId) : [];
    const assigned = others.flatMap(({ assignment }) => assignment);
    this.#assignedToOthers = new Set(assigned.map(nameOfPartition));
  }
}
