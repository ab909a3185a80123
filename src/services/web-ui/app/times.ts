import { durationText } from '../../../common/base/text/durations.ts';

const DAY_MS = 86_400_000;

function zeroPad(value: number, length = 2): string {
  return String(value).padStart(length, '0');
}

/** `15:02:53` */
function timeOfDay(date: Date): string {
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map((part) => zeroPad(part)).join(':');
}

/** `2026-12-24 15:02:53` */
function dateTime(date: Date): string {
  return `${date.getFullYear()}-${zeroPad(date.getMonth() + 1)}-${zeroPad(date.getDate())} ${timeOfDay(date)}`;
}

export function needsDate(ms: number, nowMs: number): boolean {
  return ms >= 0 && Math.abs(nowMs - ms) >= DAY_MS;
}

/** The time of day, with the date when it is 24 hours or more from now. */
export function formatTime(ms: number, nowMs = Date.now()): string {
  if (ms < 0) return '';
  const date = new Date(ms);
  return needsDate(ms, nowMs) ? dateTime(date) : timeOfDay(date);
}

/** With date and milliseconds. */
export function formatExactTime(ms: number): string {
  return ms < 0 ? '' : `${dateTime(new Date(ms))}.${zeroPad(ms % 1000, 3)}`;
}

/** Adds the browser's zone to a date, a time of today, or both, because the broker may be in another. Other text stays. */
export function withLocalZone(text: string): string {
  const match = /^(\d{4}-\d\d-\d\d)?[T ]?(\d\d:\d\d(?::\d\d(?:\.\d+)?)?)?$/.exec(text);
  if (!match?.[1] && !match?.[2]) return text;
  const local = `${match[1] ?? dateTime(new Date()).slice(0, 10)}T${match[2] ?? '00:00'}`;
  const offset = -new Date(local).getTimezoneOffset();
  if (Number.isNaN(offset)) return text;
  const minutes = Math.abs(offset);
  return `${local}${offset < 0 ? '-' : '+'}${zeroPad(Math.floor(minutes / 60))}:${zeroPad(minutes % 60)}`;
}

/** `now`, `12 s ago`, `3 min ago` */
export function formatAgo(ms: number, nowMs = Date.now()): string {
  if (ms < 0) return 'no time';
  return nowMs - ms < 1500 ? 'now' : `${durationText(nowMs - ms, 'short')} ago`;
}
