import * as batch from '../../../common/records/record-batch.ts';
import { hasInconsistentHeader, hasValidCrc, readBatchHeader } from '../segments/batch-search.ts';
import type { LogSegment, SegmentFiles } from '../segments/log-segment.ts';

/** If more than this follows the last entry of a time index, only the last batches are compared with it. */
const MAX_CHECKED_BYTES = 256 * 1024;

/** True when the offset and time indexes exist and pass the sanity checks for a clean shutdown. */
export function areIndexesWellFormed(segment: LogSegment, files: SegmentFiles): boolean {
  const { offsetIndex, timeIndex, baseOffset } = segment;
  const { offsetIndexBytes, timeIndexBytes } = files;
  if (segment.sizeBytes === 0) return true;
  if (offsetIndexBytes === undefined || timeIndexBytes === undefined) return false;
  if (offsetIndexBytes % 8 !== 0 || timeIndexBytes % 12 !== 0) return false;
  if (offsetIndexBytes > 0 && offsetIndex.lastOffset <= baseOffset) return false;
  if (timeIndexBytes === 0) return true;
  const { lastTimestamp, lastOffset } = timeIndex;
  // Trailing zeros come from a preallocated file that was not trimmed.
  const isPadded = lastTimestamp === 0 && lastOffset === baseOffset && timeIndexBytes > 12;
  return !isPadded && Number.isSafeInteger(lastTimestamp) && lastTimestamp >= 0 && lastOffset >= baseOffset;
}

/** True when the indexes point to batches that are missing at the end of the segment's file. */
export function isTruncated({ sizeBytes, offsetIndex, timeIndex }: LogSegment): boolean {
  if (offsetIndex.lastPosition > 0) return offsetIndex.lastPosition >= sizeBytes;
  return sizeBytes === 0 && timeIndex.entries.count > 0 && timeIndex.lastTimestamp > 0;
}

/** True when a valid batch with this last offset starts at `position`, as an entry of the offset index says. */
export function isBatchAt(segment: LogSegment, position: number, lastOffset: number): boolean {
  const header = position < 0 ? undefined : readBatchHeader(segment, position);
  if (header?.lastOffset !== lastOffset) return false;
  if (segment.health.isChecked(position, position + header.sizeBytes)) return true;
  return (
    hasValidCrc(segment, position, header) && !hasInconsistentHeader(segment, position, header, undefined, undefined)
  );
}

/** True when the batch that contains `offset` has this largest timestamp, as an entry of the time index says. */
export function hasTimestampAt(segment: LogSegment, offset: number, timestamp: number): boolean {
  const found = segment.findBatch(offset);
  if (segment.health.corruptRangeAtOffset(offset) !== undefined) return true;
  return found !== undefined && batch.maxTimestamp(found.buffer, found.at) === timestamp;
}

/**
 * True when the last entry of the time index matches its batch, and no later batch near the end of the segment has a
 * larger timestamp. An empty index is right only if no batch has one. Retention depends on this entry.
 */
export function isTimeIndexValid(segment: LogSegment): boolean {
  const { timeIndex, offsetIndex } = segment;
  const { count } = timeIndex.entries;
  if (segment.sizeBytes === 0 || (count > 0 && !timeIndex.entries.isPreexisting(count - 1))) return true;
  const { lastTimestamp, lastOffset } = timeIndex;
  if (count > 0 && !hasTimestampAt(segment, lastOffset, lastTimestamp)) return false;
  let scanner = segment.seek(lastOffset, 'headers');
  if (count > 0 && segment.sizeBytes - scanner.position > MAX_CHECKED_BYTES)
    scanner = segment.seek(offsetIndex.lastOffset, 'headers');
  while (scanner.next()) if (batch.maxTimestamp(scanner.buffer, scanner.at) > lastTimestamp) return false;
  return true;
}

/** True when the index of aborted transactions matches the records. `segments` are all segments of the log. */
export function isTransactionIndexValid(segment: LogSegment, segments: readonly LogSegment[]): boolean {
  const { transactionIndex } = segment;
  if (!transactionIndex.isWellFormed) return false;
  return transactionIndex.entries.every(({ producerId, firstOffset, lastOffset, lastStableOffset }) => {
    if (firstOffset >= lastOffset || lastStableOffset > lastOffset + 1) return false;
    const marker = batchOf(segment, lastOffset);
    // Without its marker, an entry would also hide the producer's next transaction.
    const isMarked = marker?.isControl === true && marker.producerId === producerId;
    if (!isMarked && segment.health.corruptRangeAtOffset(lastOffset) === undefined) return false;
    const floorSegment = segments.findLast(({ baseOffset }) => baseOffset <= firstOffset);
    const first = floorSegment === undefined ? undefined : batchOf(floorSegment, firstOffset);
    return first === undefined || (first.producerId === producerId && first.baseOffset === firstOffset);
  });
}

// Returns undefined when the batch was compacted away or is corrupt.
function batchOf(segment: LogSegment, offset: number) {
  const found = segment.findBatch(offset);
  if (found === undefined || batch.baseOffset(found.buffer, found.at) > offset) return undefined;
  const { buffer, at } = found;
  return {
    baseOffset: batch.baseOffset(buffer, at),
    producerId: batch.producerId(buffer, at),
    isControl: batch.isControl(buffer, at),
  };
}
