/** OffsetForLeaderEpoch, key 23: the end offset of an epoch in the leader's log (KIP-101, KIP-320). */

import { ErrorCode, errorCodeOf } from '../../../common/protocol/error-codes.ts';
import {
  type OffsetForLeaderEpochRequest,
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
} from '../../../common/protocol/messages/23-offset-for-leader-epoch.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, partitionBy } from '../requests/permissions.ts';

export const offsetForLeaderEpoch = defineHandler({
  request: offsetForLeaderEpochRequest,
  response: offsetForLeaderEpochResponse,
  versions: { min: 2, max: 4 },
  listeners: ['broker'],
  permissions: [checkedByHandler('CLUSTER_ACTION', 'CLUSTER'), checkedByHandler('DESCRIBE', 'TOPIC')],
  handle(services, request, { access }, reply) {
    const isBroker = access.has('CLUSTER_ACTION', 'CLUSTER');
    const [allowed, denied] = partitionBy(
      request.topics,
      ({ topic }) => isBroker || access.authorize('DESCRIBE', 'TOPIC', topic),
    );
    const found = allowed.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition, currentLeaderEpoch, leaderEpoch }) => {
        try {
          const log = services.replicaManager.getOrThrow(topic, partition).localLogOrThrow(currentLeaderEpoch, true);
          return { partition, ...log.endOffsetForEpoch(leaderEpoch) };
        } catch (error) {
          return { partition, errorCode: errorCodeOf(error) };
        }
      }),
    }));
    reply({ topics: [...found, ...failedTopics(denied, ErrorCode.TOPIC_AUTHORIZATION_FAILED)] });
  },
  errorResponse: (error, request) => ({ topics: failedTopics(request.topics, error.code) }),
});

function failedTopics(topics: OffsetForLeaderEpochRequest['topics'], errorCode: number) {
  return topics.map(({ topic, partitions }) => ({
    topic,
    partitions: partitions.map(({ partition }) => ({ partition, errorCode })),
  }));
}
