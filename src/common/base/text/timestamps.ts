/** Parses user-entered timestamps, and formats them for output. */
import { calendarHint, durationWarning, fullDurationText, parseDuration } from './durations.ts';
import { guessTimestampUnit, timestampUnitWarning } from './time-units.ts';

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
/** Epoch seconds, as rpk and `date` write them. */
const EPOCH_SECONDS = /^@(\d{1,10}(?:\.\d+)?)$/;
const PAST = /^(?:now\s*)?-(.+)$|^(.+)\sago$/is;
const FUTURE = /^(?:(?:now\s*)?\+|in\s)(.+)$/is;
/** JavaScript has no later date, and no earlier one than its negative. */
const MAX_TIME_MS = 8.64e15;
/** The amounts by which clocks are set back when daylight saving time ends. */
const DST_SHIFTS_MS = [1_800_000, 3_600_000, 7_200_000];

/** The forms that {@link parseTimestampMs} accepts, for messages and help. */
export const TIMESTAMP_FORMATS = '10m, 1h30m, 2d, 2026-12-17, 2026-12-17T06:00, @SECONDS or ms since 1970';

/** The zone of a time that names none. */
export type DefaultZone = 'local' | 'utc';

export interface ParsedTimestamp {
  readonly timeMs: number;
  /** The offset from now, if the input was relative. The past is negative. */
  readonly relativeMs?: number;
  /** The time for output, with its zone: `2026-12-17 06:00:00 +09:00`, and maybe `(6 minutes ago)`. */
  readonly displayText: string;
  /** Set for ambiguous input. */
  readonly warning?: string | undefined;
}

/**
 * Parses a user-entered time: relative (`10m`, `-10m`, `10m ago`, `+5m`, `now`), a date with or without a time, epoch
 * ms, or `@` and epoch seconds. Undefined for any other form, and for a nonexistent date or time.
 */
export function parseTimestampInput(
  input: string,
  nowMs: number,
  zone: DefaultZone = 'local',
): ParsedTimestamp | undefined {
  // rpk puts `@` before every time.
  const text = input.trim().replace(/^@/, '');
  const [past, future] = [PAST.exec(text), FUTURE.exec(text)];
  const durationInput = /^now$/i.test(text) ? '0s' : (past?.[1] ?? past?.[2] ?? future?.[1] ?? text);
  const durationMs = parseDuration(durationInput);
  if (durationMs !== undefined) {
    const relativeMs = Math.round(future === null ? 0 - durationMs : durationMs);
    return { ...timestampFromNow(relativeMs, nowMs, zone), warning: durationWarning(durationInput) };
  }
  const seconds = EPOCH_SECONDS.exec(input.trim())?.[1];
  // Earlier releases have ignored a dash before a date.
  const absolute = /^-\d+$/.test(input.trim()) ? text : text.replace(/^-/, '');
  const isMs = EPOCH_MS.test(absolute) && !DIGITS_OF_DATE.test(absolute);
  const timeMs = seconds ? Math.round(Number(seconds) * 1000) : isMs ? Number(absolute) : parseDate(absolute, zone);
  if (timeMs === undefined) return undefined;
  const displayText = formatTimestamp(timeMs, zone);
  const occursTwice = (stepMs: number): boolean =>
    formatTimestamp(timeMs + stepMs).slice(0, 19) === displayText.slice(0, 19);
  const isAmbiguous = zone === 'local' && lacksZone(absolute) && DST_SHIFTS_MS.some(occursTwice);
  const ambiguityWarning = `the clocks show this time twice, and it means the first: ${displayText}. For the second, add its zone`;
  return {
    timeMs,
    displayText,
    warning: isMs ? timestampUnitWarning(timeMs) : isAmbiguous ? ambiguityWarning : undefined,
  };
}

/** A timestamp relative to now. The past is negative. */
export function timestampFromNow(relativeMs: number, nowMs: number, zone: DefaultZone = 'local'): ParsedTimestamp {
  const timeMs = nowMs + relativeMs;
  const length = fullDurationText(Math.abs(relativeMs));
  const relativeText = relativeMs === 0 ? 'now' : relativeMs < 0 ? `${length} ago` : `in ${length}`;
  return {
    timeMs,
    relativeMs,
    displayText: `${formatTimestamp(Math.floor(timeMs / 1000) * 1000, zone)} (${relativeText})`,
  };
}

/** The ms since 1970 of {@link parseTimestampInput}. */
export function parseTimestampMs(text: string, nowMs: number, zone: DefaultZone = 'local'): number | undefined {
  return parseTimestampInput(text, nowMs, zone)?.timeMs;
}

/** A suffix for an error about a time; empty when there is no hint for this text. */
export function timestampHint(text: string): string {
  const digits = text.trim();
  return guessTimestampUnit(digits) === 'seconds' ? `; for seconds since 1970, write @${digits}` : calendarHint(text);
}

/** A time with its zone, in a form that {@link parseTimestampInput} reads: `2026-12-17 06:00:00 +09:00`, `2026-12-17 06:00:00.250 UTC`. */
function formatTimestamp(timeMs: number, zone: DefaultZone = 'local'): string {
  const minutes = zone === 'utc' ? 0 : -Math.round(new Date(timeMs).getTimezoneOffset());
  const localMs = timeMs + minutes * 60_000;
  if (!(Math.abs(localMs) <= MAX_TIME_MS)) return `${timeMs} ms since 1970`;
  const formatUtc = (ms: number): string =>
    new Date(ms)
      .toISOString()
      .replace('T', ' ')
      .replace(/(?:\.000)?Z$/, '');
  const offset = `${minutes < 0 ? '-' : '+'}${formatUtc(Math.abs(minutes) * 60_000).slice(11, 16)}`;
  return `${formatUtc(localMs)} ${minutes === 0 ? 'UTC' : offset}`;
}

function lacksZone(text: string): boolean {
  return DATE.exec(withSeparators(text))?.[9] === '';
}

function parseDate(text: string, defaultZone: DefaultZone): number | undefined {
  const match = DATE.exec(withSeparators(text));
  if (match === null) return undefined;
  const [, year, , month, day, hours = '00', minutes = '00', seconds = '00', fraction = '', zone = ''] = match;
  const dateTime = `${year}-${month}-${day}T${hours}:${minutes}:${seconds}`;
  const utcMs = Date.parse(`${dateTime}Z`);
  // JavaScript takes the 30th of February for a day in March.
  if (Number.isNaN(utcMs) || !new Date(utcMs).toISOString().startsWith(dateTime)) return undefined;
  const millis = Number(fraction.slice(0, 3).padEnd(3, '0'));
  if (zone === '' && defaultZone === 'utc') return utcMs + millis;
  if (zone === '') {
    const local = new Date(dateTime);
    // The hour that clocks skip in spring does not exist. A day exists even when its midnight is skipped.
    const isSkipped =
      match[5] !== undefined && (local.getHours() !== Number(hours) || local.getMinutes() !== Number(minutes));
    return isSkipped ? undefined : local.getTime() + millis;
  }
  const [zoneMatch, sign = '+', zoneHours = 0, zoneMinutes = 0] = ZONE.exec(zone) ?? [];
  if (zoneMatch === undefined) return undefined;
  return utcMs + millis - Number(`${sign}1`) * (Number(zoneHours) * 60 + Number(zoneMinutes)) * 60_000;
}

/** Rewrites the other usual forms of a date with a time as `2026-12-17T06:00:00`. Logs have brackets around it. */
function withSeparators(input: string): string {
  const text = input.trim().replace(/^\[(.*)\]$/, '$1');
  const groups = (DAY_FIRST.exec(text) ?? MONTH_FIRST.exec(text))?.groups;
  if (groups === undefined) {
    return text.replace(COMPACT_DATE, (_, y, m, d, h, min, s = '00') => `${y}-${m}-${d}T${h}:${min}:${s}`);
  }
  const { year, month = '', day = '', time, zone } = groups;
  const number = String(MONTHS.indexOf(month.toLowerCase()) + 1);
  return `${year}-${number.padStart(2, '0')}-${day.padStart(2, '0')}T${time}${zone}`;
}

const INSTANT = /^((?:[+-]\d{6}|\d{4})-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(?:Z|([+-])([01]\d|2[0-3]):([0-5]\d))$/;

interface Instant {
  /** The seconds since 1970. */
  readonly seconds: bigint;
  /** The nanoseconds after them; never negative. */
  readonly nanos: number;
}

/**
 * Parses an ISO 8601 instant, like `2024-02-29T12:00:00.5Z` or `2024-02-29T12:00:00+01:00`; undefined when it is
 * invalid.
 */
export function parseInstant(text: string): Instant | undefined {
  const match = INSTANT.exec(text);
  if (match === null) return undefined;
  const [, dateTime = '', fraction = '', sign, hours, minutes] = match;
  const timeMs = Date.parse(`${dateTime}Z`);
  // JavaScript takes the 30th of February for the 1st of March.
  if (Number.isNaN(timeMs) || !new Date(timeMs).toISOString().startsWith(dateTime)) return undefined;
  const offsetSeconds = sign === undefined ? 0 : Number(`${sign}1`) * (Number(hours) * 3600 + Number(minutes) * 60);
  return { seconds: BigInt(timeMs / 1000 - offsetSeconds), nanos: Number(fraction.padEnd(9, '0')) };
}
