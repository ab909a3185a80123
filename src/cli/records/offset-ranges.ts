import { readLogOffsets } from '../../admin/inspect/topics.ts';
import { listOffsetsAt } from '../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../client/index.ts';
import { unwrapResults } from '../../client/results.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';

/** The records of one partition from offset `from` up to, but not including, `to`. */
export interface PartitionOffsetRange extends TopicPartition {
  readonly from: number;
  readonly to: number;
}

/** The first record to read in each partition. */
export type StartPosition =
  | { readonly kind: 'beginning' | 'end' }
  /** A negative offset counts from the end. */
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timestampMs: number };

/** The ranges of all records that the partitions contain now. With `readCommitted` they end at the first open transaction. */
export async function fetchLogRanges(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  readCommitted: boolean,
): Promise<PartitionOffsetRange[]> {
  const logs = unwrapResults(await readLogOffsets(client, partitions, { readCommitted }));
  return partitions.map(({ topic, partition }) => {
    const { startOffset: from = -1, endOffset = -1 } = logs.get(partitionName(topic, partition)) ?? {};
    return { topic, partition, from, to: Math.max(from, endOffset) };
  });
}

/**
 * Advances each range to `start`. The consumer must still check each record: timestamps need not be in order, and a
 * range that ends before `start` just becomes empty.
 */
export async function trimRanges<Range extends PartitionOffsetRange>(
  client: KafkaClient,
  ranges: readonly Range[],
  start: StartPosition,
): Promise<Range[]> {
  const found =
    start.kind === 'time' ? unwrapResults(await listOffsetsAt(client, ranges, start.timestampMs)) : undefined;
  const startOf = (range: PartitionOffsetRange): number => {
    if (start.kind === 'beginning') return range.from;
    if (start.kind === 'end') return range.to;
    if (start.kind === 'offset') return start.offset < 0 ? range.to + start.offset : start.offset;
    const offset = found?.get(nameOfPartition(range))?.offset ?? -1;
    return offset < 0 ? range.to : Math.min(offset, range.to);
  };
  return ranges.map((range) => ({ ...range, from: Math.min(Math.max(range.from, startOf(range)), range.to) }));
}
