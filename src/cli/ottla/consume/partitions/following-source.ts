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
  #layouts: WatchedTopics;
  /** The initial partitions that have not been added yet. */
  readonly #pendingPartitions: Set<string>;

  constructor(fetcher: Fetcher, watcher: TopicWatcher) {
    this.#fetcher = fetcher;
    this.#watcher = watcher;
    this.#layouts = watcher.initialLayouts;
    this.#pendingPartitions = new Set(
      [...watcher.initialLayouts].flatMap(([topic, { partitions }]) =>
        partitions.map((partition) => partitionName(topic, partition)),
      ),
    );
  }

  /** @param ranges the start offsets, in the topics as they were when the watcher started */
  add(ranges: readonly TopicRange[]): void {
    const current = ranges.filter(({ topic, topicId }) => this.#layouts.get(topic)?.topicId === topicId);
    for (const { topic, partition } of current) this.#pendingPartitions.delete(partitionName(topic, partition));
    this.#assign(this.#layouts);
    for (const { topic, partition, from } of current) this.#fetcher.seek(topic, partition, from);
    this.#fetcher.resume(current);
  }

  async poll(timeoutMs: number, visit: DisplayRecordVisitor): Promise<void> {
    if (this.#watcher.layouts !== this.#layouts && !this.#fetcher.isFailing) this.#assign(this.#watcher.layouts);
    const record = this.#record;
    await this.#fetcher.poll(timeoutMs, (cursor, topic, partition) => visit(record.at(cursor, topic, partition)));
  }

  #assign(layouts: WatchedTopics): void {
    const assignments = [...layouts].flatMap(([topic, { topicId, partitions }]) => {
      const before = this.#layouts.get(topic);
      const known = new Set(before?.topicId === topicId ? before.partitions : []);
      const isOriginal = this.#watcher.initialLayouts.get(topic)?.topicId === topicId;
      const available = partitions.filter(
        (partition) => !isOriginal || !this.#pendingPartitions.has(partitionName(topic, partition)),
      );
      const offsetOf = (partition: number) => (known.has(partition) ? undefined : 'earliest');
      return available.map((partition): Assignment => ({ topic, partition, topicId, offset: offsetOf(partition) }));
    });
    this.#layouts = layouts;
    this.#fetcher.assign(assignments);
  }

  isAtEnd(): boolean {
    return false;
  }
}
