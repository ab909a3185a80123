/** A set of offsets as sorted ranges. It counts the offsets between two others without a walk through the ranges. */
export class OffsetSet {
  readonly #starts: number[] = [];
  /** An end is not included. */
  readonly #ends: number[] = [];
  /** The offsets in all earlier ranges. It is filled when needed, so that an insertion stays cheap. */
  readonly #sums: number[] = [];

  get rangeCount(): number {
    return this.#starts.length;
  }

  add(start: number, end: number): void {
    if (end <= start) return;
    const first = countBelow(this.#ends, start);
    const last = countBelow(this.#starts, end + 1) - 1;
    const mergedCount = last - first + 1;
    const [before = start, after = end] = mergedCount > 0 ? [this.#starts[first], this.#ends[last]] : [];
    this.#starts.splice(first, mergedCount, Math.min(start, before));
    this.#ends.splice(first, mergedCount, Math.max(end, after));
    this.#sums.length = Math.min(this.#sums.length, first);
  }

  /** Removes all offsets from `end` on. */
  truncate(end: number): void {
    const kept = countBelow(this.#starts, end);
    for (const list of [this.#starts, this.#ends, this.#sums]) list.length = Math.min(list.length, kept);
    if (kept > 0) this.#ends[kept - 1] = Math.min(end, this.#ends[kept - 1] ?? end);
  }

  sizeBetween(start: number, end: number): number {
    return end <= start ? 0 : this.#sizeBelow(end) - this.#sizeBelow(start);
  }

  /** The first offset from `start` on that is not in the set. */
  firstMissing(start: number): number {
    return Math.max(start, this.#ends[countBelow(this.#starts, start + 1) - 1] ?? start);
  }

  #sizeBelow(offset: number): number {
    const [starts, ends, sums] = [this.#starts, this.#ends, this.#sums];
    const last = countBelow(starts, offset) - 1;
    if (last < 0) return 0;
    for (let at = sums.length - 1; at < last; at++) sums.push((sums[at] ?? 0) + (ends[at] ?? 0) - (starts[at] ?? 0));
    return (sums[last] ?? 0) + Math.min(offset, ends[last] ?? 0) - (starts[last] ?? 0);
  }
}

function countBelow(sorted: readonly number[], value: number): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? value) < value) low = middle + 1;
    else high = middle;
  }
  return low;
}
