/** Decides which records a fetch gets, by the rules of Kafka's SharePartition.acquire. Nothing is changed here. */

import type { LogBatches } from './log-batches.ts';
import type { DeliverySettings } from './settings.ts';
import {
  type DeliveryBatch,
  type InclusiveOffsetRange,
  type InFlightWindow,
  isAvailable,
  type RecordRange,
  sizeOf,
} from './window.ts';

/** The parameters of a member's share fetch. */
export interface AcquireRequest {
  readonly memberId: string;
  readonly maxRecords: number;
  /** The preferred number of records in one acquired range. */
  readonly batchSize: number;
  /** True when `maxRecords` is exact (KIP-1206). Otherwise the last batch is delivered whole. */
  readonly isRecordLimit: boolean;
}

export interface AcquiredRecords extends InclusiveOffsetRange {
  readonly deliveryCount: number;
}

/** Records to deliver. A delivery count of 0 marks the part of a batch beyond the record limit. */
export interface DeliveryRange extends AcquiredRecords {
  readonly batch: DeliveryBatch;
}

/** The limits of one fetch. A full in-flight window admits no new records, but its records can be redelivered. */
function limitsOf(window: InFlightWindow, { maxRecordLocks }: DeliverySettings, maxRecords: number) {
  const capacity = maxRecordLocks - window.size;
  return capacity > 0
    ? { maxRecords: Math.min(maxRecords, capacity), lastOffset: Number.POSITIVE_INFINITY }
    : { maxRecords, lastOffset: window.endOffset - 1 };
}

/** The last offset that a fetch needs from the log. */
export function lastNeededOffset(window: InFlightWindow, settings: DeliverySettings, request: AcquireRequest): number {
  const limits = limitsOf(window, settings, request.maxRecords);
  let remaining = limits.maxRecords;
  let last: RecordRange | undefined;
  for (const range of window.ranges) {
    if (!isAvailable(range)) continue;
    if (remaining <= 0 && range.batch !== last?.batch) break;
    const maySplit = request.isRecordLimit || range.batch === undefined;
    if (maySplit && sizeOf(range) >= remaining) return range.firstOffset + remaining - 1;
    remaining -= sizeOf(range);
    last = range;
  }
  const needsNew = remaining > 0 && limits.lastOffset >= window.endOffset;
  return needsNew || last === undefined ? window.endOffset + remaining - 1 : last.lastOffset;
}

/** Selects the records to acquire from `batches`: first the available in-flight records, then new ones. */
export class Acquisition {
  readonly deliveries: DeliveryRange[] = [];
  readonly #batches: LogBatches;
  readonly #request: AcquireRequest;
  readonly #deliveryCountLimit: number;
  readonly #lastOffset: number;
  #remaining: number;

  constructor(window: InFlightWindow, batches: LogBatches, settings: DeliverySettings, request: AcquireRequest) {
    const limits = limitsOf(window, settings, request.maxRecords);
    this.#batches = batches;
    this.#request = request;
    this.#deliveryCountLimit = settings.deliveryCountLimit;
    this.#lastOffset = Math.min(batches.lastOffset, limits.lastOffset);
    this.#remaining = limits.maxRecords;
    const available = window.overlapping(batches).filter(isAvailable);
    let start = 0;
    for (const [i, { batch, firstOffset, lastOffset }] of available.entries()) {
      if (this.#remaining <= 0) break;
      if (batch === undefined) this.#deliverNew(firstOffset, Math.min(lastOffset, this.#lastOffset));
      else if (available[i + 1]?.batch === batch) continue;
      else this.#redeliver(batch, available.slice(start, i + 1));
      start = i + 1;
    }
    if (this.#remaining > 0) this.#deliverNew(window.endOffset, this.#lastOffset);
  }

  #deliverNew(from: number, maxOffset: number): void {
    const { isRecordLimit, batchSize } = this.#request;
    const end = Math.min(maxOffset, this.#batches.lastOffsetOfBatchAt(from + this.#remaining - 1)) + 1;
    const step = isRecordLimit ? end - from : Math.max(1, batchSize);
    for (let first = from; first < end;) {
      const next = Math.min(end, this.#batches.baseOffsetAfter(first + step - 1));
      const size = next - first;
      const count = isRecordLimit ? Math.min(size, this.#remaining) : size;
      const batch = { size, isSplit: count < size };
      this.#add(batch, first, count, 1);
      if (count < size) this.#add(batch, first + count, size - count, 0);
      first = next;
    }
  }

  // A poison record must not exhaust the delivery attempts of adjacent records. So from half of the limit on, each
  // delivery has half as many records and nothing else, and the last delivery has a single record.
  #redeliver(batch: DeliveryBatch, ranges: readonly RecordRange[]): void {
    const limit = this.#deliveryCountLimit;
    const throttledFrom = Math.max(2, Math.ceil(limit / 2));
    const throttled = ranges.find(({ deliveryCount }) => deliveryCount >= throttledFrom);
    let maxCount = this.#request.isRecordLimit ? this.#remaining : batch.size;
    if (throttled !== undefined) {
      this.#remaining = 0;
      if (this.deliveries.length > 0) return;
    }
    let total = 0;
    for (const range of ranges) {
      const { firstOffset, lastOffset, deliveryCount } = range;
      if (limit > 2 && deliveryCount === limit - 1) maxCount = 1;
      else if (range === throttled) {
        const throttledCount = Math.max(1, batch.size >> (deliveryCount - throttledFrom + 1));
        // As in Kafka, a limit that the records before the throttled one have already reached does not apply.
        if (total < throttledCount) maxCount = Math.min(maxCount, throttledCount);
      }
      const count = Math.min(maxCount - total, Math.min(lastOffset, this.#lastOffset) - firstOffset + 1);
      if (count <= 0) return;
      this.#add(batch, firstOffset, count, deliveryCount + 1);
      total += count;
    }
  }

  #add(batch: DeliveryBatch, first: number, count: number, deliveryCount: number): void {
    const last = this.deliveries.at(-1);
    const continues = last?.batch === batch && last.deliveryCount === deliveryCount && last.lastOffset + 1 === first;
    if (continues) this.deliveries.pop();
    const firstOffset = continues ? last.firstOffset : first;
    this.deliveries.push({ firstOffset, lastOffset: first + count - 1, deliveryCount, batch });
    this.#remaining -= count;
  }
}

/** Divides deliveries into the parts outside and inside the aborted batches. All lists are sorted. */
export function separateAborted(deliveries: readonly DeliveryRange[], abortedBatches: readonly InclusiveOffsetRange[]) {
  const acquired: AcquiredRecords[] = [];
  const aborted: InclusiveOffsetRange[] = [];
  let next = 0;
  for (const { firstOffset: start, lastOffset: last, deliveryCount } of deliveries) {
    for (let firstOffset = start; firstOffset <= last && deliveryCount > 0;) {
      while ((abortedBatches[next]?.lastOffset ?? firstOffset) < firstOffset) next++;
      const batch = abortedBatches[next] ?? { firstOffset: last + 1, lastOffset: last };
      const isAborted = batch.firstOffset <= firstOffset;
      const lastOffset = Math.min(last, isAborted ? batch.lastOffset : batch.firstOffset - 1);
      if (isAborted) aborted.push({ firstOffset, lastOffset });
      else acquired.push({ firstOffset, lastOffset, deliveryCount });
      firstOffset = lastOffset + 1;
    }
  }
  return { acquired, aborted };
}
