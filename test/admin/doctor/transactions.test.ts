/** Goal: when an open transaction holds back a group, the doctor names the transaction and does not blame the application. */
import { expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { fenceProducers } from '../../../src/client/admin/transactions.ts';
import { brokers } from '../../server/broker/harness.ts';
import { RawProducer, stableOffset } from '../../support/raw-transactions.ts';
import { sendRawRequest } from '../../support/side-by-side.ts';
import { until } from '../../support/wait.ts';
import { practice } from './harness.ts';

const { start } = brokers();
const { call } = practice();

/** The doctor sees the broker as another Kafka, so only an old record can show that a group stands. */
async function setUp(values: string[] = []) {
  const records = values.map((value) => ({ value, timestamp: Date.now() - 100_000 }));
  const config = { 'offsets.topic.num.partitions': 1 };
  const { bootstrapServers } = await start({ topics: [{ name: 'orders', partitions: 1, records }], config });
  const { client, doctor, skip } = await call(bootstrapServers);
  const producer = await RawProducer.start(bootstrapServers, 'payer');
  await stableOffset(bootstrapServers, 'invoices', 'orders');
  /** Adds a member that has the partition and commits nothing. */
  const join = (groupId = 'invoices') =>
    until('the member has the partition', async () => {
      const body = { groupId, memberId: 'm', memberEpoch: 0, rebalanceTimeoutMs: 5000, topicPartitions: [] };
      const response = await sendRawRequest(bootstrapServers, [68, 1, { ...body, subscribedTopicNames: ['orders'] }]);
      return JSON.stringify(response).includes('"partitions":[0]');
    });
  const lookTwice = async (groupId = 'invoices') => {
    await doctor.examineGroup(groupId);
    skip(6000);
    return (await doctor.examineGroup(groupId)).filter(({ severity }) => severity !== 'note');
  };
  const command = `ottla transactions --bootstrap-server ${bootstrapServers} forceTerminateTransaction --transactionalId payer`;
  return { bootstrapServers, client, doctor, skip, producer, join, lookTwice, command };
}

test('a transaction holds back a group that has never committed', async () => {
  const { producer, join, lookTwice, command } = await setUp();
  await producer.untilWritten('orders', 'open');
  await join();
  const findings = await lookTwice();
  expect(findings).toMatchObject([{ rule: 'held-by-transaction', command }]);
  expect(findings[0]?.sentence).toContain('orders-0 offset 0 until the transaction of transactional id payer ends');
});

test('the application is not called busy when only a marker lies between its offset and the transaction', async () => {
  const { client, producer, join, lookTwice, command } = await setUp();
  await producer.untilWritten('orders', 'committed');
  await producer.end(true);
  await producer.untilWritten('orders', 'open');
  await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 1 }]);
  await join();
  expect(await lookTwice()).toMatchObject([{ rule: 'held-by-transaction', command }]);
});

test('a new transaction does not hide an application that is stuck at an older record', async () => {
  const { client, doctor, skip, producer, join } = await setUp(['a', 'b']);
  await alterConsumerGroupOffsets(client, 'invoices', [{ topic: 'orders', partition: 0, offset: 0 }]);
  await join();
  skip(-6000);
  await doctor.examineGroup('invoices');
  skip(6000);
  await producer.untilWritten('orders', 'open');
  const rules = (await doctor.examineGroup('invoices')).map(({ rule }) => rule);
  expect(rules).toContain('group-stands-still');
  expect(rules).not.toContain('held-by-transaction');
});

test('offsets in the open transaction of a dead producer hold back their group, and no other', async () => {
  const { bootstrapServers, client, doctor, producer, join, lookTwice, command } = await setUp(['a', 'b']);
  await producer.commitOffset('invoices', 'orders', 1);
  expect(await stableOffset(bootstrapServers, 'invoices', 'orders')).toBe('unstable');
  await join();
  await join('audit');
  const findings = await lookTwice();
  expect(findings).toMatchObject([{ rule: 'offsets-in-transaction', command }]);
  expect(findings[0]?.sentence).toMatch(/transactional id payer.*UNSTABLE_OFFSET_COMMIT/);
  const unknown = [{ rule: 'nothing-committed', severity: 'note' }];
  expect(await doctor.examineGroup('audit')).toMatchObject(unknown);
  await fenceProducers(client, ['payer']);
  await producer.untilMarkersWritten();
  expect(await doctor.examineGroup('invoices')).toMatchObject(unknown);
});

test('a group that has only the marker of a transaction before it is not stalled', async () => {
  const { client, producer, join, lookTwice, skip } = await setUp();
  await producer.untilWritten('orders', 'committed');
  await producer.end(true);
  for (const [groupId, offset] of Object.entries({ invoices: 1, audit: 0 })) {
    await alterConsumerGroupOffsets(client, groupId, [{ topic: 'orders', partition: 0, offset }]);
    await join(groupId);
  }
  skip(100_000);
  expect(await lookTwice()).toEqual([]);
  expect(await lookTwice('audit')).toMatchObject([{ rule: 'group-stands-still' }]);
});
