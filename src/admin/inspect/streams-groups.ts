/** Streams groups (KIP-1071) in the terms of consumer groups: the tasks of a member become the partitions that they read. */

import {
  activePartitionsOf,
  type DescribedStreamsGroup,
  describeStreamsGroups,
  subtopologiesOf,
  topicsReadBy,
} from '../../client/admin/groups/streams-groups.ts';
import type { CallOptions, KafkaClient, Results } from '../../client/index.ts';
import { ignoreKafkaError, successfulResults } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { DescribedGroup } from './groups.ts';
import { readTopics, type TopicInfo } from './topics.ts';

export async function describeStreamsMembers(
  client: KafkaClient,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<Results<string, DescribedGroup>> {
  const results = await describeStreamsGroups(client, groupIds, options);
  const names = [...successfulResults(results).values()].flatMap((group) =>
    subtopologiesOf(group).flatMap(topicsReadBy),
  );
  const topics = await ignoreKafkaError(readTopics(client, names, options));
  return new Map(
    [...results].map(([groupId, group]) => [
      groupId,
      group instanceof KafkaError ? group : toDescribedGroup(group, topics),
    ]),
  );
}

/** @param topics undefined when no broker has reported which topics exist */
function toDescribedGroup(
  group: DescribedStreamsGroup,
  topics: ReadonlyMap<string, TopicInfo> | undefined,
): DescribedGroup {
  const exists = (topic: string, partition = 0) => topics === undefined || !!topics.get(topic)?.partitions[partition];
  const subtopologies = subtopologiesOf(group);
  const subscribedTopics = [...new Set(subtopologies.flatMap(({ sourceTopics }) => sourceTopics))];
  return {
    groupId: group.groupId,
    groupType: 'streams',
    protocolType: 'streams',
    state: group.groupState,
    coordinator: group.coordinator,
    groupEpoch: group.groupEpoch,
    partitionAssignor: group.assignorName ?? '',
    members: group.members.map(({ memberId, instanceId, rackId, clientId, clientHost, memberEpoch, assignment }) => ({
      memberId,
      groupInstanceId: instanceId,
      rackId,
      clientId,
      host: clientHost,
      assignment: activePartitionsOf(group, assignment).filter(({ topic, partition }) => exists(topic, partition)),
      subscribedTopics,
      targetAssignment: undefined,
      memberEpoch,
      upgraded: undefined,
    })),
    subtopologies,
    missingSourceTopics: subscribedTopics.filter((topic) => !exists(topic)).sort(),
  };
}
