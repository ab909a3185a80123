import { BatchBuilder } from '../../common/records/batch-builder.ts';
import type { CodecName } from '../../common/records/compression.ts';
import type { CoordinatorRecord, TransactionProducer } from './types.ts';

/** An upper limit for the bytes of a batch besides its records. */
export const BATCH_OVERHEAD_BYTES = 64;
const RECORD_OVERHEAD_BYTES = 32;
const MIN_RECORD_OVERHEAD_BYTES = 7;

/** An upper limit for the bytes of a record in a batch. */
export function maxRecordBytes({ key, value }: CoordinatorRecord): number {
  return key.length + (value?.length ?? 0) + RECORD_OVERHEAD_BYTES;
}

/** A lower limit for the bytes of an uncompressed batch with these records. */
export function minBatchBytes(records: readonly CoordinatorRecord[]): number {
  let bytes = 0;
  for (const { key, value } of records) bytes += key.length + (value?.length ?? 0) + MIN_RECORD_OVERHEAD_BYTES;
  return bytes;
}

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
  const builder = new BatchBuilder(records.reduce((sum, record) => sum + maxRecordBytes(record), BATCH_OVERHEAD_BYTES));
  for (const { key, value } of records) builder.append(timestampMs, key, value, []);
  if (transaction === undefined) return builder.finish({ codec, baseSequence: 0 });
  return builder.finish({ codec, baseSequence: 0, isTransactional: true, ...transaction });
}
