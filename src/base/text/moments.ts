import { parseDuration } from './durations.ts';

const DATE = /^(\d{4})([-/])(\d\d)\2(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(.*))?$/i;
const COMPACT_DATE = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)?(?!\d)/i;
/** The forms of mail and HTTP, and of the command `date`. */
const DAY_FIRST = /^(?:[a-z]{3}, )?(?<day>\d\d?) (?<month>[a-z]{3}) (?<year>\d{4}) (?<time>[\d:]+) ?(?<zone>.*)$/i;
const MONTH_FIRST = /^[a-z]{3} (?<month>[a-z]{3}) +(?<day>\d\d?) (?<time>[\d:]+) (?<zone>\S+) (?<year>\d{4})$/i;
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const ZONE = /^ ?(?:Z|UTC|GMT|(?:UTC|GMT)?([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)$/i;
const EPOCH_MS = /^\d{11,16}$/;
/** Such as 202612170600: a date without separators. As ms it would be in 1976, or in 2612. */
const DIGITS_OF_DATE = /^(?:19|20)(?:\d{10}|\d{12})$/;

/** The forms that {@link parseMoment} accepts, for messages and help. */
export const MOMENT_FORMS = '10m, 1h30m, 2d, 2026-12-17, 2026-12-17T06:00 or ms since 1970';

/**
 * Converts a time that a person typed to ms since 1970. It may be a duration before now (in one word), a date, or a date with a time. A time
 * without a zone is local time. Undefined when the text has none of these forms, and when there is no such day or time.
 */
export function parseMoment(text: string, nowMs: number): number | undefined {
  const durationMs = /\s/.test(text) ? undefined : parseDuration(text);
  if (durationMs !== undefined) return Math.round(nowMs - durationMs);
  if (EPOCH_MS.test(text)) return DIGITS_OF_DATE.test(text) ? undefined : Number(text);
  const match = DATE.exec(withSeparators(text));
  if (match === null) return undefined;
  const [, year, , month, day, hours = '00', minutes = '00', seconds = '00', fraction = '', zone = ''] = match;
  const dateTime = `${year}-${month}-${day}T${hours}:${minutes}:${seconds}`;
  const utcMs = Date.parse(`${dateTime}Z`);
  // JavaScript takes the 30th of February for a day in March.
  if (Number.isNaN(utcMs) || !new Date(utcMs).toISOString().startsWith(dateTime)) return undefined;
  const millis = Number(fraction.slice(0, 3).padEnd(3, '0'));
  if (zone === '') {
    const local = new Date(dateTime);
    // The hour that clocks skip in spring does not exist. A day exists even when its midnight is skipped.
    const isSkipped =
      match[5] !== undefined && (local.getHours() !== Number(hours) || local.getMinutes() !== Number(minutes));
    return isSkipped ? undefined : local.getTime() + millis;
  }
  const [whole, sign = '+', zoneHours = 0, zoneMinutes = 0] = ZONE.exec(zone) ?? [];
  if (whole === undefined) return undefined;
  return utcMs + millis - Number(`${sign}1`) * (Number(zoneHours) * 60 + Number(zoneMinutes)) * 60_000;
}

/** Rewrites the other usual forms of a date with a time as `2026-12-17T06:00:00`. Logs have brackets around it. */
function withSeparators(written: string): string {
  const text = written.trim().replace(/^\[(.*)\]$/, '$1');
  const named = (DAY_FIRST.exec(text) ?? MONTH_FIRST.exec(text))?.groups;
  if (named === undefined) {
    return text.replace(COMPACT_DATE, (_, y, m, d, h, min, s = '00') => `${y}-${m}-${d}T${h}:${min}:${s}`);
  }
  const { year, month = '', day = '', time, zone } = named;
  const number = String(MONTHS.indexOf(month.toLowerCase()) + 1);
  return `${year}-${number.padStart(2, '0')}-${day.padStart(2, '0')}T${time}${zone}`;
}
