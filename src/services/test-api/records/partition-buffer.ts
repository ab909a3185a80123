import { EMPTY_BUFFER } from '../../../common/base/bytes.ts';
import { reusingAllocator } from '../../../common/network/frame-splitter.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { FetchedBatches, ReaderPosition } from './topic-reader.ts';

/** An offset range of a partition; `endOffset` is exclusive. */
export interface PartitionRange {
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** The highest timestamp of the preceding records, when the range does not begin at the log start offset. */
  readonly maxTimestampMs?: number;
}

/**
 * Buffers the unread records of one partition in a merge. Under memory pressure it drops records, which are fetched
 * again later.
 */
export class PartitionBuffer implements ReaderPosition {
  readonly partition: number;
  /** Positioned on the next record while {@link hasRecord}. */
  readonly cursor = new RecordCursor();
  hasRecord = false;
  /** The offset after the records that it holds. */
  fetchOffset: number;
  /** The merge key: the highest timestamp so far, including the next record's if known. It never decreases. */
  sortTimestampMs: number;
  readonly #endOffset: number;
  readonly #budgetBytes: number;
  /** The buffer is long-lived, so a new allocation per fetch would be freed only by a major GC. */
  readonly #allocate = reusingAllocator();
  readonly #onBatch: (buffer: PartitionBuffer) => void;
  /** A fetched batch may begin with earlier records. */
  #firstOffset = 0;
  #bytes: Buffer = EMPTY_BUFFER;
  /** The positions of the unopened batches in `#bytes`, the next one last. */
  #batchPositions: number[] = [];
  #batchPosition = 0;

  /** @param onBatch called after opening a batch, when the buffer may exceed its memory budget */
  constructor(
    { partition, startOffset, endOffset, maxTimestampMs }: PartitionRange,
    budgetBytes: number,
    onBatch: (buffer: PartitionBuffer) => void,
  ) {
    this.partition = partition;
    this.fetchOffset = startOffset;
    this.sortTimestampMs = maxTimestampMs ?? Number.NEGATIVE_INFINITY;
    this.#endOffset = endOffset;
    this.#budgetBytes = budgetBytes;
    this.#onBatch = onBatch;
  }

  get isFinished(): boolean {
    return !this.hasRecord && this.fetchOffset >= this.#endOffset;
  }

  /** The fetched bytes plus the decompressed bytes of the current batch. */
  get bufferedBytes(): number {
    return this.#bytes.length + (this.cursor.buffer === this.#bytes ? 0 : this.cursor.buffer.length);
  }

  onFetched({ bytes, batchPositions, nextOffset }: FetchedBatches): void {
    this.#firstOffset = this.fetchOffset;
    this.fetchOffset = nextOffset;
    this.#batchPositions = batchPositions.toReversed();
    const [last] = this.#batchPositions;
    if (last !== undefined) {
      const sizeBytes = last + batch.batchSizeBytes(bytes, last);
      this.#bytes = sizeBytes <= this.#budgetBytes ? this.#allocate(sizeBytes) : Buffer.allocUnsafeSlow(sizeBytes);
      bytes.copy(this.#bytes, 0, 0, sizeBytes);
    }
    this.advance();
  }

  /** Moves to the next record that it holds. */
  advance(): void {
    const { cursor } = this;
    let isNewBatch = false;
    for (;;) {
      if (cursor.next()) {
        if (cursor.offset >= this.#firstOffset) break;
        continue;
      }
      const at = this.#batchPositions.pop();
      if (at === undefined) {
        this.#release();
        return;
      }
      this.#batchPosition = at;
      cursor.open(this.#bytes, at);
      isNewBatch = true;
    }
    if (cursor.offset >= this.#endOffset) {
      this.#release();
      return;
    }
    this.hasRecord = true;
    this.sortTimestampMs = Math.max(this.sortTimestampMs, cursor.timestamp);
    if (isNewBatch) this.#onBatch(this);
  }

  /** Keeps only the next records of the current batch that fit the memory budget, possibly none. */
  shrink(): void {
    const maxBytes = this.#budgetBytes;
    if (this.bufferedBytes <= maxBytes) return;
    const { cursor } = this;
    const { buffer, start } = cursor;
    let [end, count] = [start, 0];
    this.fetchOffset = cursor.offset;
    while (cursor.end - start + batch.BATCH_HEADER_SIZE <= maxBytes && cursor.offset < this.#endOffset) {
      end = cursor.end;
      count++;
      this.fetchOffset = cursor.offset + 1;
      if (!cursor.next()) break;
    }
    const trimmedBatch = this.#allocate(batch.BATCH_HEADER_SIZE + end - start);
    batch.writeSubBatch(trimmedBatch, this.#bytes, this.#batchPosition, buffer.subarray(start, end), count);
    this.#release();
    if (count === 0) return;
    this.#bytes = trimmedBatch;
    this.#batchPosition = 0;
    cursor.open(trimmedBatch, 0);
    this.hasRecord = cursor.next();
  }

  #release(): void {
    this.hasRecord = false;
    this.#bytes = EMPTY_BUFFER;
    this.#batchPositions = [];
    this.cursor.release();
  }
}
