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

/** The time of day, with the date when it is 24 hours or more from now. */
export function formatTime(ms: number, nowMs = Date.now()): string {
  if (ms < 0) return '';
  const date = new Date(ms);
  return Math.abs(nowMs - ms) < DAY_MS ? timeOfDay(date) : dateTime(date);
}

/** With date and milliseconds. */
export function formatExactTime(ms: number): string {
  return ms < 0 ? '' : `${dateTime(new Date(ms))}.${zeroPad(ms % 1000, 3)}`;
}

/** `now`, `12 s ago`, `3 min ago` */
export function formatAgo(ms: number, nowMs = Date.now()): string {
  return nowMs - ms < 1500 ? 'now' : `${durationText(nowMs - ms, 'short')} ago`;
}
