import type { Clock } from '../common/base/clock.ts';

/** The time budget per event loop iteration. No further step starts once it is used up. */
const TIME_SLICE_MS = 10;

/** A CPU-bound task that yields wherever it can be paused for the event loop. */
export type SteppedTask<T> = Generator<void, T, void>;

/** Runs all steps synchronously. */
export function runToCompletion<T>(task: SteppedTask<T>): T {
  for (;;) {
    const next = task.next();
    if (next.done) return next.value;
  }
}

/**
 * Spreads the CPU-bound steps of all requests over event loop iterations, so that other clients are served in between.
 */
export class SteppedTaskScheduler {
  readonly #clock: Clock;
  #slice: { readonly startMs: number; readonly ended: Promise<void> } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs work whose time grows with the size of a schema. */
  readonly run = async <T>(task: () => T): Promise<T> => {
    for (;;) {
      this.#slice ??= {
        startMs: this.#clock.monotonicMs(),
        ended: new Promise((resolve) => this.#scheduleSliceEnd(resolve)),
      };
      if (this.#clock.monotonicMs() - this.#slice.startMs < TIME_SLICE_MS) return task();
      await this.#slice.ended;
    }
  };

  /** Runs a task to completion, one step at a time. */
  readonly runAll = async <T>(task: SteppedTask<T>): Promise<T> => {
    for (;;) {
      const next = await this.run(() => task.next());
      if (next.done) return next.value;
    }
  };

  // A timer that became due during the work runs before any socket is read. The second one does not.
  #scheduleSliceEnd(ended: () => void): void {
    this.#clock.schedule(0, () => {
      this.#clock.schedule(0, () => {
        this.#slice = undefined;
        ended();
      });
    });
  }
}
