/**
 * Reads batches from a log. There is no record cache. It would have to copy small batches, which would otherwise keep large receive
 * buffers alive. Reading the page cache is as fast, and makes no garbage.
 */
import { KafkaError } from '../../common/base/kafka-error.ts';
import * as batch from '../../common/records/record-batch.ts';
import type { AbortedTransaction, ReadResult } from './partition-log-types.ts';
import type { LogSegment } from './segments/log-segment.ts';

export interface ReadLimits {
  readonly fetchOffset: number;
  readonly maxBytes: number;
  /** Batches that reach this offset are not returned. */
  readonly endOffset: number;
  readonly minOneMessage: boolean;
  /** True to add the start of the next batch, up to `maxBytes`, as Kafka's LogSegment.read does. */
  readonly includesPartialBatch?: boolean | undefined;
  /** True when missing records count as compacted ones, so that readers do not wait for them. */
  readonly skipsMissing: boolean;
  /** Returns the buffer to read into, which may have been used before. */
  readonly allocate?: ((sizeBytes: number) => Buffer) | undefined;
}

/** The file position at which a sequential reader's next read will start. */
interface CachedPosition {
  readonly offset: number;
  readonly segment: LogSegment;
  readonly position: number;
}

const MAX_CACHED_POSITIONS = 32;
const NO_CHUNKS: readonly Buffer[] = [];

/** Thrown when a read hits a known corrupt range. */
export class CorruptRecordError extends KafkaError {
  /** The first corrupt offset. It is above the requested one when that lies in a gap left by compaction. */
  readonly offset: number;

  constructor(offset: number, path: string, position: number) {
    super('CORRUPT_MESSAGE', `The record at offset ${offset} is damaged: ${path}, byte ${position}`);
    this.offset = offset;
  }
}

export function emptyRead(fetchOffset: number): ReadResult {
  return { chunks: NO_CHUNKS, sizeBytes: 0, baseOffset: fetchOffset, nextOffset: fetchOffset };
}

/** Reads from segment files, and caches the positions at which sequential reads ended. */
export class SegmentReader {
  #positionCache: CachedPosition[] = [];

  /** Clears the position cache. Must be called when the files have changed. */
  reset(): void {
    this.#positionCache = [];
  }

  /**
   * Reads from `segments[first]`, or from the next segments when that one has nothing at the offset. Throws
   * CORRUPT_MESSAGE when the record at the offset is corrupt.
   */
  read(segments: readonly LogSegment[], first: number, limits: ReadLimits): ReadResult {
    for (let i = first; i < segments.length; i++) {
      const segment = segments[i];
      if (segment === undefined) break;
      const position = this.#locate(segment, limits.fetchOffset);
      throwIfCorrupt(segment, position, limits);
      if (position !== undefined) return this.#readAt(segment, position, limits);
    }
    return emptyRead(limits.fetchOffset);
  }

  /** Finds the batch that contains `offset`, in `segments[first]` or a later one, and caches its position. */
  find(segments: readonly LogSegment[], first: number, offset: number): CachedPosition | undefined {
    const cached = this.#positionCache.find(
      (entry) => entry.offset === offset && entry.position < entry.segment.sizeBytes,
    );
    if (cached !== undefined) return cached;
    for (let i = first; i < segments.length; i++) {
      const segment = segments[i];
      const position = segment?.findBatch(offset)?.position;
      if (segment === undefined || position === undefined) continue;
      const entry = { offset, segment, position };
      this.#cachePosition(entry);
      return entry;
    }
    return undefined;
  }

  #locate(segment: LogSegment, offset: number): number | undefined {
    const at = this.#positionCache.findIndex((entry) => entry.offset === offset && entry.segment === segment);
    const entry = this.#positionCache[at];
    if (entry !== undefined && entry.position < segment.sizeBytes) {
      this.#positionCache.splice(at, 1);
      return entry.position;
    }
    return segment.findBatch(offset)?.position;
  }

  #readAt(segment: LogSegment, position: number, limits: ReadLimits): ReadResult {
    let available = segment.sizeBytes - position;
    // The header of a trailing partial batch is needed to check it against `endOffset`.
    const wantedBytes = limits.maxBytes + (limits.includesPartialBatch === true ? batch.BATCH_HEADER_SIZE : 0);
    const length = Math.min(Math.max(wantedBytes, batch.BATCH_HEADER_SIZE), available);
    let buffer = readBytes(segment, position, length, limits);
    const validBytes = countValidBytes(segment, position, buffer, limits.fetchOffset);
    if (validBytes < available) {
      throwIfCorrupt(segment, position, limits);
      available = validBytes;
      buffer = buffer.subarray(0, validBytes);
    }
    if (buffer.length < batch.BATCH_HEADER_SIZE) return emptyRead(limits.fetchOffset);
    const firstSize = batch.batchSizeBytes(buffer, 0);
    if (firstSize < batch.BATCH_HEADER_SIZE) throw corruptAt(segment, position);
    if (firstSize > limits.maxBytes && !limits.minOneMessage) return emptyRead(limits.fetchOffset);
    if (firstSize > buffer.length) {
      buffer = readBytes(segment, position, Math.min(firstSize, available), limits);
    }
    const limitBytes = Math.min(buffer.length, Math.max(limits.maxBytes, firstSize));
    let at = 0;
    let endsWithPartialBatch = false;
    let nextOffset = limits.fetchOffset;
    while (buffer.length - at >= batch.BATCH_HEADER_SIZE) {
      const size = batch.batchSizeBytes(buffer, at);
      if (size < batch.BATCH_HEADER_SIZE) throw corruptAt(segment, position + at);
      const last = batch.lastOffset(buffer, at);
      if (last >= limits.endOffset) break;
      if (size > limitBytes - at) {
        endsWithPartialBatch = limits.includesPartialBatch === true;
        break;
      }
      at += size;
      nextOffset = last + 1;
    }
    if (at === 0) return emptyRead(limits.fetchOffset);
    this.#cachePosition({ offset: nextOffset, segment, position: position + at });
    const sizeBytes = endsWithPartialBatch ? limitBytes : at;
    const chunks = [sizeBytes === buffer.length ? buffer : buffer.subarray(0, sizeBytes)];
    return { chunks, sizeBytes, baseOffset: batch.baseOffset(buffer, 0), nextOffset };
  }

  #cachePosition(entry: CachedPosition): void {
    if (this.#positionCache.length === MAX_CACHED_POSITIONS) this.#positionCache.shift();
    this.#positionCache.push(entry);
  }
}

// Returns the number of bytes from `position` to the first corruption. Checks the bytes in `buffer` if needed.
function countValidBytes(segment: LogSegment, position: number, buffer: Buffer, offset: number): number {
  const { health } = segment;
  if (!health.isChecked(position, position + buffer.length)) {
    const scanner = segment.scan(position, 'headers', offset);
    scanner.borrow(buffer);
    while (scanner.next() && scanner.skipped.length === 0 && scanner.isNextLoaded);
  }
  return (health.nextCorruptPosition(position) ?? segment.sizeBytes) - position;
}

// Throws if there is corruption between the offset and the batch at `position`, because readers must not skip it. The
// offset may be in a gap that compaction left before the corruption.
function throwIfCorrupt(segment: LogSegment, position: number | undefined, limits: ReadLimits): void {
  if (segment.health.corruptRanges.length === 0) return;
  const { fetchOffset, skipsMissing } = limits;
  const corruptRange = segment.health.firstCorruptRangeBetween(fetchOffset, position ?? segment.sizeBytes);
  if (corruptRange === undefined || (skipsMissing && corruptRange.endPosition === corruptRange.position)) return;
  throw new CorruptRecordError(Math.max(fetchOffset, corruptRange.firstOffset), segment.path, corruptRange.position);
}

function corruptAt(segment: LogSegment, position: number): KafkaError {
  return new KafkaError('CORRUPT_MESSAGE', `no record batch at byte ${position} of ${segment.path}`);
}

function readBytes(segment: LogSegment, position: number, length: number, { allocate }: ReadLimits): Buffer {
  const buffer = allocate?.(length) ?? Buffer.allocUnsafe(length);
  const count = segment.file.handle().read(buffer, 0, length, position);
  return count === length ? buffer : buffer.subarray(0, count);
}

/** Finds the aborted transactions for a read of [fetchOffset, upperBoundOffset) that starts in `segments[first]`. */
export function collectAbortedTransactions(
  segments: readonly LogSegment[],
  first: number,
  fetchOffset: number,
  upperBoundOffset: number,
): AbortedTransaction[] {
  const found: AbortedTransaction[] = [];
  for (let i = first; i < segments.length; i++) {
    const index = segments[i]?.transactionIndex;
    for (let position = index?.positionOf(fetchOffset) ?? 0; ; position++) {
      const entry = index?.entries[position];
      if (entry === undefined) break;
      if (entry.firstOffset < upperBoundOffset) {
        found.push({ producerId: entry.producerId, firstOffset: entry.firstOffset });
      }
      if (entry.lastStableOffset >= upperBoundOffset) return found;
    }
  }
  return found;
}
