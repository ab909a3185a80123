import { errorOf, isRetriable, namedError } from '../../../common/network/errors.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type { KafkaClient } from '../../client.ts';
import { checkTopicsAllowed } from '../../diagnostics/authorization-errors.ts';
import { topicErrorsEvent } from '../../metadata.ts';

/** The topics that a consumer reads: a list of names, or a pattern that must match the whole name. */
export type SubscriptionRequest =
  | { readonly topics: readonly string[] }
  | { readonly pattern: Pick<RegExp, 'test'>; readonly excludeInternal: boolean };

/** The current topics of a subscription. The request for their metadata may create them, as in Kafka. */
export class TopicSubscription {
  readonly #client: KafkaClient;
  readonly #request: SubscriptionRequest;
  readonly #allowAutoCreate: boolean;
  #topics: readonly string[];
  /** Number of partitions of each topic that exists. */
  #partitionCounts = new Map<string, number>();
  #snapshot = '';

  constructor(client: KafkaClient, request: SubscriptionRequest, allowAutoCreate: boolean) {
    this.#client = client;
    this.#request = request;
    this.#allowAutoCreate = allowAutoCreate;
    this.#topics = 'topics' in request ? request.topics : [];
  }

  /** The topic names; for a pattern, those that matched at the last refresh. */
  get topics(): readonly string[] {
    return this.#topics;
  }

  /** True when a subscribed topic does not exist yet. */
  get hasMissingTopics(): boolean {
    return this.#topics.some((topic) => this.isMissing(topic));
  }

  /** True when the last refresh has not found the topic. */
  isMissing(topic: string): boolean {
    return !this.#partitionCounts.has(topic);
  }

  /**
   * Reads the metadata. Resolves to true when the topics or their partitions have changed, else to false, also when no broker
   * can be reached. Rejects with INVALID_TOPIC_EXCEPTION or TOPIC_AUTHORIZATION_FAILED and the text of Kafka's consumer.
   */
  async refresh(): Promise<boolean> {
    const { clock } = this.#client.environment;
    const deadlineMs = clock.nowMs() + this.#client.config.requestTimeoutMs;
    const names = 'topics' in this.#request ? this.#request.topics : null;
    const metadata = await this.#client
      .fetchMetadata(names, deadlineMs, this.#allowAutoCreate)
      .catch((error: unknown) => {
        if (!isRetriable(error)) throw error;
        return undefined;
      });
    if (metadata === undefined) return false;
    this.#checkErrors(metadata.topics);
    const found = metadata.topics.filter((topic) => topic.errorCode === ErrorCode.NONE && this.#isSubscribed(topic));
    const counts = found.map((topic): [string, number] => [topic.name ?? '', topic.partitions.length]);
    this.#partitionCounts = new Map(counts.sort(([a], [b]) => (a < b ? -1 : 1)));
    if (names === null) this.#topics = [...this.#partitionCounts.keys()];
    const snapshot = JSON.stringify([...this.#partitionCounts]);
    const isChanged = snapshot !== this.#snapshot;
    this.#snapshot = snapshot;
    return isChanged;
  }

  #isSubscribed(topic: { readonly name: string | null; readonly isInternal: boolean }): boolean {
    if ('topics' in this.#request) return true;
    if (topic.isInternal && this.#request.excludeInternal) return false;
    return this.#request.pattern.test(topic.name ?? '');
  }

  #checkErrors(topics: readonly { readonly name: string | null; readonly errorCode: number }[]): void {
    const { logger } = this.#client.environment;
    const withError = (code: number) => topics.filter((topic) => topic.errorCode === code).map((topic) => topic.name);
    const { logPrefix } = this.#client.config;
    const invalid = withError(ErrorCode.INVALID_TOPIC_EXCEPTION);
    if (invalid.length > 0) {
      const list = `[${invalid.join(', ')}]`;
      logger.error(`${logPrefix}Metadata response reported invalid topics ${list}`, undefined, 'invalid-topics');
      throw namedError('INVALID_TOPIC_EXCEPTION', `Invalid topics: ${list}`);
    }
    checkTopicsAllowed({ topics });
    const missing = topics.filter((topic) => topic.errorCode !== ErrorCode.NONE);
    if (missing.length === 0) return;
    const texts = missing.map((topic) => `${topic.name}=${errorOf(topic.errorCode)?.errorName}`);
    logger.warn(
      `${logPrefix}The metadata response from the cluster reported a recoverable issue : {${texts.join(', ')}}`,
      topicErrorsEvent(missing),
    );
  }
}
