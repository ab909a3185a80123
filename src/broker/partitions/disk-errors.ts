import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isDiskFailure } from '../../log/directories/disk-watch.ts';

const SILENCE_MS = 30_000;

/**
 * Logs errors of a disk, but at most one every 30 seconds: a full disk causes an error for each partition and each
 * producer. The failure of a whole data dir is logged elsewhere.
 */
export class DiskErrorLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #onRefused: (error: unknown) => void;
  #silentUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, logger: Logger, onRefused: (error: unknown) => void = () => {}) {
    this.#clock = clock;
    this.#logger = logger;
    this.#onRefused = onRefused;
  }

  report(what: string, error: unknown): void {
    this.#onRefused(error);
    const nowMs = this.#clock.monotonicMs();
    if (isDiskFailure(error) || nowMs < this.#silentUntilMs) return;
    this.#silentUntilMs = nowMs + SILENCE_MS;
    this.#logger.error(what, error);
  }
}
