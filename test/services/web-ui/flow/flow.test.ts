/** Goal: the flow has each writer and reader with its rate and lag, and tells what is stuck and what a fault can hit. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { type Clock, systemClock } from '../../../../src/common/base/clock.ts';
import type { ClientsEvent } from '../../../../src/services/web-ui/api.ts';
import type { ConnectionsResponse } from '../../../../src/services/web-ui/clients/api.ts';
import { ConnectionTracker } from '../../../../src/services/web-ui/clients/connection-tracker.ts';
import type { FlowEvent } from '../../../../src/services/web-ui/flow/api.ts';
import { brokers } from '../../../server/broker/harness.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { produceBatch, readAll } from '../../../support/raw-client.ts';
import { busyQueue } from '../../../support/share-queue.ts';
import { LONG_TIMEOUT } from '../../../support/wait.ts';
import { EventReader } from '../event-reader.ts';
import { pageServers } from '../web-ui-server.ts';

const { start, connect } = brokers();
let skippedMs = 0;
const clock: Clock = {
  nowMs: () => systemClock.nowMs() + skippedMs,
  monotonicMs: () => systemClock.monotonicMs() + skippedMs,
  schedule: (...timer) => systemClock.schedule(...timer),
};
const servePage = pageServers(clock);

/** Opens the flow. The result waits for an event that fits. */
async function watch(url: string | undefined): Promise<(fits: (flow: FlowEvent) => boolean) => Promise<FlowEvent>> {
  const stream = await EventReader.open(`${url}/_/flow/live`);
  onTestFinished(() => stream.close().catch(() => {}));
  return async (fits) => {
    for (;;) {
      const flow = await stream.next<FlowEvent | null>('flow');
      if (flow !== null && fits(flow)) return flow;
    }
  };
}

test('a writer that has ended before the first look is there, until its topic is deleted', async () => {
  const broker = await start({ page: true, topics: ['orders'] });
  const connection = await connect(broker);
  await produceBatch(connection, 'orders', 0, ['a', 'b']);
  connection.close();
  const flowWith = await watch(broker.url);
  expect(await flowWith(({ applications }) => applications[0]?.isConnected === false)).toMatchObject({
    applications: [{ name: 'raw', instanceCount: 0 }],
    edges: [{ kind: 'write', topic: 'orders', recordsPerSecond: 0 }],
  });
  await broker.deleteTopic('orders');
  expect((await flowWith(({ edges }) => edges.length === 0)).applications).toEqual([]);
});

test('a consumer without a group has a lag, a writer has a rate, and a fault marks only the edges that it can hit', async () => {
  const broker = await start({ page: true, topics: [{ name: 'orders', records: ['a'] }, 'invoices'] });
  const connection = await connect(broker);
  await readAll(connection, 'orders', 0);
  await broker.fault({ api: 'Produce', topic: 'invoices', delayMs: 1 });
  await broker.fault({ api: 'Fetch', clientId: 'another', delayMs: 1 });
  const flowWith = await watch(broker.url);
  const timer = setInterval(() => void produceBatch(connection, 'invoices', 0, ['a']).catch(() => {}), 50);
  onTestFinished(() => clearInterval(timer));
  const { applications, edges, faults } = await flowWith((flow) =>
    flow.edges.some((edge) => edge.recordsPerSecond > 0),
  );
  expect(applications).toMatchObject([{ name: 'raw', isConnected: true }]);
  expect(edges).toMatchObject([
    { kind: 'write', topic: 'invoices', faults: [faults[0]?.id] },
    { kind: 'read', topic: 'orders', group: null, faults: [] },
  ]);
  await broker.produce('orders', ['b', 'c']);
  await flowWith((flow) => flow.edges[1]?.lag === (edges[1]?.lag ?? Number.NaN) + 2);
});

test('the flow and the list of clients are loading while the connections are not known', async () => {
  const broker = await start({ page: true, topics: ['orders'] });
  await produceBatch(await connect(broker), 'orders', 0, ['a']);
  let release = (): void => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  const { poll } = ConnectionTracker.prototype;
  const spy = vi.spyOn(ConnectionTracker.prototype, 'poll').mockImplementation(function (this: ConnectionTracker, tap) {
    return released.then(() => poll.call(this, tap));
  });
  onTestFinished(() => spy.mockRestore());
  const [flow, clients] = await Promise.all([
    EventReader.open(`${broker.url}/_/flow/live`),
    EventReader.open(`${broker.url}/_/clients/live`),
  ]);
  expect([await flow.next('flow'), (await clients.next<ClientsEvent>('clients')).isLoading]).toEqual([null, true]);
  release();
  expect(await flow.next('flow')).toMatchObject({ edges: [{ kind: 'write', topic: 'orders' }] });
  await Promise.all([flow.close(), clients.close()]);
});

test('a broker that fails to list its connections is unresponsive, and the flow does not wait for it', async () => {
  const broker = await start({ page: true, topics: ['orders'] });
  const spy = vi.spyOn(ConnectionTracker.prototype, 'poll').mockRejectedValue(new Error('no connections'));
  onTestFinished(() => spy.mockRestore());
  const flowWith = await watch(broker.url);
  expect((await flowWith(() => true)).silentBrokers).toHaveLength(1);
});

test('a client is not called idle before its rate is measured', async () => {
  const broker = await start({ page: true, topics: [{ name: 'orders', records: ['a'] }] });
  await readAll(await connect(broker), 'orders', 0);
  const { connections } = (await (await fetch(`${broker.url}/_/connections`)).json()) as ConnectionsResponse;
  expect(connections.flatMap(({ reads }) => reads)).toMatchObject([{ recordsPerSecond: 0, isRateUnknown: true }]);
  const flowWith = await watch(broker.url);
  const { edges } = await flowWith((flow) => flow.edges.some(({ isRateUnknown }) => isRateUnknown === undefined));
  expect(edges).toMatchObject([{ kind: 'read', recordsPerSecond: 0 }]);
});

test('a share group is a box with its lag', async () => {
  const broker = await start({ page: true });
  const queue = await busyQueue(broker.bootstrapServers);
  onTestFinished(() => queue.close());
  const flowWith = await watch(broker.url);
  const { edges } = await flowWith((flow) => flow.edges.some(({ lag }) => lag === 104));
  expect(edges.filter(({ kind }) => kind === 'read')).toMatchObject([{ topic: 'jobs', group: 'jobs' }]);
});

test('for another Kafka there are groups and no writers; a group is stuck without progress, and without members', async () => {
  const broker = await start({ topics: ['orders'] });
  await broker.produce(
    'orders',
    ['a', 'b', 'c'].map((value) => ({ value, partition: 0, timestamp: Date.now() - 100_000 })),
  );
  const consumer = createKafka(broker.bootstrapServers).consumer({
    groupId: 'billing',
  });
  onTestFinished(() => consumer.disconnect());
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({ autoCommit: false, eachMessage: async () => {} });
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }]);
  await broker.waitForGroup('billing', { members: 1, lag: 2, ...LONG_TIMEOUT });
  const flowWith = await watch(await servePage(broker.bootstrapServers));
  expect(await flowWith(({ edges }) => edges[0]?.lag === 2)).toMatchObject({
    applications: [{ name: 'billing', instanceCount: 1, isConnected: false }],
    edges: [{ kind: 'read', topic: 'orders', group: 'billing' }],
  });
  skippedMs += 10_000;
  await flowWith(({ edges }) => edges[0]?.stuck === 'stalled at orders-0 offset 1');
  await consumer.disconnect();
  await flowWith(({ edges }) => edges[0]?.stuck === 'stopped');
});
