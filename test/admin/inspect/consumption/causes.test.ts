/** Goal: the ledger attributes fetches to the right group, and names the right cause, where other consumers could mislead it. */
import { expect, test } from 'vitest';
import { classifyOffsets, type PartitionHistory } from '../../../../src/admin/inspect/consumption/classification.ts';
import { fetchChainsOf } from '../../../../src/admin/inspect/consumption/fetch-chains.ts';
import { runStepsSync } from '../../../../src/common/base/async/steps.ts';
import type { CommitSeries, DeliveryView, PartitionOwner } from '../../../../src/server/broker/operations.ts';

interface Run {
  readonly groupId?: string;
  readonly startMs: number;
  readonly fetched: readonly [number, number];
  /** The group's offset before the member's commit, and after it. */
  readonly commit: readonly [number | null, number];
  readonly delivery?: Partial<DeliveryView>;
}

/** A member with the client id `app` that runs for five seconds, and commits once. */
function member({ groupId = 'g', startMs, fetched: [firstOffset, endOffset], commit, delivery }: Run) {
  const own = { memberId: `m${startMs}`, clientId: 'app', connectedMs: startMs, assignedMs: startMs + 10 };
  const owner: PartitionOwner = { ...own, groupId, endMs: startMs + 5000, partitions: [] };
  const connection = {
    nodeId: 1,
    clientId: 'app',
    connection: startMs,
    connectedMs: startMs,
    closedMs: startMs + 7000,
  };
  const offsets = { firstOffset, endOffset, responseOffset: firstOffset, logStartOffset: 0, isFromEnd: false };
  return {
    owner,
    delivery: { ...connection, ...offsets, firstMs: startMs + 20, sentMs: startMs + 30, ...delivery },
    series: seriesOf(own, startMs + 4000, ...commit),
  };
}

function seriesOf(
  by: Pick<CommitSeries, 'memberId' | 'clientId' | 'connectedMs' | 'assignedMs'>,
  timeMs: number,
  beforeOffset: number | null,
  offset: number,
): CommitSeries {
  return { ...by, beforeOffset, firstOffset: offset, highestOffset: offset, firstMs: timeMs, lastMs: timeMs };
}

function ledgerFor(
  groupId: string,
  endOffset: number,
  runs: Run[],
  changes: Partial<PartitionHistory> = {},
  startOffset = 0,
) {
  const members = runs.map(member);
  const own = members.filter(({ owner }) => owner.groupId === groupId).map(({ series }) => series);
  const series = [...own, ...(changes.series ?? [])].sort((a, b) => a.firstMs - b.firstMs);
  const chains = runStepsSync(
    fetchChainsOf(
      members.map(({ delivery }) => delivery),
      members.map(({ owner }) => owner),
    ),
  );
  const complete = {
    completeSinceMs: 0,
    completeFromOffset: 0,
    deletions: [],
    firstAssignedMs: 1000,
    restoredMembers: [],
  };
  const history = { groupId, chains, consumer: undefined, ...complete, ...changes, series };
  return classifyOffsets(series.at(-1)?.highestOffset ?? null, { startOffset, endOffset }, 0, history);
}

test('a reset skips the records that no member has fetched, and leaves the others unknown', () => {
  const reset = seriesOf(
    { memberId: '', clientId: 'adminclient-1', connectedMs: 10_000, assignedMs: 0 },
    10_000,
    4,
    10,
  );
  const runs: Run[] = [
    { startMs: 1000, fetched: [0, 6], commit: [null, 4] },
    { startMs: 20_000, fetched: [10, 12], commit: [10, 12] },
  ];
  const { skipped, unknown, unknownCause } = ledgerFor('g', 12, runs, { series: [reset] });
  expect([skipped.get('reset'), unknown, unknownCause]).toEqual([[[6, 10]], [[4, 6]], 'uncommitted']);
});

test('a first commit beyond the fetched records is no start at the end', () => {
  const { skipped } = ledgerFor('g', 12, [{ startMs: 1000, fetched: [0, 3], commit: [null, 10] }]);
  expect([...skipped]).toEqual([['seek', [[3, 10]]]]);
});

test('a commit beyond the end skips only the records that come later, although the next member starts there at once', () => {
  const { skipped, unknown } = ledgerFor('g', 23, [
    { startMs: 1000, fetched: [0, 20], commit: [null, 21] },
    { startMs: 5500, fetched: [21, 23], commit: [21, 23] },
  ]);
  expect([unknown, ...skipped]).toEqual([[], ['seek', [[20, 21]]]]);
});

test.each([
  ['after it has left', 6500, [[3, 8]], []],
  ['while it was a member', 5500, [], [[3, 8]]],
])(
  'deleted records are unknown only if a member may have received them: a client received them %s',
  (_, sentMs, deleted, unknown) => {
    const run: Run = { startMs: 1000, fetched: [0, 8], commit: [null, 3], delivery: { responseOffset: 3, sentMs } };
    expect(ledgerFor('g', 8, [run], { deletions: [[9000, 0]] }, 8)).toMatchObject({ deleted, unknown });
  },
);

const fromStart = (startMs: number): Run => ({ groupId: 'billing', startMs, fetched: [0, 36], commit: [null, 36] });
const fromEnd = (startMs: number): Run => {
  return { groupId: 'mailer', startMs, fetched: [30, 36], commit: [null, 36], delivery: { isFromEnd: true } };
};

test.each(['billing', 'mailer'])(
  '%s may have skipped records when both groups had the partition before either fetched',
  (group) => {
    const { skipped, unknown, ambiguousSkip } = ledgerFor(group, 36, [fromStart(1000), fromEnd(1001)]);
    expect([skipped.size, unknown, ambiguousSkip]).toEqual([0, [[0, 30]], { clientId: 'app', offsets: [[0, 30]] }]);
  },
);

test.each([
  [1000, 1011],
  [1011, 1000],
])('the skip is certain when one group fetched before the other had the partition (%i, %i)', (billingMs, mailerMs) => {
  const runs = [fromStart(billingMs), fromEnd(mailerMs)];
  expect(ledgerFor('billing', 36, runs)).toMatchObject({ read: [[0, 36]], ambiguousSkip: undefined });
  expect([...ledgerFor('mailer', 36, runs).skipped]).toEqual([['latest', [[0, 30]]]]);
});

test.each([
  ['resumes', 10],
  ['is new', null],
])('a group that %s reads all, beside one with its client id that resumes at a later offset', (_, before) => {
  const ledger = ledgerFor('billing', 36, [
    { groupId: 'mailer', startMs: 1000, fetched: [24, 36], commit: [24, 36] },
    { groupId: 'billing', startMs: 1001, fetched: [before ?? 0, 36], commit: [before, 36] },
  ]);
  expect(ledger).toMatchObject({ read: [[before ?? 0, 36]], ambiguousSkip: undefined });
});

test('a start at the end stays a skip after a follower has restarted', () => {
  const { skipped } = ledgerFor('mailer', 36, [fromEnd(1000)], { completeSinceMs: 9000, completeFromOffset: 36 });
  expect([...skipped]).toEqual([['latest', [[0, 30]]]]);
});

test('a stopped group loses deleted records that another group with its client id went on to read', () => {
  const runs: Run[] = [
    { groupId: 'billing', startMs: 1000, fetched: [0, 3], commit: [null, 3] },
    {
      groupId: 'mailer',
      startMs: 1001,
      fetched: [0, 9],
      commit: [null, 9],
      delivery: { responseOffset: 8, sentMs: 7000 },
    },
  ];
  expect(ledgerFor('billing', 9, runs, { deletions: [[9000, 0]] }, 9).deleted).toEqual([[3, 9]]);
});

/** The ledger of a live member in a log of 9 records. Each fetch has its client id and a connection of its own. */
function ledgerOfLiveMember(
  connectedMs: number,
  committed: number | null,
  fetches: Partial<DeliveryView>[],
  changes: Partial<PartitionHistory> = {},
) {
  const consumer = { memberId: 'm', clientId: 'app', connectedMs, lastMs: Number.POSITIVE_INFINITY };
  const chains = runStepsSync(
    fetchChainsOf(
      fetches.map(
        (delivery, at) => member({ startMs: 10_000 * (at + 1), fetched: [0, 0], commit: [0, 0], delivery }).delivery,
      ),
      connectedMs === 0 ? [] : [{ ...consumer, groupId: 'g', assignedMs: connectedMs }],
    ),
  );
  const complete = {
    completeSinceMs: 0,
    completeFromOffset: 0,
    deletions: [],
    firstAssignedMs: 1000,
    restoredMembers: [],
  };
  const history = { groupId: 'g', chains, consumer, series: [], ...complete, ...changes };
  return classifyOffsets(committed, { startOffset: 0, endOffset: 9 }, 0, history);
}

const AT_END = { firstOffset: 9, responseOffset: 9, endOffset: 9, isFromEnd: true, closedMs: null };
const RESTARTED = { completeSinceMs: 5000, completeFromOffset: 4 };

test.each([
  ['the broker has restarted', 0, [AT_END], RESTARTED],
  ['the broker has restarted with an empty log', 0, [AT_END], {}],
  ['only the leader has restarted', 1000, [AT_END], RESTARTED],
  ['the member has lost its connection', 1000, [{}, AT_END], {}],
  ['the leader has moved', 1000, [{ nodeId: 2, closedMs: null }, AT_END], {}],
])('a new connection at the end leaves the lag as it is when %s', (_, connectedMs, fetches, changes) => {
  expect(ledgerOfLiveMember(connectedMs, 0, fetches, changes).waiting).toEqual([[0, 9]]);
});

test.each([
  ['with its first fetch', 1000, [AT_END], 0],
  ['after it has resumed at the commit', 0, [{ connection: 1 }, { ...AT_END, connection: 1 }], 0],
  [
    'after a reconnect',
    1000,
    [{ endOffset: 2 }, { firstOffset: 2, endOffset: 2, connection: 1 }, { ...AT_END, connection: 1 }],
    2,
  ],
])('a member that seeks to the end %s skips records before it commits', (_, connectedMs, fetches, offset) => {
  expect([...ledgerOfLiveMember(connectedMs, 0, fetches).skipped]).toEqual([['seek', [[offset, 9]]]]);
});

test.each([
  ['end', AT_END, [[0, 9]]],
  ['start', { endOffset: 9 }, [[0, 4]]],
])('after a restart, a fetch from the %s does not show where a member without a commit began', (_, fetch, unknown) => {
  expect(ledgerOfLiveMember(0, null, [fetch], RESTARTED)).toMatchObject({ unknown, possibleLag: unknown });
});

test('a member without a commit has no lag after it has started at the end and reconnected there', () => {
  const ledger = ledgerOfLiveMember(1000, null, [AT_END, { ...AT_END, nodeId: 2, isFromEnd: false }]);
  expect([ledger.waiting, ledger.possibleLag, ...ledger.skipped]).toEqual([[], [], ['latest', [[0, 9]]]]);
});

test('a fetch from the end does not make a skip of the records that a member may have read before a restart', () => {
  const series = [seriesOf({ memberId: 'm', clientId: 'app', connectedMs: 0, assignedMs: 0 }, 20_000, null, 4)];
  const ledger = ledgerOfLiveMember(0, 4, [AT_END], { ...RESTARTED, series });
  expect(ledger).toMatchObject({ unknown: [[0, 4]], waiting: [[4, 9]] });
});

test.each([
  ['leaves unknown what a restored member may have fetched', 'app', 5000, 6],
  ['skips what was fetched after a restored member had left', 'app', 500, 4],
  ["skips what was fetched with another client id than a restored member's", 'other', 5000, 4],
])('a reset %s', (_, clientId, timeMs, firstSkipped) => {
  const { delivery } = member({ startMs: 1000, fetched: [4, 6], commit: [4, 4] });
  const tool = { memberId: '', clientId: 'adminclient-1', connectedMs: 10_000, assignedMs: 0 };
  const { skipped } = ledgerFor('g', 10, [], {
    chains: runStepsSync(fetchChainsOf([delivery], [])),
    series: [seriesOf(tool, 10_000, 4, 10)],
    restoredMembers: [{ clientId, end: { kind: 'left', timeMs, sequence: 1, text: 'leaves' } }],
  });
  expect(skipped.get('reset')).toEqual([[firstSkipped, 10]]);
});

test('the records that a restored member passes beside an application with its client id are unknown', () => {
  const own = member({ startMs: 1000, fetched: [4, 6], commit: [4, 10] });
  const other = member({ startMs: 1100, fetched: [0, 10], commit: [0, 10] });
  const ledger = ledgerFor('g', 10, [], {
    chains: runStepsSync(fetchChainsOf([own.delivery, other.delivery], [])),
    series: [{ ...own.series, connectedMs: 0 }],
  });
  expect([ledger.read, ledger.unknown]).toEqual([[], [[0, 10]]]);
});

test('a restored member that takes over from another one with its client id reads its records', () => {
  const earlier = member({ startMs: 1000, fetched: [0, 4], commit: [0, 4], delivery: { closedMs: null } });
  const later = member({ startMs: 6000, fetched: [4, 10], commit: [4, 10], delivery: { closedMs: null } });
  const ledger = ledgerFor('g', 10, [], {
    chains: runStepsSync(fetchChainsOf([earlier.delivery, later.delivery], [])),
    series: [earlier, later].map(({ series }) => ({ ...series, connectedMs: 0 })),
  });
  expect(ledger.read).toEqual([[0, 10]]);
});
