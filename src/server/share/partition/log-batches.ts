import * as batch from '../../../common/records/record-batch.ts';
import type { InclusiveOffsetRange } from './window.ts';

export interface AbortedTransactionStart {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** One or more complete batches from the log, optionally followed by a partial one. Only their headers are read. */
export class LogBatches implements InclusiveOffsetRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** The batches of aborted transactions. Their markers are not included: consumers acknowledge those as gaps. */
  readonly aborted: InclusiveOffsetRange[] = [];
  readonly #bytes: Buffer;
  readonly #positions: number[] = [];
  /** The size of the complete batches. */
  readonly #sizeBytes: number;

  /** @param transactions the aborted transactions whose records must not be delivered */
  constructor(bytes: Buffer, transactions: readonly AbortedTransactionStart[]) {
    this.#bytes = bytes;
    for (const at of batch.batchesIn(bytes)) this.#positions.push(at);
    const lastAt = this.#positions.at(-1) ?? 0;
    this.#sizeBytes = lastAt + batch.batchSizeBytes(bytes, lastAt);
    this.firstOffset = batch.baseOffset(bytes, 0);
    this.lastOffset = batch.lastOffset(bytes, lastAt);
    if (transactions.length > 0) this.#findAborted(transactions);
  }

  get count(): number {
    return this.#positions.length;
  }

  #findAborted(transactions: readonly AbortedTransactionStart[]): void {
    const bytes = this.#bytes;
    const upcoming = [...transactions].sort((a, b) => b.firstOffset - a.firstOffset);
    const abortedProducerIds = new Set<number>();
    for (const at of this.#positions) {
      if (!batch.isTransactional(bytes, at)) continue;
      const lastOffset = batch.lastOffset(bytes, at);
      for (let next = upcoming.at(-1); next !== undefined && next.firstOffset <= lastOffset; next = upcoming.at(-1)) {
        abortedProducerIds.add(next.producerId);
        upcoming.pop();
      }
      const producerId = batch.producerId(bytes, at);
      if (batch.isControl(bytes, at)) abortedProducerIds.delete(producerId);
      else if (abortedProducerIds.has(producerId))
        this.aborted.push({ firstOffset: batch.baseOffset(bytes, at), lastOffset });
    }
  }

  /** The number of batches that start at or before `offset`. */
  #countUpTo(offset: number): number {
    let low = 0;
    let high = this.#positions.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (batch.baseOffset(this.#bytes, this.#positions[middle] ?? 0) <= offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The last offset of the batch that contains `offset`; `offset` itself when compaction has removed that batch. */
  lastOffsetOfBatchAt(offset: number): number {
    const at = this.#positions[this.#countUpTo(offset) - 1];
    return at === undefined ? offset : Math.max(offset, batch.lastOffset(this.#bytes, at));
  }

  /** The first base offset after `offset`; infinity when there is none. */
  baseOffsetAfter(offset: number): number {
    const at = this.#positions[this.#countUpTo(offset)];
    return at === undefined ? Number.POSITIVE_INFINITY : batch.baseOffset(this.#bytes, at);
  }

  /**
   * A view of the batches that contain the offsets. A single one keeps the partial batch, as in
   * ShareFetchUtils.maybeSliceFetchRecords.
   */
  slice(firstOffset: number, lastOffset: number): Buffer {
    const positions = this.#positions;
    if (positions.length === 1) return this.#bytes;
    const end = positions[this.#countUpTo(lastOffset)] ?? this.#sizeBytes;
    return this.#bytes.subarray(positions[this.#countUpTo(firstOffset) - 1], end);
  }
}
