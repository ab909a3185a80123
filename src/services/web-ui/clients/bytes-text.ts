import { pluralize } from '../../../common/base/text/counts.ts';
import { codecName } from '../../../common/records/compression.ts';
import * as batch from '../../../common/records/record-batch.ts';

/**
 * Describes a bytes field: `3 records, gzip, 120 bytes`. Records are counted from the batch headers; nothing is
 * decompressed.
 * @param chunks the bytes of the field in order. A batch never spans two of them.
 */
export function bytesText(chunks: readonly Buffer[]): string {
  const size = `${chunks.reduce((sum, { length }) => sum + length, 0)} bytes`;
  const codecs = new Set<string>();
  let count = 0;
  for (const bytes of chunks) {
    // A fetch may end with a partial batch.
    for (let position = 0; isBatch(bytes, position); position += batch.batchSizeBytes(bytes, position)) {
      count += batch.recordCount(bytes, position);
      codecs.add(codecName(batch.codecId(bytes, position)));
    }
  }
  codecs.delete('none');
  return count === 0 ? size : [pluralize(count, 'record', String), ...codecs, size].join(', ');
}

/** True when a complete batch begins at a position. */
export function isBatch(bytes: Buffer, position: number): boolean {
  if (bytes.length - position < batch.BATCH_HEADER_SIZE || batch.magic(bytes, position) !== batch.CURRENT_MAGIC)
    return false;
  const sizeBytes = batch.batchSizeBytes(bytes, position);
  return sizeBytes >= batch.BATCH_HEADER_SIZE && position + sizeBytes <= bytes.length;
}
