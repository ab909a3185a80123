/**
 * StreamsGroupHeartbeat (KIP-1071). A member joins with its topology, reports the tasks that it runs, and gets its tasks.
 *
 * A heartbeat cannot wait for missing internal topics. The handler creates them afterwards, and a later heartbeat sees the new topic
 * hash.
 */
import { isDeepStrictEqual } from 'node:util';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponseInput,
} from '../../../common/protocol/messages/88-streams-group-heartbeat.ts';
import type { CoordinatorRecord, CoordinatorWrite } from '../../coordinator-common/types.ts';
import { groupSettingsOf } from '../modern/settings.ts';
import type { ShardContext } from '../shard-context.ts';
import type { GroupRequestContext } from '../types.ts';
import { ownedTasks, readTaskOffsets, validateOwnedTasks, withRequestFields } from './heartbeat-request.ts';
import { getOrCreateMember, leaveStreamsGroup, requestShutdown } from './membership.ts';
import { mayStillOwn, type ReconcileOptions, reconcile } from './reconcile.ts';
import { requireStreamsGroup, StreamsGroup } from './streams-group.ts';
import {
  hasSameAssignment,
  hasSameAssignorInput,
  hasSameEndpoint,
  hasSameMetadata,
  MemberState,
  type StreamsGroupMember,
} from './streams-member.ts';
import { newCurrentAssignmentRecord, newMemberMetadataRecord, newTopologyRecord } from './streams-records.ts';
import {
  type MemberTargetAssignment,
  maybeBumpGroupEpoch,
  maybeUpdateTargetAssignment,
  type PendingGroupUpdate,
  scheduleFirstAssignment,
} from './target-assignment.ts';
import { taskSettingsOf } from './task-settings.ts';
import { bySubtopology, hasSameTasks, listTasks, NO_TASKS, readTasks, type TaskOffsets } from './tasks.ts';
import { type InternalTopic, inputTopics, type Status, StatusCode, sortedById, type Topology } from './topology.ts';

const FIRST_VERSION_WITH_MISSING_CLIENT_TAGS = 1;
const FIRST_VERSION_WITH_DESCRIPTION = 1;
/** A status can contain names that clients chose, and it must fit into a string of the protocol. */
const MAX_NAMES_LENGTH = 1000;

export interface HeartbeatResult extends StreamsGroupHeartbeatResponseInput {
  /** The internal topics that the broker must create. */
  readonly missingTopics?: readonly InternalTopic[];
}

interface HeartbeatWrite extends CoordinatorWrite {
  readonly response: HeartbeatResult;
}

/** The effects of one heartbeat. */
interface HeartbeatTransition extends PendingGroupUpdate {
  readonly request: StreamsGroupHeartbeatRequest;
  readonly previousMemberId: string;
  readonly before: StreamsGroupMember;
  readonly after: StreamsGroupMember;
  readonly groupEpoch: number;
  readonly target: MemberTargetAssignment;
  readonly taskOffsets: TaskOffsets | undefined;
  readonly taskEndOffsets: TaskOffsets | undefined;
  /** True when the member's tasks changed, or it has not received its current epoch yet. */
  readonly hasNewTasks: boolean;
  readonly endpointInformationEpoch: number;
}

/** Computes the records and the response for a validated heartbeat. Throws KafkaError when the group rejects it. */
export function streamsGroupHeartbeat(
  ctx: ShardContext,
  request: StreamsGroupHeartbeatRequest,
  context: GroupRequestContext,
): HeartbeatWrite {
  const { groupId, memberId, memberEpoch } = request;
  if (memberEpoch < 0) {
    return {
      response: { memberId, memberEpoch },
      ...leaveStreamsGroup(ctx, requireStreamsGroup(ctx, groupId), request),
    };
  }
  const transition = computeTransition(ctx, request, context);
  const response = responseOf(ctx, transition, context.apiVersion);
  addEvents(ctx, transition);
  return { records: transition.records, response, onApplied: () => updateSession(ctx, transition, response) };
}

function computeTransition(
  ctx: ShardContext,
  request: StreamsGroupHeartbeatRequest,
  context: GroupRequestContext,
): HeartbeatTransition {
  const { groupId, memberId } = request;
  const records: CoordinatorRecord[] = [];
  const group = findGroup(ctx, request, records);
  const { member: before, previousMemberId } = getOrCreateMember(ctx, group, request, records);
  const member = withRequestFields(before, request, context);
  const isSame = hasSameMetadata(before, member);
  if (!isSame) records.push(newMemberMetadataRecord(groupId, member));
  const resolvedTopology = group.resolveTopology(ctx, maybeUpdateTopology(group, request.topology, records));
  if (resolvedTopology.notReadyStatus === undefined) validateOwnedTasks(request, resolvedTopology);
  const reported = group.reportedOffsets.get(memberId);
  const taskOffsets = readTaskOffsets(request.taskOffsets) ?? reported?.taskOffsets;
  const taskEndOffsets = readTaskOffsets(request.taskEndOffsets) ?? reported?.taskEndOffsets;
  const pendingUpdate = { group, resolvedTopology, settings: taskSettingsOf(ctx, groupId), records };
  const groupEpoch = maybeBumpGroupEpoch(
    pendingUpdate,
    request.instanceId === null ? !isSame : !hasSameAssignorInput(before, member),
  );
  const target = maybeUpdateTargetAssignment(ctx, pendingUpdate, groupEpoch, { member, previousMemberId, taskOffsets });
  const input: ReconcileOptions = {
    member,
    targetEpoch: target.epoch,
    target: target.tasks,
    owned: ownedTasks(request),
    ownersOf: (id) => group.ownersOf(id),
  };
  const revoking = group.mustRevokeAll(member, target.epoch) ? reconcile({ ...input, target: NO_TASKS }) : undefined;
  const after = revoking?.state === MemberState.UnrevokedTasks ? revoking : reconcile(input);
  if (!hasSameAssignment(member, after)) records.push(newCurrentAssignmentRecord(groupId, after));
  const haveTasksChanged = !hasSameTasks(before.tasks, after.tasks);
  const hasEndpointChanged = !hasSameEndpoint(before, after) || (haveTasksChanged && after.userEndpoint !== null);
  return {
    request,
    previousMemberId,
    before,
    after,
    groupEpoch,
    target,
    taskOffsets,
    taskEndOffsets,
    // A member with an older epoch has missed a response. Kafka does not repeat the tasks, and they would never run.
    hasNewTasks: request.memberEpoch === 0 || request.memberEpoch < before.memberEpoch || haveTasksChanged,
    endpointInformationEpoch: group.endpointInformationEpoch + Number(hasEndpointChanged),
    ...pendingUpdate,
  };
}

// Offline migration from the classic protocol: the empty group is replaced and its offsets are kept.
function findGroup(
  ctx: ShardContext,
  { groupId, memberEpoch }: StreamsGroupHeartbeatRequest,
  records: CoordinatorRecord[],
): StreamsGroup {
  const group = ctx.groups.get(groupId);
  if (memberEpoch === 0 && (group === undefined || (group.type === 'classic' && group.isEmpty))) {
    records.push(...(group?.tombstones() ?? []));
    return new StreamsGroup(groupId);
  }
  if (group === undefined) throw new KafkaError('GROUP_ID_NOT_FOUND', `Streams group ${groupId} not found.`);
  return requireStreamsGroup(ctx, groupId);
}

// The first member sets the topology. A later one must have the same topology, or one with an older epoch.
function maybeUpdateTopology(
  group: StreamsGroup,
  requestTopology: Topology | null,
  records: CoordinatorRecord[],
): Topology {
  const { topology } = group;
  if (topology === undefined) {
    if (requestTopology === null)
      throw new KafkaError('FENCED_MEMBER_EPOCH', 'The group has no topology. The member must rejoin.');
    records.push(newTopologyRecord(group.groupId, requestTopology));
    return requestTopology;
  }
  if (requestTopology === null || requestTopology.epoch < topology.epoch) return topology;
  const isEqual = isDeepStrictEqual(sortedById(requestTopology.subtopologies), sortedById(topology.subtopologies));
  if (isEqual && requestTopology.epoch === topology.epoch) return topology;
  throw new KafkaError('INVALID_REQUEST', 'Topology updates are not supported yet.');
}

function responseOf(ctx: ShardContext, transition: HeartbeatTransition, apiVersion: number): HeartbeatResult {
  const { group, resolvedTopology, settings, request, after, endpointInformationEpoch } = transition;
  const canDescribe =
    apiVersion >= FIRST_VERSION_WITH_DESCRIPTION && after.topologyEpoch >= resolvedTopology.topology.epoch;
  const shouldResendTasks = ctx.config.streamsTasks.resendsMissedTasks && hasMissedTasks(transition);
  return {
    memberId: after.memberId,
    memberEpoch: after.memberEpoch,
    heartbeatIntervalMs: groupSettingsOf(ctx, group).heartbeatIntervalMs,
    taskOffsetIntervalMs: settings.taskOffsetIntervalMs,
    acceptableRecoveryLag: settings.acceptableRecoveryLag,
    status: statusesOf(transition, apiVersion),
    topologyDescriptionRequired: canDescribe && group.description.isDue(ctx),
    // The epoch stays 0 until the group exists.
    endpointInformationEpoch: ctx.groups.get(group.groupId) === group ? endpointInformationEpoch : 0,
    partitionsByUserEndpoint:
      endpointInformationEpoch === request.endpointInformationEpoch ? null : endpointsOf(ctx, transition),
    missingTopics: resolvedTopology.missingTopics,
    ...(transition.hasNewTasks || shouldResendTasks ? listTasks(after.tasks) : {}),
  };
}

/**
 * Tasks can also change within an epoch, and then only the member's owned tasks show that a response was lost. Tasks
 * are not resent to a member that received the last change, whatever it reports: it could mistake them for a new
 * assignment.
 */
function hasMissedTasks({ request, before, after }: HeartbeatTransition): boolean {
  const owned = ownedTasks(request);
  if (owned === undefined || hasSameTasks(readTasks(owned), after.tasks)) return false;
  if (before.state === MemberState.UnrevokedTasks) return mayStillOwn(owned, before.tasksPendingRevocation);
  // Otherwise the last change came with the epoch, and the member has sent that epoch.
  return before.previousMemberEpoch === before.memberEpoch;
}

function statusesOf(
  { group, resolvedTopology, settings, request, after, target }: HeartbeatTransition,
  apiVersion: number,
): Status[] {
  const statuses: Status[] = [];
  const add = (statusCode: number, statusDetail: string) => statuses.push({ statusCode, statusDetail });
  const { epoch } = resolvedTopology.topology;
  if (after.topologyEpoch < epoch) {
    add(
      StatusCode.STALE_TOPOLOGY,
      `The member's topology epoch ${after.topologyEpoch} is behind the group's topology epoch ${epoch}.`,
    );
  }
  if (target.delayedBy !== undefined) {
    add(StatusCode.ASSIGNMENT_DELAYED, `Assignment delayed due to the configured ${target.delayedBy}.`);
  }
  if (resolvedTopology.notReadyStatus !== undefined) statuses.push(resolvedTopology.notReadyStatus);
  if (group.shutdownMemberId !== undefined || request.shutdownApplication) {
    const memberId = (group.shutdownMemberId ?? after.memberId).slice(0, MAX_NAMES_LENGTH);
    add(
      StatusCode.SHUTDOWN_APPLICATION,
      `Streams group member ${memberId} encountered a fatal error and requested a shutdown for the entire application.`,
    );
  }
  if (apiVersion < FIRST_VERSION_WITH_MISSING_CLIENT_TAGS || settings.rackAwareTags.length === 0) return statuses;
  const keys = new Set(after.clientTags.map(({ key }) => key));
  const missing = settings.rackAwareTags.filter((tag) => !keys.has(tag)).join(', ');
  if (missing !== '') {
    add(
      StatusCode.MISSING_CLIENT_TAGS,
      `Missing required client tags for rack-aware standby assignment: [${missing.slice(0, MAX_NAMES_LENGTH)}]. ` +
        "Configure them via 'client.tag.<tagKey>' in your Streams config.",
    );
  }
  return statuses;
}

// Interactive queries use these lists to find the instance that has the state of a key.
function endpointsOf(ctx: ShardContext, transition: HeartbeatTransition) {
  const others = [...transition.group.members.values()].filter(
    ({ memberId }) => memberId !== transition.previousMemberId,
  );
  return [...others, transition.after].flatMap((member) => {
    const { userEndpoint } = member;
    if (userEndpoint === null) return [];
    const activePartitions = partitionsOf(ctx, transition, member, 'active');
    return { userEndpoint, activePartitions, standbyPartitions: partitionsOf(ctx, transition, member, 'standby') };
  });
}

// The topics of a subtopology can have different sizes, so not every task reads each of them.
function partitionsOf(
  ctx: ShardContext,
  { resolvedTopology }: HeartbeatTransition,
  member: StreamsGroupMember,
  kind: 'active' | 'standby',
) {
  const selected = [...member.tasks.values()].filter(({ role }) => (role === 'activeTasks') === (kind === 'active'));
  return [...bySubtopology(selected)].flatMap(([subtopologyId, tasks]) => {
    const subtopology = resolvedTopology.subtopologies.get(subtopologyId);
    const topics = subtopology === undefined ? [] : inputTopics(subtopology);
    return topics.flatMap((topic) => {
      const count = ctx.metadata.partitionCount(topic);
      const partitions = tasks
        .slice(0, count)
        .map((task) => task.partition)
        .filter((partition) => partition < count);
      return partitions.length === 0 ? [] : { topic, partitions };
    });
  });
}

function addEvents(ctx: ShardContext, transition: HeartbeatTransition): void {
  const { group, after, previousMemberId, groupEpoch } = transition;
  const { groupId } = group;
  if (ctx.groups.get(groupId)?.type === 'classic') ctx.events.add(groupId, 'other', 'becomes a streams group');
  if (!group.members.has(after.memberId)) {
    ctx.events.recordJoin(groupId, after, previousMemberId === after.memberId ? null : previousMemberId);
  }
  if (groupEpoch !== group.metadata.epoch) {
    const { notReadyStatus } = transition.resolvedTopology;
    const waiting = notReadyStatus === undefined ? '' : ` and cannot run yet: ${notReadyStatus.statusDetail}`;
    ctx.events.add(groupId, 'rebalance', `is in epoch ${groupEpoch}${waiting}`, { generation: groupEpoch });
  }
  if (transition.hasNewTasks)
    ctx.events.recordAssignment(groupId, after, after.memberEpoch, partitionsOf(ctx, transition, after, 'active'));
}

/** Updates the soft (non-persisted) state after the records are applied. */
function updateSession(ctx: ShardContext, transition: HeartbeatTransition, response: HeartbeatResult): void {
  const { request, before, after, settings, taskOffsets, taskEndOffsets } = transition;
  // The records may have created a new group object.
  const group = requireStreamsGroup(ctx, request.groupId);
  group.reportedOffsets.set(after.memberId, { taskOffsets, taskEndOffsets });
  group.endpointInformationEpoch = response.endpointInformationEpoch ?? 0;
  group.scheduleSessionTimeout(ctx, after.memberId);
  if (!hasSameAssignment(before, after)) group.scheduleRebalanceTimeout(ctx, after);
  if (transition.target.delayedBy === 'initial rebalance delay')
    scheduleFirstAssignment(ctx, group, settings.initialRebalanceDelayMs);
  if (request.shutdownApplication) requestShutdown(ctx, group, after.memberId);
  if (response.topologyDescriptionRequired === true) group.description.recordRequest(ctx);
}
