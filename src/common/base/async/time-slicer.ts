import type { Clock } from '../clock.ts';

/** The longest time without yielding. The web UI shares the event loop with the broker. */
export const SLICE_MS = 4;

/** Divides a long job into short slices, so that the broker can serve its clients between them. */
export class TimeSlicer {
  readonly #clock: Clock;
  #startMs: number;
  /** True when nobody waits for the result any more. The job checks it after each {@link yieldToEventLoop}. */
  isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startMs = clock.monotonicMs();
  }

  /** True when the current time slice is used up. */
  get shouldYield(): boolean {
    return this.#clock.monotonicMs() - this.#startMs > SLICE_MS;
  }

  async yieldToEventLoop(): Promise<void> {
    await new Promise<void>((resolve) => void this.#clock.schedule(1, resolve, true));
    this.#startMs = this.#clock.monotonicMs();
  }
}
