/** Goal: a person reads when retention and compaction act next, with units that fit. */
import { expect, test } from 'vitest';
import { durationText } from '../../../src/common/base/text/durations.ts';
import { sizeText } from '../../../src/common/base/text/sizes.ts';
import { type CleanupInfo, cleanupMessages } from '../../../src/services/web-ui/topics/cleanup.ts';

const DAY_MS = 86_400_000;

function sentences(configs: Record<string, string>, facts: Partial<CleanupInfo> = {}): string {
  const values: Record<string, string> = {
    'cleanup.policy': 'delete',
    'retention.ms': String(7 * DAY_MS),
    'retention.bytes': '-1',
    'segment.ms': String(7 * DAY_MS),
    'segment.bytes': '1000000000',
    'min.cleanable.dirty.ratio': '0.5',
    ...configs,
  };
  return cleanupMessages({
    config: (name) => values[name] ?? '',
    recordCount: 10,
    oldestTimestampMs: undefined,
    largestPartitionBytes: undefined,
    hasRolledSegments: undefined,
    nowMs: 100 * DAY_MS,
    ...facts,
  }).join(' ');
}

test('retention names the age of the oldest record and the time that is left', () => {
  expect(sentences({}, { oldestTimestampMs: 98 * DAY_MS })).toBe('Oldest record: 2 days old, expires in 5 days.');
  expect(sentences({}, { oldestTimestampMs: 92 * DAY_MS })).toContain(
    'Oldest record: 8 days old, deleted when its whole segment has expired.',
  );
  expect(sentences({}, { recordCount: 0, oldestTimestampMs: 0 })).toBe('');
  expect(sentences({ 'retention.ms': '-1' }, { oldestTimestampMs: 0 })).toBe('');
  expect(sentences({ 'retention.ms': '-1', 'retention.bytes': '5000000' }, { largestPartitionBytes: 1000 })).toBe(
    'Largest partition: 1.0 KB of 5.0 MB.',
  );
});

test('compaction says why nothing is compacted yet', () => {
  const compact = { 'cleanup.policy': 'compact' };
  expect(sentences(compact, { hasRolledSegments: false })).toContain('Nothing is compacted yet');
  expect(sentences(compact, { hasRolledSegments: true })).not.toContain('Nothing is compacted yet');
  expect(sentences(compact, { oldestTimestampMs: 0 })).not.toContain('Oldest record');
  expect(sentences({ 'cleanup.policy': 'compact,delete' }, { oldestTimestampMs: 0 })).toMatch(
    /Oldest record.*Compaction starts/,
  );
});

test('durations and sizes are as exact as a person needs', () => {
  expect([DAY_MS, 5_400_000, 604_764_000, 36_000, 250].map((ms) => durationText(ms, 'readable'))).toEqual([
    '1 day',
    '90 minutes',
    '7 days',
    '36 seconds',
    '250 ms',
  ]);
  expect([0, 999, 1000, 1_048_588, 12_000_000_000].map((size) => sizeText(size))).toEqual([
    '0 B',
    '999 B',
    '1.0 KB',
    '1.0 MB',
    '12 GB',
  ]);
});
