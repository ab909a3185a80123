/** Checks and reads the fields of a StreamsGroupHeartbeat. A null field has not changed since the member's last heartbeat. */
import { invalidRequest } from '../../../common/base/kafka-error.ts';
import type { StreamsGroupHeartbeatRequest } from '../../../common/protocol/messages/88-streams-group-heartbeat.ts';
import { requireNotEmpty } from '../modern/errors.ts';
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH } from '../modern/static-members.ts';
import type { GroupRequestContext } from '../types.ts';
import type { StreamsGroupMember } from './streams-member.ts';
import { compareNames, TASK_ROLES, type TaskLists, type TaskOffsets, taskId } from './tasks.ts';
import { type ConfiguredTopology, invalidTopology, type Subtopology, type Topology } from './topology.ts';

/** The id is a part of the name of each of its tasks. Kafka Streams uses small numbers. */
const MAX_SUBTOPOLOGY_ID_LENGTH = 249;

/** Throws INVALID_REQUEST or STREAMS_INVALID_TOPOLOGY. */
export function validateHeartbeat(request: StreamsGroupHeartbeatRequest): void {
  const { memberEpoch, topology } = request;
  if (topology?.subtopologies.some((sub) => sub.sourceTopicRegex.length > 0)) {
    throw invalidRequest('Regular expressions for source topics are not supported yet.');
  }
  requireNotEmpty(request.memberId, 'MemberId');
  requireNotEmpty(request.groupId, 'GroupId');
  requireNotEmpty(request.instanceId, 'InstanceId');
  requireNotEmpty(request.rackId, 'RackId');
  if (memberEpoch === 0) validateJoin(request);
  else if (memberEpoch < LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    throw invalidRequest(`MemberEpoch is ${memberEpoch}, but must be greater than or equal to -2.`);
  } else if (memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH && request.instanceId === null) {
    throw invalidRequest("InstanceId can't be null.");
  }
  const taskLists = TASK_ROLES.map((role) => request[role]);
  if (taskLists.includes(null) && taskLists.some((list) => list !== null)) {
    throw invalidRequest('If one task-type is non-null, all must be non-null.');
  }
  if (memberEpoch !== 0 && topology !== null) throw invalidRequest('Topology can only be provided when (re-)joining.');
  if (request.clientTags !== null)
    requireUnique(
      request.clientTags.map(({ key }) => key),
      'Client tag',
      invalidRequest,
    );
  for (const list of [...taskLists, request.taskOffsets, request.taskEndOffsets, topology?.subtopologies]) {
    if (list?.some(({ subtopologyId }) => subtopologyId.length > MAX_SUBTOPOLOGY_ID_LENGTH)) {
      throw invalidRequest(`A subtopology id can't be longer than ${MAX_SUBTOPOLOGY_ID_LENGTH} characters.`);
    }
  }
}

function validateJoin(request: StreamsGroupHeartbeatRequest): void {
  if (request.rebalanceTimeoutMs === -1) throw invalidRequest('RebalanceTimeoutMs must be provided in first request.');
  if (request.activeTasks?.length !== 0) throw invalidRequest('ActiveTasks must be empty when (re-)joining.');
  if (request.standbyTasks?.length !== 0) throw invalidRequest('StandbyTasks must be empty when (re-)joining.');
  if (request.warmupTasks?.length !== 0) throw invalidRequest('WarmupTasks must be empty when (re-)joining.');
  if (request.topology === null) throw invalidRequest('Topology must be non-null when (re-)joining.');
  validateTopology(request.topology);
}

// Kafka validates only the changelog topics. The other invalid topologies cause an exception and UNKNOWN_SERVER_ERROR
// there.
function validateTopology({ epoch, subtopologies }: Topology): void {
  for (const { name, partitions } of subtopologies.flatMap((sub) => sub.stateChangelogTopics)) {
    if (partitions === 0) continue;
    throw invalidTopology(
      `Changelog topic ${name} must have an undefined partition count, but it is set to ${partitions}.`,
    );
  }
  if (epoch < 0) throw invalidTopology('Topology epoch must be non-negative.');
  requireUnique(
    subtopologies.map((sub) => sub.subtopologyId),
    'Subtopology',
  );
  for (const subtopology of subtopologies) validateSubtopology(subtopology);
}

function validateSubtopology(sub: Subtopology): void {
  const internalTopics = [...sub.repartitionSourceTopics, ...sub.stateChangelogTopics];
  for (const topics of [sub.repartitionSourceTopics, sub.stateChangelogTopics])
    requireUnique(
      topics.map(({ name }) => name),
      'Topic',
    );
  for (const { name, partitions, topicConfigs } of internalTopics) {
    if (partitions < 0) throw invalidTopology(`Topic ${name} can't have ${partitions} partitions.`);
    requireUnique(
      topicConfigs.map(({ key }) => key),
      'Topic config',
    );
  }
  for (const list of ['sourceTopics', 'repartitionSourceTopics'] as const) {
    if (sub.copartitionGroups.some((group) => group[list].some((i) => sub[list][i] === undefined))) {
      throw invalidTopology(`A copartition group names a topic that subtopology ${sub.subtopologyId} does not have.`);
    }
  }
}

function requireUnique(names: readonly string[], kind: string, toError = invalidTopology): void {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) throw toError(`${kind} ${name} is listed twice.`);
    seen.add(name);
  }
}

/** The tasks that the member runs; undefined when the request does not report them. */
export function ownedTasks({
  activeTasks,
  standbyTasks,
  warmupTasks,
}: StreamsGroupHeartbeatRequest): TaskLists | undefined {
  return activeTasks && standbyTasks && warmupTasks ? { activeTasks, standbyTasks, warmupTasks } : undefined;
}

/** Throws INVALID_REQUEST for a task that the topology does not have. */
export function validateOwnedTasks(request: StreamsGroupHeartbeatRequest, { subtopologies }: ConfiguredTopology): void {
  for (const role of TASK_ROLES) {
    for (const { subtopologyId, partitions } of request[role] ?? []) {
      const count = subtopologies.get(subtopologyId)?.taskCount;
      if (count === undefined) throw invalidRequest(`Subtopology ${subtopologyId} does not exist in the topology.`);
      const invalidPartition = partitions.find((partition) => partition < 0 || partition >= count);
      if (invalidPartition === undefined) continue;
      throw invalidRequest(
        `Task ${invalidPartition} for subtopology ${subtopologyId} is invalid. Number of tasks for this subtopology: ${count}`,
      );
    }
  }
}

/** Throws INVALID_REQUEST for a task that is listed twice. */
export function readTaskOffsets(list: StreamsGroupHeartbeatRequest['taskOffsets']): TaskOffsets | undefined {
  if (list === null) return undefined;
  const offsets = new Map<string, (typeof list)[number]>();
  for (const { subtopologyId, partition, offset } of list) {
    const id = taskId(subtopologyId, partition);
    if (offsets.has(id)) {
      throw invalidRequest(
        `Task offsets contain a duplicate entry for subtopology ${subtopologyId} and partition ${partition}.`,
      );
    }
    offsets.set(id, { subtopologyId, partition, offset });
  }
  return offsets;
}

export function withRequestFields(
  member: StreamsGroupMember,
  request: StreamsGroupHeartbeatRequest,
  context: GroupRequestContext,
): StreamsGroupMember {
  const { rebalanceTimeoutMs, clientTags, userEndpoint } = request;
  return {
    ...member,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? member.topologyEpoch,
    processId: request.processId ?? member.processId,
    clientTags: clientTags === null ? member.clientTags : [...clientTags].sort((a, b) => compareNames(a.key, b.key)),
    userEndpoint: request.memberEpoch === 0 ? userEndpoint : (userEndpoint ?? member.userEndpoint),
    clientId: context.clientId,
    clientHost: context.clientHost,
  };
}
