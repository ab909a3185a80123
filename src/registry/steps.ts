import type { Clock } from '../base/clock.ts';

/** The time budget per event loop iteration. No further step starts once it is used up. */
const MAX_TURN_MS = 10;

/** A CPU-bound task that yields wherever it can be paused for the event loop. */
export type Work<T> = Generator<void, T, void>;

/** Runs all steps synchronously. */
export function finish<T>(work: Work<T>): T {
  for (;;) {
    const next = work.next();
    if (next.done) return next.value;
  }
}

/**
 * Spreads the CPU-bound steps of all requests over event loop iterations, so that other clients are served in between.
 */
export class Steps {
  readonly #clock: Clock;
  #turn: { readonly startMs: number; readonly ended: Promise<void> } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs work whose time grows with the size of a schema. */
  readonly run = async <T>(work: () => T): Promise<T> => {
    for (;;) {
      this.#turn ??= { startMs: this.#clock.monotonicMs(), ended: new Promise((resolve) => this.#endLater(resolve)) };
      if (this.#clock.monotonicMs() - this.#turn.startMs < MAX_TURN_MS) return work();
      await this.#turn.ended;
    }
  };

  /** Runs a task to completion, one step at a time. */
  readonly runAll = async <T>(work: Work<T>): Promise<T> => {
    for (;;) {
      const next = await this.run(() => work.next());
      if (next.done) return next.value;
    }
  };

  // A timer that became due during the work runs before any socket is read. The second one does not.
  #endLater(ended: () => void): void {
    this.#clock.schedule(0, () => {
      this.#clock.schedule(0, () => {
        this.#turn = undefined;
        ended();
      });
    });
  }
}
