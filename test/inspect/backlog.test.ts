/** Goal: all of ottla's own views count the same lag, in records that an application would get. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { Doctor } from '../../src/doctor/diagnose.ts';
import { totalLag } from '../../src/doctor/facts.ts';
import { type Broker, startBroker } from '../../src/index.ts';
import { countRecords, LAG_LIMITS } from '../../src/inspect/backlog.ts';
import { topicOverviews } from '../../src/inspect/topic-overview.ts';
import type { GroupDetail, GroupsEvent } from '../../src/page/api.ts';
import { EventReader } from '../page/event-reader.ts';
import { RawProducer } from '../support/raw-transactions.ts';
import { until } from '../support/wait.ts';

let broker: Broker;
let client: KafkaClient;
const WHOLE = { topic: 'orders', partition: 0, offset: 0, endOffset: 9 };

// The offsets: 0 and 1 are committed, 2 is their marker, 3 is aborted, 5 is committed, 7 is aborted, 8 is its marker.
beforeAll(async () => {
  broker = await startBroker({ page: true, topics: ['orders'] });
  client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  const producer = await RawProducer.start(broker.bootstrapServers, 'shop');
  for (const values of [['a', 'b'], ['aborted'], ['c'], ['aborted']]) {
    for (const value of values) await producer.untilWritten('orders', value);
    await producer.end(values[0] !== 'aborted');
  }
  await until(
    'the last marker is written',
    async () => (await topicOverviews(client, [], false))[0]?.openTransactions === 0,
  );
});
afterAll(async () => {
  client.close();
  await broker.close();
});

async function firstEvent<T>(path: string, name: string): Promise<T> {
  const stream = await EventReader.open(`${broker.url}${path}`);
  return stream.next<T>(name).finally(() => stream.close());
}

test.each([
  ['at the start', 0, 3],
  ['within a transaction', 1, 2],
  ['before an aborted transaction', 3, 1],
  ['after its last record', 6, 0],
  ['before the last marker', 8, 0],
  ['beyond the end', 20, 0],
])('a group %s', async (_, offset, lag) => {
  const groupId = `at-${offset}`;
  await alterConsumerGroupOffsets(client, groupId, [{ topic: 'orders', partition: 0, offset }]);
  const doctor = new Doctor(client, { terminal: { command: 'ottla', bootstrapServers: broker.bootstrapServers } });
  const views = async () => {
    const detail = await firstEvent<GroupDetail>(`/_/groups/${groupId}/live`, 'group');
    const { groups } = await firstEvent<GroupsEvent>('/_/groups/live', 'groups');
    return {
      doctor: (await doctor.examine(groupId)).facts.groups.map(totalLag)[0],
      topics: (await topicOverviews(client, [], false))[0]?.readBy.find(({ group }) => group === groupId)?.lag,
      list: groups.find((group) => group.groupId === groupId)?.lag,
      detail: [detail.lag, detail.partitions[0]?.lag],
    };
  };
  // The list is refreshed at intervals, and a view counts offsets when the broker is slow.
  await expect.poll(views, { timeout: 20_000 }).toEqual({ doctor: lag, topics: lag, list: lag, detail: [lag, lag] });
  await broker.waitForGroup(groupId, { lag });
});

test('ottla topics counts the records of a topic without markers and aborted records', async () => {
  expect(await topicOverviews(client, [], false)).toMatchObject([{ topic: 'orders', records: 3 }]);
});

test('past a limit, offsets count, and the result says so', async () => {
  const limited = async (limits: object) => {
    const other = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
    return (
      await countRecords(other, [WHOLE], { ...LAG_LIMITS, timeoutMs: 60_000, ...limits }).finally(() => other.close())
    )(WHOLE);
  };
  expect(await limited({})).toEqual({ count: 3, isExact: true });
  expect(await limited({ maxOffsets: 8 })).toEqual({ count: 9, isExact: false });
  expect(await limited({ maxBytes: 1 })).toEqual({ count: 9, isExact: false });
});
