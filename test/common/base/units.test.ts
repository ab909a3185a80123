/** Goal: sizes, durations and counts are printed and read in one way, in each of their styles. */

import { expect, test } from 'vitest';
import { durationParser as durationOption } from '../../../src/cli/framework/options/duration.ts';
import { explainConfigValue, validateConfigValue } from '../../../src/common/base/text/config-values.ts';
import { formatCount, plural, pluralize } from '../../../src/common/base/text/counts.ts';
import { durationText, parseDuration, parseIsoDuration } from '../../../src/common/base/text/durations.ts';
import { parseSize, sizeText } from '../../../src/common/base/text/sizes.ts';
import { parseTimestampMs } from '../../../src/common/base/text/timestamps.ts';
import { TestIo } from '../../support/tool-io.ts';

const duration = durationOption(new TestIo(), 'seconds');

test('counts have commas, and their nouns fit', () => {
  expect([0, 999, 1000, -1234, 1_234_567.89].map(formatCount)).toEqual(['0', '999', '1,000', '-1,234', '1,234,567.9']);
  expect([0, 1, 2000].map((value) => pluralize(value, 'record'))).toEqual(['0 records', '1 record', '2,000 records']);
  expect(pluralize(2000, 'record', String)).toBe('2000 records');
  expect([1, 2].map((value) => plural(value, 'is', 'are'))).toEqual(['is', 'are']);
});

test.each([
  [999, '999 B', '999 B'],
  [1000, '1.0 KB', '1 KB'],
  [1_073_741_824, '1.1 GB', '1 GB'],
  [12_600_000, '13 MB', '12 MB'],
  [2e15, '2.0 PB', '2 PB'],
])('%i bytes are %s, or %s', (sizeBytes, nearest, down) => {
  expect([sizeText(sizeBytes), sizeText(sizeBytes, 'down')]).toEqual([nearest, down]);
});

test.each([
  [250, '0 seconds', '0 s', '250 ms', '250 ms'],
  [60_000, '60 seconds', '60 s', '1 minute', '1 minute'],
  [119_600, '2 minutes', '2 min', '120 seconds', '119600 ms'],
  [5_400_000, '90 minutes', '90 min', '90 minutes', '90 minutes'],
  [86_400_000, '24 hours', '24 h', '1 day', '1 day'],
  [604_860_000, '7 days', '7 days', '7 days', '10081 minutes'],
])('%i ms are %s, %s, %s or %s, by style', (durationMs, ...texts) => {
  const styles = ['rounded', 'short', 'readable', 'exact'] as const;
  expect(styles.map((style) => durationText(durationMs, style))).toEqual(texts);
});

test.each([
  ['500ms', 500],
  ['10m', 600_000],
  ['1h30m', 5_400_000],
  ['1.5h', 5_400_000],
  ['90min', 5_400_000],
  ['2w', 1_209_600_000],
])('%s is a duration for an option and for a moment', (text, durationMs) => {
  expect([parseDuration(text), duration(text), parseTimestampMs(text, 0)]).toEqual([
    durationMs,
    durationMs,
    -durationMs,
  ]);
});

test('a duration may have blanks and words, and an option takes a plain number for seconds', () => {
  expect([' 1 hour 30 minutes ', '10 s', '.5 days'].map(parseDuration)).toEqual([5_400_000, 10_000, 43_200_000]);
  expect(duration('2.5')).toBe(2500);
});

test.each(['', 'm', '1h30', '-5m', '1.2.3h', '1 month', 'P1M', '-PT1M', '5x'])('%j is no duration', (text) => {
  expect(parseDuration(text)).toBeUndefined();
  expect(() => duration(text)).toThrow('It must be a duration');
});

test('ISO durations are read as in Java', () => {
  const texts = ['P1DT1H', 'pt0,5s', '-PT1M', 'PT-1.5S', 'P', 'PT', 'P1DT', 'P1W'];
  expect(texts.map((text) => parseIsoDuration(text) ?? 'no')).toEqual([
    9e7,
    500,
    -60_000,
    -1500,
    'no',
    'no',
    'no',
    'no',
  ]);
});

test('a size needs a unit', () => {
  const texts = ['100 MB', '1.5k', '2g', '7 b', '100', '1 MiB', 'kb'];
  expect(texts.map((text) => parseSize(text) ?? 'no')).toEqual([1e8, 1500, 2e9, 7, 'no', 1_048_576, 'no']);
});

test.each([
  ['retention.ms', '6M', '6 minutes', 'retention.ms=6M means 6 minutes: M is minutes, not months'],
  ['retention.ms', 'PT6M', '6 minutes', undefined],
  ['retention.ms', '180d', '180 days', undefined],
  ['retention.ms', '93784005', '1 day 2 hours 3 minutes 4 seconds 5 ms', undefined],
  ['retention.ms', '-1', 'no limit', undefined],
  ['segment.bytes', '1GiB', '1 GiB', undefined],
  ['segment.bytes', '1500 mb', '1.5 GB', undefined],
  ['segment.bytes', '1g', '1 GB', '1GiB for powers of 1024'],
  ['segment.bytes', '1Gb', '1 GB', 'bytes, not bits'],
  ['segment.bytes', '1048588', '1,048,588 bytes', undefined],
  ['cleanup.policy', '6M', undefined, undefined],
])('%s=%s is understood as %s', (name, text, displayText, warning) => {
  expect(explainConfigValue(name, text)).toEqual({ displayText, warning: warning && expect.stringContaining(warning) });
  expect(validateConfigValue(name, text)).toBeUndefined();
});
