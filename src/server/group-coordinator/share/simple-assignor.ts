/**
 * The assignor `simple` (KIP-932). Every partition gets the same number of members: the smallest one that leaves no member
 * without a partition. Members keep their partitions as far as the balance allows.
 */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import { copyPartitions, type PartitionsByTopicId } from '../modern/partitions.ts';

export const SIMPLE_ASSIGNOR = 'simple';
const CLASS_NAME = 'org.apache.kafka.coordinator.group.assignor.SimpleAssignor';

/** Throws RangeError unless the value of group.share.assignors names this assignor. */
export function validateShareAssignors(configured: readonly string[]): void {
  const text = configured.join(',');
  if (text === SIMPLE_ASSIGNOR || text === CLASS_NAME) return;
  throw new RangeError(`group.share.assignors can only name simple, received ${JSON.stringify(text)}`);
}

export interface ShareMemberSpec {
  readonly memberId: string;
  readonly topicIds: ReadonlySet<Uuid>;
  /** The member's current target assignment. */
  readonly current: PartitionsByTopicId;
}

/** A member during the assignment. Most members do not change, so the partitions are copied at the first change. */
class MemberAssignmentBuilder {
  readonly subscriber: ShareMemberSpec;
  /** Its partition count in the pool being assigned, and in the previous pools. */
  count = 0;
  previousPoolsCount = 0;
  #copy: Map<Uuid, Set<number>> | undefined;

  constructor(subscriber: ShareMemberSpec, assignable: PartitionsByTopicId) {
    this.subscriber = subscriber;
    for (const topicId of subscriber.current.keys()) {
      if (!assignable.has(topicId) || !subscriber.topicIds.has(topicId)) this.#mutableTarget().delete(topicId);
    }
  }

  get target(): PartitionsByTopicId {
    return this.#copy ?? this.subscriber.current;
  }

  add(topicId: Uuid, partition: number): void {
    getOrInsert(this.#mutableTarget(), topicId, () => new Set()).add(partition);
  }

  remove(topicId: Uuid, partition: number): void {
    const target = this.#mutableTarget();
    target.get(topicId)?.delete(partition);
    if (target.get(topicId)?.size === 0) target.delete(topicId);
  }

  #mutableTarget(): Map<Uuid, Set<number>> {
    this.#copy ??= copyPartitions(this.subscriber.current);
    return this.#copy;
  }
}

/** The number of members that each partition of a topic still needs. */
interface TopicDemand {
  readonly topicId: Uuid;
  readonly byPartition: number[];
}

interface UnfilledPartition {
  readonly topicId: Uuid;
  readonly partition: number;
  membersNeeded: number;
}

/**
 * Returns the target assignments that changed, by member id. As in Kafka, topics are balanced together only if the
 * subscriptions are homogeneous.
 */
export function assignSimple(
  subscribers: readonly ShareMemberSpec[],
  partitions: PartitionsByTopicId,
): Map<string, PartitionsByTopicId> {
  const members = subscribers.map((subscriber) => new MemberAssignmentBuilder(subscriber, partitions));
  const subscribedTo = (topicId: Uuid) => members.filter(({ subscriber }) => subscriber.topicIds.has(topicId));
  if ([...partitions.keys()].every((topicId) => subscribedTo(topicId).length === members.length)) {
    assignPool(members, partitions);
  } else {
    for (const [topicId, indexes] of partitions) {
      const leastLoadedFirst = subscribedTo(topicId).sort((a, b) => a.previousPoolsCount - b.previousPoolsCount);
      assignPool(leastLoadedFirst, new Map([[topicId, indexes]]));
    }
  }
  const changed = members.filter(({ subscriber, target }) => target !== subscriber.current);
  return new Map(changed.map(({ subscriber, target }) => [subscriber.memberId, target]));
}

/**
 * Assigns a pool of partitions that are balanced together. Each member gets its quota, and some get one extra
 * partition.
 */
function assignPool(members: readonly MemberAssignmentBuilder[], pool: PartitionsByTopicId): void {
  const partitionCount = [...pool.values()].reduce((sum, { size }) => sum + size, 0);
  if (partitionCount === 0 || members.length === 0) return;
  const membersPerPartition = Math.ceil(members.length / partitionCount);
  const quota = Math.floor((membersPerPartition * partitionCount) / members.length);
  const topics = [...pool].map(([topicId, partitions]): TopicDemand => {
    const byPartition: number[] = new Array(partitions.size);
    for (const partition of partitions) byPartition[partition] = membersPerPartition;
    return { topicId, byPartition };
  });
  let extraCount = (membersPerPartition * partitionCount) % members.length;
  for (const member of members) {
    member.count = 0;
    for (const topic of topics) keepCurrent(member, topic, extraCount > 0 ? quota + 1 : quota);
    if (member.count > quota) extraCount--;
  }
  const slots: UnfilledPartition[] = [];
  for (const { topicId, byPartition } of topics) {
    byPartition.forEach((membersNeeded, partition) => {
      if (membersNeeded > 0) slots.push({ topicId, partition, membersNeeded });
    });
  }
  fill(members, slots, quota);
  fill(members, slots, quota + 1);
  for (const member of members) member.previousPoolsCount += member.count;
}

function keepCurrent(member: MemberAssignmentBuilder, { topicId, byPartition }: TopicDemand, limit: number): void {
  const current = member.subscriber.current.get(topicId);
  if (current === undefined) return;
  for (const partition of current) {
    const membersNeeded = byPartition[partition] ?? 0;
    if (membersNeeded === 0 || member.count === limit) member.remove(topicId, partition);
    else {
      byPartition[partition] = membersNeeded - 1;
      member.count++;
    }
  }
}

// Round-robin over both members and slots. This spreads each topic over the members, and the members over the
// partitions.
function fill(members: readonly MemberAssignmentBuilder[], slots: readonly UnfilledPartition[], limit: number): void {
  const unfilledMembers = members.filter(({ count }) => count < limit);
  const unfilledSlots = slots
    .filter(({ membersNeeded }) => membersNeeded > 0)
    .sort((a, b) => b.membersNeeded - a.membersNeeded);
  for (const slot of unfilledSlots) {
    const index = unfilledMembers.findIndex(({ target }) => target.get(slot.topicId)?.has(slot.partition) !== true);
    const member = unfilledMembers[index];
    if (member === undefined) continue;
    member.add(slot.topicId, slot.partition);
    unfilledMembers.splice(index, 1);
    if (++member.count < limit) unfilledMembers.push(member);
    if (--slot.membersNeeded > 0) unfilledSlots.push(slot);
  }
}
