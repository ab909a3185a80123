import type { TopicPartition } from '../../common/base/topic-partition.ts';
import { isRetriable } from '../../common/network/errors.ts';
import type { KafkaClient } from '../client.ts';
import { checkTopicsAllowed } from '../diagnostics/authorization-errors.ts';

export interface RefreshListener {
  /** The partitions that are read now. */
  partitions(): readonly TopicPartition[];
  /** True when the broker to fetch from is known for every partition. */
  hasAllBrokers(): boolean;
  onFailure(error: unknown): void;
  /** Called when the next refresh may start. That takes longer while partitions have no leader. */
  onFinished(): void;
}

/** Keeps the metadata of a fetcher's topics fresh, with one request at a time. */
export class MetadataRefresh {
  readonly #client: KafkaClient;
  readonly #mayCreateTopics: boolean;
  readonly #listener: RefreshListener;
  #isInProgress = false;
  #failures = 0;
  #refreshedAtMs: number | undefined;

  constructor(client: KafkaClient, mayCreateTopics: boolean, listener: RefreshListener) {
    this.#client = client;
    this.#mayCreateTopics = mayCreateTopics;
    this.#listener = listener;
  }

  markFresh(): void {
    this.#refreshedAtMs = this.#client.environment.clock.monotonicMs();
  }

  /** Refreshes the first time, and after `metadata.max.age.ms`. */
  startIfStale(): void {
    const { config, environment } = this.#client;
    const ageMs = environment.clock.monotonicMs() - (this.#refreshedAtMs ?? Number.NEGATIVE_INFINITY);
    if (ageMs > config.metadataMaxAgeMs) this.start();
  }

  start(): void {
    const client = this.#client;
    if (this.#isInProgress || client.isClosed) return;
    this.#isInProgress = true;
    const topics = [...new Set(this.#listener.partitions().map(({ topic }) => topic))];
    const deadlineMs = client.environment.clock.nowMs() + client.config.defaultApiTimeoutMs;
    const done = (error: unknown): void => {
      if (error !== undefined && !isRetriable(error)) this.#listener.onFailure(error);
      this.markFresh();
      this.#failures = error === undefined && this.#listener.hasAllBrokers() ? 0 : this.#failures + 1;
      client.schedule(this.#failures === 0 ? 0 : client.retryBackoffMs(this.#failures - 1), () => {
        this.#isInProgress = false;
        this.#listener.onFinished();
      });
    };
    client.fetchMetadata(topics, deadlineMs, this.#mayCreateTopics).then(checkTopicsAllowed).then(done, done);
  }
}
