/** Goal: after a leader move, another application with the member's client id does not turn skipped records into consumed ones. */
import { expect, test } from 'vitest';
import { classifyOffsets } from '../../../../src/admin/inspect/consumption/classification.ts';
import { fetchChainsOf } from '../../../../src/admin/inspect/consumption/fetch-chains.ts';
import { runStepsSync } from '../../../../src/common/base/async/steps.ts';

/** The offset ranges that one connection has fetched. */
type Connection = readonly (readonly [firstOffset: number, endOffset: number])[];

const MEMBER = { groupId: 'g', memberId: 'm', clientId: 'app', connectedMs: 1, assignedMs: 2 };
const LOG = { startOffset: 0, endOffset: 20 };
const WITH_SEEK: Connection = [
  [0, 3],
  [7, 9],
];

/** The member commits 9 if it has fetched from broker 1. Then broker 2 gets connections, and the member may commit again. */
function classify(onOldLeader: Connection, onNewLeader: readonly Connection[], committed: number, clientIds = ['app']) {
  const deliveries = [onOldLeader, ...onNewLeader].flatMap((ranges, connection) =>
    ranges.map(([firstOffset, endOffset], at) => {
      const firstMs = 10 + 100 * connection + at;
      return {
        ...{ nodeId: Math.min(connection + 1, 2), clientId: clientIds[connection] ?? 'app', connection },
        ...{ connectedMs: firstMs - at, closedMs: null, firstMs, sentMs: firstMs, rewinds: [] },
        ...{ firstOffset, responseOffset: endOffset, endOffset, logStartOffset: 0, isFromEnd: false },
      };
    }),
  );
  const firstMs = onOldLeader.length > 0 ? 50 : 1000;
  const commits = { beforeOffset: 0, peakOffset: 0, firstOffset: 9, firstMs, highestOffset: committed };
  const { read, unknown } = classifyOffsets(committed, LOG, 0, {
    groupId: 'g',
    chains: runStepsSync(fetchChainsOf(deliveries, [MEMBER])),
    series: [{ ...MEMBER, ...commits, lastMs: committed > 9 ? 1000 : 50 }],
    consumer: { ...MEMBER, lastMs: Number.POSITIVE_INFINITY },
    ...{ restoredMembers: [], firstAssignedMs: 2, completeSinceMs: 0, completeFromOffset: 0, deletions: [] },
  });
  return { read: read.join(' '), unknown: unknown.join(' ') };
}

test('one of two connections that fetch skipped records proves no replay', () => {
  expect(classify(WITH_SEEK, [[[0, 20]], [[3, 20]]], 9)).toEqual({ read: '0,3 7,9', unknown: '3,7' });
});

test.each<[string, Connection, number, number]>([
  ['fetch skipped records', WITH_SEEK, 0, 3],
  ['begin at later offsets', [[0, 9]], 10, 15],
  ['include one that continues the old one', [[0, 9]], 9, 15],
])('the passed records are unknown after a commit beside two connections that %s', (_, before, first, second) => {
  expect(classify(before, [[[first, 20]], [[second, 20]]], 20)).toEqual({ read: '', unknown: '0,20' });
});

test("the member's first connection is not doubted", () => {
  expect(classify([], [[[0, 20]], [[15, 20]]], 20).unknown).toBe('');
});

test('the only connection with its client id replays the skipped records', () => {
  const clientIds = ['app', 'app', 'other'];
  expect(classify(WITH_SEEK, [[[0, 20]], [[3, 20]]], 20, clientIds)).toEqual({ read: '0,20', unknown: '' });
});
