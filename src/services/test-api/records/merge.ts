import type { RecordCursor } from '../../../common/records/record-cursor.ts';
import { recordSizeBytes } from './list-limit.ts';
import { PartitionBuffer, type PartitionRange } from './partition-buffer.ts';
import { FETCH_MAX_BYTES, MAX_FETCH_PARTITIONS, type TopicReader } from './topic-reader.ts';

/** The memory budget, split equally among the partition buffers. */
const TOTAL_BUDGET_BYTES = 6 * 1024 * 1024;
/** Extra memory for the most recent oversized batches, whose records are often consecutive in the merge. */
const OVERSIZED_BUDGET_BYTES = 2 * 1024 * 1024;
/** The record bytes per step. Beyond this, their JSON goes to V8's large object space, which is freed later. */
const STEP_BYTES = 16 * 1024;

/** Gets a record, which is only valid during the call. */
export type RecordVisitor = (cursor: RecordCursor, partition: number) => void;

const compare = (a: PartitionBuffer, b: PartitionBuffer): number =>
  a.sortTimestampMs === b.sortTimestampMs ? a.partition - b.partition : a.sortTimestampMs - b.sortTimestampMs;

/**
 * A k-way merge of partitions by timestamp that keeps offset order within each partition. Memory is bounded: a batch
 * that does not fit is fetched again for its later records.
 */
export class PartitionMerger {
  /** The number of records so far. */
  count = 0;
  readonly #reader: TopicReader;
  readonly #limit: number;
  /** A binary min-heap. */
  readonly #buffers: PartitionBuffer[];
  readonly #budgetBytes: number;
  /** The buffers that exceed their budget, with their sizes, oldest first. */
  readonly #oversized = new Map<PartitionBuffer, number>();
  #oversizedBytes = 0;
  #hasBegun = false;

  constructor(reader: TopicReader, ranges: readonly PartitionRange[], limit = Number.POSITIVE_INFINITY) {
    this.#reader = reader;
    this.#limit = limit;
    const nonEmpty = ranges.filter(({ startOffset, endOffset }) => startOffset < endOffset);
    this.#budgetBytes = Math.min(FETCH_MAX_BYTES, Math.ceil(TOTAL_BUDGET_BYTES / nonEmpty.length));
    this.#buffers = nonEmpty.map((range) => new PartitionBuffer(range, this.#budgetBytes, this.#enforceBudget));
  }

  get isFinished(): boolean {
    return this.#buffers.length === 0 || this.count >= this.#limit;
  }

  /** Yields to the event loop, then visits the next records. Visits none only at the end. Throws TopicChangedError. */
  async step(visit: RecordVisitor): Promise<void> {
    const buffers = this.#buffers;
    if (this.#hasBegun) await this.#reader.client.sleep(0);
    else await this.#begin();
    for (let sizeBytes = 0; this.count < this.#limit; this.#siftDown()) {
      const [buffer] = buffers;
      if (buffer === undefined) return;
      if (buffer.hasRecord) {
        if (sizeBytes >= STEP_BYTES) return;
        sizeBytes += recordSizeBytes(buffer.cursor);
        this.count++;
        visit(buffer.cursor, buffer.partition);
        buffer.advance();
      } else if (!buffer.isFinished) await this.#fetch([buffer]);
      if (!buffer.isFinished) continue;
      const last = buffers.pop();
      if (last !== undefined && last !== buffer) buffers[0] = last;
    }
  }

  async #begin(): Promise<void> {
    this.#hasBegun = true;
    for (let i = 0; i < this.#buffers.length; i += MAX_FETCH_PARTITIONS)
      await this.#fetch(this.#buffers.slice(i, i + MAX_FETCH_PARTITIONS));
    this.#buffers.sort(compare);
  }

  /** Half of the budget is left for decompressed records. */
  #fetch(buffers: readonly PartitionBuffer[]): Promise<void> {
    return this.#reader.fetch(buffers, Math.ceil(this.#budgetBytes / 2));
  }

  readonly #enforceBudget = (buffer: PartitionBuffer): void => {
    this.#untrack(buffer);
    const { bufferedBytes } = buffer;
    if (bufferedBytes <= this.#budgetBytes) return;
    for (const other of this.#oversized.keys()) {
      if (this.#oversizedBytes + bufferedBytes <= OVERSIZED_BUDGET_BYTES) break;
      other.shrink();
      this.#untrack(other);
    }
    this.#oversized.set(buffer, bufferedBytes);
    this.#oversizedBytes += bufferedBytes;
  };

  #untrack(buffer: PartitionBuffer): void {
    this.#oversizedBytes -= this.#oversized.get(buffer) ?? 0;
    this.#oversized.delete(buffer);
  }

  #siftDown(): void {
    const buffers = this.#buffers;
    const [buffer] = buffers;
    if (buffer === undefined) return;
    let at = 0;
    for (;;) {
      const left = buffers[2 * at + 1];
      const right = buffers[2 * at + 2];
      const isRight = left !== undefined && right !== undefined && compare(right, left) < 0;
      const earlier = isRight ? right : left;
      if (earlier === undefined || compare(buffer, earlier) < 0) break;
      buffers[at] = earlier;
      at = 2 * at + (isRight ? 2 : 1);
    }
    buffers[at] = buffer;
  }
}
