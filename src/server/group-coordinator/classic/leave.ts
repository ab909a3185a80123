/** LeaveGroup for classic groups. */

import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type { LeaveGroupResponseInput } from '../../../common/protocol/messages/13-leave-group.ts';
import { coordinatorErrorCode } from '../../coordinator-common/errors.ts';
import type { CoordinatorReply, CoordinatorResult } from '../../coordinator-common/types.ts';
import type { ShardContext } from '../shard-context.ts';
import { ClassicGroup } from './classic-group.ts';
import { clientReason } from './client-reason.ts';
import { evictMember, maybeCompleteJoin, prepareRebalanceOrCompleteJoin } from './rebalance.ts';

/** A member in a LeaveGroup request. */
export interface LeavingMember {
  /** The member id; empty when an administrator removes a static member by its instance id. */
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly reason?: string | null;
}

/** Removes members, each with its own error code. The request comes from a member or from an administrator. */
export function leaveClassicGroup(
  ctx: ShardContext,
  groupId: string,
  leaving: readonly LeavingMember[],
  reply: CoordinatorReply<LeaveGroupResponseInput>,
): void {
  const group = ctx.groups.get(groupId);
  if (!(group instanceof ClassicGroup)) {
    reply({ members: leaving.map((member) => memberResponse(member, ErrorCode.UNKNOWN_MEMBER_ID)) });
    return;
  }
  const members = leaving.map((member) => memberResponse(member, removeMember(ctx, group, member)));
  const removedMembers = members.filter((member) => member.errorCode === ErrorCode.NONE);
  const result = removedMembers.length === 0 ? null : rebalanceWithout(ctx, group, removedMembers);
  ctx.write(result, (error) => {
    reply(error === undefined ? { members } : { errorCode: coordinatorErrorCode(error) });
  });
}

function memberResponse({ memberId, groupInstanceId }: LeavingMember, errorCode: number) {
  return { memberId, groupInstanceId, errorCode };
}

function removeMember(ctx: ShardContext, group: ClassicGroup, leaving: LeavingMember): number {
  const { memberId, groupInstanceId } = leaving;
  if (group.pendingMembers.has(memberId)) {
    group.removePending(memberId);
    return ErrorCode.NONE;
  }
  // An administrator identifies static members only by their instance id (KIP-345).
  const currentMemberId = memberId === '' ? group.staticMembers.get(groupInstanceId ?? '') : memberId;
  if (currentMemberId === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  try {
    const member = group.validateMember(currentMemberId, groupInstanceId);
    ctx.events.add(group.groupId, 'left', `leaves; ${clientReason(leaving.reason)}`, member);
    evictMember(group, member);
    return ErrorCode.NONE;
  } catch (error) {
    return errorCodeOf(error);
  }
}

function rebalanceWithout(
  ctx: ShardContext,
  group: ClassicGroup,
  removedMembers: readonly LeavingMember[],
): CoordinatorResult {
  switch (group.state) {
    case 'Stable':
    case 'CompletingRebalance': {
      const ids = removedMembers.map((member) => member.memberId).join(', ');
      return prepareRebalanceOrCompleteJoin(ctx, group, `${ids} left`);
    }
    case 'PreparingRebalance':
      return maybeCompleteJoin(ctx, group);
    default:
      return null;
  }
}
