/** Joining and leaving a streams group. */

import type { StreamsGroupHeartbeatRequest } from '../../../common/protocol/messages/88-streams-group-heartbeat.ts';
import type { CoordinatorRecord, CoordinatorWrite } from '../../coordinator-common/types.ts';
import { fencedEpochError } from '../modern/errors.ts';
import {
  LEAVE_GROUP_STATIC_MEMBER_EPOCH,
  throwIfInstanceIdIsUnreleased,
  validateStaticMember,
} from '../modern/static-members.ts';
import type { ShardContext } from '../shard-context.ts';
import { ownedTasks } from './heartbeat-request.ts';
import type { StreamsGroup } from './streams-group.ts';
import { newStreamsGroupMember, type StreamsGroupMember } from './streams-member.ts';
import {
  memberTombstones,
  newCurrentAssignmentRecord,
  newMemberMetadataRecord,
  newTargetAssignmentRecord,
} from './streams-records.ts';
import { NO_TASKS, someTask, withRole } from './tasks.ts';

export interface HeartbeatSender {
  readonly member: StreamsGroupMember;
  /**
   * The member id that owns the tasks so far. It differs from the member's id when a static member replaces its
   * previous incarnation.
   */
  readonly previousMemberId: string;
}

/** Finds or creates the sender of a heartbeat. Throws KafkaError when the group does not accept it. */
export function getOrCreateMember(
  ctx: ShardContext,
  group: StreamsGroup,
  request: StreamsGroupHeartbeatRequest,
  records: CoordinatorRecord[],
): HeartbeatSender {
  const { groupId, memberId, instanceId } = request;
  if (request.memberEpoch !== 0) {
    const member = knownMember(group, request);
    validateEpoch(member, request);
    return { member, previousMemberId: memberId };
  }
  const previousMember = instanceId === null ? undefined : group.staticMember(instanceId);
  if (previousMember === undefined) {
    group.throwIfFull(ctx, memberId);
    return { member: group.members.get(memberId) ?? newStreamsGroupMember(memberId), previousMemberId: memberId };
  }
  throwIfInstanceIdIsUnreleased(previousMember, memberId);
  const member = { ...previousMember, memberId, memberEpoch: 0, previousMemberEpoch: 0 };
  records.push(
    ...memberTombstones(groupId, previousMember.memberId),
    newMemberMetadataRecord(groupId, member),
    newTargetAssignmentRecord(groupId, memberId, group.targets.get(previousMember.memberId) ?? NO_TASKS),
    newCurrentAssignmentRecord(groupId, member),
  );
  return { member, previousMemberId: previousMember.memberId };
}

function knownMember(group: StreamsGroup, { instanceId, memberId }: StreamsGroupHeartbeatRequest): StreamsGroupMember {
  return instanceId === null ? group.member(memberId) : validateStaticMember(group, instanceId, memberId);
}

// A member that missed the last response still sends its previous epoch and the tasks that it had then.
function validateEpoch(member: StreamsGroupMember, request: StreamsGroupHeartbeatRequest): void {
  const { memberEpoch } = request;
  if (memberEpoch === member.memberEpoch) return;
  const owned = ownedTasks(request);
  const isPrevious = memberEpoch < member.memberEpoch && memberEpoch === member.previousMemberEpoch;
  if (isPrevious && owned !== undefined && !someTask(owned, (id, role) => member.tasks.get(id)?.role !== role)) return;
  throw fencedEpochError('streams', memberEpoch, member.memberEpoch);
}

/**
 * Builds the records for a leaving member. A static member can leave temporarily; it keeps its tasks until its session
 * expires.
 */
export function leaveStreamsGroup(
  ctx: ShardContext,
  group: StreamsGroup,
  request: StreamsGroupHeartbeatRequest,
): CoordinatorWrite {
  // Honor the shutdown request even if the member was already removed: its error is still fatal.
  if (request.shutdownApplication && !group.isEmpty) requestShutdown(ctx, group, request.memberId);
  const member = knownMember(group, request);
  const { memberEpoch } = request;
  if (memberEpoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH) return group.leave(ctx, member);
  ctx.events.add(group.groupId, 'left', 'left temporarily and keeps its tasks', member);
  const tasks = new Map([...member.tasks].map(([id, task]) => [id, withRole(task, task.role)]));
  const leavingMember = { ...member, memberEpoch, tasks, tasksPendingRevocation: NO_TASKS };
  return { records: [newCurrentAssignmentRecord(group.groupId, leavingMember)] };
}

/** Tells all members to stop, until the group is empty. */
export function requestShutdown(ctx: ShardContext, group: StreamsGroup, memberId: string): void {
  if (group.shutdownMemberId !== undefined) return;
  group.shutdownMemberId = memberId;
  ctx.events.add(group.groupId, 'other', 'had a fatal error and asks the whole application to stop', { memberId });
}
