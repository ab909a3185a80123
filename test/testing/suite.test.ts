/** Goal: the ready-made broker of a test runner has the schema registry that its options ask for, and all calls for tests. */
import http from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { listTopics } from '../../src/client/admin/topics/list-topics.ts';
import { broker, endRun, prepareFile, registerOptions, startRun } from '../../src/testing/setups/suite.ts';
import { clientOf } from '../support/secured-http.ts';

afterAll(() => endRun());

test("the registry's address is in broker.url and in SCHEMA_REGISTRY_URL", async () => {
  const project = registerOptions({ schemaRegistry: true });
  await startRun();
  await prepareFile(project);
  expect(process.env['SCHEMA_REGISTRY_URL']).toBe(broker.url);
  const body = JSON.stringify({ schema: '"string"' });
  await fetch(`${broker.url}/subjects/a-value/versions`, { method: 'POST', body });
  expect(await (await fetch(`${broker.url}/subjects`)).json()).toEqual(['a-value']);
  await broker.clear({ schemas: true });
  expect(await (await fetch(`${broker.url}/subjects`)).json()).toEqual([]);
});

test('it takes faults and forced actions, although its broker runs in another process', async () => {
  await endRun();
  const project = registerOptions({ topics: [{ name: 'prices', configs: { 'cleanup.policy': 'compact' } }] });
  await startRun();
  await prepareFile(project);
  await broker.produce(
    'prices',
    ['1', '2'].map((value) => ({ key: 'tea', value })),
  );
  expect(await broker.compact('prices')).toMatchObject({ removedRecords: 1 });
  const fault = await broker.fault({ api: 'Metadata', clientId: 'app' });
  const client = await clientOf(broker.bootstrapServers, { 'client.id': 'app' });
  await listTopics(client).finally(() => client.close());
  await fault.waitForHits(1, { timeoutMs: 60_000 });
  expect(await broker.requests({ api: 'Metadata', last: 1 })).toMatchObject([{ clientId: 'app', faults: [fault.id] }]);
  await expect(broker.rebalance('nobody')).rejects.toMatchObject({ errorName: 'GROUP_ID_NOT_FOUND' });
});

test('its calls work in a test that forbids HTTP requests, as nock and msw do', async () => {
  const forbidden = vi.spyOn(http, 'request').mockImplementation(() => {
    throw new Error('no net connect');
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    forbidden.mockRestore();
    syncBuiltinESMExports();
  });
  await broker.fail('Metadata', 'UNKNOWN_SERVER_ERROR', { times: Number.POSITIVE_INFINITY });
  expect(await broker.faults()).toContainEqual(expect.objectContaining({ error: 'UNKNOWN_SERVER_ERROR' }));
  await broker.clear();
  expect(await broker.faults()).toEqual([]);
});

test('a worker that goes on with another project keeps nothing of the last one', async () => {
  const rich = { per: 'run', schemaRegistry: true, users: { shop: 'secret' }, topics: ['orders'] } as const;
  const [first, second] = [registerOptions(rich), registerOptions({ topics: ['invoices'] })];
  const names = () => Object.keys(process.env).sort();
  await prepareFile(second);
  const plain = names();
  await prepareFile(first);
  expect(names()).not.toEqual(plain);
  await broker.produce('orders', ['kept']);
  await prepareFile(second);
  expect([names(), await broker.topics()]).toEqual([plain, ['invoices']]);
  await prepareFile(registerOptions({ ...rich }));
  expect(await broker.records('orders')).toMatchObject([{ value: 'kept' }]);
});

test('with restore, two workers never empty the same shared broker', async () => {
  const project = registerOptions({ per: 'run', restore: true });
  await startRun();
  onTestFinished(() => void vi.unstubAllEnvs());
  const addresses: string[] = [];
  for (const worker of ['1', '2', '1']) {
    vi.stubEnv('VITEST_POOL_ID', worker);
    await prepareFile(project);
    addresses.push(broker.bootstrapServers);
  }
  expect(addresses.map((address) => addresses.indexOf(address))).toEqual([0, 1, 0]);
});

test("the run's port serves nobody who lacks its key", async () => {
  const url = `http://127.0.0.1:${process.env['OTTLA_SUITE_PORT']}/_/steer/viewState`;
  expect((await fetch(url, { method: 'POST', body: '{}' })).status).toBe(403);
});
