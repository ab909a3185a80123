/** StreamsGroupDescribe for one group. */

import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { StreamsGroupDescribeResponseInput } from '../../../common/protocol/messages/89-streams-group-describe.ts';
import { groupNotFoundMessage } from '../modern/errors.ts';
import type { ShardContext } from '../shard-context.ts';
import { StreamsGroup } from './streams-group.ts';
import type { StreamsGroupMember } from './streams-member.ts';
import { STICKY_ASSIGNOR } from './task-settings.ts';
import { compareNames, compareTasks, listTasks, NO_TASKS } from './tasks.ts';
import { type InternalTopic, sortedById } from './topology.ts';

export type StreamsGroupDescription = NonNullable<StreamsGroupDescribeResponseInput['groups']>[number];

const DESCRIPTION_NOT_STORED = 1;
const DESCRIPTION_AVAILABLE = 3;

export function describeStreamsGroup(
  ctx: ShardContext,
  groupId: string,
  includesDescription: boolean,
): StreamsGroupDescription {
  const group = ctx.groups.get(groupId);
  if (!(group instanceof StreamsGroup)) {
    const errorMessage = groupNotFoundMessage(groupId, group, 'streams');
    return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage };
  }
  const topologyDescription = group.description.value ?? null;
  const topologyDescriptionStatus = topologyDescription === null ? DESCRIPTION_NOT_STORED : DESCRIPTION_AVAILABLE;
  return {
    groupId,
    groupState: group.state,
    groupEpoch: group.metadata.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: STICKY_ASSIGNOR,
    topology: describeTopology(group),
    members: [...group.members.values()].map((member) => describeMember(group, member)),
    ...(includesDescription ? { topologyDescription, topologyDescriptionStatus } : {}),
  };
}

// Internal topics have their numbers of partitions only after a heartbeat has found the topology ready.
function describeTopology({ topology, resolvedTopology }: StreamsGroup) {
  if (topology === undefined) return null;
  const isReady = resolvedTopology !== undefined && resolvedTopology.notReadyStatus === undefined;
  const byName = (topics: readonly InternalTopic[]) => [...topics].sort((a, b) => compareNames(a.name, b.name));
  return {
    epoch: topology.epoch,
    subtopologies: sortedById(isReady ? [...resolvedTopology.subtopologies.values()] : topology.subtopologies).map(
      (sub) => ({
        subtopologyId: sub.subtopologyId,
        sourceTopics: [...new Set(sub.sourceTopics)].sort(),
        repartitionSinkTopics: [...new Set(sub.repartitionSinkTopics)].sort(),
        repartitionSourceTopics: byName(sub.repartitionSourceTopics),
        stateChangelogTopics: byName(sub.stateChangelogTopics),
      }),
    ),
  };
}

function describeMember(group: StreamsGroup, member: StreamsGroupMember) {
  const reported = group.reportedOffsets.get(member.memberId);
  return {
    ...member,
    clientTags: inHashMapOrder(member.clientTags, ({ key }) => key),
    taskOffsets: [...(reported?.taskOffsets?.values() ?? [])].sort(compareTasks),
    taskEndOffsets: [...(reported?.taskEndOffsets?.values() ?? [])].sort(compareTasks),
    assignment: listTasks(member.tasks),
    targetAssignment: listTasks(group.targets.get(member.memberId) ?? NO_TASKS),
  };
}
