import type { Callback } from '../../base/callback.ts';
import { type Clock, soon, type Timer } from '../../base/clock.ts';
import { getOrInsert } from '../../base/get-or-insert.ts';
import { KafkaError } from '../../base/kafka-error.ts';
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
const RETRY_LIMIT_MS = 20_000;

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
  attempt(coordinator: Persister, ends: (result: unknown) => boolean): void;
  fail(error: KafkaError): void;
}

/** Writes with the same epochs that are sent as one. */
interface JoinedWrites {
  state: ShareStateWrite;
  readonly callbacks: Callback<undefined>[];
}

/** The calls for one share partition. Only the first one is in flight, so that a retry cannot reorder them. */
interface Lane {
  readonly name: string;
  readonly key: SharePartitionKey;
  readonly calls: Call[];
  /** The last call, while it is a write that was not sent yet. */
  openWrites: JoinedWrites | undefined;
  /** The newest attempt. The results of older ones are ignored. */
  attempt: { readonly coordinator: Persister | undefined } | undefined;
  retryTimer: Timer | undefined;
  backoffMs: number;
}

/** A broker's persister. Routes each call to the coordinator of its share partition, with retries. */
export class RoutingPersister implements Persister {
  readonly #options: RoutingPersisterOptions;
  readonly #lanes = new Map<string, Lane>();
  #isClosed = false;

  constructor(options: RoutingPersisterOptions) {
    this.#options = options;
  }

  initialize(key: SharePartitionKey, stateEpoch: number, startOffset: number, done: Callback<undefined>): void {
    this.#add(this.#laneOf(key), done, (coordinator, reply) =>
      coordinator.initialize(key, stateEpoch, startOffset, reply),
    );
  }

  read(key: SharePartitionKey, leaderEpoch: number, done: Callback<StoredShareState>): void {
    this.#add(this.#laneOf(key), done, (coordinator, reply) => coordinator.read(key, leaderEpoch, reply));
  }

  write(key: SharePartitionKey, state: ShareStateWrite, done: Callback<undefined>): void {
    const lane = this.#laneOf(key);
    const open = lane.openWrites;
    if (open?.state.stateEpoch === state.stateEpoch && open.state.leaderEpoch === state.leaderEpoch) {
      open.state = combineWrites([open.state], state);
      open.callbacks.push(done);
      return;
    }
    const writes: JoinedWrites = { state, callbacks: [done] };
    const answerAll: Callback<undefined> = (result) => {
      for (const callback of writes.callbacks) callback(result);
    };
    this.#add(lane, answerAll, (coordinator, reply) => coordinator.write(key, writes.state, reply));
    lane.openWrites = writes;
  }

  delete(key: SharePartitionKey, done: Callback<undefined>): void {
    this.#add(this.#laneOf(key), done, (coordinator, reply) => coordinator.delete(key, reply));
  }

  readSummary(key: SharePartitionKey, done: Callback<ShareStateSummary>): void {
    this.#add(this.#laneOf(key), done, (coordinator, reply) => coordinator.readSummary(key, reply));
  }

  /**
   * Retries the calls whose coordinator has changed, without waiting for their backoff or for an unresponsive broker.
   */
  leadersChanged(): void {
    for (const lane of this.#lanes.values()) {
      if (lane.attempt !== undefined && lane.attempt.coordinator !== this.#options.coordinatorOf(lane.name)) {
        this.#attemptSoon(lane);
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const lane of this.#lanes.values()) lane.retryTimer?.cancel();
    this.#lanes.clear();
  }

  #laneOf(key: SharePartitionKey): Lane {
    const name = sharePartitionName(key);
    return getOrInsert(this.#lanes, name, () => ({
      name,
      key,
      calls: [],
      openWrites: undefined,
      attempt: undefined,
      retryTimer: undefined,
      backoffMs: FIRST_BACKOFF_MS,
    }));
  }

  #add<R>(lane: Lane, done: Callback<R>, send: (coordinator: Persister, reply: Callback<R>) => void): void {
    lane.openWrites = undefined;
    lane.calls.push({
      deadlineMs: this.#options.clock.monotonicMs() + RETRY_LIMIT_MS,
      attempt: (coordinator, ends) =>
        send(coordinator, (result) => {
          if (ends(result)) done(result);
        }),
      fail: done,
    });
    if (lane.calls.length === 1) this.#attemptSoon(lane);
  }

  #attemptSoon(lane: Lane): void {
    lane.retryTimer?.cancel();
    lane.attempt = undefined;
    soon(() => this.#attempt(lane));
  }

  #attempt(lane: Lane): void {
    const [call] = lane.calls;
    if (call === undefined || this.#isClosed) return;
    if (lane.calls.length === 1) lane.openWrites = undefined;
    const attempt = { coordinator: this.#options.coordinatorOf(lane.name) };
    lane.attempt = attempt;
    const ends = (result: unknown): boolean =>
      lane.attempt === attempt && !this.#isClosed && this.#settle(lane, call, result);
    if (attempt.coordinator !== undefined) {
      call.attempt(attempt.coordinator, ends);
      return;
    }
    const error = new KafkaError('COORDINATOR_NOT_AVAILABLE');
    if (ends(error)) call.fail(error);
  }

  /** Schedules a retry or the next call. Returns true when the call is complete. */
  #settle(lane: Lane, call: Call, result: unknown): boolean {
    const { clock } = this.#options;
    if (result instanceof KafkaError && this.#isRetriable(result, lane.key) && clock.monotonicMs() < call.deadlineMs) {
      lane.retryTimer = clock.schedule(lane.backoffMs, () => this.#attempt(lane));
      lane.backoffMs = Math.min(2 * lane.backoffMs, MAX_BACKOFF_MS);
      return false;
    }
    lane.calls.shift();
    lane.backoffMs = FIRST_BACKOFF_MS;
    if (lane.calls.length === 0) this.#lanes.delete(lane.name);
    else this.#attemptSoon(lane);
    return true;
  }

  // The coordinator may learn about a new topic later than this broker.
  #isRetriable({ errorName }: KafkaError, key: SharePartitionKey): boolean {
    return RETRIABLE_ERRORS.has(errorName) || (errorName === 'UNKNOWN_TOPIC_OR_PARTITION' && this.#options.exists(key));
  }
}
