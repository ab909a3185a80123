/** Goal: the memory behind the account has limits, and a replica that forgets says since when it is complete. */
import { describe, expect, test } from 'vitest';
import { TEST_API_CLIENT_ID } from '../../../../src/common/base/client-ids.ts';
import { Deliveries } from '../../../../src/server/broker/diagnostics/deliveries.ts';
import type { FetchRecipient } from '../../../../src/server/broker/diagnostics/fetch-history.ts';
import { CommitHistory } from '../../../../src/server/group-coordinator/offsets/commit-series.ts';
import { ManualClock } from '../../../support/clock.ts';

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

describe('deliveries', () => {
  function replica(replicaCount = 1) {
    const clock = new ManualClock();
    const log = { logStartOffset: 0, logEndOffset: 1_000_000 };
    const deliveries = new Deliveries({ clock, replicaCount: () => replicaCount }, log, true);
    const connect = (): FetchRecipient => ({ clientId: 'app', connectedMs: clock.nowMs(), closedMs: undefined });
    const fetch = (recipient: FetchRecipient, offset: number, count: number): void => {
      clock.advance(1);
      deliveries.recordFetch(recipient, offset);
      deliveries.recordResponse(recipient, offset, offset + count);
    };
    return { clock, log, deliveries, connect, fetch };
  }

  test('a consumer without gaps needs one entry', () => {
    const { deliveries, connect, fetch } = replica();
    const consumer = connect();
    for (const i of range(1000)) fetch(consumer, i * 10, 10);
    expect(deliveries).toMatchObject({ completeSinceMs: 0, all: [{ firstOffset: 0, endOffset: 10_000 }] });
  });

  test('a response has its wall-clock time, because the monotonic clock stops while a laptop sleeps', () => {
    const { clock, deliveries, connect, fetch } = replica();
    fetch(connect(), 0, 10);
    expect(deliveries.all).toMatchObject([{ sentMs: clock.nowMs() }]);
  });

  test('the answer to a fetch whose connection has closed is no delivery', () => {
    const { clock, deliveries, connect } = replica();
    const consumer = connect();
    deliveries.recordFetch(consumer, 1);
    consumer.closedMs = clock.nowMs();
    deliveries.recordResponse(consumer, 1, 4);
    expect(deliveries.all).toMatchObject([{ firstOffset: 1, endOffset: 1 }]);
  });

  test.each([
    [1, 200],
    [1000, 50],
    [100_000, 8],
  ])('with %i replicas, each keeps the last %i closed connections', (replicaCount, limit) => {
    const { clock, deliveries, connect, fetch } = replica(replicaCount);
    const consumers = range(300).map((offset) => {
      const consumer = connect();
      fetch(consumer, offset, 1);
      consumer.closedMs = clock.nowMs();
      return consumer;
    });
    expect(deliveries.all.map(({ firstOffset }) => firstOffset)).toEqual(range(300).slice(-limit));
    expect(deliveries.completeSinceMs).toBe(consumers[299 - limit]?.closedMs);
  });

  test('a consumer that seeks all the time pushes out only its own entries', () => {
    const { clock, deliveries, connect, fetch } = replica();
    const [steady, seeker] = [connect(), connect()];
    fetch(steady, 0, 5);
    for (const i of range(1000)) fetch(seeker, i * 10, 1);
    expect([deliveries.all.length, deliveries.all[0]?.recipient]).toEqual([200, steady]);
    expect(deliveries.completeSinceMs).toBe(clock.nowMs());
  });

  test('a consumer that finds no room is noted when another has closed', () => {
    const { clock, deliveries, connect, fetch } = replica();
    const consumers = range(201).map(connect);
    const [first, late] = [consumers[0], consumers[200]] as [FetchRecipient, FetchRecipient];
    for (const consumer of consumers) fetch(consumer, 0, 1);
    expect(deliveries.all.map(({ recipient }) => recipient).includes(late)).toBe(false);
    expect(deliveries.completeSinceMs).toBeGreaterThan(clock.nowMs());
    first.closedMs = clock.nowMs();
    clock.advance(1000);
    fetch(late, 1, 1);
    expect([deliveries.all.length, deliveries.all.at(-1)?.firstOffset]).toEqual([200, 1]);
  });

  test('a fetch starts at the end only when its client id has asked for the end offset', () => {
    const { deliveries, connect, fetch } = replica();
    deliveries.recordEndOffsetLookup('monitor', 5);
    deliveries.recordEndOffsetLookup('app', 7);
    for (const offset of [5, 7, 7]) fetch(connect(), offset, 0);
    expect(deliveries.all.map(({ isFromEnd }) => isFromEnd)).toEqual([false, true, false]);
  });

  test('the history is incomplete after another replica was removed', () => {
    const { clock, log, deliveries } = replica();
    deliveries.replicaRemoved();
    expect(deliveries).toMatchObject({ completeSinceMs: clock.nowMs(), completeFromOffset: log.logEndOffset });
  });

  test('only the last deletions are kept', () => {
    const { deliveries, log } = replica();
    for (const offset of range(21)) {
      log.logStartOffset = offset;
      deliveries.logChanged();
    }
    expect(deliveries.deletions.map(([, offset]) => offset)).toEqual(range(20).slice(-8));
  });
});

describe('commit series', () => {
  const member = (id: number) => ({ memberId: `m${id}`, clientId: 'app', connectedMs: id, assignedMs: id });

  test('the commits of one member are one series', () => {
    const history = new CommitHistory();
    for (const i of range(1000)) history.add('orders', 0, member(1), i, i + 1, i);
    expect(history.seriesOf('orders', 0)).toMatchObject([{ beforeOffset: 0, firstOffset: 1, highestOffset: 1000 }]);
  });

  test.each([
    [1, 100],
    [100, 20],
    [2000, 4],
  ])('with %i partitions, each keeps the last %i series', (partitionCount, limit) => {
    const history = new CommitHistory();
    for (const partition of range(partitionCount)) history.add('orders', partition, member(0), null, 0, 0);
    for (const i of range(300)) history.add('orders', 0, member(i + 1), i, i + 1, i);
    expect(history.seriesOf('orders', 0).map(({ beforeOffset }) => beforeOffset)).toEqual(range(300).slice(-limit));
  });

  test('a job that finds nothing to read does not push out the history', () => {
    const history = new CommitHistory();
    history.add('orders', 0, member(0), null, 7, 0);
    for (const i of range(300)) history.add('orders', 0, member(i + 1), 7, 7, i);
    expect(history.seriesOf('orders', 0).map(({ memberId }) => memberId)).toEqual(['m0', 'm300']);
  });

  test('each reset by a tool is a series, and a deleted topic gives its room back', () => {
    const history = new CommitHistory();
    const tool = { memberId: '', clientId: TEST_API_CLIENT_ID, connectedMs: 1, assignedMs: 0 };
    for (const partition of range(2000)) history.add('wide', partition, tool, null, 0, 0);
    history.removeTopic('wide');
    for (const i of range(300)) history.add('orders', 0, tool, i, i + 1, i);
    expect([history.seriesOf('wide', 0).length, history.seriesOf('orders', 0).length]).toEqual([0, 100]);
  });
});
