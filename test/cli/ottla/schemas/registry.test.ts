/** Goal: `--schema-registry` takes schemas over HTTP, keeps a login with its address, and names the cause when a registry fails. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { redactArgs } from '../../../../src/cli/framework/process-title.ts';
import { command as consume } from '../../../../src/cli/ottla/consume/command.ts';
import { command as produce } from '../../../../src/cli/ottla/produce/command.ts';
import { command as profile } from '../../../../src/cli/ottla/profile/command.ts';
import { command as ui } from '../../../../src/cli/ottla/ui/command.ts';
import { listenOn } from '../../../../src/common/base/system/listen.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { certificateOf, TEST_CA } from '../../../support/secured-http.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runCaptured, runTool, TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

const PASSWORD = 'hush,@:/';
const LOGIN = `ann:${encodeURIComponent(PASSWORD)}`;
const BASIC = `Basic ${Buffer.from(`ann:${PASSWORD}`).toString('base64')}`;
const DONE = { code: 0, stdout: '', stderr: '' };
const ORDERS = '{"id":"a"}\n'.repeat(3);
const orderWith = (...more: object[]) => ({
  type: 'record',
  name: 'Order',
  fields: [{ name: 'id', type: 'string' }, ...more],
});
const named = (id: number, payload: string): Buffer =>
  Buffer.from(`00${id.toString(16).padStart(8, '0')}${payload}`, 'hex');

let bench: ToolFixture;
/** Another broker, whose registry has the schemas. */
let home: Broker;
let requests: { path: string; method: string | undefined; authorization: string | undefined }[] = [];

async function register(subject: string, body: object): Promise<void> {
  const response = await fetch(`${home.url}/subjects/${subject}/versions`, {
    method: 'POST',
    body: JSON.stringify(body),
  });
  expect(response.status).toBe(200);
}

/** Starts a server for one test, and returns its host and port. */
async function serve(handler: Handler, server: Server = createServer()): Promise<string> {
  server.on('request', (request, response) => {
    requests.push({ path: request.url ?? '', method: request.method, authorization: request.headers.authorization });
    handler(request, response);
  });
  onTestFinished(() => void server.close().closeAllConnections());
  return `127.0.0.1:${await listenOn(server, '127.0.0.1', 0)}`;
}

const answering =
  (status: number, body: unknown, headers = {}): Handler =>
  (_, response) =>
    response.writeHead(status, headers).end(typeof body === 'string' ? body : JSON.stringify(body));

/** A registry of an older version under the path /sr: it knows no GUIDs, and does not tell the subject of an id. */
const older: Handler = async (request, response) => {
  const path = request.url?.replace(/^\/sr(?=\/\w)/, '') ?? '';
  if (path === request.url || path.includes('/guids/')) return answering(404, { error_code: 404 })(request, response);
  const answer = await fetch(home.url + path);
  const hidden =
    path.startsWith('/schemas/ids/') && !path.includes('/versions') ? ['guid', 'subject', 'version'] : ['guid'];
  const body = JSON.stringify(await answer.json(), function (this: object, name, value) {
    return 'schema' in this && hidden.includes(name) ? undefined : value;
  });
  answering(answer.status, body)(request, response);
};
const guarded: Handler = (request, response) =>
  request.headers.authorization === BASIC
    ? older(request, response)
    : answering(401, { error_code: 401, message: `Unauthorized: ${request.headers.authorization}` })(request, response);

const read = (url: string, ...more: string[]) =>
  bench.run(consume, ['orders', '-e', '--schema-registry', url, ...more]);

sharedSetup(async () => {
  [bench, home] = await Promise.all([
    ToolFixture.start(['orders', 'mixed', 'parcels', 'copy', 'staged', 'sent', 'lost'].map((name) => ({ name }))),
    startBroker({ schemaRegistry: true }),
  ]);
  await register('orders-value', { schema: JSON.stringify(orderWith()) });
  await register('orders-value', { schema: JSON.stringify(orderWith({ name: 'n', type: 'int', default: 0 })) });
  const proto = (text: string, ...imports: string[]) => ({
    schemaType: 'PROTOBUF',
    schema: `syntax = "proto3"; ${imports.map((name) => `import "${name}";`).join('')} ${text}`,
    references: imports.map((name) => ({ name, subject: name, version: 1 })),
  });
  await register('a%2Fcity.proto', proto('message City { string name = 1; }'));
  await register('address.proto', proto('message Address { City city = 1; }', 'a/city.proto'));
  await register('parcels-value', proto('message Parcel { Address to = 1; }', 'address.proto'));
  await register(':.staging:staged-value', { schema: '"long"' });
  await bench.broker.produce('orders', Array(3).fill({ value: named(1, '0261') }));
  await bench.broker.produce('mixed', [{ value: 'plain' }, { value: named(1, '0261') }, { value: 'last' }]);
  return () => Promise.all([bench.close(), home.close()]);
});
beforeEach(() => {
  requests = [];
});

test.each([
  ['parcels', '{"to":{"city":{"name":"x"}}}', named(5, '000a050a030a0178'), ''],
  ['staged', '7', named(1, '0e'), expect.stringContaining('so :.staging:staged-value is used')],
])('%s is written and read, with references and contexts', async (topic, json, bytes, stderr) => {
  for (const url of [home.url, `http://${await serve(older)}/sr/`]) {
    expect(await bench.run(produce, [topic, '--schema-registry', url], { stdin: json })).toEqual({ ...DONE, stderr });
    const { stdout } = await bench.run(consume, [topic, '-e', '--tail', '1', '--schema-registry', url]);
    expect(stdout).toBe(`${json}\n`);
  }
  expect((await bench.broker.records(topic)).map(({ valueBytes }) => valueBytes)).toEqual([bytes, bytes]);
  expect(new Set(requests.map(({ method }) => method))).toEqual(new Set(['GET']));
});

test('a GUID in a header names a schema', async () => {
  const { guid } = (await (await fetch(`${home.url}/schemas/ids/1`)).json()) as { guid: string };
  const headers = { __value_schema_id: Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex') };
  await bench.broker.produce('sent', [{ value: Buffer.from('\x02a'), headers }]);
  const { stdout } = await bench.run(consume, ['sent', '-e', '--output', 'json', '--schema-registry', home.url]);
  expect(JSON.parse(stdout)).toMatchObject({ valueSchema: { id: 1, guid }, decodedValue: { id: 'a' } });
});

test('an edit keeps the version that wrote the record', async () => {
  const url = `http://${await serve(older)}/sr`;
  const stdin = (await read(url, '--output', 'json', '-n', '1')).stdout.replace('{"id":"a"}', '{"id":"b"}');
  const argv = ['copy', '--input', 'json', '--schema', 'orders-value', '--schema-registry', url];
  expect(await bench.run(produce, argv, { stdin })).toEqual(DONE);
  expect((await bench.broker.records('copy'))[0]?.valueBytes).toEqual(named(1, '0262'));
});

test('each id is asked for once, and a missing one gets one warning', async () => {
  const url = `http://${await serve(older)}/sr`;
  await bench.broker.produce(
    'lost',
    Array(20)
      .fill([{ value: named(1, '0261') }, { value: named(99, '046162') }])
      .flat(),
  );
  const { code, stderr } = await bench.run(consume, ['lost', '-e', '--schema-registry', url]);
  const remark = `ottla consume: schema 99 is not in the schema registry at ${url}; its records are shown as bytes\n`;
  expect([code, stderr]).toEqual([0, remark]);
  expect(requests.map(({ path }) => path.replace('/sr/schemas/ids/', ''))).toEqual([
    '1?subject=lost-value',
    '1/versions?subject=lost-value',
    '99?subject=lost-value',
    '99',
  ]);
});

describe('a credential', () => {
  test('comes from the URL or from settings, and the next URL serves when one fails', async () => {
    const [host, broken] = [await serve(guarded), await serve(answering(503, ''))];
    const jaas = `sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="ann" password="${PASSWORD}";`;
    expect(await read(`http://${broken}, http://${LOGIN}@${host}/sr`)).toEqual({ ...DONE, stdout: ORDERS });
    expect(requests[0]?.authorization).toBeUndefined();
    for (const login of [
      `basic.auth.user.info=ann:${PASSWORD}`,
      `basic.auth.credentials.source=SASL_INHERIT\n${jaas}`,
    ]) {
      const file = bench.file('client.properties', `schema.registry.url=http://${host}/sr\n${login}`);
      expect((await bench.run(consume, ['orders', '-e', '--command-config', file])).stdout).toBe(ORDERS);
    }
  });

  test('of a profile goes only to its own registry', async () => {
    const [own, other] = [await serve(guarded), await serve(guarded)];
    const env = { XDG_CONFIG_HOME: bench.directory, APPDATA: bench.directory, SECRET: PASSWORD };
    const settings = ['--schema-registry', `http://${own}/sr`, '-X', 'basic.auth.user.info=ann:\u0024{env:SECRET}'];
    const added = await runCaptured(profile, ['add', 'far', '-b', bench.broker.bootstrapServers, ...settings], { env });
    expect([added.code, added.stderr]).toEqual([0, '']);
    const run = (...more: string[]) => runCaptured(consume, ['orders', '-e', '--profile', 'far', ...more], { env });
    expect(await run()).toEqual({ ...DONE, stdout: ORDERS });
    requests = [];
    for (const more of [
      ['--schema-registry', `http://${other}/sr`],
      ['-X', `schema.registry.url=http://${other}/sr`],
    ])
      expect((await run(...more)).stderr).toContain('the credentials in the profile far are not for this address');
    expect((await run('-X', 'schema.registry.url=')).stderr).toContain('schema 1 is not in _schemas');
    expect(requests.map(({ authorization }) => authorization)).toEqual([undefined, undefined]);
  });

  test('follows a redirect within its origin, and no other', async () => {
    const moving =
      (to: string): Handler =>
      (request, response) =>
        request.url?.startsWith('/sr/')
          ? guarded(request, response)
          : answering(307, '', { location: to + request.url })(request, response);
    expect((await read(`http://${LOGIN}@${await serve(moving('/sr'))}`)).stdout).toBe(ORDERS);
    const other = `http://${await serve(guarded)}`;
    requests = [];
    expect((await read(`http://${LOGIN}@${await serve(moving(`${other}/sr`))}`)).stderr).toContain(
      `redirects to ${other}`,
    );
    expect(requests).toHaveLength(1);
  });

  test.each(['http://ann:hush/1@host', 'ann:hush@host', 'http://ann:hush @', 'http://ann:hush'])(
    'in the wrong URL %s is not shown',
    async (url) => {
      const { code, stderr } = await read(url);
      expect([code, stderr]).toEqual([1, expect.stringContaining('--schema-registry')]);
      expect(stderr).not.toContain('hush');
      if (url.includes('@'))
        expect(redactArgs(['--schema-registry', url, `--schema-registry=${url}`]).join()).not.toContain('hush');
    },
  );
});

test('HTTPS needs a trusted certificate', async () => {
  const { key, certificate: cert } = certificateOf('CN=registry');
  const url = `https://${await serve(older, createTlsServer({ key, cert }))}/sr`;
  expect((await read(url)).stderr).toContain('has a certificate that is not trusted');
  const file = bench.file('ca.pem', TEST_CA.certificate);
  for (const settings of [[`ca.location=${file}`], [`truststore.location=${file}`, 'truststore.type=PEM']]) {
    const options = settings.flatMap((setting) => ['-X', `schema.registry.ssl.${setting}`]);
    expect(await read(url, ...options)).toEqual({ ...DONE, stdout: ORDERS });
  }
  expect((await read(`https://${await serve(older)}`)).stderr).toContain('does not speak TLS');
});

test('HTTP 403 for keys that only look like an id gives one warning, and few requests', async () => {
  const keys = Array.from({ length: 200 }, (_, i) => named(100_000 + i, '000001'));
  await bench.broker.createTopic('numbered');
  await bench.broker.produce(
    'numbered',
    keys.map((key) => ({ key, value: named(1, '0261') })),
  );
  const host = await serve((request, response) =>
    (/\/ids\/1\b/.test(request.url ?? '') ? older : answering(403, { error_code: 403 }))(request, response),
  );
  const result = await bench.run(consume, ['numbered', '-e', '--schema-registry', `http://ann:hush@${host}/sr`]);
  expect(result).toMatchObject({ code: 0, stdout: '{"id":"a"}\n'.repeat(keys.length) });
  expect(result.stderr).toMatch(/^[^\n]*keys begin like a schema id[^\n]*HTTP 403[^\n]*\n$/);
  expect(requests.length).toBeLessThan(60);
});

test.each<[string, Handler]>([
  ['rejects the credentials', guarded],
  [
    'does not let this user read the schema (HTTP 403: denied)',
    answering(403, { error_code: 40301, message: 'denied' }),
  ],
  ['fails (HTTP 500: store)', answering(500, { error_code: 50001, message: 'store' })],
  ['does not respond like a schema registry', answering(200, '<html>')],
  ['does not respond like a schema registry', answering(200, { status: 'ok' })],
  ['does not respond like a schema registry', answering(404, 'Not Found')],
  ['does not respond like a schema registry', older],
  ['sends a response of more than', answering(200, ' '.repeat(17 * 1024 * 1024))],
  ['closes the connection', (request) => request.socket.destroy()],
])('a registry that %s gives one error', async (cause, handler) => {
  const host = await serve(handler);
  const options = ['orders', '--schema-registry', `http://ann:hush@${host}`];
  const results = await Promise.all([
    bench.run(consume, [...options, '-e']),
    bench.run(produce, options, { stdin: ORDERS }),
  ]);
  for (const { code, stdout, stderr } of results) {
    expect([code, stdout, stderr.split('\n').length]).toEqual([1, '', 2]);
    expect(stderr).toContain(`: the schema registry at http://${host} ${cause}`);
    expect(stderr).not.toMatch(/hush|YW5u/);
  }
});

describe('a group does not commit a record that waits for its schema', () => {
  const rest = async (group: string) =>
    (await bench.run(consume, ['mixed', '-e', '-g', group, '--schema-registry', home.url])).stdout;

  test('when the registry fails', async () => {
    const url = `http://${await serve(guarded)}`;
    const { code, stdout } = await bench.run(consume, ['mixed', '-e', '-g', 'failed', '--schema-registry', url]);
    expect([code, stdout, await rest('failed')]).toEqual([1, 'plain\n', '{"id":"a"}\nlast\n']);
  });

  test('when the command is interrupted', async () => {
    const io = new TestIo();
    const url = `http://${await serve(() => io.interrupt('SIGINT'))}`;
    const argv = ['mixed', '-g', 'stopped', '-b', bench.broker.bootstrapServers, '--schema-registry', url];
    expect([(await runTool(consume, argv, io)).stdout, await rest('stopped')]).toEqual([
      'plain\n',
      '{"id":"a"}\nlast\n',
    ]);
  });
});

describe('ottla ui', () => {
  async function pageOf(url: string) {
    const io = new TestIo();
    const ended = runTool(ui, ['-b', bench.broker.bootstrapServers, '--port', '0', '--schema-registry', url], io);
    onTestFinished(async () => {
      io.interrupt('SIGINT');
      await ended;
    });
    const port = await until('the page runs', () => /is on http:\/\/localhost:(\d+)/.exec(io.stdout.text)?.[1]);
    const get = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
    return { io, get };
  }

  test('shows records and subjects, and never the credentials', async () => {
    const url = `http://${LOGIN}@${await serve(guarded)}/sr`;
    const { io, get } = await pageOf(url);
    const [record, hello, subjects] = [
      await get('/_/records/orders/0/0'),
      await get('/_/hello'),
      await get('/subjects'),
    ];
    expect(JSON.parse(record).value).toMatchObject({
      text: '{"id":"a"}',
      schema: { subject: 'orders-value', version: 1 },
    });
    expect([JSON.parse(hello).hasSchemas, JSON.parse(subjects)]).toEqual([
      true,
      expect.arrayContaining(['orders-value']),
    ]);
    expect(await get('/exporters')).toContain('only shows the subjects and schemas');
    expect(record + hello + io.stdout.text + io.stderr.text).not.toContain('hush');
    const open = await bench.run(ui, ['--schema-registry', url, '--host', '0.0.0.0', '--port', '0']);
    expect(open.stderr).toContain('with your credentials for the schema registry');
  });

  test('says on the record why it is not decoded', async () => {
    const { io, get } = await pageOf(`http://${await serve(guarded)}/sr`);
    expect(JSON.parse(await get('/_/records/orders/0/0')).value.problem).toContain('requires authentication');
    expect(await get('/subjects')).toContain('requires authentication');
    await until('the terminal is told', () => io.stderr.text.includes('requires authentication'));
  });
});

test("a file's registry that does not work gives way to _schemas, with a warning", async () => {
  await home.createTopic('own');
  const file = bench.file('app.properties', `schema.registry.url=http://${await serve(answering(404, 'nothing'))}\n`);
  const target = ['-b', home.bootstrapServers, '--command-config', file];
  const stderr = expect.stringMatching(/^ottla \w+: the schema registry at .* from the topic _schemas instead\n$/);
  const sent = await runCaptured(produce, ['own', '--schema', 'orders-value', ...target], { stdin: '{"id":"ab"}' });
  expect(sent).toEqual({ ...DONE, stderr });
  expect(await runCaptured(produce, ['own', ...target], { stdin: 'plain' })).toEqual(DONE);
  const found = await runCaptured(consume, ['own', '-e', ...target]);
  expect(found).toEqual({ code: 0, stdout: '{"id":"ab","n":0}\nplain\n', stderr });
});
