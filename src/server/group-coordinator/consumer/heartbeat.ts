/** ConsumerGroupHeartbeat (KIP-848). A member joins, reports its subscription and its partitions, and gets its assignment. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { randomUuid } from '../../../common/base/random.ts';
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponseInput,
} from '../../../common/protocol/messages/68-consumer-group-heartbeat.ts';
import { coordinatorErrorCode } from '../../coordinator-common/errors.ts';
import type { CoordinatorRecord, CoordinatorReply, CoordinatorWrite } from '../../coordinator-common/types.ts';
import { NOT_RESUMED, type Resumption } from '../member-connections.ts';
import { replaceClassicGroup } from '../migration/upgrade.ts';
import { fencedEpochError, requireNotEmpty } from '../modern/errors.ts';
import { hasSamePartitions, listPartitions, sortedNames } from '../modern/partitions.ts';
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH, validateStaticMember } from '../modern/static-members.ts';
import type { ShardContext } from '../shard-context.ts';
import type { GroupRequestContext } from '../types.ts';
import { ConsumerGroup } from './consumer-group.ts';
import { type ConsumerGroupMember, hasSameAssignment, LEAVE_GROUP_MEMBER_EPOCH } from './consumer-member.ts';
import { heartbeatIntervalMs } from './intervals.ts';
import { type MemberUpdate, maybeReconcile, updateSubscription } from './member-update.ts';
import { leave } from './membership.ts';
import type { OwnedPartitions } from './reconcile.ts';
import { type SubscribedMember, subscribeDynamic, subscribeStatic } from './subscribe.ts';
import { updateTargetAssignment } from './target-assignment.ts';
import { scheduleResolution } from './topics/regex-subscription.ts';

/** From this version on, a member creates its own member id. */
const FIRST_VERSION_WITH_REQUIRED_MEMBER_ID = 1;

interface HeartbeatResult extends CoordinatorWrite {
  readonly response: ConsumerGroupHeartbeatResponseInput;
}

/** Checks the fields of the request. Throws INVALID_REQUEST or UNSUPPORTED_ASSIGNOR. */
export function validateHeartbeat(
  request: ConsumerGroupHeartbeatRequest,
  apiVersion: number,
  assignors: readonly string[],
): void {
  const { memberId, memberEpoch, serverAssignor } = request;
  const needsMemberId = apiVersion >= FIRST_VERSION_WITH_REQUIRED_MEMBER_ID || memberEpoch > 0 || memberEpoch === -1;
  if (needsMemberId) requireNotEmpty(memberId, 'MemberId');
  requireNotEmpty(request.groupId, 'GroupId');
  requireNotEmpty(request.instanceId, 'InstanceId');
  requireNotEmpty(request.rackId, 'RackId');
  if (memberEpoch === 0) validateJoin(request);
  else if (memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    if (request.instanceId === null) throw new KafkaError('INVALID_REQUEST', "InstanceId can't be null.");
  } else if (memberEpoch < LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    throw new KafkaError('INVALID_REQUEST', 'MemberEpoch is invalid.');
  }
  if (serverAssignor !== null && !assignors.includes(serverAssignor)) {
    const supported = assignors.join(', ');
    const message = `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${supported}.`;
    throw new KafkaError('UNSUPPORTED_ASSIGNOR', message);
  }
}

function validateJoin(request: ConsumerGroupHeartbeatRequest): void {
  if (request.rebalanceTimeoutMs === -1) {
    throw new KafkaError('INVALID_REQUEST', 'RebalanceTimeoutMs must be provided in first request.');
  }
  if (request.topicPartitions === null || request.topicPartitions.length > 0) {
    throw new KafkaError('INVALID_REQUEST', 'TopicPartitions must be empty when (re-)joining.');
  }
  if (request.subscribedTopicNames === null && request.subscribedTopicRegex === null) {
    const message = 'Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.';
    throw new KafkaError('INVALID_REQUEST', message);
  }
}

/** Handles a heartbeat. Throws KafkaError when the group does not accept the member. */
export function consumerGroupHeartbeat(
  ctx: ShardContext,
  request: ConsumerGroupHeartbeatRequest,
  context: GroupRequestContext,
  reply: CoordinatorReply<ConsumerGroupHeartbeatResponseInput>,
): void {
  const { memberEpoch } = request;
  const isLeaving = memberEpoch === LEAVE_GROUP_MEMBER_EPOCH || memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH;
  const resumption = ctx.disconnectedMembers?.onHeartbeat(request, context);
  const result = isLeaving
    ? handleLeave(ctx, request)
    : handleHeartbeat(ctx, request, context, (ctx.config.hasQuickHeartbeats && resumption) || NOT_RESUMED);
  ctx.write(result, (error) =>
    reply(error === undefined ? result.response : { errorCode: coordinatorErrorCode(error) }),
  );
}

function handleLeave(ctx: ShardContext, request: ConsumerGroupHeartbeatRequest): HeartbeatResult {
  const { groupId, memberId, memberEpoch } = request;
  const group = ctx.groups.get(groupId);
  if (group === undefined) throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} not found.`);
  if (!(group instanceof ConsumerGroup)) throw notConsumerGroup(groupId);
  return { response: { memberId, memberEpoch }, ...leave(ctx, group, request) };
}

/**
 * The heartbeat interval of a test broker makes librdkafka time out, and it then repeats its request unchanged on a
 * new connection. So a resumed heartbeat gets the epoch and the assignment that the member may have missed. Its
 * assignment does not move on meanwhile, because librdkafka would not acknowledge the return to one that it still has.
 */
function handleHeartbeat(
  ctx: ShardContext,
  request: ConsumerGroupHeartbeatRequest,
  context: GroupRequestContext,
  { isResumed, resumedCount }: Resumption,
): HeartbeatResult {
  const { groupId, memberEpoch } = request;
  const records: CoordinatorRecord[] = [];
  const group = findGroup(ctx, groupId, memberEpoch === 0, records);
  group.throwIfFull(ctx, request.memberId);
  const memberId = request.memberId || randomUuid(ctx.random);
  const { member, replacedId } = subscribe(group, request, memberId, isResumed, records);
  const updatedMember = withRequestFields(member, request, context);
  const update: MemberUpdate = { member, updatedMember, replacedId, ownedPartitions: request.topicPartitions };
  const subscriptionUpdate = updateSubscription(ctx, group, update, records);
  const target = updateTargetAssignment(ctx, subscriptionUpdate.pending, memberId, records);
  // A client that reconnects for each heartbeat must move on nevertheless.
  const mayBeBehind = resumedCount === 1 || memberEpoch < member.memberEpoch;
  const isRepeated =
    isResumed && mayBeBehind && request.topicPartitions === null && !subscriptionUpdate.hasSubscriptionChanged;
  const next = isRepeated ? updatedMember : maybeReconcile(ctx, subscriptionUpdate, update, target, records);
  const includesAssignment =
    memberEpoch === 0 || isResumed || isFullRequest(request) || hasAssignmentChanged(member, next);
  return {
    records,
    // The records may have created a new group object, so get the group again.
    onApplied: () =>
      withGroup(ctx, groupId, (applied) => {
        applied.scheduleSessionTimeout(ctx, memberId);
        if (!hasSameAssignment(updatedMember, next)) applied.scheduleRebalanceTimeout(ctx, next);
        if (subscriptionUpdate.regexesToResolve !== undefined)
          scheduleResolution(ctx, applied, subscriptionUpdate.regexesToResolve, context.access);
        if (applied !== group) startSessions(ctx, applied);
      }),
    response: {
      memberId,
      memberEpoch: next.memberEpoch,
      heartbeatIntervalMs: heartbeatIntervalMs(ctx, group, resumedCount > 0),
      ...(includesAssignment ? { assignment: { topicPartitions: listPartitions(next.assignedPartitions) } } : {}),
    },
  };
}

function withGroup(ctx: ShardContext, groupId: string, run: (group: ConsumerGroup) => void): void {
  const group = ctx.groups.get(groupId);
  if (group instanceof ConsumerGroup) run(group);
}

// Members from a former classic group keep their own session timeouts.
function startSessions(ctx: ShardContext, group: ConsumerGroup): void {
  for (const { memberId, classicMemberMetadata } of group.members.values()) {
    if (classicMemberMetadata === null || group.timersOf(memberId).session.isSet) continue;
    group.scheduleSessionTimeout(ctx, memberId, classicMemberMetadata.sessionTimeoutMs);
  }
}

// A member sends all fields when it joins and after an error. The response then contains the full assignment.
function isFullRequest(request: ConsumerGroupHeartbeatRequest): boolean {
  const hasSubscription = request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null;
  return request.rebalanceTimeoutMs !== -1 && hasSubscription && request.topicPartitions !== null;
}

function hasAssignmentChanged(before: ConsumerGroupMember, after: ConsumerGroupMember): boolean {
  return !hasSamePartitions(before.assignedPartitions, after.assignedPartitions);
}

function findGroup(
  ctx: ShardContext,
  groupId: string,
  mayCreate: boolean,
  records: CoordinatorRecord[],
): ConsumerGroup {
  const group = ctx.groups.get(groupId);
  if (group instanceof ConsumerGroup) return group;
  if (group === undefined) {
    if (mayCreate) return new ConsumerGroup(groupId);
    throw new KafkaError('GROUP_ID_NOT_FOUND', `Consumer group ${groupId} not found.`);
  }
  const replacement = mayCreate ? replaceClassicGroup(ctx, group, records) : undefined;
  if (replacement === undefined) throw notConsumerGroup(groupId);
  return replacement;
}

function notConsumerGroup(groupId: string): KafkaError {
  return new KafkaError('GROUP_ID_NOT_FOUND', `Group ${groupId} is not a consumer group.`);
}

function subscribe(
  group: ConsumerGroup,
  request: ConsumerGroupHeartbeatRequest,
  memberId: string,
  isResumed: boolean,
  records: CoordinatorRecord[],
): SubscribedMember {
  const { instanceId, memberEpoch, topicPartitions } = request;
  const isJoining = memberEpoch === 0;
  if (instanceId !== null && isJoining) return subscribeStatic(group, memberId, instanceId, false, records);
  const subscriber =
    instanceId === null
      ? subscribeDynamic(group, memberId, isJoining)
      : { member: validateStaticMember(group, instanceId, memberId), replacedId: null };
  validateEpoch(subscriber.member, memberEpoch, topicPartitions, isResumed);
  return subscriber;
}

// A member that missed the last response still sends its previous epoch and the partitions that it had then.
function validateEpoch(
  member: ConsumerGroupMember,
  received: number,
  owned: OwnedPartitions | null,
  isResumed: boolean,
): void {
  if (received === 0 || received === member.memberEpoch) return;
  const isRetry =
    owned === null ? isResumed : (isResumed || received === member.previousMemberEpoch) && isSubset(owned, member);
  if (isRetry && received < member.memberEpoch) return;
  throw fencedEpochError('consumer', received, member.memberEpoch);
}

function isSubset(owned: OwnedPartitions, member: ConsumerGroupMember): boolean {
  return owned.every(({ topicId, partitions }) => {
    const assigned = member.assignedPartitions.get(topicId);
    return assigned !== undefined && partitions.every((partition) => assigned.has(partition));
  });
}

function withRequestFields(
  member: ConsumerGroupMember,
  request: ConsumerGroupHeartbeatRequest,
  context: GroupRequestContext,
): ConsumerGroupMember {
  const { subscribedTopicNames, rebalanceTimeoutMs } = request;
  return {
    ...member,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? member.serverAssignor,
    subscribedTopicNames:
      subscribedTopicNames === null ? member.subscribedTopicNames : sortedNames(subscribedTopicNames),
    subscribedTopicRegex: request.subscribedTopicRegex ?? member.subscribedTopicRegex,
    clientId: context.clientId,
    clientHost: context.clientHost,
    classicMemberMetadata: null,
  };
}
