/** Goal: records that were deleted before a group committed them are reported, also when it is unknown whether it fetched them. */
import { expect, test } from 'vitest';
import { RawProducer } from '../../support/raw-transactions.ts';
import { skipTime } from '../../support/skip-time.ts';
import { shop } from './application.ts';

/** The group has committed 4 records, and more have arrived. */
async function withLag(count = 7) {
  const app = await shop();
  await app.produce('orders', 4);
  await app.runOnce();
  await app.produce('orders', count);
  return app;
}

type Shop = Awaited<ReturnType<typeof shop>>;

const fetchAndLeave = async (app: Shop) => (await app.start()).leave();
const expire = (app: Shop) => app.expire('orders');
const restart = (app: Shop) => app.restart();
const reset = (app: Shop) => app.ottla('groups reset shop --to start -y');

test.each([
  ['after a restart', 7, [restart, expire]],
  ['before a restart', 7, [expire, restart]],
  ['after a restart', 1, [restart, expire]],
  ['after a fetch', 7, [fetchAndLeave, expire]],
  ['after a fetch', 1, [fetchAndLeave, expire]],
  ['after a fetch and a restart', 7, [fetchAndLeave, restart, expire]],
  ['between a restart and a reset', 7, [restart, expire, reset]],
])('the doctor warns of records that expired %s (%i)', async (_, count, steps) => {
  const app = await withLag(count);
  for (const step of steps) await step(app);
  await app.produce('orders', 2);
  await app.runOnce();
  const lost = new RegExp(`${count} records? of orders-0 (were|was) deleted before the group committed`);
  expect(await app.findings()).toMatchObject([
    {
      rule: 'records-deleted-unread',
      severity: 'warning',
      sentence: expect.stringMatching(lost),
      evidence: [expect.stringContaining('orders-0 from offset 4')],
    },
  ]);
  expect((await app.group()).records).toMatchObject({ deleted: 0, skipped: 0 });
  expect((await app.ottla('groups shop')).stdout.replaceAll(/\s+/g, ' ')).toMatch(lost);
});

test('the warning becomes a note after 15 minutes', async () => {
  const app = await withLag();
  for (const step of [fetchAndLeave, expire, reset]) await step(app);
  expect(await app.findings()).toMatchObject([{ rule: 'records-deleted-unread', severity: 'warning' }]);
  skipTime(16 * 60_000);
  expect(await app.findings()).toMatchObject([{ rule: 'records-deleted-unread', severity: 'note' }]);
});

test('the marker of a transaction that expires after the last commit is not reported', async () => {
  const app = await shop();
  const producer = await RawProducer.start(app.kafka.bootstrapServers, 'writer');
  await producer.untilWritten('orders', '0');
  await producer.end(true);
  await producer.untilMarkersWritten();
  await app.ottla('groups reset shop --create --topic orders --to 1 -y');
  await fetchAndLeave(app);
  await expire(app);
  expect(await app.group()).toMatchObject({ partitions: [{ committed: 1 }], records: { unknown: 1 } });
  expect((await app.findings()).filter(({ severity }) => severity !== 'note')).toEqual([]);
});

test('a member that outlives a restart, and is then overtaken by retention, is reported', async () => {
  const app = await withLag(2);
  await app.produce('orders', 1);
  await app.produce('orders', 5);
  const consumer = await app.start([]);
  await app.restart();
  consumer.disconnect();
  await consumer.own(app.partitions);
  await app.work(consumer);
  await expire(app);
  await app.produce('orders', 1);
  for (const partition of app.partitions) for (const _ of [1, 2]) await consumer.fetch(partition, 1);
  await app.work(consumer);
  expect(await app.findings()).toMatchObject([{ evidence: ['6 records in orders-0 from offset 6'] }]);
});

test.each([1, 12])('records that expire in %i steps after their commit are not reported', async (steps) => {
  const app = await withLag();
  const consumer = await app.start();
  await app.restart();
  consumer.disconnect();
  await (await app.work(consumer)).leave();
  for (let step = 0; step < steps; step++) {
    await expire(app);
    await app.produce('orders', 1);
    await app.runOnce();
  }
  expect((await app.group()).records.unknown).toBeGreaterThan(0);
  expect(await app.findings()).toEqual([]);
});

test('without such a fact, only JSON has doubts about a healthy group', async () => {
  const app = await withLag();
  await app.restart();
  await app.work(await app.start());
  for (const line of ['groups', 'groups shop', 'doctor', 'doctor --group shop', 'wait --group shop --lag 0']) {
    const { stdout, stderr, code } = await app.ottla(line);
    expect([code, stdout + stderr], line).toEqual([0, expect.not.stringMatching(/unknown|whether/)]);
  }
  expect((await app.group()).records.unknown).toBe(4);
  expect((await app.ottla('doctor --json')).stdout).toContain('records-not-known');
});
