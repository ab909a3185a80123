import type { Clock } from '../../../common/base/clock.ts';

const MAX_BYTES = 8 * 1024 * 1024;
const MAX_REQUESTS = 1000;

/**
 * The requests queued on a connection while a fault delays an earlier one. The connection keeps reading meanwhile, to
 * detect a disconnect and to record when each request arrived.
 */
export class ReadAhead {
  readonly #clock: Clock;
  readonly #waiting: { readonly arrivedMs: number; readonly sizeBytes: number }[] = [];
  #sizeBytes = 0;
  /** The time for which the current request has waited for earlier ones. */
  waitedMs = 0;

  constructor(clock: Clock, waiting: readonly Buffer[]) {
    this.#clock = clock;
    for (const frame of waiting) this.add(frame, true);
  }

  get hasCapacity(): boolean {
    return this.#sizeBytes < MAX_BYTES && this.#waiting.length < MAX_REQUESTS;
  }

  /** Records an incoming request. Returns false when it need not wait, which ends the read-ahead. */
  add({ length: sizeBytes }: Buffer, isHandling: boolean): boolean {
    this.#sizeBytes += sizeBytes;
    return this.#waiting.push({ arrivedMs: this.#clock.monotonicMs(), sizeBytes }) > 1 || isHandling;
  }

  /** Makes the oldest waiting request the current one. */
  shift(): void {
    const next = this.#waiting.shift();
    if (next === undefined) return;
    this.#sizeBytes -= next.sizeBytes;
    this.waitedMs = this.#clock.monotonicMs() - next.arrivedMs;
  }
}
