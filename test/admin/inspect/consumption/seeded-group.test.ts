/** Goal: a wait for the lag of a group that only a seed has made gives its application time to subscribe to another topic. */
import { expect, onTestFinished, test } from 'vitest';
import { KafkaClient } from '../../../../src/client/index.ts';
import { startBroker } from '../../../../src/index.ts';
import { createGroupPoller, mayConsumersStillJoin } from '../../../../src/services/test-api/groups/status.ts';
import { BROKER_HANDLE, diagnosticsSourceOf } from '../../../../src/services/test-api/remote.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';
import { practice } from '../../doctor/harness.ts';

const { consume } = practice();

async function seeded() {
  const broker = await startBroker({
    config: { 'group.initial.rebalance.delay.ms': 0 },
    seed: {
      topics: [{ name: 'orders', records: ['a'] }, 'refunds', '_private'],
      groups: [{ id: 'billing', offsets: { orders: 1 } }],
    },
  });
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  onTestFinished(async () => {
    client.close();
    await broker.close();
  });
  const look = createGroupPoller(
    client,
    'billing',
    { lag: 0 },
    diagnosticsSourceOf([Reflect.get(broker, BROKER_HANDLE)]),
  );
  return { broker, isAwaited: async () => mayConsumersStillJoin(client, await look()) };
}

test('the application is awaited only while another topic has records and no member has come', async () => {
  const { broker, isAwaited } = await seeded();
  await broker.produce('_private', ['a']);
  expect(await isAwaited()).toBe(false);
  await broker.produce('refunds', ['a', 'b']);
  expect(await isAwaited()).toBe(true);
  const consumer = await consume(broker, 'billing', 'refunds');
  expect(await isAwaited()).toBe(false);
  await consumer.disconnect();
});

test('a group for which a client has committed is not awaited', async () => {
  const { broker, isAwaited } = await seeded();
  await broker.produce('refunds', ['a']);
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
  await sendUntilSuccess(broker.bootstrapServers, [8, 8, { groupId: 'billing', topics }]);
  expect(await isAwaited()).toBe(false);
});
