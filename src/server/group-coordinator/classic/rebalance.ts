/**
 * The rebalance of a classic group, from one generation to the next. In PreparingRebalance the group waits for the members to
 * join, in CompletingRebalance for the leader's assignment. Members that are too late are removed.
 */

import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { CoordinatorResult } from '../../coordinator-common/types.ts';
import type { ShardContext } from '../shard-context.ts';
import type { ClassicGroup } from './classic-group.ts';
import type { ClassicGroupMember } from './classic-group-member.ts';
import { newClassicGroupRecord } from './stored-group.ts';

/** Starts a rebalance if the state allows it. Otherwise completes the join phase if all members have joined. */
export function prepareRebalanceOrCompleteJoin(
  ctx: ShardContext,
  group: ClassicGroup,
  reason: string,
): CoordinatorResult {
  return group.canRebalance ? prepareRebalance(ctx, group, reason) : maybeCompleteJoin(ctx, group);
}

/**
 * Starts a rebalance. Members that wait for an assignment must join again. The first rebalance of a group waits for
 * group.initial.rebalance.delay.ms, so that consumers that start together get into the same generation.
 */
export function prepareRebalance(ctx: ShardContext, group: ClassicGroup, reason: string): CoordinatorResult {
  if (group.state === 'CompletingRebalance') {
    resetAssignments(ctx, group, ErrorCode.REBALANCE_IN_PROGRESS);
  }
  group.pendingSyncMembers.clear();
  group.syncTimer.cancel();
  const isInitialRebalance = group.isEmpty;
  group.transitionTo('PreparingRebalance', ctx.clock.nowMs());
  const { groupId, generationId: generation } = group;
  ctx.events.add(groupId, 'rebalance', `rebalances after generation ${generation}: ${reason}`, { generation });
  if (isInitialRebalance) {
    const delayMs = ctx.config.groupInitialRebalanceDelayMs;
    scheduleInitialJoin(ctx, group, delayMs, Math.max(group.rebalanceTimeoutMs - delayMs, 0));
    return null;
  }
  if (group.hasAllMembersJoined) return completeJoin(ctx, group);
  scheduleJoinCompletion(ctx, group);
  return null;
}

/** Completes the join phase if all members have joined. */
export function maybeCompleteJoin(ctx: ShardContext, group: ClassicGroup): CoordinatorResult {
  // The first rebalance always waits for its full delay.
  const mayComplete = group.state === 'PreparingRebalance' && group.previousState !== 'Empty';
  return mayComplete && group.hasAllMembersJoined ? completeJoin(ctx, group) : null;
}

function scheduleInitialJoin(ctx: ShardContext, group: ClassicGroup, delayMs: number, remainingMs: number): void {
  group.joinTimer.set(ctx.timers, delayMs, () => {
    if (!group.newMemberAdded || remainingMs === 0) {
      ctx.write(completeJoin(ctx, group));
      return;
    }
    // A new member joined: wait again, but not longer than the rebalance timeout.
    group.newMemberAdded = false;
    const nextDelayMs = Math.min(ctx.config.groupInitialRebalanceDelayMs, remainingMs);
    scheduleInitialJoin(ctx, group, nextDelayMs, Math.max(remainingMs - delayMs, 0));
  });
}

function scheduleJoinCompletion(ctx: ShardContext, group: ClassicGroup): void {
  group.joinTimer.set(ctx.sessionTimers, group.rebalanceTimeoutMs, () => ctx.write(completeJoin(ctx, group)));
}

/** Ends the join phase. Members that have not joined are removed, except static members. The others get a new generation. */
function completeJoin(ctx: ShardContext, group: ClassicGroup): CoordinatorResult {
  group.joinTimer.cancel();
  for (const member of [...group.members.values()]) {
    if (member.awaitingJoin !== null || member.isStatic) continue;
    ctx.events.add(group.groupId, 'expired', 'is removed: it did not rejoin in time', member);
    group.remove(member.memberId);
  }
  if (group.state === 'Dead') return null;
  if (!group.electJoinedLeader() && group.members.size > 0) {
    // Only static members that have not rejoined are left. Wait until they rejoin or their sessions expire.
    scheduleJoinCompletion(ctx, group);
    return null;
  }
  group.initNextGeneration(ctx.clock.nowMs());
  if (group.isEmpty) {
    const { groupId, generationId: generation } = group;
    ctx.events.add(groupId, 'empty', `is empty in generation ${generation}`, { generation });
    return { records: [newClassicGroupRecord(group)], applyRecords: false };
  }
  for (const member of group.members.values()) {
    group.completeJoin(member, joinResponseFor(group, member.memberId));
    rescheduleHeartbeat(ctx, group, member);
    member.isNew = false;
    group.pendingSyncMembers.add(member.memberId);
  }
  schedulePendingSync(ctx, group);
  return null;
}

/** The response to a successful JoinGroup. */
export function joinResponseFor(group: ClassicGroup, memberId: string) {
  return {
    memberId,
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName: group.protocolName,
    leader: group.leaderId ?? '',
    members: group.isLeader(memberId) ? group.describeForLeader() : [],
  };
}

function schedulePendingSync(ctx: ShardContext, group: ClassicGroup): void {
  const { generationId } = group;
  group.syncTimer.set(ctx.sessionTimers, group.rebalanceTimeoutMs, () => {
    const isSyncExpected = group.state === 'CompletingRebalance' || group.state === 'Stable';
    if (group.generationId !== generationId || !isSyncExpected || group.pendingSyncMembers.size === 0) return;
    const lateMemberIds = [...group.pendingSyncMembers];
    for (const memberId of lateMemberIds) {
      ctx.events.add(group.groupId, 'expired', 'is removed: it sent no SyncGroup in time', { memberId });
      group.remove(memberId);
    }
    ctx.write(prepareRebalance(ctx, group, `no SyncGroup in time from ${lateMemberIds.join(', ')}`));
  });
}

/** Marks that a member has sent its SyncGroup. */
export function removePendingSync(group: ClassicGroup, memberId: string): void {
  group.pendingSyncMembers.delete(memberId);
  if (group.pendingSyncMembers.size === 0) group.syncTimer.cancel();
}

/** Removes all assignments and fails pending SyncGroup requests. */
export function resetAssignments(ctx: ShardContext, group: ClassicGroup, errorCode: number): void {
  for (const member of group.members.values()) {
    member.assignment = EMPTY_BUFFER;
    if (group.completeSync(member, { errorCode })) rescheduleHeartbeat(ctx, group, member);
  }
}

/** Restarts a member's session timer; the default is the member's session timeout. */
export function rescheduleHeartbeat(
  ctx: ShardContext,
  group: ClassicGroup,
  member: ClassicGroupMember,
  timeoutMs = member.sessionTimeoutMs,
): void {
  member.heartbeatTimer.set(ctx.sessionTimers, timeoutMs, () => {
    if (group.members.get(member.memberId) !== member || member.hasSatisfiedHeartbeat) return;
    ctx.write(expireMember(ctx, group, member, `it sent no heartbeat for ${member.sessionTimeoutMs} ms`));
  });
}

/** Removes a member whose session has ended. */
export function expireMember(
  ctx: ShardContext,
  group: ClassicGroup,
  member: ClassicGroupMember,
  reason: string,
): CoordinatorResult {
  ctx.events.add(group.groupId, 'expired', `is removed: ${reason}`, member);
  evictMember(group, member);
  if (group.state === 'Stable' || group.state === 'CompletingRebalance') {
    return prepareRebalanceOrCompleteJoin(ctx, group, `the session of ${member.memberId} ended`);
  }
  return completeJoinIfAllJoined(ctx, group);
}

/** Removes a member. Its waiting requests get UNKNOWN_MEMBER_ID. */
export function evictMember(group: ClassicGroup, member: ClassicGroupMember): void {
  group.completeJoin(member, { memberId: '', errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
  group.completeSync(member, { errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
  group.remove(member.memberId);
}

/** Completes the join phase if the group waited only for a member that is now removed. */
export function completeJoinIfAllJoined(ctx: ShardContext, group: ClassicGroup): CoordinatorResult {
  return group.state === 'PreparingRebalance' && group.hasAllMembersJoined ? completeJoin(ctx, group) : null;
}
