import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { errorOf } from '../../../common/network/errors.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
} from '../../../common/protocol/messages/77-share-group-describe.ts';
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from '../../../common/protocol/messages/90-describe-share-group-offsets.ts';
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from '../../../common/protocol/messages/91-alter-share-group-offsets.ts';
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from '../../../common/protocol/messages/92-delete-share-group-offsets.ts';
import type { KafkaClient } from '../../client.ts';
import { callCoordinators } from '../../lookups.ts';
import type { CallOptions, ChangeOptions, Results } from '../../types.ts';
import { byTopic } from '../by-topic.ts';
import { type GroupDescription, modernDescription } from './describe-groups.ts';
import { groupCall } from './group-call.ts';

/** Describes share groups (KIP-932); results by group id. */
export function describeShareGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  options: CallOptions = {},
): Promise<Results<string, GroupDescription>> {
  return callCoordinators<GroupDescription>(client, 'GROUP', groupIds, {
    name: 'describeShareGroups',
    api: 'SHARE_GROUP_DESCRIBE',
    timeoutMs: options.timeoutMs,
    attempt: async (connection, ids, timeoutMs) => {
      const body = { groupIds: ids, includeAuthorizedOperations: false };
      const response = await connection.send(shareGroupDescribeRequest, shareGroupDescribeResponse, body, {
        timeoutMs,
      });
      return new Map(
        response.groups.map((group) => [
          group.groupId,
          errorOf(group.errorCode, group.errorMessage) ?? modernDescription('share', group, connection.node),
        ]),
      );
    },
  });
}

/** The progress of a share group in a partition. The numbers are undefined until the group has read from it. */
export interface ShareOffset extends TopicPartition {
  /** The group has finished all records before this offset. */
  readonly startOffset: number | undefined;
  readonly leaderEpoch: number | undefined;
  /** The number of records that the group has not finished (KIP-1226). */
  readonly lag: number | undefined;
}

/** The partitions of a share group. A partition with an error is logged and left out, as in Kafka. */
export function listShareGroupOffsets(
  client: KafkaClient,
  groupId: string,
  options: CallOptions = {},
): Promise<ShareOffset[]> {
  const api = 'DESCRIBE_SHARE_GROUP_OFFSETS';
  return groupCall(client, 'describeShareGroupOffsets', api, groupId, options, async (connection, timeoutMs) => {
    const body = { groups: [{ groupId, topics: null }] };
    const response = await connection.send(describeShareGroupOffsetsRequest, describeShareGroupOffsetsResponse, body, {
      timeoutMs,
    });
    const [group] = response.groups;
    const offsets: ShareOffset[] = [];
    for (const { topicName: topic, partitions } of group?.topics ?? []) {
      for (const { partitionIndex: partition, startOffset, leaderEpoch, lag, errorCode, errorMessage } of partitions) {
        if (errorCode !== ErrorCode.NONE) {
          const text = `Skipping return offset for ${topic}-${partition} due to error ${errorCode}: ${errorMessage}.`;
          const event = errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED ? 'denied' : undefined;
          client.environment.logger.warn(client.config.logPrefix + text, event);
          continue;
        }
        const ifKnown = (value: number) => (startOffset < 0 || value < 0 ? undefined : value);
        offsets.push({
          topic,
          partition,
          startOffset: ifKnown(startOffset),
          leaderEpoch: ifKnown(leaderEpoch),
          lag: ifKnown(lag),
        });
      }
    }
    return errorOf(group?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR, group?.errorMessage) ?? offsets;
  });
}

/** Sets the start offsets of a share group without members; results by `topic-partition`. */
export function alterShareGroupOffsets(
  client: KafkaClient,
  groupId: string,
  offsets: readonly (TopicPartition & { readonly offset: number })[],
  options: ChangeOptions = {},
): Promise<Results<string, undefined>> {
  const topics = [...byTopic(offsets)].map(([topicName, group]) => ({
    topicName,
    partitions: group.map(({ partition, offset }) => ({ partitionIndex: partition, startOffset: offset })),
  }));
  const body = { groupId, topics };
  const api = 'ALTER_SHARE_GROUP_OFFSETS';
  return groupCall(client, 'alterShareGroupOffsets', api, groupId, options, async (connection, timeoutMs) => {
    options.onSend?.(offsets.map(nameOfPartition));
    const response = await connection.send(alterShareGroupOffsetsRequest, alterShareGroupOffsetsResponse, body, {
      timeoutMs,
    });
    const results: Results<string, undefined> = new Map();
    for (const { topicName, partitions } of response.responses) {
      for (const { partitionIndex, errorCode, errorMessage } of partitions) {
        results.set(partitionName(topicName, partitionIndex), errorOf(errorCode, errorMessage));
      }
    }
    return errorOf(response.errorCode, response.errorMessage) ?? results;
  });
}

/** Deletes the offsets of topics from an empty share group; results by topic. */
export function deleteShareGroupOffsets(
  client: KafkaClient,
  groupId: string,
  topics: readonly string[],
  options: CallOptions = {},
): Promise<Results<string, undefined>> {
  const body = { groupId, topics: topics.map((topicName) => ({ topicName })) };
  const api = 'DELETE_SHARE_GROUP_OFFSETS';
  return groupCall(client, 'deleteShareGroupOffsets', api, groupId, options, async (connection, timeoutMs) => {
    const response = await connection.send(deleteShareGroupOffsetsRequest, deleteShareGroupOffsetsResponse, body, {
      timeoutMs,
    });
    const results = new Map(
      response.responses.map((topic) => [topic.topicName, errorOf(topic.errorCode, topic.errorMessage)]),
    );
    return errorOf(response.errorCode, response.errorMessage) ?? results;
  });
}
