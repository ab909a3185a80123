import type { Assignment } from '../../../../client/consumer/assigned-partition.ts';
import { FetchedRecord } from '../../../../client/consumer/fetched-record.ts';
import type { Fetcher } from '../../../../client/consumer/fetcher.ts';
import { partitionName } from '../../../../common/base/topic-partition.ts';
import type { DisplayRecordSource, DisplayRecordVisitor } from '../../../records/record-source.ts';
import type { TopicRange } from './range-source.ts';
import type { TopicWatcher, WatchedTopics } from './topic-watcher.ts';

/** An unbounded source with manual assignment. Partitions and topics that appear later are read from the beginning. */
export class FollowingSource implements DisplayRecordSource {
  readonly #fetcher: Fetcher;
  readonly #watcher: TopicWatcher;
  readonly #record = new FetchedRecord();
  /** The topics that the assignment was made for. */
  #topics: WatchedTopics;
  /** The initial partitions that have not been added yet. */
  readonly #pendingPartitions: Set<string>;

  constructor(fetcher: Fetcher, watcher: TopicWatcher) {
    this.#fetcher = fetcher;
    this.#watcher = watcher;
    this.#topics = watcher.initialTopics;
    this.#pendingPartitions = new Set(
      [...watcher.initialTopics].flatMap(([topic, { partitions }]) =>
        partitions.map((partition) => partitionName(topic, partition)),
      ),
    );
  }

  /** @param ranges the start offsets, in the topics as they were when the watcher started */
  add(ranges: readonly TopicRange[]): void {
    const current = ranges.filter(({ topic, topicId }) => this.#topics.get(topic)?.topicId === topicId);
    for (const { topic, partition } of current) this.#pendingPartitions.delete(partitionName(topic, partition));
    this.#assign(this.#topics);
    for (const { topic, partition, from } of current) this.#fetcher.seek(topic, partition, from);
    this.#fetcher.resume(current);
  }

  async poll(timeoutMs: number, visit: DisplayRecordVisitor): Promise<void> {
    if (this.#watcher.currentTopics !== this.#topics && !this.#fetcher.isFailing)
      this.#assign(this.#watcher.currentTopics);
    const record = this.#record;
    await this.#fetcher.poll(timeoutMs, (cursor, topic, partition) => visit(record.at(cursor, topic, partition)));
  }

  #assign(topics: WatchedTopics): void {
    const assignments = [...topics].flatMap(([topic, { topicId, partitions }]) => {
      const before = this.#topics.get(topic);
      const known = new Set(before?.topicId === topicId ? before.partitions : []);
      const isOriginal = this.#watcher.initialTopics.get(topic)?.topicId === topicId;
      const available = partitions.filter(
        (partition) => !isOriginal || !this.#pendingPartitions.has(partitionName(topic, partition)),
      );
      const offsetOf = (partition: number) => (known.has(partition) ? undefined : 'earliest');
      return available.map((partition): Assignment => ({ topic, partition, topicId, offset: offsetOf(partition) }));
    });
    this.#topics = topics;
    this.#fetcher.assign(assignments);
  }

  isAtEnd(): boolean {
    return false;
  }
}
