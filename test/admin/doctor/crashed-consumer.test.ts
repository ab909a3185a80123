/** Goal: after a crash, the doctor shows the record that was fetched and not committed, and a command that skips only that record. */
import { expect, test } from 'vitest';
import { RawProducer } from '../../support/raw-transactions.ts';
import { skipTime } from '../../support/skip-time.ts';
import { LONG_TIMEOUT } from '../../support/wait.ts';
import { shop } from './application.ts';

type Shop = Awaited<ReturnType<typeof shop>>;

const LONG_POLL = { timeout: LONG_TIMEOUT.timeoutMs };

/** Runs a suggested command, and returns its output. */
async function paste(app: Shop, command: string | null | undefined): Promise<string> {
  const { code, stdout, stderr } = await app.ottla(command?.replace(/^\S+ /, '') ?? 'no-command');
  expect(code, stderr).toBe(0);
  return stdout;
}

const skipOf = async (app: Shop) => (await app.findings()).find(({ rule }) => rule === 'record-uncommitted');
const commitsOf = async (app: Shop): Promise<unknown[]> =>
  (await app.group()).partitions.map(({ committed }: { committed: unknown }) => committed);

/** The group has committed the first record of orders-1. The second is bad. */
async function withBadRecord() {
  const app = await shop({ orders: 2 });
  await app.produce('orders', 1, 1);
  await app.runOnce();
  await app.kafka.produce(
    'orders',
    ['bad', 'good'].map((value) => ({ partition: 1, value })),
  );
  return app;
}

test.each([
  ['leaves', 1, 0, 'group-without-members'],
  ['leaves', 1, 3_600_000, 'group-without-members'],
  ['leaves', 3, 0, 'member-crashes'],
  ['is killed', 1, 20_000, 'member-dead'],
])('a consumer that %s %i times, %i ms ago', async (exit, times, agoMs, rule) => {
  const app = await withBadRecord();
  for (let run = 0; run < times; run++) {
    const consumer = await app.start();
    if (exit === 'leaves') await consumer.leave();
    else consumer.disconnect();
  }
  await app.produce('orders', 1, 0);
  skipTime(agoMs);
  await expect.poll(async () => (await app.findings())[0]?.rule, LONG_POLL).toBe(rule);
  const [crash, skip] = await app.findings();
  expect(await paste(app, crash?.command)).toBe('bad\n');
  expect(skip?.sentence).toMatch(/orders-1 offset 1.* never process/);
  expect(skip?.commandPurpose?.includes('stop the consumers')).toBe(rule === 'member-crashes');
  await paste(app, skip?.command);
  expect(await commitsOf(app)).toEqual([0, 2]);
  expect(await skipOf(app)).toBeUndefined();
});

test('a consumer with assign() gets the command too', async () => {
  const app = await shop();
  await app.produce('orders', 3);
  (await app.work(await app.start(['orders'], { protocol: 'assign' }), 1)).disconnect();
  await expect.poll(() => skipOf(app), LONG_POLL).toBeDefined();
  await paste(app, (await skipOf(app))?.command);
  expect(await commitsOf(app)).toEqual([2]);
});

test('a member that has outlived a restart of the broker gets it too', async () => {
  const app = await withBadRecord();
  const consumer = await app.start([]);
  await app.restart();
  consumer.disconnect();
  await consumer.own(app.partitions);
  await consumer.leave();
  expect((await skipOf(app))?.command).toContain('--partition 1 --to 2');
});

test('a running consumer that keeps retrying the record must be stopped first', async () => {
  const app = await withBadRecord();
  const consumer = await app.start();
  for (let attempt = 0; attempt < 4; attempt++) {
    await consumer.own([]);
    await consumer.own(app.partitions);
  }
  await app.group();
  skipTime(60_000);
  await consumer.keepAlive();
  expect(await skipOf(app)).toMatchObject({
    commandPurpose: expect.stringContaining('stop the consumers'),
    command: expect.stringContaining('--partition 1 --to 2'),
  });
});

test('the first record is skipped although the group has no commit', async () => {
  const app = await shop({ orders: 2 });
  await app.produce('orders', 2, 1);
  await (await app.start()).leave();
  await paste(app, (await skipOf(app))?.command);
  expect(await commitsOf(app)).toEqual([null, 1]);
});

test('of several fetched records, the one after the newest commit comes first, and the others are named', async () => {
  const app = await shop({ orders: 2 });
  for (const partition of [0, 1]) await app.produce('orders', 2, partition);
  const consumer = await app.start();
  await consumer.own(app.partitions.slice(1));
  await (await app.work(consumer, 1)).leave();
  expect((await skipOf(app))?.command).toContain('--partition 1 --to 2');
  for (const finding of [(await app.findings())[0], await skipOf(app)])
    expect(finding?.sentence).toContain('may also be at orders-0 offset 0');
});

test.each([
  ['rdkafka', true],
  ['worker', false],
])(
  'the skip for the client %s warns that auto-commit may have included the bad record: %s',
  async (clientId, warns) => {
    const app = await shop();
    await app.produce('orders', 3);
    await (await app.work(await app.start(['orders'], { clientId }), 2)).leave();
    expect((await skipOf(app))?.sentence.includes('check offset 1 first')).toBe(warns);
  },
);

test('a console consumer that leaves records behind has not failed at one', async () => {
  const app = await shop();
  await app.produce('orders', 5);
  await paste(app, 'ottla kafka-console-consumer --topic orders --group shop --from-beginning --max-messages 2');
  expect((await app.group()).verdict).toMatchObject({ kind: 'stopped', lag: 3, place: null });
  expect(await skipOf(app)).toBeUndefined();
});

test('records that a consumer fetched before its first commit are reported when its restart passes them', async () => {
  const app = await shop();
  await app.produce('orders', 5);
  await (await app.start()).leave();
  const passed = /passed 5 records of orders-0 that a consumer had fetched and not committed/;
  const consumer = await app.start(['orders'], { reset: 'latest' });
  expect((await app.ottla('groups shop')).stdout.replaceAll(/\s+/g, ' ')).toMatch(passed);
  await app.produce('orders', 1);
  for (const partition of app.partitions) await consumer.fetch(partition, 1 << 20);
  await app.work(consumer);
  expect(await app.findings()).toMatchObject([{ rule: 'records-skipped', sentence: expect.stringMatching(passed) }]);
});

/** Returns a function that writes one record in a transaction. */
async function transactionsOf(app: Shop) {
  const producer = await RawProducer.start(app.kafka.bootstrapServers, 'writer');
  return async (value: string, isCommitted: boolean): Promise<void> => {
    await producer.untilWritten('orders', value);
    await producer.end(isCommitted);
    await producer.untilMarkersWritten();
  };
}

test('markers and aborted records at the committed offset are not taken for the record', async () => {
  const app = await shop();
  const transact = await transactionsOf(app);
  await transact('aborted', false);
  await (await app.start()).leave();
  await transact('bad', true);
  await transact('good', true);
  // So far the consumer has fetched only offsets without a record.
  expect(await skipOf(app)).toBeUndefined();
  await (await app.start()).leave();
  const [crash, skip] = await app.findings();
  expect(await paste(app, crash?.command)).toBe('bad\n');
  await paste(app, skip?.command);
  expect(await paste(app, 'ottla consume orders --group shop --exit')).toBe('good\n');
});

test('no skip passes an aborted record that a consumer with read_uncommitted gets', async () => {
  const app = await shop();
  const transact = await transactionsOf(app);
  await transact('aborted', false);
  await transact('good', true);
  const crash = async (changes: Parameters<Shop['start']>[1]) => (await app.start(['orders'], changes)).leave();
  await crash({});
  await crash({ groupId: 'audit', clientId: 'auditor', readsUncommitted: true });
  const skips = (await app.findings()).filter(({ rule }) => rule === 'record-uncommitted');
  expect(skips).toMatchObject([{ about: { group: 'shop' }, command: expect.stringContaining('--to 3') }]);
});

test('no skip passes the uncommitted records that a consumer has sought over', async () => {
  const app = await withBadRecord();
  const consumer = await app.start([]);
  for (const partition of app.partitions.slice(1)) {
    consumer.seek(partition, 2);
    await consumer.fetch(partition, 1 << 20);
  }
  consumer.disconnect();
  skipTime(20_000);
  await expect.poll(async () => (await app.group()).verdict.kind, LONG_POLL).toBe('dead');
  expect((await app.group()).verdict.place).toMatchObject({ partition: 1, offset: 2 });
  expect(await skipOf(app)).toBeUndefined();
});

test('the later fetches of another application with the same client id are not those of the ended consumer', async () => {
  const app = await shop();
  await app.produce('orders', 1);
  const other = await app.start(['orders'], { groupId: 'audit' });
  await app.runOnce();
  skipTime(5000);
  for (const _ of [1, 2]) {
    await app.produce('orders', 1);
    for (const partition of app.partitions) await other.fetch(partition, 1 << 20);
  }
  expect((await app.group()).verdict).toMatchObject({ kind: 'stopped', lag: 2, place: null });
});

test('records that are sent after a consumer has left were not fetched by it', async () => {
  const app = await shop();
  const connection = await app.start(['orders'], { groupId: '', protocol: 'assign' });
  const consumer = await app.work(await app.start());
  await app.produce('orders', 1);
  await consumer.leave();
  skipTime(1000);
  for (const partition of app.partitions) await connection.fetch(partition, 1 << 20);
  expect((await app.group()).verdict).toMatchObject({ kind: 'stopped', lag: 1, place: null });
});

test('the command is found among more fetched partitions than are looked up at once', async () => {
  const app = await shop({ orders: 52 });
  const records = app.partitions.flatMap(({ partition }) => ['0', '1'].map((value) => ({ partition, value })));
  await app.kafka.produce('orders', records);
  const consumer = await app.start();
  await consumer.own(app.partitions.slice(-1));
  await (await app.work(consumer, 1)).leave();
  expect((await skipOf(app))?.command).toContain('--partition 51 --to 2');
});

test('the doctor for one topic reports the stopped group although its consumer ended in another', async () => {
  const app = await shop({ orders: 1, refunds: 1 });
  await app.produce('orders', 1);
  await (await app.start()).leave();
  await app.produce('refunds', 1);
  expect((await app.ottla('doctor --topic refunds')).stdout).toContain('Group shop has no active members');
});

test.each(['-shop', 'reset'])('the command works for the group %s', async (groupId) => {
  const app = await shop();
  await app.produce('orders', 2);
  await (await app.start(['orders'], { groupId })).leave();
  await paste(app, (await skipOf(app))?.command);
  const groups = JSON.parse((await app.ottla('groups --json')).stdout);
  expect(groups).toMatchObject([{ group: groupId, lag: 1 }]);
});

test('a record that no consumer has fetched gets no such command, and no fix is promised', async () => {
  const app = await shop({ orders: 2 });
  await app.runOnce();
  await app.produce('orders', 1, 1);
  await app.group();
  skipTime(30_000);
  await app.produce('orders', 1, 0);
  // The oldest record is shown instead.
  expect((await app.findings()).map(({ command }) => command)).toEqual([expect.stringContaining('--partition 1 ')]);
  const { stdout, stderr } = await app.ottla('groups');
  expect(stdout + stderr).toMatch(/For details, run: ottla doctor/);
});
