/** Goal: `restore` removes the members that a test has left, and an application of a wider scope goes on working. */
import { expect, test } from 'vitest';
import { describeConsumerGroups } from '../../../src/client/admin/groups/describe-groups.ts';
import { listGroups } from '../../../src/client/admin/groups/list-groups.ts';
import { succeeded } from '../../../src/client/results.ts';
import type { Broker } from '../../../src/index.ts';
import { joinAlone } from '../../support/joined-group.ts';
import { connectTo } from '../../support/raw-client.ts';
import { PATIENT, until } from '../../support/wait.ts';
import { valuesOf, withAdmin } from '../seeds/harness.ts';
import { brokerWith, consumerOf, kafkaOf, producerOf } from './harness.ts';

async function memberIds(broker: Broker, groupId: string): Promise<string[]> {
  const described = succeeded(await withAdmin(broker, (client) => describeConsumerGroups(client, [groupId])));
  return described.get(groupId)?.members.map(({ memberId }) => memberId) ?? [];
}

/** A member that nobody polls, with a session of five minutes. */
async function forgetMember(broker: Broker, groupId: string): Promise<void> {
  const connection = await connectTo(broker.bootstrapServers);
  await joinAlone(connection, { groupId, protocolType: 'consumer' }).finally(() => connection.close());
}

/** It writes an invoice for each order. */
async function startBilling(broker: Broker, work: () => Promise<unknown> = async () => {}): Promise<void> {
  const kafka = kafkaOf(broker);
  const producer = await producerOf(kafka);
  await consumerOf(kafka, 'billing', 'orders', async ({ message }) => {
    await work();
    await producer.send({ topic: 'invoices', messages: [{ value: `for ${message.value}` }] });
  });
}

test('a forgotten member is expired, and its group goes', async () => {
  const broker = await brokerWith();
  const state = await broker.remember();
  await forgetMember(broker, 'billing');
  expect((await broker.restore(state)).notes).toEqual([
    expect.stringMatching(/^the group billing had 1 member .* has expired$/),
  ]);
  expect((await withAdmin(broker, listGroups)).groups).toEqual([]);
});

test('with keepMembers a forgotten member stays until another one joins', async () => {
  const broker = await brokerWith({ topics: ['orders'] });
  const state = await broker.remember();
  await forgetMember(broker, 'billing');
  await broker.restore(state, { keepMembers: true });
  const [forgotten] = await memberIds(broker, 'billing');
  expect(forgotten).toBeDefined();
  await broker.restore(await broker.remember(), { keepMembers: true });
  await consumerOf(kafkaOf(broker), 'billing', 'orders');
  expect(await memberIds(broker, 'billing')).toEqual([expect.not.stringContaining(forgotten ?? '')]);
});

test('a member that has joined late and works stays when another one joins', async () => {
  const broker = await brokerWith({ topics: ['orders:2'] });
  const state = await broker.remember();
  await consumerOf(kafkaOf(broker), 'billing', 'orders');
  const [late] = await memberIds(broker, 'billing');
  await broker.restore(state, { keepMembers: true });
  await broker.produce('orders', ['tea']);
  await until('it has committed', async () => (await broker.requests({ api: 'OffsetCommit' })).length > 0);
  await consumerOf(kafkaOf(broker, 'second'), 'billing', 'orders');
  await broker.waitForGroup('billing', { members: 2, ...PATIENT });
  expect(await memberIds(broker, 'billing')).toContain(late);
});

test('a member of the state stays under a new id, and the member of a test beside it goes', async () => {
  const broker = await brokerWith({ topics: ['orders:2'] });
  await consumerOf(kafkaOf(broker), 'billing', 'orders');
  const state = await broker.remember();
  await broker.expireMember('billing');
  await broker.waitForGroup('billing', PATIENT);
  const members = await memberIds(broker, 'billing');
  expect(await broker.restore(state)).toEqual({ notes: [] });
  expect(await memberIds(broker, 'billing')).toEqual(members);
  await consumerOf(kafkaOf(broker), 'billing', 'orders');
  expect((await broker.restore(state)).notes).toEqual([expect.stringContaining('had 1 member (app)')]);
  expect(await memberIds(broker, 'billing')).toEqual(expect.arrayContaining(members));
});

test('work in flight ends before the records go, or its group is named', async () => {
  const broker = await brokerWith({ topics: ['orders', 'invoices'] });
  let gate = Promise.resolve();
  await startBilling(broker, () => gate);
  const state = await broker.remember();
  for (const order of ['tea', 'pears']) {
    await broker.produce('orders', Array(20).fill(order));
    expect((await broker.waitForRecords('invoices', 1, PATIENT)).map(({ value }) => value)).toContain(`for ${order}`);
    // A machine that stands still for a second makes the group look stuck.
    await until('the group is at rest', async () => (await broker.restore(state, PATIENT)).notes.length === 0);
    await broker.produce('orders', ['last']);
    await broker.waitForGroup('billing', { lag: 0, ...PATIENT });
    expect(await valuesOf(broker, 'invoices')).toEqual(['for last']);
  }
  let open = (): void => {};
  gate = new Promise((resolve) => {
    open = resolve;
  });
  await broker.produce('orders', ['stuck']);
  const { notes } = await broker.restore(state).finally(open);
  expect(notes).toEqual([expect.stringContaining('the group billing was still busy: it had not committed 1 record.')]);
});

test('an application gets the seeds again after each return, whatever the test has done', async () => {
  const seed = { topics: [{ name: 'orders', records: ['tea'] }], groups: [{ id: 'billing', offsets: { orders: 0 } }] };
  const broker = await brokerWith({ topics: ['invoices'], seed });
  await startBilling(broker);
  const state = await broker.remember();
  for (let round = 0; round < 3; round++) {
    await broker.waitForGroup('billing', { lag: 0, ...PATIENT });
    expect(await valuesOf(broker, 'invoices')).toEqual(['for tea']);
    expect((await broker.restore(state)).notes).toEqual([
      expect.stringContaining('billing does not get the offsets of its seed'),
    ]);
  }
});

test('a new topic stays while a remaining member needs it', async () => {
  const broker = await brokerWith();
  const state = await broker.remember();
  for (const topic of ['orders', 'billing-store-changelog', 'other-store-changelog']) await broker.createTopic(topic);
  await consumerOf(kafkaOf(broker), 'billing', 'orders');
  await broker.produce('billing-store-changelog', ['old']);
  const { notes } = await broker.restore(state, { keepMembers: true });
  expect(notes).toEqual([
    expect.stringContaining('the new topic orders is emptied but stays, because the group billing reads it'),
  ]);
  expect(await broker.topics()).toEqual(['billing-store-changelog', 'orders']);
  expect(await valuesOf(broker, 'billing-store-changelog')).toEqual([]);
});
