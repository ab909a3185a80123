/** Parses the target position of `ottla groups reset`. */
import {
  type DefaultZone,
  type ParsedTimestamp,
  parseTimestampInput,
  timestampHint,
} from '../../../common/base/text/timestamps.ts';

export type ResetPosition =
  | { readonly kind: 'to-earliest' | 'to-latest' }
  | { readonly kind: 'to-offset'; readonly offset: number }
  | ({ readonly kind: 'to-time' } & ParsedTimestamp);

/** The keywords of rpk, kcat, kaf and Kafka. */
const START = /^(?:start|beginning|oldest|earliest)$/i;
const END = /^(?:end|newest|latest)$/i;
/** A number with this many digits is a timestamp in ms, not an offset. */
const TIMESTAMP_DIGITS = 13;

/** Returns the position, or an error message. */
export function parsePosition(text: string, nowMs: number, zone: DefaultZone = 'local'): ResetPosition | string {
  if (START.test(text)) return { kind: 'to-earliest' };
  if (END.test(text)) return { kind: 'to-latest' };
  if (/^[+-]\d+$/.test(text)) return `To move the offsets by a number, write --shift-by ${Number(text)}.`;
  if (/^\d+$/.test(text) && text.length < TIMESTAMP_DIGITS) return { kind: 'to-offset', offset: Number(text) };
  const time = parseTimestampInput(text, nowMs, zone);
  if (time === undefined || time.timeMs < 0)
    return `It must be start, end, an offset, or a time such as 10m, 2d or 2026-12-17T06:00${timestampHint(text)}.`;
  return time.timeMs > nowMs ? 'A time must be in the past.' : { kind: 'to-time', ...time };
}
