/** Removes members from a consumer group when they leave or time out. */

import type { ConsumerGroupHeartbeatRequest } from '../../../common/protocol/messages/68-consumer-group-heartbeat.ts';
import type { CoordinatorRecord, CoordinatorWrite } from '../../coordinator-common/types.ts';
import { canDowngradeWithout, downgrade } from '../migration/downgrade.ts';
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH, validateStaticMember } from '../modern/static-members.ts';
import type { ShardContext } from '../shard-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { ConsumerGroupMember } from './consumer-member.ts';
import { newCurrentAssignmentRecord, newGroupEpochRecord, newRegularExpressionTombstone } from './consumer-records.ts';

/**
 * Generates the records for a leaving member. A static member can leave temporarily. It then keeps its partitions until
 * its session expires, or until a new member with the same instance id takes them over. Throws UNKNOWN_MEMBER_ID or
 * FENCED_INSTANCE_ID.
 */
export function leave(
  ctx: ShardContext,
  group: ConsumerGroup,
  request: ConsumerGroupHeartbeatRequest,
): CoordinatorWrite {
  const { instanceId, memberId, memberEpoch } = request;
  const member = instanceId === null ? group.member(memberId) : validateStaticMember(group, instanceId, memberId);
  if (instanceId === null || memberEpoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH) return group.leave(ctx, member);
  ctx.events.add(group.groupId, 'left', 'left temporarily and keeps its partitions', member);
  const assignedPartitions = new Map(
    [...member.assignedPartitions].map(([topicId, epochs]) => [
      topicId,
      new Map([...epochs.keys()].map((partition) => [partition, 0])),
    ]),
  );
  const leavingStaticMember = { ...member, memberEpoch, assignedPartitions, partitionsPendingRevocation: new Map() };
  return { records: [newCurrentAssignmentRecord(group.groupId, leavingStaticMember)] };
}

/**
 * Generates the records that remove members and bump the group epoch. If only classic-protocol members are left and the
 * migration policy allows it, the group is downgraded to a classic group.
 */
export function removeMembers(
  ctx: ShardContext,
  group: ConsumerGroup,
  leaving: readonly ConsumerGroupMember[],
): CoordinatorWrite {
  if (leaving.length === 0) return { records: [] };
  if (canDowngradeWithout(ctx, group, leaving)) {
    const reason = `Downgrade group ${group.groupId} from consumer to classic for member leaving.`;
    return downgrade(ctx, group, { leaving, joining: null, rebalanceReason: reason, records: [] });
  }
  const { groupId } = group;
  const records: CoordinatorRecord[] = [];
  for (const regex of new Set(leaving.map((member) => member.subscribedTopicRegex))) {
    const count = leaving.filter((member) => member.subscribedTopicRegex === regex).length;
    if (regex === '' || group.countMembersWithRegex(regex) !== count) continue;
    records.push(newRegularExpressionTombstone(groupId, regex));
  }
  const hash = ctx.topicHashes.groupHash(group.subscribedTopicsAfter(leaving));
  const groupEpoch = group.groupEpoch + 1;
  records.push(newGroupEpochRecord(groupId, groupEpoch, hash));
  return group.removalRecords(ctx, leaving, groupEpoch, records);
}

/** Starts the join timer of a classic-protocol member that must rejoin. A running timer is not restarted. */
export function scheduleJoinTimeout(ctx: ShardContext, group: ConsumerGroup, member: ConsumerGroupMember): void {
  const { memberId, rebalanceTimeoutMs } = member;
  const timer = group.timersOf(memberId).join;
  if (timer.isSet) return;
  timer.set(ctx.sessionTimers, rebalanceTimeoutMs, () => group.expire(ctx, memberId, 'it did not rejoin in time'));
}

/** Starts the sync timer of a classic-protocol member that has joined. */
export function scheduleSyncTimeout(ctx: ShardContext, group: ConsumerGroup, member: ConsumerGroupMember): void {
  const { memberId, rebalanceTimeoutMs } = member;
  const reason = 'it sent no SyncGroup in time';
  group.timersOf(memberId).sync.set(ctx.sessionTimers, rebalanceTimeoutMs, () => group.expire(ctx, memberId, reason));
}
