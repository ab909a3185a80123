/** Sets of offsets as short lists of ranges. */

/** A half-open range. */
type Range = readonly [offset: number, endOffset: number];
/** Sorted, without empty or adjacent ranges. */
export type OffsetRanges = readonly Range[];

const EMPTY: OffsetRanges = [];

export function offsetRange(offset: number, endOffset: number): OffsetRanges {
  return offset < endOffset ? [[offset, endOffset]] : EMPTY;
}

export function sizeOf(set: OffsetRanges): number {
  return set.reduce((size, [offset, endOffset]) => size + endOffset - offset, 0);
}

export function union(...sets: readonly OffsetRanges[]): OffsetRanges {
  const filled = sets.filter((set) => set.length > 0);
  if (filled.length <= 1) return filled[0] ?? EMPTY;
  const merged: [number, number][] = [];
  for (const [offset, endOffset] of EMPTY.concat(...filled).sort((a, b) => a[0] - b[0])) {
    const last = merged.at(-1);
    if (last !== undefined && offset <= last[1]) last[1] = Math.max(last[1], endOffset);
    else merged.push([offset, endOffset]);
  }
  return merged;
}

function withoutRange(set: OffsetRanges, [from, to]: Range): OffsetRanges {
  if (set.every((range) => range[1] <= from || to <= range[0])) return set;
  const remaining: Range[] = [];
  for (const [offset, endOffset] of set) {
    if (offset < from) remaining.push([offset, Math.min(endOffset, from)]);
    if (to < endOffset) remaining.push([Math.max(offset, to), endOffset]);
  }
  return remaining;
}

export function subtract(set: OffsetRanges, ...others: readonly OffsetRanges[]): OffsetRanges {
  return set.length === 0 ? set : others.reduce((remaining, other) => other.reduce(withoutRange, remaining), set);
}

/** The offsets that are in all of the sets; none when there is no set. */
export function intersect(...sets: readonly OffsetRanges[]): OffsetRanges {
  return sets.reduce((remaining, other) => subtract(remaining, subtract(remaining, other)), sets[0] ?? []);
}
