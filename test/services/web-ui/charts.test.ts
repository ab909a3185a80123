/** Goal: charts and positions show what happened before anybody looked, and a gap for the time before the broker started. */
import { expect, onTestFinished, test } from 'vitest';
import { type Clock, systemClock } from '../../../src/common/base/clock.ts';
import { STEP_COUNT, STEP_MS } from '../../../src/common/base/metric-history.ts';
import type { ChartData } from '../../../src/services/web-ui/charts/api.ts';
import { fillChartGaps } from '../../../src/services/web-ui/charts/fill-gaps.ts';
import type { TopicPositions } from '../../../src/services/web-ui/topics/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { ManualClock } from '../../support/clock.ts';
import { joinAlone } from '../../support/joined-group.ts';
import { createKafka } from '../../support/kafkajs.ts';
import { connectTo } from '../../support/raw-client.ts';
import { skipTime } from '../../support/skip-time.ts';
import { LONG_TIMEOUT, untilTrue } from '../../support/wait.ts';
import { pageServers } from './web-ui-server.ts';

const { start } = brokers();
/** The page's wall clock, and its waits between two looks at another Kafka. */
const looks = new ManualClock();
const clock: Clock = {
  nowMs: () => looks.nowMs(),
  monotonicMs: systemClock.monotonicMs,
  schedule: (delayMs, run, isBackground) =>
    (delayMs === STEP_MS && isBackground ? looks : systemClock).schedule(delayMs, run, isBackground),
};
const servePage = pageServers(clock);

test('a topic and a group that nobody watched have charts of their past', async () => {
  const { url } = await start({ page: true });
  const get = async <T>(path: string): Promise<T> => (await (await fetch(`${url}/_/${path}`)).json()) as T;
  const kafka = createKafka(new URL(url).host, { retry: { retries: 10 } });
  const [admin, producer] = [kafka.admin(), kafka.producer()];
  await Promise.all([admin.connect(), producer.connect()]);
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1 }] });
  await producer.send({ topic: 'orders', messages: Array.from({ length: 50 }, () => ({ value: 'tea' })) });
  await admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions: [{ partition: 0, offset: '20' }] });
  await Promise.all([admin.disconnect(), producer.disconnect()]);

  const { values, marks } = await get<ChartData>('curves/groups/billing');
  expect([values.lag?.[0], values.lag?.at(-1)]).toEqual([null, 30]);
  expect(marks.map(({ kind }) => kind)).toContain('rebalance');
  const { groups } = await get<TopicPositions>('topics/orders/positions?group=billing');
  expect(groups[0]?.positions).toMatchObject([{ offset: 20, lag: 30 }]);
  const written = async (): Promise<number> => {
    const rates = (await get<ChartData>('curves/topics/orders')).values.recordsIn ?? [];
    return rates.reduce((sum: number, rate) => sum + (rate ?? 0) * 5, 0);
  };
  skipTime(STEP_MS);
  await expect.poll(written).toBe(50);
  expect((await fetch(`${url}/_/curves/part`, { method: 'POST', body: '{}' })).status).toBe(400);
}, 120_000);

test('the lag chart includes a partition without a commit, as the lag of the group does', async () => {
  const broker = await start({ page: true, topics: [{ name: 'orders', partitions: 2 }] });
  await broker.produce(
    'orders',
    [0, 0, 1, 1, 1].map((partition) => ({ value: 'tea', partition })),
  );
  const kafka = createKafka(broker.bootstrapServers);
  const consumer = kafka.consumer({ groupId: 'billing' });
  onTestFinished(() => consumer.disconnect());
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({ autoCommit: false, eachMessage: async () => {} });
  await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }]);
  await broker.waitForGroup('billing', { members: 1, lag: 4, ...LONG_TIMEOUT });
  const lastPoint = async (): Promise<unknown> =>
    ((await (await fetch(`${broker.url}/_/curves/groups/billing`)).json()) as ChartData).values.lag?.at(-1);
  await expect.poll(lastPoint).toBe(4);
  // kafkajs retries for ten seconds when its broker closes first.
  await consumer.disconnect();
});

test('ottla ui draws what it has seen of offsets, for 15 minutes and 20 names', async () => {
  const kafka = await start({ topics: ['orders'] });
  const url = await servePage(kafka.bootstrapServers);
  const get = async (topic: string): Promise<ChartData> =>
    (await (await fetch(`${url}/_/curves/topics/${topic}`)).json()) as ChartData;
  const lookAfter = async (delayMs: number): Promise<void> => {
    looks.advance(delayMs);
    await untilTrue(() => looks.timerCount > 0);
  };
  expect((await get('orders')).values).toEqual({ recordsIn: [null] });
  await kafka.produce(
    'orders',
    Array.from({ length: 50 }, () => 'tea'),
  );
  await lookAfter(STEP_MS);
  await lookAfter(STEP_MS);
  expect((await get('orders')).values).toEqual({ recordsIn: [null, 10, 0] });
  await lookAfter(STEP_COUNT * STEP_MS);
  expect((await get('orders')).timesMs).toHaveLength(2);

  for (let i = 0; i < 20; i++) expect((await get(`missing-${i}`)).values).toEqual({ recordsIn: [null] });
  expect((await get('orders')).timesMs).toHaveLength(1);
}, 120_000);

test('ottla ui marks a change of the members', async () => {
  const kafka = await start({});
  const url = `${await servePage(kafka.bootstrapServers)}/_/curves/groups/billing`;
  const marks = async (): Promise<unknown> => ((await (await fetch(url)).json()) as ChartData).marks;
  const connection = await connectTo(kafka.bootstrapServers);
  const joining = { groupId: 'billing', protocolType: 'consumer' };
  await joinAlone(connection, joining);
  expect(await marks()).toEqual([]);
  // A static member that joins again gets another id.
  await joinAlone(connection, joining);
  connection.close();
  looks.advance(STEP_MS);
  await expect.poll(marks).toMatchObject([{ kind: 'rebalance' }]);
}, 120_000);

test('an open screen keeps the values and marks of a broker that has died, until they leave the chart', () => {
  const marks = [1, 2].map((timeMs) => ({ timeMs, kind: 'rebalance' as const, text: 'joined' }));
  const earlier = { timesMs: [1, 2, 3], values: { bytesIn: [10, 20, 30] }, marks, notes: [] };
  const later = { timesMs: [2, 3, 4], values: { bytesIn: [null, 31, null] }, marks: [], notes: [] };
  expect(fillChartGaps(later, earlier)).toEqual({
    ...later,
    values: { bytesIn: [20, 31, null] },
    marks: marks.slice(1),
  });
  expect(fillChartGaps(earlier, earlier)).toEqual(earlier);
});
