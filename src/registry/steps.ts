import type { Clock } from '../base/clock.ts';

/** No step begins in a turn of the event loop in which steps have taken this long. */
const MAX_TURN_MS = 10;

/** Work that yields where others may have a turn. */
export type Work<T> = Generator<void, T, void>;

/** Does work at once. */
export function finish<T>(work: Work<T>): T {
  for (;;) {
    const next = work.next();
    if (next.done) return next.value;
  }
}

/** Spreads the long steps of all requests over turns of the event loop, so that other clients are served between any two of them. */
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

  /** Runs each part of some work as a step. */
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
