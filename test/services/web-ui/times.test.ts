/** Goal: the web UI reads and shows times in one zone, and does not date a record without a timestamp to 1970. */
import { expect, test } from 'vitest';
import {
  formatAgo,
  formatExactTime,
  formatTime,
  inLocalZone,
  withLocalZone,
} from '../../../src/services/web-ui/app/times.ts';

test('the timestamp -1 has no time and no age', () => {
  expect([formatTime(-1), formatExactTime(-1), formatAgo(-1)]).toEqual(['', '', 'no time']);
});

test.each([
  ['2026-12-24', '2026-12-24 00:00:00'],
  ['2026/07/24 18:30', '2026-07-24 18:30:00'],
  ['20261224T183005', '2026-12-24 18:30:05'],
  ['2026-12-24 18:30:00.250', '2026-12-24 18:30:00.250'],
])('%s gets the local zone, and is shown without it', (typed, shown) => {
  expect(withLocalZone(typed)).toMatch(/^\S+[+-]\d\d:\d\d$/);
  expect(inLocalZone(withLocalZone(typed))).toBe(shown);
});

test.each(['10m', '500', '1700000000000', 'oldest', '2026-12-24T18:30Z', '2026-02-30'])('%s gets no zone', (typed) => {
  expect(withLocalZone(typed)).toBe(typed);
});
