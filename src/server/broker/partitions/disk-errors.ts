import type { Clock } from '../../../common/base/clock.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { isDiskFailure } from '../../log/directories/disk-watch.ts';

const LOG_INTERVAL_MS = 30_000;

/**
 * Logs errors of a disk, but at most one every 30 seconds: a full disk causes an error for each partition and each
 * producer. The failure of a whole data dir is logged elsewhere.
 */
export class DiskErrorLog {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #onError: (error: unknown) => void;
  #suppressedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, logger: Logger, onError: (error: unknown) => void = () => {}) {
    this.#clock = clock;
    this.#logger = logger;
    this.#onError = onError;
  }

  report(message: string, error: unknown): void {
    this.#onError(error);
    const nowMs = this.#clock.monotonicMs();
    if (isDiskFailure(error) || nowMs < this.#suppressedUntilMs) return;
    this.#suppressedUntilMs = nowMs + LOG_INTERVAL_MS;
    this.#logger.error(message, error);
  }
}
