import type { Clock } from '../../common/base/clock.ts';

const MIN_SLEEP_MS = 2;

/** Limits the rate of a loop. It never sleeps less than two milliseconds, like Kafka's ThroughputThrottler. */
export class ThroughputThrottler {
  readonly #clock: Clock;
  readonly #perSecond: number;
  readonly #startMs: number;

  /** @param perSecond the maximum rate; a negative number means no limit, 0 lets nothing pass */
  constructor(clock: Clock, perSecond: number) {
    this.#clock = clock;
    this.#perSecond = perSecond;
    this.#startMs = clock.monotonicMs();
  }

  /** The time in ms to wait after `count` items before the next one; 0 when there is no need to wait. */
  delayMs(count: number): number {
    if (this.#perSecond < 0) return 0;
    if (this.#perSecond === 0) return Number.POSITIVE_INFINITY;
    const aheadMs = (count / this.#perSecond) * 1000 - (this.#clock.monotonicMs() - this.#startMs);
    return aheadMs < MIN_SLEEP_MS ? 0 : aheadMs;
  }
}
