/** All times of the web UI are in the browser's zone. */
import { signal } from '@preact/signals';
import { durationText } from '../../../common/base/text/durations.ts';
import { parseTimestampMs } from '../../../common/base/text/timestamps.ts';

const DAY_CHECK_MS = 1000;

/** A component that formats a time reads this, and so is drawn again at midnight. */
const today = signal(new Date().toDateString());

/** Polls, because a timer for midnight would be late after the computer has slept. */
export function watchMidnight(): void {
  setInterval(() => {
    today.value = new Date().toDateString();
  }, DAY_CHECK_MS);
}

function zeroPad(value: number, length = 2): string {
  return String(value).padStart(length, '0');
}

/** `15:02:53` */
export function timeOfDay(date: Date): string {
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map((part) => zeroPad(part)).join(':');
}

/** `2026-12-24 15:02:53` */
function dateTime(date: Date): string {
  return `${date.getFullYear()}-${zeroPad(date.getMonth() + 1)}-${zeroPad(date.getDate())} ${timeOfDay(date)}`;
}

export function needsDate(ms: number): boolean {
  return ms >= 0 && new Date(ms).toDateString() !== today.value;
}

/** The time of day, with the date unless it is today. */
export function formatTime(ms: number): string {
  if (ms < 0) return '';
  const date = new Date(ms);
  return needsDate(ms) ? dateTime(date) : timeOfDay(date);
}

const ZONED_TIME = /\d{4}-\d\d-\d\d[T ][\d:.]+ ?(?:Z|UTC|[+-]\d\d:\d\d)/;

/** Rewrites the time with a zone that a text has. {@link withLocalZone} is the reverse. */
export function inLocalZone(text: string): string {
  return text.replace(ZONED_TIME, (time) => {
    const ms = parseTimestampMs(time, 0) ?? -1;
    return ms < 0 ? time : formatExactTime(ms).replace(/\.000$/, '');
  });
}

/** With date and milliseconds. */
export function formatExactTime(ms: number): string {
  return ms < 0 ? '' : `${dateTime(new Date(ms))}.${zeroPad(ms % 1000, 3)}`;
}

/** Adds the browser's zone to a date, a time of today, or both, because the broker may be in another. Other text stays. */
export function withLocalZone(text: string): string {
  const input = /^\d\d:\d\d/.test(text) ? `${dateTime(new Date()).slice(0, 10)}T${text}` : text;
  const ms = parseTimestampMs(input, 0);
  // Only a time without a zone is still valid with one appended.
  const lacksZone = ['Z', 'T00:00Z'].some((zone) => parseTimestampMs(input + zone, 0) !== undefined);
  if (ms === undefined || ms < 0 || !lacksZone) return text;
  const local = formatExactTime(ms)
    .replace(' ', 'T')
    .replace(/(?::00)?\.000$/, '');
  const offset = -new Date(ms).getTimezoneOffset();
  const minutes = Math.abs(offset);
  return `${local}${offset < 0 ? '-' : '+'}${zeroPad(Math.floor(minutes / 60))}:${zeroPad(minutes % 60)}`;
}

/** `now`, `12 s ago`, `3 min ago` */
export function formatAgo(ms: number, nowMs = Date.now()): string {
  if (ms < 0) return 'no time';
  return nowMs - ms < 1500 ? 'now' : `${durationText(nowMs - ms, 'short')} ago`;
}
