import type { RecordVisitor } from './assigned-partition.ts';
import type { Fetcher } from './fetcher.ts';
import { type SubscriptionRequest, TopicSubscription } from './group/subscription.ts';

/** The metadata refresh interval while a topic does not exist yet. */
const MISSING_TOPIC_REFRESH_MS = 500;

/** Reads all partitions of a subscription without a group. It begins by `auto.offset.reset`, also in partitions that come later. */
export class StandaloneConsumer {
  readonly #fetcher: Fetcher;
  readonly #subscription: TopicSubscription;
  #refreshAtMs = Number.NEGATIVE_INFINITY;

  constructor(fetcher: Fetcher, request: SubscriptionRequest) {
    this.#fetcher = fetcher;
    this.#subscription = new TopicSubscription(fetcher.client, request, false);
  }

  /** See {@link Fetcher.poll}. */
  async poll(timeoutMs: number, visit: RecordVisitor, maxRecords?: number): Promise<number> {
    const { client } = this.#fetcher;
    const { clock } = client.environment;
    if (clock.monotonicMs() >= this.#refreshAtMs) {
      if (await this.#subscription.refresh().catch((error) => this.#fetcher.fail(error))) this.#assignAll();
      const isComplete = client.metadata.isReady && !this.#subscription.hasMissingTopics;
      this.#refreshAtMs =
        clock.monotonicMs() + (isComplete ? client.config.metadataMaxAgeMs : MISSING_TOPIC_REFRESH_MS);
    }
    return this.#fetcher.poll(timeoutMs, visit, maxRecords);
  }

  #assignAll(): void {
    const { topics } = this.#fetcher.client.metadata;
    this.#fetcher.assign(
      this.#subscription.topics.flatMap(
        (topic) => topics.get(topic)?.partitions.map(({ partition }) => ({ topic, partition })) ?? [],
      ),
    );
  }
}
