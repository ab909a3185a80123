import type { ExactInt64 } from '../../common/base/java/exact-int64.ts';
import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import { errorOf, namedError, throwIfError } from '../../common/network/errors.ts';
import { initProducerIdRequest, initProducerIdResponse } from '../../common/protocol/messages/22-init-producer-id.ts';
import {
  writeTxnMarkersRequest,
  writeTxnMarkersResponse,
} from '../../common/protocol/messages/27-write-txn-markers.ts';
import {
  describeTransactionsRequest,
  describeTransactionsResponse,
} from '../../common/protocol/messages/65-describe-transactions.ts';
import {
  listTransactionsRequest,
  listTransactionsResponse,
} from '../../common/protocol/messages/66-list-transactions.ts';
import type { KafkaClient } from '../client.ts';
import { callCoordinators, callLeaders } from '../lookups.ts';
import { resultOf } from '../results.ts';
import type { CallOptions, Results } from '../types.ts';
import { queryAllBrokers } from './all-brokers.ts';

export interface TransactionListing {
  readonly transactionalId: string;
  readonly producerId: ExactInt64;
  readonly state: string;
}

interface ListTransactionsOptions extends CallOptions {
  readonly states?: readonly string[];
  readonly producerIds?: readonly ExactInt64[];
  /** Lists only transactions that have been open for longer than this time, in ms. */
  readonly durationMs?: number | undefined;
  readonly transactionalIdPattern?: string | undefined;
}

/** The transactions of all brokers, by the id of the broker that coordinates them (KIP-664). */
export function listTransactions(
  client: KafkaClient,
  options: ListTransactionsOptions = {},
): Promise<Results<number, TransactionListing[]>> {
  return queryAllBrokers(client, (brokerId) => resultOf(listOnBroker(client, brokerId, options)));
}

async function listOnBroker(
  client: KafkaClient,
  brokerId: number,
  options: ListTransactionsOptions,
): Promise<TransactionListing[]> {
  const { durationMs = -1, transactionalIdPattern } = options;
  const response = await client.request({
    name: 'listTransactions(api=LIST_TRANSACTIONS)',
    node: brokerId,
    timeoutMs: options.timeoutMs,
    request: listTransactionsRequest,
    response: listTransactionsResponse,
    body: () => ({
      stateFilters: options.states ?? [],
      producerIdFilters: options.producerIds ?? [],
      ...(durationMs >= 0 ? { durationFilter: durationMs } : {}),
      ...(transactionalIdPattern === undefined ? {} : { transactionalIdPattern }),
    }),
    check: ({ errorCode }) => throwIfError(errorCode),
  });
  return response.transactionStates.map(({ transactionalId, producerId, transactionState }) => ({
    transactionalId,
    producerId,
    state: transactionState,
  }));
}

export interface TransactionDescription {
  readonly coordinatorId: number;
  readonly state: string;
  readonly producerId: ExactInt64;
  readonly producerEpoch: number;
  readonly transactionTimeoutMs: number;
  /** -1 when no transaction is open. */
  readonly transactionStartTimeMs: number;
  readonly topicPartitions: readonly TopicPartition[];
}

/** Describes transactions; results by transactional id. */
export function describeTransactions(
  client: KafkaClient,
  transactionalIds: readonly string[],
  options: CallOptions = {},
): Promise<Results<string, TransactionDescription>> {
  return callCoordinators(client, 'TRANSACTION', transactionalIds, {
    name: 'describeTransactions',
    api: 'DESCRIBE_TRANSACTIONS',
    timeoutMs: options.timeoutMs,
    attempt: async (connection, ids, timeoutMs) => {
      const body = { transactionalIds: ids };
      const response = await connection.send(describeTransactionsRequest, describeTransactionsResponse, body, {
        timeoutMs,
      });
      return new Map(
        response.transactionStates.map((transaction) => {
          const description: TransactionDescription = {
            coordinatorId: connection.node.id,
            state: transaction.transactionState,
            producerId: transaction.producerId,
            producerEpoch: transaction.producerEpoch,
            transactionTimeoutMs: transaction.transactionTimeoutMs,
            transactionStartTimeMs: transaction.transactionStartTimeMs,
            topicPartitions: transaction.topics.flatMap(({ topic, partitions }) =>
              partitions.map((partition) => ({ topic, partition })),
            ),
          };
          return [transaction.transactionalId, errorOf(transaction.errorCode) ?? description];
        }),
      );
    },
  });
}

type AbortSpec = TopicPartition & {
  readonly producerId: ExactInt64;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
};

/** Writes an abort marker to the leader of a partition, to end a hanging transaction (KIP-664). */
export async function abortTransaction(client: KafkaClient, spec: AbortSpec): Promise<void> {
  const { topic, partition, producerId, producerEpoch, coordinatorEpoch } = spec;
  const name = partitionName(topic, partition);
  const results = await callLeaders(client, [spec], {
    name: 'abortTransaction',
    api: 'WRITE_TXN_MARKERS',
    attempt: async (connection, _partitions, timeoutMs) => {
      const marker = {
        producerId,
        producerEpoch,
        coordinatorEpoch,
        transactionResult: false,
        topics: [{ name: topic, partitionIndexes: [partition] }],
      };
      const body = { markers: [marker] };
      const response = await connection.send(writeTxnMarkersRequest, writeTxnMarkersResponse, body, { timeoutMs });
      const result = response.markers[0]?.topics[0]?.partitions[0];
      const missing = namedError('UNKNOWN_SERVER_ERROR', 'WriteTxnMarkers response did not contain the partition.');
      return new Map([[name, result === undefined ? missing : errorOf(result.errorCode)]]);
    },
  });
  const error = results.get(name);
  if (error !== undefined) throw error;
}

export interface FencedProducer {
  readonly producerId: ExactInt64;
  readonly producerEpoch: number;
}

/** Fences the producers that use transactional ids; results by transactional id. */
export function fenceProducers(
  client: KafkaClient,
  transactionalIds: readonly string[],
): Promise<Results<string, FencedProducer>> {
  return callCoordinators(client, 'TRANSACTION', transactionalIds, {
    name: 'fenceProducer',
    api: 'INIT_PRODUCER_ID',
    attempt: async (connection, ids, timeoutMs) => {
      const results: Results<string, FencedProducer> = new Map();
      for (const transactionalId of ids) {
        const body = { transactionalId, transactionTimeoutMs: timeoutMs };
        const sendOptions = { timeoutMs, maxVersion: 5 };
        const response = await connection.send(initProducerIdRequest, initProducerIdResponse, body, sendOptions);
        const { producerId, producerEpoch } = response;
        results.set(transactionalId, errorOf(response.errorCode) ?? { producerId, producerEpoch });
      }
      return results;
    },
  });
}
