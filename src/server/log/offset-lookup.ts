import * as batch from '../../common/records/record-batch.ts';
import { RecordCursor } from '../../common/records/record-cursor.ts';
import type { LeaderEpochCache } from './leader-epoch-cache.ts';
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  MAX_TIMESTAMP,
  type TimestampAndOffset,
} from './partition-log-types.ts';
import type { LogSegment } from './segments/log-segment.ts';

/** The log in which ListOffsets searches. */
export interface LookupSource {
  /** Sorted by base offset, at least one. */
  readonly segments: readonly LogSegment[];
  readonly epochs: LeaderEpochCache;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
}

const NONE: TimestampAndOffset = { timestamp: -1, offset: -1, leaderEpoch: -1 };
const cursor = new RecordCursor();

/** Finds an offset for ListOffsets: by time in ms, or by a special timestamp. Undefined = nothing found. */
export function lookUpOffset(source: LookupSource, timestamp: number): TimestampAndOffset | undefined {
  const { segments, epochs, logStartOffset, logEndOffset } = source;
  switch (timestamp) {
    case EARLIEST_TIMESTAMP:
    case EARLIEST_LOCAL_TIMESTAMP: {
      const { earliest } = epochs;
      const isKnown = earliest !== undefined && earliest.startOffset <= logStartOffset;
      return { timestamp: -1, offset: logStartOffset, leaderEpoch: isKnown ? earliest.epoch : -1 };
    }
    case LATEST_TIMESTAMP:
      return { timestamp: -1, offset: logEndOffset, leaderEpoch: epochs.latestEpoch ?? -1 };
    // ottla has no tiered storage.
    case LATEST_TIERED_TIMESTAMP:
    case EARLIEST_PENDING_UPLOAD_TIMESTAMP:
      return NONE;
    case MAX_TIMESTAMP:
      return findMaxTimestamp(segments);
    default:
      // Kafka searches only the first of these segments, although compaction or DeleteRecords may have taken its late records.
      for (const segment of segments) {
        const found = segment.largestTimestamp >= timestamp && findByTimestamp(segment, timestamp, logStartOffset);
        if (found) return found;
      }
      return undefined;
  }
}

/**
 * For ListOffsets v0, in descending order: the first offsets of the segments that were last written at or before the time.
 * The log end offset counts as written now.
 */
export function segmentOffsetsBefore(source: LookupSource, timestamp: number, nowMs: number): number[] {
  const { segments, logStartOffset, logEndOffset } = source;
  const offsets = segments.map(({ baseOffset }) => Math.max(baseOffset, logStartOffset));
  if (timestamp === EARLIEST_TIMESTAMP) return offsets.slice(0, 1);
  if (segments.at(-1)?.sizeBytes !== 0) offsets.push(logEndOffset);
  if (timestamp === LATEST_TIMESTAMP) return offsets.reverse();
  const last = offsets.findLastIndex((_, i) => (segments[i]?.lastModifiedMs ?? nowMs) <= timestamp);
  return offsets.slice(0, last + 1).reverse();
}

// Finds the first record whose timestamp and offset are both at or above the given values.
function findByTimestamp(segment: LogSegment, timestamp: number, startOffset: number): TimestampAndOffset | undefined {
  const scanner = segment.seekTimestamp(timestamp, startOffset);
  while (scanner.next()) {
    const { buffer, at } = scanner;
    if (batch.maxTimestamp(buffer, at) < timestamp || batch.lastOffset(buffer, at) < startOffset) continue;
    const found = findRecord(buffer, at, () => cursor.timestamp >= timestamp && cursor.offset >= startOffset);
    if (found !== undefined) return found;
  }
  return undefined;
}

// Finds the first record that has the log's largest timestamp. That of a segment can belong to a batch that compaction has emptied.
function findMaxTimestamp(segments: readonly LogSegment[]): TimestampAndOffset | undefined {
  let best: TimestampAndOffset | undefined;
  const isBetter = (timestamp: number, offset: number): boolean =>
    best === undefined || (timestamp - best.timestamp || best.offset - offset) > 0;
  for (const segment of segments.toSorted((a, b) => b.maxTimestamp - a.maxTimestamp)) {
    if (!isBetter(segment.maxTimestamp, segment.baseOffset)) break;
    const found =
      findWithTimestamp(segment, segment.maxTimestamp, segment.offsetOfMaxTimestamp) ??
      findWithTimestamp(segment, maxTimestampOfRecords(segment), segment.baseOffset);
    if (found !== undefined && isBetter(found.timestamp, found.offset)) best = found;
  }
  return best;
}

function maxTimestampOfRecords(segment: LogSegment): number {
  let timestamp = batch.NO_TIMESTAMP;
  for (const scanner = segment.scan(0, 'headers'); scanner.next();) {
    const { buffer, at } = scanner;
    if (batch.recordCount(buffer, at) > 0) timestamp = Math.max(timestamp, batch.maxTimestamp(buffer, at));
  }
  return timestamp;
}

function findWithTimestamp(segment: LogSegment, timestamp: number, fromOffset: number): TimestampAndOffset | undefined {
  for (const scanner = segment.seek(fromOffset, 'full'); scanner.next();) {
    if (batch.maxTimestamp(scanner.buffer, scanner.at) !== timestamp) continue;
    const found = findRecord(scanner.buffer, scanner.at, () => cursor.timestamp === timestamp);
    if (found !== undefined) return found;
  }
  return undefined;
}

function findRecord(buffer: Buffer, at: number, matches: () => boolean): TimestampAndOffset | undefined {
  cursor.open(buffer, at);
  try {
    while (cursor.next()) {
      if (!matches()) continue;
      const leaderEpoch = batch.partitionLeaderEpoch(buffer, at);
      return { timestamp: cursor.timestamp, offset: cursor.offset, leaderEpoch };
    }
    return undefined;
  } finally {
    cursor.release();
  }
}
