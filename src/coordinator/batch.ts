import { BatchBuilder } from '../records/batch-builder.ts';
import type { CodecName } from '../records/compression.ts';
import type { CoordinatorRecord, TransactionProducer } from './types.ts';

/**
 * Builds one batch from a coordinator's records, as Kafka writes it: CreateTime, all records with the
 * timestamp `timestampMs`. Kafka always sets base sequence 0, even when the producer id is -1; this does
 * the same. The log assigns the base offset and the leader epoch.
 */
export function buildCoordinatorBatch(
  records: readonly CoordinatorRecord[],
  timestampMs: number,
  transaction?: TransactionProducer,
  codec: CodecName = 'none',
): Buffer {
  const builder = new BatchBuilder();
  for (const { key, value } of records) builder.append(timestampMs, key, value, []);
  if (transaction === undefined) return builder.finish({ codec, baseSequence: 0 });
  return builder.finish({ ...transaction, codec, baseSequence: 0, isTransactional: true });
}
