/** Goal: the doctor names a recreated topic and a skip behind a shared client id once, and is silent about finished consumers. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join as joinPath } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findingsForDisplay } from '../../../../src/admin/doctor/display.ts';
import { startBroker } from '../../../../src/index.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';
import { Consumer, metadataOf } from './consumer.ts';
import { PartitionLedger } from './ledger.ts';
import { CONFIG } from './oracle.ts';

/** @param dataDir a directory that already has the topic */
async function brokerWithRecords(dataDir?: string) {
  const kafka = await startBroker({ config: CONFIG, ...(dataDir && { dataDir }) });
  onTestFinished(() => kafka.close());
  const orders = new PartitionLedger('orders', 0);
  const produce = (from: number, to: number) =>
    kafka.produce(
      'orders',
      Array.from({ length: to - from }, (_, i) => `${from + i}`),
    );
  if (dataDir === undefined) await kafka.createTopic({ name: 'orders', partitions: 1 });
  await produce(0, 5);
  const join = async (groupId: string, reset: 'earliest' | 'latest' = 'earliest'): Promise<Consumer> => {
    const settings = { groupId, reset, clientId: 'rdkafka', topics: ['orders'], isChecked: false };
    const consumer = new Consumer({ ...settings, protocol: 'classic', bootstrap: () => kafka.bootstrapServers });
    onTestFinished(() => consumer.disconnect());
    await consumer.askForMemberId();
    await consumer.joinAndSync(new Map([[consumer, [orders]]]));
    return consumer;
  };
  const consume = async (consumer: Consumer): Promise<void> => {
    await consumer.own([orders]);
    await consumer.fetch(orders, 1 << 20);
    consumer.process(orders, Number.POSITIVE_INFINITY);
  };
  const shown = async () =>
    findingsForDisplay(await kafka.doctor()).map((it) => `${it.severity} ${it.rule}: ${it.sentence}`);
  const topicId = async () =>
    (await metadataOf(kafka.bootstrapServers)).topics.find(({ name }) => name === 'orders')?.topicId;
  /** Returns the ids as a finding names them. */
  const recreate = async (): Promise<string> => {
    const oldId = await topicId();
    await sendUntilSuccess(kafka.bootstrapServers, [20, 5, { topicNames: ['orders'], timeoutMs: 60_000 }]);
    await until('the topic is deleted', async () => (await topicId()) === undefined);
    await kafka.createTopic({ name: 'orders', partitions: 1 });
    return `(topic id ${oldId}, now ${await topicId()})`;
  };
  const runOnce = async (groupId: string, reset: 'earliest' | 'latest' = 'earliest', commits = true) => {
    const consumer = await join(groupId, reset);
    await consume(consumer);
    if (commits) await consumer.commit();
    await consumer.leave();
  };
  return { kafka, produce, join, consume, shown, recreate, runOnce };
}

test.each(['earliest', 'latest'] as const)(
  'a console consumer that read from %s and has left is no finding',
  async (reset) => {
    const { kafka, produce, join, consume, shown } = await brokerWithRecords();
    const consumer = await join('console-consumer-1', reset);
    await consume(consumer);
    await consumer.leave();
    await produce(5, 7);
    expect(await shown()).toEqual([]);
    await kafka.applyRetention('orders', { afterMs: 30 * 86_400_000 });
    expect(await shown()).toEqual([]);
  },
);

test.each([
  [
    'latest',
    [expect.stringMatching(/^warning shared-client-id: One of the groups billing and mailer skipped 5 .*client\.id/)],
  ],
  ['earliest', []],
] as const)('two groups with one client id start together, from earliest and from %s', async (reset, expected) => {
  const { produce, join, consume, shown } = await brokerWithRecords();
  const consumers = [await join('billing'), await join('mailer', reset)];
  for (const consumer of consumers) await consume(consumer);
  expect(await shown()).toEqual(expected);
  await produce(5, 7);
  for (const consumer of consumers) await consume(consumer).then(() => consumer.commit());
  expect(await shown()).toEqual(expected);
});

test('records that a running consumer skips in a recreated topic are reported with both topic ids', async () => {
  const { produce, join, consume, shown, recreate } = await brokerWithRecords();
  const consumer = await join('billing');
  await consume(consumer);
  await consumer.commit();
  const ids = await recreate();
  await produce(0, 8);
  await consume(consumer);
  await consumer.commit();
  expect(await shown()).toEqual([
    `warning records-skipped: Group billing skipped 5 records of orders-0: topic orders was deleted and recreated ${ids}.`,
  ]);
});

test.each([true, false])(
  'a topic is recreated under a stopped group, which then skips (commits: %s)',
  async (commits) => {
    const { produce, shown, recreate, runOnce } = await brokerWithRecords();
    await runOnce('billing');
    const ids = await recreate();
    expect(await shown()).toEqual([]);
    await produce(0, 8);
    expect(await shown()).toEqual([
      `note topic-recreated: Group billing has no offsets in topic orders: they were deleted with the topic, which was then recreated ${ids}. With auto.offset.reset=latest, its consumers will skip the records of the new topic.`,
    ]);
    await runOnce('billing', 'latest', commits);
    expect(await shown()).toEqual([
      `warning records-skipped: Group billing skipped 8 records of orders-0: topic orders was deleted and recreated ${ids}.`,
    ]);
  },
);

test('a recreated topic is named for offsets from before a restart', async () => {
  const dataDir = mkdtempSync(joinPath(tmpdir(), 'ottla-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const seed = { topics: [{ name: 'orders', records: ['a'] }], groups: [{ id: 'billing', offsets: { orders: 1 } }] };
  await (await startBroker({ config: CONFIG, dataDir, seed })).close();
  const { produce, shown, recreate } = await brokerWithRecords(dataDir);
  await until('the coordinator has loaded the group', async () => (await shown()).length > 0);
  await recreate();
  await produce(0, 8);
  expect(await shown()).toEqual([expect.stringMatching(/^note topic-recreated: Group billing /)]);
});

test.each([
  ['one group', ['billing', 'billing', 'billing'], true],
  ['a group for each test', ['first', 'second', 'third'], true],
  ['groups that never commit', ['first', 'second', 'third'], false],
])('tests that recreate their topic get no finding about that: %s', async (_, groupIds, commits) => {
  const { produce, shown, recreate, runOnce } = await brokerWithRecords();
  for (const groupId of groupIds) {
    await recreate();
    await produce(0, 3);
    await runOnce(groupId, 'earliest', commits);
    // An application that ends before its first commit leaves a lag.
    const lag = expect.stringMatching(new RegExp(`^warning group-without-members: Group ${groupId} .*Lag: 3`));
    expect(await shown()).toEqual(commits ? [] : [lag, expect.stringMatching(/^note record-uncommitted: /)]);
  }
});

test.each(['clear', 'restore'])('%s ends the finding about a recreated topic', async (call) => {
  const { kafka, produce, shown, recreate, runOnce } = await brokerWithRecords();
  const snapshot = await kafka.remember();
  await runOnce('billing');
  await recreate();
  await (call === 'clear' ? kafka.clear() : kafka.restore(snapshot));
  await produce(0, 3);
  expect(await shown()).toEqual([]);
});
