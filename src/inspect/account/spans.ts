/** Sets of offsets as short lists of ranges. */

/** A half-open range. */
type Span = readonly [offset: number, endOffset: number];
/** Sorted, without empty or adjacent ranges. */
export type Spans = readonly Span[];

export function span(offset: number, endOffset: number): Spans {
  return offset < endOffset ? [[offset, endOffset]] : [];
}

export function sizeOf(set: Spans): number {
  return set.reduce((size, [offset, endOffset]) => size + endOffset - offset, 0);
}

export function union(...sets: readonly Spans[]): Spans {
  const joined: [number, number][] = [];
  for (const [offset, endOffset] of sets.flat().sort((a, b) => a[0] - b[0])) {
    const last = joined.at(-1);
    if (last !== undefined && offset <= last[1]) last[1] = Math.max(last[1], endOffset);
    else joined.push([offset, endOffset]);
  }
  return joined;
}

export function without(set: Spans, ...others: readonly Spans[]): Spans {
  const cut = (kept: Spans, [from, to]: Span): Spans =>
    kept.flatMap(([offset, end]) => [...span(offset, Math.min(end, from)), ...span(Math.max(offset, to), end)]);
  return others.flat().reduce(cut, set);
}

/** The offsets that are in all of the sets; none when there is no set. */
export function common(...sets: readonly Spans[]): Spans {
  return sets.reduce((kept, other) => without(kept, without(kept, other)), sets[0] ?? []);
}
