const WINDOW_MS = 2000;
/** The shortest lasting backoff of a simulated node is 200 ms, and several peers may get the same message. */
const MAX_REPEATS = 30;

/** Checks that a process does not log the same warning again and again, as a retry without a backoff does. */
export class LogFloodCheck {
  readonly #counts = new Map<string, number>();
  #windowEndMs = 0;

  /** True when the message comes too often. */
  add(message: string, nowMs: number): boolean {
    if (nowMs >= this.#windowEndMs) {
      this.#windowEndMs = nowMs + WINDOW_MS;
      this.#counts.clear();
    }
    const count = (this.#counts.get(message) ?? 0) + 1;
    this.#counts.set(message, count);
    return count > MAX_REPEATS;
  }
}
