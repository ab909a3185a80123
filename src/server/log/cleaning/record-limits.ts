/**
 * The limits of retention and compaction, exact to the record. Kafka decides per segment; these would be its decisions
 * if the segment boundaries were at the ideal offsets.
 */
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { LogSegment } from '../segments/log-segment.ts';
import type { SegmentScanner } from '../segments/segment-scanner.ts';
import type { CleanableLog } from './compaction.ts';

type Log = Pick<CleanableLog, 'segments' | 'logStartOffset' | 'config'>;

const cursor = new RecordCursor();

/** The batches from the log start on. The scanner has only the header of each. */
function* batchesOf({ segments, logStartOffset }: Log): Generator<[SegmentScanner, LogSegment], void, undefined> {
  for (const segment of segments) {
    const scanner = segment.findBatch(logStartOffset);
    if (scanner === undefined) continue;
    do yield [scanner, segment];
    while (scanner.next());
  }
}

/** The offsets and timestamps of the records in the batch that contains `offset`. */
function recordsOfBatch(segment: LogSegment, offset: number): { offset: number; timestamp: number }[] {
  const scanner = segment.findBatch(offset, 'full');
  if (scanner === undefined) return [];
  const records = [];
  cursor.open(scanner.buffer, scanner.at);
  while (cursor.next()) records.push({ offset: cursor.offset, timestamp: cursor.timestamp });
  cursor.release();
  return records;
}

/** The offset of the first record from this time or later; Infinity when there is none. */
export function firstOffsetSince(log: Log, sinceMs: number): number {
  for (const [{ buffer, at }, segment] of batchesOf(log)) {
    const firstOffset = Math.max(batch.baseOffset(buffer, at), log.logStartOffset);
    const maxTimestamp = batch.maxTimestamp(buffer, at);
    // A batch without a timestamp is as old as its segment.
    if (maxTimestamp < 0 && segment.largestTimestamp >= sinceMs) return firstOffset;
    if (maxTimestamp < 0 || maxTimestamp < sinceMs) continue;
    const found = recordsOfBatch(segment, firstOffset).find(
      ({ offset, timestamp }) => offset >= firstOffset && timestamp >= sinceMs,
    );
    if (found !== undefined) return found.offset;
  }
  return Number.POSITIVE_INFINITY;
}

/** The base offset of the shortest log suffix that holds at least `bytes`. */
function firstOffsetWithin(log: Log, bytes: number): number {
  let excessBytes = -bytes;
  for (const [{ sizeBytes }] of batchesOf(log)) excessBytes += sizeBytes;
  for (const [{ buffer, at, sizeBytes }] of batchesOf(log)) {
    excessBytes -= sizeBytes;
    if (excessBytes < 0) return batch.baseOffset(buffer, at);
  }
  return Number.POSITIVE_INFINITY;
}

/** The first offset that retention.ms and retention.bytes keep at a time; Infinity when they keep nothing. */
export function firstRetainedOffset(log: Log, nowMs: number): number {
  const { retentionMs, retentionBytes } = log.config;
  return Math.max(
    log.logStartOffset,
    retentionMs < 0 ? 0 : firstOffsetSince(log, nowMs - retentionMs),
    retentionBytes < 0 ? 0 : firstOffsetWithin(log, retentionBytes),
  );
}

/** Counts the records from the log start up to `endOffset`, without the markers of transactions. */
export function countRecords(log: Log, endOffset = Number.POSITIVE_INFINITY): number {
  const isCounted = (offset: number): boolean => offset >= log.logStartOffset && offset < endOffset;
  let count = 0;
  for (const [{ buffer, at }, segment] of batchesOf(log)) {
    const baseOffset = batch.baseOffset(buffer, at);
    if (baseOffset >= endOffset) break;
    if (batch.isControl(buffer, at)) continue;
    if (isCounted(baseOffset) && isCounted(batch.lastOffset(buffer, at))) count += batch.recordCount(buffer, at);
    else count += recordsOfBatch(segment, baseOffset).filter(({ offset }) => isCounted(offset)).length;
  }
  return count;
}
