/** Target assignments of a consumer group. A new group epoch needs a new one. */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import {
  existingTopicIds,
  hasSamePartitions,
  listPartitions,
  NO_PARTITIONS,
  type PartitionsByTopicId,
} from '../modern/partitions.ts';
import type { ShardContext } from '../shard-context.ts';
import { ASSIGNORS, type GroupSpec, type MemberSpec } from './assignors/assignor.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { type ConsumerGroupMember, hasSameSubscription } from './consumer-member.ts';
import { newTargetAssignmentEpochRecord, newTargetAssignmentRecord } from './consumer-records.ts';
import { isAssignmentDelayed } from './intervals.ts';

/** The group in the state that it will have after the records of the running operation. */
export interface PendingGroupState {
  readonly group: ConsumerGroup;
  readonly groupEpoch: number;
  /** The member that sent the request, with its new fields. A forced rebalance has none. */
  readonly sender: ConsumerGroupMember | undefined;
  /**
   * The stored members that the sender replaces: its own previous version, and a static member with its instance id.
   */
  readonly replaced: readonly ConsumerGroupMember[];
  /** The old and the new member id of a static member that is being replaced. */
  readonly replacement: { readonly oldId: string; readonly newId: string } | null;
}

export interface TargetAssignment {
  readonly epoch: number;
  readonly partitions: PartitionsByTopicId;
}

/** The member's current target. A new static member has the target of the member that it replaces. */
export function currentTargetAssignment({ group, replacement }: PendingGroupState, memberId: string): TargetAssignment {
  const id = memberId === replacement?.newId ? replacement.oldId : memberId;
  return { epoch: group.assignmentEpoch, partitions: group.targetAssignment(id) };
}

/** The assignor that most members request, or the broker's first one when no member requests one. */
export function assignorOf({ config }: ShardContext, votes: ReadonlyMap<string, number>): string {
  const inOrder = inHashMapOrder([...votes.keys()], (name) => name);
  const [preferred] = inOrder.sort((a, b) => (votes.get(b) ?? 0) - (votes.get(a) ?? 0));
  return preferred ?? config.consumerAssignors[0] ?? '';
}

/**
 * Returns the target of one member. If the group epoch is newer than the assignment, it first computes a new target for all
 * members and adds it to `records`, but not more often than the assignment interval allows.
 */
export function updateTargetAssignment(
  ctx: ShardContext,
  pending: PendingGroupState,
  memberId: string,
  records: CoordinatorRecord[],
): TargetAssignment {
  const { group, groupEpoch, sender, replaced, replacement } = pending;
  const nowMs = ctx.clock.nowMs();
  if (group.assignmentEpoch >= groupEpoch || isAssignmentDelayed(ctx, group))
    return currentTargetAssignment(pending, memberId);
  const assignor = assignorOf(ctx, group.assignorCounts.countsAfter(replaced, sender));
  const members = new Map(group.members);
  if (replacement !== null) members.delete(replacement.oldId);
  if (sender !== undefined) members.set(sender.memberId, sender);
  const ordered = inHashMapOrder([...members.values()], (member) => member.memberId);
  const targets = ASSIGNORS.get(assignor)?.(groupSpec(ctx, pending, ordered));
  for (const { memberId: id } of ordered) {
    const target = targets?.get(id) ?? NO_PARTITIONS;
    const stored = group.targetAssignments.get(id === replacement?.newId ? replacement.oldId : id);
    if (stored !== undefined && hasSamePartitions(target, stored)) continue;
    records.push(newTargetAssignmentRecord(group.groupId, id, listPartitions(target)));
  }
  records.push(newTargetAssignmentEpochRecord(group.groupId, groupEpoch, nowMs));
  const text = `has a new target assignment for epoch ${groupEpoch} (${assignor})`;
  ctx.events.add(group.groupId, 'other', text, { generation: groupEpoch });
  return { epoch: groupEpoch, partitions: targets?.get(memberId) ?? NO_PARTITIONS };
}

function groupSpec(ctx: ShardContext, pending: PendingGroupState, members: readonly ConsumerGroupMember[]): GroupSpec {
  const { metadata } = ctx;
  const { group, sender, replaced } = pending;
  const partitionCount = (topicId: Uuid): number => metadata.partitionCount(metadata.topicName(topicId) ?? '');
  const assigned = new Map<Uuid, Uint8Array>();
  for (const target of group.targetAssignments.values()) {
    for (const [topicId, partitions] of target) {
      const flags = getOrInsert(assigned, topicId, () => new Uint8Array(partitionCount(topicId)));
      for (const partition of partitions) flags[partition] = 1;
    }
  }
  const commonTopicIds = isHomogeneous(members)
    ? existingTopicIds(group.subscribedTopicsAfter(replaced, sender), metadata)
    : undefined;
  return {
    members: members.map(
      (member): MemberSpec => ({
        memberId: member.memberId,
        instanceId: member.instanceId,
        subscribedTopicIds: commonTopicIds ?? existingTopicIds(group.topicsOf(member), metadata),
        current: currentTargetAssignment(pending, member.memberId).partitions,
      }),
    ),
    isHomogeneous: commonTopicIds !== undefined,
    partitionCount,
    isAssigned: (topicId, partition) => assigned.get(topicId)?.[partition] === 1,
  };
}

// Kafka's definition: all members name the same topics, or all have the same pattern and name no topics.
function isHomogeneous(members: readonly ConsumerGroupMember[]): boolean {
  const [first] = members;
  if (first === undefined) return true;
  if (first.subscribedTopicRegex !== '' && first.subscribedTopicNames.length > 0) return false;
  return members.every((member) => hasSameSubscription(member, first));
}
