const DURATIONS = [
  { name: 'day', ms: 86_400_000 },
  { name: 'hour', ms: 3_600_000 },
  { name: 'minute', ms: 60_000 },
  { name: 'second', ms: 1000 },
] as const;

/** The largest count in which a person still sees the length of a time. */
const MAX_COUNT = 120;

/** A duration in a fitting unit: `7 days`, `90 minutes`, `250 ms`. It is exact when that is short to say. */
export function durationText(durationMs: number): string {
  const exact = DURATIONS.find(({ ms }) => durationMs >= ms && durationMs % ms === 0);
  const rounded = DURATIONS.find(({ ms }) => durationMs >= 2 * ms) ?? DURATIONS.find(({ ms }) => durationMs >= ms);
  const unit = exact !== undefined && durationMs / exact.ms <= MAX_COUNT ? exact : rounded;
  if (unit === undefined) return `${Math.round(durationMs)} ms`;
  const value = Math.round(durationMs / unit.ms);
  return `${value} ${unit.name}${value === 1 ? '' : 's'}`;
}

/** A size as a person says it: `1.1 GB`. */
export function bytesText(sizeBytes: number): string {
  const units = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
  const power = sizeBytes < 1000 ? 0 : Math.min(units.length - 1, Math.floor(Math.log10(sizeBytes) / 3));
  const size = sizeBytes / 1000 ** power;
  return `${power > 0 && size < 10 ? size.toFixed(1) : Math.round(size)} ${units[power]}`;
}

const MAX_LONG = '9223372036854775807';

/** A value with a unit for people, e.g. `7 days` for 604800000 in `retention.ms`; null when the value says it all. */
export function readableValue(name: string, value: string | null): string | null {
  if (value === null || !/^[1-9]\d*$/.test(value))
    return value === '-1' && /\.(?:ms|bytes)$/.test(name) ? 'no limit' : null;
  if (/\.ms$/.test(name)) return value === MAX_LONG ? 'no limit' : durationText(Number(value));
  return /\.bytes$/.test(name) ? bytesText(Number(value)) : null;
}
