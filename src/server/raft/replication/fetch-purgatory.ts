import type { Clock, Timer } from '../../../common/base/clock.ts';

interface DelayedFetch {
  readonly fetchOffset: number;
  readonly timer: Timer;
  readonly callbacks: DelayedFetchCallbacks;
}

/** The callbacks of a waiting fetch. Exactly one of them is called, once. */
export interface DelayedFetchCallbacks {
  /** Called when there are new records or a new high watermark. */
  complete(): void;
  /** Called when the wait time is over. */
  expire(): void;
  /** Called when this node is no longer the leader. */
  fail(): void;
}

/** Fetches of followers that wait for new data from this leader. */
export class FetchPurgatory {
  readonly #clock: Clock;
  readonly #fetches = new Set<DelayedFetch>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#fetches.size;
  }

  add(fetchOffset: number, maxWaitMs: number, callbacks: DelayedFetchCallbacks): void {
    const timer = this.#clock.schedule(maxWaitMs, () => {
      if (this.#fetches.delete(fetch)) callbacks.expire();
    });
    const fetch: DelayedFetch = { fetchOffset, timer, callbacks };
    this.#fetches.add(fetch);
  }

  /** Completes the fetches that wait for records below `endOffset`. */
  completeBelow(endOffset: number): void {
    this.#completeMatching(
      (fetch) => fetch.fetchOffset < endOffset,
      (callbacks) => callbacks.complete(),
    );
  }

  completeAll(): void {
    this.#completeMatching(
      () => true,
      (callbacks) => callbacks.complete(),
    );
  }

  failAll(): void {
    this.#completeMatching(
      () => true,
      (callbacks) => callbacks.fail(),
    );
  }

  // Removes the fetches first, because a callback may move the high watermark and so complete other fetches.
  #completeMatching(matches: (fetch: DelayedFetch) => boolean, run: (callbacks: DelayedFetchCallbacks) => void): void {
    const matching = [...this.#fetches].filter(matches);
    for (const fetch of matching) {
      fetch.timer.cancel();
      this.#fetches.delete(fetch);
    }
    for (const { callbacks } of matching) run(callbacks);
  }
}
