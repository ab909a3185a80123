import { durationText } from '../../base/text/durations.ts';

const DAY_MS = 86_400_000;

function padded(value: number, length = 2): string {
  return String(value).padStart(length, '0');
}

/** `15:02:53` */
function clock(date: Date): string {
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map((part) => padded(part)).join(':');
}

/** `2026-12-24 15:02:53` */
function dateAndClock(date: Date): string {
  return `${date.getFullYear()}-${padded(date.getMonth() + 1)}-${padded(date.getDate())} ${clock(date)}`;
}

/** The time of day, with the date when it is 24 hours or more from now. */
export function time(ms: number, nowMs = Date.now()): string {
  if (ms < 0) return '';
  const date = new Date(ms);
  return Math.abs(nowMs - ms) < DAY_MS ? clock(date) : dateAndClock(date);
}

/** With date and milliseconds. */
export function exactTime(ms: number): string {
  return ms < 0 ? '' : `${dateAndClock(new Date(ms))}.${padded(ms % 1000, 3)}`;
}

/** `now`, `12 s ago`, `3 min ago` */
export function ago(ms: number, nowMs = Date.now()): string {
  return nowMs - ms < 1500 ? 'now' : `${durationText(nowMs - ms, 'short')} ago`;
}
