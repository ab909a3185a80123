import { KafkaError } from '../../common/base/kafka-error.ts';
import { ClientError, isRetriable, namedError, serverError } from '../../common/network/errors.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import { initProducerIdRequest, initProducerIdResponse } from '../../common/protocol/messages/22-init-producer-id.ts';
import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from '../../common/protocol/messages/24-add-partitions-to-txn.ts';
import { endTxnRequest, endTxnResponse } from '../../common/protocol/messages/26-end-txn.ts';
import { partitionsByTopic } from '../admin/by-topic.ts';
import type { KafkaClient } from '../client.ts';
import { Coordinator } from '../consumer/group/coordinator.ts';
import { CoordinatorType } from '../lookups.ts';
import { failedWaitOf, OperationWait } from '../waits.ts';
import type { PartitionQueue, ProducerIdAndEpoch } from './batch.ts';
import type { ProducerConfig } from './config.ts';

/** Version 6 is unstable in Kafka 4.4. */
export const MAX_INIT_PRODUCER_ID_VERSION = 5;
// The version of a request tells the broker which protocol the producer follows (KIP-890).
const LAST_PRODUCE_VERSION_BEFORE_TXN_V2 = 11;
const LAST_END_TXN_VERSION_WITH_SAME_EPOCH = 4;
const LAST_ADD_PARTITIONS_VERSION_OF_CLIENTS = 3;
const TRANSACTION_V2_LEVEL = 2;

/** The functions of a producer that its transactions use. */
interface BatchSender {
  /** Resolves when every batch has its result. */
  flush(): Promise<void>;
  /** Sends the queued batches that have become ready. */
  sendReadyBatches(): void;
}

/** A commit or abort that has timed out keeps its state: it may have happened, so only the same call may follow. */
type State = 'UNINITIALIZED' | 'READY' | 'IN_TRANSACTION' | 'COMMITTING_TRANSACTION' | 'ABORTING_TRANSACTION';

/**
 * The transactions of a producer with a `transactional.id` (KIP-98). With transaction.version 2 the brokers add partitions
 * themselves, and each transaction has a new epoch (KIP-890). The level at the time of {@link init} counts.
 *
 *     await transactions.init();
 *     transactions.begin();
 *     producer.send(…);
 *     await transactions.commit();      // when a record has failed, this rejects and abort() must follow
 */
export class ProducerTransactions {
  /** undefined before {@link init}. */
  producerIdAndEpoch: ProducerIdAndEpoch | undefined;
  /** The first failure in the open transaction. Nothing more is sent then. */
  failure: KafkaError | undefined;
  readonly #client: KafkaClient;
  readonly #config: ProducerConfig;
  readonly #coordinator: Coordinator;
  readonly #batches: BatchSender;
  #state: State = 'UNINITIALIZED';
  #isTransactionV2 = false;
  /** The partitions of the open transaction, each with true when its batches may be sent. */
  readonly #partitions = new Map<PartitionQueue, boolean>();
  #pendingAddPartitions: Promise<void> | undefined;

  constructor(client: KafkaClient, config: ProducerConfig, transactionalId: string, batches: BatchSender) {
    this.#client = client;
    this.#config = config;
    this.#coordinator = new Coordinator(client, transactionalId, CoordinatorType.TRANSACTION);
    this.#batches = batches;
  }

  /** Fences earlier producers with the same id and aborts their open transaction. */
  async init(): Promise<void> {
    this.#checkState('INITIALIZING', 'UNINITIALIZED');
    await this.#initProducerId();
    this.#state = 'READY';
  }

  begin(): void {
    this.#checkState('IN_TRANSACTION', 'READY');
    this.#state = 'IN_TRANSACTION';
  }

  /** Sends all records and commits them. Rejects with the first failure of the transaction. */
  async commit(): Promise<void> {
    await this.#flushFor('COMMITTING_TRANSACTION');
    try {
      if (this.failure !== undefined) throw this.failure;
      await this.#endTxn(true);
    } catch (error) {
      if (error instanceof KafkaError && error.errorName === 'TRANSACTION_ABORTABLE') this.failure ??= error;
      if (this.failure !== undefined) this.#state = 'IN_TRANSACTION';
      throw error;
    }
    this.#becomeReady();
  }

  /** Aborts the transaction. Rejects with PRODUCER_FENCED when another producer has taken over the id. */
  async abort(): Promise<void> {
    await this.#flushFor('ABORTING_TRANSACTION');
    await this.#endTxn(false);
    // A failed batch leaves a gap in the sequence numbers, which needs a new epoch (KIP-360).
    if (this.failure !== undefined && !this.#isTransactionV2) await this.#initProducerId();
    this.#becomeReady();
  }

  get maxProduceVersion(): number | undefined {
    return this.#isTransactionV2 ? undefined : LAST_PRODUCE_VERSION_BEFORE_TXN_V2;
  }

  /** Makes a partition part of the open transaction. Throws when there is none, or when it has failed. */
  maybeAddPartition(queue: PartitionQueue): void {
    if (this.failure !== undefined) throw this.failure;
    if (this.#state !== 'IN_TRANSACTION') {
      const when =
        this.#state === 'UNINITIALIZED'
          ? 'before completing a call to initTransactions'
          : `while in state ${this.#state}`;
      throw illegalState(`Cannot add partition ${queue.topic}-${queue.partition} to transaction ${when}`);
    }
    if (!this.#partitions.has(queue)) this.#partitions.set(queue, this.#isTransactionV2);
  }

  /** Marks the open transaction as failed, because one of its records is lost. */
  fail(error: KafkaError): void {
    if (this.#state !== 'UNINITIALIZED' && this.#state !== 'READY') this.failure ??= error;
  }

  /** True when batches of a partition may be sent. Otherwise it sends AddPartitionsToTxn first. */
  isSendAllowed(queue: PartitionQueue): boolean {
    if (this.#partitions.get(queue) === true) return true;
    this.#pendingAddPartitions ??= this.#addPartitions()
      .catch((error: unknown) => {
        this.failure ??= error instanceof KafkaError ? error : namedError('UNKNOWN_SERVER_ERROR', String(error));
      })
      .then(() => {
        this.#pendingAddPartitions = undefined;
        this.#batches.sendReadyBatches();
      });
    return false;
  }

  #checkState(target: string, ...allowed: State[]): void {
    if (allowed.includes(this.#state)) return;
    const transition = `Invalid transition attempted from state ${this.#state} to state ${target}`;
    throw illegalState(`TransactionalId ${this.#coordinator.key}: ${transition}`);
  }

  async #flushFor(state: State): Promise<void> {
    this.#checkState(state, 'IN_TRANSACTION', state);
    this.#state = state;
    await this.#batches.flush();
    await this.#pendingAddPartitions;
  }

  #becomeReady(): void {
    this.#partitions.clear();
    this.failure = undefined;
    this.#state = 'READY';
  }

  #producerFields() {
    const { producerId = -1, epoch = -1 } = this.producerIdAndEpoch ?? {};
    return { transactionalId: this.#coordinator.key, producerId, producerEpoch: epoch };
  }

  #initProducerId(): Promise<void> {
    const body = { ...this.#producerFields(), transactionTimeoutMs: this.#config.transactionTimeoutMs };
    return this.#call('InitProducerId', async () => {
      const level = await this.#coordinator.featureLevel('transaction.version');
      const bounds = { maxVersion: MAX_INIT_PRODUCER_ID_VERSION };
      const response = await this.#coordinator.send(initProducerIdRequest, initProducerIdResponse, body, bounds);
      if (response.errorCode === ErrorCode.INVALID_TRANSACTION_TIMEOUT) {
        const text = `Unexpected error in InitProducerIdResponse; ${serverError(response.errorCode).message}`;
        throw new ClientError('org.apache.kafka.common.KafkaException', 'INVALID_TRANSACTION_TIMEOUT', text);
      }
      checkCode(response.errorCode);
      this.producerIdAndEpoch = { producerId: response.producerId, epoch: response.producerEpoch };
      this.#isTransactionV2 = level >= TRANSACTION_V2_LEVEL;
    });
  }

  #addPartitions(): Promise<void> {
    const { transactionalId, producerId, producerEpoch } = this.#producerFields();
    return this.#call('AddPartitionsToTxn', async () => {
      const queues = [...this.#partitions].filter(([, isAdded]) => !isAdded).map(([queue]) => queue);
      const body = {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: partitionsByTopic(queues).map(([name, partitions]) => ({ name, partitions })),
      };
      const bounds = { maxVersion: LAST_ADD_PARTITIONS_VERSION_OF_CLIENTS };
      const response = await this.#coordinator.send(
        addPartitionsToTxnRequest,
        addPartitionsToTxnResponse,
        body,
        bounds,
      );
      for (const { partitionErrorCode } of response.resultsByTopicV3AndBelow.flatMap(
        (topic) => topic.resultsByPartition,
      )) {
        // This code means that another partition has the real error.
        if (partitionErrorCode !== ErrorCode.OPERATION_NOT_ATTEMPTED) checkCode(partitionErrorCode);
      }
      for (const queue of queues) this.#partitions.set(queue, true);
    });
  }

  async #endTxn(committed: boolean): Promise<void> {
    // The coordinator does not know about a transaction without partitions.
    if (![...this.#partitions.values()].includes(true)) return;
    const body = { ...this.#producerFields(), committed };
    const bounds = this.#isTransactionV2 ? {} : { maxVersion: LAST_END_TXN_VERSION_WITH_SAME_EPOCH };
    await this.#call(`EndTxn(${committed})`, async () => {
      const response = await this.#coordinator.send(endTxnRequest, endTxnResponse, body, bounds);
      checkCode(response.errorCode);
      if (Number(response.producerId) >= 0)
        this.producerIdAndEpoch = { producerId: response.producerId, epoch: response.producerEpoch };
    });
  }

  /** Retries for up to max.block.ms. */
  async #call(name: string, attempt: () => Promise<void>): Promise<void> {
    const { maxBlockMs } = this.#config;
    const deadlineMs = this.#client.environment.clock.nowMs() + maxBlockMs;
    try {
      await this.#coordinator.retry(maxBlockMs, async () => {
        await this.#coordinator.find(deadlineMs);
        await attempt();
      });
    } catch (error) {
      if (!isRetriable(error)) throw error;
      const wait = failedWaitOf(error)?.wait ?? new OperationWait({}, deadlineMs - maxBlockMs).recordError(error);
      throw this.#client.waits.timeout(wait, `Timeout expired after ${maxBlockMs}ms while awaiting ${name}`, error);
    }
  }
}

// Old versions of the coordinator's responses have only INVALID_PRODUCER_EPOCH for a fenced producer (KIP-588).
function checkCode(errorCode: number): void {
  if (errorCode === ErrorCode.INVALID_PRODUCER_EPOCH) throw namedError('PRODUCER_FENCED');
  if (errorCode !== ErrorCode.NONE) throw serverError(errorCode);
}

function illegalState(message: string): ClientError {
  return new ClientError('java.lang.IllegalStateException', 'INVALID_TXN_STATE', message);
}
