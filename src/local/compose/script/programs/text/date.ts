import { reject } from '../../bash/rejected-forms.ts';
import { formatDate, MONTHS, offsetMs } from './date-format.ts';
import { Options } from './options.ts';
import { fail, type Tool } from './tool.ts';

const MONTH = `(?<name>${MONTHS.map((name) => `${name}|${name.slice(0, 3)}`).join('|')})`;
const UNIT = '(?<unit>year|month|fortnight|week|day|hour|minute|min|second|sec)s?';
/** The items of GNU's date input formats. A sign after a time begins its zone, also in `10:30 -1 hour`. */
const ITEMS = [
  String.raw`(?<year>\d{4})[-/](?<month>\d\d?)[-/](?<day>\d\d?)(?:T(?=\d))?`,
  String.raw`(?<year>\d{4})(?<month>\d\d)(?<day>\d\d)\b(?! *${UNIT})`,
  String.raw`(?<month>\d\d?)/(?<day>\d\d?)/(?<year>\d{4})`,
  String.raw`${MONTH} +(?<day>\d\d?)\b(?:,? (?<year>\d{4}))?`,
  String.raw`(?<day>\d\d?) ${MONTH} (?<year>\d{4})`,
  String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d(?:\.\d{1,3}0*)?))?(?: *(?<half>[ap]m)| *(?<sign>[-+]) *(?<zoneHour>\d\d?)(?::?(?<zoneMinute>\d\d))?)?`,
  String.raw`(?<utc>UTC|GMT|Z)\b(?! *[-+]\d+(?!\d| *${UNIT}))`,
  String.raw`(?<count>(?:[-+] *)?\d+|last|next|this)? *${UNIT}\b(?<ago> +ago)?`,
  '(?<count>yesterday|tomorrow|today|now)',
  String.raw`(?<weekday>(?:mon|tues?|wed(?:nes)?|thu(?:rs)?|fri|sat(?:ur)?|sun)(?:day)?)\b,?`,
  String.raw`(?<year>\d{4})$`,
].map((item) => new RegExp(`^${item}`, 'i'));
const COUNTS: Readonly<Record<string, number>> = { last: -1, yesterday: -1, this: 0, today: 0, now: 0 };
const UNITS: Readonly<Record<string, ['months' | 'days' | 'seconds', number]>> = {
  yea: ['months', 12],
  mon: ['months', 1],
  for: ['days', 14],
  wee: ['days', 7],
  day: ['days', 1],
  hou: ['seconds', 3600],
  min: ['seconds', 60],
  sec: ['seconds', 1],
};
const TIMES: Readonly<Record<string, string>> = { h: '%H', m: '%H:%M', s: '%T', n: '%T,%N' };

const ZONES: Readonly<Record<string, string>> = {
  est: '-05',
  edt: '-04',
  cst: '-06',
  cdt: '-05',
  mst: '-07',
  mdt: '-06',
  pst: '-08',
  pdt: '-07',
  cet: '+01',
  cest: '+02',
};

/** Spells a zone after a time, such as `EST` or `GMT+0200`, as an offset. */
const withOffsets = (text: string): string =>
  text
    .replace(/(?<=:\d\d(?:\.\d+)? )(?:gmt|utc)(?=[-+]\d\d:?\d\d$)/, '')
    .replace(/(?<=:\d\d(?:\.\d+)? )[a-z]{2,3}t(?=$| \d{4}$)/, (name) => (ZONES[name] ? `${ZONES[name]}00` : name));

/** GNU's date knows more notations, but no other long words. */
function unknownDate(text: string): never {
  const known = new RegExp(`${MONTH}|${UNIT}|day|wednes|tomorrow|th$`, 'i');
  const isInvalid = !/[(=]/.test(text) && text.match(/[a-z]{6,}/gi)?.some((word) => !known.test(word));
  return isInvalid ? fail(`invalid date '${text}'`) : reject('date', text);
}

function parseDate(text: string, nowMs: number, zone: string | undefined): number {
  if (/^@-?\d{1,13}(?:\.\d{1,3}0*)?$/.test(text)) return Math.round(Number(text.slice(1)) * 1000);
  const given: Record<string, string | undefined> = {};
  const shift = { months: 0, days: 0, seconds: 0 };
  let isRelative = false;
  for (let rest = withOffsets(text.trim().toLowerCase()); rest !== '';) {
    const match = ITEMS.map((item) => item.exec(rest)).find(Boolean) ?? unknownDate(text);
    const { count, unit, ago, ...fields } = match.groups ?? {};
    rest = rest.slice(match[0].length).trimStart();
    for (const [name, value] of Object.entries(fields))
      if (value) given[name] = given[name] ? reject('date', text) : value;
    if (count === undefined && unit === undefined) continue;
    const [field, size] = UNITS[unit?.slice(0, 3) ?? 'day'] ?? reject('date', text);
    shift[field] +=
      size *
      (ago ? -1 : 1) *
      (count && /\d/.test(count) ? Number(count.replaceAll(' ', '')) : (COUNTS[count ?? ''] ?? 1));
    isRelative = true;
  }
  const {
    year,
    name,
    month,
    day,
    hour,
    minute = 0,
    second = 0,
    half,
    sign,
    zoneHour,
    zoneMinute = 0,
    utc,
    weekday,
  } = given;
  if (((weekday || year) && !day) || (utc && sign)) reject('date', text);
  const offsetAt = (timeMs: number): number =>
    sign ? Number(`${sign}60000`) * (Number(zoneHour) * 60 + Number(zoneMinute)) : utc ? 0 : offsetMs(timeMs, zone);
  const date = new Date(nowMs + offsetMs(nowMs, zone));
  const monthIndex = name ? MONTHS.findIndex((each) => each.toLowerCase().startsWith(name)) : Number(month) - 1;
  if (day) date.setUTCFullYear(Number(year ?? date.getUTCFullYear()), monthIndex, Number(day));
  const hours = half ? (Number(hour) % 12) + (half === 'pm' ? 12 : 0) : Number(hour ?? 0);
  if (hour || day || !isRelative) date.setUTCHours(hours, Number(minute), 0, Math.round(Number(second) * 1000));
  if ((day && date.getUTCMonth() !== monthIndex) || hours > 23 || Number(minute) > 59 || Number(second) >= 60)
    fail(`invalid date '${text}'`);
  const startMs = date.getTime();
  date.setUTCMonth(date.getUTCMonth() + shift.months, date.getUTCDate() + shift.days);
  // Without a date or time, the shifted time keeps today's daylight saving time.
  const localMs = day || hour ? date.getTime() : startMs;
  return date.getTime() - offsetAt(localMs - offsetAt(localMs)) + shift.seconds * 1000;
}

export const date: Tool = (args, io) => {
  const options = new Options('date', args, 'd,date= u,utc,universal I,iso-8601? R,rfc-email,rfc-2822 rfc-3339=');
  const [operand, ...others] = options.operands;
  if (others.length > 0 || operand?.startsWith('+') === false) options.reject(options.operands.join(' '));
  const zone = options.has('u') ? 'UTC' : io.env['TZ'];
  const precision = options.get('I') ?? options.get('rfc-3339');
  const time =
    precision && !precision.startsWith('d') && (TIMES[precision.charAt(0)] ?? options.reject(`-I${precision}`));
  const standard = !time ? '%F' : options.has('I') ? `%FT${time}%:z` : `%F ${time.replace(',', '.')}%:z`;
  const format =
    operand?.slice(1) ??
    (options.has('R') ? '%a, %d %b %Y %T %z' : precision === undefined ? '%a %b %e %T %Z %Y' : standard);
  // Digits beyond the millisecond matter only to a format that shows them.
  const given = options.get('d');
  const text = /%(?![1-3]N)\W?\d*N/.test(format) ? given : given?.replace(/(:\d\d)[.,](\d{1,3})\d*/, '$1.$2');
  const timeMs = text === undefined ? io.nowMs : parseDate(text, io.nowMs, zone);
  if (!(Math.abs(timeMs) < 8e15)) reject('date', text ?? '');
  // Unlike -I and strftime, the %F of GNU's date gives a sign to a year beyond 9999.
  const isSigned = operand !== undefined && Number(formatDate('%Y', timeMs, zone)) > 9999;
  const signed = isSigned ? format.replaceAll(/%./g, (each) => (each === '%F' ? '+%F' : each)) : format;
  io.print(`${formatDate(signed, timeMs, zone, io.unknown)}\n`);
  return 0;
};
