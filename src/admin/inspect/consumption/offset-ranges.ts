/** Sets of offsets as short lists of ranges. */

/** A half-open range. */
type Range = readonly [offset: number, endOffset: number];
/** Sorted, without empty or adjacent ranges. */
export type OffsetRanges = readonly Range[];

export function offsetRange(offset: number, endOffset: number): OffsetRanges {
  return offset < endOffset ? [[offset, endOffset]] : [];
}

export function sizeOf(set: OffsetRanges): number {
  return set.reduce((size, [offset, endOffset]) => size + endOffset - offset, 0);
}

export function union(...sets: readonly OffsetRanges[]): OffsetRanges {
  const merged: [number, number][] = [];
  for (const [offset, endOffset] of sets.flat().sort((a, b) => a[0] - b[0])) {
    const last = merged.at(-1);
    if (last !== undefined && offset <= last[1]) last[1] = Math.max(last[1], endOffset);
    else merged.push([offset, endOffset]);
  }
  return merged;
}

export function subtract(set: OffsetRanges, ...others: readonly OffsetRanges[]): OffsetRanges {
  const removeRange = (remaining: OffsetRanges, [from, to]: Range): OffsetRanges =>
    remaining.flatMap(([offset, end]) => [
      ...offsetRange(offset, Math.min(end, from)),
      ...offsetRange(Math.max(offset, to), end),
    ]);
  return others.flat().reduce(removeRange, set);
}

/** The offsets that are in all of the sets; none when there is no set. */
export function intersect(...sets: readonly OffsetRanges[]): OffsetRanges {
  return sets.reduce((remaining, other) => subtract(remaining, subtract(remaining, other)), sets[0] ?? []);
}
