/** Goal: a seed arrives exactly as it was written, or is rejected with its place before anything is written. */
import { describe, expect, test } from 'vitest';
import { listTopics } from '../../../../src/client/admin/topics/list-topics.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { NO_RETENTION_CHECK } from '../../../support/batches.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { committed, seedFile, valuesOf, withAdmin } from './harness.ts';

let broker: Broker;
sharedSetup(async () => {
  broker = await startBroker({ schemaRegistry: true, config: NO_RETENTION_CHECK });
  return () => broker.close();
});

const post = async (body: string) => {
  const response = await fetch(`${broker.url}/ottla/v1/seed`, { method: 'POST', body });
  return { status: response.status, json: await response.json() };
};
const ORDER = '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}';

describe('a seed arrives exactly', () => {
  test('scalars, members, bytes and nulls of YAML', async () => {
    const result = await broker.seed(
      seedFile(`
x-base: &base { z: 1.10, 2: 9007199254740993 }
topics:
  - name: 007
    records:
      - 1.10
      - { key: 007, value: no, headers: { b: 1e3, 1: ~ } }
      - value: { <<: *base, a: [007, no, 1e3, "1", true, ~, -0.0] }
      - { key: !!binary /wA=, value: null }
      - { key: '', valueBytes: AP8= }
      - value: !!str null
      - value: |
          two
          lines
`),
    );
    expect(result).toEqual({ topics: 1, schemas: 0, records: 7, groups: 0 });
    const records = await broker.records('007');
    expect(records.map(({ value }) => value).toSpliced(4, 1)).toEqual([
      '1.10',
      'no',
      '{"z":1.10,"2":9007199254740993,"a":["007","no",1e3,"1",true,null,-0.0]}',
      null,
      'null',
      'two\nlines\n',
    ]);
    expect(records.map(({ keyBytes }) => keyBytes?.toString('hex')).slice(0, 5)).toEqual([
      undefined,
      '303037',
      undefined,
      'ff00',
      '',
    ]);
    expect(records[1]?.headers).toEqual({ b: '1e3', 1: null });
    expect(records[4]?.valueBytes).toEqual(Buffer.from([0, 255]));
  });

  test('the body of POST /seed', async () => {
    const value = '{"b":1.10,"1":9007199254740993,"c":"\\u00e4"}';
    expect(await post(`{"topics": [{"name": "posted", "records": [{"value": ${value}}]}]}`)).toMatchObject({
      status: 200,
    });
    expect(await valuesOf(broker, 'posted')).toEqual([value]);
  });

  test('an object with bytes and dates', async () => {
    const timestamp = new Date(Date.now() - 5000);
    const record = { key: Buffer.from([255]), value: { a: 1 }, headers: { h: Buffer.from('x'), n: 5 }, timestamp };
    await broker.seed({ topics: [{ name: 'object', records: [record] }] });
    const [stored] = await broker.records('object');
    expect(stored).toMatchObject({ value: '{"a":1}', headers: { h: 'x', n: '5' }, timestamp: timestamp.getTime() });
    expect(stored?.keyBytes).toEqual(Buffer.from([255]));
  });

  test.each([
    ['mark', (text: string) => `\uFEFF${text}`],
    ['crlf', (text: string) => text.replaceAll('\n', '\r\n')],
    ['utf16', (text: string) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ])('files saved with %s', async (name, save) => {
    const yaml = `topics:\n  - name: ${name}\n    recordsFile: data/a.jsonl\n    records:\n      - |\n        ä\n        b\n`;
    await broker.seed(seedFile(save(yaml), { 'data/a.jsonl': save('{"value":"ö"}\n\n{"value":1.10}') }));
    expect(await valuesOf(broker, name)).toEqual(['ö', '1.10', 'ä\nb\n']);
  });

  test('lines of ottla consume, and relative times', async () => {
    const exported =
      '{"topic":"other","partition":1,"offset":7,"timestamp":1700000000000,"timestampType":"CreateTime",' +
      '"headers":[{"key":"h","value":"1"}],"key":null,"value":"/w==","valueEncoding":"base64"}';
    const before = Date.now();
    await broker.seed(
      seedFile(
        'topics: [{name: times, partitions: 2, recordsFile: a.jsonl, records: [{timestamp: -2h}, {timestamp: +5m}]}]',
        {
          'a.jsonl': `${exported}\n{"value":"old","timestamp":"8d ago"}\n`,
        },
      ),
    );
    const [first, ...others] = await broker.records('times');
    expect(first).toMatchObject({ partition: 1, timestamp: 1700000000000, headers: { h: '1' }, key: null });
    expect(first?.valueBytes).toEqual(Buffer.from([255]));
    const seededAt = others.map(({ timestamp }, i) => timestamp + ([8 * 1440, 120, -5][i] ?? 0) * 60_000);
    expect(new Set(seededAt).size).toBe(1);
    expect(seededAt[0]).toBeGreaterThanOrEqual(before);
    expect(seededAt[0]).toBeLessThanOrEqual(Date.now());
  });

  test('schemas of all three kinds, with references', async () => {
    const yaml = `
schemas:
  - { subject: order, file: schemas/order.avsc }
  - subject: avro-value
    schema: { type: record, name: Paid, fields: [{ name: order, type: Order }] }
    references: [{ name: Order, subject: order }]
  - { subject: avro-key, schema: '"string"' }
  - { subject: proto-value, file: schemas/shop.proto, compatibility: NONE }
  - { subject: json-value, file: schemas/user.json }
topics:
  - { name: avro, schema: true, records: [{ key: k, value: { order: { id: 9007199254740993 } } }, { key: k }] }
  - { name: proto, schema: true, message: B, recordsFile: b.jsonl }
  - { name: json, records: [{ value: { age: 1.10 }, schema: true }, plain] }
`;
    await broker.seed(
      seedFile(yaml, {
        'schemas/order.avsc': ORDER,
        'schemas/shop.proto': 'syntax = "proto3"; message A { int32 a = 1; } message B { string b = 1; }',
        'schemas/user.json': '{"type":"object","properties":{"age":{"type":"number"}}}',
        'b.jsonl': '{"value":{"b":"x"}}',
      }),
    );
    expect(await valuesOf(broker, 'avro')).toEqual(['{"order":{"id":9007199254740993}}', null]);
    expect(await valuesOf(broker, 'proto')).toEqual(['{"b":"x"}']);
    expect(await valuesOf(broker, 'json')).toEqual(['{"age":1.10}', 'plain']);
    const firsts = await Promise.all(['avro', 'proto', 'json'].map(async (name) => (await broker.records(name))[0]));
    expect([firsts[0]?.keyBytes?.[0], ...firsts.map((record) => record?.valueBytes?.[0])]).toEqual([0, 0, 0, 0]);
    expect(await (await fetch(`${broker.url}/config/proto-value`)).json()).toMatchObject({
      compatibilityLevel: 'NONE',
    });
  });

  test('offsets count from the records of the seed, and the same seed adds no records twice', async () => {
    await broker.createTopic({ name: 'counted', partitions: 2, records: [{ partition: 0, value: 'before' }] });
    const seed = {
      topics: [{ name: 'counted', records: ['a', 'b', 'c', 'd'] }],
      groups: [
        { id: 'some', offsets: { counted: { 0: 1, 1: 'earliest' } } },
        { id: 'all', offsets: { counted: 'latest' } },
      ],
    } as const;
    await broker.seed(seed);
    expect(await committed(broker, 'some')).toEqual({ 'counted-0': 2, 'counted-1': 0 });
    expect(await committed(broker, 'all')).toEqual({ 'counted-0': 3, 'counted-1': 2 });
    expect(await broker.seed(seed)).toMatchObject({ records: 0 });
    expect(await broker.records('counted')).toHaveLength(5);
  });
});

describe('a seed is rejected', () => {
  const good = `schemas:\n  - { subject: wrong-value, schema: '${ORDER}' }\ntopics:\n  - { name: first, records: [a] }\n`;
  const bomb = Array.from({ length: 9 }, (_, i) => `x-${i + 1}: &a${i + 1} [${`*a${i},`.repeat(10)}]`).join('\n');

  test.each([
    [
      '  - name: wrong\n    partitons: 3',
      /kafka.yaml:6: topics\[1\] has no field "partitons"; did you mean partitions\?/,
    ],
    [
      '  - { name: wrong, partitions: 007 }',
      /:5: topics\[1\].partitions must be a whole number, 1 or more, received 007/,
    ],
    ['  - { name: wrong, configs: { retension.ms: 1 } }', /:5: .* is not a topic config; did you mean retention.ms\?/],
    ['  - { name: wrong, configs: { retention.ms: 1e3 } }', /:5: topics\[1\].configs.retention.ms: Invalid value 1e3/],
    ['  - { name: wrong, replicationFactor: 2 }', /:5: topics\[1\]: wrong cannot be created/],
    ['  - { name: a b }', /:5: topics\[1\].name must be a topic's name/],
    ['  - first', /:5: topics\[1\]: first is also topics\[0\]/],
    [
      '  - { name: wrong, records: [{ partition: 1 }] }',
      /:5: topics\[1\].records\[0\]: wrong has only the partition 0/,
    ],
    [
      '  - name: wrong\n    records:\n      - headerBytes:\n          - { name: h, value: x }',
      /:8: topics\[1\].records\[0\].headerBytes\[0\].value must be bytes in base64, with padding, received x/,
    ],
    ['  - { name: wrong, records: [{ key: a, keyBytes: YQ== }] }', /:5: .* must be a record with only one of key and/],
    ['  - { name: wrong, records: [{ timestamp: soon }] }', /timestamp must be a time such as -2h/],
    ['  - { name: wrong, records: [{ timestamp: +2d }] }', /too far in the future/],
    ['  - { name: wrong, configs: { cleanup.policy: compact }, records: [a] }', /each record needs a key/],
    [
      `  - { name: wrong, configs: { max.message.bytes: 99 }, records: [${'x'.repeat(50)}] }`,
      /max.message.bytes .* is 99/,
    ],
    [
      '  - { name: wrong, schema: true, records: [{ value: { id: x } }] }',
      /:5: .*records\[0\]: the value does not fit/,
    ],
    ['  - { name: other, schema: true, records: [a] }', /there is no subject other-value/],
    ['  - { name: wrong, recordsFile: none.jsonl }', /:5: topics\[1\].recordsFile: .*none.jsonl/],
    ['  - { name: wrong, recordsFile: bad.jsonl }', /bad.jsonl:2: the field "Key" is not known; did you mean "key"\?/],
    ['  - { name: wrong, records: [{ value: a, value: b }] }', /line 5: the key "value" is duplicated/],
    ['  - { name: wrong, records: [!secret a] }', /:5: the tag !secret has no meaning/],
    ['  - [', /kafka.yaml is not valid YAML: line/],
    [
      'groups: [{ id: g, offsets: { frist: 1 } }]',
      /:5: groups\[0\].offsets.frist: there is no topic frist; did you mean first/,
    ],
    ['groups: [{ id: g, offsets: { first: 2 } }]', /has 1 record, received the offset 2/],
    [`x-0: &a0 a\n${bomb}`, /has more than 500,000 values/],
  ])('%s', async (mistake, message) => {
    const file = seedFile(good + mistake, { 'bad.jsonl': '{"value":1}\n{"value":1,"Key":2}' });
    await expect(broker.seed(file)).rejects.toThrow(message);
    expect((await withAdmin(broker, listTopics)).map(({ name }) => name)).not.toContain('first');
    expect((await fetch(`${broker.url}/subjects/wrong-value/versions`)).status).toBe(404);
  });

  test('an incompatible second version registers no first one', async () => {
    const schemas = [ORDER, ORDER.replace('long', 'string')].map((schema) => ({ subject: 'versions', schema }));
    await expect(broker.seed({ schemas })).rejects.toThrow(
      /^schemas\[1\]: the registry rejects the schema of versions/,
    );
    expect((await fetch(`${broker.url}/subjects/versions/versions`)).status).toBe(404);
  });

  test('a topic that exists in another shape', async () => {
    await broker.createTopic('narrow');
    expect(await post('{"topics": [{"name": "narrow", "partitions": 2}]}')).toMatchObject({
      status: 409,
      json: { message: 'topics[0]: the topic narrow exists with partitions 1, and the seed has 2' },
    });
  });

  test('the broker reads no file for a caller', async () => {
    const path = seedFile('{"value": "secret"}');
    const { status, json } = await post(JSON.stringify({ topics: [{ name: 'leak', recordsFile: path }] }));
    expect([status, json]).toMatchObject([400, { message: expect.stringContaining('the broker reads no files') }]);
    expect(await post(JSON.stringify({ source: { text: '{}', path } }))).toMatchObject({ json: { records: 0 } });
  });
});
