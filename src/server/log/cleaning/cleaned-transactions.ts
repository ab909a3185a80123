import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import * as batch from '../../../common/records/record-batch.ts';
import type { InDoubtRange } from '../recovery/log-corruption.ts';
import type { AbortedTransactionEntry } from '../segments/transaction-index.ts';

/**
 * Follows the transactions while a cleaner reads a log in the order of its offsets. Finds the batches of aborted
 * transactions, and the markers of transactions without any batches left (Kafka's CleanedTransactionMetadata).
 *
 * Transactions are followed through a whole pass, because records and their marker can be in different groups of segments. The
 * producer snapshots of cleaned segments are removed, because they may list transactions whose markers are gone. A snapshot has no
 * ended transactions, so a log is not compacted until its high watermark has reached the loaded snapshot: a marker could still be
 * truncated.
 */
export class CleanedTransactions {
  /** The aborted transactions that were not passed yet, by producer id, the next one last. */
  readonly #aborted = new Map<number, AbortedTransactionEntry[]>();
  /** The offset ranges whose transaction outcome is unknown because of corrupt or missing records. */
  readonly #inDoubtRanges: readonly InDoubtRange[];
  /** The producers that had a batch since their last marker. */
  readonly #producersWithBatches = new Set<number>();
  readonly #lastMarkerOffsets = new Map<number, number>();
  readonly #emptyTransactions = new Set<AbortedTransactionEntry>();

  /** @param aborted all aborted transactions, in the order of their markers */
  constructor(aborted: readonly AbortedTransactionEntry[], inDoubtRanges: readonly InDoubtRange[]) {
    for (const entry of [...aborted].reverse()) getOrInsert(this.#aborted, entry.producerId, () => []).push(entry);
    this.#inDoubtRanges = inDoubtRanges;
  }

  /** True when the records of the next batch replace older records with the same keys. */
  isCommittedData(bytes: Buffer, at: number): boolean {
    if (batch.isControl(bytes, at)) return false;
    return (
      !batch.isTransactional(bytes, at) ||
      (this.#abortedTransactionOf(bytes, at) === undefined && !this.#isInDoubt(bytes, at))
    );
  }

  /** Processes the next batch; true when it may be discarded. */
  onBatch(bytes: Buffer, at: number): boolean {
    if (!batch.isTransactional(bytes, at)) return false;
    if (batch.isControl(bytes, at)) return this.#onMarker(bytes, at);
    this.#producersWithBatches.add(batch.producerId(bytes, at));
    return this.#abortedTransactionOf(bytes, at) !== undefined && !this.#isInDoubt(bytes, at);
  }

  /** False for an index entry whose transaction had no batches left. */
  isNeeded(entry: AbortedTransactionEntry): boolean {
    return !this.#emptyTransactions.has(entry);
  }

  #onMarker(bytes: Buffer, at: number): boolean {
    const producerId = batch.producerId(bytes, at);
    const offset = batch.baseOffset(bytes, at);
    const previousOffset = this.#lastMarkerOffsets.get(producerId) ?? -1;
    this.#lastMarkerOffsets.set(producerId, offset);
    if (this.#producersWithBatches.delete(producerId)) return false;
    // A repair may bring back batches of this transaction.
    if (this.#inDoubtRanges.some(({ endOffset }) => previousOffset < endOffset && endOffset < offset)) return false;
    const entry = this.#abortedTransactionOf(bytes, at);
    if (entry !== undefined) this.#emptyTransactions.add(entry);
    return true;
  }

  #abortedTransactionOf(bytes: Buffer, at: number): AbortedTransactionEntry | undefined {
    const offset = batch.lastOffset(bytes, at);
    const entries = this.#aborted.get(batch.producerId(bytes, at));
    while ((entries?.at(-1)?.lastOffset ?? offset) < offset) entries?.pop();
    const entry = entries?.at(-1);
    return entry !== undefined && entry.firstOffset <= offset ? entry : undefined;
  }

  #isInDoubt(bytes: Buffer, at: number): boolean {
    const offset = batch.baseOffset(bytes, at);
    return this.#inDoubtRanges.some(({ firstOffset, endOffset }) => firstOffset <= offset && offset < endOffset);
  }
}
