import * as batch from '../../../common/records/record-batch.ts';
import type { PooledFile } from './file-pool.ts';

/** The fields of a batch header that must match the batches before and after it. */
export interface BatchHeaderInfo {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly leaderEpoch: number;
  readonly sizeBytes: number;
}

/** The part of a file in which to search for batches, and the offsets that they may have. */
export interface SearchRange {
  readonly file: PooledFile;
  readonly endPosition: number;
  /** The base offset of the segment. */
  readonly baseOffset: number;
  /** The range of the next segment. */
  readonly nextSegment?: SearchRange | undefined;
}

const MAX_RELATIVE_OFFSET = 0x7fffffff;
const CHUNK_BYTES = 1024 * 1024;
/** The number of matching batches in a row that cannot be a coincidence. */
const CONFIRMATION_BATCH_COUNT = 16;
const scratch = Buffer.alloc(batch.BATCH_HEADER_SIZE);

/**
 * Parses the header at `at`; the file has `remainingBytes` from there. Undefined when it cannot be a batch of this
 * segment.
 */
export function parseBatchHeader(
  buffer: Buffer,
  at: number,
  remainingBytes: number,
  baseOffset: number,
): BatchHeaderInfo | undefined {
  if (remainingBytes < batch.BATCH_HEADER_SIZE || batch.magic(buffer, at) !== batch.CURRENT_MAGIC) return undefined;
  const sizeBytes = batch.batchSizeBytes(buffer, at);
  if (sizeBytes < batch.BATCH_HEADER_SIZE || sizeBytes > remainingBytes) return undefined;
  // An offset that is not a safe integer would throw.
  if (buffer.readUInt32BE(at) >= 0x20_0000) return undefined;
  const firstOffset = batch.baseOffset(buffer, at);
  const lastOffset = batch.lastOffset(buffer, at);
  if (firstOffset < baseOffset || lastOffset < firstOffset) return undefined;
  if (lastOffset - baseOffset > MAX_RELATIVE_OFFSET) return undefined;
  return { firstOffset, lastOffset, leaderEpoch: batch.partitionLeaderEpoch(buffer, at), sizeBytes };
}

/** Does the same as {@link parseBatchHeader} for a position in the file. */
export function readBatchHeader(
  { file, endPosition, baseOffset }: SearchRange,
  position: number,
): BatchHeaderInfo | undefined {
  const remainingBytes = endPosition - position;
  if (remainingBytes < batch.BATCH_HEADER_SIZE) return undefined;
  const count = file.handle().read(scratch, 0, scratch.length, position);
  return count < scratch.length ? undefined : parseBatchHeader(scratch, 0, remainingBytes, baseOffset);
}

/** True when `earlier` cannot be directly before `later`: offsets always rise, and leader epochs never fall. */
export function areOutOfOrder(earlier: BatchHeaderInfo, later: BatchHeaderInfo): boolean {
  if (later.firstOffset <= earlier.lastOffset) return true;
  return later.leaderEpoch >= 0 && earlier.leaderEpoch > later.leaderEpoch;
}

interface BatchLocation {
  readonly range: SearchRange;
  readonly position: number;
  readonly header: BatchHeaderInfo;
}

// Finds the next batch, which may be in the next segment.
function nextBatchLocation({ range, position, header }: BatchLocation): BatchLocation | undefined {
  const nextPosition = position + header.sizeBytes;
  const isAtEnd = nextPosition === range.endPosition;
  const nextRange = isAtEnd ? range.nextSegment : range;
  if (nextRange === undefined) return undefined;
  const positionInRange = isAtEnd ? 0 : nextPosition;
  const next = readBatchHeader(nextRange, positionInRange);
  return next === undefined ? undefined : { range: nextRange, position: positionInRange, header: next };
}

/**
 * When the batch at `position` and its successor are out of order, tells whether this batch is the corrupt one. The CRC
 * does not cover the base offset and the leader epoch, so the third batch breaks the tie, or the expected values if
 * they are known.
 */
export function hasInconsistentHeader(
  range: SearchRange,
  position: number,
  header: BatchHeaderInfo,
  expectedOffset: number | undefined,
  expectedEpoch: number | undefined,
): boolean {
  // A segment's last batch must not jump to the offsets of a later segment. A start would otherwise remove it as truncated.
  const isLast = position + header.sizeBytes === range.endPosition;
  const endOffset = range.nextSegment?.baseOffset ?? Infinity;
  if (isLast && (expectedOffset ?? Infinity) < endOffset && endOffset <= header.firstOffset) return true;
  const next = nextBatchLocation({ range, position, header });
  if (next === undefined || !areOutOfOrder(header, next.header)) return false;
  const third = nextBatchLocation(next)?.header;
  if (third !== undefined && areOutOfOrder(header, third)) return true;
  if (third !== undefined && areOutOfOrder(next.header, third)) return false;
  const { firstOffset, lastOffset } = next.header;
  if (firstOffset > header.lastOffset) {
    const epochMatchesNeighbors = third?.leaderEpoch === header.leaderEpoch || expectedEpoch === header.leaderEpoch;
    return expectedEpoch !== undefined && !epochMatchesNeighbors;
  }
  return header.firstOffset !== expectedOffset && lastOffset + 1 === third?.firstOffset;
}

/**
 * Finds the first valid batch after corrupt bytes and returns its position; undefined when there is none. It searches
 * byte by byte, because the length in a corrupt batch may be wrong.
 *
 * @param firstOffset the next expected offset
 */
export function findBatchFrom(range: SearchRange, position: number, firstOffset: number): number | undefined {
  const { file, endPosition, baseOffset } = range;
  const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, Math.max(0, endPosition - position)));
  for (let start = position; endPosition - start >= batch.BATCH_HEADER_SIZE;) {
    const length = file.handle().read(buffer, 0, Math.min(buffer.length, endPosition - start), start);
    if (length < batch.BATCH_HEADER_SIZE) return undefined;
    const last = length - batch.BATCH_HEADER_SIZE;
    for (let at = 0; at <= last; at++) {
      const magicAt = buffer.indexOf(batch.CURRENT_MAGIC, at + batch.MAGIC_AT);
      at = magicAt - batch.MAGIC_AT;
      if (magicAt < 0 || at > last) break;
      const found = start + at;
      const header = parseBatchHeader(buffer, at, endPosition - found, baseOffset);
      if (header === undefined || header.firstOffset < firstOffset) continue;
      // Records may contain bytes that look like batches. But their offsets do not fit, and no batches follow them.
      const isNear = header.firstOffset - firstOffset <= found - position + 1;
      if ((isNear || isFollowedByValidBatches(range, found, header)) && hasValidCrc(range, found, header)) return found;
    }
    start += last + 1;
  }
  return undefined;
}

function isFollowedByValidBatches(range: SearchRange, position: number, first: BatchHeaderInfo): boolean {
  let at = position + first.sizeBytes;
  let previous = first;
  for (let count = 1; count < CONFIRMATION_BATCH_COUNT && at < range.endPosition; count++) {
    const header = readBatchHeader(range, at);
    if (header === undefined || areOutOfOrder(previous, header)) return false;
    at += header.sizeBytes;
    previous = header;
  }
  return true;
}

export function hasValidCrc({ file }: SearchRange, position: number, { sizeBytes }: BatchHeaderInfo): boolean {
  const bytes = Buffer.allocUnsafe(sizeBytes);
  return file.handle().read(bytes, 0, sizeBytes, position) === sizeBytes && batch.hasValidCrc(bytes, 0);
}
