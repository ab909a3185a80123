import { BatchBuilder, type BatchOptions } from '../../src/common/records/batch-builder.ts';

/** The timestamp of the first record of a test's batches. */
export const T0 = 1_700_000_000_000;

/** The broker config for records with fixed timestamps, which retention would delete 30 s after the start. */
export const NO_RETENTION_CHECK = { 'log.initial.task.delay.ms': '86400000' };

/** A batch of values without keys. The timestamps are one ms apart. */
export function batchOf(values: readonly string[], options: BatchOptions = {}, timestamp = T0): Buffer {
  const builder = new BatchBuilder();
  for (const [i, value] of values.entries()) builder.append(timestamp + i, null, Buffer.from(value));
  return builder.finish(options);
}

/** The same batch with the keys `k0`, `k1`, ... */
export function keyedBatchOf(values: readonly string[], options: BatchOptions = {}, timestamp = T0): Buffer {
  const builder = new BatchBuilder();
  for (const [i, value] of values.entries()) builder.append(timestamp + i, Buffer.from(`k${i}`), Buffer.from(value));
  return builder.finish(options);
}

/** A copy with one byte changed. */
export function withByte(bytes: Buffer, at: number, value: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[at] = value;
  return copy;
}
