/** Goal: Faust and Quix Streams are assigned their changelogs, and never commit them. That is no lag, but a stall on their input is one. */
import { describe, expect, test } from 'vitest';
import type { FlowEvent } from '../../../src/services/web-ui/flow/api.ts';
import { EventReader } from '../../services/web-ui/event-reader.ts';
import { skipTime } from '../../support/skip-time.ts';
import { LONG_TIMEOUT, until } from '../../support/wait.ts';
import { shop } from './application.ts';

describe.each([
  ['Faust', 'shop-counts-changelog'],
  ['Quix Streams', 'changelog__shop--orders--default'],
])('an application like %s', (_, changelog) => {
  /** It has restored its state, processed its input, and written more state. */
  async function running() {
    const app = await shop({ orders: 1, [changelog]: 1 });
    await app.produce('orders', 3);
    const consumer = await app.start();
    await consumer.own(app.partitions.slice(0, 1));
    await app.work(consumer);
    await app.produce(changelog, 3);
    skipTime(60_000);
    await consumer.keepAlive();
    return { app, consumer };
  }

  test('is caught up, and has no lag after it has stopped', async () => {
    const { app, consumer } = await running();
    expect(await app.findings()).toEqual([]);
    expect(await app.group()).toMatchObject({ lag: 0, verdict: { kind: 'caught-up', lag: 0 } });
    await app.kafka.waitForGroup('shop', { lag: 0, ...LONG_TIMEOUT });
    const page = await EventReader.open(`${app.kafka.url}/_/flow/live`);
    const flow = await until(
      'the flow has loaded',
      async () => (await page.next<FlowEvent | null>('flow')) ?? undefined,
    );
    await page.close();
    expect(flow.edges.filter(({ lag, stuck }) => lag || stuck)).toEqual([]);
    await consumer.leave();
    expect([await app.findings(), (await app.group()).lag]).toEqual([[], 0]);
  });

  test('is stalled when it stops at its input', async () => {
    const { app } = await running();
    await app.produce('orders', 2);
    await app.group();
    skipTime(60_000);
    expect((await app.group()).verdict).toMatchObject({ kind: 'standing', lag: 2, place: { topic: 'orders' } });
  });
});

test.each([
  ["another application's changelog", { orders: 1, 'stock-counts-changelog': 1 }],
  ["the changelog of a group whose name begins like this one's", { orders: 1, 'changelog__shop2--orders--default': 1 }],
  ['an input that begins with the name of the group', { orders: 1, 'shop-refunds': 1 }],
  ['an only input with the name of a changelog', { 'shop-db-changelog': 1 }],
])('%s has lag', async (_, topics) => {
  const app = await shop(topics);
  await app.produce(Object.keys(topics).at(-1) ?? '', 3);
  await app.start();
  expect((await app.group()).lag).toBe(3);
});

test('a changelog in which the group commits has lag', async () => {
  const app = await shop({ orders: 1, 'shop-db-changelog': 1 });
  await app.produce('shop-db-changelog', 3);
  await app.work(await app.start(), 1);
  expect((await app.group()).lag).toBe(2);
});
