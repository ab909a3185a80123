import { withTimeout } from '../../../common/base/async/deadline.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { LoadLimit } from '../load-limit.ts';

/**
 * How long a live screen waits for a fresh value. `LiveLoop` would turn a longer wait into a pause ten times as long.
 */
const MAX_WAIT_MS = 90;
/** The wait when there is no value, or only a stale one. */
const INITIAL_WAIT_MS = 1500;
const STALE_MS = 30_000;
/** A slow load delays the next one, so that a large cluster is queried less often. */
const BACKOFF_FACTOR = 4;
const MAX_BACKOFF_MS = 4000;

/** Caches the result of a query to which other nodes may respond late or never (stale-while-revalidate). */
export class RefreshingCache<T> {
  readonly #clock: Clock;
  readonly #read: () => Promise<T>;
  readonly #loadLimit: LoadLimit;
  #value: T | undefined;
  #inFlight: Promise<void> | undefined;
  #loadedMs = Number.NEGATIVE_INFINITY;
  #backoffMs = 0;
  /** The error of the last load; undefined after a success. */
  error: unknown;

  constructor(clock: Clock, read: () => Promise<T>) {
    this.#clock = clock;
    this.#read = read;
    this.#loadLimit = new LoadLimit(clock);
  }

  /**
   * Starts a refresh and waits briefly. Returns the previous value when the refresh is slow, or undefined when there is
   * none.
   */
  async get(maxWaitMs = MAX_WAIT_MS): Promise<T | undefined> {
    await this.#refresh(maxWaitMs);
    return this.#value;
  }

  /** Waits for an initial value when a viewer connects. */
  async warmUp(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#loadedMs < STALE_MS) return;
    this.#value = undefined;
    this.#backoffMs = 0;
    await this.#refresh(INITIAL_WAIT_MS);
  }

  async #refresh(maxWaitMs: number): Promise<void> {
    if (this.#clock.monotonicMs() - this.#loadedMs >= this.#backoffMs) this.#inFlight ??= this.#load();
    if (this.#inFlight === undefined) return;
    await withTimeout(this.#clock, maxWaitMs, this.#inFlight, true);
  }

  async #load(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    this.#loadLimit.startUpdate();
    try {
      this.#value = await this.#read();
      this.error = undefined;
    } catch (error) {
      this.error = error;
    }
    this.#loadedMs = this.#clock.monotonicMs();
    const backoffMs = Math.min(MAX_BACKOFF_MS, (this.#loadedMs - startMs) * BACKOFF_FACTOR);
    this.#backoffMs = Math.max(backoffMs, this.#loadLimit.endUpdate());
    this.#inFlight = undefined;
  }
}
