/** Goal: the page shows records as they arrive, finds old ones, tells all about one record, and writes and exports records. */
import { describe, expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { recordFromJson } from '../../../src/client/record-json.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import type { Broker } from '../../../src/index.ts';
import type {
  RecordDetail,
  RecordGroup,
  RecordLocation,
  RecordSummary,
  RecordsEvent,
  RecordsHistory,
  SearchProgress,
} from '../../../src/services/web-ui/api.ts';
import { avroRecord } from '../../schema-registry/harness.ts';
import { brokers } from '../../server/broker/harness.ts';
import { EventReader } from './event-reader.ts';
import { pageServers } from './web-ui-server.ts';

const { start } = brokers();
const servePage = pageServers();
let looks = 0;
/** Each look at its clock takes a second. */
const serveStalledPage = pageServers({ ...systemClock, monotonicMs: () => 1000 * looks++ });
let laterMs = 0;
const serveLaterPage = pageServers({ ...systemClock, nowMs: () => systemClock.nowMs() + laterMs });

type Served = Pick<Broker, 'url'>;

const urlOf = (broker: Served, path: string): string => `${broker.url}/_/records${path}`;

async function json<T>(broker: Served, path: string): Promise<T> {
  const response = await fetch(urlOf(broker, path));
  const body = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${body}`);
  return JSON.parse(body) as T;
}

async function send(broker: Broker, record: object): Promise<Response> {
  const body = { partition: null, key: null, value: null, headers: [], original: null, ...record };
  return fetch(urlOf(broker, ''), { method: 'POST', body: JSON.stringify(body) });
}

async function written(broker: Broker, record: object): Promise<RecordLocation> {
  const response = await send(broker, record);
  expect(response.status).toBe(200);
  return (await response.json()) as RecordLocation;
}

async function commit(broker: Broker, groupId: string, topic: string, offset: number): Promise<void> {
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  await alterConsumerGroupOffsets(client, groupId, [{ topic, partition: 0, offset }]);
  client.close();
}

const values = (records: readonly RecordSummary[]) => records.map(({ value }) => value);

/** Follows a search to its end, also across its pauses. Returns all found records. */
async function searchAll(broker: Served, query: string, before: string | null = ''): Promise<RecordSummary[]> {
  const found: RecordSummary[] = [];
  for (let cursor = before; cursor !== null;) {
    const parameters = new URLSearchParams({ q: query, ...(cursor === '' ? {} : { before: cursor }) });
    const events = await EventReader.open(urlOf(broker, `/search?${parameters}`));
    for (let isOver = false; !isOver;) {
      const event = await events.next<Partial<RecordsEvent & SearchProgress>>('records', 'progress');
      found.push(...(event.records ?? []));
      isOver = event.isFinished === true || typeof event.nextCursor === 'string';
      if (isOver) cursor = event.nextCursor ?? null;
    }
    await events.close();
  }
  return found;
}

/** The existing records of a tab. The first event has those that were found in time; like the page, this asks for the rest. */
async function historyOf(broker: Served, events: EventReader): Promise<RecordSummary[]> {
  const { records, nextCursor } = await events.next<RecordsHistory>('history');
  return [...records, ...(await searchAll(broker, '', nextCursor))];
}

describe('live records', () => {
  test('a tab gets the newest existing records, and then each new one', async () => {
    const broker = await start({
      page: true,
      topics: [{ name: 'orders', partitions: 2, records: ['old 1', 'old 2'] }],
    });
    const events = await EventReader.open(urlOf(broker, '/live'));
    expect(values(await historyOf(broker, events)).sort()).toEqual(['old 1', 'old 2']);
    expect(await events.next('status')).toMatchObject({ recordCount: 2, topicCount: 1 });
    await written(broker, { topic: 'orders', value: { text: 'new' } });
    const { records } = await events.next<RecordsEvent>('records');
    expect(records).toMatchObject([{ topic: 'orders', key: null, value: 'new', format: 'text' }]);
    await events.close();
  });

  test('records of a topic that is created later arrive, those of internal topics only when they are asked for', async () => {
    const broker = await start({ page: true });
    const events = await EventReader.open(urlOf(broker, '/live'));
    const internal = await EventReader.open(urlOf(broker, '/live?q=topic:__consumer_offsets'));
    expect(await events.next('history')).toMatchObject({ records: [], nextCursor: null });
    await internal.next('history');
    await broker.produce('later', ['first']);
    expect(values((await events.next<RecordsEvent>('records')).records)).toEqual(['first']);
    await commit(broker, 'billing', 'later', 1);
    expect((await internal.next<RecordsEvent>('records')).records[0]).toMatchObject({ topic: '__consumer_offsets' });
    await broker.produce('later', ['second']);
    expect(values((await events.next<RecordsEvent>('records')).records)).toEqual(['second']);
    await events.close();
    await internal.close();
  });

  test('a burst is counted, and only its newest records are sent', async () => {
    const broker = await start({ page: true, topics: ['burst'] });
    const events = await EventReader.open(urlOf(broker, '/live'));
    await events.next('history');
    await broker.produce(
      'burst',
      Array.from({ length: 20_000 }, (_, i) => `${i}`),
    );
    let count = 0;
    let last: RecordSummary | undefined;
    while (count < 20_000) {
      const { records, skipped } = await events.next<RecordsEvent>('records');
      expect(records.length).toBeLessThanOrEqual(2000);
      count += records.length + skipped;
      last = records[0];
    }
    expect(count).toBe(20_000);
    expect(last?.value).toBe('19999');
    await events.close();
  });

  test('only matching records arrive, and an error in the query is told', async () => {
    const broker = await start({ page: true, topics: ['orders'] });
    const events = await EventReader.open(urlOf(broker, `/live?q=${encodeURIComponent('value.total > 10')}`));
    await events.next('history');
    await broker.produce('orders', ['{"total": 9}', '{"total": 11}', 'no JSON']);
    expect(values((await events.next<RecordsEvent>('records')).records)).toEqual(['{"total": 11}']);
    await events.close();
    const wrong = await EventReader.open(urlOf(broker, '/live?q=(a'));
    expect(await wrong.next('problem')).toEqual({ text: 'this "(" has no ")"', at: 0 });
    await wrong.close();
  });
});

describe('a search', () => {
  test('finds all matching records of all partitions, newest first, also after pauses', async () => {
    const topics = ['a', 'b'].map((name) => ({ name, partitions: 3 }));
    const broker = await start({ page: true, topics });
    const firstMs = Date.now() - 1_000_000;
    const records = Array.from({ length: 3000 }, (_, i) => ({
      value: `r${i}`,
      timestamp: firstMs + i,
      partition: i % 3,
    }));
    for (const { name } of topics) {
      await broker.produce(
        name,
        records.filter((_, i) => (i % 2 === 0) === (name === 'a')),
      );
    }
    const expected = records.map(({ value }) => value).reverse();
    expect(values(await searchAll(broker, ''))).toEqual(expected);
    expect(values(await searchAll(broker, 'r1'))).toEqual(expected.filter((value) => value.includes('r1')));
    expect(values(await searchAll(broker, 'topic:b partition:1 r77'))).toEqual(['r775']);
    expect(await searchAll(broker, 'after:5m')).toEqual([]);
  });

  test('a cursor works once, because the search goes on', async () => {
    const broker = await start({ page: true });
    const response = await fetch(urlOf(broker, '/search?before=old'));
    expect(response.status).toBe(410);
    expect(await response.json()).toEqual({ error: 'this search is too old to go on; search again' });
  });
});

test.each([
  ['topic:ordres', 'Topic "ordres" does not exist. Did you mean "orders"?'],
  ['topic:x*', 'No topic matches "x*".'],
  ['topic:orders partition:1', 'Topic "orders" has no partition 1. Its last is 0.'],
  ['topic:orders start:3', 'Offset 3 is out of range: offsets are 0 to 1.'],
  ['start:-1', 'an offset is a number from 0'],
  ['start:2026-13-45', '"start:" needs newest, oldest, an offset, or a time'],
  ['start:1 start:2', 'only one "start:"'],
])('%s has a message', async (query, message) => {
  const broker = await start({ page: true, topics: [{ name: 'orders', partitions: 1, records: ['a', 'b'] }] });
  const events = await EventReader.open(urlOf(broker, `/live?list=${encodeURIComponent(query)}`));
  const { warning, text } = await events.next<Record<string, string>>('history', 'problem');
  expect(warning ?? text).toContain(message);
  await events.close();
});

describe('one record', () => {
  test('has its contents, its batch, its neighbours, its writer and the groups that have read it', async () => {
    const broker = await start({ page: true, topics: ['orders'] });
    await broker.produce('orders', [
      'first',
      { key: 'k', value: '{"id": 1152921504606846976}', headers: { trace: 'abc' } },
    ]);
    await broker.produce('orders', [{ value: Buffer.from([0xff, 0x00]) }]);
    await commit(broker, 'billing', 'orders', 2);
    await commit(broker, 'mail', 'orders', 0);
    const detail = await json<RecordDetail>(broker, '/orders/0/1');
    expect(detail).toMatchObject({
      key: { format: 'text', text: 'k' },
      value: { format: 'json', text: '{"id": 1152921504606846976}', sizeBytes: 27, isCut: false },
      headers: [{ name: 'trace', value: { text: 'abc' } }],
      batch: { baseOffset: 0, recordCount: 2, codec: 'none', isTransactional: false },
      previousOffset: 0,
      nextOffset: 2,
      writer: { address: expect.stringContaining('127.0.0.1') },
      writerUnknown: null,
    });
    expect(detail.command).toMatch(
      /^printf '%s\\t%s\\t%s\\n' trace:abc k '\{"id": 1152921504606846976\}' \| .*kafka-console-producer/,
    );
    expect(await json<RecordGroup[]>(broker, '/orders/0/1/readers')).toEqual([
      { groupId: 'billing', committedOffset: 2, hasRead: true, behind: 0 },
      { groupId: 'mail', committedOffset: 0, hasRead: false, behind: 1 },
    ]);
    const last = await json<RecordDetail>(broker, '/orders/0/2');
    expect(last).toMatchObject({
      key: null,
      value: { format: 'binary', text: null, base64: '/wA=' },
      nextOffset: null,
    });
    expect(last.command).toContain('"valueEncoding":"base64"');
  });

  test('that is not there has a reason', async () => {
    const broker = await start({ page: true, topics: [{ name: 'orders', records: ['one'] }] });
    await expect(json(broker, '/orders/0/5')).rejects.toThrow(
      '404 {"error":"there is no record at offset 5: the partition ends',
    );
    await expect(json(broker, '/orders/7/0')).rejects.toThrow('404 {"error":"there is no partition 7');
    await expect(json(broker, '/orders/0/x')).rejects.toThrow('400');
  });
});

test('a value that was written with a schema is searched and shown as JSON', async () => {
  const broker = await start({ page: true, topics: ['orders'] });
  const schema = avroRecord('Order', { name: 'total', type: 'long' });
  const registered = await fetch(`${broker.url}/subjects/orders-value/versions`, {
    method: 'POST',
    body: JSON.stringify({ schema }),
  });
  expect(await registered.json()).toMatchObject({ id: 1 });
  // The schema's id, and 21 in Avro's form.
  const value = Buffer.from([0, 0, 0, 0, 1, 42]);
  await broker.produce('orders', [{ value }, { value: Buffer.from([0, 0, 0, 0, 9, 42]) }]);
  expect(await searchAll(broker, 'value.total = 21')).toMatchObject([
    { offset: 0, value: '{"total":21}', format: 'avro' },
  ]);
  expect((await json<RecordDetail>(broker, '/orders/0/0')).value).toMatchObject({
    format: 'avro',
    text: '{"total":21}',
    schema: { id: 1, subject: 'orders-value', version: 1 },
  });
  expect((await json<RecordDetail>(broker, '/orders/0/1')).value).toMatchObject({ format: 'binary', schema: null });
});

test('the records of brokers in other processes are read through the Kafka protocol', async () => {
  const broker = await start({ topics: [{ name: 'orders', partitions: 2 }] });
  await broker.produce('orders', [
    { value: 'old 1', partition: 0 },
    { value: 'old 2', partition: 1 },
  ]);
  const outside = { url: await servePage(broker.bootstrapServers) };
  const events = await EventReader.open(urlOf(outside, '/live'));
  expect(values(await historyOf(outside, events)).sort()).toEqual(['old 1', 'old 2']);
  await broker.produce('orders', [{ value: 'new', partition: 0 }]);
  expect(values((await events.next<RecordsEvent>('records')).records)).toEqual(['new']);
  expect(values(await searchAll(outside, 'old'))).toEqual(['old 2', 'old 1']);
  expect(await json<RecordDetail>(outside, '/orders/0/1')).toMatchObject({ previousOffset: 0, writer: null });
  await events.close();
});

test('a few records are shown, not only counted, even when the time for reading is over at once', async () => {
  const broker = await start({ topics: [{ name: 'orders', records: ['old'] }] });
  const events = await EventReader.open(urlOf({ url: await serveStalledPage(broker.bootstrapServers) }, '/live'));
  expect(values((await events.next<RecordsHistory>('history')).records)).toEqual(['old']);
  await broker.produce('orders', ['new']);
  expect(await events.next('records')).toMatchObject({ records: [{ value: 'new' }], skipped: 0 });
  await events.close();
});

describe('sending', () => {
  test('a record can be sent again with changes, and what is unchanged keeps its bytes', async () => {
    const broker = await start({ page: true, topics: [{ name: 'orders', partitions: 3 }] });
    const bytes = Buffer.from([0xff, 0, 1]);
    await broker.produce('orders', [{ key: 'k', value: bytes, headers: { trace: 'abc' }, partition: 1 }]);
    const original = { topic: 'orders', partition: 1, offset: 0 };
    const place = await written(broker, {
      topic: 'orders',
      partition: 2,
      key: { text: 'other' },
      value: { isUnchanged: true },
      headers: [{ name: 'trace', value: { isUnchanged: true, originalIndex: 0 } }],
      original,
    });
    expect(place).toEqual({ topic: 'orders', partition: 2, offset: 0 });
    const sent = (await broker.records('orders')).find(({ partition }) => partition === 2);
    expect([sent?.key, sent?.valueBytes]).toEqual(['other', bytes]);
    await written(broker, { topic: 'orders', partition: 0, key: { text: 'k' } });
    expect((await json<RecordDetail>(broker, '/orders/0/0')).value).toBe(null);
  });

  test('the edited text of a record with a schema is encoded with it', async () => {
    const broker = await start({ page: true, topics: [{ name: 'orders', partitions: 1 }] });
    const schema = avroRecord('Order', { name: 'total', type: ['double', 'long'] });
    const body = JSON.stringify({ schema });
    await fetch(`${broker.url}/subjects/orders-value/versions`, { method: 'POST', body });
    // The long 21 with the schema in front, and with its GUID in a header.
    const payload = Buffer.from([2, 42]);
    const { guid } = (await (await fetch(`${broker.url}/schemas/ids/1`)).json()) as { guid: string };
    const header = Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex');
    await broker.produce('orders', [
      { value: Buffer.concat([Buffer.from([0, 0, 0, 0, 1]), payload]) },
      { value: payload, headers: { __value_schema_id: header, trace: 'abc' } },
    ]);
    for (const offset of [0, 1]) {
      const { value, headers } = await json<RecordDetail>(broker, `/orders/0/${offset}`);
      expect(value?.text).toBe('{"total":21}');
      const place = await written(broker, {
        topic: 'orders',
        value: { text: '{"total": 9007199254740993}', schemaId: value?.schema?.id },
        headers: headers.map(({ name }, originalIndex) => ({ name, value: { isUnchanged: true, originalIndex } })),
        original: { topic: 'orders', partition: 0, offset },
      });
      const sent = await json<RecordDetail>(broker, `/orders/0/${place.offset}`);
      expect(sent.value).toMatchObject({ text: '{"total":9007199254740993}', schema: { id: 1 } });
      // The schema stays named where it was: in front of the bytes, or in the header.
      const bytes = Buffer.from(sent.value?.base64 ?? '', 'base64');
      expect(bytes.toString('hex')).toBe(`${offset === 0 ? '0000000001' : ''}028280808080808020`);
      expect(sent.headers).toEqual(headers);
    }
    const rejected = await send(broker, { topic: 'orders', value: { text: '{"total":"x"}', schemaId: 1 } });
    expect([rejected.status, await rejected.json()]).toMatchObject([
      400,
      { error: expect.stringContaining('the value does not fit its schema: total: ') },
    ]);
  });

  test('a wrong record is rejected with the reason, and no topic is created', async () => {
    const broker = await start({ page: true, topics: ['orders'] });
    const rejection = async (record: object) => {
      const response = await send(broker, record);
      return [response.status, ((await response.json()) as { error: string }).error];
    };
    expect(await rejection({ topic: 'ordres' })).toEqual([404, 'there is no topic "ordres"']);
    expect(await rejection({ topic: 'orders', partition: 9 })).toEqual([400, expect.stringContaining('received 9')]);
    expect(await rejection({ topic: 'orders', key: 5 })).toEqual([400, expect.stringContaining('"key" must be null')]);
    expect(await rejection({ topic: 'orders', value: { isUnchanged: true } })).toEqual([400, expect.any(String)]);
    expect(await rejection({})).toEqual([400, '"topic" must be the name of a topic, received undefined']);
  });
});

test('an export has the matching records as lines of JSON that ottla produce can read, oldest first', async () => {
  const broker = await start({ page: true, topics: ['orders'] });
  await broker.produce('orders', ['tea 1', 'coffee', { key: 'k', value: null }, 'tea 2']);
  const response = await fetch(urlOf(broker, '/export?q=topic:orders%20not%20coffee'));
  expect(response.headers.get('Content-Disposition')).toBe('attachment; filename="records.ndjson"');
  const lines = (await response.text()).trimEnd().split('\n');
  expect(lines.map((line) => recordFromJson(line).value?.toString() ?? null)).toEqual(['tea 1', null, 'tea 2']);
  expect((await fetch(urlOf(broker, '/export?q=(a'))).status).toBe(400);
});

test.each([
  ['q', 'start:failed', ['start:failed']],
  ['q', 'start:2', ['start:2']],
  ['q', 'start:oldest', ['start:oldest']],
  ['list', 'start:failed', ['start:failed']],
  ['list', 'start:failed start:oldest', ['start:failed']],
  ['list', 'start:oldest', ['start:failed', 'start:2', 'start:oldest']],
])('%s=%s finds %j', async (parameter, query, expected) => {
  const records = ['start:failed', 'start:2', 'start:oldest'];
  const broker = await start({ page: true, topics: [{ name: 'jobs', partitions: 1, records }] });
  const parameters = new URLSearchParams({ [parameter]: query });
  const exported = await (await fetch(urlOf(broker, `/export?${parameters}`))).text();
  expect(exported.match(/start:\w+/g)).toEqual(expected);
  const events = await EventReader.open(urlOf(broker, `/live?${parameters}`));
  expect(values((await events.next<RecordsHistory>('history')).records)).toEqual(expected);
  await events.close();
});

test('a resumed search still takes "start:" as text', async () => {
  const records = ['other', ...Array<string>(150).fill('start:2')];
  const broker = await start({ page: true, topics: [{ name: 'jobs', partitions: 1, records }] });
  expect(values(await searchAll(broker, 'start:2'))).toEqual(records.slice(1));
});

test('a resumed search keeps the meaning of its relative times', async () => {
  const broker = await start({ topics: [{ name: 'jobs', partitions: 1, records: Array<string>(150).fill('a') }] });
  const page = { url: await serveLaterPage(broker.bootstrapServers) };
  const events = await EventReader.open(urlOf(page, '/live?q=after:10m'));
  const { records, nextCursor } = await events.next<RecordsHistory>('history');
  await events.close();
  laterMs += 3_600_000;
  expect([...records, ...(await searchAll(page, 'after:10m', nextCursor))]).toHaveLength(150);
});

test('the status has the total of the chosen topic', async () => {
  const broker = await start({
    page: true,
    topics: ['a', 'b'].map((name) => ({ name, partitions: 1, records: ['x'] })),
  });
  const events = await EventReader.open(urlOf(broker, '/live?q=topic:b'));
  expect(await events.next('status')).toMatchObject({ recordCount: 2, topic: { name: 'b', recordCount: 1 } });
  await events.close();
});
