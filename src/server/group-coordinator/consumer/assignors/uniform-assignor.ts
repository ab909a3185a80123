import type { Uuid } from '../../../../common/base/uuid.ts';
import { hashMapCopyCapacity, partitionsInHashOrder, topicIdsInHashOrder } from '../../modern/hash-order.ts';
import type { PartitionsByTopicId } from '../../modern/partitions.ts';
import type { GroupAssignment, GroupSpec, MemberSpec } from './assignor.ts';
import { assignHeterogeneous } from './uniform-heterogeneous.ts';

/** The default capacity of a Java `HashSet`. */
const SET_CAPACITY = 16;

interface UnassignedPartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

interface MemberQuota {
  readonly member: MemberSpec;
  readonly partitions: Map<Uuid, Set<number>>;
  /** The number of partitions that the member can still get. */
  readonly remainingQuota: number;
}

/**
 * Kafka's uniform assignor. Members get equal numbers of partitions, as far as their subscriptions allow it, and keep as many
 * of their current partitions as possible.
 */
export function assignUniform(group: GroupSpec): GroupAssignment {
  if (group.isHomogeneous) return assignHomogeneous(group);
  const assignment = assignHeterogeneous(group);
  if (assignment.size === 0) return assignment;
  return new Map(
    group.members.map((member) => [member.memberId, inKafkaOrder(member, assignment.get(member.memberId))]),
  );
}

// Sorts the partitions in the order of Kafka's maps, which start as copies of the member's current assignment.
function inKafkaOrder({ current }: MemberSpec, partitions: PartitionsByTopicId = new Map()): PartitionsByTopicId {
  return new Map(
    topicIdsInHashOrder(partitions.keys(), current.size).map((topicId) => {
      const capacity = Math.max(hashMapCopyCapacity(current.get(topicId)?.size ?? 0), SET_CAPACITY);
      return [topicId, new Set(partitionsInHashOrder(partitions.get(topicId) ?? [], capacity))];
    }),
  );
}

// Partitions above a member's quota are revoked. Then members below their quota get the unassigned partitions.
function assignHomogeneous(group: GroupSpec): GroupAssignment {
  const { members } = group;
  const topicIds = members[0]?.subscribedTopicIds ?? new Set<Uuid>();
  if (topicIds.size === 0) return new Map();
  const { unassigned, count } = countPartitions(group, topicIdsInHashOrder(topicIds));
  const quota = Math.floor(count / members.length);
  let extraPartitionCount = count % members.length;
  const assignment = new Map<string, PartitionsByTopicId>();
  const quotas: MemberQuota[] = [];
  members.forEach((member, i) => {
    let hasExtra = extraPartitionCount > 0;
    const limit = hasExtra ? quota + 1 : quota;
    const { size, hasOtherTopics } = countSubscribedPartitions(member.current, topicIds);
    let remainingQuota = Math.max(0, limit - size);
    // This member does not need its extra partition, because enough other members can take the extra ones.
    if (remainingQuota > 0 && hasExtra && members.length - i > extraPartitionCount) {
      remainingQuota--;
      hasExtra = false;
    }
    if (hasExtra) extraPartitionCount--;
    assignment.set(member.memberId, member.current);
    if (remainingQuota === 0 && size <= limit && !hasOtherTopics) return;
    quotas.push({ member, partitions: keepCurrent(member, topicIds, limit, unassigned), remainingQuota });
  });
  assignRemainingPartitions(quotas, unassigned);
  for (const { member, partitions } of quotas) assignment.set(member.memberId, inKafkaOrder(member, partitions));
  return assignment;
}

/** Counts a member's partitions in the subscribed topics. */
function countSubscribedPartitions(
  current: PartitionsByTopicId,
  topicIds: ReadonlySet<Uuid>,
): { size: number; hasOtherTopics: boolean } {
  let size = 0;
  let hasOtherTopics = false;
  for (const [topicId, partitions] of current) {
    if (topicIds.has(topicId)) size += partitions.size;
    else hasOtherTopics = true;
  }
  return { size, hasOtherTopics };
}

function countPartitions(
  group: GroupSpec,
  topicIds: readonly Uuid[],
): { unassigned: UnassignedPartition[]; count: number } {
  const unassigned: UnassignedPartition[] = [];
  let count = 0;
  for (const topicId of topicIds) {
    const partitionCount = group.partitionCount(topicId);
    count += partitionCount;
    for (let partition = 0; partition < partitionCount; partition++) {
      if (!group.isAssigned(topicId, partition)) unassigned.push({ topicId, partition });
    }
  }
  return { unassigned, count };
}

function keepCurrent(
  { current }: MemberSpec,
  topicIds: ReadonlySet<Uuid>,
  limit: number,
  unassigned: UnassignedPartition[],
): Map<Uuid, Set<number>> {
  const retained = new Map<Uuid, Set<number>>();
  let size = 0;
  for (const topicId of topicIdsInHashOrder(current.keys())) {
    if (!topicIds.has(topicId)) continue;
    const partitions = new Set<number>();
    for (const partition of partitionsOf(current, topicId)) {
      if (size < limit) {
        partitions.add(partition);
        size++;
      } else {
        unassigned.push({ topicId, partition });
      }
    }
    if (partitions.size > 0) retained.set(topicId, partitions);
  }
  return retained;
}

function partitionsOf(current: PartitionsByTopicId, topicId: Uuid): number[] {
  return partitionsInHashOrder(current.get(topicId) ?? []);
}

function assignRemainingPartitions(quotas: readonly MemberQuota[], unassigned: readonly UnassignedPartition[]): void {
  let next = 0;
  for (const { partitions, remainingQuota } of quotas) {
    for (const { topicId, partition } of unassigned.slice(next, next + remainingQuota)) {
      const topicPartitions = partitions.get(topicId);
      if (topicPartitions === undefined) partitions.set(topicId, new Set([partition]));
      else topicPartitions.add(partition);
    }
    next += remainingQuota;
  }
}
