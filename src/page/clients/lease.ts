import type { Clock, Timer } from '../../base/clock.ts';

/** The page of another broker asks about once a second. */
const LEASE_MS = 10_000;

/** Keeps something going while questions come, and ends it some seconds after the last one. */
export class Lease {
  readonly #clock: Clock;
  readonly #start: () => () => void;
  #stop: (() => void) | undefined;
  #timer: Timer | undefined;

  /** @param start returns the function that stops */
  constructor(clock: Clock, start: () => () => void) {
    this.#clock = clock;
    this.#start = start;
  }

  renew(): void {
    this.#timer?.cancel();
    this.#stop ??= this.#start();
    const end = (): void => {
      this.#stop?.();
      this.#stop = undefined;
    };
    this.#timer = this.#clock.schedule(LEASE_MS, end, true);
  }
}
