/** Goal: the accounts of groups and readers stay within their limits, and forget the oldest first. */
import { expect, test } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import type { Uuid } from '../../../src/common/base/uuid.ts';
import { FetchHistories, MAX_TRACKED_PARTITIONS } from '../../../src/server/broker/diagnostics/fetch-history.ts';
import { FetchRecorder } from '../../../src/server/broker/diagnostics/fetch-recorder.ts';
import type { ReplicaRecorders } from '../../../src/server/broker/diagnostics/replica-recorders.ts';
import type { ConnectionInfo } from '../../../src/server/broker/listeners/connection-info.ts';
import type { GroupEventKind } from '../../../src/server/group-coordinator/group-events.ts';
import { GroupHistories } from '../../../src/server/group-coordinator/group-history.ts';

function enter(accounts: GroupHistories, groupId: string, kind: GroupEventKind, timeMs: number): void {
  const event = { number: timeMs, timeMs, groupId, kind, memberId: `member-${timeMs}`, clientId: 'worker' };
  const partitions = [{ topic: `topic-${timeMs}`, partitions: [0] }];
  accounts.recordEvent({ ...event, generation: null, text: '', partitions }, partitions, null);
}

test('a group whose members come and go keeps the last 24 of them', () => {
  const accounts = new GroupHistories(systemClock);
  for (let timeMs = 1; timeMs <= 3000; timeMs++)
    for (const kind of ['joined', 'rebalance', 'assigned', 'left'] as const) enter(accounts, 'billing', kind, timeMs);
  const { sessions, rebalancesMs, rebalanceSequences, topics } = accounts.historyOf('billing');
  const last = Array.from({ length: 24 }, (_, i) => 2977 + i);
  expect(sessions.map(({ joinedMs }) => joinedMs)).toEqual(last);
  expect(rebalancesMs).toEqual(last);
  expect(rebalanceSequences).toEqual(last.map((round) => 4 * round - 2));
  expect(topics).toHaveLength(1000);
});

test('forgotten rebalances leave neither times nor sequence numbers', () => {
  const accounts = new GroupHistories(systemClock);
  enter(accounts, 'billing', 'rebalance', 10);
  accounts.clearHistory();
  enter(accounts, 'billing', 'rebalance', 20);
  expect(accounts.historyOf('billing')).toMatchObject({ rebalancesMs: [20], rebalanceSequences: [2] });
});

test('a large group keeps 2,000 members', () => {
  const accounts = new GroupHistories(systemClock);
  for (let timeMs = 1; timeMs <= 3000; timeMs++) enter(accounts, 'billing', 'joined', timeMs);
  expect(accounts.historyOf('billing').sessions).toHaveLength(2000);
});

test('of more than 5,000 groups, the one that was not heard of for the longest time is forgotten', () => {
  const accounts = new GroupHistories(systemClock);
  for (let i = 0; i < 5000; i++) enter(accounts, `group-${i}`, 'joined', i);
  enter(accounts, 'group-0', 'rebalance', 5000);
  enter(accounts, 'newcomer', 'joined', 5001);
  const sizes = ['group-0', 'group-1', 'group-2', 'newcomer'].map(
    (groupId) => accounts.historyOf(groupId).sessions.length,
  );
  expect(sizes).toEqual([1, 0, 1, 1]);
});

test('a connection keeps its first partitions, and the last 100 closed connections are kept', () => {
  const topicId = 'orders' as Uuid;
  const fetchHistories = new FetchHistories();
  for (let partition = 0; partition < 3000; partition++) fetchHistories.recordFetch(topicId, partition, 0, 0);
  expect(fetchHistories.byTopic.get(topicId)?.size).toBe(MAX_TRACKED_PARTITIONS);
  const fetches = new FetchRecorder(systemClock, {} as ReplicaRecorders);
  for (let closedMs = 1; closedMs <= 300; closedMs++) {
    const connection = { clientId: 'worker', closedMs } as ConnectionInfo;
    fetches.onFetch(connection, false);
    fetches.onClosed(connection);
  }
  expect([fetches.closedConsumers.length, fetches.closedConsumers[0]?.closedMs]).toEqual([100, 201]);
});

test('a restored member that leaves twice has one session', () => {
  const accounts = new GroupHistories(systemClock);
  enter(accounts, 'billing', 'left', 10);
  enter(accounts, 'billing', 'left', 10);
  expect(accounts.historyOf('billing').sessions).toMatchObject([{ joinedMs: null, end: { kind: 'left' } }]);
});
