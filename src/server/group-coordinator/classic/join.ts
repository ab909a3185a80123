/** JoinGroup for classic groups. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Random } from '../../../common/base/random.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type { JoinGroupRequest, JoinGroupResponseInput } from '../../../common/protocol/messages/11-join-group.ts';
import { coordinatorErrorCode } from '../../coordinator-common/errors.ts';
import { TimerSlot } from '../../coordinator-common/timer-slot.ts';
import type { CoordinatorRecord, CoordinatorReply, CoordinatorResult } from '../../coordinator-common/types.ts';
import type { Group } from '../group.ts';
import type { ShardContext } from '../shard-context.ts';
import type { GroupRequestContext } from '../types.ts';
import { ClassicGroup } from './classic-group.ts';
import { ClassicGroupMember, copyProtocols, type MemberProtocol } from './classic-group-member.ts';
import { clientReason } from './client-reason.ts';
import {
  completeJoinIfAllJoined,
  joinResponseFor,
  prepareRebalanceOrCompleteJoin,
  rescheduleHeartbeat,
} from './rebalance.ts';
import { newClassicGroupRecord, newEmptyGroupRecord } from './stored-group.ts';

/** Version 0 has no rebalance timeout; the session timeout is used. */
const FIRST_VERSION_WITH_REBALANCE_TIMEOUT = 1;
/** From this version on, a dynamic member must first request its member id (KIP-394). */
const FIRST_VERSION_WITH_REQUIRED_MEMBER_ID = 4;
/** From this version on, a leader can be told to keep the current assignment (KIP-814). */
const FIRST_VERSION_WITH_SKIPPED_ASSIGNMENT = 9;
/** The longest time that a new member waits for a rebalance before it must try again. The value is a constant in Kafka. */
const NEW_MEMBER_JOIN_TIMEOUT_MS = 5 * 60 * 1000;
/** The largest number of pending member ids in a group. When there are more, the oldest is removed. */
const MAX_PENDING_MEMBERS = 10_000;

interface JoinAttempt {
  readonly request: JoinGroupRequest;
  readonly context: GroupRequestContext;
  readonly reply: CoordinatorReply<JoinGroupResponseInput>;
  readonly rebalanceTimeoutMs: number;
  readonly protocols: readonly MemberProtocol[];
}

/** Handles the JoinGroup of a new or returning member. Creates the group when it does not exist. */
export function joinClassicGroup(
  ctx: ShardContext,
  request: JoinGroupRequest,
  context: GroupRequestContext,
  reply: CoordinatorReply<JoinGroupResponseInput>,
): void {
  const { groupId, memberId } = request;
  const existingGroup = ctx.groups.get(groupId);
  const conversionRecords: CoordinatorRecord[] = [];
  let group = existingGroup instanceof ClassicGroup ? existingGroup : undefined;
  if (existingGroup !== undefined && group === undefined) {
    // An empty group of another type becomes a classic group. Share groups stay, because they are not consumer groups.
    if (!existingGroup.isEmpty || existingGroup.type === 'share') {
      reply({ memberId: '', errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL });
      return;
    }
    conversionRecords.push(...existingGroup.tombstones());
  }
  if (group === undefined && memberId !== '') {
    reply({ memberId, errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
    return;
  }
  const rebalanceTimeoutMs =
    context.apiVersion >= FIRST_VERSION_WITH_REBALANCE_TIMEOUT ? request.rebalanceTimeoutMs : request.sessionTimeoutMs;
  const join: JoinAttempt = {
    request,
    context,
    reply,
    rebalanceTimeoutMs,
    protocols: copyProtocols(request.protocols),
  };
  if (group !== undefined) {
    ctx.write(admit(ctx, group, join));
    return;
  }
  existingGroup?.cancelTimers();
  group = new ClassicGroup(groupId, { currentStateTimestampMs: ctx.clock.nowMs() });
  ctx.groups.set(groupId, group);
  const result = admit(ctx, group, join);
  ctx.write(result ?? createGroup(ctx, group, existingGroup, conversionRecords, reply));
}

// Stores the group before its first rebalance, so that it still exists after a restart.
function createGroup(
  ctx: ShardContext,
  group: ClassicGroup,
  replaced: Group | undefined,
  conversionRecords: readonly CoordinatorRecord[],
  reply: CoordinatorReply<JoinGroupResponseInput>,
): CoordinatorResult {
  return {
    records: [...conversionRecords, newEmptyGroupRecord(group)],
    applyRecords: false,
    onWritten: (error) => {
      if (error === undefined) return;
      if (ctx.groups.get(group.groupId) === group && group.state !== 'Dead') {
        group.cancelTimers();
        if (replaced === undefined) ctx.groups.delete(group.groupId);
        else ctx.groups.set(group.groupId, replaced);
      }
      reply({ errorCode: coordinatorErrorCode(error) });
    },
  };
}

function admit(ctx: ShardContext, group: ClassicGroup, join: JoinAttempt): CoordinatorResult {
  const { memberId, protocolType } = join.request;
  const { reply } = join;
  if (!acceptJoiningMember(ctx, group, memberId)) {
    group.remove(memberId);
    reply({ memberId: '', errorCode: ErrorCode.GROUP_MAX_SIZE_REACHED });
    return null;
  }
  if (!group.supportsProtocols(protocolType, join.protocols)) {
    reply({ memberId, errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL });
    return null;
  }
  return memberId === '' ? joinNewMember(ctx, group, join) : joinExistingMember(ctx, group, join);
}

// During PreparingRebalance only members that have rejoined count, so an oversized group shrinks to those that rejoin
// first.
function acceptJoiningMember(ctx: ShardContext, group: ClassicGroup, memberId: string): boolean {
  const { groupMaxSize } = ctx.config;
  const member = group.members.get(memberId);
  switch (group.state) {
    case 'Empty':
    case 'Dead':
      return true;
    case 'PreparingRebalance':
      return (member?.awaitingJoin ?? null) !== null || group.awaitingJoinCount < groupMaxSize;
    default:
      return member !== undefined || group.members.size < groupMaxSize;
  }
}

function joinNewMember(ctx: ShardContext, group: ClassicGroup, join: JoinAttempt): CoordinatorResult {
  const { groupInstanceId, sessionTimeoutMs } = join.request;
  const newMemberId = `${groupInstanceId ?? join.context.clientId}-${randomUuidString(ctx.random)}`;
  if (groupInstanceId !== null) {
    const currentMemberId = group.staticMembers.get(groupInstanceId);
    return currentMemberId === undefined
      ? addMember(ctx, group, join, newMemberId)
      : replaceStaticMember(ctx, group, join, groupInstanceId, currentMemberId, newMemberId);
  }
  ctx.disconnectedMembers?.track({ groupId: group.groupId, memberId: newMemberId }, join.context);
  if (join.context.apiVersion < FIRST_VERSION_WITH_REQUIRED_MEMBER_ID) return addMember(ctx, group, join, newMemberId);
  addPendingMember(ctx, group, newMemberId, sessionTimeoutMs);
  join.reply({ memberId: newMemberId, errorCode: ErrorCode.MEMBER_ID_REQUIRED });
  return null;
}

function addPendingMember(ctx: ShardContext, group: ClassicGroup, memberId: string, sessionTimeoutMs: number): void {
  const oldest = group.pendingMembers.keys().next().value;
  if (group.pendingMembers.size >= MAX_PENDING_MEMBERS && oldest !== undefined) group.removePending(oldest);
  const timer = new TimerSlot();
  group.pendingMembers.set(memberId, timer);
  timer.set(ctx.sessionTimers, sessionTimeoutMs, () => {
    group.removePending(memberId);
    ctx.write(completeJoinIfAllJoined(ctx, group));
  });
}

function addMember(ctx: ShardContext, group: ClassicGroup, join: JoinAttempt, memberId: string): CoordinatorResult {
  const { request, context } = join;
  const member = new ClassicGroupMember({
    memberId,
    groupInstanceId: request.groupInstanceId,
    clientId: context.clientId,
    clientHost: context.clientHost,
    rebalanceTimeoutMs: join.rebalanceTimeoutMs,
    sessionTimeoutMs: request.sessionTimeoutMs,
    protocolType: request.protocolType,
    supportedProtocols: join.protocols,
  });
  member.isNew = true;
  if (group.state === 'PreparingRebalance' && group.previousState === 'Empty') group.newMemberAdded = true;
  group.add(member, join.reply);
  // A new member cannot send heartbeats, because it does not know its id yet. The coordinator cannot tell whether the
  // client is still waiting, so the join times out, and a live client retries.
  rescheduleHeartbeat(ctx, group, member, NEW_MEMBER_JOIN_TIMEOUT_MS);
  ctx.events.recordJoin(group.groupId, member, null, clientReason(request.reason));
  return joinRebalance(ctx, group, memberId, `${memberId} joins`);
}

/** Lets a member wait in the current rebalance, or in a new one. */
function joinRebalance(ctx: ShardContext, group: ClassicGroup, memberId: string, reason: string): CoordinatorResult {
  const result = prepareRebalanceOrCompleteJoin(ctx, group, reason);
  ctx.events.listener.onAwaitingRebalance(group.groupId, memberId);
  return result;
}

function joinExistingMember(ctx: ShardContext, group: ClassicGroup, join: JoinAttempt): CoordinatorResult {
  const { memberId, groupInstanceId } = join.request;
  if (group.pendingMembers.has(memberId)) {
    // Only dynamic members get an id in advance. Kafka returns UNKNOWN_SERVER_ERROR here.
    if (groupInstanceId !== null) throw new KafkaError('UNKNOWN_MEMBER_ID');
    return addMember(ctx, group, join, memberId);
  }
  let member: ClassicGroupMember;
  try {
    member = group.validateMember(memberId, groupInstanceId);
  } catch (error) {
    join.reply({ memberId, errorCode: errorCodeOf(error) });
    return null;
  }
  const isUnchanged = member.matches(join.protocols);
  switch (group.state) {
    case 'PreparingRebalance':
      return updateMember(ctx, group, join, member);
    case 'CompletingRebalance':
      // The member may have missed the response to its first JoinGroup.
      if (!isUnchanged) return updateMember(ctx, group, join, member);
      join.reply(joinResponseFor(group, memberId));
      return null;
    case 'Stable':
      // The leader rejoins when the assignment must change for a reason outside the group, such as new partitions.
      if (group.isLeader(memberId) || !isUnchanged) return updateMember(ctx, group, join, member);
      join.reply(joinResponseFor(group, memberId));
      return null;
    default:
      join.reply({ memberId, errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
      return null;
  }
}

function updateMember(
  ctx: ShardContext,
  group: ClassicGroup,
  join: JoinAttempt,
  member: ClassicGroupMember,
): CoordinatorResult {
  group.updateMember(member, join.protocols, join.rebalanceTimeoutMs, join.request.sessionTimeoutMs, join.reply);
  return joinRebalance(
    ctx,
    group,
    member.memberId,
    `member ${member.memberId} rejoins; ${clientReason(join.request.reason)}`,
  );
}

/**
 * Gives a returning static member its new member id. In a Stable group the member keeps its assignment without a rebalance,
 * if the group's protocol stays the same (KIP-345).
 */
function replaceStaticMember(
  ctx: ShardContext,
  group: ClassicGroup,
  join: JoinAttempt,
  groupInstanceId: string,
  oldMemberId: string,
  newMemberId: string,
): CoordinatorResult {
  const previousLeaderId = group.leaderId;
  const member = group.replaceStaticMember(groupInstanceId, oldMemberId, newMemberId);
  rescheduleHeartbeat(ctx, group, member);
  const before = { ...member };
  const { request, reply, rebalanceTimeoutMs } = join;
  group.updateMember(member, join.protocols, rebalanceTimeoutMs, request.sessionTimeoutMs, reply);
  ctx.events.recordJoin(group.groupId, member, oldMemberId, clientReason(request.reason));
  const reason = `static member ${groupInstanceId} rejoins as ${newMemberId}`;
  if (group.state !== 'Stable' || group.selectProtocol() !== group.protocolName)
    return joinRebalance(ctx, group, newMemberId, reason);
  return {
    records: [newClassicGroupRecord(group)],
    applyRecords: false,
    onWritten: (error) => {
      if (error === undefined) {
        group.completeJoin(
          member,
          staticRejoinResponse(group, member.memberId, previousLeaderId, join.context.apiVersion),
        );
        return;
      }
      if (group.members.get(newMemberId) !== member) return;
      // The new id was not stored and is lost after a restart, so the old id must stay valid.
      const { generationId, protocolType, protocolName } = group;
      const errorCode = coordinatorErrorCode(error);
      group.completeJoin(member, {
        errorCode,
        generationId,
        protocolType,
        protocolName,
        leader: previousLeaderId ?? '',
      });
      group.updateMember(member, before.supportedProtocols, before.rebalanceTimeoutMs, before.sessionTimeoutMs, null);
      rescheduleHeartbeat(ctx, group, group.replaceStaticMember(groupInstanceId, newMemberId, oldMemberId));
    },
  };
}

// Before version 9 a returning leader would compute an assignment that nobody needs. So the response names the old member id
// as leader.
function staticRejoinResponse(
  group: ClassicGroup,
  memberId: string,
  previousLeaderId: string | null,
  apiVersion: number,
): JoinGroupResponseInput {
  if (apiVersion < FIRST_VERSION_WITH_SKIPPED_ASSIGNMENT) {
    return { ...joinResponseFor(group, memberId), leader: previousLeaderId ?? '', members: [] };
  }
  return { ...joinResponseFor(group, memberId), skipAssignment: group.isLeader(memberId) };
}

/** Formats a random UUID (version 4) with dashes, for the end of a member id. */
function randomUuidString(random: Random): string {
  const bytes = random.bytes(16);
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  const hex = bytes.toString('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}
