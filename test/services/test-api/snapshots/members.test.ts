/** Goal: `restore` removes the members that a test has left, and an application of a wider scope goes on working. */
import { expect, onTestFinished, test } from 'vitest';
import { describeConsumerGroups } from '../../../../src/client/admin/groups/describe-groups.ts';
import { listGroups } from '../../../../src/client/admin/groups/list-groups.ts';
import { successfulResults } from '../../../../src/client/results.ts';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../../src/common/protocol/messages/10-find-coordinator.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import type { Broker } from '../../../../src/index.ts';
import { joinAlone } from '../../../support/joined-group.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { LONG_TIMEOUT, until } from '../../../support/wait.ts';
import { valuesOf, withAdmin } from '../seeds/harness.ts';
import { brokerWith, consumerOf, kafkaOf, producerOf } from './harness.ts';

async function memberIds(broker: Broker, groupId: string): Promise<string[]> {
  const described = successfulResults(await withAdmin(broker, (client) => describeConsumerGroups(client, [groupId])));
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
    expect.stringMatching(/^the group billing had 1 member .* has expired; /),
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
  await broker.waitForGroup('billing', { members: 2, ...LONG_TIMEOUT });
  expect(await memberIds(broker, 'billing')).toContain(late);
});

test('a member of the state stays under a new id, and the member of a test beside it goes', async () => {
  const broker = await brokerWith({ topics: ['orders:2'] });
  await consumerOf(kafkaOf(broker), 'billing', 'orders');
  const state = await broker.remember();
  await broker.expireMember('billing');
  await broker.waitForGroup('billing', LONG_TIMEOUT);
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
    expect((await broker.waitForRecords('invoices', 1, LONG_TIMEOUT)).map(({ value }) => value)).toContain(
      `for ${order}`,
    );
    // A machine that stands still for a second makes the group look stuck.
    await until('the group is at rest', async () => (await broker.restore(state, LONG_TIMEOUT)).notes.length === 0);
    await broker.produce('orders', ['last']);
    await broker.waitForGroup('billing', { lag: 0, ...LONG_TIMEOUT });
    expect(await valuesOf(broker, 'invoices')).toEqual(['for last']);
  }
  let open = (): void => {};
  gate = new Promise((resolve) => {
    open = resolve;
  });
  await broker.produce('orders', ['stuck']);
  const { notes } = await broker.restore(state, { timeoutMs: 300 }).finally(open);
  expect(notes).toEqual([expect.stringContaining('the group billing was still busy: it had not committed 1 record.')]);
});

test('an application gets the seeds again after each return, whatever the test has done', async () => {
  const seed = { topics: [{ name: 'orders', records: ['tea'] }], groups: [{ id: 'billing', offsets: { orders: 0 } }] };
  const broker = await brokerWith({ topics: ['invoices'], seed });
  await startBilling(broker);
  const state = await broker.remember();
  for (let round = 0; round < 3; round++) {
    await broker.waitForGroup('billing', { lag: 0, ...LONG_TIMEOUT });
    expect(await valuesOf(broker, 'invoices')).toEqual(['for tea']);
    expect(await broker.restore(state)).toEqual({ notes: [] });
  }
});

test('the results of seeded records that an application has read long ago do not reach a test', async () => {
  const seed = {
    topics: [{ name: 'orders', records: ['old'] }],
    groups: [{ id: 'billing', offsets: { orders: 'latest' } }],
  } as const;
  const broker = await brokerWith({ topics: ['invoices'], seed });
  await startBilling(broker);
  const state = await broker.remember();
  const notes = await until('the group is at rest', async () => {
    const restored = await broker.restore(state);
    return restored.notes.length === 1 && restored.notes;
  });
  expect(notes).toEqual([expect.stringContaining('billing does not get the offsets of its seed')]);
  await broker.produce('orders', ['new']);
  await broker.waitForGroup('billing', { lag: 0, ...LONG_TIMEOUT });
  expect([await valuesOf(broker, 'orders'), await valuesOf(broker, 'invoices')]).toEqual([['old', 'new'], ['for new']]);
});

test.each([true, false])(
  'forgotten members never share the work of a later one, with keepMembers %s',
  async (keepMembers) => {
    const broker = await brokerWith({ topics: ['orders'] });
    const connection = await connectTo(broker.bootstrapServers);
    onTestFinished(() => connection.close());
    await connection.send(findCoordinatorRequest, findCoordinatorResponse, 2, { key: 'billing' });
    const heartbeat = async (memberId: string, memberEpoch = 0) => {
      const joining = { rebalanceTimeoutMs: 300_000, subscribedTopicNames: ['orders'], topicPartitions: [] };
      const request = { groupId: 'billing', memberId, memberEpoch, ...joining };
      return (await connection.send(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, 1, request))
        .errorCode;
    };
    for (const memberId of ['first', 'second', 'third']) {
      const state = await broker.remember();
      await until(`${memberId} has joined`, async () => (await heartbeat(memberId)) === 0);
      if (memberId !== 'first') expect(await heartbeat('first')).toBe(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
      expect(await memberIds(broker, 'billing')).toEqual([memberId]);
      await broker.restore(state, { keepMembers, timeoutMs: 0 });
    }
    // It may be the consumer of an application, so it gets in when nobody else does the work.
    const state = await broker.remember();
    await heartbeat('third', -1);
    expect(await heartbeat('first')).toBe(0);
    await broker.restore(state);
    expect((await withAdmin(broker, listGroups)).groups).toEqual([]);
  },
);

test.each([false, true])(
  'with keepMembers %s, a forgotten consumer that is still polled takes no partition from the next one',
  async (keepMembers) => {
    const broker = await brokerWith({ topics: ['orders'] });
    const state = await broker.remember();
    await consumerOf(kafkaOf(broker, 'forgotten'), 'billing', 'orders');
    await broker.restore(state, { keepMembers });
    // A member that a wait has accepted counts as an application.
    if (!keepMembers) await broker.waitForGroup('billing', LONG_TIMEOUT);
    await consumerOf(kafkaOf(broker, 'next'), 'billing', 'orders');
    const joins = await broker.fault({ api: 'JoinGroup', clientId: 'forgotten' });
    // kafkajs learns of its expiry at the latest when it commits.
    await until('it tries to come back', () =>
      broker.produce('orders', ['tea']).then(async () => (await joins.hits()) > 1),
    );
    await broker.waitForGroup('billing', { lag: 0, ...LONG_TIMEOUT });
    expect(await memberIds(broker, 'billing')).toEqual([expect.stringMatching(/^next-/)]);
  },
);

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
