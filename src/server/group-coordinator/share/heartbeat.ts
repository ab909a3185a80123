/** ShareGroupHeartbeat (KIP-932). Members share partitions, so a member gets its target at once and revokes nothing. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponseInput,
} from '../../../common/protocol/messages/76-share-group-heartbeat.ts';
import { coordinatorErrorCode } from '../../coordinator-common/errors.ts';
import type { CoordinatorRecord, CoordinatorReply, CoordinatorWrite } from '../../coordinator-common/types.ts';
import { fencedEpochError, requireNotEmpty } from '../modern/errors.ts';
import {
  existingTopicIds,
  filterTopics,
  hasSamePartitions,
  hasSameTopics,
  NO_PARTITIONS,
  namedPartitions,
  type PartitionsByTopicId,
  sortedNames,
  toTopicPartitions,
} from '../modern/partitions.ts';
import { assignmentDelayMs, groupSettingsOf } from '../modern/settings.ts';
import type { ShardContext } from '../shard-context.ts';
import type { GroupRequestContext } from '../types.ts';
import { findShareGroup, requireShareGroup, ShareGroup } from './share-group.ts';
import type { ShareGroupMember } from './share-member.ts';
import {
  newCurrentAssignmentRecord,
  newGroupEpochRecord,
  newMemberMetadataRecord,
  newTargetAssignmentEpochRecord,
  newTargetAssignmentRecord,
} from './share-records.ts';
import { assignSimple, SIMPLE_ASSIGNOR } from './simple-assignor.ts';
import {
  initializeState,
  isBeingInitialized,
  type PartitionStartOffset,
  uninitializedPartitions,
} from './state-partitions.ts';

const JOIN_EPOCH = 0;
const LEAVE_EPOCH = -1;
const MIN_HEARTBEAT_INTERVAL_MS = 50;

interface HeartbeatResult extends CoordinatorWrite {
  readonly response: ShareGroupHeartbeatResponseInput;
}

/** The group as a whole after a heartbeat. */
interface GroupUpdate {
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  /** The target of the member that sent the heartbeat. */
  readonly target: PartitionsByTopicId;
  /** The partitions to initialise now. */
  readonly partitionsToInitialize: readonly PartitionStartOffset[];
  readonly uninitializedSinceMs: number | undefined;
}

/** Handles a heartbeat. Throws KafkaError when the request is not valid or the group does not accept the member. */
export function shareGroupHeartbeat(
  ctx: ShardContext,
  request: ShareGroupHeartbeatRequest,
  context: GroupRequestContext,
  reply: CoordinatorReply<ShareGroupHeartbeatResponseInput>,
): void {
  validateHeartbeat(request);
  ctx.disconnectedMembers?.onHeartbeat(request, context);
  const result =
    request.memberEpoch === LEAVE_EPOCH ? handleLeave(ctx, request) : handleHeartbeat(ctx, request, context);
  ctx.write(result, (error) =>
    reply(error === undefined ? result.response : { errorCode: coordinatorErrorCode(error) }),
  );
}

function validateHeartbeat(request: ShareGroupHeartbeatRequest): void {
  requireNotEmpty(request.memberId, 'MemberId');
  requireNotEmpty(request.groupId, 'GroupId');
  requireNotEmpty(request.rackId, 'RackId');
  if (request.memberEpoch < LEAVE_EPOCH) throw new KafkaError('INVALID_REQUEST', 'MemberEpoch is invalid.');
  if (request.memberEpoch === JOIN_EPOCH && !request.subscribedTopicNames?.length) {
    throw new KafkaError('INVALID_REQUEST', 'SubscribedTopicNames must be set in first request.');
  }
}

function handleLeave(ctx: ShardContext, { groupId, memberId }: ShareGroupHeartbeatRequest): HeartbeatResult {
  const group = requireShareGroup(ctx, groupId);
  return { response: { memberId, memberEpoch: LEAVE_EPOCH }, ...group.leave(ctx, group.member(memberId)) };
}

function handleHeartbeat(
  ctx: ShardContext,
  request: ShareGroupHeartbeatRequest,
  context: GroupRequestContext,
): HeartbeatResult {
  const { groupId, memberId, memberEpoch, subscribedTopicNames } = request;
  const isJoining = memberEpoch === JOIN_EPOCH;
  const group = findShareGroup(ctx, groupId) ?? (isJoining ? new ShareGroup(groupId) : undefined);
  if (group === undefined) throw new KafkaError('GROUP_ID_NOT_FOUND', `Share group ${groupId} not found.`);
  group.throwIfFull(ctx, memberId);
  const member = isJoining ? group.memberOrNew(memberId) : group.member(memberId);
  if (!isJoining) validateEpoch(member, memberEpoch);
  const updated: ShareGroupMember = {
    ...member,
    rackId: request.rackId ?? member.rackId,
    clientId: context.clientId,
    clientHost: context.clientHost,
    subscribedTopicNames:
      subscribedTopicNames === null ? member.subscribedTopicNames : sortedNames(subscribedTopicNames),
  };
  if (!group.members.has(memberId)) ctx.events.recordJoin(groupId, updated, null);
  const hasNewTopics = !hasSameTopics(member, updated);
  const records = hasNewTopics || !isSameClient(member, updated) ? [newMemberMetadataRecord(groupId, updated)] : [];
  const update = updateGroup(ctx, group, updated, hasNewTopics, records);
  const isUpToDate = member.memberEpoch === update.assignmentEpoch && update.groupEpoch === group.groupEpoch;
  const next = isUpToDate ? updated : reconcile(ctx, groupId, updated, update, records);
  const initialization =
    update.partitionsToInitialize.length === 0 ? undefined : initializeState(ctx, group, update.partitionsToInitialize);
  records.push(...(initialization?.records ?? []));
  // A member that missed the last response has not seen its assignment.
  const includesAssignment =
    subscribedTopicNames !== null ||
    memberEpoch !== member.memberEpoch ||
    next.assignedPartitions !== member.assignedPartitions;
  return {
    records,
    onApplied: () => {
      const applied = requireShareGroup(ctx, groupId);
      applied.uninitializedSinceMs = update.uninitializedSinceMs;
      applied.scheduleSessionTimeout(ctx, memberId);
      initialization?.onApplied();
    },
    onWritten: (error) => initialization?.onWritten(error),
    response: {
      memberId,
      memberEpoch: next.memberEpoch,
      heartbeatIntervalMs: heartbeatIntervalMs(ctx, group, update, next),
      assignment: includesAssignment ? { topicPartitions: toTopicPartitions(next.assignedPartitions) } : null,
    },
  };
}

function isSameClient(a: ShareGroupMember, b: ShareGroupMember): boolean {
  return a.rackId === b.rackId && a.clientId === b.clientId && a.clientHost === b.clientHost;
}

function validateEpoch({ memberEpoch, previousMemberEpoch }: ShareGroupMember, receivedEpoch: number): void {
  if (receivedEpoch > memberEpoch) throw fencedEpochError('share', receivedEpoch, memberEpoch);
  if (receivedEpoch === memberEpoch || receivedEpoch === previousMemberEpoch) return;
  throw new KafkaError(
    'FENCED_MEMBER_EPOCH',
    `The share group member has a smaller member epoch (${receivedEpoch}) than the one known by the group coordinator ` +
      `(${memberEpoch}), and it does not match the previous member epoch (${previousMemberEpoch}). The member must ` +
      'abandon all its partitions and rejoin.',
  );
}

/** Computes, as needed, a new group epoch, a new target assignment and the partitions to initialise. */
function updateGroup(
  ctx: ShardContext,
  group: ShareGroup,
  updated: ShareGroupMember,
  hasNewTopics: boolean,
  records: CoordinatorRecord[],
): GroupUpdate {
  const { groupId, assignmentEpoch } = group;
  const target = group.targetAssignments.get(updated.memberId) ?? NO_PARTITIONS;
  let { groupEpoch } = group;
  if (!hasNewTopics && group.lastSeenTopicChanges === ctx.metadata.topicChangeCount) {
    return { groupEpoch, assignmentEpoch, target, partitionsToInitialize: [], uninitializedSinceMs: undefined };
  }
  const topics = [...group.topicNameCounts.countsAfter([group.members.get(updated.memberId)], updated).keys()];
  const topicIds = existingTopicIds(topics, ctx.metadata);
  const hash = ctx.topicHashes.groupHash(topics);
  const assignable = filterTopics(group.statePartitions.initialized, (topicId) => topicIds.has(topicId));
  const uninitialized = uninitializedPartitions(ctx, group, topicIds);
  const partitionsToInitialize = uninitialized.filter((start) => !isBeingInitialized(ctx, group, start));
  // Each initialisation has a new epoch. It fences an older one that arrives late and would reset the state.
  const hasChanged = hasNewTopics || hash !== group.metadataHash || partitionsToInitialize.length > 0;
  if (hasChanged || (assignmentEpoch >= groupEpoch && !isAllAssigned(group, assignable))) {
    records.push(newGroupEpochRecord(groupId, ++groupEpoch, hash));
    ctx.events.add(groupId, 'rebalance', `is in epoch ${groupEpoch}`, { generation: groupEpoch });
  }
  const uninitializedSinceMs =
    uninitialized.length === 0 ? undefined : (group.uninitializedSinceMs ?? ctx.clock.monotonicMs());
  const update = { groupEpoch, assignmentEpoch, target, partitionsToInitialize, uninitializedSinceMs };
  if (assignmentEpoch >= groupEpoch) {
    if (uninitialized.length === 0) group.lastSeenTopicChanges = ctx.metadata.topicChangeCount;
    return update;
  }
  // Nobody reads new partitions yet, so they do not wait for the assignment interval.
  const isUrgent = group.hasNewPartitions && ctx.config.expeditesShareAssignments;
  if (!isUrgent && assignmentDelayMs(ctx, group) > 0) return update;
  const members = [...new Map(group.members).set(updated.memberId, updated).values()];
  const newTargets = assign(ctx, group, members, assignable, records);
  records.push(newTargetAssignmentEpochRecord(groupId, groupEpoch, ctx.clock.nowMs()));
  const text = `has a new target assignment for epoch ${groupEpoch} (${SIMPLE_ASSIGNOR})`;
  ctx.events.add(groupId, 'other', text, { generation: groupEpoch });
  return { ...update, assignmentEpoch: groupEpoch, target: newTargets.get(updated.memberId) ?? target };
}

function isAllAssigned(group: ShareGroup, assignable: PartitionsByTopicId): boolean {
  return [...assignable].every(([topicId, partitions]) => {
    const unassigned = new Set(partitions);
    for (const target of group.targetAssignments.values()) {
      for (const partition of target.get(topicId) ?? []) unassigned.delete(partition);
    }
    return unassigned.size === 0;
  });
}

/** Generates the records of a new target assignment. Returns the targets that change. */
function assign(
  ctx: ShardContext,
  { groupId, targetAssignments }: ShareGroup,
  members: readonly ShareGroupMember[],
  assignable: PartitionsByTopicId,
  records: CoordinatorRecord[],
): Map<string, PartitionsByTopicId> {
  // Usually all members have the same topics, and so share one set of ids.
  let topicIds: ReadonlySet<Uuid> = new Set();
  let previous: ShareGroupMember | undefined;
  const subscribers = members.map((member) => {
    if (previous === undefined || !hasSameTopics(previous, member)) {
      topicIds = existingTopicIds(member.subscribedTopicNames, ctx.metadata);
      previous = member;
    }
    return { memberId: member.memberId, topicIds, current: targetAssignments.get(member.memberId) ?? NO_PARTITIONS };
  });
  const targets = assignSimple(subscribers, assignable);
  for (const [memberId, target] of targets) records.push(newTargetAssignmentRecord(groupId, memberId, target));
  return targets;
}

/** Gives a member its target, without the topics that it has left. Unchanged partitions stay the same object. */
function reconcile(
  ctx: ShardContext,
  groupId: string,
  member: ShareGroupMember,
  { assignmentEpoch, target: fullTarget }: GroupUpdate,
  records: CoordinatorRecord[],
): ShareGroupMember {
  const isNewEpoch = assignmentEpoch !== member.memberEpoch;
  const topicIds = existingTopicIds(member.subscribedTopicNames, ctx.metadata);
  const target = filterTopics(fullTarget, (topicId) => topicIds.has(topicId));
  let next = isNewEpoch ? { ...member, memberEpoch: assignmentEpoch, previousMemberEpoch: member.memberEpoch } : member;
  if (!hasSamePartitions(target, member.assignedPartitions)) {
    next = { ...next, assignedPartitions: target };
    const assignment = namedPartitions(target, ctx.metadata).map(({ topicName, partitions }) => ({
      topic: topicName,
      partitions,
    }));
    ctx.events.recordAssignment(groupId, next, assignmentEpoch, assignment);
  }
  if (next !== member) records.push(newCurrentAssignmentRecord(groupId, next));
  return next;
}

/**
 * A member whose assignment is pending gets a shorter heartbeat interval; in Kafka it waits for the full one. The
 * interval doubles while the share coordinator does not respond.
 */
function heartbeatIntervalMs(
  ctx: ShardContext,
  group: ShareGroup,
  update: GroupUpdate,
  member: ShareGroupMember,
): number {
  if (!ctx.config.expeditesShareAssignments) return groupSettingsOf(ctx, group).heartbeatIntervalMs;
  const { uninitializedSinceMs, assignmentEpoch, groupEpoch } = update;
  let waitMs = Infinity;
  if (uninitializedSinceMs !== undefined) waitMs = Math.ceil(ctx.clock.monotonicMs() - uninitializedSinceMs);
  else if (assignmentEpoch < groupEpoch && member.assignedPartitions.size === 0) waitMs = assignmentDelayMs(ctx, group);
  return Math.min(groupSettingsOf(ctx, group).heartbeatIntervalMs, Math.max(waitMs, MIN_HEARTBEAT_INTERVAL_MS));
}
