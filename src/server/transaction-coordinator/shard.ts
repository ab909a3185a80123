import { KafkaError } from '../../common/base/kafka-error.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import { NO_PRODUCER_EPOCH } from '../../common/records/record-batch.ts';
import { coordinatorErrorCode } from '../coordinator-common/errors.ts';
import type { ShardServices } from '../coordinator-common/shard.ts';
import { TimerSlot } from '../coordinator-common/timer-slot.ts';
import type {
  CommitCallback,
  CoordinatorRecord,
  CoordinatorReply,
  CoordinatorState,
} from '../coordinator-common/types.ts';
import { TransactionCompletion } from './completion.ts';
import { decodeTransaction, isPrepared, type Transaction, transactionKey, transactionValue } from './transaction.ts';
import { abortAndFence, completeTransaction, type Transition, type TransitionContext } from './transitions.ts';
import type { TransactionCoordinatorOptions } from './types.ts';

/** Apache Kafka gives this timeout to transactions of two-phase commits (KIP-939), which never time out. */
const NO_TIMEOUT_MS = 0x7fffffff;

/** The result of a request: the transaction after it, or an error code. */
export type TransactionResult = Transaction | number;

export type TransitionFunction = (context: TransitionContext) => Transition;

interface Entry {
  /** The newest record, replicated or not. State transitions are based on it. */
  latest: Transaction;
  /** The newest replicated record. Markers and descriptions use it. */
  committed: Transaction | undefined;
  /** See {@link TransitionContext.lastEpoch}. Kafka's records have no field for it. */
  lastEpoch: number;
  completion: TransactionCompletion | undefined;
  /** The requests that wait until the prepared transaction is complete. */
  waiting: { readonly requests: (() => void)[]; readonly timer: TimerSlot } | undefined;
}

/**
 * The transactional ids of one partition of `__transaction_state`.
 *
 * State transitions are based on the newest record, but responses and markers wait until it is replicated, also after
 * loading. Otherwise a marker could commit half of a transaction that the next leader does not know.
 */
export class TransactionShard implements CoordinatorState {
  readonly #services: ShardServices;
  readonly #options: TransactionCoordinatorOptions;
  readonly #coordinatorEpoch: number;
  readonly #entries = new Map<string, Entry>();
  readonly #timeoutTimer = new TimerSlot();
  readonly #expiryTimer = new TimerSlot();
  #isActive = false;

  constructor(services: ShardServices, options: TransactionCoordinatorOptions) {
    this.#services = services;
    this.#options = options;
    this.#coordinatorEpoch = options.coordinatorEpoch(services.partition);
  }

  transactionalIds(): Iterable<string> {
    return this.#entries.keys();
  }

  /** The replicated state of an id. A prepared transaction has only the partitions that still need their marker. */
  describe(transactionalId: string): Transaction | undefined {
    const entry = this.#entries.get(transactionalId);
    if (entry?.committed === undefined || entry.completion === undefined) return entry?.committed;
    return { ...entry.committed, topics: entry.completion.topicsAwaitingMarker };
  }

  /**
   * Runs a transition once the previous transaction is complete, or the wait for it has timed out. Kafka returns
   * CONCURRENT_TRANSACTIONS immediately, and the sender's backoff is much longer than the markers take.
   */
  transitionAfterMarkers(
    transactionalId: string,
    computeTransition: TransitionFunction,
    reply: CoordinatorReply<TransactionResult>,
  ): void {
    const { clock, config } = this.#options;
    const entry = this.#entries.get(transactionalId);
    const isCompleting = entry !== undefined && isPrepared(entry.latest);
    const waitMs = isCompleting ? config.maxMarkerWaitMs - Math.abs(clock.nowMs() - entry.latest.updateTimeMs) : 0;
    if (!isCompleting || waitMs <= 0) {
      this.transition(transactionalId, computeTransition, reply);
      return;
    }
    entry.waiting ??= { requests: [], timer: new TimerSlot() };
    entry.waiting.requests.push(() => this.transition(transactionalId, computeTransition, reply));
    entry.waiting.timer.set(this.#services.timers, waitMs, () => resumeRequests(entry));
  }

  /** Computes a state transition and writes it. Replies when the state that the reply depends on is replicated. */
  transition(
    transactionalId: string,
    computeTransition: TransitionFunction,
    reply: CoordinatorReply<TransactionResult>,
    newProducerId?: number,
  ): void {
    if (!this.#isActive) {
      reply(ErrorCode.NOT_COORDINATOR);
      return;
    }
    const options = this.#options;
    const entry = this.#entries.get(transactionalId);
    const current = entry?.latest;
    const { next, lastEpoch, error, needsProducerId } = computeTransition({
      current,
      lastEpoch: entry?.lastEpoch ?? NO_PRODUCER_EPOCH,
      nowMs: options.clock.nowMs(),
      featureLevel: options.featureLevel(),
      newProducerId,
    });
    if (needsProducerId === true) {
      options.nextProducerId((producerId) => {
        if (producerId instanceof KafkaError) reply(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
        else this.transition(transactionalId, computeTransition, reply, producerId);
      });
      return;
    }
    const outcome = error === undefined ? (next ?? current ?? ErrorCode.INVALID_PRODUCER_ID_MAPPING) : ErrorCode[error];
    const done: CommitCallback = (failure) => reply(failure === undefined ? outcome : coordinatorErrorCode(failure));
    if (next !== undefined) this.#write(transactionalId, next, lastEpoch, done);
    else if (entry?.committed === current || error === 'CONCURRENT_TRANSACTIONS') reply(outcome);
    else this.#services.afterPendingWrites(done);
  }

  #write(transactionalId: string, next: Transaction, lastEpoch?: number, done?: CommitCallback): void {
    const records = [
      { key: transactionKey(transactionalId), value: transactionValue(next, this.#options.featureLevel()) },
    ];
    const onApplied = (): void => {
      const entry = this.#entries.get(transactionalId);
      if (entry !== undefined && lastEpoch !== undefined) entry.lastEpoch = lastEpoch;
      this.#startTimers(next);
    };
    this.#services.write({ records, onApplied }, done);
  }

  apply(record: CoordinatorRecord): (() => void) | undefined {
    const { transactionalId, transaction } = decodeTransaction(record);
    if (transaction === undefined) {
      this.#entries.delete(transactionalId);
      return undefined;
    }
    const entry = this.#entries.get(transactionalId) ?? this.#addEntry(transactionalId, transaction);
    entry.latest = transaction;
    return () => {
      entry.committed = transaction;
      if (this.#isActive && isPrepared(transaction)) this.#complete(transactionalId, entry);
    };
  }

  #addEntry(transactionalId: string, latest: Transaction): Entry {
    const entry = {
      latest,
      committed: undefined,
      lastEpoch: NO_PRODUCER_EPOCH,
      completion: undefined,
      waiting: undefined,
    };
    this.#entries.set(transactionalId, entry);
    return entry;
  }

  #complete(transactionalId: string, entry: Entry): void {
    const prepared = entry.latest;
    const { producerId, producerEpoch, transactionVersion, topics } = prepared;
    const isCommit = prepared.state === 'PrepareCommit';
    const marker = {
      producerId,
      producerEpoch,
      isCommit,
      coordinatorEpoch: this.#coordinatorEpoch,
      transactionVersion,
    };
    const completion = new TransactionCompletion(this.#options, this.#services.timers, marker, topics, () => {
      this.#write(transactionalId, completeTransaction(prepared, this.#options.clock.nowMs()));
      if (entry.latest === prepared) return;
      completion.stop();
      entry.completion = undefined;
      // The next transaction need not wait for the replicas: its records follow this one in the log.
      resumeRequests(entry);
    });
    entry.completion = completion;
    this.#services.runAfterReplies(() => completion.run());
  }

  /** Does nothing: the records of this coordinator are never part of a transaction. */
  endTransaction(): void {}

  onLoaded(): void {
    this.#isActive = true;
    for (const [transactionalId, entry] of this.#entries) {
      this.#startTimers(entry.latest);
      if (isPrepared(entry.latest)) this.#complete(transactionalId, entry);
    }
  }

  // A timer runs only while it has something to check.
  #startTimers({ state }: Transaction): void {
    if (!this.#isActive) return;
    const { timers } = this.#services;
    const { timeoutCheckIntervalMs, expirationCheckIntervalMs } = this.#options.config;
    if (state === 'Ongoing' && !this.#timeoutTimer.isSet) {
      this.#timeoutTimer.set(timers, timeoutCheckIntervalMs, () => this.#abortTimedOut());
    }
    if (!this.#expiryTimer.isSet) this.#expiryTimer.set(timers, expirationCheckIntervalMs, () => this.#removeExpired());
  }

  #abortTimedOut(): void {
    const { clock, logger } = this.#options;
    const nowMs = clock.nowMs();
    for (const [transactionalId, { latest }] of this.#entries) {
      const { state, startTimeMs, timeoutMs } = latest;
      if (state !== 'Ongoing') continue;
      this.#startTimers(latest);
      if (timeoutMs === NO_TIMEOUT_MS || startTimeMs + timeoutMs >= nowMs) continue;
      const abort: TransitionFunction = (context) =>
        context.current === latest ? abortAndFence(context, latest) : { error: 'CONCURRENT_TRANSACTIONS' };
      this.transition(transactionalId, abort, (outcome) => {
        if (typeof outcome === 'number') return;
        this.#options.onTimeout?.(transactionalId, timeoutMs);
        logger.info(
          `transaction ${JSON.stringify(transactionalId)} is aborted: it was open for more than ${timeoutMs} ms`,
        );
      });
    }
  }

  /** Aborts an open transaction as its timeout does. Throws KafkaError when there is none. */
  expire(transactionalId: string, reply: CoordinatorReply<TransactionResult>): void {
    const open = this.#entries.get(transactionalId)?.latest;
    if (open === undefined)
      throw new KafkaError('TRANSACTIONAL_ID_NOT_FOUND', `there is no transactional id ${safeLine(transactionalId)}`);
    if (open.state !== 'Ongoing') {
      const problem = `${safeLine(transactionalId)} has no open transaction; its state is ${open.state}`;
      throw new KafkaError('INVALID_TXN_STATE', `${problem}. A transaction opens with its first record or offset`);
    }
    this.transition(transactionalId, (context) => abortAndFence(context, open), reply);
    this.#options.logger.info(`transaction ${JSON.stringify(transactionalId)} is aborted: requested by a test`);
  }

  #removeExpired(): void {
    const { clock, config } = this.#options;
    const expiredUntilMs = clock.nowMs() - config.idExpirationMs;
    const tombstones: CoordinatorRecord[] = [];
    for (const [transactionalId, { latest }] of this.#entries) {
      this.#startTimers(latest);
      if (latest.state === 'Ongoing' || isPrepared(latest) || latest.updateTimeMs > expiredUntilMs) continue;
      tombstones.push({ key: transactionKey(transactionalId), value: null });
    }
    this.#services.writeNonAtomic(tombstones);
  }

  onUnloaded(): void {
    this.#isActive = false;
    this.#timeoutTimer.cancel();
    this.#expiryTimer.cancel();
    for (const entry of this.#entries.values()) {
      entry.completion?.stop();
      resumeRequests(entry);
    }
  }
}

function resumeRequests(entry: Entry): void {
  const { waiting } = entry;
  if (waiting === undefined) return;
  entry.waiting = undefined;
  waiting.timer.cancel();
  for (const resume of waiting.requests) resume();
}
