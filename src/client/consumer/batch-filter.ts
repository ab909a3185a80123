import type { ExactInt64 } from '../../common/base/java/exact-int64.ts';
import * as batch from '../../common/records/record-batch.ts';
import { RecordCursor } from '../../common/records/record-cursor.ts';

export interface FetchedAbortedTransaction {
  readonly producerId: ExactInt64;
  readonly firstOffset: number;
}

const ABORT_MARKER = 0;

/** Filters control batches and aborted transactions out of one partition's data in a Fetch response. */
export class BatchFilter {
  /** Sorted by offset; undefined when aborted records are delivered, too. */
  readonly #aborted: FetchedAbortedTransaction[] | undefined;
  readonly #abortedProducers = new Set<ExactInt64>();
  readonly #endsAbort: typeof isAbortMarker;

  /** @param endsAbort whether a control batch ends the aborted transaction of its producer */
  constructor(aborted: readonly FetchedAbortedTransaction[] | undefined, endsAbort = isAbortMarker) {
    this.#endsAbort = endsAbort;
    this.#aborted = aborted?.toSorted((a, b) => a.firstOffset - b.firstOffset);
  }

  /** Must be called for the batches in their order. */
  hasVisibleRecords(records: Buffer, at: number): boolean {
    const isControl = batch.isControl(records, at);
    if (this.#aborted !== undefined && batch.hasProducerId(records, at)) {
      const producerId = batch.exactProducerId(records, at);
      const lastOffset = batch.lastOffset(records, at);
      while ((this.#aborted[0]?.firstOffset ?? Number.POSITIVE_INFINITY) <= lastOffset) {
        this.#abortedProducers.add(this.#aborted.shift()?.producerId ?? -1);
      }
      if (isControl) {
        if (this.#endsAbort(records, at)) this.#abortedProducers.delete(producerId);
      } else if (batch.isTransactional(records, at) && this.#abortedProducers.has(producerId)) return false;
    }
    return !isControl;
  }
}

function isAbortMarker(records: Buffer, at: number): boolean {
  const cursor = new RecordCursor();
  cursor.open(records, at);
  if (!cursor.next()) return false;
  const key = cursor.key();
  return key !== null && key.length >= 4 && key.readInt16BE(2) === ABORT_MARKER;
}
