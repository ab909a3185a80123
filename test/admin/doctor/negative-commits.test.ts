/** Goal: a negative commit, as from kafkajs's `resetOffsets`, means that the group has no offset. */
import { expect, test } from 'vitest';
import { createKafka } from '../../support/kafkajs.ts';
import { coordinatorOf } from '../../support/raw-transactions.ts';
import { sendUntilSuccess } from '../../support/side-by-side.ts';
import { skipTime } from '../../support/skip-time.ts';
import { shop } from './application.ts';

type Shop = Awaited<ReturnType<typeof shop>>;

async function commit({ kafka }: Shop, committedOffset: number): Promise<void> {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }];
  await sendUntilSuccess(await coordinatorOf(kafka.bootstrapServers, 'shop', 0), [8, 8, { groupId: 'shop', topics }]);
}

async function resetWithKafkajs({ kafka }: Shop): Promise<void> {
  const admin = createKafka(kafka.bootstrapServers).admin();
  await admin.resetOffsets({ groupId: 'shop', topic: 'orders', earliest: true }).finally(() => admin.disconnect());
}

const NONE = { read: 0, waiting: 0, skipped: 0, deleted: 0, unknown: 0 };

test.each([
  ['kafkajs', resetWithKafkajs],
  ['a commit of -1', (app: Shop) => commit(app, -1)],
  ['a commit of -1001', (app: Shop) => commit(app, -1001)],
])('after each reset by %s, a group has all records as lag, and loses none', async (_, reset) => {
  const app = await shop();
  await app.produce('orders', 4);
  await reset(app);
  await app.runOnce();
  expect([await app.findings(), (await app.group()).records]).toEqual([[], { ...NONE, read: 4 }]);
  await app.produce('orders', 2);
  await app.runOnce();
  await reset(app);
  expect((await app.group()).records).toEqual({ ...NONE, waiting: 6 });
  await app.runOnce();
  expect([await app.findings(), (await app.group()).records]).toEqual([[], { ...NONE, read: 6 }]);
});

test('a consumer that starts at the end after a negative commit skips records, and loses none', async () => {
  const app = await shop();
  await app.produce('orders', 4);
  await commit(app, -1);
  await app.work(await app.start(['orders'], { reset: 'latest' }));
  expect((await app.group()).verdict.missed).toMatchObject([{ offset: 0, count: 4, cause: 'latest' }]);
});

test.each(['earliest', 'latest'] as const)(
  'a consumer from before a negative commit, with auto.offset.reset=%s, has neither skipped nor failed at a record',
  async (reset) => {
    const app = await shop();
    await app.produce('orders', 4);
    await (await app.work(await app.start(['orders'], { reset }))).leave();
    skipTime(1000);
    await commit(app, -2);
    expect((await app.group()).verdict).toMatchObject({ kind: 'stopped', lag: 4, place: null });
    expect((await app.findings()).map(({ rule }) => rule)).toEqual(['group-without-members']);
  },
);

test('a member that started at the end and never committed does not decide where a reset group begins', async () => {
  const app = await shop();
  await app.produce('orders', 4);
  await (await app.start(['orders'], { reset: 'latest' })).leave();
  expect((await app.group()).records).toEqual({ ...NONE, skipped: 4 });
  skipTime(1000);
  await commit(app, -2);
  expect((await app.group()).records).toEqual({ ...NONE, waiting: 4 });
});

test("kafka-consumer-groups has Kafka's row for the partition, and resets it with --all-topics", async () => {
  const app = await shop();
  await app.produce('orders', 4);
  await commit(app, -2);
  const rowOf = async (options: string) =>
    (await app.ottla(`kafka-consumer-groups --group shop ${options}`)).stdout
      .match(/^shop .*/m)?.[0]
      .trim()
      .split(/ +/);
  expect(await rowOf('--describe')).toEqual(['shop', 'orders', '0', '-', '4', '-', '-', '-', '-']);
  expect(await rowOf('--reset-offsets --all-topics --to-latest --dry-run')).toEqual(['shop', 'orders', '0', '4']);
});

test.each([
  ['--to-current', 2],
  ['--shift-by 1', 3],
])('--all-topics %s moves the other partitions, and leaves that one alone', async (scenario, offset) => {
  const app = await shop({ orders: 2 });
  for (const partition of [0, 1]) await app.produce('orders', 4, partition);
  await (await app.work(await app.start(), 2)).leave();
  await commit(app, -2);
  await app.ottla(`kafka-consumer-groups --group shop --reset-offsets --all-topics ${scenario} --execute`);
  expect((await app.group()).partitions).toMatchObject([{ committed: null }, { committed: offset }]);
});

test('the metrics have no lag for it', async () => {
  const app = await shop();
  const metrics = async () => (await fetch(`${app.kafka.url}/metrics`)).text();
  await commit(app, 0);
  expect(await metrics()).toContain('kafka_consumergroup_lag{');
  await commit(app, -2);
  expect(await metrics()).not.toMatch(/^kafka_consumergroup_(lag|current_offset)/m);
});
