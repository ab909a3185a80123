import type { ExactInt64 } from '../../common/base/java/exact-int64.ts';
import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import { asNonRetriable, errorOf, namedError } from '../../common/network/errors.ts';
import {
  describeProducersRequest,
  describeProducersResponse,
} from '../../common/protocol/messages/61-describe-producers.ts';
import type { KafkaClient } from '../client.ts';
import { callLeaders } from '../lookups.ts';
import type { CallOptions, Results } from '../types.ts';
import { partitionsByTopic } from './by-topic.ts';

export interface ProducerState {
  readonly producerId: ExactInt64;
  readonly producerEpoch: number;
  readonly lastSequence: number;
  readonly lastTimestamp: number;
  readonly coordinatorEpoch: number;
  /** -1 when no transaction is open. */
  readonly currentTransactionStartOffset: number;
}

/** The active producers of partitions. Asks the broker `brokerId` if it is given, else the leaders. */
export function describeProducers(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  options: CallOptions & { readonly brokerId?: number | undefined } = {},
): Promise<Results<string, ProducerState[]>> {
  const { brokerId } = options;
  return callLeaders(client, partitions, {
    name: 'describeProducers',
    api: 'DESCRIBE_PRODUCERS',
    timeoutMs: options.timeoutMs,
    brokerId,
    attempt: async (connection, brokerPartitions, timeoutMs) => {
      const topics = partitionsByTopic(brokerPartitions);
      const body = { topics: topics.map(([name, partitionIndexes]) => ({ name, partitionIndexes })) };
      const options = { timeoutMs };
      const response = await connection.send(describeProducersRequest, describeProducersResponse, body, options);
      const results: Results<string, ProducerState[]> = new Map();
      for (const topic of response.topics) {
        for (const { partitionIndex, errorCode, errorMessage, activeProducers } of topic.partitions) {
          const states = activeProducers.map(({ currentTxnStartOffset, unknownTaggedFields, ...rest }) => ({
            ...rest,
            currentTransactionStartOffset: currentTxnStartOffset,
          }));
          const name = partitionName(topic.name, partitionIndex);
          let error = errorOf(errorCode, errorMessage);
          // The chosen broker has no replica, so a retry would not help.
          if (brokerId !== undefined && error?.errorName === 'NOT_LEADER_OR_FOLLOWER') {
            error = asNonRetriable(
              namedError(
                error.errorName,
                `Failed to describe active producers for partition ${name} on brokerId ${brokerId}`,
              ),
            );
          }
          results.set(name, error ?? states);
        }
      }
      return results;
    },
  });
}
