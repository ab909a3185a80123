/** Streams groups (KIP-1071) in the terms of consumer groups: the tasks of a member become the partitions that they read. */

import { KafkaError } from '../../base/kafka-error.ts';
import type { BrokerView } from '../../broker/broker-view.ts';
import {
  activePartitionsOf,
  describeStreamsGroups,
  type StreamsGroupDescription,
  subtopologiesOf,
  topicsReadBy,
} from '../../client/admin/groups/streams-groups.ts';
import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import type { CallOptions, KafkaClient } from '../../client/index.ts';
import type { DescribedGroup, GroupFacts } from './group-summary.ts';

type StreamsFacts = Pick<GroupFacts, 'description' | 'topology'>;
/** The numbers of partitions by topic: 0 for a missing topic, undefined when no broker has told it. */
type PartitionCounts = ReadonlyMap<string, number | undefined>;

/** Describes streams groups; results by group id. A group that cannot be described is left out. */
export async function readStreamsGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  options: CallOptions,
): Promise<Map<string, StreamsFacts>> {
  if (groupIds.length === 0) return new Map();
  const results = await describeStreamsGroups(client, groupIds, options);
  const groups = [...results.values()].flatMap((result) => (result instanceof KafkaError ? [] : [result]));
  const topics = groups.flatMap((group) => subtopologiesOf(group).flatMap(topicsReadBy));
  const counts = new Map<string, number | undefined>();
  for (const [topic, result] of await describeTopics(client, topics, options)) {
    if (!(result instanceof KafkaError)) counts.set(topic, result.partitions.length);
    else if (result.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') counts.set(topic, 0);
  }
  return new Map(groups.map((group) => [group.groupId, factsOf(group, counts)]));
}

function factsOf(group: StreamsGroupDescription, counts: PartitionCounts): StreamsFacts {
  const subtopologies = subtopologiesOf(group);
  const members = group.members.map(({ memberId, clientId, instanceId, clientHost, assignment }) => ({
    memberId,
    clientId,
    groupInstanceId: instanceId,
    host: clientHost,
    assignment: activePartitionsOf(group, assignment).filter(
      ({ topic, partition }) => partition < (counts.get(topic) ?? 0),
    ),
  }));
  const { groupState: state, coordinator, groupEpoch } = group;
  const description: DescribedGroup = {
    groupType: 'streams',
    state,
    coordinator,
    groupEpoch,
    members,
    partitionAssignor: group.assignorName ?? '',
  };
  const sources = new Set(subtopologies.flatMap(({ sourceTopics }) => sourceTopics));
  const missingSourceTopics = [...sources].filter((topic) => counts.get(topic) === 0).sort();
  return { description, topology: { inputTopics: subtopologies.flatMap(topicsReadBy), missingSourceTopics } };
}

/** The reason why a streams group cannot run; null when it can. No API of Kafka tells it to anybody but the members. */
export function notReadyReason(
  broker: BrokerView | undefined,
  { listing, description, topology }: GroupFacts,
): string | null {
  if (description?.state !== 'NotReady') return null;
  const problem = broker?.topologyProblem(listing.groupId);
  if (problem !== undefined) return problem;
  const missing = topology?.missingSourceTopics ?? [];
  if (missing.length > 0) return `Source topics ${missing.join(', ')} are missing.`;
  return 'Internal topics are missing, or topics have a wrong number of partitions. The log of the application names them.';
}
