/**
 * The indexes of an active segment are sparse files of segment.index.bytes, because Kafka's tools reject an empty
 * index. A roll or a clean shutdown trims them. After a crash, the trailing zeros show that they must be rebuilt.
 */
import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { writeInt64 } from '../../../common/records/record-batch.ts';
import type { FilePool } from './file-pool.ts';
import { PooledFile } from './file-pool.ts';

const FLUSH_BYTES = 4096;
const BLOCK_BYTES = 4096;

/**
 * A file of sorted, fixed-size entries. New entries are buffered and written in blocks; written entries are searched in
 * the file, so an idle index needs almost no memory.
 */
class EntryFile {
  readonly file: PooledFile;
  readonly entryBytes: number;
  #count: number;
  #writtenCount: number;
  /** The number of entries that were already on the disk. They may be wrong. */
  #preexistingCount: number;
  #isPreallocated = false;
  /** True when the file ends within an entry, as after a power failure. */
  #isTorn: boolean;
  #pending: Buffer = EMPTY_BUFFER;
  #block: Buffer = EMPTY_BUFFER;
  #blockStart = 0;
  #blockEnd = 0;

  constructor(pool: FilePool, path: string, entryBytes: number, sizeBytes: number) {
    this.file = new PooledFile(pool, path);
    this.entryBytes = entryBytes;
    this.#count = Math.floor(sizeBytes / entryBytes);
    this.#writtenCount = this.#count;
    this.#preexistingCount = this.#count;
    this.#isTorn = sizeBytes % entryBytes !== 0;
  }

  /** True when an entry was already on the disk, and not made by this process. */
  isPreexisting(index: number): boolean {
    return index < this.#preexistingCount;
  }

  get count(): number {
    return this.#count;
  }

  /** Reserves one entry. The caller writes it at the returned position in {@link pending}. */
  reserve(): number {
    const at = (this.#count - this.#writtenCount) * this.entryBytes;
    if (at + this.entryBytes > this.#pending.length) {
      if (at + this.entryBytes > FLUSH_BYTES) {
        this.flush();
        return this.reserve();
      }
      const larger = Buffer.allocUnsafeSlow(Math.min(FLUSH_BYTES, Math.max(this.entryBytes * 8, at * 2)));
      this.#pending.copy(larger, 0, 0, at);
      this.#pending = larger;
    }
    this.#count++;
    return at;
  }

  /** Flushes a full buffer, so that the next {@link reserve} does no I/O and cannot fail. */
  flushIfFull(): void {
    if ((this.#count - this.#writtenCount + 1) * this.entryBytes > FLUSH_BYTES) this.flush();
  }

  get pending(): Buffer {
    return this.#pending;
  }

  /** Finds the last entry for which `isAtOrBelow` is true; -1 when there is none. Entries before it must be true as well. */
  search(isAtOrBelow: (buffer: Buffer, at: number) => boolean): number {
    let low = 0;
    let high = this.#count - 1;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      const at = this.locate(middle, low, high);
      if (isAtOrBelow(this.entryBuffer, at)) low = middle + 1;
      else high = middle - 1;
    }
    return high;
  }

  /** The buffer that contains the entry found by {@link locate}. */
  entryBuffer: Buffer = EMPTY_BUFFER;

  /** Returns the position of an entry in {@link entryBuffer}. `low` to `high` is the range to read ahead. */
  locate(index: number, low = index, high = index): number {
    if (index >= this.#writtenCount) {
      this.entryBuffer = this.#pending;
      return (index - this.#writtenCount) * this.entryBytes;
    }
    if (index < this.#blockStart || index >= this.#blockEnd) this.#readBlock(index, low, high);
    this.entryBuffer = this.#block;
    return (index - this.#blockStart) * this.entryBytes;
  }

  #readBlock(index: number, low: number, high: number): void {
    const perBlock = Math.floor(BLOCK_BYTES / this.entryBytes);
    const isNarrow = high - low < perBlock;
    const start = isNarrow ? low : index;
    const end = Math.min(isNarrow ? high + 1 : index + 1, this.#writtenCount);
    const bytes = (end - start) * this.entryBytes;
    if (this.#block.length < bytes) this.#block = Buffer.allocUnsafeSlow(bytes);
    this.file.handle().read(this.#block, 0, bytes, start * this.entryBytes);
    this.#blockStart = start;
    this.#blockEnd = end;
  }

  /** Writes the entries that are only in memory; creates the file. */
  flush(): void {
    const bytes = (this.#count - this.#writtenCount) * this.entryBytes;
    const handle = this.file.handle();
    if (bytes > 0) handle.write([this.#pending.subarray(0, bytes)], this.#writtenCount * this.entryBytes);
    this.#writtenCount = this.#count;
  }

  get isPreallocated(): boolean {
    return this.#isPreallocated;
  }

  /** Extends the sparse file to its maximum size, rounded down to a multiple of the entry size. */
  preallocate(maxBytes: number): void {
    const entries = Math.max(Math.floor(maxBytes / this.entryBytes), this.#writtenCount);
    this.file.handle().truncate(entries * this.entryBytes);
    this.#isPreallocated = true;
  }

  /** Writes the buffered entries, and trims the file to its valid size. */
  seal(): void {
    this.flush();
    if (this.#isPreallocated) this.#trim(this.#writtenCount);
  }

  #trim(count: number): void {
    this.file.handle().truncate(count * this.entryBytes);
    this.#isPreallocated = false;
    this.#isTorn = false;
  }

  /** Truncates the index to its first `count` entries. */
  truncate(count: number): void {
    this.#blockEnd = this.#blockStart;
    this.#writtenCount = Math.min(this.#writtenCount, count);
    if (this.#count > count || this.#isPreallocated || this.#isTorn) this.#trim(this.#writtenCount);
    this.#count = Math.min(this.#count, count);
    this.#preexistingCount = Math.min(this.#preexistingCount, count);
  }

  /** Frees the buffers in memory; the file does not change. */
  release(): void {
    this.#pending = EMPTY_BUFFER;
    this.#block = EMPTY_BUFFER;
    this.entryBuffer = EMPTY_BUFFER;
    this.#blockStart = 0;
    this.#blockEnd = 0;
  }
}

/** The `.index` file: the last offset of a batch (relative to the base offset) and the batch's position. */
export class OffsetIndex {
  static readonly entryBytes = 8;
  readonly entries: EntryFile;
  readonly #baseOffset: number;
  #lastOffset: number | undefined;

  constructor(pool: FilePool, path: string, baseOffset: number, sizeBytes: number) {
    this.entries = new EntryFile(pool, path, OffsetIndex.entryBytes, sizeBytes);
    this.#baseOffset = baseOffset;
  }

  append(offset: number, position: number): void {
    const at = this.entries.reserve();
    this.entries.pending.writeInt32BE(offset - this.#baseOffset, at);
    this.entries.pending.writeInt32BE(position, at + 4);
    this.#lastOffset = offset;
  }

  /** The last offset that has an entry; the base offset when there is none. */
  get lastOffset(): number {
    if (this.#lastOffset === undefined) {
      const { count } = this.entries;
      const at = count === 0 ? 0 : this.entries.locate(count - 1);
      this.#lastOffset = this.#baseOffset + (count === 0 ? 0 : this.entries.entryBuffer.readInt32BE(at));
    }
    return this.#lastOffset;
  }

  /** The offset in the entry that the last {@link lookup} used; undefined when this entry needs no check. */
  unverifiedOffset: number | undefined;

  /** The position at which to start the search for `offset`. */
  lookup(offset: number): number {
    const relative = offset - this.#baseOffset;
    const index = this.entries.search((buffer, at) => buffer.readInt32BE(at) <= relative);
    this.unverifiedOffset = undefined;
    if (index < 0) return 0;
    const at = this.entries.locate(index);
    const { entryBuffer } = this.entries;
    if (this.entries.isPreexisting(index)) this.unverifiedOffset = this.#baseOffset + entryBuffer.readInt32BE(at);
    return entryBuffer.readInt32BE(at + 4);
  }

  /** The position of the last entry's batch; 0 when there is none. */
  get lastPosition(): number {
    const { count } = this.entries;
    if (count === 0) return 0;
    const at = this.entries.locate(count - 1);
    return this.entries.entryBuffer.readInt32BE(at + 4);
  }

  /** Removes the entries at or above `offset`. */
  truncateTo(offset: number): void {
    const relative = offset - this.#baseOffset;
    this.entries.truncate(this.entries.search((buffer, at) => buffer.readInt32BE(at) < relative) + 1);
    this.#lastOffset = undefined;
  }

  reset(): void {
    this.entries.truncate(0);
    this.#lastOffset = undefined;
  }
}

// An entry that was already on the disk may contain any number. It is compared with the records before it is used.
function readTimestamp(buffer: Buffer, at: number): number {
  return buffer.readInt32BE(at) * 0x1_0000_0000 + buffer.readUInt32BE(at + 4);
}

/** The `.timeindex` file: the largest timestamp so far, and the last offset of the batch that has it. */
export class TimeIndex {
  static readonly entryBytes = 12;
  readonly entries: EntryFile;
  readonly #baseOffset: number;
  #lastTimestamp: number | undefined;

  constructor(pool: FilePool, path: string, baseOffset: number, sizeBytes: number) {
    this.entries = new EntryFile(pool, path, TimeIndex.entryBytes, sizeBytes);
    this.#baseOffset = baseOffset;
  }

  /** The timestamp of the last entry, -1 when there is none. */
  get lastTimestamp(): number {
    if (this.#lastTimestamp === undefined) {
      const { count } = this.entries;
      const at = count === 0 ? 0 : this.entries.locate(count - 1);
      this.#lastTimestamp = count === 0 ? -1 : readTimestamp(this.entries.entryBuffer, at);
    }
    return this.#lastTimestamp;
  }

  /** The offset of the last entry, the base offset when there is none. */
  get lastOffset(): number {
    const { count } = this.entries;
    if (count === 0) return this.#baseOffset;
    const at = this.entries.locate(count - 1);
    return this.#baseOffset + this.entries.entryBuffer.readInt32BE(at + 8);
  }

  /** Adds an entry when `timestamp` is larger than the last one. */
  append(timestamp: number, offset: number): void {
    if (timestamp <= this.lastTimestamp) return;
    const at = this.entries.reserve();
    writeInt64(this.entries.pending, timestamp, at);
    this.entries.pending.writeInt32BE(offset - this.#baseOffset, at + 8);
    this.#lastTimestamp = timestamp;
  }

  /** The timestamp in the entry that the last {@link lookup} used; undefined when this entry needs no check. */
  unverifiedTimestamp: number | undefined;

  /** The offset of the last entry at or below `timestamp`; the base offset when there is none. */
  lookup(timestamp: number): number {
    const index = this.entries.search((buffer, at) => readTimestamp(buffer, at) <= timestamp);
    this.unverifiedTimestamp = undefined;
    if (index < 0) return this.#baseOffset;
    const at = this.entries.locate(index);
    const { entryBuffer } = this.entries;
    if (this.entries.isPreexisting(index)) this.unverifiedTimestamp = readTimestamp(entryBuffer, at);
    return this.#baseOffset + entryBuffer.readInt32BE(at + 8);
  }

  /** Removes the entries at or above `offset`. */
  truncateTo(offset: number): void {
    const relative = offset - this.#baseOffset;
    this.entries.truncate(this.entries.search((buffer, at) => buffer.readInt32BE(at + 8) < relative) + 1);
    this.#lastTimestamp = undefined;
  }

  reset(): void {
    this.entries.truncate(0);
    this.#lastTimestamp = undefined;
  }
}
