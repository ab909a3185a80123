import { type Uuid, ZERO_UUID } from '../../../../base/uuid.ts';
import type { KafkaClient, TopicPartition } from '../../../../client/index.ts';
import { Pause } from '../../../../client/timers.ts';
import { errorOf } from '../../../../network/errors.ts';
import type { TopicChoice } from './topic-choice.ts';

const LOOK_INTERVAL_MS = 1500;
/** A broker's metadata may be stale, so a topic counts as deleted only if it is still missing after this delay. */
const SECOND_LOOK_MS = 200;
/**
 * How long a deleted topic ID is ignored, since a lagging broker may still list it. If it is listed for longer, it was
 * not deleted.
 */
const GONE_FOR_MS = 10_000;

/** A topic's ID and the partitions that are consumed. */
export interface TopicShape {
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
}
export type TopicShapes = ReadonlyMap<string, TopicShape>;

export type TopicChange =
  | { readonly kind: 'created' | 'deleted' | 'replaced'; readonly topic: string }
  | { readonly kind: 'grown'; readonly topic: string; readonly partitions: readonly number[] };

export interface WatchListener {
  changed(change: TopicChange): void;
  /** Called after each metadata refresh, once the consumer has the new metadata. */
  looked(): void;
}

/** Polls metadata to detect when the selected topics are created, deleted or get more partitions. */
export class TopicWatch {
  readonly first: TopicShapes;
  /** The present topics. Each change makes a new map. */
  shapes: TopicShapes;
  readonly #consumer: KafkaClient;
  readonly #choice: TopicChoice;
  readonly #numbers: readonly number[];
  readonly #pause: Pause;
  /** The ids of deleted topics, each with the time until which it is ignored. */
  readonly #goneUntilMs = new Map<Uuid, number>();
  #missing = new Set<string>();

  /**
   * @param consumer the client that fetches; it has the metadata of `topics`
   * @param numbers the partitions to read; none means all
   */
  constructor(consumer: KafkaClient, choice: TopicChoice, topics: readonly string[], numbers: readonly number[]) {
    this.#consumer = consumer;
    this.#choice = choice;
    this.#numbers = numbers;
    this.#pause = new Pause(consumer.environment.clock);
    this.first = new Map(
      topics.map((topic) => {
        const { topicId = ZERO_UUID, partitions = [] } = consumer.metadata.topics.get(topic) ?? {};
        return [topic, this.#shapeOf(topicId, partitions.length)];
      }),
    );
    this.shapes = this.first;
  }

  #shapeOf(topicId: Uuid, count: number): TopicShape {
    const all = Array.from({ length: count }, (_, partition) => partition);
    return { topicId, partitions: this.#numbers.length === 0 ? all : this.#numbers.filter((it) => it < count) };
  }

  /** The partitions that are read now. */
  get partitions(): (TopicPartition & { readonly topicId: Uuid })[] {
    return [...this.shapes].flatMap(([topic, { topicId, partitions }]) =>
      partitions.map((partition) => ({ topic, partition, topicId })),
    );
  }

  lookNow(): void {
    this.#pause.wake();
  }

  /**
   * Refreshes periodically until the consumer is closed. After closing it, call {@link refreshNow} to end the loop at
   * once.
   */
  async run(listener: WatchListener): Promise<void> {
    while (!this.#consumer.isClosed) {
      await this.#pause.wait(this.#missing.size > 0 ? SECOND_LOOK_MS : LOOK_INTERVAL_MS);
      if (this.#consumer.isClosed) return;
      try {
        for (const change of await this.#look(this.#consumer.apart)) listener.changed(change);
        listener.looked();
      } catch {
        // The consumer itself reports an unresponsive cluster.
      }
    }
  }

  async #look(client: KafkaClient): Promise<TopicChange[]> {
    const choice = this.#choice;
    const deadlineMs = client.environment.clock.nowMs() + client.config.requestTimeoutMs;
    const response = await client.fetchMetadata(choice.hasPatterns ? null : choice.names, deadlineMs);
    const topics = response.topics.filter(({ name }) => name !== null && choice.includes(name));
    if (response.brokers.length > 0) this.#consumer.takeMetadata({ ...response, topics });
    const nowMs = client.environment.clock.monotonicMs();
    for (const [topicId, untilMs] of this.#goneUntilMs) if (untilMs < nowMs) this.#goneUntilMs.delete(topicId);
    const shapes = new Map(this.shapes);
    const missing = new Set(shapes.keys());
    const changes: TopicChange[] = [];
    for (const { name: topic, topicId, errorCode, partitions } of topics) {
      const error = errorOf(errorCode);
      if (topic === null || error?.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') continue;
      missing.delete(topic);
      if (error !== undefined || this.#goneUntilMs.has(topicId)) continue;
      const shape = this.#shapeOf(topicId, partitions.length);
      const change = changeOf(topic, shapes.get(topic), shape);
      if (change === undefined) continue;
      if (change.kind === 'replaced') this.#retire(topic);
      shapes.set(topic, shape);
      changes.push(change);
    }
    for (const topic of missing) {
      if (!this.#missing.has(topic)) continue;
      this.#retire(topic);
      shapes.delete(topic);
      missing.delete(topic);
      changes.push({ kind: 'deleted', topic });
    }
    this.#missing = missing;
    if (changes.length > 0) this.shapes = shapes;
    return changes;
  }

  #retire(topic: string): void {
    const { topicId = ZERO_UUID } = this.shapes.get(topic) ?? {};
    if (topicId !== ZERO_UUID)
      this.#goneUntilMs.set(topicId, this.#consumer.environment.clock.monotonicMs() + GONE_FOR_MS);
  }
}

function changeOf(topic: string, before: TopicShape | undefined, now: TopicShape): TopicChange | undefined {
  if (before === undefined) return { kind: 'created', topic };
  if (before.topicId !== now.topicId) return { kind: 'replaced', topic };
  if (now.partitions.length <= before.partitions.length) return undefined;
  const known = new Set(before.partitions);
  return { kind: 'grown', topic, partitions: now.partitions.filter((partition) => !known.has(partition)) };
}
