/** Goal: every screen counts records as `ottla topics` does, without markers, and counting is no traffic and reads nothing twice. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { NO_DIAGNOSTICS } from '../../../src/admin/inspect/diagnostics.ts';
import { topicOverviews } from '../../../src/admin/inspect/overview/topics.ts';
import { RecordCounter } from '../../../src/admin/inspect/record-counter.ts';
import { GroupObserver } from '../../../src/admin/inspect/status/observer.ts';
import { command as topics } from '../../../src/cli/ottla/topics/command.ts';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { STEP_MS } from '../../../src/common/base/metric-history.ts';
import { Connection } from '../../../src/common/network/connection.ts';
import { ApiKey } from '../../../src/common/protocol/api-keys.ts';
import { type Broker, startBroker } from '../../../src/index.ts';
import type {
  GroupDetail,
  LiveStatus,
  OffsetChange,
  TopicDetail,
  TopicsEvent,
} from '../../../src/services/web-ui/api.ts';
import type { ChartData } from '../../../src/services/web-ui/charts/api.ts';
import type { FlowEvent } from '../../../src/services/web-ui/flow/api.ts';
import { RateTracker } from '../../../src/services/web-ui/rates.ts';
import { connectTo, readAll } from '../../support/raw-client.ts';
import { RawProducer } from '../../support/raw-transactions.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { runTool } from '../../support/tool-io.ts';
import { EventReader } from './event-reader.ts';
import { pageServers } from './web-ui-server.ts';

const observerWith = (counter: RecordCounter) =>
  new GroupObserver(NO_DIAGNOSTICS, { command: 'ottla', bootstrapServers: '' }, { counter });

const servePage = pageServers();
const PATIENCE = { interval: 100 };
let broker: Broker;
let client: KafkaClient;
let producer: RawProducer;

async function transact(topic: string, values: string, isCommitted = true): Promise<void> {
  for (const value of values) await producer.untilWritten(topic, value);
  await producer.end(isCommitted);
}

// In `invoices`, 0, 1 and 5 are records, 3 is aborted, and 2, 4 and 6 are markers.
sharedSetup(async () => {
  broker = await startBroker({ page: true, topics: ['invoices'] });
  const properties = { 'bootstrap.servers': broker.bootstrapServers, 'client.id': 'ottla-topics' };
  client = await KafkaClient.create('admin', new Map(Object.entries(properties)));
  producer = await RawProducer.start(broker.bootstrapServers, 'billing');
  await transact('invoices', 'ab');
  await transact('invoices', 'x', false);
  await transact('invoices', 'c');
  await alterConsumerGroupOffsets(client, 'mailer', [{ topic: 'invoices', partition: 0, offset: 1 }]);
  return async () => {
    client.close();
    await broker.close();
  };
});

async function firstEvent<T>(url: string, name: string): Promise<T> {
  const stream = await EventReader.open(url);
  return stream.next<T>(name).finally(() => stream.close());
}

const get = async <T>(url: string, init?: RequestInit): Promise<T> => (await (await fetch(url, init)).json()) as T;

async function withTopic(name: string, configs = {}): Promise<void> {
  await broker.createTopic({ name, configs });
  onTestFinished(() => broker.deleteTopic(name));
}

test.each(['its own page', 'ottla ui'])('%s shows the same numbers on every screen', async (page) => {
  const url = `${page === 'ottla ui' ? await servePage(broker.bootstrapServers) : broker.url}/_`;
  const screens = async () => {
    const [list, topic, flow, status, group] = await Promise.all([
      firstEvent<TopicsEvent>(`${url}/topics/live`, 'topics'),
      firstEvent<TopicDetail>(`${url}/topics/invoices/live`, 'topic'),
      firstEvent<FlowEvent | null>(`${url}/flow/live`, 'flow'),
      firstEvent<LiveStatus>(`${url}/records/live`, 'status'),
      firstEvent<GroupDetail>(`${url}/groups/mailer/live`, 'group'),
    ]);
    const listed = [list, flow].map((event) => event?.topics.find(({ name }) => name === 'invoices'));
    const chart = (await get<ChartData>(`${url}/curves/groups/mailer`)).values.lag?.at(-1);
    return {
      records: [...listed, topic, topic.partitions[0], status].map((shown) => shown?.recordCount),
      aborted: [listed[0], topic, status].map((shown) => shown && 'abortedCount' in shown && shown.abortedCount),
      lags: [group.lag, flow?.edges.find((edge) => edge.group === 'mailer')?.lag, chart],
      isEstimate: topic.isEstimate ?? group.isLagEstimate,
    };
  };
  await expect.poll(screens, PATIENCE).toEqual({ records: [3, 3, 3, 3, 3], aborted: [1, 1, 1], lags: [2, 2, 2] });
  const body = JSON.stringify({ topic: null, partition: null, to: { kind: 'latest' } });
  const preview = { method: 'POST', body, headers: { 'content-type': 'application/json' } };
  expect(await get<OffsetChange[]>(`${url}/groups/mailer/offsets/preview`, preview)).toMatchObject([
    { recordCount: 2 },
  ]);
});

test('a rate leaves out markers and aborted records', async () => {
  const counter = new RecordCounter();
  await topicOverviews(client, ['invoices'], false, observerWith(counter));
  const rates = new RateTracker();
  const rateAt = (second: number, offset: number): number =>
    rates.sampleOffsets('invoices', [{ topic: 'invoices', partition: 0, offset }], counter, second * 1000);
  expect([rateAt(0, 0), rateAt(1, 3), rateAt(2, 5), rateAt(3, 7), rateAt(4, 0)]).toEqual([0, 2, 0, 1, 0]);
});

test("ottla's own reading is no traffic, and that of a consumer without a group is", async () => {
  await runTool(topics, ['--bootstrap-server', broker.bootstrapServers]);
  await broker.records('invoices');
  const connection = await connectTo(broker.bootstrapServers);
  onTestFinished(() => connection.close());
  await readAll(connection, 'invoices', 0);
  const question = { steps: [Math.floor(Date.now() / STEP_MS)], topics: ['invoices'], groupIds: [] };
  const init = { method: 'POST', body: JSON.stringify(question), headers: { 'content-type': 'application/json' } };
  const { sums } = await get<{ sums: { sums: { present: number }[] } }>(`${broker.url}/_/curves/part`, init);
  // The broker also sends the aborted record.
  expect(sums.sums[2]?.present).toBe(4);
  await transact('invoices', 'd');
  const lag = async () =>
    (await firstEvent<FlowEvent | null>(`${broker.url}/_/flow/live`, 'flow'))?.edges.find(
      ({ kind, group }) => kind === 'read' && group === null,
    )?.lag;
  await expect.poll(lag, PATIENCE).toBe(1);
});

test('a counter reads only what is new, and starts again for a new topic of the same name', async () => {
  await withTopic('growing');
  const counter = new RecordCounter();
  const requests = vi.spyOn(Connection.prototype, 'request');
  onTestFinished(() => requests.mockRestore());
  const look = async () => {
    requests.mockClear();
    const [{ records } = {}] = await topicOverviews(client, ['growing'], false, observerWith(counter));
    const bodies = requests.mock.calls.flatMap(([{ apiKey }, , , body]) => (apiKey === ApiKey.Fetch ? [body] : []));
    return [records, ...JSON.stringify(bodies).matchAll(/(?<="fetchOffset":)\d+/g)].map(Number);
  };
  await transact('growing', 'ab');
  expect(await look()).toEqual([2, 0]);
  expect(await look()).toEqual([2]);
  await transact('growing', 'c');
  expect(await look()).toEqual([3, 3]);
  await broker.deleteTopic('growing');
  await broker.createTopic('growing');
  await broker.produce('growing', [...'abcdef']);
  expect((await look())[0]).toBe(6);
});

test('a compacted topic has the records that compaction has left', async () => {
  await withTopic('state', { 'cleanup.policy': 'compact' });
  const counter = new RecordCounter();
  for (const value of 'abc') await broker.produce('state', [{ key: 'k', value }]);
  expect(await topicOverviews(client, ['state'], false, observerWith(counter))).toMatchObject([{ records: 3 }]);
  await broker.compact('state');
  expect(await topicOverviews(client, ['state'], false, observerWith(counter))).toMatchObject([{ records: 1 }]);
});

test('only the end of a huge log is read, and the count of the rest says that it is an estimate', async () => {
  const place = { topic: 'invoices', partition: 0, endOffset: 7 };
  const counter = new RecordCounter();
  await counter.refresh(client, [{ ...place, topicId: '', startOffset: 0, sizeBytes: 1e12 }]);
  expect(counter.count({ ...place, offset: 0 })).toEqual({ count: 6, isExact: false });
  expect(counter.count({ ...place, offset: 6 })).toEqual({ count: 0, isExact: true });
});
