/** JoinGroup, SyncGroup, Heartbeat and LeaveGroup for classic-protocol members of consumer groups (KIP-848). */

import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { randomUuid } from '../../../common/base/random.ts';
import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type { JoinGroupRequest, JoinGroupResponseInput } from '../../../common/protocol/messages/11-join-group.ts';
import type { HeartbeatRequest } from '../../../common/protocol/messages/12-heartbeat.ts';
import type { LeaveGroupResponseInput } from '../../../common/protocol/messages/13-leave-group.ts';
import type { SyncGroupRequest, SyncGroupResponseInput } from '../../../common/protocol/messages/14-sync-group.ts';
import { coordinatorErrorCode } from '../../coordinator-common/errors.ts';
import type { CoordinatorRecord, CoordinatorReply, CoordinatorWrite } from '../../coordinator-common/types.ts';
import { copyProtocols, type MemberProtocol } from '../classic/classic-group-member.ts';
import { clientReason } from '../classic/client-reason.ts';
import type { LeavingMember } from '../classic/leave.ts';
import { CONSUMER_PROTOCOL_TYPE } from '../classic/subscription.ts';
import type { ConsumerGroup } from '../consumer/consumer-group.ts';
import { type ClassicMemberMetadata, type ConsumerGroupMember, isReconciledTo } from '../consumer/consumer-member.ts';
import { isAssignmentDelayed } from '../consumer/intervals.ts';
import { type MemberUpdate, maybeReconcile, updateSubscription } from '../consumer/member-update.ts';
import { removeMembers, scheduleJoinTimeout, scheduleSyncTimeout } from '../consumer/membership.ts';
import type { OwnedPartitions } from '../consumer/reconcile.ts';
import { subscribeDynamic, subscribeStatic } from '../consumer/subscribe.ts';
import { currentTargetAssignment, updateTargetAssignment } from '../consumer/target-assignment.ts';
import { scheduleResolution } from '../consumer/topics/regex-subscription.ts';
import { sortedNames } from '../modern/partitions.ts';
import { validateStaticMember } from '../modern/static-members.ts';
import type { ShardContext } from '../shard-context.ts';
import type { GroupMetadataView, GroupRequestContext } from '../types.ts';
import { encodeAssignment, readSubscription } from './classic-assignment.ts';
import { canDowngradeReplacing, downgrade } from './downgrade.ts';

/** Version 0 has no rebalance timeout; the session timeout is used. */
const FIRST_VERSION_WITH_REBALANCE_TIMEOUT = 1;
/** From this version on, a dynamic member must first request its member id (KIP-394). */
const FIRST_VERSION_WITH_REQUIRED_MEMBER_ID = 4;

/**
 * Adds a member of the classic protocol to a consumer group with members. It never becomes the leader, because the
 * coordinator computes the assignment. Throws KafkaError when the group does not accept the member.
 */
export function joinConsumerGroup(
  ctx: ShardContext,
  group: ConsumerGroup,
  request: JoinGroupRequest,
  context: GroupRequestContext,
  reply: CoordinatorReply<JoinGroupResponseInput>,
): void {
  const { groupInstanceId } = request;
  throwIfMigrationDisabled(ctx, group);
  const isUnknownMember = request.memberId === '';
  const memberId = isUnknownMember ? randomUuid(ctx.random) : request.memberId;
  group.throwIfFull(ctx, memberId);
  const protocols = copyProtocols(request.protocols);
  const names = protocols.map(({ name }) => name);
  if (!group.supportsClassicProtocols(request.protocolType, names)) {
    throw new KafkaError('INCONSISTENT_GROUP_PROTOCOL', `Member ${memberId}'s protocols are not supported.`);
  }
  if (isUnknownMember && groupInstanceId === null && context.apiVersion >= FIRST_VERSION_WITH_REQUIRED_MEMBER_ID) {
    reply({ memberId, errorCode: ErrorCode.MEMBER_ID_REQUIRED });
    return;
  }
  const result = handleJoin(ctx, group, { request, context, memberId, isUnknownMember, protocols });
  ctx.write(result, (error) => {
    if (error !== undefined) reply({ errorCode: coordinatorErrorCode(error) });
    else reply(result.response);
  });
}

function throwIfMigrationDisabled({ config }: ShardContext, { groupId }: ConsumerGroup): void {
  const { canUpgrade, canDowngrade } = config.consumerMigrationPolicy;
  if (canUpgrade || canDowngrade) return;
  const prefix = `Cannot join the consumer group ${groupId} with the classic protocol`;
  throw new KafkaError('INCONSISTENT_GROUP_PROTOCOL', `${prefix} because the group migration is disabled.`);
}

interface JoinAttempt {
  readonly request: JoinGroupRequest;
  readonly context: GroupRequestContext;
  readonly memberId: string;
  /** True when the request has no member id. */
  readonly isUnknownMember: boolean;
  readonly protocols: readonly MemberProtocol[];
}

interface JoinResult extends CoordinatorWrite {
  readonly response: JoinGroupResponseInput;
}

function handleJoin(ctx: ShardContext, group: ConsumerGroup, join: JoinAttempt): JoinResult {
  const { request, memberId, protocols } = join;
  const { groupId } = group;
  const records: CoordinatorRecord[] = [];
  const subscription = readSubscription(protocols[0]?.metadata ?? EMPTY_BUFFER);
  const { member, replacedId } = subscribe(group, join, records);
  const replaced = replacedId === null ? undefined : group.members.get(replacedId);
  const updatedMember = withRequestFields(member, join, subscription);
  const owned = ownedPartitions(subscription.ownedPartitions, ctx.metadata);
  const update: MemberUpdate = { member, updatedMember, replacedId, ownedPartitions: owned };
  const canDowngrade = canDowngradeReplacing(ctx, group, replaced);
  const subscriptionUpdate = updateSubscription(ctx, group, update, records);
  const protocolName = protocols[0]?.name ?? '';
  const respond = (next: ConsumerGroupMember) => ({
    memberId,
    generationId: next.memberEpoch,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    protocolName,
  });
  if (canDowngrade && replacedId !== null) {
    const { pending } = subscriptionUpdate;
    const isStale = group.assignmentEpoch < pending.groupEpoch;
    const next = isStale
      ? updatedMember
      : maybeReconcile(ctx, subscriptionUpdate, update, currentTargetAssignment(pending, memberId), records);
    const reason = `Downgrade group ${groupId} from consumer to classic with stale assignment.`;
    // Kafka makes the group Stable, and so never tells a member about the partitions that it still waits for.
    const isReconciling = [...group.members.values()].some(
      (other) => other !== replaced && !isReconciledTo(other, group.assignmentEpoch),
    );
    const rebalanceReason = isStale || isReconciling ? reason : null;
    const change = downgrade(ctx, group, {
      leaving: [],
      joining: { member: next, replacedId },
      rebalanceReason,
      records,
    });
    return { ...change, response: respond(next) };
  }
  const target = updateTargetAssignment(ctx, subscriptionUpdate.pending, memberId, records);
  const next = maybeReconcile(ctx, subscriptionUpdate, update, target, records);
  return {
    records,
    onApplied: () => {
      if (subscriptionUpdate.regexesToResolve !== undefined)
        scheduleResolution(ctx, group, subscriptionUpdate.regexesToResolve, join.context.access);
    },
    onWritten: (error) => {
      const currentMember = group.members.get(memberId);
      if (error !== undefined || currentMember === undefined || ctx.groups.get(groupId) !== group) return;
      group.timersOf(memberId).join.cancel();
      group.scheduleSessionTimeout(ctx, memberId, request.sessionTimeoutMs);
      scheduleSyncTimeout(ctx, group, currentMember);
    },
    response: respond(next),
  };
}

function subscribe(group: ConsumerGroup, join: JoinAttempt, records: CoordinatorRecord[]) {
  const { memberId, isUnknownMember } = join;
  const { groupInstanceId } = join.request;
  if (groupInstanceId === null) return subscribeDynamic(group, memberId, true);
  if (isUnknownMember) return subscribeStatic(group, memberId, groupInstanceId, true, records);
  return { member: validateStaticMember(group, groupInstanceId, memberId), replacedId: null };
}

function withRequestFields(
  member: ConsumerGroupMember,
  { request, context, protocols }: JoinAttempt,
  subscription: ReturnType<typeof readSubscription>,
): ConsumerGroupMember {
  const { groupInstanceId, sessionTimeoutMs } = request;
  const rebalanceTimeoutMs =
    context.apiVersion >= FIRST_VERSION_WITH_REBALANCE_TIMEOUT ? request.rebalanceTimeoutMs : sessionTimeoutMs;
  return {
    ...member,
    instanceId: groupInstanceId ?? member.instanceId,
    rackId: subscription.rackId || member.rackId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : rebalanceTimeoutMs,
    subscribedTopicNames: sortedNames(subscription.topics),
    subscribedTopicRegex: '',
    clientId: context.clientId,
    clientHost: context.clientHost,
    classicMemberMetadata: { sessionTimeoutMs, supportedProtocols: protocols },
  };
}

function ownedPartitions(
  owned: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
  metadata: GroupMetadataView,
): OwnedPartitions {
  return owned.flatMap(({ topic, partitions }) => {
    const topicId = metadata.topicId(topic);
    return topicId === undefined ? [] : [{ topicId, partitions }];
  });
}

/** Returns the assignment of a classic-protocol member. Throws KafkaError when the request's data is wrong or outdated. */
export function syncConsumerGroup(
  ctx: ShardContext,
  group: ConsumerGroup,
  request: SyncGroupRequest,
  reply: CoordinatorReply<SyncGroupResponseInput>,
): void {
  const { protocolType, protocolName } = request;
  const { member, classic } = classicMember(group, request);
  const [first] = classic.supportedProtocols;
  const isSameType = protocolType === null || protocolType === CONSUMER_PROTOCOL_TYPE;
  const isSameName = protocolName === null || protocolName === first?.name;
  if (!isSameType || !isSameName) throw new KafkaError('INCONSISTENT_GROUP_PROTOCOL');
  // A member with partitions to revoke rejoins after revoking them.
  if (group.assignmentEpoch > member.memberEpoch && member.state !== 'unrevokedPartitions') {
    scheduleJoinTimeout(ctx, group, member);
    throw new KafkaError('REBALANCE_IN_PROGRESS');
  }
  const metadata = first?.metadata ?? EMPTY_BUFFER;
  const assignment = encodeAssignment(member.assignedPartitions, metadata, ctx.metadata);
  group.timersOf(member.memberId).sync.cancel();
  group.scheduleSessionTimeout(ctx, member.memberId, classic.sessionTimeoutMs);
  reply({ protocolType, protocolName, assignment });
}

/**
 * Keeps the session of a classic-protocol member alive. Returns an error code; REBALANCE_IN_PROGRESS tells it to rejoin.
 * Throws KafkaError when the member's data is wrong or outdated.
 */
export function heartbeatConsumerGroup(ctx: ShardContext, group: ConsumerGroup, request: HeartbeatRequest): number {
  const { member, classic } = classicMember(group, request);
  group.scheduleSessionTimeout(ctx, member.memberId, classic.sessionTimeoutMs);
  // Without a member of the consumer protocol, only a join computes the target assignment. Kafka waits for one for ever.
  const needsJoin = group.classicMemberCount === group.members.size && !isAssignmentDelayed(ctx, group);
  const mustRejoin =
    member.memberEpoch < (needsJoin ? group.groupEpoch : group.assignmentEpoch) ||
    member.state === 'unrevokedPartitions' ||
    (member.state === 'unreleasedPartitions' && !group.waitingOnUnreleasedPartition(member));
  if (!mustRejoin) return ErrorCode.NONE;
  scheduleJoinTimeout(ctx, group, member);
  return ErrorCode.REBALANCE_IN_PROGRESS;
}

interface ClassicRequest {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly generationId: number;
}

function classicMember(
  group: ConsumerGroup,
  { memberId, groupInstanceId, generationId }: ClassicRequest,
): { member: ConsumerGroupMember; classic: ClassicMemberMetadata } {
  const member =
    groupInstanceId === null ? group.member(memberId) : validateStaticMember(group, groupInstanceId, memberId);
  const classic = member.classicMemberMetadata;
  if (classic === null) {
    throw new KafkaError('UNKNOWN_MEMBER_ID', `Member ${memberId} does not use the classic protocol.`);
  }
  if (member.memberEpoch !== generationId) throw new KafkaError('ILLEGAL_GENERATION');
  return { member, classic };
}

/** Removes members of both protocols, each with its own error code. */
export function leaveConsumerGroup(
  ctx: ShardContext,
  group: ConsumerGroup,
  leaving: readonly LeavingMember[],
  reply: CoordinatorReply<LeaveGroupResponseInput>,
): void {
  const leavingMembers = new Set<ConsumerGroupMember>();
  const members = leaving.map(({ memberId, groupInstanceId, reason }) => {
    let errorCode: number = ErrorCode.NONE;
    try {
      const member = leavingMember(group, memberId, groupInstanceId);
      leavingMembers.add(member);
      ctx.events.add(group.groupId, 'left', `leaves; ${clientReason(reason)}`, member);
    } catch (error) {
      errorCode = errorCodeOf(error);
    }
    return { memberId, groupInstanceId, errorCode };
  });
  ctx.write(removeMembers(ctx, group, [...leavingMembers]), (error) => {
    reply(error === undefined ? { members } : { errorCode: coordinatorErrorCode(error) });
  });
}

// An administrator identifies static members only by their instance id (KIP-345).
function leavingMember(group: ConsumerGroup, memberId: string, instanceId: string | null): ConsumerGroupMember {
  if (instanceId === null) return group.member(memberId);
  return validateStaticMember(group, instanceId, memberId || (group.staticMembers.get(instanceId) ?? ''));
}
