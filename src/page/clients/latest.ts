import type { Clock } from '../../base/clock.ts';
import { within } from '../../base/waiting/deadline.ts';

/**
 * How long a live screen waits for a fresh value. `LiveLoop` would turn a longer wait into a pause ten times as long.
 */
const PATIENCE_MS = 90;
/** The wait when there is no value, or only a stale one. */
const FIRST_PATIENCE_MS = 1500;
const STALE_MS = 30_000;
/** A slow load delays the next one, so that a large cluster is queried less often. */
const PAUSE_FACTOR = 4;
const MAX_PAUSE_MS = 4000;

/** Caches the result of a query to which other nodes may respond late or never (stale-while-revalidate). */
export class Latest<T> {
  readonly #clock: Clock;
  readonly #read: () => Promise<T>;
  #value: T | undefined;
  #question: Promise<void> | undefined;
  #answeredMs = Number.NEGATIVE_INFINITY;
  #pauseMs = 0;
  /** The error of the last load; undefined after a success. */
  error: unknown;

  constructor(clock: Clock, read: () => Promise<T>) {
    this.#clock = clock;
    this.#read = read;
  }

  /**
   * Starts a refresh and waits briefly. Returns the previous value when the refresh is slow, or undefined when there is
   * none.
   */
  async get(patienceMs = PATIENCE_MS): Promise<T | undefined> {
    await this.#ask(patienceMs);
    return this.#value;
  }

  /** Waits for an initial value when a viewer connects. */
  async prepare(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#answeredMs < STALE_MS) return;
    this.#value = undefined;
    await this.#ask(FIRST_PATIENCE_MS);
  }

  async #ask(patienceMs: number): Promise<void> {
    if (this.#clock.monotonicMs() - this.#answeredMs >= this.#pauseMs) this.#question ??= this.#answer();
    if (this.#question === undefined) return;
    await within(this.#clock, patienceMs, this.#question, true);
  }

  async #answer(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    try {
      this.#value = await this.#read();
      this.error = undefined;
    } catch (error) {
      this.error = error;
    }
    this.#answeredMs = this.#clock.monotonicMs();
    this.#pauseMs = Math.min(MAX_PAUSE_MS, (this.#answeredMs - startMs) * PAUSE_FACTOR);
    this.#question = undefined;
  }
}
