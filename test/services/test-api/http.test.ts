/** Goal: over HTTP, records stay exact, wrong fields change nothing, and the guards of the page hold. */
import { existsSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type Broker, type StartBrokerOptions, startBroker } from '../../../src/index.ts';
import type { TestApiCall } from '../../../src/services/test-api/call.ts';
import { CALLS } from '../../../src/services/test-api/calls.ts';
import { loadTool } from '../../support/commands.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { open } from '../../support/secured-http.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { runCaptured } from '../../support/tool-io.ts';
import { call } from './harness.ts';

let broker: Broker;
let topicCount = 0;
sharedSetup(async () => {
  broker = await startBroker({ page: true });
  return () => broker.close();
});

async function newTopic(): Promise<string> {
  await broker.createTopic(`topic-${++topicCount}`);
  return `topic-${topicCount}`;
}

async function ownBroker(options: StartBrokerOptions): Promise<Broker> {
  const own = await startBroker({ page: true, ...options });
  onTestFinished(() => own.close());
  return own;
}

async function runTool(name: string, args: string[], env = {}) {
  const loaded = await loadTool(name);
  if (loaded === undefined) throw new Error(`there is no tool ${name}`);
  return runCaptured(loaded.tool, args, { env });
}

describe('records', () => {
  test('JSON in a key, value or header keeps its digits, its escapes and its order', async () => {
    const topic = await newTopic();
    const value = '{"b":9007199254740993,"2":1.10,"1":[1e400,-0,"\\u00e9 \\""]}';
    const record = `{"key": 18446744073709551615, "value": ${value.replaceAll(',', ' ,\r\n')}, "headers": {"9": 1.0, "1": null, "__proto__": "x"}}`;
    expect(await call(broker.url, `POST /topics/${topic}/records`, `{"records": [${record}]}`)).toEqual({
      status: 200,
      json: { count: 1 },
    });
    const { json } = await call(broker.url, `GET /topics/${topic}/records`);
    expect(json.records).toMatchObject([{ key: '18446744073709551615', value }]);
    expect(json.records[0].headerBytes).toEqual([
      { name: '9', value: btoa('1.0') },
      { name: '1', value: null },
      { name: '__proto__', value: btoa('x') },
    ]);
  });

  test('all bytes arrive and come back, and empty is not null', async () => {
    const topic = await newTopic();
    const all = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
    const headerBytes = [
      { name: 'twice', value: '/w==' },
      { name: 'twice', value: '' },
    ];
    const records = [
      { keyBytes: '', valueBytes: all.toString('base64'), headerBytes, timestamp: Number.MAX_SAFE_INTEGER },
      { keyBytes: null, valueBytes: null, headerBytes: [], timestamp: 0 },
    ];
    await broker.createTopic({
      name: `${topic}-late`,
      configs: { 'message.timestamp.after.max.ms': '9223372036854775807' },
    });
    expect((await call(broker.url, `POST /topics/${topic}-late/records`, { records })).status).toBe(200);
    expect((await broker.records(`${topic}-late`)).map(({ valueBytes }) => valueBytes)).toEqual([all, null]);
    expect((await call(broker.url, `GET /topics/${topic}-late/records`)).json.records).toMatchObject(records);
  });

  test.each([
    ['a byte order mark', Buffer.from('\uFEFF{"records":["é"]}\r\n')],
    ['UTF-16, as PowerShell writes it', Buffer.from('\uFEFF{"records":["é"]}\r\n', 'utf16le')],
  ])('a body may have %s', async (_, body) => {
    const topic = await newTopic();
    expect((await call(broker.url, `POST /topics/${topic}/records`, body)).status).toBe(200);
    expect(await broker.records(topic)).toMatchObject([{ value: 'é' }]);
  });

  test.each<[string | Buffer, string]>([
    ['{"records":["ok",{"vaule":1}]}', 'records[1] takes no option "vaule"; did you mean value?'],
    ['{"records":["ok",{"value":"AA==","valueEncoding":"base64"}]}', 'did you mean valueBytes?'],
    ['{"records":["ok",{"valueBytes":"not base64"}]}', 'records[1].valueBytes must be bytes in base64'],
    ['{"records":["ok",{"value":"a","valueBytes":"YQ=="}]}', 'records[1] must be a record with only one of'],
    ['{"records":["ok",{"timestamp":9007199254740993}]}', 'records[1].timestamp must be a whole number from 0 to'],
    ['{"records":["ok",{"partition":"0"}]}', 'records[1].partition must be a whole number, 0 or more, received "0"'],
    ['{"records":["ok",{"partition":1}]}', 'has 1 partition, received 1'],
    ['{"records":["ok",{"headers":[["a","b"]]}]}', 'records[1].headers must be an object'],
    ['{"records":["ok","\\ud800"]}', 'unpaired surrogate'],
    ['{"records":["ok",[]]}', 'records[1] must be an object'],
    ['{"records":["ok",null]}', 'records[1] must be an object'],
    ['{"records":["ok",{"value":{},"schema":true}]}', 'subject'],
    ['{"records":"ok"}', 'records must be a list, received "ok"'],
    ['{"records":["ok"],"topic":"other"}', 'the field "topic" is given twice'],
    ['{"records":["ok"],"constructor":1}', 'produce takes no option "constructor"'],
    ['{"records":["ok"],"__proto__":1}', 'produce takes no option "__proto__"'],
    ['{"record":["ok"]}', 'did you mean records?'],
    ['', 'produce needs the field records'],
    ['["ok"]', 'the body must be a JSON object'],
    ["{'records':['ok']}", 'the body is not JSON'],
    [`{"records":[{"value":${'['.repeat(600)}${']'.repeat(600)}}]}`, 'more than 500 levels'],
    [Buffer.from('{"records":["é"]}', 'latin1'), 'UTF-8'],
  ])('a wrong body writes nothing: %#', async (body, message) => {
    const topic = await newTopic();
    expect(await call(broker.url, `POST /topics/${topic}/records`, body)).toMatchObject({
      status: 400,
      json: { error_code: 400, message: expect.stringContaining(message) },
    });
    expect(await broker.records(topic)).toEqual([]);
  });

  test.each([
    ['GET /topics/t/records?count=many', 400, 'count must be a whole number, 0 or more, received "many"'],
    ['GET /topics/t/records?count=1&count=2', 400, 'the field "count" is given twice'],
    ['GET /topics/t/records?timeout=1', 400, 'did you mean timeoutMs?'],
    ['GET /topics/t/records?count=1&timeoutMs=99999999999', 400, 'timeoutMs must be a whole number from 0 to'],
    ['GET /topics/t/records', 404, 'there is no topic t'],
    ['GET /groups/a%2Fb%20c?timeoutMs=0', 408, 'group a/b c'],
    ['GET /clear', 405, 'GET is not allowed here'],
    ['POST /nodes/1/kill', 422, 'only the nodes of startCluster, ottla exec'],
    ['GET /nothing', 404, 'there is nothing at /ottla/v1/nothing'],
  ])('%s gives %d', async (route, status, message) => {
    expect(await call(broker.url, route)).toMatchObject({
      status,
      json: { message: expect.stringContaining(message) },
    });
  });

  test('a wait whose client has gone lets go of its connections', async () => {
    const own = await ownBroker({ topics: ['idle'] });
    const connectionCount = async (): Promise<number> => {
      const metrics = await (await fetch(`${own.url}/metrics`)).text();
      const counts = metrics.matchAll(/^kafka_server_socket_server_metrics_connection_count\S* (\d+)/gm);
      return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
    };
    await connectionCount();
    const before = await connectionCount();
    const gone = new AbortController();
    const waits = Array.from({ length: 20 }, () =>
      fetch(`${own.url}/ottla/v1/topics/idle/records?count=1&timeoutMs=3600000`, { signal: gone.signal }).catch(
        () => {},
      ),
    );
    await expect.poll(connectionCount).toBeGreaterThan(before + 19);
    gone.abort();
    await Promise.all(waits);
    await expect.poll(connectionCount).toBeLessThan(before + 10);
  });
});

test.each([
  ['retention.bytes', '9007199254740993', '9007199254740993'],
  ['max.compaction.lag.ms', ' +09223372036854775806', '9223372036854775806'],
])('%s=%s is described with all its digits', async (name, written, described) => {
  const topic = { name: `long-${++topicCount}`, configs: { [name]: written } };
  await broker.createTopic(topic);
  const server = ['--bootstrap-server', broker.bootstrapServers];
  expect((await runTool('kafka-configs', [...server, '--describe', '--topic', topic.name])).stdout).toContain(
    `${name}=${described} `,
  );
});

test('the library names a count that is none, and a BigInt in JSON', async () => {
  await expect(broker.waitForRecords('t', { timeoutMs: 100 } as never)).rejects.toThrow(
    'takes a count before its options',
  );
  await expect(broker.produce('t', [{ value: { id: 1n } }])).rejects.toMatchObject({ errorName: 'INVALID_RECORD' });
});

const DISTURBING = Object.values<TestApiCall>(CALLS)
  .filter(({ isDisruptive }) => isDisruptive)
  .map(({ method, path }) => `${method} ${path.replaceAll(/:\w+/g, '1')}`);

describe('guards', () => {
  test('a broker that keeps its data rejects every call that destroys or disturbs, also from the command line', async () => {
    const dataDir = createTempDir();
    onTestFinished(() => removeTempDir(dataDir));
    const kept = await ownBroker({ dataDir, topics: [{ name: 'orders', records: ['a'] }] });
    expect(DISTURBING).toEqual(
      expect.arrayContaining(['POST /clear', 'POST /faults', 'POST /topics/1/compact', 'POST /nodes/1/kill']),
    );
    for (const route of DISTURBING) {
      expect(await call(kept.url, route), route).toMatchObject({
        status: 403,
        json: { message: expect.stringContaining('--allow-control') },
      });
    }
    for (const key of ['', 'guess']) {
      const order = await fetch(`${kept.url}/_/steer/forget`, {
        method: 'POST',
        body: '{}',
        headers: { 'x-ottla-key': key },
      });
      expect(order.status).toBe(403);
    }
    expect(await runTool('clear', ['--bootstrap-server', kept.bootstrapServers])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('--allow-control'),
    });
    expect((await call(kept.url, 'POST /topics/orders/records', { records: ['b'] })).status).toBe(200);
    expect(await kept.records('orders')).toHaveLength(2);
    await kept.close();

    const allowing = await ownBroker({ dataDir, allowControl: true });
    expect(await runTool('clear', [], { OTTLA_URL: allowing.url })).toEqual({
      code: 0,
      stdout: 'cleared\n',
      stderr: '',
    });
    expect(await allowing.records('orders')).toEqual([]);
    await allowing.close();
    expect(existsSync(`${dataDir}/meta.properties`)).toBe(true);
  });

  test.each([
    { Host: 'evil.example' },
    { Origin: 'http://evil.example' },
    { Origin: 'null' },
    { 'Sec-Fetch-Site': 'cross-site' },
    { 'Sec-Fetch-Site': 'same-site' },
  ])('another website can neither read nor change: %j', async (headers) => {
    const topic = await newTopic();
    await broker.produce(topic, ['stays']);
    expect((await call(broker.url, 'POST /clear', undefined, { headers })).status).toBe(403);
    expect((await call(broker.url, `GET /topics/${topic}/records`, undefined, { headers })).status).toBe(403);
    expect(await broker.records(topic)).toHaveLength(1);
  });

  test('a secured broker accepts only super users, and tells each only their own credentials', async () => {
    const users = { admin: 'admin-secret', bob: 'bob-secret' };
    const acls = [{ principal: 'User:bob', operation: 'All', topic: 'orders', cluster: true }];
    const secured = await ownBroker({ users, tls: true, acls, topics: ['orders'] });
    const { ca } = secured.clientOptions();
    const as = (user: string | undefined, route: string, body?: object) => call(secured.url, route, body, { user, ca });
    for (const route of ['GET ', 'GET /openapi.json', 'GET /topics/orders/records', 'POST /clear']) {
      const statuses = await Promise.all([undefined, 'bob'].map(async (user) => (await as(user, route)).status));
      expect(statuses, route).toEqual([401, 403]);
    }
    expect((await as('admin:wrong', 'POST /clear')).status).toBe(401);
    expect(
      (await open(`${secured.url}/_/steer/forget`, { method: 'POST', json: {}, user: 'bob', ca })).resume().statusCode,
    ).toBe(403);
    expect((await as('admin', 'POST /topics/orders/records', { records: ['a'] })).status).toBe(200);
    expect((await as('admin', 'GET /topics/orders/records')).json.records).toMatchObject([{ value: 'a' }]);
    expect((await as('admin', 'GET /client-options')).json).toEqual(secured.clientOptions('admin'));
    expect((await as('admin', 'GET /refusals')).json.refusals.join()).toContain('failed HTTP authentication');

    const env = { OTTLA_URL: secured.url, OTTLA_COMMAND_CONFIG: `${secured.dataDir}/client.properties` };
    expect(await runTool('wait', ['--topic', 'orders'], env)).toMatchObject({
      code: 0,
      stdout: 'orders has 1 record\n',
    });
    expect(await runTool('clear', [], env)).toMatchObject({ code: 0 });
    expect(await secured.records('orders')).toEqual([]);
  });
});

describe('commands', () => {
  test.each([
    [[], 'missing --topic, --group or --fault'],
    [['--topic', 't', '--group', 'g'], 'cannot be used with'],
    [['--group', 'g', '--count', '1'], 'cannot be used with'],
    [['--topic', 't', '--lag', '0'], 'cannot be used with'],
    [['--topic', 't', '--count', '-1'], 'whole number'],
    [['--topic', 't', '--timeout', '2000'], 'It needs a unit, such as 2000ms or 2000s.'],
  ])('ottla wait %j is rejected', async (args, message) => {
    expect(await runTool('wait', args, { OTTLA_URL: broker.url })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(message),
    });
  });

  test.each([
    ['fault', 'add --api Produce --delay 2000'],
    ['force', 'apply-retention t --after 691200000'],
  ])('ottla %s does not guess the unit of a duration', async (name, line) => {
    expect(await runTool(name, line.split(' '), { OTTLA_URL: broker.url })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('It needs a unit'),
    });
  });

  test('a wait for a fault or for records names a topic with a similar name', async () => {
    const own = await ownBroker({ topics: ['orders'] });
    const { id } = await own.fault({ topic: 'ordres', delayMs: 1 });
    await expect
      .poll(async () => (await call(own.url, 'GET /topics/ordres/records?count=1&timeoutMs=100')).json.message)
      .toContain('a similar name: orders');
    await expect
      .poll(async () => (await call(own.url, `GET /faults/${id}?hits=1&timeoutMs=1`)).json.message)
      .toContain('a similar name: orders');
  });

  test('a wrong OTTLA_URL, and a broker without HTTP, are named', async () => {
    expect((await runTool('clear', [], { OTTLA_URL: broker.bootstrapServers })).stderr).toContain(
      'OTTLA_URL must be http://HOST:PORT',
    );
    const plain = await ownBroker({ page: false, topics: [{ name: 'orders', records: ['a'] }] });
    const server = ['--bootstrap-server', plain.bootstrapServers];
    expect(await runTool('clear', server)).toMatchObject({ code: 1, stderr: expect.stringContaining('--no-page') });
    // The option wins over the variable, and a wait needs no HTTP.
    expect(await runTool('wait', [...server, '--topic', 'orders'], { OTTLA_URL: broker.url })).toMatchObject({
      code: 0,
    });
  });
});
