/** Formats and parses human-readable and ISO 8601 durations. Also used in the browser. */
import { pluralize } from './counts.ts';

const SECOND = { ms: 1000, name: 'second', short: 's' };
/** The units of printed durations, the largest first. */
const UNITS = [
  { ms: 86_400_000, name: 'day', short: 'days' },
  { ms: 3_600_000, name: 'hour', short: 'h' },
  { ms: 60_000, name: 'minute', short: 'min' },
  SECOND,
];
/** The largest count of one unit that is still easy to read. */
const MAX_READABLE_COUNT = 120;

/**
 * Formats a duration in one unit. Rounding uses the largest unit in which the value is at least 2.
 * @param style `rounded` (`3 hours`) and `short` (`3 h`) are for elapsed times and go down to seconds. `exact` (`10081
 *   minutes`) and `readable` (`90 minutes`, but `7 days`) are for settings and go down to `250 ms`.
 */
export function durationText(
  durationMs: number,
  style: 'rounded' | 'short' | 'readable' | 'exact' = 'rounded',
): string {
  if (style === 'rounded' || style === 'short') {
    const ms = Math.max(0, Math.round(durationMs / 1000)) * 1000;
    const unit = UNITS.find((candidate) => ms >= 2 * candidate.ms) ?? SECOND;
    const value = Math.round(ms / unit.ms);
    return style === 'short' ? `${value} ${unit.short}` : pluralize(value, unit.name);
  }
  const fitting = UNITS.filter(({ ms }) => durationMs >= ms);
  const exactUnit = fitting.find(({ ms }) => durationMs % ms === 0);
  const isExact = style === 'exact' || (exactUnit !== undefined && durationMs / exactUnit.ms <= MAX_READABLE_COUNT);
  const unit = isExact ? exactUnit : (fitting.find(({ ms }) => durationMs >= 2 * ms) ?? fitting[0]);
  return unit === undefined
    ? `${Math.round(durationMs)} ms`
    : pluralize(Math.round(durationMs / unit.ms), unit.name, String);
}

/** A duration without loss of precision: `90 minutes`, `1 day 2 hours 5 seconds`. */
export function fullDurationText(durationMs: number): string {
  const inOneUnit = durationText(durationMs, 'exact');
  if (Number.parseInt(inOneUnit, 10) <= MAX_READABLE_COUNT) return inOneUnit;
  let restMs = Math.round(durationMs);
  const terms = UNITS.flatMap(({ ms, name }) => {
    const count = Math.floor(restMs / ms);
    restMs %= ms;
    return count === 0 ? [] : pluralize(count, name, String);
  });
  return [...terms, ...(restMs === 0 ? [] : [`${restMs} ms`])].join(' ');
}

/** Formats a wait time for a message; in ms below a minute, as tests specify it. */
export function formatWaitTime(durationMs: number): string {
  return durationMs < 60_000 ? `${durationMs} ms` : fullDurationText(durationMs);
}

const INPUT_UNITS: readonly (readonly [RegExp, number])[] = [
  [/^(?:ms|millis(?:econds?)?)$/i, 1],
  [/^s(?:ec(?:ond)?s?)?$/i, 1000],
  [/^m(?:in(?:ute)?s?)?$/i, 60_000],
  [/^h(?:ours?|rs?)?$/i, 3_600_000],
  [/^d(?:ays?)?$/i, 86_400_000],
  [/^w(?:eeks?)?$/i, 604_800_000],
];
const CALENDAR_UNIT = /\d\s*(?:mos?|mons?|mths?|months?|y|yrs?|years?)(?![a-z])|(?<![a-z])P[\d.YMWD]*\d[YM]/i;

/** Converts a duration that a person typed, such as `10m`, `1h30m`, `2 days` or `PT5M`, to ms; undefined for any other text. */
export function parseDuration(text: string): number | undefined {
  let rest = text.trim();
  if (/^P[^-+]+$/i.test(rest)) return finite(parseIsoDuration(rest.replace(/^P(\d+)W$/i, (_, n) => `P${n * 7}D`)));
  let durationMs = 0;
  do {
    const [term = '', number, word = ''] = /^(\d+(?:\.\d*)?|\.\d+)\s*([a-z]+)\s*/i.exec(rest) ?? [];
    const unitMs = INPUT_UNITS.find(([pattern]) => pattern.test(word))?.[1];
    if (unitMs === undefined) return undefined;
    durationMs += Number(number) * unitMs;
    rest = rest.slice(term.length);
  } while (rest !== '');
  return finite(durationMs);
}

const finite = (value: number | undefined): number | undefined => (Number.isFinite(value) ? value : undefined);

/** The warning for an ambiguous `M` (minutes or months). In an ISO duration, the position of the `M` is unambiguous. */
export function durationWarning(text: string): string | undefined {
  const durationMs = parseDuration(text);
  if (durationMs === undefined || /^\s*P/i.test(text) || !/M(?![a-zA-Z])/.test(text)) return undefined;
  const input = text.trim().replaceAll(/\s+/g, ' ');
  return `${input} means ${fullDurationText(durationMs)}: M is minutes, not months. For months, write days, such as 180d`;
}

/** A suffix for an error about a duration or a time; empty unless the text has months or years. */
export function calendarHint(text: string): string {
  return CALENDAR_UNIT.test(text) ? '; months and years have no fixed length, so write days, such as 30d or 365d' : '';
}

const ISO_DURATION =
  /^([-+]?)P(?:([-+]?\d+)D)?(T(?:([-+]?\d+)H)?(?:([-+]?\d+)M)?(?:([-+]?\d+)(?:[.,](\d{0,9}))?S)?)?$/i;

/** Converts an ISO-8601 duration `PnDTnHnMn.nS` to milliseconds, like Java's Duration.parse. Undefined when it is invalid. */
export function parseIsoDuration(text: string): number | undefined {
  const match = ISO_DURATION.exec(text);
  const [, sign, days, timePart, hours, minutes, seconds, fraction] = match ?? [];
  const hasTime = hours !== undefined || minutes !== undefined || seconds !== undefined;
  if (match === null || (timePart !== undefined && !hasTime) || (days === undefined && !hasTime)) {
    return undefined;
  }
  const fractionMs = Number(`0.${fraction === undefined || fraction === '' ? '0' : fraction}`) * 1000;
  const wholeMs =
    Number(days ?? 0) * 86_400_000 +
    Number(hours ?? 0) * 3_600_000 +
    Number(minutes ?? 0) * 60_000 +
    Number(seconds ?? 0) * 1000;
  const totalMs = wholeMs + (seconds?.startsWith('-') === true ? -fractionMs : fractionMs);
  return sign === '-' ? -totalMs : totalMs;
}
