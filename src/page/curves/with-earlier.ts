import type { CurveName, Curves } from './api.ts';

/** Fills the gaps of curves from an earlier answer. A broker that dies takes its past with it, but an open screen has seen it. */
export function withEarlier(curves: Curves, earlier: Curves | undefined): Curves {
  if (earlier === undefined) return curves;
  const { timesMs, marks } = curves;
  const places = timesMs.map((timeMs) => earlier.timesMs.indexOf(timeMs));
  const values = Object.entries(curves.values).map(([name, line]) => [
    name,
    line.map((value, at) => value ?? earlier.values[name as CurveName]?.[places[at] ?? -1] ?? null),
  ]);
  const marked = new Set(marks.map(({ timeMs }) => timeMs));
  const [firstMs = Number.POSITIVE_INFINITY] = timesMs;
  const lost = earlier.marks.filter(
    ({ kind, timeMs }) => kind === 'rebalance' && timeMs >= firstMs && !marked.has(timeMs),
  );
  return {
    ...curves,
    values: Object.fromEntries(values),
    marks: [...lost, ...marks].sort((a, b) => a.timeMs - b.timeMs),
  };
}
