/** Goal: the rate of a group comes only from commits whose time the page has seen, and its assignments fit a label. */
import { expect, test } from 'vitest';
import type { GroupPartitionInfo } from '../../../../src/admin/inspect/groups.ts';
import { assignmentsOf, CommitRateTracker } from '../../../../src/services/web-ui/flow/lag-monitor.ts';

test('a group that has stopped while nobody watched has no rate', () => {
  const progress = new CommitRateTracker();
  const rate = (second: number, committed: number) => {
    const partition = { partition: 0, committed, lag: 5 } as GroupPartitionInfo;
    return progress.sample('t', [partition], second * 1000).recordsPerSecond;
  };
  expect([rate(0, 0), rate(1, 2), rate(2, 4)]).toEqual([null, null, 2]);
  expect([rate(40, 20), rate(41, 20)]).toEqual([null, null]);
  expect([rate(42, 23), rate(43, 26)]).toEqual([null, 3]);
});

test('a group without new commits is idle only after it was watched for two commit intervals', () => {
  const progress = new CommitRateTracker();
  const partitions = [{ partition: 0, committed: 7, lag: 0 } as GroupPartitionInfo];
  const isKnown = (second: number) => progress.sample('t', partitions, second * 1000).isRateKnown;
  expect([100, 105, 110, 140].map(isKnown)).toEqual([false, false, true, false]);
});

test.each([
  ['classic', 1, undefined],
  [
    'classic',
    6,
    [
      [0, 2, 4],
      [1, 3, 5],
    ],
  ],
  ['classic', 7, undefined],
  ['share', 6, undefined],
])('the assignments of a %s group with %i partitions are %j', (groupType, length, expected) => {
  const partitions = Array.from({ length }, (_, partition) => ({
    partition,
    member: { memberId: `m${partition % 2}` },
  }));
  expect(assignmentsOf(groupType, partitions.reverse() as GroupPartitionInfo[])).toEqual(expected);
});
