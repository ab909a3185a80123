/** Goal: Topics and Cluster also show a Kafka that is not in this process, by its protocol alone, as `ottla ui` does. */
import { expect, test } from 'vitest';
import type { ClusterOverview, TopicDetail, TopicsEvent } from '../../../src/services/web-ui/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { EventReader } from './event-reader.ts';
import { pageServers } from './web-ui-server.ts';

const { start } = brokers();
const servePage = pageServers();

async function first<T>(url: string, event: string): Promise<T> {
  const stream = await EventReader.open(url);
  const data = await stream.next<T>(event);
  await stream.close();
  return data;
}

test('offsets, sizes, leaders and the controller come from requests', async () => {
  const kafka = await start({ topics: [{ name: 'orders', partitions: 2, records: ['a', 'b', 'c'] }] });
  const url = `${await servePage(kafka.bootstrapServers)}/_`;
  const { topics } = await first<TopicsEvent>(`${url}/topics/live`, 'topics');
  expect(topics).toMatchObject([{ name: 'orders', partitionCount: 2, recordCount: 3, offline: 0 }]);
  expect(topics[0]?.sizeBytes).toBeGreaterThan(0);
  const topic = await first<TopicDetail>(`${url}/topics/orders/live`, 'topic');
  expect(topic.partitions.map(({ leader, isr }) => [leader, isr])).toEqual([
    [1, [1]],
    [1, [1]],
  ]);
  expect(await first<ClusterOverview>(`${url}/cluster/live`, 'cluster')).toMatchObject({
    offset: null,
    activeController: 1,
    topicCount: 1,
    nodes: [{ id: 1, state: 'running', isController: true, partitionsLed: 2, process: null }],
  });
  const past = await fetch(`${url}/cluster/at?offset=1`);
  expect([past.status, await past.text()]).toEqual([404, expect.stringContaining('only an ottla broker')]);
});

test('the counts include internal topics, which are also counted apart', async () => {
  const kafka = await start({ topics: [{ name: 'orders', partitions: 2 }, '_schemas'] });
  const url = `${await servePage(kafka.bootstrapServers)}/_/cluster/live`;
  expect(await first<ClusterOverview>(url, 'cluster')).toMatchObject({
    topicCount: 2,
    partitionCount: 3,
    internal: { topicCount: 1, partitionCount: 1 },
    nodes: [{ partitionsLed: 3, internal: { partitionsLed: 1 } }],
  });
});

test('a large topic does not hide the partitions of the others', async () => {
  const kafka = await start({ topics: [{ name: 'clicks', partitions: 210 }, 'orders'] });
  const url = `${await servePage(kafka.bootstrapServers)}/_/cluster/live`;
  const { partitions } = await first<ClusterOverview>(url, 'cluster');
  expect(partitions).toHaveLength(200);
  expect(partitions.filter(({ topic }) => topic === 'orders')).toHaveLength(1);
});
