/** DescribeTransactions, key 65 (KIP-664): the states of transactional ids that this broker coordinates. */

import { inHashOrder, topicPartitionHash } from '../../../common/base/java/hash.ts';
import { memoize } from '../../../common/base/once-per-key.ts';
import { type NamedTopicPartitions, PartitionSet } from '../../../common/base/partition-set.ts';
import { errorCodeOf } from '../../../common/protocol/error-codes.ts';
import {
  describeTransactionsRequest,
  describeTransactionsResponse,
} from '../../../common/protocol/messages/65-describe-transactions.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';

export const describeTransactions = defineHandler({
  request: describeTransactionsRequest,
  response: describeTransactionsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'TRANSACTIONAL_ID'), checkedByHandler('DESCRIBE', 'TOPIC')],
  handle({ transactions }, request, { access }, reply) {
    const describe = memoize((transactionalId: string) => {
      try {
        access.require('DESCRIBE', 'TRANSACTIONAL_ID', transactionalId);
        const { state, timeoutMs, startTimeMs, producerId, producerEpoch, topics } =
          transactions.coordinator.describe(transactionalId);
        return {
          transactionalId,
          transactionState: state,
          transactionTimeoutMs: timeoutMs,
          transactionStartTimeMs: startTimeMs,
          producerId,
          producerEpoch,
          topics: inJavaHashSetOrder(topics)
            .filter(({ name }) => access.has('DESCRIBE', 'TOPIC', name))
            .map(({ name, partitions }) => ({ topic: name, partitions })),
        };
      } catch (error) {
        return { transactionalId, errorCode: errorCodeOf(error) };
      }
    });
    reply({ transactionStates: request.transactionalIds.map(describe) });
  },
  errorResponse: (error, request) => ({
    transactionStates: request.transactionalIds.map((transactionalId) => ({ transactionalId, errorCode: error.code })),
  }),
});

// Kafka keeps the partitions of a transaction in one HashSet.
function inJavaHashSetOrder(topics: readonly NamedTopicPartitions[]): NamedTopicPartitions[] {
  const all = topics.flatMap(({ name, partitions }) => partitions.map((index) => ({ name, index })));
  const ordered = new PartitionSet();
  for (const { name, index } of inHashOrder(all, (item) => topicPartitionHash(item.name, item.index)))
    ordered.add(name, index);
  return ordered.toTopics();
}
