import { partitionsByTopic } from '../../../client/admin/by-topic.ts';
import { describeConsumerGroups, type GroupDescription } from '../../../client/admin/groups/describe-groups.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import { illegalArgument } from '../../java/errors.ts';
import { futureException, type GroupsContext, MISSING } from './context.ts';

/** Describes groups, sorted by group ID. Throws the first failure like the futures of Kafka's admin client do. */
export async function describeGroups(
  context: GroupsContext,
  groupIds: readonly string[],
  describe = describeConsumerGroups,
): Promise<GroupDescription[]> {
  const { client, timeoutMs } = context;
  const results = await describe(client, groupIds, { timeoutMs }).catch((error: unknown) => {
    throw futureException(error);
  });
  const groups: GroupDescription[] = [];
  for (const result of results.values()) {
    if (result instanceof KafkaError) throw futureException(result);
    if (describe === describeConsumerGroups) requireConsumerGroup(result, futureException);
    groups.push(result);
  }
  return groups.sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
}

/** Throws like Kafka's admin client for the group of another protocol, such as that of Kafka Connect's workers. */
export function requireConsumerGroup({ groupId, protocolType }: GroupDescription, wrap: (error: Error) => Error): void {
  if (protocolType !== 'consumer' && protocolType !== '')
    throw wrap(illegalArgument(`GroupId ${groupId} is not a consumer group (${protocolType}).`));
}

export function statesAsJson(groups: readonly GroupDescription[]): unknown {
  return groups.map((group) => ({
    group: group.groupId,
    coordinator: group.coordinator,
    assignmentStrategy: group.partitionAssignor,
    state: group.state,
    groupEpoch: group.groupEpoch,
    targetAssignmentEpoch: group.targetAssignmentEpoch,
    members: group.members.length,
  }));
}

export function membersAsJson(groups: readonly GroupDescription[]): unknown {
  return groups.map(({ groupId, state, targetAssignmentEpoch, members }) => ({
    group: groupId,
    state,
    targetEpoch: targetAssignmentEpoch,
    members,
  }));
}

/** Formats an assignment as `topic:0,1;other:2`, or as `-` when it is empty. */
export function assignmentText(partitions: readonly TopicPartition[]): string {
  if (partitions.length === 0) return MISSING;
  const texts = partitionsByTopic(partitions).map(
    ([topic, numbers]) => `${topic}:${numbers.sort((a, b) => a - b).join(',')}`,
  );
  return texts.sort().join(';');
}
