import { counted } from '../../base/text/counts.ts';
import { codecName } from '../../records/compression.ts';
import * as batch from '../../records/record-batch.ts';

/**
 * Describes a bytes field: `3 records, gzip, 120 bytes`. Records are counted from the batch headers; nothing is
 * decompressed.
 * @param chunks the bytes of the field in order. A batch never spans two of them.
 */
export function bytesText(parts: readonly Buffer[]): string {
  const size = `${parts.reduce((sum, { length }) => sum + length, 0)} bytes`;
  const codecs = new Set<string>();
  let count = 0;
  for (const bytes of parts) {
    // A fetch may end with a partial batch.
    for (let at = 0; isBatch(bytes, at); at += batch.batchSizeBytes(bytes, at)) {
      count += batch.recordCount(bytes, at);
      codecs.add(codecName(batch.codecId(bytes, at)));
    }
  }
  codecs.delete('none');
  return count === 0 ? size : [counted(count, 'record', String), ...codecs, size].join(', ');
}

/** True when a complete batch begins at a position. */
export function isBatch(bytes: Buffer, at: number): boolean {
  if (bytes.length - at < batch.BATCH_HEADER_SIZE || batch.magic(bytes, at) !== batch.CURRENT_MAGIC) return false;
  const sizeBytes = batch.batchSizeBytes(bytes, at);
  return sizeBytes >= batch.BATCH_HEADER_SIZE && at + sizeBytes <= bytes.length;
}
