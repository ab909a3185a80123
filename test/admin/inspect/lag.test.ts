/** Goal: all of ottla's own views count the same lag, in records that an application would get. */
import { expect, test } from 'vitest';
import { Doctor } from '../../../src/admin/doctor/diagnose.ts';
import { topicOverviews } from '../../../src/admin/inspect/overview/topics.ts';
import { type CountLimits, RecordCounter } from '../../../src/admin/inspect/record-counter.ts';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { deleteRecords } from '../../../src/client/admin/topics/offsets.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { unwrapResults } from '../../../src/client/results.ts';
import { type Broker, startBroker } from '../../../src/index.ts';
import { readGroupStatus } from '../../../src/services/test-api/groups/status.ts';
import type { GroupDetail, GroupsEvent } from '../../../src/services/web-ui/api.ts';
import { EventReader } from '../../services/web-ui/event-reader.ts';
import { RawProducer } from '../../support/raw-transactions.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { LONG_TIMEOUT, until } from '../../support/wait.ts';

let broker: Broker;
let client: KafkaClient;
const WHOLE = { topic: 'orders', partition: 0, offset: 0, endOffset: 9 };

// In each topic, 0 and 1 are committed, 2 is their marker, 3 is aborted, 5 is committed, 7 is aborted and 8 is its marker.
// `open` also has an open transaction at 9 and 10. `trimmed` starts at 5. `plain` has six records, no transaction, and starts at 4.
sharedSetup(async () => {
  broker = await startBroker({ page: true, topics: ['orders', 'open', 'trimmed', 'plain'] });
  client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  const producer = await RawProducer.start(broker.bootstrapServers, 'shop');
  for (const values of [['a', 'b'], ['aborted'], ['c'], ['aborted']]) {
    for (const topic of ['orders', 'open', 'trimmed'])
      for (const value of values) await producer.untilWritten(topic, value);
    await producer.end(values[0] !== 'aborted');
  }
  await until('the last markers are written', async () =>
    (await topicOverviews(client, [], false)).every(({ openTransactions = 0 }) => openTransactions === 0),
  );
  for (const value of ['d', 'e']) await producer.untilWritten('open', value);
  await broker.produce('plain', [...'abcdef']);
  const deletions = [
    { topic: 'trimmed', partition: 0, beforeOffset: 5 },
    { topic: 'plain', partition: 0, beforeOffset: 4 },
  ];
  unwrapResults(await deleteRecords(client, deletions));
  return async () => {
    client.close();
    await broker.close();
  };
});

async function firstEvent<T>(path: string, name: string): Promise<T> {
  const stream = await EventReader.open(`${broker.url}${path}`);
  return stream.next<T>(name).finally(() => stream.close());
}

test.each([
  ['at the start', 'orders', 0, 3],
  ['within a transaction', 'orders', 1, 2],
  ['before an aborted transaction', 'orders', 3, 1],
  ['after its last record', 'orders', 6, 0],
  ['before the last marker', 'orders', 8, 0],
  ['beyond the end', 'orders', 20, 0],
  ['some markers before an open transaction', 'open', 3, 3],
  ['at the start of an open transaction', 'open', 9, 2],
  ['below the start of a log with transactions', 'trimmed', 1, 1],
  ['below the start of a log without transactions', 'plain', 1, 2],
])('a group %s has the same lag in every interface', async (_, topic, offset, lag) => {
  const groupId = `${topic}-at-${offset}`;
  await alterConsumerGroupOffsets(client, groupId, [{ topic, partition: 0, offset }]);
  const doctor = new Doctor(client, { prefix: { command: 'ottla', bootstrapServers: broker.bootstrapServers } });
  const views = async () => {
    const detail = await firstEvent<GroupDetail>(`/_/groups/${groupId}/live`, 'group');
    const { groups } = await firstEvent<GroupsEvent>('/_/groups/live', 'groups');
    return {
      doctor: (await doctor.examine(groupId)).context.statuses.get(groupId)?.lag,
      testCalls: (await readGroupStatus(client, groupId, { lag: 0 })).lag,
      topics: (await topicOverviews(client, [topic], false))[0]?.readBy.find(({ group }) => group === groupId)?.lag,
      list: groups.find((group) => group.groupId === groupId)?.lag,
      detail: [detail.lag, detail.partitions[0]?.lag],
    };
  };
  // The list is refreshed at intervals, and a view counts offsets when the broker is slow.
  await expect.poll(views).toEqual({ doctor: lag, testCalls: lag, topics: lag, list: lag, detail: [lag, lag] });
  await broker.waitForGroup(groupId, { lag, ...LONG_TIMEOUT });
});

test('ottla topics counts the records of a topic without markers and aborted records', async () => {
  expect(await topicOverviews(client, [], false)).toMatchObject([
    { topic: 'open', records: 5, openTransactions: 1, isEstimate: true },
    { topic: 'orders', records: 3, openTransactions: 0 },
    { topic: 'plain', records: 2 },
    { topic: 'trimmed', records: 1 },
  ]);
});

test('past a limit, offsets count, and the result says so', async () => {
  const limited = async (limits: Partial<CountLimits>) => {
    const counter = new RecordCounter({ maxOffsets: 100, maxBytes: 1_000_000, ...limits });
    await counter.refresh(client, [{ ...WHOLE, topicId: '', startOffset: 0, sizeBytes: null }]);
    return counter.count(WHOLE);
  };
  await expect.poll(() => limited({})).toEqual({ count: 3, isExact: true });
  await expect.poll(() => limited({ maxOffsets: 1 })).toEqual({ count: 8, isExact: false });
  expect(await limited({ maxBytes: 0 })).toEqual({ count: 9, isExact: false });
});
