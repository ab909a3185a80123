/** Keeps charts readable: a spike must not flatten them, and markers must not cover them. */
import type { ChartMarker } from '../../charts/api.ts';

type Series = ArrayLike<number | null | undefined>;

/** At most this part of the values above zero can be spikes. */
const MAX_SPIKE_FRACTION = 0.1;
/** A spike is this many times as high as all other values. */
const SPIKE_FACTOR = 4;
/** Fewer values are not enough to detect spikes. */
const MIN_VALUES = 6;

/** The maximum of the y axis. Spikes are clipped, but never the latest values. */
export function yAxisMax(lines: readonly Series[]): number {
  const values = lines.flatMap((line) => Array.from(line, (value) => value ?? 0)).filter((value) => value > 0);
  values.sort((a, b) => b - a);
  const baseline = values[values.length < MIN_VALUES ? 0 : Math.ceil(values.length * MAX_SPIKE_FRACTION)] ?? 0;
  const highest = values.find((value) => value <= baseline * SPIKE_FACTOR) ?? 0;
  return Math.max(highest, ...lines.map((line) => line[line.length - 1] ?? 0));
}

const MIN_MINUTES = 2;
/** The history that a broker keeps. */
const MAX_MINUTES = 15;

/** The length of the time axis in whole minutes, so that the title can name it. */
export function timeAxisMinutes(historyMs: number): number {
  return Math.min(MAX_MINUTES, Math.max(MIN_MINUTES, Math.ceil(historyMs / 60_000)));
}

/** Markers of one kind that are close in time. */
export interface MarkerGroup {
  readonly kind: ChartMarker['kind'];
  readonly fromMs: number;
  toMs: number;
  count: number;
}

/** Merges markers that are at most `gapMs` apart. Failovers come first, because they are rarer and matter more. */
export function groupMarkers(markers: readonly ChartMarker[], gapMs: number): MarkerGroup[] {
  const groups: MarkerGroup[] = [];
  for (const kind of ['failover', 'rebalance'] as const) {
    for (const { timeMs } of markers.filter((marker) => marker.kind === kind)) {
      const last = groups.at(-1);
      if (last?.kind === kind && timeMs - last.toMs <= gapMs) {
        last.toMs = timeMs;
        last.count++;
      } else groups.push({ kind, fromMs: timeMs, toMs: timeMs, count: 1 });
    }
  }
  return groups;
}
