import { isDamageError, nextReadableOffset } from '../../../admin/inspect/damage-probe.ts';
import type { DamagedOffsets } from '../../../admin/inspect/damaged-offsets.ts';
import { Fetcher } from '../../../client/consumer/fetcher.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { DisplayRecordSource } from '../../records/record-source.ts';
import { RangeSource } from './partitions/range-source.ts';
import type { ConsumeSession } from './session.ts';

/** Makes a source of `fetcher` continue behind damaged offsets. */
export function skippingDamage(
  session: ConsumeSession,
  fetcher: Fetcher,
  source: DisplayRecordSource,
  onDamage: (range: DamagedOffsets) => void,
): DisplayRecordSource {
  const skip = async (error: unknown): Promise<void> => {
    const failed = fetcher.failedPartition;
    if (!isDamageError(error) || failed?.position === undefined) throw error;
    const { topic, partition, position } = failed;
    const end = session.lookup.ranges.get(nameOfPartition(failed))?.to ?? 0;
    const next = await probe(session, { topic, partition }, position, end);
    if (next <= position) throw error;
    onDamage({ topic, partition, firstOffset: position, lastOffset: next - 1 });
    fetcher.seek(topic, partition, next);
  };
  return { isAtEnd: () => source.isAtEnd(), poll: (timeoutMs, visit) => source.poll(timeoutMs, visit).catch(skip) };
}

function probe(session: ConsumeSession, partition: TopicPartition, from: number, end: number): Promise<number> {
  const { fetcher, options, loop } = session;
  const prober = new Fetcher(fetcher.client.createSibling(), { replicaId: options.replica, resetsToNearest: true });
  return nextReadableOffset(from, end, (offset) => {
    const range = { ...partition, topicId: undefined, from: offset, to: offset + 1 };
    return loop.readToEnd(new RangeSource(prober).add([range]), () => false);
  }).finally(() => prober.close());
}
