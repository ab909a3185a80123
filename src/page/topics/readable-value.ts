import { durationText } from '../../base/text/durations.ts';
import { sizeText } from '../../base/text/sizes.ts';

const MAX_LONG = '9223372036854775807';

/** A value with a unit for people, e.g. `7 days` for 604800000 in `retention.ms`; null when the value says it all. */
export function readableValue(name: string, value: string | null): string | null {
  if (value === null || !/^[1-9]\d*$/.test(value))
    return value === '-1' && /\.(?:ms|bytes)$/.test(name) ? 'no limit' : null;
  if (/\.ms$/.test(name)) return value === MAX_LONG ? 'no limit' : durationText(Number(value), 'readable');
  return /\.bytes$/.test(name) ? sizeText(Number(value)) : null;
}
