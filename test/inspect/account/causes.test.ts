/** Goal: the ledger names the right cause where an earlier member, or a commit that went too far, could mislead it. */
import { expect, test } from 'vitest';
import type { CommitSeries, Life, SeenDelivery } from '../../../src/broker/operations.ts';
import { ledgerOf, type PartitionHistory } from '../../../src/inspect/account/ledger.ts';

/** A member that runs for five seconds, gets the offsets from `first` to `end`, and commits once. */
function member(
  startMs: number,
  first: number,
  end: number,
  before: number | null,
  committed: number,
  last?: [number, number],
) {
  const own = { memberId: `m${startMs}`, clientId: 'app', connectedMs: startMs, assignedMs: startMs + 10 };
  const life: Life = {
    ...own,
    ...{ joinedMs: startMs, heardMs: startMs, rejoinedMs: 0, partitions: [], formerPartitions: [], closedMs: null },
    end: { timeMs: startMs + 5000, kind: 'left', text: 'leaves' },
  };
  const [responseOffset, sentMs] = last ?? [first, startMs + 30];
  const delivery: SeenDelivery = {
    ...{
      nodeId: 1,
      clientId: 'app',
      connection: startMs,
      connectedMs: startMs,
      closedMs: startMs + 7000,
      firstMs: startMs + 20,
    },
    ...{
      firstOffset: first,
      endOffset: end,
      logStartOffset: 0,
      isFromEnd: first === end,
      rewinds: [],
      responseOffset,
      sentMs,
    },
  };
  return { life, delivery, series: commit(own, startMs + 1000, before, committed) };
}

function commit(
  by: Pick<CommitSeries, 'memberId' | 'clientId' | 'connectedMs' | 'assignedMs'>,
  timeMs: number,
  beforeOffset: number | null,
  offset: number,
): CommitSeries {
  return {
    ...by,
    beforeOffset,
    firstOffset: offset,
    highestOffset: offset,
    stepwiseOffset: offset,
    firstMs: timeMs,
    lastMs: timeMs,
  };
}

function historyOf(members: ReturnType<typeof member>[], ...resets: CommitSeries[]): PartitionHistory {
  return {
    ...{
      groupId: 'g',
      rivals: [],
      formerLives: [],
      moves: [],
      rebalancesMs: [],
      deletions: [],
      completeSinceMs: 0,
      completeFromOffset: 0,
      beganMs: 1000,
      reader: undefined,
    },
    lives: members.map(({ life }) => life),
    deliveries: members.map(({ delivery }) => delivery),
    series: [...members.map(({ series }) => series), ...resets].sort((a, b) => a.firstMs - b.firstMs),
  };
}

test('a reset skips the records that no member has fetched, and leaves the others in doubt', () => {
  const reset = commit({ memberId: '', clientId: 'adminclient-1', connectedMs: 10_000, assignedMs: 0 }, 10_000, 4, 10);
  const history = historyOf([member(1000, 0, 6, null, 4), member(20_000, 10, 12, 10, 12)], reset);
  const ledger = ledgerOf(12, { startOffset: 0, endOffset: 12 }, 0, history);
  expect([ledger.skipped.get('reset'), ledger.unknown, ledger.doubt]).toEqual([[[6, 10]], [[4, 6]], 'reset']);
});

test('a first commit beyond the fetched records is no start at the end', () => {
  const ledger = ledgerOf(10, { startOffset: 0, endOffset: 12 }, 0, historyOf([member(1000, 0, 3, null, 10)]));
  expect([...ledger.skipped]).toEqual([['seek', [[3, 10]]]]);
});

test('a commit beyond the end skips only the records that come later, although the next member starts there at once', () => {
  const history = historyOf([member(1000, 0, 20, null, 21), member(3500, 21, 23, 21, 23)]);
  const { read, skipped } = ledgerOf(23, { startOffset: 0, endOffset: 23 }, 0, history);
  expect([read, ...skipped]).toEqual([
    [
      [0, 20],
      [21, 23],
    ],
    ['seek', [[20, 21]]],
  ]);
});

test.each([
  ['after it has left', 6500, [[3, 8]], []],
  ['while it was a member', 5500, [], [[3, 8]]],
])('deleted records that a client got %s', (_, sentMs, deleted, unknown) => {
  const history = { ...historyOf([member(1000, 0, 8, null, 3, [3, sentMs])]), deletions: [[9000, 0] as const] };
  expect(ledgerOf(3, { startOffset: 8, endOffset: 8 }, 0, history)).toMatchObject({ deleted, unknown });
});
