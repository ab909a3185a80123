/** Registries assign ids sequentially. Bytes that only look like a schema id usually give a much higher number. */
export const MAX_ID_GAP = 1000;
/** The shared cache key for all such ids. */
export const IMPLAUSIBLE_ID_KEY = 'unlikely';
const MAX_MISSES = 10_000;

/** A negative cache of schema lookups, so that they are not repeated for each record. */
export class RecentMisses {
  readonly #timesMs = new Map<string | number, number>();
  readonly #monotonicMs: () => number;
  readonly #ttlMs: number;

  constructor(monotonicMs: () => number, ttlMs: number) {
    this.#monotonicMs = monotonicMs;
    this.#ttlMs = ttlMs;
  }

  has(key: string | number): boolean {
    const timeMs = this.#timesMs.get(key);
    return timeMs !== undefined && this.#monotonicMs() - timeMs < this.#ttlMs;
  }

  add(key: string | number): void {
    if (this.#timesMs.size >= MAX_MISSES) this.#timesMs.clear();
    this.#timesMs.set(key, this.#monotonicMs());
  }
}
