/**
 * Spaces out pipelined requests for brokers with KAFKA-13559. Over TLS, such a broker reads several requests into its buffer, serves
 * the first, and then sleeps for 300 ms before each further one, unless more bytes arrive.
 */
import type { Clock, Timer } from '../base/clock.ts';
import { ApiKey } from '../protocol/api-keys.ts';
import type { NodeVersions } from './node-versions.ts';

/** Enough for a broker to serve a small request. */
const GAP_MS = 20;
/** Kafka 3.5 is the first release with the fix that the versions of its APIs reveal. */
const FIXED_FETCH_VERSION = 15;

/** True when a broker may need a {@link Pacer} over TLS. */
export function stallsOnBufferedRequests({ apiVersions }: NodeVersions): boolean {
  return (apiVersions.get(ApiKey.Fetch)?.maxVersion ?? FIXED_FETCH_VERSION) < FIXED_FETCH_VERSION;
}

/** Writes each request when all earlier ones have a response, or after a gap, whichever comes first. */
export class Pacer {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  #inFlightCount = 0;
  /** Set during the gap after a write. */
  #gap: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(write: () => void): void {
    this.#waiting.push(write);
    if (this.#gap === undefined) this.#writeNext();
  }

  onResponse(): void {
    if (--this.#inFlightCount === 0) this.#writeNext();
  }

  /** Writes all waiting requests now. */
  flush(): void {
    while (this.#waiting.length > 0) this.#writeNext();
  }

  close(): void {
    this.#waiting.length = 0;
    this.#gap?.cancel();
  }

  #writeNext(): void {
    this.#gap?.cancel();
    this.#gap = undefined;
    const write = this.#waiting.shift();
    if (write === undefined) return;
    this.#inFlightCount++;
    this.#gap = this.#clock.schedule(GAP_MS, () => this.#writeNext());
    write();
  }
}
