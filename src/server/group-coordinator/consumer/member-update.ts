/**
 * The effects of a member's request: a subscription update with a group epoch bump, and the member's reconciliation.
 */

import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import {
  existingTopicIds,
  hasSamePartitions,
  hasSameTopics,
  listPartitions,
  NO_PARTITIONS,
} from '../modern/partitions.ts';
import type { ShardContext } from '../shard-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { type ConsumerGroupMember, hasSameAssignment, hasSameMetadata, isReconciledTo } from './consumer-member.ts';
import {
  newCurrentAssignmentRecord,
  newGroupEpochRecord,
  newMemberMetadataRecord,
  newPartitionMetadataTombstone,
} from './consumer-records.ts';
import { type OwnedPartitions, type ReconcileOptions, reconcile } from './reconcile.ts';
import { assignorOf, type PendingGroupState, type TargetAssignment } from './target-assignment.ts';
import { updateRegularExpressions } from './topics/regex-subscription.ts';

/** The data of a member's request. */
export interface MemberUpdate {
  /** The member before the request. */
  readonly member: ConsumerGroupMember;
  /** The member with the fields of the request, before its partitions change. */
  readonly updatedMember: ConsumerGroupMember;
  /** The id of the static member that this member replaces. */
  readonly replacedId: string | null;
  /** The partitions that the member owns; null when the request does not report them. */
  readonly ownedPartitions: OwnedPartitions | null;
}

/** The group after the member's changes. */
export interface SubscriptionUpdate {
  readonly pending: PendingGroupState;
  readonly hasSubscriptionChanged: boolean;
  /** Patterns to resolve after the records are written. */
  readonly regexesToResolve: readonly string[] | undefined;
}

/**
 * Generates the records for a member's changes, and bumps the group epoch if needed. Throws INVALID_REGULAR_EXPRESSION.
 */
export function updateSubscription(
  ctx: ShardContext,
  group: ConsumerGroup,
  update: MemberUpdate,
  records: CoordinatorRecord[],
): SubscriptionUpdate {
  const { member, updatedMember, replacedId } = update;
  const { groupId } = group;
  if (!hasSameMetadata(member, updatedMember)) records.push(newMemberMetadataRecord(groupId, updatedMember));
  const haveNamesChanged = !hasSameTopics(member, updatedMember);
  const regex = updateRegularExpressions(ctx, group, member, updatedMember, records);
  const change = { group, sender: updatedMember, replaced: replacedMembers(group, update) };
  if (!group.members.has(updatedMember.memberId)) {
    ctx.events.recordJoin(groupId, updatedMember, replacedId);
  }
  // Members of the classic protocol have no pattern, so their old pattern has no effect from now on.
  const isClassic = updatedMember.classicMemberMetadata !== null;
  const mustBump =
    haveNamesChanged ||
    (regex.isUpdated && (regex.isResolved || isClassic)) ||
    (!isClassic && changesAssignor(ctx, change));
  const groupEpoch = nextEpoch(ctx, change, mustBump, records);
  const replacement = replacedId === null ? null : { oldId: replacedId, newId: updatedMember.memberId };
  return {
    pending: { groupEpoch, replacement, ...change },
    hasSubscriptionChanged: haveNamesChanged || regex.isUpdated,
    regexesToResolve: regex.toResolve,
  };
}

type Change = Pick<PendingGroupState, 'group' | 'sender' | 'replaced'>;

function replacedMembers(
  group: ConsumerGroup,
  { updatedMember: { memberId }, replacedId }: MemberUpdate,
): ConsumerGroupMember[] {
  const ids = replacedId === null || replacedId === memberId ? [memberId] : [memberId, replacedId];
  return ids.map((id) => group.members.get(id)).filter((member) => member !== undefined);
}

function changesAssignor(ctx: ShardContext, { group: { assignorCounts }, sender, replaced }: Change): boolean {
  if (replaced.length === 1 && replaced[0]?.serverAssignor === sender?.serverAssignor) return false;
  return assignorOf(ctx, assignorCounts.counts) !== assignorOf(ctx, assignorCounts.countsAfter(replaced, sender));
}

// Compares the topics only after a topic has changed, because the hash of many topics takes time.
function nextEpoch(
  ctx: ShardContext,
  { group, sender, replaced }: Change,
  mustBump: boolean,
  records: CoordinatorRecord[],
): number {
  const { topicChangeCount } = ctx.metadata;
  if (!mustBump && group.comparedTopicChanges === topicChangeCount) return group.groupEpoch;
  const hash = ctx.topicHashes.groupHash(group.subscribedTopicsAfter(replaced, sender));
  let { groupEpoch } = group;
  if (mustBump || hash !== group.metadataHash) {
    groupEpoch++;
    records.push(newGroupEpochRecord(group.groupId, groupEpoch, hash));
    ctx.events.add(group.groupId, 'rebalance', `is in epoch ${groupEpoch}`, { generation: groupEpoch });
  }
  // A new hash may fail to be written. Only a stored hash ends the comparisons.
  if (hash === group.metadataHash) group.comparedTopicChanges = topicChangeCount;
  if (group.hasPartitionMetadataRecord) records.push(newPartitionMetadataTombstone(group.groupId));
  return groupEpoch;
}

/** Reconciles the member's current assignment with `target`. Throws FENCED_MEMBER_EPOCH. */
export function maybeReconcile(
  ctx: ShardContext,
  { pending, hasSubscriptionChanged }: SubscriptionUpdate,
  { updatedMember, ownedPartitions }: MemberUpdate,
  target: TargetAssignment,
  records: CoordinatorRecord[],
): ConsumerGroupMember {
  const { group } = pending;
  if (!hasSubscriptionChanged && isReconciledTo(updatedMember, target.epoch)) return updatedMember;
  const options: ReconcileOptions = {
    member: updatedMember,
    targetEpoch: target.epoch,
    target: target.partitions,
    subscribedTopicIds: existingTopicIds(group.topicsOf(updatedMember), ctx.metadata),
    hasSubscriptionChanged,
    ownedPartitions,
    partitionEpoch: (topicId, partition) => group.partitionEpoch(topicId, partition),
  };
  const revoking = group.mustRevokeAll(updatedMember, target.epoch)
    ? reconcile({ ...options, target: NO_PARTITIONS })
    : undefined;
  const next = revoking?.state === 'unrevokedPartitions' ? revoking : reconcile(options);
  if (!hasSameAssignment(next, updatedMember)) records.push(newCurrentAssignmentRecord(group.groupId, next));
  if (
    updatedMember.memberEpoch === 0 ||
    !hasSamePartitions(next.assignedPartitions, updatedMember.assignedPartitions)
  ) {
    const partitions = listPartitions(next.assignedPartitions).map(({ topicId, partitions: numbers }) => ({
      topic: ctx.metadata.topicName(topicId) ?? topicId,
      partitions: numbers,
    }));
    ctx.events.recordAssignment(group.groupId, next, next.memberEpoch, partitions);
  }
  return next;
}
