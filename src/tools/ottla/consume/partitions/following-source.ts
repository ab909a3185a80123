import type { Assignment } from '../../../../client/consumer/fetch-partition.ts';
import { FetchedRecord } from '../../../../client/consumer/fetched-record.ts';
import type { Fetcher } from '../../../../client/consumer/fetcher.ts';
import { partitionName } from '../../../../client/index.ts';
import type { Source, VisitReadRecord } from '../sources.ts';
import type { TopicRange } from './range-source.ts';
import type { TopicShapes, TopicWatch } from './topic-watch.ts';

/** An unbounded source with manual assignment. Partitions and topics that appear later are read from the beginning. */
export class FollowingSource implements Source {
  readonly #fetcher: Fetcher;
  readonly #watch: TopicWatch;
  readonly #record = new FetchedRecord();
  /** The topics that the assignment was made for. */
  #shapes: TopicShapes;
  /** The initial partitions that have not been added yet. */
  readonly #waiting: Set<string>;

  constructor(fetcher: Fetcher, watch: TopicWatch) {
    this.#fetcher = fetcher;
    this.#watch = watch;
    this.#shapes = watch.first;
    this.#waiting = new Set(
      [...watch.first].flatMap(([topic, { partitions }]) =>
        partitions.map((partition) => partitionName(topic, partition)),
      ),
    );
  }

  /** @param ranges the start offsets, in the topics as they were when the watcher started */
  add(ranges: readonly TopicRange[]): void {
    const current = ranges.filter(({ topic, topicId }) => this.#shapes.get(topic)?.topicId === topicId);
    for (const { topic, partition } of current) this.#waiting.delete(partitionName(topic, partition));
    this.#assign(this.#shapes);
    for (const { topic, partition, from } of current) this.#fetcher.seek(topic, partition, from);
    this.#fetcher.resume(current);
  }

  async poll(timeoutMs: number, visit: VisitReadRecord): Promise<void> {
    if (this.#watch.shapes !== this.#shapes && !this.#fetcher.isFailing) this.#assign(this.#watch.shapes);
    const record = this.#record;
    await this.#fetcher.poll(timeoutMs, (cursor, topic, partition) => visit(record.at(cursor, topic, partition)));
  }

  #assign(shapes: TopicShapes): void {
    const assignments = [...shapes].flatMap(([topic, { topicId, partitions }]) => {
      const before = this.#shapes.get(topic);
      const known = new Set(before?.topicId === topicId ? before.partitions : []);
      const isOriginal = this.#watch.first.get(topic)?.topicId === topicId;
      const available = partitions.filter(
        (partition) => !isOriginal || !this.#waiting.has(partitionName(topic, partition)),
      );
      const offsetOf = (partition: number) => (known.has(partition) ? undefined : 'earliest');
      return available.map((partition): Assignment => ({ topic, partition, topicId, offset: offsetOf(partition) }));
    });
    this.#shapes = shapes;
    this.#fetcher.assign(assignments);
  }

  isAtEnd(): boolean {
    return false;
  }
}
