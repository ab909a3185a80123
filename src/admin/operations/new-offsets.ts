/** Finds the offsets to which a reset moves a group. Kafka's tools use this, too. */
import { OffsetSpec } from '../../client/admin/topics/offsets.ts';
import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';

/** Offsets by `topic-partition`. */
export type OffsetsByPartitionName = ReadonlyMap<string, number>;

/** The position to reset to in each partition. */
export type ResetTarget =
  | { readonly kind: 'to-earliest' | 'to-latest' }
  | { readonly kind: 'to-time'; readonly timeMs: number }
  | { readonly kind: 'to-offsets'; readonly offsetOf: (name: string) => number };

export interface NewOffset extends TopicPartition {
  readonly offset: number;
  /** Differs from `offset` when the target is out of range and was clamped. -1 for a time after the last record. */
  readonly requestedOffset: number;
}

/** Reads the offsets at a time in ms or at an OffsetSpec; -1 when there is none. */
export type OffsetReader = (
  partitions: readonly TopicPartition[],
  timestamp: number,
) => Promise<OffsetsByPartitionName>;

/** Resolves the target to an offset for each of the partitions, in their order. */
export async function resolveResetOffsets(
  read: OffsetReader,
  partitions: readonly TopicPartition[],
  target: ResetTarget,
): Promise<NewOffset[]> {
  const mapPartitions = (
    offsetsOf: (name: string) => readonly [requested: number, taken?: number | undefined],
  ): NewOffset[] =>
    partitions.map(({ topic, partition }) => {
      const [requestedOffset, offset = requestedOffset] = offsetsOf(partitionName(topic, partition));
      return { topic, partition, offset, requestedOffset };
    });
  if (target.kind === 'to-offsets') {
    const [starts, ends] = [await read(partitions, OffsetSpec.EARLIEST), await read(partitions, OffsetSpec.LATEST)];
    return mapPartitions((name) => {
      const requested = target.offsetOf(name);
      return [requested, Math.min(Math.max(requested, starts.get(name) ?? 0), ends.get(name) ?? requested)];
    });
  }
  if (target.kind !== 'to-time') {
    const found = await read(partitions, target.kind === 'to-earliest' ? OffsetSpec.EARLIEST : OffsetSpec.LATEST);
    return mapPartitions((name) => [found.get(name) ?? 0]);
  }
  // The end comes first: a later one could be past a record that has arrived between the two requests.
  const [ends, found] = [await read(partitions, OffsetSpec.LATEST), await read(partitions, target.timeMs)];
  return mapPartitions((name) => {
    const requested = found.get(name) ?? -1;
    return [requested, requested < 0 ? ends.get(name) : requested];
  });
}
