import type { Clock } from '../../base/clock.ts';
import { within } from '../../base/waiting/deadline.ts';

/** A live screen waits this long for a new answer. `LiveLoop` would make a longer wait into a pause of ten times the length. */
const PATIENCE_MS = 90;
/** The patience while there is no answer, or only one from an earlier visit. */
const FIRST_PATIENCE_MS = 1500;
const STALE_MS = 30_000;
/** After a slow answer the next question waits, so that a large cluster is asked less often. */
const PAUSE_FACTOR = 4;
const MAX_PAUSE_MS = 4000;

/** The latest answer to a question that other nodes may answer late or never. */
export class Latest<T> {
  readonly #clock: Clock;
  readonly #read: () => Promise<T>;
  #value: T | undefined;
  #question: Promise<void> | undefined;
  #answeredMs = Number.NEGATIVE_INFINITY;
  #pauseMs = 0;
  /** The reason why the last question has failed; undefined after an answer. */
  error: unknown;

  constructor(clock: Clock, read: () => Promise<T>) {
    this.#clock = clock;
    this.#read = read;
  }

  /** Asks again and waits a moment. Gives the answer before when the new one is late, and undefined when there is none. */
  async get(patienceMs = PATIENCE_MS): Promise<T | undefined> {
    await this.#ask(patienceMs);
    return this.#value;
  }

  /** Waits for a first answer when somebody begins to watch. */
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
