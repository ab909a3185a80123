import { describeConsumerGroups } from '../../../../client/admin/groups/describe-groups.ts';
import { listConsumerGroupOffsets } from '../../../../client/admin/groups/group-offsets.ts';
import { FetchedRecord } from '../../../../client/consumer/fetched-record.ts';
import type { GroupConsumer } from '../../../../client/consumer/group/group-consumer.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../../../client/index.ts';
import { allSucceeded } from '../../../../client/results.ts';
import type { RangeLookup } from '../partitions/range-lookup.ts';
import { StallLimit } from '../partitions/stall-limit.ts';
import type { TopicWatch } from '../partitions/topic-watch.ts';
import type { Source, VisitReadRecord } from '../sources.ts';

/** An unbounded source for the partitions that a group assigns to this member. */
export function followGroup(consumer: GroupConsumer): Source {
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
export class GroupRangeSource implements Source {
  readonly #consumer: GroupConsumer;
  readonly #lookup: RangeLookup;
  readonly #watch: TopicWatch;
  readonly #stallLimit: StallLimit;
  readonly #record = new FetchedRecord();
  /** The finished partitions, and those assigned to other members at the last check. */
  readonly #finished = new Set<string>();
  #heldByOthers = new Set<string>();
  #isAtEnd = false;
  #needsCheck = false;

  constructor(consumer: GroupConsumer, lookup: RangeLookup, watch: TopicWatch) {
    this.#consumer = consumer;
    this.#lookup = lookup;
    this.#watch = watch;
    // The stall timeout does not apply to a rebalance, which the coordinator already bounds.
    this.#stallLimit = new StallLimit(consumer.client, () =>
      consumer.hasCoordinator && this.#isAssignmentFinished()
        ? Number.NaN
        : consumer.owned.reduce((sum, owned) => sum + this.#positionOf(owned), 0),
    );
  }

  /** The names of the partitions that keep this member from ending. */
  get unfinished(): string[] {
    const { ranges, pending } = this.#lookup;
    return [...ranges, ...pending].flatMap(([name, { topic }]) =>
      this.#finished.has(name) || this.#heldByOthers.has(name) || !this.#watch.shapes.has(topic) ? [] : name,
    );
  }

  isAtEnd(): boolean {
    return this.#isAtEnd;
  }

  async poll(timeoutMs: number, visit: VisitReadRecord): Promise<void> {
    const consumer = this.#consumer;
    this.#lookup.take();
    // The check runs in a separate poll, so that it delays no record.
    if (this.#needsCheck) await this.#checkOthers();
    else await this.#stallLimit.during(this.#pollRecords(timeoutMs, visit));
    const isIdle = consumer.isAssigned && this.#isAssignmentFinished();
    this.#isAtEnd = isIdle && this.unfinished.length === 0;
    this.#needsCheck = isIdle && !this.#needsCheck;
    if (!isIdle) this.#heldByOthers.clear();
  }

  #pollRecords(timeoutMs: number, visit: VisitReadRecord): Promise<number> {
    const record = this.#record;
    let end: number | undefined;
    return this.#consumer.poll(timeoutMs, (cursor, topic, partition) => {
      if (end === undefined || partition !== record.partition || topic !== record.topic)
        end = this.#endOf(partitionName(topic, partition));
      record.at(cursor, topic, partition);
      if (cursor.offset < end) return visit(record);
      this.#consumer.stopAt(record);
      return true;
    });
  }

  /** A partition that was added after the start has no records in range. */
  #endOf(name: string): number {
    return this.#lookup.pending.has(name) ? Number.POSITIVE_INFINITY : (this.#lookup.ranges.get(name)?.to ?? 0);
  }

  #positionOf({ topic, partition }: TopicPartition): number {
    return this.#consumer.position(topic, partition) ?? -1;
  }

  #isAssignmentFinished(): boolean {
    const open = this.#consumer.owned.filter((owned) => {
      const name = partitionName(owned.topic, owned.partition);
      if (this.#positionOf(owned) >= this.#endOf(name)) this.#finished.add(name);
      else this.#finished.delete(name);
      return !this.#finished.has(name);
    });
    return open.length === 0;
  }

  async #checkOthers(): Promise<void> {
    const { groupId, memberId, client } = this.#consumer;
    const [descriptions, offsets] = await Promise.all([
      describeConsumerGroups(client.apart, [groupId]).then(allSucceeded),
      listConsumerGroupOffsets(client.apart, new Map([[groupId, undefined]])).then(allSucceeded),
    ]);
    for (const [name, { committed }] of offsets.get(groupId) ?? [])
      if (committed !== null && committed.offset >= this.#endOf(name)) this.#finished.add(name);
    const { state, members = [] } = descriptions.get(groupId) ?? {};
    const others = state === 'Stable' ? members.filter((member) => member.memberId !== memberId) : [];
    const held = others.flatMap(({ assignment }) => assignment);
    this.#heldByOthers = new Set(held.map(nameOfPartition));
  }
}
