import type { KafkaClient } from '../../../../client/index.ts';
import { InterruptibleSleep } from '../../../../client/timers.ts';
import type { TopicPartition } from '../../../../common/base/topic-partition.ts';
import { type Uuid, ZERO_UUID } from '../../../../common/base/uuid.ts';
import { errorOf } from '../../../../common/network/errors.ts';
import type { TopicSelection } from './topic-selection.ts';

const REFRESH_INTERVAL_MS = 1500;
/** A broker's metadata may be stale, so a topic counts as deleted only if it is still missing after this delay. */
const RECHECK_DELAY_MS = 200;
/**
 * How long a deleted topic ID is ignored, since a lagging broker may still list it. If it is listed for longer, it was
 * not deleted.
 */
const DELETED_ID_TTL_MS = 10_000;

/** A topic's ID and the partitions that are consumed. */
export interface WatchedTopic {
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
}
export type WatchedTopics = ReadonlyMap<string, WatchedTopic>;

export type WatchedTopicChange =
  | { readonly kind: 'created' | 'deleted' | 'replaced'; readonly topic: string }
  | { readonly kind: 'grown'; readonly topic: string; readonly partitions: readonly number[] };

export interface TopicWatcherListener {
  onChange(change: WatchedTopicChange): void;
  /** Called after each metadata refresh, once the consumer has the new metadata. */
  onRefresh(): void;
}

/** Polls metadata to detect when the selected topics are created, deleted or get more partitions. */
export class TopicWatcher {
  readonly initialTopics: WatchedTopics;
  /** Replaced by a new map on each change, so changes can be detected by identity. */
  currentTopics: WatchedTopics;
  readonly #consumer: KafkaClient;
  readonly #selection: TopicSelection;
  readonly #partitionFilter: readonly number[];
  readonly #sleep: InterruptibleSleep;
  /** The ids of deleted topics, each with the time until which it is ignored. */
  readonly #ignoredUntilMs = new Map<Uuid, number>();
  #missing = new Set<string>();

  /**
   * @param consumer the client that fetches; it has the metadata of `topics`
   * @param partitionFilter the partitions to read; none means all
   */
  constructor(
    consumer: KafkaClient,
    selection: TopicSelection,
    topics: readonly string[],
    partitionFilter: readonly number[],
  ) {
    this.#consumer = consumer;
    this.#selection = selection;
    this.#partitionFilter = partitionFilter;
    this.#sleep = new InterruptibleSleep(consumer.environment.clock);
    this.initialTopics = new Map(
      topics.map((topic) => {
        const { topicId = ZERO_UUID, partitions = [] } = consumer.metadata.topics.get(topic) ?? {};
        return [topic, this.#toWatchedTopic(topicId, partitions.length)];
      }),
    );
    this.currentTopics = this.initialTopics;
  }

  #toWatchedTopic(topicId: Uuid, count: number): WatchedTopic {
    const all = Array.from({ length: count }, (_, partition) => partition);
    return {
      topicId,
      partitions: this.#partitionFilter.length === 0 ? all : this.#partitionFilter.filter((it) => it < count),
    };
  }

  /** The partitions that are read now. */
  get partitions(): (TopicPartition & { readonly topicId: Uuid })[] {
    return [...this.currentTopics].flatMap(([topic, { topicId, partitions }]) =>
      partitions.map((partition) => ({ topic, partition, topicId })),
    );
  }

  refreshNow(): void {
    this.#sleep.wake();
  }

  /**
   * Refreshes periodically until the consumer is closed. After closing it, call {@link refreshNow} to end the loop at
   * once.
   */
  async run(listener: TopicWatcherListener): Promise<void> {
    while (!this.#consumer.isClosed) {
      await this.#sleep.wait(this.#missing.size > 0 ? RECHECK_DELAY_MS : REFRESH_INTERVAL_MS);
      if (this.#consumer.isClosed) return;
      try {
        for (const change of await this.#refresh(this.#consumer.auxiliary)) listener.onChange(change);
        listener.onRefresh();
      } catch {
        // The consumer itself reports an unresponsive cluster.
      }
    }
  }

  async #refresh(client: KafkaClient): Promise<WatchedTopicChange[]> {
    const selection = this.#selection;
    const deadlineMs = client.environment.clock.nowMs() + client.config.requestTimeoutMs;
    const response = await client.fetchMetadata(selection.hasPatterns ? null : selection.names, deadlineMs);
    const topics = response.topics.filter(({ name }) => name !== null && selection.includes(name));
    if (response.brokers.length > 0) this.#consumer.updateMetadata({ ...response, topics });
    const nowMs = client.environment.clock.monotonicMs();
    for (const [topicId, untilMs] of this.#ignoredUntilMs) if (untilMs < nowMs) this.#ignoredUntilMs.delete(topicId);
    const updatedTopics = new Map(this.currentTopics);
    const missing = new Set(updatedTopics.keys());
    const changes: WatchedTopicChange[] = [];
    for (const { name: topic, topicId, errorCode, partitions } of topics) {
      const error = errorOf(errorCode);
      if (topic === null || error?.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') continue;
      missing.delete(topic);
      if (error !== undefined || this.#ignoredUntilMs.has(topicId)) continue;
      const watchedTopic = this.#toWatchedTopic(topicId, partitions.length);
      const change = changeOf(topic, updatedTopics.get(topic), watchedTopic);
      if (change === undefined) continue;
      if (change.kind === 'replaced') this.#markDeleted(topic);
      updatedTopics.set(topic, watchedTopic);
      changes.push(change);
    }
    for (const topic of missing) {
      if (!this.#missing.has(topic)) continue;
      this.#markDeleted(topic);
      updatedTopics.delete(topic);
      missing.delete(topic);
      changes.push({ kind: 'deleted', topic });
    }
    this.#missing = missing;
    if (changes.length > 0) this.currentTopics = updatedTopics;
    return changes;
  }

  #markDeleted(topic: string): void {
    const { topicId = ZERO_UUID } = this.currentTopics.get(topic) ?? {};
    if (topicId !== ZERO_UUID)
      this.#ignoredUntilMs.set(topicId, this.#consumer.environment.clock.monotonicMs() + DELETED_ID_TTL_MS);
  }
}

function changeOf(
  topic: string,
  previous: WatchedTopic | undefined,
  current: WatchedTopic,
): WatchedTopicChange | undefined {
  if (previous === undefined) return { kind: 'created', topic };
  if (previous.topicId !== current.topicId) return { kind: 'replaced', topic };
  if (current.partitions.length <= previous.partitions.length) return undefined;
  const known = new Set(previous.partitions);
  return { kind: 'grown', topic, partitions: current.partitions.filter((partition) => !known.has(partition)) };
}
