import type { ChartData, SeriesName } from './api.ts';

/**
 * Fills the gaps in charts from the previous response. A broker that dies loses its history, but an open tab still has
 * it.
 */
export function fillChartGaps(charts: ChartData, previous: ChartData | undefined): ChartData {
  if (previous === undefined) return charts;
  const { timesMs, marks: markers } = charts;
  const previousIndexes = timesMs.map((timeMs) => previous.timesMs.indexOf(timeMs));
  const values = Object.entries(charts.values).map(([name, line]) => [
    name,
    line.map((value, index) => value ?? previous.values[name as SeriesName]?.[previousIndexes[index] ?? -1] ?? null),
  ]);
  const markerTimes = new Set(markers.map(({ timeMs }) => timeMs));
  const [firstMs = Number.POSITIVE_INFINITY] = timesMs;
  const lost = previous.marks.filter(
    ({ kind, timeMs }) => kind === 'rebalance' && timeMs >= firstMs && !markerTimes.has(timeMs),
  );
  return {
    ...charts,
    values: Object.fromEntries(values),
    marks: [...lost, ...markers].sort((a, b) => a.timeMs - b.timeMs),
  };
}
