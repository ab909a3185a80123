import { FetchedRecord } from '../../../../client/consumer/fetched-record.ts';
import type { Fetcher } from '../../../../client/consumer/fetcher.ts';
import { nameOfPartition, partitionName } from '../../../../common/base/topic-partition.ts';
import type { Uuid } from '../../../../common/base/uuid.ts';
import type { PartitionOffsetRange } from '../../../records/offset-ranges.ts';
import type { DisplayRecordSource, DisplayRecordVisitor } from '../../../records/record-source.ts';
import { StallTimeout } from './stall-timeout.ts';

/** An offset range tied to a topic ID. It is not valid for a re-created topic of the same name. */
export interface TopicRange extends PartitionOffsetRange {
  readonly topicId: Uuid | undefined;
}

/** Partitions that are read without a group, each up to the end of its range. */
export class RangeSource implements DisplayRecordSource {
  readonly #fetcher: Fetcher;
  readonly #stallTimeout: StallTimeout;
  /** The ranges that are not finished. */
  #ranges: readonly TopicRange[] = [];
  readonly #endOffsets = new Map<string, number>();
  readonly #record = new FetchedRecord();
  /** The end of the partition that `#record` is in. */
  #currentEndOffset = 0;

  constructor(fetcher: Fetcher) {
    this.#fetcher = fetcher;
    this.#stallTimeout = new StallTimeout(fetcher.client, () =>
      this.#ranges.reduce((sum, { topic, partition }) => sum + (fetcher.position(topic, partition) ?? 0), 0),
    );
  }

  add(ranges: readonly TopicRange[]): this {
    const added = ranges.filter(({ from, to }) => from < to);
    for (const { topic, partition, to } of added) this.#endOffsets.set(partitionName(topic, partition), to);
    const assignments = [...this.#ranges, ...added.map((range) => ({ ...range, offset: range.from }))];
    this.#fetcher.assign(assignments.map((range) => ({ ...range, endOffset: range.to })));
    // A partition that was read before is still paused.
    this.#fetcher.resume(added);
    this.#ranges = [...this.#ranges, ...added];
    return this;
  }

  get unfinished(): string[] {
    return this.#ranges.map(nameOfPartition);
  }

  async poll(timeoutMs: number, visit: DisplayRecordVisitor): Promise<void> {
    const record = this.#record;
    const polling = this.#fetcher.poll(timeoutMs, (cursor, topic, partition) => {
      if (partition !== record.partition || topic !== record.topic)
        this.#currentEndOffset = this.#endOffsets.get(partitionName(topic, partition)) ?? 0;
      record.at(cursor, topic, partition);
      return cursor.offset >= this.#currentEndOffset || visit(record);
    });
    await this.#stallTimeout.awaitPoll(polling);
    const done = new Set(this.#ranges.filter((range) => this.#isDone(range)));
    // Pauses finished partitions, so that their later records are not fetched.
    this.#fetcher.pause([...done]);
    if (done.size > 0) this.#ranges = this.#ranges.filter((range) => !done.has(range));
  }

  #isDone({ topic, partition, to }: PartitionOffsetRange): boolean {
    return (this.#fetcher.position(topic, partition) ?? -1) >= to || this.#fetcher.wasTruncated(topic, partition);
  }

  isAtEnd(): boolean {
    return this.#ranges.length === 0;
  }
}
