import type { Assignment } from '../../../../client/consumer/fetch-partition.ts';
import { FetchedRecord } from '../../../../client/consumer/fetched-record.ts';
import type { Fetcher } from '../../../../client/consumer/fetcher.ts';
import type { Source, VisitReadRecord } from '../sources.ts';
import type { TopicRange } from './range-source.ts';
import type { TopicShapes, TopicWatch } from './topic-watch.ts';

/** Reads without a group and without an end. Partitions and topics that appear later are read from their beginning. */
export class FollowingSource implements Source {
  readonly #fetcher: Fetcher;
  readonly #watch: TopicWatch;
  readonly #record = new FetchedRecord();
  /** The topics that the assignment was made for. */
  #shapes: TopicShapes;

  /** @param ranges the places to start from, in the topics as they were at the start of the watch */
  constructor(fetcher: Fetcher, ranges: readonly TopicRange[], watch: TopicWatch) {
    this.#fetcher = fetcher;
    this.#watch = watch;
    this.#shapes = watch.first;
    fetcher.assign(ranges.map((range) => ({ ...range, offset: range.from })));
    fetcher.resume(ranges);
  }

  async poll(timeoutMs: number, visit: VisitReadRecord): Promise<void> {
    if (this.#watch.shapes !== this.#shapes) this.#assign(this.#watch.shapes);
    const record = this.#record;
    await this.#fetcher.poll(timeoutMs, (cursor, topic, partition) => visit(record.at(cursor, topic, partition)));
  }

  #assign(shapes: TopicShapes): void {
    const assignments = [...shapes].flatMap(([topic, { topicId, partitions }]) => {
      const before = this.#shapes.get(topic);
      const known = new Set(before?.topicId === topicId ? before.partitions : []);
      return partitions.map(
        (partition): Assignment => ({
          topic,
          partition,
          topicId,
          offset: known.has(partition) ? undefined : 'earliest',
        }),
      );
    });
    this.#shapes = shapes;
    this.#fetcher.assign(assignments);
  }

  isAtEnd(): boolean {
    return false;
  }
}
