/**
 * AddPartitionsToTxn, key 24: adds partitions to a transaction, all of them or none.
 *
 * v2: PRODUCER_FENCED. v4: the sender is a broker, which adds or verifies the partitions of several transactions (KIP-890).
 */

import { collector } from '../../../common/base/collector.ts';
import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import { toSaturatedNumber } from '../../../common/base/java/exact-int64.ts';
import { type NamedTopicPartitions, PartitionSet } from '../../../common/base/partition-set.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { AddPartitionsToTxnRequest } from '../../../common/protocol/messages/24-add-partitions-to-txn.ts';
import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from '../../../common/protocol/messages/24-add-partitions-to-txn.ts';
import { FIRST_LEVEL_WITH_EPOCH_BUMP } from '../../transaction-coordinator/transaction.ts';
import { downgradeFencedError } from '../../transaction-coordinator/transaction-coordinator.ts';
import type { PartitionErrorLookup } from '../../transaction-coordinator/types.ts';
import { defineHandler } from '../requests/handler.ts';
import { type Access, checkedByHandler } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';

const FIRST_VERSION_WITH_PRODUCER_FENCED = 2;
const FIRST_BATCHED_VERSION = 4;
/** The limit per request, since more writes would block other requests. Further transactions get a retriable error. */
const MAX_TRANSACTIONS = 5000;

interface TransactionResult {
  readonly transactionalId: string;
  readonly topicResults: ReturnType<typeof resultsOf>;
}

export const addPartitionsToTxn = defineHandler({
  request: addPartitionsToTxnRequest,
  response: addPartitionsToTxnResponse,
  versions: { min: 0, max: 5 },
  listeners: ['broker'],
  permissions: [
    checkedByHandler('WRITE', 'TRANSACTIONAL_ID'),
    checkedByHandler('WRITE', 'TOPIC'),
    checkedByHandler('CLUSTER_ACTION', 'CLUSTER'),
  ],
  handle(services, request, { apiVersion, access }, reply) {
    if (apiVersion < FIRST_BATCHED_VERSION) {
      const supportsFenced = apiVersion >= FIRST_VERSION_WITH_PRODUCER_FENCED;
      addForClient(services, access, request, (errorOf) =>
        reply({ resultsByTopicV3AndBelow: resultsOf(request.v3AndBelowTopics, errorOf, supportsFenced) }),
      );
      return;
    }
    access.require('CLUSTER_ACTION', 'CLUSTER');
    const byId = new Map(request.transactions.map((transaction) => [transaction.transactionalId, transaction]));
    const collect = collector<TransactionResult>(byId.size, (resultsByTransaction) => reply({ resultsByTransaction }));
    [...byId].forEach(([transactionalId, transaction], i) => {
      const done = (errorOf: PartitionErrorLookup): void =>
        collect(i, { transactionalId, topicResults: resultsOf(transaction.topics, errorOf) });
      if (i >= MAX_TRANSACTIONS) done(() => ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
      else services.transactions.coordinator.addOrVerify(transaction, FIRST_LEVEL_WITH_EPOCH_BUMP, done);
    });
  },
  errorResponse: (error, request) => ({
    errorCode: error.code,
    resultsByTopicV3AndBelow: resultsOf(request.v3AndBelowTopics, () => error.code),
  }),
});

function addForClient(
  services: BrokerServices,
  access: Access,
  request: AddPartitionsToTxnRequest,
  done: (errorOf: PartitionErrorLookup) => void,
): void {
  const topics = request.v3AndBelowTopics;
  access.require('WRITE', 'TRANSACTIONAL_ID', request.v3AndBelowTransactionalId);
  const isForbidden = (topic: string): boolean =>
    INTERNAL_TOPICS.has(topic) || !access.authorize('WRITE', 'TOPIC', topic);
  if (topics.some(({ name, partitions }) => partitions.length > 0 && isForbidden(name))) {
    done((topic, partition) => {
      if (isForbidden(topic)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      const exists = services.replicaManager.exists(topic, partition);
      return exists ? ErrorCode.OPERATION_NOT_ATTEMPTED : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    });
    return;
  }
  const transaction = {
    transactionalId: request.v3AndBelowTransactionalId,
    producerId: toSaturatedNumber(request.v3AndBelowProducerId),
    producerEpoch: request.v3AndBelowProducerEpoch,
    verifyOnly: false,
    topics,
  };
  services.transactions.coordinator.addOrVerify(transaction, 0, done);
}

function resultsOf(topics: readonly NamedTopicPartitions[], errorOf: PartitionErrorLookup, supportsFenced = true) {
  return new PartitionSet(topics).toTopics().map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex) => ({
      partitionIndex,
      partitionErrorCode: downgradeFencedError(errorOf(name, partitionIndex), supportsFenced),
    })),
  }));
}
