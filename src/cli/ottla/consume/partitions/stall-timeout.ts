import type { KafkaClient } from '../../../../client/index.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { fullDurationText } from '../../../../common/base/text/durations.ts';

const MAX_POLL_MS = 1000;

/** Fails a bounded read when no partition has advanced for `default.api.timeout.ms`. Only time spent polling counts. */
export class StallTimeout {
  readonly #client: KafkaClient;
  readonly #progress: () => number;
  #lastProgress = Number.NaN;
  #stalledMs = 0;

  /** @param progress returns a number that changes whenever the read advances; NaN suspends the limit */
  constructor(client: KafkaClient, progress: () => number) {
    this.#client = client;
    this.#progress = progress;
  }

  /** Awaits a poll, which resolves to its number of records. Rejects when the limit is reached. */
  async awaitPoll(poll: Promise<number>): Promise<void> {
    const { environment, config, waits } = this.#client;
    const startMs = environment.clock.monotonicMs();
    // Aborted records and markers advance a partition, although no poll returns them.
    const progress = (await poll) > 0 ? Number.NaN : this.#progress();
    // Capped, so that time during which the process was suspended does not count.
    const pollMs = Math.min(environment.clock.monotonicMs() - startMs, MAX_POLL_MS);
    this.#stalledMs = progress === this.#lastProgress ? this.#stalledMs + pollMs : 0;
    this.#lastProgress = progress;
    if (this.#stalledMs < config.defaultApiTimeoutMs) return;
    const text = `no progress for ${fullDurationText(config.defaultApiTimeoutMs)} (default.api.timeout.ms)`;
    throw waits.longest === undefined ? new KafkaError('REQUEST_TIMED_OUT', text) : waits.timeout(waits.longest, text);
  }
}
