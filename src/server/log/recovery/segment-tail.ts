import * as batch from '../../../common/records/record-batch.ts';
import { type BatchHeaderInfo, parseBatchHeader } from '../segments/batch-search.ts';
import type { LogSegment } from '../segments/log-segment.ts';

const headerBytes = Buffer.alloc(batch.BATCH_HEADER_SIZE);

/**
 * Reads only the headers of a segment's last batches, and checks no CRC. Returns `incomplete` when the file is empty or
 * ends within a batch.
 */
export function readLastHeader(
  { file, offsetIndex, sizeBytes }: LogSegment,
  maxBatchBytes: number,
): (BatchHeaderInfo & { readonly crc: number }) | 'incomplete' | 'corrupt' {
  for (let position = Math.max(0, offsetIndex.lastPosition); position + headerBytes.length <= sizeBytes; ) {
    file.handle().read(headerBytes, 0, headerBytes.length, position);
    const header = parseBatchHeader(headerBytes, 0, Math.max(sizeBytes, maxBatchBytes), 0);
    if (header === undefined) return 'corrupt';
    position += header.sizeBytes;
    if (position === sizeBytes) return { ...header, crc: batch.storedCrc(headerBytes, 0) };
  }
  return 'incomplete';
}

/** Marks records after the last valid batch of a segment as missing. */
export function markTailMissing({ health, sizeBytes }: LogSegment, firstOffset: number, mayBeCompacted = false): void {
  if (health.corruptRangeAtOffset(firstOffset) !== undefined) return;
  health.add({ position: sizeBytes, endPosition: sizeBytes, firstOffset, nextOffset: undefined, mayBeCompacted });
}

/**
 * True when the file is zero-padded to a multiple of 1 MiB, as a killed Apache Kafka leaves it with `preallocate=true`.
 */
export function hasPreallocatedTail({ health, sizeBytes, file }: LogSegment): boolean {
  const end = health.corruptRanges.at(-1);
  if (end === undefined || sizeBytes % (1024 * 1024) !== 0) return false;
  const header = Buffer.alloc(batch.BATCH_HEADER_SIZE);
  file.handle().read(header, 0, header.length, end.position);
  return header.every((byte) => byte === 0);
}

/** Marks the batches from `offset` on as corrupt. */
export function markCorruptFrom(segment: LogSegment, offset: number): void {
  let firstOffset = segment.baseOffset;
  for (const scanner = segment.scan(0, 'headers'); scanner.next(); ) {
    const lastOffset = batch.lastOffset(scanner.buffer, scanner.at);
    if (lastOffset >= offset) {
      const { position } = scanner;
      segment.health.add({ position, endPosition: segment.sizeBytes, firstOffset, nextOffset: undefined });
      return;
    }
    firstOffset = lastOffset + 1;
  }
}
