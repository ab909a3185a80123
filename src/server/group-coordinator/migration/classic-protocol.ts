/**
 * JoinGroup, SyncGroup, Heartbeat and LeaveGroup. Members that use the classic protocol are in classic groups. While a group
 * changes its protocol, they can also be in consumer groups (KIP-848).
 */

import type { JoinGroupRequest, JoinGroupResponseInput } from '../../../common/protocol/messages/11-join-group.ts';
import type { HeartbeatRequest } from '../../../common/protocol/messages/12-heartbeat.ts';
import type { LeaveGroupResponseInput } from '../../../common/protocol/messages/13-leave-group.ts';
import type { SyncGroupRequest, SyncGroupResponseInput } from '../../../common/protocol/messages/14-sync-group.ts';
import type { CoordinatorReply } from '../../coordinator-common/types.ts';
import { joinClassicGroup } from '../classic/join.ts';
import { type LeavingMember, leaveClassicGroup } from '../classic/leave.ts';
import { heartbeatClassicGroup, syncClassicGroup } from '../classic/sync.ts';
import { ConsumerGroup } from '../consumer/consumer-group.ts';
import type { ShardContext } from '../shard-context.ts';
import type { GroupRequestContext } from '../types.ts';
import { heartbeatConsumerGroup, joinConsumerGroup, leaveConsumerGroup, syncConsumerGroup } from './classic-members.ts';

/** Handles the JoinGroup of a new or returning member. Throws KafkaError when a consumer group does not accept it. */
export function joinGroup(
  ctx: ShardContext,
  request: JoinGroupRequest,
  context: GroupRequestContext,
  reply: CoordinatorReply<JoinGroupResponseInput>,
): void {
  const group = ctx.groups.get(request.groupId);
  if (group instanceof ConsumerGroup && !group.isEmpty) joinConsumerGroup(ctx, group, request, context, reply);
  else joinClassicGroup(ctx, request, context, reply);
}

/** Responds with the member's assignment. */
export function syncGroup(
  ctx: ShardContext,
  request: SyncGroupRequest,
  reply: CoordinatorReply<SyncGroupResponseInput>,
): void {
  const group = ctx.groups.get(request.groupId);
  if (group instanceof ConsumerGroup) syncConsumerGroup(ctx, group, request, reply);
  else syncClassicGroup(ctx, request, reply);
}

/** Keeps a member's session alive. Returns an error code; REBALANCE_IN_PROGRESS tells the member to rejoin. */
export function heartbeat(ctx: ShardContext, request: HeartbeatRequest): number {
  const group = ctx.groups.get(request.groupId);
  if (group instanceof ConsumerGroup) return heartbeatConsumerGroup(ctx, group, request);
  return heartbeatClassicGroup(ctx, request);
}

/** Removes members, each with its own error code. The request comes from a member or from an administrator. */
export function leaveGroup(
  ctx: ShardContext,
  groupId: string,
  leaving: readonly LeavingMember[],
  reply: CoordinatorReply<LeaveGroupResponseInput>,
): void {
  const group = ctx.groups.get(groupId);
  if (group instanceof ConsumerGroup) leaveConsumerGroup(ctx, group, leaving, reply);
  else leaveClassicGroup(ctx, groupId, leaving, reply);
}
