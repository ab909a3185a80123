/** SyncGroup and Heartbeat for classic groups. */

import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type { HeartbeatRequest } from '../../../common/protocol/messages/12-heartbeat.ts';
import type { SyncGroupRequest, SyncGroupResponseInput } from '../../../common/protocol/messages/14-sync-group.ts';
import { coordinatorErrorCode } from '../../coordinator-common/errors.ts';
import type { CoordinatorReply, CoordinatorResult } from '../../coordinator-common/types.ts';
import type { ShardContext } from '../shard-context.ts';
import { ClassicGroup } from './classic-group.ts';
import type { ClassicGroupMember } from './classic-group-member.ts';
import {
  prepareRebalanceOrCompleteJoin,
  removePendingSync,
  rescheduleHeartbeat,
  resetAssignments,
} from './rebalance.ts';
import { newClassicGroupRecord } from './stored-group.ts';
import { readAssignedPartitions } from './subscription.ts';

/** Responds with the member's assignment, after the leader has sent it and it is stored. */
export function syncClassicGroup(
  ctx: ShardContext,
  request: SyncGroupRequest,
  reply: CoordinatorReply<SyncGroupResponseInput>,
): void {
  const group = ctx.groups.get(request.groupId);
  if (!(group instanceof ClassicGroup) || group.isEmpty) {
    reply({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
    return;
  }
  const errorCode = validate(group, request);
  if (errorCode !== ErrorCode.NONE) {
    reply({ errorCode });
    return;
  }
  ctx.write(sync(ctx, group, request, reply));
}

function validate(group: ClassicGroup, request: SyncGroupRequest): number {
  try {
    group.validateMember(request.memberId, request.groupInstanceId);
  } catch (error) {
    return errorCodeOf(error);
  }
  if (request.generationId !== group.generationId) return ErrorCode.ILLEGAL_GENERATION;
  const isConsistent =
    isCompatible(request.protocolType, group.protocolType) && isCompatible(request.protocolName, group.protocolName);
  return isConsistent ? ErrorCode.NONE : ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
}

function isCompatible(received: string | null, expected: string | null): boolean {
  return received === null || expected === null || received === expected;
}

function sync(
  ctx: ShardContext,
  group: ClassicGroup,
  request: SyncGroupRequest,
  reply: CoordinatorReply<SyncGroupResponseInput>,
): CoordinatorResult {
  const member = group.validateMember(request.memberId, request.groupInstanceId);
  switch (group.state) {
    case 'PreparingRebalance':
      reply({ errorCode: ErrorCode.REBALANCE_IN_PROGRESS });
      return null;
    case 'CompletingRebalance':
      // A second request supersedes the first one, which is completed so that it does not hang.
      member.awaitingSync?.({ errorCode: ErrorCode.REBALANCE_IN_PROGRESS });
      member.awaitingSync = reply;
      removePendingSync(group, member.memberId);
      return group.isLeader(member.memberId) ? storeAssignments(ctx, group, request) : null;
    default: {
      removePendingSync(group, member.memberId);
      const { protocolType, protocolName } = group;
      reply({ protocolType, protocolName, assignment: member.assignment });
      return null;
    }
  }
}

function storeAssignments(ctx: ShardContext, group: ClassicGroup, request: SyncGroupRequest): CoordinatorResult {
  const { generationId } = group;
  const assignments = new Map<string, Buffer>();
  for (const { memberId, assignment } of request.assignments) assignments.set(memberId, Buffer.from(assignment));
  return {
    records: [newClassicGroupRecord(group, assignments)],
    applyRecords: false,
    onWritten: (error) => {
      // The group may have a newer state or generation when the write ends.
      if (group.state !== 'CompletingRebalance' || group.generationId !== generationId) return;
      if (error !== undefined) {
        const errorCode = coordinatorErrorCode(error);
        resetAssignments(ctx, group, errorCode);
        const reason = `the assignment from leader ${request.memberId} could not be stored: ${error.errorName}`;
        ctx.write(prepareRebalanceOrCompleteJoin(ctx, group, reason));
        return;
      }
      applyAssignments(ctx, group, assignments);
      group.transitionTo('Stable', ctx.clock.nowMs());
    },
  };
}

function applyAssignments(ctx: ShardContext, group: ClassicGroup, assignments: ReadonlyMap<string, Buffer>): void {
  const { protocolType, protocolName } = group;
  for (const member of group.members.values()) {
    member.assignment = assignments.get(member.memberId) ?? EMPTY_BUFFER;
    const { assignment } = member;
    if (group.usesConsumerProtocol) {
      ctx.events.recordAssignment(group.groupId, member, group.generationId, readAssignedPartitions(assignment));
    }
    if (group.completeSync(member, { protocolType, protocolName, assignment })) {
      // The session timer has no effect while a member waits, so start it again.
      rescheduleHeartbeat(ctx, group, member);
    }
  }
}

/** Keeps a member's session alive. Returns an error code; REBALANCE_IN_PROGRESS tells the member to rejoin. */
export function heartbeatClassicGroup(ctx: ShardContext, request: HeartbeatRequest): number {
  const group = ctx.groups.get(request.groupId);
  if (!(group instanceof ClassicGroup)) return ErrorCode.UNKNOWN_MEMBER_ID;
  let member: ClassicGroupMember;
  try {
    member = group.validateMember(request.memberId, request.groupInstanceId);
  } catch (error) {
    return errorCodeOf(error);
  }
  if (request.generationId !== group.generationId) return ErrorCode.ILLEGAL_GENERATION;
  if (group.isEmpty) return ErrorCode.UNKNOWN_MEMBER_ID;
  rescheduleHeartbeat(ctx, group, member);
  return group.state === 'PreparingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
}
