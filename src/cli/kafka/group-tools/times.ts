import { parseIsoDuration } from '../../../common/base/text/durations.ts';

/** A time that cannot be read. `exception` is the class that Kafka's tool throws. */
export class TimeFormatError extends Error {
  readonly exception: string;

  constructor(exception: string, message: string) {
    super(message);
    this.exception = exception;
  }
}

const DATE_TIME = /^(\d+)-(\d\d?)-(\d\d?)T(\d\d?):(\d\d?):(\d\d?)\.(\d{1,3})(Z|[+-]\d\d(?::?\d\d)?)/;
const DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

/**
 * Converts `yyyy-MM-ddTHH:mm:ss.SSS` to milliseconds since 1970. The zone is optional (`Z`, `+05:30`, `+0530`, `+05`); the
 * default is UTC. Throws TimeFormatError.
 */
export function parseDateTime(text: string): number {
  const [, time] = text.split('T');
  if (time === undefined || text.endsWith('T')) {
    throw new TimeFormatError(
      'java.text.ParseException',
      "Error parsing timestamp. It does not contain a 'T' according to ISO8601 format",
    );
  }
  const zoned = /[-+Z]/.test(time) ? text : `${text}Z`;
  const match = DATE_TIME.exec(zoned);
  const [year, month, day, hour, minute, second, millisecond] = (match ?? []).slice(1, 8).map(Number);
  const utcMs = match === null ? undefined : utc(year, month, day, hour, minute, second, millisecond);
  if (utcMs === undefined) throw new TimeFormatError('java.text.ParseException', `Unparseable date: "${zoned}"`);
  return utcMs - zoneOffsetMs(match?.[8] ?? 'Z');
}

function utc(year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0, millisecond = 0): number | undefined {
  const isLeap = (year % 4 === 0 && year % 100 !== 0) || year % 400 === 0;
  const days = month === 2 && isLeap ? 29 : (DAYS[month - 1] ?? 0);
  if (day < 1 || day > days || hour > 23 || minute > 59 || second > 59) return undefined;
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  date.setUTCHours(hour, minute, second, millisecond);
  return date.getTime();
}

function zoneOffsetMs(zone: string): number {
  if (zone === 'Z') return 0;
  const digits = zone.replace(/\D/g, '').padEnd(4, '0');
  const minutes = Number(digits.slice(0, 2)) * 60 + Number(digits.slice(2));
  return (zone.startsWith('-') ? -minutes : minutes) * 60_000;
}

/** The expected format, if the value of `--to-datetime` or `--by-duration` is invalid. */
export function timeFormatError(option: string, value: string): string | undefined {
  try {
    if (option === 'to-datetime') parseDateTime(value);
    if (option === 'by-duration') parseDurationMs(value);
    return undefined;
  } catch {
    return option === 'to-datetime' ? DATE_TIME_HINT : DURATION_HINT;
  }
}

const DATE_TIME_HINT = 'It must be like 2026-12-17T06:00:00.000, in UTC, or with a zone such as +01:00 after it.';
const DURATION_HINT = 'It must be like P7D (days), PT1H30M (hours and minutes) or PT10S (seconds).';

/** Converts an ISO-8601 duration to milliseconds. Throws TimeFormatError. */
export function parseDurationMs(text: string): number {
  const durationMs = parseIsoDuration(text);
  if (durationMs !== undefined) return durationMs;
  throw new TimeFormatError('java.time.format.DateTimeParseException', 'Text cannot be parsed to a Duration');
}
