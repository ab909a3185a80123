import * as batch from '../../../common/records/record-batch.ts';
import { type BatchHeaderInfo, parseBatchHeader } from '../segments/batch-search.ts';
import type { LogSegment } from '../segments/log-segment.ts';

const headerBytes = Buffer.alloc(batch.BATCH_HEADER_SIZE);

export interface LastHeader extends BatchHeaderInfo {
  readonly position: number;
  readonly crc: number;
  /** The offset after the previous batch, if that was read. */
  readonly expectedOffset: number | undefined;
}

/**
 * Reads only the headers of a segment's last batches, and checks no CRC. Returns `incomplete` when the file is empty or
 * ends within a batch.
 */
export function readLastHeader(
  { file, offsetIndex, sizeBytes, baseOffset }: LogSegment,
  maxBatchBytes: number,
  startPosition = Math.max(0, offsetIndex.lastPosition),
): LastHeader | 'incomplete' | 'corrupt' {
  let expectedOffset = startPosition > 0 ? undefined : baseOffset;
  for (let position = startPosition; position + headerBytes.length <= sizeBytes;) {
    file.handle().read(headerBytes, 0, headerBytes.length, position);
    const header = parseBatchHeader(headerBytes, 0, Math.max(sizeBytes, maxBatchBytes), 0);
    if (header === undefined) return 'corrupt';
    if (position + header.sizeBytes === sizeBytes)
      return { ...header, position, crc: batch.storedCrc(headerBytes, 0), expectedOffset };
    position += header.sizeBytes;
    expectedOffset = header.lastOffset + 1;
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

/**
 * Marks the last batch as corrupt if it should have ended at `endOffset`: it follows a gap, and would fit in before that offset. The CRC does
 * not cover the base offset, and no later batch can contradict this one.
 */
export function markShiftedBatch(segment: LogSegment, endOffset: number): boolean {
  let firstOffset = segment.baseOffset;
  for (const scanner = segment.scan(0, 'headers'); scanner.next();) {
    const { buffer, at, position, sizeBytes } = scanner;
    const isLast = position + sizeBytes === segment.sizeBytes;
    if (
      isLast &&
      batch.baseOffset(buffer, at) > firstOffset &&
      firstOffset + batch.lastOffsetDelta(buffer, at) < endOffset
    ) {
      segment.health.add({ position, endPosition: segment.sizeBytes, firstOffset, nextOffset: undefined });
      return true;
    }
    firstOffset = batch.lastOffset(buffer, at) + 1;
  }
  return false;
}
