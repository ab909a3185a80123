/** C's strftime, with the extensions of GNU. */
import { attempt } from '../../../../../common/base/errors.ts';
import { reject } from '../../bash/rejected-forms.ts';

export const MONTHS = 'January February March April May June July August September October November December'.split(
  ' ',
);
const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
const DAY_MS = 86_400_000;
/** The calendar repeats after 400 years. */
const CYCLE_MS = 146_097 * DAY_MS;
const COMPOSITES: Readonly<Record<string, string>> = {
  F: '%Y-%m-%d',
  T: '%H:%M:%S',
  X: '%H:%M:%S',
  R: '%H:%M',
  r: '%I:%M:%S %p',
  D: '%m/%d/%y',
  x: '%m/%d/%y',
  c: '%a %b %e %T %Y',
};

const isUtc = (zone = ''): boolean => /^(?:(?:Etc\/)?UTC0?)?$/.test(zone);

/** How far the clocks of a zone are ahead of UTC. */
export function offsetMs(timeMs: number, timeZone: string | undefined): number {
  if (isUtc(timeZone)) return 0;
  const format =
    attempt(() => new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })) ??
    reject('zone', `TZ=${timeZone}`);
  const [, sign = '', hours = 0, minutes = 0] = /GMT([-+])(\d+):(\d+)/.exec(format.format(timeMs)) ?? [];
  return Number(`${sign}60000`) * (Number(hours) * 60 + Number(minutes));
}

/** The abbreviations of tzdata that Intl has in the locale of their region. */
const ABBREVIATIONS = {
  'en-US': /\b[ECMP][SD]T$/,
  'en-GB': /\b(?:GMT|BST|[CEW]ES?T)$/,
  'en-AU': /\b(?:A[CEW]|NZ)[SD]T$/,
  'en-IN': /\bIST$/,
  'ja-JP': /JST$/,
};

function abbreviationOf(timeMs: number, timeZone: string | undefined): string | undefined {
  if (timeZone === 'GMT') return timeZone;
  // Intl has names from 1970 to 9999. They also fit the day before, and the same date 400 years later.
  const namedMs = timeMs > CYCLE_MS ? CYCLE_MS + (timeMs % CYCLE_MS) : timeMs > -DAY_MS ? Math.max(timeMs, 0) : timeMs;
  for (const [locale, pattern] of Object.entries(ABBREVIATIONS)) {
    const text = new Intl.DateTimeFormat(locale, { timeZone, timeZoneName: 'short' }).format(namedMs);
    if (pattern.test(text)) return pattern.exec(text)?.[0];
  }
  return undefined;
}

/** @param unknown gives the text for an abbreviation that Intl lacks; by default that is rejected */
export function formatDate(
  format: string,
  timeMs: number,
  zone: string | undefined,
  unknown = (name: string): string => reject('zone', name),
): string {
  const offset = offsetMs(timeMs, zone);
  const date = new Date(Math.floor(timeMs) + offset);
  const [year, month, day, weekday, hour] = [
    date.getUTCFullYear(),
    date.getUTCMonth(),
    date.getUTCDate(),
    date.getUTCDay(),
    date.getUTCHours(),
  ];
  const dayInYear = (of: Date): number => Math.floor((of.getTime() - Date.UTC(of.getUTCFullYear(), 0)) / DAY_MS);
  const thursday = new Date(date.getTime() + (4 - (weekday || 7)) * DAY_MS);
  const zoneTime = (offset < 0 ? '-' : '+') + new Date(Math.abs(offset)).toISOString().slice(11, 16);
  const fields: Record<string, string | undefined | [value: number, width: number, padding?: string]> = {
    Y: [year, 4],
    C: [Math.floor(year / 100), 2],
    y: [year % 100, 2],
    m: [month + 1, 2],
    d: [day, 2],
    e: [day, 2, ' '],
    j: [dayInYear(date) + 1, 3],
    H: [hour, 2],
    k: [hour, 2, ' '],
    I: [hour % 12 || 12, 2],
    l: [hour % 12 || 12, 2, ' '],
    M: [date.getUTCMinutes(), 2],
    S: [date.getUTCSeconds(), 2],
    s: [Math.floor(timeMs / 1000), 1],
    u: [weekday || 7, 1],
    w: [weekday, 1],
    U: [Math.floor((dayInYear(date) + 7 - weekday) / 7), 2],
    W: [Math.floor((dayInYear(date) + 8 - (weekday || 7)) / 7), 2],
    V: [Math.floor(dayInYear(thursday) / 7) + 1, 2],
    G: [thursday.getUTCFullYear(), 4],
    a: DAYS[weekday]?.slice(0, 3),
    A: DAYS[weekday],
    b: MONTHS[month]?.slice(0, 3),
    h: MONTHS[month]?.slice(0, 3),
    B: MONTHS[month],
    p: hour < 12 ? 'AM' : 'PM',
    P: hour < 12 ? 'am' : 'pm',
    z: zoneTime.replace(':', ''),
    ':z': zoneTime,
    Z: 'UTC',
    n: '\n',
    t: '\t',
    '%': '%',
  };
  return format.replaceAll(/%([-_0^]?)(\d*)(:?.)/g, (whole, flag: string, width: string, name: string) => {
    if (name === 'N')
      return String(date.getUTCMilliseconds())
        .padStart(3, '0')
        .padEnd(9, '0')
        .slice(0, Number(width || 9));
    if (name === 'Z' && !isUtc(zone)) fields['Z'] = abbreviationOf(timeMs, zone) ?? unknown(`%Z in ${zone}`);
    const composite = whole === `%${name}` && COMPOSITES[name];
    const field = composite ? formatDate(composite, timeMs, zone) : (fields[name] ?? reject('format', whole));
    if (typeof field === 'string')
      return flag === '^' && !width ? field.toUpperCase() : flag || width ? reject('format', whole) : field;
    return String(field[0]).padStart(Number(width || field[1]), { '-': '', _: ' ', 0: '0' }[flag] ?? field[2] ?? '0');
  });
}
