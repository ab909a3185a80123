import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import type { Node } from '../../../common/network/connection.ts';
import { errorOf } from '../../../common/network/errors.ts';
import {
  type StreamsGroupDescribeResponse,
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
} from '../../../common/protocol/messages/89-streams-group-describe.ts';
import type { KafkaClient } from '../../client.ts';
import { callCoordinators } from '../../lookups.ts';
import type { CallOptions, Results } from '../../types.ts';

export type DescribedStreamsGroup = StreamsGroupDescribeResponse['groups'][number] & { readonly coordinator: Node };
export type SubtopologyDescription = NonNullable<
  NonNullable<DescribedStreamsGroup['topology']>['subtopologies']
>[number];

/** Describes streams groups (KIP-1071); results by group id. Their offsets use the calls for consumer groups. */
export function describeStreamsGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  options: CallOptions & { readonly includeTopologyDescription?: boolean } = {},
): Promise<Results<string, DescribedStreamsGroup>> {
  const { includeTopologyDescription = false } = options;
  return callCoordinators<DescribedStreamsGroup>(client, 'GROUP', groupIds, {
    name: 'describeStreamsGroups',
    api: 'STREAMS_GROUP_DESCRIBE',
    timeoutMs: options.timeoutMs,
    attempt: async (connection, ids, timeoutMs) => {
      const body = { groupIds: ids, includeTopologyDescription };
      const { groups } = await connection.send(streamsGroupDescribeRequest, streamsGroupDescribeResponse, body, {
        timeoutMs,
      });
      return new Map(
        groups.map((group) => [
          group.groupId,
          errorOf(group.errorCode, group.errorMessage) ?? { ...group, coordinator: connection.node },
        ]),
      );
    },
  });
}

export function subtopologiesOf(group: DescribedStreamsGroup): readonly SubtopologyDescription[] {
  return group.topology?.subtopologies ?? [];
}

/** The source and repartition topics that a subtopology reads. */
export function topicsReadBy({ sourceTopics, repartitionSourceTopics }: SubtopologyDescription): string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)];
}

/** The partitions that a member's active tasks read. Some may not exist: the topics of a subtopology can have different sizes. */
export function activePartitionsOf(
  group: DescribedStreamsGroup,
  { activeTasks }: DescribedStreamsGroup['members'][number]['assignment'],
): TopicPartition[] {
  return activeTasks.flatMap(({ subtopologyId, partitions }) =>
    subtopologiesOf(group)
      .filter((subtopology) => subtopology.subtopologyId === subtopologyId)
      .flatMap(topicsReadBy)
      .flatMap((topic) => partitions.map((partition) => ({ topic, partition }))),
  );
}
