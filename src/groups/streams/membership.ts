/** Members that enter a streams group, and members that leave it because they ask for it or are too late. */
import type { CoordinatorRecord, CoordinatorWrite } from '../../coordinator/types.ts';
import type { StreamsGroupHeartbeatRequest } from '../../protocol/messages/88-streams-group-heartbeat.ts';
import { expireMember, fencedEpochError, refuseIfFull } from '../modern/members.ts';
import { settingsOf } from '../modern/settings.ts';
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH, requireReleased, validateStaticMember } from '../modern/static-members.ts';
import type { ShardContext } from '../shard-context.ts';
import { ownedTasks } from './heartbeat-request.ts';
import type { StreamsGroup } from './streams-group.ts';
import { MemberState, newStreamsGroupMember, type StreamsGroupMember } from './streams-member.ts';
import {
  memberTombstones,
  newCurrentAssignmentRecord,
  newGroupMetadataRecord,
  newMemberMetadataRecord,
  newTargetAssignmentEpochRecord,
  newTargetAssignmentRecord,
} from './streams-records.ts';
import { inRole, NO_TASKS, someTask } from './tasks.ts';

/** The sender of a heartbeat. */
export interface Sender {
  readonly member: StreamsGroupMember;
  /** The id under which the group knows the member's tasks. It differs when a static member takes the place of another. */
  readonly formerId: string;
}

/** Finds or creates the sender of a heartbeat. Throws KafkaError when the group does not accept it. */
export function admit(
  ctx: ShardContext,
  group: StreamsGroup,
  request: StreamsGroupHeartbeatRequest,
  records: CoordinatorRecord[],
): Sender {
  const { groupId, memberId, instanceId } = request;
  if (request.memberEpoch !== 0) {
    const member = knownMember(group, request);
    validateEpoch(member, request);
    return { member, formerId: memberId };
  }
  const former = instanceId === null ? undefined : group.staticMember(instanceId);
  if (former === undefined) {
    refuseIfFull(ctx, group, memberId);
    return { member: group.members.get(memberId) ?? newStreamsGroupMember(memberId), formerId: memberId };
  }
  requireReleased(former, memberId);
  const member = { ...former, memberId, memberEpoch: 0, previousMemberEpoch: 0 };
  records.push(
    ...memberTombstones(groupId, former.memberId),
    newMemberMetadataRecord(groupId, member),
    newTargetAssignmentRecord(groupId, memberId, group.targets.get(former.memberId) ?? NO_TASKS),
    newCurrentAssignmentRecord(groupId, member),
  );
  return { member, formerId: former.memberId };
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

/** Decides the records when a member leaves. A static member can leave for a while; it keeps its tasks until its session ends. */
export function leave(ctx: ShardContext, group: StreamsGroup, request: StreamsGroupHeartbeatRequest): CoordinatorWrite {
  // The request counts also when the member has been removed already: its error is as fatal as before.
  if (request.shutdownApplication && !group.isEmpty) requestShutdown(ctx, group, request.memberId);
  const member = knownMember(group, request);
  const { memberEpoch } = request;
  if (memberEpoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    ctx.events.add(group.groupId, 'left', 'leaves', member);
    return removeMember(ctx, group, member);
  }
  ctx.events.add(group.groupId, 'left', 'is away for a while and keeps its tasks', member);
  const tasks = new Map([...member.tasks].map(([id, task]) => [id, inRole(task, task.role)]));
  const away = { ...member, memberEpoch, tasks, tasksPendingRevocation: NO_TASKS };
  return { records: [newCurrentAssignmentRecord(group.groupId, away)] };
}

/** Tells all members to stop, until the group is empty. */
export function requestShutdown(ctx: ShardContext, group: StreamsGroup, memberId: string): void {
  if (group.shutdownMemberId !== undefined) return;
  group.shutdownMemberId = memberId;
  ctx.events.add(group.groupId, 'other', 'had a fatal error and asks the whole application to stop', { memberId });
}

function removeMember(ctx: ShardContext, group: StreamsGroup, { memberId }: StreamsGroupMember): CoordinatorWrite {
  const { groupId, metadata } = group;
  const epoch = metadata.epoch + 1;
  const records = [...memberTombstones(groupId, memberId), newGroupMetadataRecord(groupId, { ...metadata, epoch })];
  const isEmpty = group.members.size === 1;
  const text = `is ${isEmpty ? 'empty ' : ''}in epoch ${epoch}`;
  ctx.events.add(groupId, isEmpty ? 'empty' : 'rebalance', text, { generation: epoch });
  // An empty group gets an assignment without a timestamp, so that the next member does not wait for the interval.
  if (isEmpty) records.push(newTargetAssignmentEpochRecord(groupId, epoch, 0));
  return { records };
}

/** Restarts a member's session timer. */
export function scheduleSession(ctx: ShardContext, group: StreamsGroup, memberId: string): void {
  group.sessionOf(memberId).sessionTimer.set(ctx.timers, settingsOf(ctx, group).sessionTimeoutMs, () => {
    expire(ctx, group, memberId, 'it sent no heartbeat in time');
  });
}

/** Starts the rebalance timer of a member that must give up tasks; stops it for any other member. */
export function scheduleRebalanceTimeout(ctx: ShardContext, group: StreamsGroup, member: StreamsGroupMember): void {
  const { memberId, memberEpoch, rebalanceTimeoutMs } = member;
  const { rebalanceTimer } = group.sessionOf(memberId);
  rebalanceTimer.cancel();
  if (member.state !== MemberState.UnrevokedTasks) return;
  rebalanceTimer.set(ctx.timers, rebalanceTimeoutMs, () => {
    if (group.members.get(memberId)?.memberEpoch !== memberEpoch) return;
    expire(ctx, group, memberId, 'it did not give up tasks in time');
  });
}

function expire(ctx: ShardContext, group: StreamsGroup, memberId: string, reason: string): void {
  expireMember(ctx, group, memberId, reason, {
    remove: (member) => removeMember(ctx, group, member),
    restartSession: () => scheduleSession(ctx, group, memberId),
  });
}
