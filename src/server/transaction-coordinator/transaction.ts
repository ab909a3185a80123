/** The state of a transactional id, and its record in `__transaction_state`. */
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { NamedTopicPartitions } from '../../common/base/partition-set.ts';
import { Reader } from '../../common/protocol/reader.ts';
import { decodeValue, encodeKey, encodeValue } from '../coordinator-common/record-codec.ts';
import type { CoordinatorRecord } from '../coordinator-common/types.ts';
import { TRANSACTION_STATES, transactionLogKey, transactionLogValue } from './record-schemas.ts';

type TransactionState = (typeof TRANSACTION_STATES)[number];

/**
 * From this `transaction.version` on, writes add their partitions implicitly, and every EndTxn bumps the epoch
 * (KIP-890).
 */
export const FIRST_LEVEL_WITH_EPOCH_BUMP = 2;

/** The producer of a transactional id and its newest transaction. */
export interface Transaction {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** The producer id of the previous record. It differs when the epochs of that id were used up. */
  readonly previousProducerId: number;
  /** The producer id that follows when this transaction is complete; -1 when the id stays. */
  readonly nextProducerId: number;
  readonly timeoutMs: number;
  readonly state: TransactionState;
  readonly topics: readonly NamedTopicPartitions[];
  /** The time at which the first partition was added; -1 in the state Empty. */
  readonly startTimeMs: number;
  readonly updateTimeMs: number;
  /** The `transaction.version` whose rules the client follows: 0 or 2. */
  readonly transactionVersion: number;
}

/** True when commit or abort is decided, and markers may still be missing. */
export function isPrepared({ state }: Transaction): boolean {
  return state === 'PrepareCommit' || state === 'PrepareAbort';
}

export function transactionKey(transactionalId: string): Buffer {
  return encodeKey(transactionLogKey, { transactionalId });
}

/** Encodes a value. Level 0 of `transaction.version` uses version 0, unless that would lose something. */
export function transactionValue(transaction: Transaction, featureLevel: number): Buffer {
  const { producerId, previousProducerId, state, topics, transactionVersion } = transaction;
  const hasTags = featureLevel > 0 || transactionVersion > 0 || previousProducerId !== producerId;
  const value = {
    producerId,
    previousProducerId: hasTags ? previousProducerId : -1,
    nextProducerId: transaction.nextProducerId,
    producerEpoch: transaction.producerEpoch,
    transactionTimeoutMs: transaction.timeoutMs,
    transactionStatus: TRANSACTION_STATES.indexOf(state),
    transactionPartitions:
      state === 'Empty' ? null : topics.map(({ name, partitions }) => ({ topic: name, partitionIds: partitions })),
    transactionLastUpdateTimestampMs: transaction.updateTimeMs,
    transactionStartTimestampMs: transaction.startTimeMs,
    clientTransactionVersion: transactionVersion,
  };
  return encodeValue(transactionLogValue, value, hasTags ? 1 : 0);
}

/** Decodes a record; a tombstone has no transaction. Throws KafkaError when the record is of an unknown kind. */
export function decodeTransaction(record: CoordinatorRecord): { transactionalId: string; transaction?: Transaction } {
  const reader = new Reader(record.key);
  const type = reader.int16();
  if (type !== transactionLogKey.apiKey) throw new KafkaError('INVALID_RECORD', `unknown record type ${type}`);
  const { transactionalId } = transactionLogKey.decode(reader, 0);
  const value = decodeValue(transactionLogValue, record.value);
  if (value === null) return { transactionalId };
  const state = TRANSACTION_STATES[value.transactionStatus];
  if (state === undefined) throw new KafkaError('INVALID_RECORD', `unknown state ${value.transactionStatus}`);
  const transaction = {
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    previousProducerId: value.previousProducerId,
    nextProducerId: value.nextProducerId,
    timeoutMs: value.transactionTimeoutMs,
    state,
    topics: (value.transactionPartitions ?? []).map(({ topic, partitionIds }) => ({
      name: topic,
      partitions: partitionIds,
    })),
    startTimeMs: value.transactionStartTimestampMs,
    updateTimeMs: value.transactionLastUpdateTimestampMs,
    transactionVersion: value.clientTransactionVersion,
  };
  return { transactionalId, transaction };
}
