import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import type { FileHandle } from '../../../common/base/system/files/file-system.ts';
import * as batch from '../../../common/records/record-batch.ts';
import {
  areOutOfOrder,
  type BatchHeaderInfo,
  findBatchFrom,
  hasInconsistentHeader,
  parseBatchHeader,
  readBatchHeader,
  type SearchRange,
} from './batch-search.ts';
import type { CorruptRange, SegmentHealth } from './segment-health.ts';

/** The part of each batch that a scan needs: only its header, or all of its bytes. */
export type ScanDepth = 'headers' | 'full';

/** The parts of a segment that a scan needs. */
export interface ScannedSegment extends SearchRange {
  readonly health: SegmentHealth;
}

const HEADERS_CHUNK_BYTES = 4096;
const FULL_CHUNK_BYTES = 1024 * 1024;
const NO_CORRUPTION: readonly CorruptRange[] = [];

/**
 * Walks over the batches in a segment's file. After {@link next} the batch's header (or the whole batch) is in `buffer`
 * at `at`, until the next call. Batches from before this process's start are checked when they are first scanned.
 * Corruption is recorded and skipped.
 *
 * The CRC does not cover the base offset and the leader epoch, so these are checked against the neighbouring batches.
 */
export class SegmentScanner {
  buffer: Buffer = EMPTY_BUFFER;
  at = 0;
  /** The position of the batch in the file, and its size. */
  position: number;
  sizeBytes = 0;
  /** The corruption between the previous batch and this one, or the end. */
  skipped: readonly CorruptRange[] = NO_CORRUPTION;

  readonly #segment: ScannedSegment;
  readonly #depth: ScanDepth;
  #chunkPosition = 0;
  #chunkBytes = 0;
  #readAheadBytes = 0;
  #isBorrowed = false;
  #previousHeader: BatchHeaderInfo | undefined;
  #nextOffset: number;
  /** True when the next batch should start with `#nextOffset`, unless compaction left a gap. */
  #isNextKnown: boolean;

  /** @param nextOffset the next expected offset at `position`; undefined when a batch is known to start there */
  constructor(segment: ScannedSegment, position: number, depth: ScanDepth, nextOffset?: number) {
    this.#segment = segment;
    this.position = position;
    this.#depth = depth;
    this.#nextOffset = nextOffset ?? segment.baseOffset;
    this.#isNextKnown = nextOffset !== undefined;
  }

  /** Moves to the next batch; false at the end. */
  next(): boolean {
    const { health, endPosition } = this.#segment;
    this.position += this.sizeBytes;
    this.sizeBytes = 0;
    if (this.skipped.length > 0) this.skipped = NO_CORRUPTION;
    while (this.position < endPosition) {
      const corruptRange = health.corruptRanges.length === 0 ? undefined : health.corruptRangeAtPosition(this.position);
      if (corruptRange !== undefined) {
        // The corrupt range may have grown since it was added.
        this.skipped = [...this.skipped.filter((other) => other.endPosition <= corruptRange.position), corruptRange];
        this.position = corruptRange.endPosition;
      } else if (health.isChecked(this.position, this.position + 1) ? this.#load() : this.#check()) return true;
      else this.#recordCorruption();
    }
    return false;
  }

  /** Makes a new scan of headers read into `buffer`, in chunks of its size. A long scan then needs fewer system calls. */
  withReadBuffer(buffer: Buffer): this {
    this.buffer = buffer;
    this.#readAheadBytes = buffer.length;
    return this;
  }

  /** Reads all bytes of the current batch in a scan of headers. */
  loadFullBatch(): void {
    this.#ensureLoaded(this.sizeBytes);
    this.at = this.position - this.#chunkPosition;
  }

  /** Gives the scan bytes that were already read from its position on. They are not changed. */
  borrow(buffer: Buffer): void {
    this.buffer = buffer;
    this.#isBorrowed = true;
    this.#chunkPosition = this.position;
    this.#chunkBytes = buffer.length;
  }

  /** True when the buffer contains the whole next batch. */
  get isNextLoaded(): boolean {
    const at = this.position + this.sizeBytes - this.#chunkPosition;
    const remainingBytes = this.#chunkBytes - at;
    return remainingBytes >= batch.BATCH_HEADER_SIZE && batch.batchSizeBytes(this.buffer, at) <= remainingBytes;
  }

  #load(): boolean {
    const remainingBytes = this.#segment.endPosition - this.position;
    if (remainingBytes < batch.BATCH_HEADER_SIZE || !this.#ensureLoaded(batch.BATCH_HEADER_SIZE)) return false;
    const size = batch.batchSizeBytes(this.buffer, this.position - this.#chunkPosition);
    if (size < batch.BATCH_HEADER_SIZE || size > remainingBytes) return false;
    if (this.#depth === 'full' && !this.#ensureLoaded(size)) return false;
    this.at = this.position - this.#chunkPosition;
    if (batch.magic(this.buffer, this.at) !== batch.CURRENT_MAGIC) return false;
    this.sizeBytes = size;
    this.#nextOffset = batch.lastOffset(this.buffer, this.at) + 1;
    this.#isNextKnown = true;
    return true;
  }

  // Reads this many bytes into the buffer if they are not there yet; false when the file has fewer.
  #ensureLoaded(bytes: number): boolean {
    const isLoaded = (): boolean =>
      this.position >= this.#chunkPosition && this.position + bytes <= this.#chunkPosition + this.#chunkBytes;
    if (!isLoaded()) this.#fill(bytes);
    return isLoaded();
  }

  #fill(bytes: number): void {
    const chunk = this.#depth === 'headers' ? Math.max(HEADERS_CHUNK_BYTES, this.#readAheadBytes) : FULL_CHUNK_BYTES;
    const length = Math.min(Math.max(bytes, chunk), this.#segment.endPosition - this.position);
    if (this.#isBorrowed) this.buffer = EMPTY_BUFFER;
    this.#isBorrowed = false;
    if (this.buffer.length < length) this.buffer = Buffer.allocUnsafeSlow(length);
    const handle: FileHandle = this.#segment.file.handle();
    this.#chunkBytes = handle.read(this.buffer, 0, length, this.position);
    this.#chunkPosition = this.position;
  }

  // ---- checks of batches from before this process's start ----

  #check(): boolean {
    const { endPosition, baseOffset, health } = this.#segment;
    const remainingBytes = endPosition - this.position;
    if (remainingBytes < batch.BATCH_HEADER_SIZE || !this.#ensureLoaded(batch.BATCH_HEADER_SIZE)) return false;
    const header = parseBatchHeader(this.buffer, this.position - this.#chunkPosition, remainingBytes, baseOffset);
    if (header === undefined || !this.#ensureLoaded(header.sizeBytes)) return false;
    this.at = this.position - this.#chunkPosition;
    if (header.firstOffset < this.#nextOffset || !batch.hasValidCrc(this.buffer, this.at)) return false;
    if (this.#previousHeader !== undefined && areOutOfOrder(this.#previousHeader, header)) return false;
    if (!this.#isConsistentWithNext(header)) {
      const expectedOffset = this.#isNextKnown ? this.#nextOffset : undefined;
      if (
        hasInconsistentHeader(this.#segment, this.position, header, expectedOffset, this.#previousHeader?.leaderEpoch)
      )
        return false;
    }
    health.markChecked(this.position, this.position + header.sizeBytes);
    this.#previousHeader = header;
    this.#nextOffset = header.lastOffset + 1;
    this.#isNextKnown = true;
    this.sizeBytes = header.sizeBytes;
    return true;
  }

  // True when the buffer has the next batch's header, and it does not contradict this batch.
  #isConsistentWithNext(header: BatchHeaderInfo): boolean {
    const at = this.at + header.sizeBytes;
    if (this.#chunkBytes - at < batch.BATCH_HEADER_SIZE) return false;
    const remainingBytes = this.#segment.endPosition - this.position - header.sizeBytes;
    const next = parseBatchHeader(this.buffer, at, remainingBytes, this.#segment.baseOffset);
    return next !== undefined && !areOutOfOrder(header, next);
  }

  #recordCorruption(): void {
    const { position } = this;
    const { health, endPosition } = this.#segment;
    const found = findBatchFrom(this.#segment, position + 1, this.#nextOffset);
    health.add({
      position,
      endPosition: found ?? endPosition,
      firstOffset: this.#nextOffset,
      nextOffset: found === undefined ? undefined : readBatchHeader(this.#segment, found)?.firstOffset,
    });
  }
}
