/** Goal: the page shows groups as they live: members, lag, events with reasons; it moves offsets, but not under active members. */

import type { Consumer } from 'kafkajs';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { formatCount } from '../../../src/common/base/text/counts.ts';
import { joinGroupRequest, joinGroupResponse } from '../../../src/common/protocol/messages/11-join-group.ts';
import { syncGroupRequest, syncGroupResponse } from '../../../src/common/protocol/messages/14-sync-group.ts';
import type { Broker } from '../../../src/index.ts';
import type { GroupDetail, GroupsEvent, OffsetChange, TimelineEvent } from '../../../src/services/web-ui/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { createKafka, OVER_IPV4 } from '../../support/kafkajs.ts';
import { produceBatch } from '../../support/raw-client.ts';
import { EventReader } from './event-reader.ts';

const { start, connect } = brokers();
const consumers: Consumer[] = [];
const streams: EventReader[] = [];
afterEach(async () => {
  await Promise.all(streams.splice(0).map((stream) => stream.close()));
  await Promise.all(consumers.splice(0).map((consumer) => consumer.disconnect()));
});

async function open(broker: Broker, path: string): Promise<EventReader> {
  const stream = await EventReader.open(`${broker.url}/_/groups${path}`);
  streams.push(stream);
  return stream;
}

/** Waits for an event with this name that fits. */
async function eventWith<T>(stream: EventReader, name: string, fits: (event: T) => boolean): Promise<T> {
  for (;;) {
    const event = await stream.next<T>(name);
    if (fits(event)) return event;
  }
}

async function consume(broker: Broker, groupId: string, topic: string): Promise<Consumer> {
  const kafka = createKafka(broker.bootstrapServers, { ...OVER_IPV4, clientId: 'billing' });
  const consumer = kafka.consumer({ groupId });
  consumers.push(consumer);
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ autoCommitInterval: 100, eachMessage: async () => {} });
  return consumer;
}

function post(broker: Broker, path: string, body: unknown): Promise<Response> {
  return fetch(`${broker.url}/_/groups${path}`, { method: 'POST', body: JSON.stringify(body) });
}

const ORDERS = { name: 'orders', partitions: 1, records: ['first', 'second', 'third'] };

test('a group appears by itself; its page has members, offsets, times, and what happened', async () => {
  const startedMs = Date.now();
  const broker = await start({ page: true, topics: [ORDERS] });
  const list = await open(broker, '/live');
  expect(await list.next<GroupsEvent>('groups')).toMatchObject({ groups: [] });
  const consumer = await consume(broker, 'invoices', 'orders');
  const { groups } = await eventWith<GroupsEvent>(list, 'groups', ({ groups: [group] }) => group?.lag === 0);
  expect(groups).toMatchObject([
    { groupId: 'invoices', type: 'Classic', state: 'Stable', memberCount: 1, topics: ['orders'] },
  ]);

  const page = await open(broker, '/invoices/live');
  const { events } = await page.next<TimelineEvent>('timeline');
  expect(events.map(({ kind }) => kind)).toEqual(['joined', 'rebalance', 'assigned']);
  expect(events.at(-1)?.partitions).toEqual([{ topic: 'orders', partitions: [0] }]);
  const group = await page.next<GroupDetail>('group');
  const [member] = group.members;
  expect(member).toMatchObject({ clientId: 'billing', host: '127.0.0.1', partitionCount: 1 });
  expect(group.partitions).toMatchObject([
    { topic: 'orders', partition: 0, committedOffset: 3, endOffset: 3, lag: 0, memberId: member?.memberId },
  ]);
  for (const timeMs of [group.partitions[0]?.lastCommitMs, group.partitions[0]?.lastFetchMs]) {
    expect(timeMs).toBeGreaterThanOrEqual(startedMs);
  }

  await consumer.disconnect();
  const later = await eventWith<TimelineEvent>(page, 'timeline', (event) => event.events.length > 0);
  expect(later.isFirst).toBe(false);
  expect(later.events[0]).toMatchObject({ kind: 'left', memberId: member?.memberId });
  await eventWith<GroupDetail>(page, 'group', ({ state }) => state === 'Empty');
});

test('while records arrive, the summary, the bars, the chart and the findings of a group have one lag', async () => {
  const broker = await start({ page: true, topics: [ORDERS] });
  await broker.seed({ groups: [{ id: 'invoices', offsets: { orders: 1 } }] });
  const connection = await connect(broker);
  const timer = setInterval(() => void produceBatch(connection, 'orders', 0, ['a']).catch(() => {}), 1);
  onTestFinished(() => clearInterval(timer));
  const page = await open(broker, '/invoices/live');
  await eventWith<GroupDetail>(page, 'group', ({ lag, offsetLag, partitions, logs, findings }) => {
    expect([offsetLag, partitions[0]?.lag, logs[0]?.groups[0]?.positions[0]?.lag]).toEqual([lag, lag, lag]);
    // On a busy machine the doctor can be late.
    return findings.some(({ sentence }) => sentence.includes(`Lag: ${formatCount(lag ?? 0)}`));
  });
});

test('the stream of a screen tells the faults, too', async () => {
  const broker = await start({ page: true });
  const list = await open(broker, '/live');
  expect(await list.next('faults')).toEqual([]);
  await broker.fault({ api: 'Produce', delayMs: 1 });
  expect(await list.next('faults')).toMatchObject([{ api: 'Produce', isActive: true }]);
});

test('a new offset is shown with its next record before it is set, and rejected while members are active', async () => {
  const broker = await start({ page: true, topics: [ORDERS] });
  const consumer = await consume(broker, 'invoices', 'orders');
  const page = await open(broker, '/invoices/live');
  await eventWith<GroupDetail>(page, 'group', ({ lag }) => lag === 0);
  const reset = { topic: 'orders', partition: null, to: { kind: 'shift', by: -2 } };

  const rejected = await post(broker, '/invoices/offsets/preview', reset);
  expect(rejected.status).toBe(409);
  expect(await rejected.json()).toEqual({
    error: 'group invoices has 1 member (billing), so nothing was changed. Stop it first.',
    outcome: 'refused',
  });
  expect((await fetch(`${broker.url}/_/groups/invoices`, { method: 'DELETE' })).status).toBe(409);

  await consumer.disconnect();
  const preview = (await (await post(broker, '/invoices/offsets/preview', reset)).json()) as OffsetChange[];
  expect(preview).toMatchObject([{ topic: 'orders', partition: 0, from: 3, to: 1, nextRecord: { value: 'second' } }]);
  await eventWith<GroupDetail>(page, 'group', ({ state, lag }) => state === 'Empty' && lag === 0);
  expect((await post(broker, '/invoices/offsets', reset)).status).toBe(200);
  await eventWith<GroupDetail>(page, 'group', ({ lag }) => lag === 2);

  expect((await fetch(`${broker.url}/_/groups/invoices`, { method: 'DELETE' })).status).toBe(200);
  await eventWith<GroupDetail | null>(page, 'group', (group) => group === null);
});

test.each([
  [{ kind: 'earliest' }, 0],
  [{ kind: 'latest' }, 3],
  [{ kind: 'offset', offset: 2 }, 2],
  [{ kind: 'time', timestampMs: 0 }, 0],
])('%j sets the offset %i', async (to, expected) => {
  const broker = await start({ page: true, topics: [ORDERS] });
  const answer = await post(broker, '/new-group/offsets', { topic: 'orders', partition: 0, to });
  expect(await answer.json()).toMatchObject([{ from: null, to: expected }]);
});

test.each([
  [{ kind: 'offset', offset: 99 }, 'offset 99 is past the end of orders-0'],
  [{ kind: 'time', timestampMs: 9e12 }, 'a time must be in the past, and after 1970'],
  [{ kind: 'shift', by: -2 }, 'group new-group has no offset in orders-0; choose another position'],
])('%j is rejected, as on the command line', async (to, error) => {
  const broker = await start({ page: true, topics: [ORDERS] });
  const answer = await post(broker, '/new-group/offsets', { topic: 'orders', partition: 0, to });
  expect(await answer.json()).toEqual({ error, outcome: 'refused' });
});

test('a shift that is sent twice moves the group to the offsets of its preview', async () => {
  const broker = await start({ page: true, topics: [ORDERS] });
  await broker.seed({ groups: [{ id: 'invoices', offsets: { orders: 0 } }] });
  const reset = { topic: null, partition: null, to: { kind: 'shift', by: 1 } };
  const previewed = await (await post(broker, '/invoices/offsets/preview', reset)).json();
  const send = async () => (await post(broker, '/invoices/offsets', { ...reset, previewed })).json();
  expect([await send(), await send()]).toMatchObject([[{ from: 0, to: 1 }], [{ from: 1, to: 1, outcome: 'done' }]]);
});

test('a partition in which nothing was committed counts as unread, also when no member has it', async () => {
  const broker = await start({ page: true, topics: [{ name: 'orders', partitions: 2 }, 'payments'] });
  for (const [partition, count] of [3, 5].entries())
    await broker.produce(
      'orders',
      Array.from({ length: count }, () => ({ partition, value: 'x' })),
    );
  await broker.produce('payments', ['other']);
  await post(broker, '/invoices/offsets', { topic: 'orders', partition: 0, to: { kind: 'offset', offset: 2 } });
  const detail = await eventWith<GroupDetail>(await open(broker, '/invoices/live'), 'group', ({ lag }) => lag !== null);
  expect(detail).toMatchObject({ lag: 6, isLagPartial: false, partitions: [{ lag: 1 }, { lag: 5 }] });
  expect(detail.records).toEqual({ read: 0, waiting: 6, skipped: 2, deleted: 0, unknown: 0 });
});

test('the offsets of a group without commits can be set in a topic that is named', async () => {
  const broker = await start({ page: true, topics: [ORDERS] });
  const reset = { topic: null, partition: null, to: { kind: 'offset', offset: 1 } };
  const rejected = await post(broker, '/shipping/offsets/preview', reset);
  expect(await rejected.json()).toEqual({
    error: 'group shipping has committed no offsets; enter a topic',
    outcome: 'refused',
  });
  expect((await post(broker, '/shipping/offsets', { ...reset, topic: 'orders' })).status).toBe(200);
  const page = await open(broker, '/shipping/live');
  expect((await eventWith<GroupDetail>(page, 'group', ({ lag }) => lag !== null)).lag).toBe(2);
});

test('wrong input gets a text that names it', async () => {
  const broker = await start({ page: true, topics: [ORDERS] });
  const errorOf = async (body: unknown) =>
    ((await (await post(broker, '/g/offsets', body)).json()) as { error: string }).error;
  expect(await errorOf({ topic: 'orders', to: { kind: 'sideways' } })).toBe(
    'to.kind must be earliest, latest, offset, time or shift, received "sideways"',
  );
  expect(await errorOf({ topic: 'orders', to: { kind: 'offset', offset: '7' } })).toBe(
    'to.offset must be a whole number, received "7"',
  );
  expect(await errorOf({ topic: 'ordres', partition: 4, to: { kind: 'latest' } })).toBe(
    'there is no topic ordres; did you mean orders?',
  );
  expect(await errorOf({ to: { kind: 'latest' } })).toBe('group g has committed no offsets; enter a topic');
});

test('a member with bytes that are no assignment does not hide the other groups', async () => {
  const broker = await start({ page: true, topics: [ORDERS], config: { 'group.initial.rebalance.delay.ms': 0 } });
  await consume(broker, 'invoices', 'orders');
  const connection = await connect(broker);
  const protocols = [{ name: 'range', metadata: Buffer.from('nonsense') }];
  const join = {
    groupId: 'odd',
    sessionTimeoutMs: 30_000,
    rebalanceTimeoutMs: 30_000,
    protocolType: 'consumer',
    protocols,
  };
  const { memberId, generationId } = await connection.send(joinGroupRequest, joinGroupResponse, 3, join);
  const assignments = [{ memberId, assignment: Buffer.from('more nonsense') }];
  const sync = { groupId: 'odd', memberId, generationId, assignments };
  await connection.send(syncGroupRequest, syncGroupResponse, 3, sync);
  const list = await open(broker, '/live');
  const { groups } = await eventWith<GroupsEvent>(list, 'groups', (event) => event.groups[0]?.lag === 0);
  expect(groups).toMatchObject([
    { groupId: 'invoices', memberCount: 1 },
    { groupId: 'odd', memberCount: null },
  ]);
});
