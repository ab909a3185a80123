/**
 * The transaction state machine (KIP-98, KIP-360, KIP-890). Each function is pure, and computes the next state of a
 * transactional id: Empty → Ongoing → PrepareCommit or PrepareAbort → CompleteCommit or CompleteAbort → Ongoing.
 *
 * Write `{ added, ...old }`: in Node 20, `{ ...old, added }` makes a new hidden class each time, and the resulting
 * major GCs delay commits.
 */
import { type NamedTopicPartitions, PartitionSet } from '../../common/base/partition-set.ts';
import type { ErrorName } from '../../common/protocol/error-codes.ts';
import { NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from '../../common/records/record-batch.ts';
import type { TransactionProducer } from '../coordinator-common/types.ts';
import { FIRST_LEVEL_WITH_EPOCH_BUMP, isPrepared, type Transaction } from './transaction.ts';

/** No client gets this epoch. It is kept for the markers that fence the epoch before it. */
const MAX_EPOCH = 0x7fff;
const LAST_CLIENT_EPOCH = MAX_EPOCH - 1;

/** The inputs of a state transition. */
export interface TransitionContext {
  readonly current: Transaction | undefined;
  /** The epoch before the current one, if its producer may continue with the current one; otherwise -1. */
  readonly lastEpoch: number;
  readonly nowMs: number;
  readonly featureLevel: number;
  /** An unused producer id, after a transition has requested one. */
  readonly newProducerId: number | undefined;
}

/** A state transition. Without fields it is a successful no-op. */
export interface Transition {
  readonly next?: Transaction;
  /** The new {@link TransitionContext.lastEpoch}. */
  readonly lastEpoch?: number;
  /** The error to return, after `next` is committed. */
  readonly error?: ErrorName;
  /** True when the transition must be computed again with a new producer id. */
  readonly needsProducerId?: boolean;
}

const UNCHANGED: Transition = {};
const NEEDS_PRODUCER_ID: Transition = { needsProducerId: true };
const FENCED: Transition = { error: 'PRODUCER_FENCED' };
const UNKNOWN_PRODUCER: Transition = { error: 'INVALID_PRODUCER_ID_MAPPING' };
const INVALID_STATE: Transition = { error: 'INVALID_TXN_STATE' };
const CONCURRENT_TRANSACTIONS: Transition = { error: 'CONCURRENT_TRANSACTIONS' };

function withChanges(current: Transaction, nowMs: number, changes: Partial<Transaction>): Transaction {
  return { ...current, previousProducerId: current.producerId, updateTimeMs: nowMs, ...changes };
}

/**
 * InitProducerId: bumps the epoch, which fences earlier producers. An ongoing transaction is aborted first, and the
 * client has to retry. A producer that recovers from an error passes its id and epoch in `sender`; a new one sends -1.
 */
export function initProducer(context: TransitionContext, sender: TransactionProducer, timeoutMs: number): Transition {
  const { current, lastEpoch, nowMs, newProducerId } = context;
  const start = (producerId: number, producerEpoch: number): Transition => ({
    next: {
      producerId,
      producerEpoch,
      previousProducerId: current?.producerId ?? producerId,
      nextProducerId: NO_PRODUCER_ID,
      timeoutMs,
      state: 'Empty',
      topics: [],
      startTimeMs: -1,
      updateTimeMs: nowMs,
      transactionVersion: current?.transactionVersion ?? 0,
    },
    lastEpoch: current === undefined ? NO_PRODUCER_EPOCH : sender.producerEpoch,
  });
  const startWithNewId = (): Transition => (newProducerId === undefined ? NEEDS_PRODUCER_ID : start(newProducerId, 0));
  if (current === undefined) return startWithNewId();
  if (isPrepared(current)) return CONCURRENT_TRANSACTIONS;
  const isNew = sender.producerId === NO_PRODUCER_ID;
  if (!isNew && sender.producerId !== current.producerId && !isRetryOnEpochOverflow(current, sender)) return FENCED;
  if (current.state === 'Ongoing') return { ...abortAndFence(context, current), ...CONCURRENT_TRANSACTIONS };
  if (isNew || sender.producerEpoch === current.producerEpoch) {
    if (current.producerEpoch >= LAST_CLIENT_EPOCH) return startWithNewId();
    return start(current.producerId, current.producerEpoch + 1);
  }
  // The epoch was already bumped for this producer, which has not learned the new one.
  return sender.producerEpoch === lastEpoch ? start(current.producerId, current.producerEpoch) : FENCED;
}

function isRetryOnEpochOverflow(current: Transaction, sender: TransactionProducer): boolean {
  const { previousProducerId, producerEpoch } = current;
  return sender.producerId === previousProducerId && sender.producerEpoch >= LAST_CLIENT_EPOCH && producerEpoch === 0;
}

/** Checks that the sender is the current producer, and that its previous transaction is complete. */
export function checkProducer({ current }: TransitionContext, sender: TransactionProducer): Transition {
  if (current?.producerId !== sender.producerId) return UNKNOWN_PRODUCER;
  if (current.producerEpoch !== sender.producerEpoch) return FENCED;
  return isPrepared(current) ? CONCURRENT_TRANSACTIONS : UNCHANGED;
}

/** Adds partitions to the open transaction, or opens one with them. */
export function addPartitions(
  context: TransitionContext,
  sender: TransactionProducer,
  addedTopics: readonly NamedTopicPartitions[],
  transactionVersion: number,
): Transition {
  const { current, nowMs } = context;
  // This check comes first, because the sender may already use `nextProducerId`.
  if (current !== undefined && isPrepared(current)) return CONCURRENT_TRANSACTIONS;
  const checked = checkProducer(context, sender);
  if (current === undefined || checked.error !== undefined) return checked;
  const topics = new PartitionSet([...current.topics, ...addedTopics]).toTopics();
  const isOpen = current.state === 'Ongoing';
  if (isOpen && countPartitions(topics) === countPartitions(current.topics)) return UNCHANGED;
  const startTimeMs = isOpen ? current.startTimeMs : nowMs;
  return { next: withChanges(current, nowMs, { state: 'Ongoing', topics, startTimeMs, transactionVersion }) };
}

function countPartitions(topics: readonly NamedTopicPartitions[]): number {
  return topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
}

/**
 * EndTxn before KIP-890. The epoch is unchanged, so the same result without an ongoing transaction counts as a retry.
 * It may also be the next transaction, which a new coordinator has begun. So a retry writes the state again, which a replaced
 * coordinator cannot commit.
 */
export function endInSameEpoch(context: TransitionContext, sender: TransactionProducer, isCommit: boolean): Transition {
  const { current, nowMs } = context;
  const checked = checkProducer(context, sender);
  if (current === undefined || checked.error !== undefined) return checked;
  if (current.state !== 'Ongoing') return isCompletedAs(current, isCommit) ? { next: current } : INVALID_STATE;
  const state = isCommit ? 'PrepareCommit' : 'PrepareAbort';
  return { next: withChanges(current, nowMs, { state, transactionVersion: 0 }) };
}

/** EndTxn of KIP-890. Every commit or abort bumps the epoch, so a retry has the previous one. */
export function endWithEpochBump(
  context: TransitionContext,
  sender: TransactionProducer,
  isCommit: boolean,
): Transition {
  const { current } = context;
  if (current === undefined) return UNKNOWN_PRODUCER;
  if (isPrepared(current)) return CONCURRENT_TRANSACTIONS;
  const hasPreviousEpoch =
    sender.producerId === current.producerId && sender.producerEpoch + 1 === current.producerEpoch;
  if (hasPreviousEpoch || isRetryOnEpochOverflow(current, sender)) {
    if (current.state === 'Ongoing' || current.state === 'Empty') return FENCED;
    return isCompletedAs(current, isCommit) ? UNCHANGED : INVALID_STATE;
  }
  const checked = checkProducer(context, sender);
  if (checked.error !== undefined) return checked;
  // An abort needs no open transaction: the client cannot know whether one of its failed writes has opened one.
  if (isCommit && current.state !== 'Ongoing') return INVALID_STATE;
  return prepareWithEpochBump(context, current, isCommit);
}

function isCompletedAs({ state }: Transaction, isCommit: boolean): boolean {
  return state === (isCommit ? 'CompleteCommit' : 'CompleteAbort');
}

function prepareWithEpochBump(
  { nowMs, newProducerId }: TransitionContext,
  current: Transaction,
  isCommit: boolean,
): Transition {
  const nextProducerId = current.producerEpoch >= LAST_CLIENT_EPOCH ? newProducerId : NO_PRODUCER_ID;
  if (nextProducerId === undefined) return NEEDS_PRODUCER_ID;
  const next = withChanges(current, nowMs, {
    state: isCommit ? 'PrepareCommit' : 'PrepareAbort',
    producerEpoch: fencingEpoch(current),
    nextProducerId,
    startTimeMs: current.state === 'Ongoing' ? current.startTimeMs : nowMs,
    transactionVersion: FIRST_LEVEL_WITH_EPOCH_BUMP,
  });
  return { next, lastEpoch: current.producerEpoch };
}

function fencingEpoch({ producerEpoch }: Transaction): number {
  return Math.min(producerEpoch + 1, MAX_EPOCH);
}

/** A coordinator-initiated abort. The markers have a bumped epoch, which fences the producer. */
export function abortAndFence(context: TransitionContext, current: Transaction): Transition {
  if (context.featureLevel >= FIRST_LEVEL_WITH_EPOCH_BUMP) return prepareWithEpochBump(context, current, false);
  const producerEpoch = fencingEpoch(current);
  const next = withChanges(current, context.nowMs, { state: 'PrepareAbort', producerEpoch, transactionVersion: 0 });
  return { next, lastEpoch: NO_PRODUCER_EPOCH };
}

/** The id and epoch that the producer uses for its next transaction. */
export function nextProducer({ producerId, producerEpoch, nextProducerId }: Transaction): TransactionProducer {
  return nextProducerId === NO_PRODUCER_ID
    ? { producerId, producerEpoch }
    : { producerId: nextProducerId, producerEpoch: 0 };
}

/** The state after all markers of a prepared transaction are replicated. */
export function completeTransaction(prepared: Transaction, nowMs: number): Transaction {
  const { producerId, producerEpoch } = nextProducer(prepared);
  const state = prepared.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort';
  return withChanges(prepared, nowMs, { state, producerId, producerEpoch, nextProducerId: NO_PRODUCER_ID, topics: [] });
}
