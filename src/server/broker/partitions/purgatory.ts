import { type Clock, scheduleMicrotask, type Timer } from '../../../common/base/clock.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { PeerChannel } from '../listeners/connection-info.ts';

/** Completions that take longer are split over several event loop iterations. */
const TICK_BUDGET_MS = 10;

export interface DelayedOperation {
  /**
   * True when the operation can complete: its condition is met, or never will be. Must have no side effects except
   * caching. `changedKey` is undefined at the first check.
   */
  isReady(changedKey?: object): boolean;
  /** True for the fetch of a client, which may be completed early at any time. */
  readonly isClientFetch?: boolean;
  /** Sends the response. Called once: when the request is ready, or when it expires. */
  complete(isExpired: boolean): void;
}

class Entry {
  readonly request: DelayedOperation;
  readonly keys: object[] = [];
  timer: Timer | undefined;
  removeCloseListener: (() => void) | undefined;
  isDone = false;

  constructor(request: DelayedOperation) {
    this.request = request;
  }
}

/**
 * Holds delayed requests, like Kafka's purgatory. A request waits under one or more keys, which can be any objects.
 * {@link checkAndComplete} is called when a key has changed. Requests are completed when they are ready or expire.
 *
 * Unlike in Kafka, the check runs after the current task. So a response contains all changes of that task, and a
 * handler never runs inside another one.
 */
export class Purgatory {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #watched = new Map<object, Set<Entry>>();
  #changedKeys = new Set<object>();
  #isScheduled = false;
  #size = 0;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  get size(): number {
    return this.#size;
  }

  /**
   * Holds a request until it is ready or `timeoutMs` have passed. A request that is already ready is completed at once.
   * The request is dropped when its connection closes. While it waits, the returned function adds a key.
   */
  tryCompleteElseWatch(
    request: DelayedOperation,
    keys: readonly object[],
    timeoutMs: number,
    channel?: PeerChannel,
  ): ((key: object) => void) | undefined {
    if (request.isReady()) {
      request.complete(false);
      return undefined;
    }
    const entry = new Entry(request);
    for (const key of keys) this.#watch(entry, key);
    this.#size++;
    entry.timer = this.#clock.schedule(timeoutMs, () => this.#finish(entry, true));
    entry.removeCloseListener = channel?.onClose(() => this.#remove(entry));
    return (key) => this.#watch(entry, key);
  }

  #watch(entry: Entry, key: object): void {
    if (entry.isDone) return;
    entry.keys.push(key);
    const entries = this.#watched.get(key);
    if (entries === undefined) this.#watched.set(key, new Set([entry]));
    else entries.add(entry);
  }

  /** Schedules a check of the requests that watch `key`. */
  checkAndComplete(key: object): void {
    if (!this.#watched.has(key)) return;
    this.#changedKeys.add(key);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    scheduleMicrotask(() => this.#checkChangedKeys());
  }

  #checkChangedKeys(): void {
    this.#isScheduled = false;
    const changedKeys = this.#changedKeys;
    this.#changedKeys = new Set();
    const endMs = this.#clock.monotonicMs() + TICK_BUDGET_MS;
    for (const key of changedKeys) {
      if (this.#completeReady(key, endMs)) changedKeys.delete(key);
      else break;
    }
    if (changedKeys.size === 0) return;
    // Thousands of requests may wait for one key, so other work may run in between.
    for (const key of changedKeys) this.#changedKeys.add(key);
    this.#isScheduled = true;
    this.#clock.schedule(0, () => this.#checkChangedKeys());
  }

  /** Completes the ready requests of a key; false when the time budget ran out first. */
  #completeReady(key: object, endMs: number): boolean {
    for (const entry of [...(this.#watched.get(key) ?? [])]) {
      if (entry.isDone || !entry.request.isReady(key)) continue;
      this.#finish(entry, false);
      if (this.#clock.monotonicMs() > endMs) return false;
    }
    return true;
  }

  /** Completes all delayed requests, or the matching ones, as if they had expired. */
  completeAll(matches: (request: DelayedOperation) => boolean = () => true): void {
    for (const entries of [...this.#watched.values()]) {
      for (const entry of [...entries]) if (matches(entry.request)) this.#finish(entry, true);
    }
  }

  #finish(entry: Entry, isExpired: boolean): void {
    if (entry.isDone) return;
    this.#remove(entry);
    try {
      entry.request.complete(isExpired);
    } catch (error) {
      // The caller is a timer or a microtask. An exception there would end the process.
      this.#logger.error('a delayed request could not be completed', error);
    }
  }

  #remove(entry: Entry): void {
    if (entry.isDone) return;
    entry.isDone = true;
    entry.timer?.cancel();
    entry.removeCloseListener?.();
    this.#size--;
    for (const key of entry.keys) {
      const entries = this.#watched.get(key);
      if (entries === undefined) continue;
      entries.delete(entry);
      if (entries.size === 0) this.#watched.delete(key);
    }
  }
}
