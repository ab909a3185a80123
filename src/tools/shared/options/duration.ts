import { InvalidArgumentError } from 'commander';
import { parseDuration } from '../../../base/text/durations.ts';

/** Parses an option with a duration: `500ms`, `10s`, `1h30m`. A plain number means seconds. Returns milliseconds. */
export function duration(text: string): number {
  const durationMs = parseDuration(/^[\d.]+$/.test(text.trim()) ? `${text}s` : text);
  if (durationMs === undefined) throw new InvalidArgumentError('It must be a duration, such as 500ms, 10s or 5m.');
  return durationMs;
}

/** Parses a duration whose field in the library counts milliseconds. A plain number could mean either, so it is refused. */
export function durationWithUnit(text: string): number {
  if (!/^[\d.]+$/.test(text.trim()) || Number(text) === 0) return duration(text);
  throw new InvalidArgumentError(`It needs a unit, such as ${text.trim()}ms or ${text.trim()}s.`);
}
