import type { Random } from '../../../src/common/base/random.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import type { DamagedRecords } from './checks/committed-partition.ts';
import type { SimulatedFileSystem } from './simulated-file-system.ts';

/** The CRC of a batch does not cover its base offset and leader epoch. A change of these may stay unnoticed. */
const isCovered = (byte: number): boolean =>
  (byte >= batch.BATCH_LENGTH_AT && byte < batch.PARTITION_LEADER_EPOCH_AT) || byte >= batch.MAGIC_AT;

export interface FlippedBatches extends Omit<DamagedRecords, 'secretUntilMs'> {
  /** The batches as they were before. */
  readonly batches: readonly Buffer[];
}

/**
 * Flips a bit in a committed batch, or in two neighbors, of a log that is not open. Sealed segments come first: a starting broker does not read
 * them, so that it must find the damage later. Returns the records that this destroys, or undefined when there is no
 * committed batch.
 */
export function flipBitOf(
  log: Pick<PartitionLog, 'directory' | 'highWatermark' | 'logStartOffset' | 'logEndOffset'>,
  disk: SimulatedFileSystem,
  random: Random,
): FlippedBatches | undefined {
  const { directory, highWatermark, logStartOffset } = log;
  // An empty log may have no directory yet.
  if (log.logEndOffset === 0) return undefined;
  const found: { readonly path: string; readonly at: number; readonly bytes: Buffer }[] = [];
  const names = disk.list(directory).filter((name) => name.endsWith('.log'));
  const baseOffsets: number[] = [];
  let sealedCount = 0;
  for (const name of names) {
    if (name === names.at(-1)) sealedCount = found.length;
    const path = `${directory}/${name}`;
    const bytes = disk.readFile(path);
    for (let at = 0; at < bytes.length; at += batch.batchSizeBytes(bytes, at)) {
      baseOffsets.push(batch.baseOffset(bytes, at));
      if (batch.baseOffset(bytes, at) >= logStartOffset && batch.lastOffset(bytes, at) < highWatermark) {
        found.push({ path, at, bytes });
      }
    }
  }
  // A recovery that misses a marker takes two transactions for one.
  const markers = found.flatMap(({ bytes, at }, i) => (batch.isControl(bytes, at) ? [i] : []));
  const marker = markers.length > 0 && random.int(2) === 0 ? markers.at(-1 - random.int(2)) : undefined;
  const index = marker ?? random.int(Math.max(1, sealedCount || found.length));
  const hits = found.slice(index, index + 1 + random.int(2)).filter(({ path }) => path === found[index]?.path);
  const batches = hits.map(({ path, at, bytes }) => {
    const sizeBytes = batch.batchSizeBytes(bytes, at);
    let byte = 0;
    while (!isCovered(byte)) byte = random.int(sizeBytes);
    disk.flipBit(path, at + byte, random.int(8));
    return bytes.subarray(at, at + sizeBytes);
  });
  const [first, last] = [batches[0], batches.at(-1)];
  if (first === undefined || last === undefined) return undefined;
  // Compaction may have left a hole after the batch. It counts as damaged, too, because nobody can tell where the batch
  // ended.
  const lastOffset = batch.lastOffset(last, 0);
  const nextOffset = baseOffsets.find((offset) => offset > lastOffset) ?? lastOffset + 1;
  return { directory, firstOffset: batch.baseOffset(first, 0), nextOffset, batches };
}
