/** Pauses all requests to a registry that has responded with HTTP 429, or with 503 and Retry-After. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Clock } from '../../common/base/clock.ts';

/** A request fails when the registry has accepted none for this time. */
export const MAX_WAIT_MS = 30_000;
const MIN_PAUSE_MS = 100;
const MAX_BACKOFF_MS = 2000;

/** A date is compared with the server's own time, because the clocks may differ. */
export function retryAfterMsOf({ 'retry-after': text = '', date = '' }: IncomingHttpHeaders, nowMs: number) {
  if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text) * 1000;
  // The asctime format names no time zone.
  const delayMs = Date.parse(text.replace(/(?<=:\d\d \d{4})$/, ' GMT')) - (Date.parse(date) || nowMs);
  return Number.isNaN(delayMs) ? undefined : Math.max(0, delayMs);
}

export class BackPressure {
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  #acceptedAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, signal: AbortSignal) {
    this.#clock = clock;
    this.#signal = signal;
  }

  onAccepted(): void {
    this.#acceptedAtMs = this.#clock.monotonicMs();
  }

  /** Starts a pause for a request that was first sent at `startMs`. Returns false when MAX_WAIT_MS is exceeded. */
  pause(startMs: number, retryAfterMs: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    const waitedMs = nowMs - Math.max(startMs, this.#acceptedAtMs);
    const pauseMs = Math.max(MIN_PAUSE_MS, retryAfterMs || Math.min(waitedMs, MAX_BACKOFF_MS));
    if (waitedMs >= MAX_WAIT_MS || pauseMs > MAX_WAIT_MS) return false;
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, nowMs + pauseMs);
    return true;
  }

  /** Resolves when the pause is over, or the signal is aborted. */
  async ready(): Promise<void> {
    while (this.#clock.monotonicMs() < this.#pausedUntilMs && !this.#signal.aborted) {
      await new Promise<void>((resolve) => {
        const end = (): void => {
          timer.cancel();
          this.#signal.removeEventListener('abort', end);
          resolve();
        };
        const timer = this.#clock.schedule(Math.ceil(this.#pausedUntilMs - this.#clock.monotonicMs()), end);
        this.#signal.addEventListener('abort', end);
      });
    }
  }
}
