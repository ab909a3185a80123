/** Goal: the screen Topics gets all topics once and then only changes; topics are created, configured, emptied and deleted. */
import { afterEach, expect, test } from 'vitest';
import type { Broker } from '../../../src/index.ts';
import type { TopicDetail, TopicsEvent } from '../../../src/services/web-ui/api.ts';
import type { TopicRetentions } from '../../../src/services/web-ui/topics/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { EventReader } from './event-reader.ts';

const { start } = brokers();
const streams: EventReader[] = [];
afterEach(() => Promise.all(streams.splice(0).map((stream) => stream.close())));

async function open(broker: Broker, path: string): Promise<EventReader> {
  const stream = await EventReader.open(`${broker.url}/_/topics${path}`);
  streams.push(stream);
  return stream;
}

/** The next state of a topic that fits. */
async function topicWith(stream: EventReader, fits: (topic: TopicDetail) => boolean): Promise<TopicDetail> {
  for (;;) {
    const topic = await stream.next<TopicDetail | null>('topic');
    if (topic !== null && fits(topic)) return topic;
  }
}

async function send(broker: Broker, method: string, path: string, body: unknown = {}): Promise<string | undefined> {
  const response = await fetch(`${broker.url}/_/topics${path}`, { method, body: JSON.stringify(body) });
  return ((await response.json()) as { error?: string }).error;
}

test('a browser gets all topics first, then only those that changed', async () => {
  const broker = await start({ page: true, topics: [{ name: 'orders', partitions: 2 }, 'payments'] });
  const stream = await open(broker, '/live');
  const first = await stream.next<TopicsEvent>('topics');
  expect(first.isFirst).toBe(true);
  expect(first.topics.map(({ name, partitionCount }) => [name, partitionCount])).toEqual([
    ['orders', 2],
    ['payments', 1],
  ]);
  await broker.produce('orders', [{ value: 'a' }, { value: 'b' }]);
  const second = await stream.next<TopicsEvent>('topics');
  expect(second).toMatchObject({ isFirst: false, removed: [], topics: [{ name: 'orders', recordCount: 2 }] });
  expect(second.topics[0]?.recordsPerSecond).toBeGreaterThan(0);
  expect(await send(broker, 'DELETE', '/payments')).toBeUndefined();
  for (let removed: readonly string[] = []; !removed.includes('payments');) {
    ({ removed } = await stream.next<TopicsEvent>('topics'));
  }
});

test('thousands of topics arrive in several events', async () => {
  const topics = Array.from({ length: 1001 }, (_, i) => `t${i}`);
  const broker = await start({ page: true, topics });
  const stream = await open(broker, '/live');
  const found = new Set<string>();
  for (let count = 0; found.size < topics.length; count++) {
    const event = await stream.next<TopicsEvent>('topics');
    expect(event.isFirst).toBe(count === 0);
    expect(event.topics.length).toBeLessThanOrEqual(1000);
    for (const { name } of event.topics) found.add(name);
  }
});

test('a topic shows its configs against their defaults, and what is deleted when', async () => {
  const broker = await start({ page: true });
  const configs = { 'retention.ms': '3600000' };
  expect(await send(broker, 'POST', '', { name: 'orders', partitionCount: 3, configs })).toBeUndefined();
  await broker.produce('orders', [{ value: 'a' }]);
  const stream = await open(broker, '/orders/live');
  const topic = await topicWith(stream, ({ recordCount }) => recordCount === 1);
  expect(topic.partitions).toHaveLength(3);
  expect(topic.configs[0]).toMatchObject({
    name: 'retention.ms',
    value: '3600000',
    readable: '1 hour',
    defaultValue: '604800000',
    isSet: true,
  });
  expect(topic.cleanup.join()).toMatch(/^Oldest record: .* expires in (?:\d+ minutes|1 hour)\.$/);
  expect(await send(broker, 'PUT', '/orders/configs', { 'retention.ms': null })).toBeUndefined();
  const reset = await topicWith(stream, ({ configs: [first] }) => first?.isSet === false);
  expect(reset.configs.find(({ name }) => name === 'retention.ms')).toMatchObject({ value: '604800000', isSet: false });
});

test('the list gets the retention of each topic, in the words of the command line', async () => {
  const broker = await start({ page: true, topics: ['orders'] });
  await send(broker, 'POST', '', { name: 'prices', configs: { 'cleanup.policy': 'compact' } });
  const retentions = (await (await fetch(`${broker.url}/_/topics/retention`)).json()) as TopicRetentions;
  expect(Object.fromEntries(retentions)).toEqual({ orders: '7 days', prices: 'compacted' });
});

test('a topic gets partitions, is emptied and deleted', async () => {
  const broker = await start({ page: true, topics: ['orders'] });
  await broker.produce('orders', [{ value: 'a' }]);
  const stream = await open(broker, '/orders/live');
  await topicWith(stream, ({ recordCount }) => recordCount === 1);
  expect(await send(broker, 'POST', '/orders/partitions', { count: 4 })).toBeUndefined();
  expect(await send(broker, 'POST', '/orders/empty')).toBeUndefined();
  await topicWith(stream, ({ recordCount, partitionCount }) => recordCount === 0 && partitionCount === 4);
  expect(await send(broker, 'DELETE', '/orders')).toBeUndefined();
  for (;;) if ((await stream.next('topic')) === null) break;
});

test('a rejection says what is wrong', async () => {
  const broker = await start({ page: true });
  expect(await send(broker, 'POST', '', {})).toBe('a topic needs a name');
  expect(await send(broker, 'POST', '', { name: 'a b' })).toContain("'a b' contains one or more characters");
  expect(await send(broker, 'POST', '', { name: 'a', partitionCount: 0.5 })).toContain('received 0.5');
  expect(await send(broker, 'POST', '', { name: 'a', configs: { 'retention.ms': 'soon' } })).toContain('soon');
  expect(await send(broker, 'DELETE', '/missing')).toBe('there is no topic missing');
  await send(broker, 'POST', '', { name: 'compacted', configs: { 'cleanup.policy': 'compact' } });
  await broker.produce('compacted', [{ key: 'a', value: 'b' }]);
  expect(await send(broker, 'POST', '/compacted/empty')).toContain('Delete the topic and create it again');
});
