import type { Callback } from '../../../common/base/callback.ts';
import { type Clock, scheduleMicrotask, type Timer } from '../../../common/base/clock.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  type Persister,
  type SharePartitionKey,
  type ShareStateSummary,
  type ShareStateWrite,
  type StoredShareState,
  sharePartitionName,
} from '../persister.ts';
import { combineWrites } from './state-batches.ts';

const FIRST_BACKOFF_MS = 20;
const MAX_BACKOFF_MS = 1000;
/** Longer than the election after the crash of a broker, and shorter than the request timeout of clients. */
const RETRY_TIMEOUT_MS = 20_000;

const RETRIABLE_ERRORS: ReadonlySet<string> = new Set([
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'NOT_COORDINATOR',
]);

export interface RoutingPersisterOptions {
  readonly clock: Clock;
  /** The coordinator of a share partition, by its name; the same object for the same broker. Undefined while there is none. */
  coordinatorOf(name: string): Persister | undefined;
  /** True when this broker knows the topic and the partition. */
  exists(key: SharePartitionKey): boolean;
}

interface Call {
  readonly deadlineMs: number;
  /** Makes one attempt and passes its result to `tryComplete`, which returns true when that result is final. */
  attempt(coordinator: Persister, tryComplete: (result: unknown) => boolean): void;
  fail(error: KafkaError): void;
}

/** Writes with the same epochs that are sent as one. */
interface CoalescedWrites {
  state: ShareStateWrite;
  readonly callbacks: Callback<undefined>[];
}

/** The calls for one share partition. Only the first one is in flight, so that a retry cannot reorder them. */
interface CallQueue {
  readonly name: string;
  readonly key: SharePartitionKey;
  readonly calls: Call[];
  /** The last call, while it is a write that was not sent yet. */
  unsentWrites: CoalescedWrites | undefined;
  /** The newest attempt. The results of older ones are ignored. */
  attempt: { readonly coordinator: Persister | undefined } | undefined;
  retryTimer: Timer | undefined;
  backoffMs: number;
}

/** A broker's persister. Routes each call to the coordinator of its share partition, with retries. */
export class RoutingPersister implements Persister {
  readonly #options: RoutingPersisterOptions;
  readonly #queues = new Map<string, CallQueue>();
  #isClosed = false;

  constructor(options: RoutingPersisterOptions) {
    this.#options = options;
  }

  initialize(key: SharePartitionKey, stateEpoch: number, startOffset: number, done: Callback<undefined>): void {
    this.#enqueue(this.#queueOf(key), done, (coordinator, reply) =>
      coordinator.initialize(key, stateEpoch, startOffset, reply),
    );
  }

  read(key: SharePartitionKey, leaderEpoch: number, done: Callback<StoredShareState>): void {
    this.#enqueue(this.#queueOf(key), done, (coordinator, reply) => coordinator.read(key, leaderEpoch, reply));
  }

  write(key: SharePartitionKey, state: ShareStateWrite, done: Callback<undefined>): void {
    const queue = this.#queueOf(key);
    const unsent = queue.unsentWrites;
    if (unsent?.state.stateEpoch === state.stateEpoch && unsent.state.leaderEpoch === state.leaderEpoch) {
      unsent.state = combineWrites([unsent.state], state);
      unsent.callbacks.push(done);
      return;
    }
    const writes: CoalescedWrites = { state, callbacks: [done] };
    const completeAll: Callback<undefined> = (result) => {
      for (const callback of writes.callbacks) callback(result);
    };
    this.#enqueue(queue, completeAll, (coordinator, reply) => coordinator.write(key, writes.state, reply));
    queue.unsentWrites = writes;
  }

  delete(key: SharePartitionKey, done: Callback<undefined>): void {
    this.#enqueue(this.#queueOf(key), done, (coordinator, reply) => coordinator.delete(key, reply));
  }

  readSummary(key: SharePartitionKey, done: Callback<ShareStateSummary>): void {
    this.#enqueue(this.#queueOf(key), done, (coordinator, reply) => coordinator.readSummary(key, reply));
  }

  /**
   * Retries the calls whose coordinator has changed, without waiting for their backoff or for an unresponsive broker.
   */
  onLeadersChanged(): void {
    for (const queue of this.#queues.values()) {
      if (queue.attempt !== undefined && queue.attempt.coordinator !== this.#options.coordinatorOf(queue.name)) {
        this.#scheduleAttempt(queue);
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const queue of this.#queues.values()) queue.retryTimer?.cancel();
    this.#queues.clear();
  }

  #queueOf(key: SharePartitionKey): CallQueue {
    const name = sharePartitionName(key);
    return getOrInsert(this.#queues, name, () => ({
      name,
      key,
      calls: [],
      unsentWrites: undefined,
      attempt: undefined,
      retryTimer: undefined,
      backoffMs: FIRST_BACKOFF_MS,
    }));
  }

  #enqueue<R>(queue: CallQueue, done: Callback<R>, send: (coordinator: Persister, reply: Callback<R>) => void): void {
    queue.unsentWrites = undefined;
    queue.calls.push({
      deadlineMs: this.#options.clock.monotonicMs() + RETRY_TIMEOUT_MS,
      attempt: (coordinator, tryComplete) =>
        send(coordinator, (result) => {
          if (tryComplete(result)) done(result);
        }),
      fail: done,
    });
    if (queue.calls.length === 1) this.#scheduleAttempt(queue);
  }

  #scheduleAttempt(queue: CallQueue): void {
    queue.retryTimer?.cancel();
    queue.attempt = undefined;
    scheduleMicrotask(() => this.#attempt(queue));
  }

  #attempt(queue: CallQueue): void {
    const [call] = queue.calls;
    if (call === undefined || this.#isClosed) return;
    if (queue.calls.length === 1) queue.unsentWrites = undefined;
    const attempt = { coordinator: this.#options.coordinatorOf(queue.name) };
    queue.attempt = attempt;
    const tryComplete = (result: unknown): boolean =>
      queue.attempt === attempt && !this.#isClosed && this.#retryOrComplete(queue, call, result);
    if (attempt.coordinator !== undefined) {
      call.attempt(attempt.coordinator, tryComplete);
      return;
    }
    const error = new KafkaError('COORDINATOR_NOT_AVAILABLE');
    if (tryComplete(error)) call.fail(error);
  }

  /** Schedules a retry or the next call. Returns true when the call is complete. */
  #retryOrComplete(queue: CallQueue, call: Call, result: unknown): boolean {
    const { clock } = this.#options;
    if (result instanceof KafkaError && this.#isRetriable(result, queue.key) && clock.monotonicMs() < call.deadlineMs) {
      queue.retryTimer = clock.schedule(queue.backoffMs, () => this.#attempt(queue));
      queue.backoffMs = Math.min(2 * queue.backoffMs, MAX_BACKOFF_MS);
      return false;
    }
    queue.calls.shift();
    queue.backoffMs = FIRST_BACKOFF_MS;
    if (queue.calls.length === 0) this.#queues.delete(queue.name);
    else this.#scheduleAttempt(queue);
    return true;
  }

  // The coordinator may learn about a new topic later than this broker.
  #isRetriable({ errorName }: KafkaError, key: SharePartitionKey): boolean {
    return RETRIABLE_ERRORS.has(errorName) || (errorName === 'UNKNOWN_TOPIC_OR_PARTITION' && this.#options.exists(key));
  }
}
