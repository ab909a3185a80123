/** Goal: a test in any language breaks and repairs the nodes of a cluster, and only where it may. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../../../../src/index.ts';
import { call, startOwned } from '../../../../services/test-api/harness.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';
import { http } from '../../../../support/secured-http.ts';
import { IS_WINDOWS } from '../../../../support/system.ts';
import { until } from '../../../../support/wait.ts';

const statesOf = ({ json }: { json: { nodes: { state: string }[] } }): string[] => json.nodes.map(({ state }) => state);

test('OTTLA_URL has the credentials and the TLS of its cluster, and outlives all nodes', async () => {
  const owned = await startOwned(
    '--user',
    'admin:admin-secret',
    '--user',
    'bob:bob-secret',
    '--tls',
    '--acls',
    '--topic',
    'orders',
  );
  onTestFinished(owned.close);
  const ca = readFileSync(owned.variables['OTTLA_CA_FILE'] ?? '', 'utf8');
  const as = (user: string | undefined, route: string, body?: object, headers = {}) =>
    call(owned.url, route, body, { user, ca, headers });
  const rejected = await Promise.all(
    [undefined, 'admin:wrong', 'eve', 'bob'].map((user) => as(user, 'POST /nodes/1/kill')),
  );
  expect(rejected.map(({ status }) => status)).toEqual([401, 401, 401, 403]);
  for (const headers of [{ Origin: 'https://evil.example' }, { Host: 'evil.example' }])
    expect((await as('admin', 'POST /nodes/1/kill', undefined, headers)).status).toBe(403);

  await as('admin', 'POST /topics/orders/records', { records: ['before'] });
  expect(statesOf(await as('admin', 'POST /nodes/1/kill'))).toEqual(['stopped']);
  expect(await as('admin', 'POST /nodes/2/start')).toMatchObject({
    status: 422,
    json: { message: 'there is no node 2; the cluster has 1' },
  });
  const started = await as('admin', 'POST /nodes/1/start');
  expect(statesOf(started)).toEqual(['running']);
  const { json } = await as('admin', 'GET /topics/orders/records?count=1&timeoutMs=60000');
  expect(json.records).toMatchObject([{ value: 'before' }]);
  const { status, headers } = await http(`${owned.url}/subjects?deleted=true`, { ca });
  expect([status, headers.location]).toEqual([307, `https://${owned.bootstrapServers}/subjects?deleted=true`]);

  await owned.close();
  expect(existsSync(dirname(started.json.nodes[0].logFile))).toBe(false);
});

test('inside ottla exec, ottla cluster breaks its nodes, and a wait outlasts the outage', async () => {
  const owned = await startOwned('--topic', 'orders', '--override', 'num.partition=3');
  onTestFinished(owned.close);
  await until('the unknown property is named', () => owned.process.stderr.includes('num.partition'));
  const home = createTempDir();
  onTestFinished(() => removeTempDir(home));
  const env = { ...owned.variables, XDG_DATA_HOME: home };
  const run = (line: string) => ottla('ottla', line.split(' '), { env });
  expect(await run('cluster kill 1')).toMatchObject({ code: 0 });
  expect(statesOf(await call(owned.url, 'GET /nodes'))).toEqual(['stopped']);
  expect((await run('cluster purge --yes')).stderr).toContain(`there is no cluster in ${home}`);
  expect((await run('wait --topic orders --timeout 1ms')).stderr).toContain(
    'no broker responded about orders after 1 ms',
  );
  const waiting = call(owned.url, 'GET /topics/orders/records?count=1&timeoutMs=100000');
  // This call fails when a client gives up. So has the client of the wait by then.
  expect((await call(owned.url, 'GET /topics/orders/records')).json.message).toContain('are not running: 1 (stopped)');
  expect(await run('cluster start 1')).toMatchObject({ code: 0 });
  await call(owned.url, 'POST /topics/orders/records', { records: ['back'] });
  expect((await waiting).json).toMatchObject({ records: [{ value: 'back' }] });
  expect(await run('cluster pause 1')).toMatchObject({ code: 0 });
});

test.skipIf(IS_WINDOWS)('a wait with the default timeout outlasts the failover of a paused leader', async () => {
  const topics = [{ name: 'orders', records: ['a'] }];
  await using cluster = await startCluster({ brokers: 2, controllers: 1, topics });
  await cluster.moveLeader('orders', 0, 2);
  await cluster.pause(2);
  const [records, { json }] = await Promise.all([
    cluster.waitForRecords('orders'),
    call(cluster.url, 'GET /topics/orders/records?count=1'),
  ]);
  expect([records, json.records]).toMatchObject([[{ value: 'a' }], [{ value: 'a' }]]);
});

test('without ACLs each user may call, and learns only the own password', async () => {
  const owned = await startOwned('--user', 'admin:admin-secret', '--user', 'bob:bob-secret');
  onTestFinished(owned.close);
  const { json } = await call(owned.url, 'GET /client-options', undefined, { user: 'bob' });
  expect(json.librdkafka).toMatchObject({ 'sasl.username': 'bob', 'sasl.password': 'bob-secret' });
  expect(JSON.stringify(json)).not.toContain('admin');
});

test('a cluster that keeps its data obeys its owner, and others only after consent at the start', async () => {
  const dataDir = createTempDir();
  onTestFinished(() => removeTempDir(dataDir));
  const options = { brokers: 2, dataDir, topics: ['orders'] };
  const allowing = await startCluster({ ...options, allowControl: true });
  onTestFinished(() => allowing.close());
  expect(statesOf(await call(allowing.url, 'POST /nodes/2/stop'))).toEqual(['running', 'stopped']);
  // A node that is told to end itself answers first.
  expect((await call(allowing.url, 'POST /nodes/1/kill')).status).toBe(200);
  await until('node 1 has ended', () => allowing.nodes[0]?.state === 'stopped');
  await allowing.close();

  const kept = await startCluster(options);
  onTestFinished(() => kept.close());
  for (const route of ['POST /nodes/2/kill', 'POST /clear']) expect((await call(kept.url, route)).status).toBe(403);
  const fault = await kept.fault({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS' });
  expect((await call(kept.url, 'GET /faults')).json.faults).toMatchObject([{ id: fault.id }]);
  await kept.clear();
  expect(await kept.faults()).toEqual([]);
});
