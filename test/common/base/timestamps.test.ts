/** Goal: times are accepted as people type them, and unclear ones are rejected instead of guessed. */
import { expect, test } from 'vitest';
import { parseTimestampInput, parseTimestampMs } from '../../../src/common/base/text/timestamps.ts';

const nowMs = new Date('2026-12-18T12:00:00').getTime();

test.each([
  ['10m', '2026-12-18T11:50:00'],
  ['1h30m', '2026-12-18T10:30:00'],
  ['10 m', '2026-12-18T11:50:00'],
  ['@-1H', '2026-12-18T11:00:00'],
  ['now + PT5M', '2026-12-18T12:05:00'],
  ['@1797000000', '2026-12-11T14:40:00Z'],
  ['2d', '2026-12-16T12:00:00'],
  ['2026-12-17', '2026-12-17T00:00:00'],
  ['2026-12-17T06:00', '2026-12-17T06:00:00'],
  ['2026-12-17 06:00:01.5', '2026-12-17T06:00:01.500'],
  ['2026-12-17T06:00Z', '2026-12-17T06:00:00Z'],
  ['2026-12-17T06:00+02:00', '2026-12-17T04:00:00Z'],
  ['2026-12-17 06:00:00,525', '2026-12-17T06:00:00.525'],
  ['[2026-12-17 06:00:00,525]', '2026-12-17T06:00:00.525'],
  ['2026-12-17 06:00:00 +0000', '2026-12-17T06:00:00Z'],
  ['2026-12-17 06:00:00.123456-05', '2026-12-17T11:00:00.123Z'],
  ['2026/12/17 06:00:00 UTC', '2026-12-17T06:00:00Z'],
  ['20261217T0600Z', '2026-12-17T06:00:00Z'],
  ['Thu, 17 Dec 2026 06:00:00 +0530', '2026-12-17T00:30:00Z'],
  ['Mon Dec  7 06:00:00 UTC 2026', '2026-12-07T06:00:00Z'],
  ['2024-02-29', '2024-02-29T00:00:00'],
  ['1797000000000', '2026-12-11T14:40:00Z'],
])('%s is understood', (text, moment) => {
  expect(parseTimestampMs(text, nowMs)).toBe(new Date(moment).getTime());
});

test.each([
  '',
  '10',
  'yesterday',
  '2026-13-01',
  '17.12.2026',
  '6 months',
  '-1797000000000',
  '5m ago ago',
  '2026-02-30',
  '2026-02-29T06:00Z',
  '2026-04-31',
  '2026-12-17T24:00',
  '2026-12-17T06:60',
  '2026-12-17T06:00:61',
  '2026-12-17T06:00+25:00',
  '2026-12-17 06:00 CET',
  '31 Nov 2026 06:00:00 GMT',
  '20261217',
  '202612170600',
  '20261217060000',
  '1797000000',
])('%j is rejected', (text) => {
  expect(parseTimestampMs(text, nowMs)).toBeUndefined();
});

test('a time without a zone is local or UTC, and the answer names the zone', () => {
  expect(parseTimestampInput('2025-01-01T00:00:00.000', nowMs, 'utc')).toEqual({
    timeMs: Date.UTC(2025, 0, 1),
    displayText: '2025-01-01 00:00:00 UTC',
  });
  expect(parseTimestampMs('2025-01-01T00:00+09:00', nowMs, 'utc')).toBe(Date.UTC(2024, 11, 31, 15));
  const local = parseTimestampInput('2025-01-01T06:00:00.250', nowMs);
  expect(local?.displayText).toMatch(/^2025-01-01 06:00:00.250 (?:UTC|[+-]\d\d:\d\d)$/);
  expect(parseTimestampMs(local?.displayText ?? '', nowMs, 'utc')).toBe(local?.timeMs);
});

test('a number that looks like another unit keeps its meaning, with a warning', () => {
  expect(parseTimestampInput('1797000000000000', nowMs)?.warning).toContain('looks like microseconds');
});
