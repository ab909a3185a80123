/** Goal: a field column shows the values that a search for the field compares, in stored, new and reread records. */
import { expect, test } from 'vitest';
import { formatField } from '../../../src/admin/inspect/search/field-names.ts';
import { type Broker, startBroker } from '../../../src/index.ts';
import type { RecordSummary, RecordsEvent, RecordsHistory } from '../../../src/services/web-ui/api.ts';
import { readListOptions } from '../../../src/services/web-ui/records/list-options.ts';
import { parseListQuery } from '../../../src/services/web-ui/records/list-query.ts';
import { createKafka } from '../../support/kafkajs.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { EventReader } from './event-reader.ts';
import { pageServers } from './web-ui-server.ts';

const servePage = pageServers();
let broker: Broker;
sharedSetup(async () => {
  broker = await startBroker({ page: true, topics: ['headers', 'live', { name: 'rows', partitions: 2 }] });
  return () => broker.close();
});

const post = (path: string, body: object, url = broker.url) =>
  fetch(url + path, { method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json' } });
const textsOf = (record?: RecordSummary) => record?.cells?.map((cell) => cell && `${cell.kind} ${cell.text}`);

async function lastCells(topic: string, columns: readonly string[], query = '') {
  const response = await post('/_/records/page', { topic, columns, query, nowMs: 0, offsets: {}, direction: 'newer' });
  return textsOf(((await response.json()) as RecordsEvent).records.at(-1));
}

test.each([
  [`{"pad":"${'x'.repeat(999)}","a":{"b":9223372036854775807}}`, 'value.a.b', 'number 9223372036854775807'],
  ['{"a":[{"b":1},{},{"b":"x"}]}', 'value.a[*].b', 'json 1, "x"'],
  ['["x"]', 'value[*]', 'json "x"'],
  ['[1,2.50]', 'value[-1]', 'number 2.50'],
  ['{"a":{\n  "b": 1\n}}', 'value.a', 'json {"b": 1}'],
  ['{"a":"K\\u00f6ln"}', 'value.a', 'string Köln'],
  ['{"a":null}', 'value.a', 'json null'],
  ['{"a":"null"}', 'value.a', 'json "null"'],
  ['{"a":""}', 'value.a', 'json ""'],
  [`{"a":"x${'🍵'.repeat(99)}"}`, 'value.a', `string x${'🍵'.repeat(59)}…`],
  ['{"a":"x "}', 'value.a', 'json "x "'],
  ['{}', 'value.constructor', null],
  ['text', 'value.a', null],
  [null, 'value.a', null],
  [null, 'key.id', 'number 7'],
])('JSON value %# has its exact cell', async (value, column, cell) => {
  await broker.produce('json', [{ key: '{"id":7}', value }]);
  expect(await lastCells('json', [column])).toEqual([cell]);
});

test.each(['a.b', 'a b', `"'`, 'a,b', '__proto__', '<b>', '\\', '\n', '', '*', '0', ']'])(
  'the field %j is one column, whether added or searched',
  async (name) => {
    await broker.produce('names', [`{"a":{"b":1},${JSON.stringify(name)}:2}`]);
    const column = formatField({ part: 'value', steps: [name] });
    expect(await lastCells('names', [column], `${column} = 2`)).toEqual(['number 2']);
  },
);

test('repeated and binary headers show all their values', async () => {
  const producer = createKafka(broker.bootstrapServers).producer();
  await producer.connect();
  await producer.send({
    topic: 'headers',
    messages: [{ value: '', headers: { hop: ['a', 'b'], 'x= y': 'z', n: Buffer.of(0, 3) } }],
  });
  await producer.disconnect();
  expect(await lastCells('headers', ['header:x= y', 'header:n', 'header:none'], 'header:hop=b')).toEqual([
    'json "a", "b"',
    'string z',
    'binary 0x0003',
    null,
  ]);
});

const AVRO_FIELDS = ['order_id', 'total'].map((name) => ({ name, type: ['null', 'long'] }));
test.each([
  [
    'AVRO',
    JSON.stringify({ type: 'record', name: 'R', fields: AVRO_FIELDS }),
    '02feffffffffffffffff0100',
    ['number 9223372036854775807', 'json null'],
  ],
  [
    'PROTOBUF',
    'syntax = "proto3"; message M { int64 order_id = 1; int32 total = 2; }',
    '0008ffffffffffffffff7f',
    ['string 9223372036854775807', 'number 0'],
  ],
])('%s cells have all digits, and the values of unions and defaults', async (schemaType, schema, hex, cells) => {
  const { id } = (await (await post(`/subjects/${schemaType}-value/versions`, { schemaType, schema })).json()) as {
    id: number;
  };
  await broker.produce(schemaType, [{ value: Buffer.of(0, 0, 0, 0, id, ...Buffer.from(hex, 'hex')) }]);
  expect(await lastCells(schemaType, ['value.order_id', 'value.total'])).toEqual(cells);
});

test('hidden, invalid and surplus columns are left out, the last two with a note', async () => {
  const many = Array.from({ length: 12 }, (_, i) => `value[${i}]`);
  const options = { columns: ['total', `value.${'x'.repeat(300)}`, ...many], hiddenColumns: ['value.b'] };
  const { columns, notes } = await parseListQuery('value["a"] > 1 value.a < 5 value.b:*', 0, options);
  expect(columns.map(({ name }) => name)).toEqual(['value.a', ...many.slice(0, 9)]);
  expect(notes).toEqual(['"total" is not a field', 'at most 250', 'first 10'].map((it) => expect.stringContaining(it)));
});

test('a URL may spell a column in any way, and only those of the search are marked', async () => {
  const options = readListOptions(new URLSearchParams('hide=value["a"]&column=value["c"]'));
  expect((await parseListQuery('value.a:1 value.b:1', 0, options)).columns).toEqual([
    { name: 'value.b', isSearched: true },
    { name: 'value.c', isSearched: false },
  ]);
});

test('tabs with the same search get new records with their own columns', async () => {
  const tabs = await Promise.all(
    ['a', 'b'].map((name) => EventReader.open(`${broker.url}/_/records/live?list=&topic=live&column=value.${name}`)),
  );
  for (const tab of tabs) await tab.next<RecordsHistory>('history');
  await broker.produce('live', ['{"a":1,"b":2}']);
  const events = await Promise.all(tabs.map((tab) => tab.next<RecordsEvent>('records').finally(() => tab.close())));
  expect(events.map(({ records }) => textsOf(records[0]))).toEqual([['number 1'], ['number 2']]);
});

test('rows are reread in the requested order, without those that are gone or do not match', async () => {
  for (let n = 0; n < 12; n += 4)
    await broker.produce(
      'rows',
      [0, 1, 2, 3].map((i) => ({ value: `[${n + i},"${'x'.repeat(20_000)}"]`, partition: i % 2 })),
    );
  const records = [11, 0, 99, 3, 10, 2, 4, -2].map((n) => ({ topic: 'rows', partition: n & 1, offset: n >> 1 }));
  const body = { query: 'value[0] != 4', nowMs: 0, records };
  for (const url of [broker.url, await servePage(broker.bootstrapServers)]) {
    const rows = (await (await post('/_/records/rows', body, url)).json()) as RecordSummary[];
    expect(rows.map(({ cells }) => cells?.[0]?.text)).toEqual(['11', '0', '3', '10', '2']);
  }
  for (const invalid of [
    { records: [null] },
    { records: Array(2001).fill(records[0]) },
    { columns: [1] },
    { topic: 1 },
  ])
    expect((await post('/_/records/rows', { ...body, ...invalid })).status).toBe(400);
});
