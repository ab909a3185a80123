import { TRANSACTIONS_TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { type NamedTopicPartitions, PartitionSet } from '../../common/base/partition-set.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import { NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from '../../common/records/record-batch.ts';
import { CoordinatorRuntime } from '../coordinator-common/runtime.ts';
import type { CoordinatorReply, TransactionProducer } from '../coordinator-common/types.ts';
import { type TransactionResult, TransactionShard, type TransitionFunction } from './shard.ts';
import { FIRST_LEVEL_WITH_EPOCH_BUMP, type Transaction } from './transaction.ts';
import {
  addPartitions,
  checkProducer,
  endInSameEpoch,
  endWithEpochBump,
  initProducer,
  nextProducer,
} from './transitions.ts';
import type { PartitionErrorLookup, TransactionCoordinatorOptions } from './types.ts';

/** The producer identity in a request. */
export interface TransactionalProducer extends TransactionProducer {
  readonly transactionalId: string;
}

/** One transaction of an AddPartitionsToTxn request. */
export interface PartitionsToAdd extends TransactionalProducer {
  /** True when the partitions must be in the transaction already. */
  readonly verifyOnly: boolean;
  readonly topics: readonly NamedTopicPartitions[];
}

/** The id and epoch with which a producer continues; both are -1 after an error. */
export interface ProducerIdResult extends TransactionProducer {
  readonly errorCode: number;
}

/** The transaction coordinator of one broker. Methods with a reply never throw. */
export class TransactionCoordinator {
  readonly runtime: CoordinatorRuntime<TransactionShard>;
  readonly #options: TransactionCoordinatorOptions;

  constructor(options: TransactionCoordinatorOptions) {
    this.#options = options;
    this.runtime = new CoordinatorRuntime({
      ...options,
      topic: TRANSACTIONS_TOPIC,
      createState: (services) => new TransactionShard(services, options),
    });
  }

  initProducer(sender: TransactionalProducer, timeoutMs: number, reply: CoordinatorReply<ProducerIdResult>): void {
    if (timeoutMs <= 0 || timeoutMs > this.#options.config.maxTimeoutMs) {
      reply(producerIdResult(ErrorCode.INVALID_TRANSACTION_TIMEOUT));
    } else this.#transition(sender, (context) => initProducer(context, sender, timeoutMs), reply);
  }

  /** Adds partitions that need not exist yet. */
  addPartitions(
    sender: TransactionalProducer,
    topics: readonly NamedTopicPartitions[],
    transactionVersion: number,
    reply: CoordinatorReply<ProducerIdResult>,
  ): void {
    this.#transition(sender, (context) => addPartitions(context, sender, topics, transactionVersion), reply);
  }

  /** Adds partitions, or verifies that they were added. Does nothing when one of them does not exist. */
  addOrVerify(
    request: PartitionsToAdd,
    transactionVersion: number,
    reply: CoordinatorReply<PartitionErrorLookup>,
  ): void {
    const { partitionExists } = this.#options;
    const { topics, verifyOnly } = request;
    if (!topics.every(({ name, partitions }) => partitions.every((partition) => partitionExists(name, partition)))) {
      reply((topic, partition) =>
        partitionExists(topic, partition) ? ErrorCode.OPERATION_NOT_ATTEMPTED : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      );
    } else if (verifyOnly) this.#verify(request, reply);
    else this.addPartitions(request, topics, transactionVersion, ({ errorCode }) => reply(() => errorCode));
  }

  #verify(sender: TransactionalProducer, reply: CoordinatorReply<PartitionErrorLookup>): void {
    this.#runOnShard(
      sender,
      (outcome) => reply(verificationErrors(outcome)),
      (shard, respond) =>
        shard.transition(sender.transactionalId, (context) => checkProducer(context, sender), respond),
    );
  }

  /** Commits or aborts. Replies when the decision is replicated; markers may follow later. */
  end(
    sender: TransactionalProducer,
    isCommit: boolean,
    transactionVersion: number,
    reply: CoordinatorReply<ProducerIdResult>,
  ): void {
    const end = transactionVersion >= FIRST_LEVEL_WITH_EPOCH_BUMP ? endWithEpochBump : endInSameEpoch;
    this.#transition(sender, (context) => end(context, sender, isCommit), reply);
  }

  #transition(
    sender: TransactionalProducer,
    computeTransition: TransitionFunction,
    reply: CoordinatorReply<ProducerIdResult>,
  ): void {
    this.#runOnShard(
      sender,
      (outcome) => reply(producerIdResult(outcome)),
      (shard, respond) => shard.transitionAfterMarkers(sender.transactionalId, computeTransition, respond),
    );
  }

  #runOnShard(
    { transactionalId }: TransactionalProducer,
    reply: CoordinatorReply<TransactionResult>,
    operation: (shard: TransactionShard, respond: CoordinatorReply<TransactionResult>) => void,
  ): void {
    if (transactionalId === '') reply(ErrorCode.INVALID_REQUEST);
    else this.runtime.runForKey(transactionalId, reply, (errorCode) => errorCode, operation);
  }

  /** The state of a transactional id. Throws KafkaError when this broker does not have it. */
  describe(transactionalId: string): Transaction {
    if (transactionalId === '') throw new KafkaError('INVALID_REQUEST');
    const transaction = this.runtime.stateFor(transactionalId).describe(transactionalId);
    if (transaction === undefined) throw new KafkaError('TRANSACTIONAL_ID_NOT_FOUND');
    return transaction;
  }

  /** The transactional ids of all loaded partitions, with their states. */
  *list(): Iterable<readonly [string, Transaction]> {
    for (const shard of this.runtime.activeStates) {
      for (const transactionalId of shard.transactionalIds()) {
        const transaction = shard.describe(transactionalId);
        if (transaction !== undefined) yield [transactionalId, transaction];
      }
    }
  }
}

function producerIdResult(outcome: TransactionResult): ProducerIdResult {
  if (typeof outcome === 'number')
    return { errorCode: outcome, producerId: NO_PRODUCER_ID, producerEpoch: NO_PRODUCER_EPOCH };
  const { producerId, producerEpoch } = nextProducer(outcome);
  return { errorCode: ErrorCode.NONE, producerId, producerEpoch };
}

function verificationErrors(outcome: TransactionResult): PartitionErrorLookup {
  if (typeof outcome === 'number') return () => outcome;
  const added = new PartitionSet(outcome.topics);
  return (topic, partition) => (added.has(topic, partition) ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE);
}

/** Replaces PRODUCER_FENCED for requests that are older than this error (KIP-588). */
export function downgradeFencedError(errorCode: number, supportsProducerFenced: boolean): number {
  return errorCode === ErrorCode.PRODUCER_FENCED && !supportsProducerFenced
    ? ErrorCode.INVALID_PRODUCER_EPOCH
    : errorCode;
}
