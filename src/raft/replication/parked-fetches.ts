import type { Clock, Timer } from '../../base/clock.ts';

interface ParkedFetch {
  readonly fetchOffset: number;
  readonly timer: Timer;
  readonly outcome: ParkedFetchOutcome;
}

/** The callbacks of a waiting fetch. Exactly one of them is called, once. */
export interface ParkedFetchOutcome {
  /** Called when there are new records or a new high watermark. */
  complete(): void;
  /** Called when the wait time is over. */
  expire(): void;
  /** Called when this node is no longer the leader. */
  fail(): void;
}

/** Fetches of followers that wait for new data from this leader. */
export class ParkedFetches {
  readonly #clock: Clock;
  readonly #fetches = new Set<ParkedFetch>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#fetches.size;
  }

  park(fetchOffset: number, maxWaitMs: number, outcome: ParkedFetchOutcome): void {
    const timer = this.#clock.schedule(maxWaitMs, () => {
      if (this.#fetches.delete(fetch)) outcome.expire();
    });
    const fetch: ParkedFetch = { fetchOffset, timer, outcome };
    this.#fetches.add(fetch);
  }

  /** Completes the fetches that wait for records below `endOffset`. */
  completeBelow(endOffset: number): void {
    this.#end(
      (fetch) => fetch.fetchOffset < endOffset,
      (outcome) => outcome.complete(),
    );
  }

  completeAll(): void {
    this.#end(
      () => true,
      (outcome) => outcome.complete(),
    );
  }

  failAll(): void {
    this.#end(
      () => true,
      (outcome) => outcome.fail(),
    );
  }

  // Removes the fetches first, because a callback may move the high watermark and so complete other fetches.
  #end(matches: (fetch: ParkedFetch) => boolean, run: (outcome: ParkedFetchOutcome) => void): void {
    const ended = [...this.#fetches].filter(matches);
    for (const fetch of ended) {
      fetch.timer.cancel();
      this.#fetches.delete(fetch);
    }
    for (const { outcome } of ended) run(outcome);
  }
}
