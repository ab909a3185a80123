import type { StateBatch } from '../persister.ts';

/** The states of a record; the index is Kafka's number. An `archiving` record is on its way to the dead-letter topic. */
export const RECORD_STATES = ['available', 'acquired', 'acknowledged', 'archiving', 'archived'] as const;
export type RecordState = (typeof RECORD_STATES)[number];

export interface InclusiveOffsetRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
}

/** Records that were first delivered together. They are also delivered again together (Kafka's InFlightBatch). */
export interface DeliveryBatch {
  readonly size: number;
  /** True when its state is tracked per offset. Kafka uses different error messages then. */
  isSplit: boolean;
}

/** Contiguous records with identical delivery state. */
export interface RecordRange {
  firstOffset: number;
  lastOffset: number;
  state: RecordState;
  /** The state that is being written. The range must not be changed or split until the write completes. */
  nextState: RecordState | undefined;
  deliveryCount: number;
  /** The lock's owner and monotonic deadline; valid while the range is acquired. */
  memberId: string;
  lockDeadlineMs: number;
  /** Undefined for records that count as new. */
  batch: DeliveryBatch | undefined;
}

export const sizeOf = ({ firstOffset, lastOffset }: InclusiveOffsetRange): number => lastOffset - firstOffset + 1;
export const isTerminal = (state: RecordState): boolean => state === 'acknowledged' || state === 'archived';
export const isAvailable = ({ state }: RecordRange): boolean => state === 'available';
export const isLocked = ({ state, nextState }: RecordRange): boolean => state === 'acquired' && nextState === undefined;

/**
 * The in-flight records: sorted ranges that cover all offsets from the start offset to the end offset. Earlier records
 * are acknowledged or archived; later ones have not been delivered.
 *
 * Adjacent ranges with the same state are not merged: Kafka redelivers records in the batches of their first delivery,
 * and halves these after repeated redeliveries.
 */
export class InFlightWindow {
  #ranges: RecordRange[] = [];
  #startOffset: number;
  #endOffset: number;

  /** Locks are not stored, so the stored batches may have holes. Their records count as new. */
  constructor(startOffset: number, stored: readonly StateBatch[]) {
    this.#startOffset = startOffset;
    this.#endOffset = startOffset;
    for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of stored) {
      this.extendTo(firstOffset);
      const range = this.extendTo(lastOffset + 1);
      if (range === undefined) continue;
      const state = RECORD_STATES[deliveryState] ?? 'available';
      range.state = state === 'acquired' ? 'available' : state;
      range.deliveryCount = deliveryCount;
      range.batch = { size: sizeOf(range), isSplit: false };
    }
    this.advanceStartOffset();
  }

  get ranges(): readonly RecordRange[] {
    return this.#ranges;
  }

  get startOffset(): number {
    return this.#startOffset;
  }

  /** The offset after the last range. */
  get endOffset(): number {
    return this.#endOffset;
  }

  get size(): number {
    return this.#endOffset - this.#startOffset;
  }

  /** The first offset that can be acquired. */
  get nextOffset(): number {
    return this.#ranges.find(isAvailable)?.firstOffset ?? this.#endOffset;
  }

  /** The number of records that are in a terminal state, or will be when the pending writes succeed. */
  get deliveryCompleteCount(): number {
    let count = 0;
    for (const range of this.#ranges) if (isTerminal(range.nextState ?? range.state)) count += sizeOf(range);
    return count;
  }

  /** Adds the new records before `endOffset` as one range. Returns undefined when there are none. */
  extendTo(endOffset: number): RecordRange | undefined {
    if (endOffset <= this.#endOffset) return undefined;
    const range: RecordRange = {
      firstOffset: this.#endOffset,
      lastOffset: endOffset - 1,
      state: 'available',
      nextState: undefined,
      deliveryCount: 0,
      memberId: '',
      lockDeadlineMs: 0,
      batch: undefined,
    };
    this.#ranges.push(range);
    this.#endOffset = endOffset;
    return range;
  }

  /** The ranges that have an offset in common with the given one. */
  overlapping({ firstOffset, lastOffset }: InclusiveOffsetRange): RecordRange[] {
    if (lastOffset < firstOffset || lastOffset < this.#startOffset) return [];
    return this.#ranges.slice(this.#indexOf(firstOffset), this.#indexOf(lastOffset) + 1);
  }

  #indexOf(offset: number): number {
    let low = 0;
    let high = this.#ranges.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#ranges[middle]?.lastOffset ?? offset) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Splits ranges at the boundaries of `targets`, and calls `visit` with each range inside a target. The targets are
   * sorted, disjoint, and cover only available or locked records. This takes one pass, because a request can have
   * 100,000.
   */
  splitAndVisit<T extends InclusiveOffsetRange>(
    targets: readonly T[],
    visit: (range: RecordRange, target: T) => void,
  ): void {
    if (targets.length === 0) return;
    const ranges: RecordRange[] = [];
    const splitBefore = (range: RecordRange, offset: number): RecordRange => {
      const head = { ...range, lastOffset: offset - 1 };
      range.firstOffset = offset;
      if (range.batch !== undefined) range.batch.isSplit = true;
      ranges.push(head);
      return head;
    };
    let next = 0;
    for (const range of this.#ranges) {
      for (
        let target = targets[next];
        target !== undefined && target.firstOffset <= range.lastOffset;
        target = targets[++next]
      ) {
        if (target.lastOffset < range.firstOffset) continue;
        if (target.firstOffset > range.firstOffset) splitBefore(range, target.firstOffset);
        if (target.lastOffset >= range.lastOffset) {
          visit(range, target);
          break;
        }
        visit(splitBefore(range, target.lastOffset + 1), target);
      }
      ranges.push(range);
    }
    this.#ranges = ranges;
  }

  /** Moves the start offset past the leading acknowledged or archived records. */
  advanceStartOffset(): void {
    this.dropBefore(this.#ranges.find(({ state }) => !isTerminal(state))?.firstOffset ?? this.#endOffset);
  }

  /** Moves the start to `offset`, whatever the state of the records before it is. */
  dropBefore(offset: number): void {
    if (offset <= this.#startOffset) return;
    this.#ranges.splice(0, this.#indexOf(offset));
    const [first] = this.#ranges;
    if (first !== undefined) first.firstOffset = offset;
    this.#startOffset = offset;
    this.#endOffset = Math.max(this.#endOffset, offset);
  }
}
