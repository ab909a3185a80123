/** The two ways in which Kafka measures quota usage. */

/** The windows of a measurement: `quota.window.num` and `quota.window.size.seconds`, or those of the controller. */
export interface QuotaWindows {
  readonly count: number;
  readonly sizeMs: number;
}

/** The combined usage of the clients that share a quota. Limits are amounts per second. */
export interface QuotaUsage {
  /** A negative amount unrecords an earlier one. */
  record(amount: number, limit: number, nowMs: number): void;
  /** The delay after which the usage is within the limit again; 0 when it already is. */
  throttleTimeMs(limit: number, nowMs: number): number;
}

interface Sample {
  readonly startMs: number;
  lastMs: number;
  amount: number;
}

/** The average over the last windows, like Kafka's Rate. */
export class SampledRate implements QuotaUsage {
  readonly #windows: QuotaWindows;
  readonly #samples: Sample[] = [];

  constructor(windows: QuotaWindows) {
    this.#windows = windows;
  }

  record(amount: number, _limit: number, nowMs: number): void {
    const last = this.#samples.at(-1);
    if (last !== undefined && nowMs - last.startMs < this.#windows.sizeMs) {
      last.amount += amount;
      last.lastMs = nowMs;
    } else if (this.#samples.push({ startMs: nowMs, lastMs: nowMs, amount }) > this.#windows.count + 1) {
      this.#samples.shift();
    }
  }

  throttleTimeMs(limit: number, nowMs: number): number {
    const { count, sizeMs } = this.#windows;
    let amount = 0;
    let elapsedMs = 0;
    for (const sample of this.#samples) {
      if (nowMs - sample.lastMs >= count * sizeMs) continue;
      amount += sample.amount;
      elapsedMs = Math.max(elapsedMs, nowMs - sample.startMs);
    }
    if (amount <= 0) return 0;
    // Missing windows count as empty ones. So a client that was quiet may use the amount of all windows at once.
    const missingWindows = Math.max(0, count - 1 - Math.floor(elapsedMs / sizeMs));
    const measuredMs = Math.max(1, elapsedMs + missingWindows * sizeMs);
    return Math.max(0, Math.round((amount * 1000) / limit - measuredMs));
  }
}

/** A bucket that fills at the rate of the limit and holds the amount of all windows (KIP-599). It can be overdrawn. */
export class TokenBucket implements QuotaUsage {
  readonly #windows: QuotaWindows;
  #tokens = Number.POSITIVE_INFINITY;
  #lastRefillMs = 0;

  constructor(windows: QuotaWindows) {
    this.#windows = windows;
  }

  record(amount: number, limit: number, nowMs: number): void {
    this.#refill(limit, nowMs);
    this.#tokens -= amount;
  }

  throttleTimeMs(limit: number, nowMs: number): number {
    this.#refill(limit, nowMs);
    return this.#tokens >= 0 ? 0 : Math.round((-this.#tokens * 1000) / limit);
  }

  #refill(limit: number, nowMs: number): void {
    const { count, sizeMs } = this.#windows;
    const added = nowMs > this.#lastRefillMs ? (limit * (nowMs - this.#lastRefillMs)) / 1000 : 0;
    this.#tokens = Math.min((limit * count * sizeMs) / 1000, this.#tokens + added);
    this.#lastRefillMs = nowMs;
  }
}
