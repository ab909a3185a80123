import { isDamageError, nextReadableOffset } from '../../../admin/inspect/damage-probe.ts';
import type { DamagedOffsets } from '../../../admin/inspect/damaged-offsets.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { ScanRange } from './ranges.ts';

const READ_BYTES_PER_OFFSET = 1024;
const MAX_READ_BYTES = 256 * 1024;
/** A batch of a hostile producer must not expand to more than this. */
export const MAX_BATCH_BYTES = 32 * 1024 * 1024;

/**
 * Yields the batches of a range, several at a time, and continues behind damage. They may have records outside the
 * range. The caller may lower `range.end` meanwhile.
 */
export async function* readRange(
  range: ScanRange,
  onDamage: (range: DamagedOffsets) => void = () => {},
  maxReadBytes = MAX_READ_BYTES,
): AsyncGenerator<Buffer, undefined> {
  const { log } = range;
  for (let at = Math.max(range.from, log.startOffset); at < range.end;) {
    let next = at;
    try {
      const bytes = await log.read(at, Math.min(maxReadBytes, (range.end - at) * READ_BYTES_PER_OFFSET));
      for (const start of batch.batchesIn(bytes)) next = batch.lastOffset(bytes, start) + 1;
      yield bytes;
    } catch (error) {
      if (!isDamageError(error)) throw error;
      next = log.endOfDamage?.(at) ?? (await nextReadableOffset(at, range.end, (offset) => log.read(offset, 1)));
      if (next <= at) throw error;
      onDamage({ topic: log.topic, partition: log.partition, firstOffset: at, lastOffset: next - 1 });
    }
    // Compaction may have removed the last records.
    if (next <= at) return;
    at = Math.max(next, log.startOffset);
  }
}
