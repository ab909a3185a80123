import { KafkaError } from '../../../base/kafka-error.ts';
import { listOffsets, OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import { type KafkaClient, partitionName, type TopicPartition } from '../../../client/index.ts';

/** The records of one partition from offset `from` up to, but not including, `to`. */
export interface OffsetRange extends TopicPartition {
  readonly from: number;
  readonly to: number;
}

/** The first record to read in each partition. */
export type Start =
  | { readonly kind: 'beginning' | 'end' }
  /** A negative offset counts from the end. */
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timestampMs: number };

/** Looks up offsets at a time or at a special timestamp of ListOffsets; -1 means none. Rejects with KafkaError. */
async function offsetsAt(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  timestamp: number,
  readCommitted: boolean,
): Promise<(partition: TopicPartition) => number> {
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }));
  const results = await listOffsets(client, queries, { readCommitted });
  const offsets = new Map<string, number>();
  for (const [name, result] of results) {
    if (result instanceof KafkaError) throw result;
    offsets.set(name, result.offset);
  }
  return ({ topic, partition }) => offsets.get(partitionName(topic, partition)) ?? -1;
}

/** The ranges of all records that the partitions contain now. With `readCommitted` they end at the first open transaction. */
export async function wholeRanges(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  readCommitted: boolean,
): Promise<OffsetRange[]> {
  const [earliest, latest] = await Promise.all([
    offsetsAt(client, partitions, OffsetSpec.EARLIEST, readCommitted),
    offsetsAt(client, partitions, OffsetSpec.LATEST, readCommitted),
  ]);
  return partitions.map(({ topic, partition }) => {
    const from = earliest({ topic, partition });
    return { topic, partition, from, to: Math.max(from, latest({ topic, partition })) };
  });
}

/** Removes the records before `start` from the ranges. Times need not be in order, so older records can follow a start by time. */
export async function cutRanges(
  client: KafkaClient,
  whole: readonly OffsetRange[],
  start: Start,
): Promise<OffsetRange[]> {
  const offsetOf = start.kind === 'time' ? await offsetsAt(client, whole, start.timestampMs, false) : undefined;
  const startOf = (range: OffsetRange): number => {
    if (start.kind === 'beginning') return range.from;
    if (start.kind === 'end') return range.to;
    if (start.kind === 'offset') return start.offset < 0 ? range.to + start.offset : start.offset;
    const offset = offsetOf?.(range) ?? range.from;
    return offset < 0 ? range.to : Math.min(offset, range.to);
  };
  return whole.map((range) => {
    const from = Math.max(range.from, startOf(range));
    return { ...range, from, to: Math.max(from, range.to) };
  });
}
