/** Registries count ids upwards. Many records only look as if they had an id, and it is much higher than all others. */
export const MAX_ID_GAP = 1000;
/** The one key for all such ids. */
export const UNLIKELY = 'unlikely';
const MAX_MISSES = 10_000;

/** The lookups that have found nothing a moment ago, so that they are not repeated for each record. */
export class RecentMisses {
  readonly #timesMs = new Map<string | number, number>();
  readonly #monotonicMs: () => number;
  readonly #keepMs: number;

  constructor(monotonicMs: () => number, keepMs: number) {
    this.#monotonicMs = monotonicMs;
    this.#keepMs = keepMs;
  }

  has(key: string | number): boolean {
    const timeMs = this.#timesMs.get(key);
    return timeMs !== undefined && this.#monotonicMs() - timeMs < this.#keepMs;
  }

  add(key: string | number): void {
    if (this.#timesMs.size >= MAX_MISSES) this.#timesMs.clear();
    this.#timesMs.set(key, this.#monotonicMs());
  }
}
