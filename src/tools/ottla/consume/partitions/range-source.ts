import type { Uuid } from '../../../../base/uuid.ts';
import { FetchedRecord } from '../../../../client/consumer/fetched-record.ts';
import type { Fetcher } from '../../../../client/consumer/fetcher.ts';
import { partitionName } from '../../../../client/index.ts';
import type { OffsetRange } from '../../../shared/records/offset-ranges.ts';
import type { Source, VisitReadRecord } from '../sources.ts';

/** A range in one life of a topic. Its offsets mean nothing in a later topic of the same name. */
export interface TopicRange extends OffsetRange {
  readonly topicId: Uuid | undefined;
}

/** Partitions that are read without a group, each up to the end of its range. */
export class RangeSource implements Source {
  readonly #fetcher: Fetcher;
  readonly #ranges: readonly TopicRange[];
  readonly #ends: ReadonlyMap<string, number>;
  readonly #record = new FetchedRecord();
  /** The end of the partition that `#record` is in. */
  #end = 0;

  constructor(fetcher: Fetcher, ranges: readonly TopicRange[]) {
    this.#fetcher = fetcher;
    this.#ranges = ranges.filter(({ from, to }) => from < to);
    this.#ends = new Map(ranges.map(({ topic, partition, to }) => [partitionName(topic, partition), to]));
    fetcher.assign(this.#ranges.map((range) => ({ ...range, offset: range.from, endOffset: range.to })));
    // A partition that was read before is still paused.
    fetcher.resume(this.#ranges);
  }

  async poll(timeoutMs: number, visit: VisitReadRecord): Promise<void> {
    if (this.#ranges.length === 0) return;
    const record = this.#record;
    await this.#fetcher.poll(timeoutMs, (cursor, topic, partition) => {
      if (partition !== record.partition || topic !== record.topic)
        this.#end = this.#ends.get(partitionName(topic, partition)) ?? 0;
      record.at(cursor, topic, partition);
      return cursor.offset >= this.#end || visit(record);
    });
    // Pauses finished partitions, so that their later records are not fetched.
    this.#fetcher.pause(this.#ranges.filter((range) => this.#isDone(range)));
  }

  #isDone({ topic, partition, to }: OffsetRange): boolean {
    return (this.#fetcher.position(topic, partition) ?? -1) >= to || this.#fetcher.wasCutBack(topic, partition);
  }

  isAtEnd(): boolean {
    return this.#ranges.every((range) => this.#isDone(range));
  }
}
