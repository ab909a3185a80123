/** DescribeProducers, key 61 (KIP-664): the active producers of this broker's replicas, leaders and followers. */

import { memoize } from '../../../common/base/once-per-key.ts';
import { errorCodeOf, errorInfo } from '../../../common/protocol/error-codes.ts';
import {
  describeProducersRequest,
  describeProducersResponse,
} from '../../../common/protocol/messages/61-describe-producers.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import { checkTopicName } from '../../metadata/topic-name.ts';
import { defineHandler, handlerError } from '../requests/handler.ts';
import { type Access, checkedByHandler } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';

export const describeProducers = defineHandler({
  request: describeProducersRequest,
  response: describeProducersResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  permissions: [checkedByHandler('READ', 'TOPIC')],
  handle(services, request, { access }, reply) {
    const producersOf = memoize(activeProducers);
    reply({
      topics: request.topics.map(({ name, partitionIndexes }) => {
        const topicError = checkTopic(services, access, name);
        const partitions = partitionIndexes.map((partitionIndex) => {
          if (topicError !== undefined) return { partitionIndex, ...topicError };
          try {
            const { log } = services.replicaManager.getOrThrow(name, partitionIndex);
            return { partitionIndex, activeProducers: producersOf(log) };
          } catch (error) {
            return { partitionIndex, errorCode: errorCodeOf(error) };
          }
        });
        return { name, partitions };
      }),
    });
  },
  errorResponse: (error, request) => ({
    topics: request.topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        errorCode: error.code,
        errorMessage: error.message,
      })),
    })),
  }),
});

// An error of a topic has a message, an error of a partition has none, as in Kafka.
function checkTopic(
  services: BrokerServices,
  access: Access,
  topic: string,
): { errorCode: number; errorMessage: string | null } | undefined {
  try {
    checkTopicName(topic);
  } catch (error) {
    const { code, message } = handlerError(error);
    return { errorCode: code, errorMessage: message };
  }
  const mayRead = access.authorize('READ', 'TOPIC', topic);
  if (mayRead && services.image.topic(topic) !== undefined) return undefined;
  const { code, message } = errorInfo(mayRead ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'TOPIC_AUTHORIZATION_FAILED');
  return { errorCode: code, errorMessage: message };
}

function activeProducers(log: PartitionLog) {
  return log.activeProducers().map(({ currentTransactionStartOffset, ...producer }) => ({
    ...producer,
    currentTxnStartOffset: currentTransactionStartOffset,
  }));
}
