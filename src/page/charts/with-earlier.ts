import type { ChartData, SeriesName } from './api.ts';

/**
 * Fills the gaps in charts from the previous response. A broker that dies loses its history, but an open tab still has
 * it.
 */
export function withEarlier(charts: ChartData, earlier: ChartData | undefined): ChartData {
  if (earlier === undefined) return charts;
  const { timesMs, marks } = charts;
  const places = timesMs.map((timeMs) => earlier.timesMs.indexOf(timeMs));
  const values = Object.entries(charts.values).map(([name, line]) => [
    name,
    line.map((value, at) => value ?? earlier.values[name as SeriesName]?.[places[at] ?? -1] ?? null),
  ]);
  const marked = new Set(marks.map(({ timeMs }) => timeMs));
  const [firstMs = Number.POSITIVE_INFINITY] = timesMs;
  const lost = earlier.marks.filter(
    ({ kind, timeMs }) => kind === 'rebalance' && timeMs >= firstMs && !marked.has(timeMs),
  );
  return {
    ...charts,
    values: Object.fromEntries(values),
    marks: [...lost, ...marks].sort((a, b) => a.timeMs - b.timeMs),
  };
}
