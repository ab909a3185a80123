/** Goal: the commands that start brokers take a seed, and a cluster clears and reseeds at any broker, also right after a kill. */
import { existsSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { listOffsetsAt, OffsetSpec } from '../../../../../../src/client/admin/topics/offsets.ts';
import { unwrapResults } from '../../../../../../src/client/results.ts';
import { startCluster } from '../../../../../../src/index.ts';
import { markSeeding } from '../../../../../../src/instances/seeding.ts';
import {
  committed,
  directoryWith,
  seedFile,
  valuesOf,
  withAdmin,
} from '../../../../../services/test-api/seeds/harness.ts';
import { BackgroundProcess, ottla, repository, serve } from '../../../../../support/processes.ts';
import { until } from '../../../../../support/wait.ts';

const OTTLA = join(repository, 'bin/ottla');
const SEED = `
topics:
  - { name: orders, partitions: 3, records: [a, b, c] }
  - { name: users, configs: { cleanup.policy: compact }, records: [{ key: k, value: v }] }
groups:
  - { id: billing, offsets: { orders: latest } }
`;
const SECURED = ['--user', 'alice:secret', '--tls', '--acls'];

test('a wrong seed stops each start with exit code 1, before a directory is made', async () => {
  const cwd = directoryWith({ 'kafka.yaml': 'topics:\n  - nmae: orders\n' });
  const place = ['--port', '0', '--data-dir', 'data', '--seed', 'kafka.yaml'];
  for (const args of [
    ['serve', ...place],
    ['cluster', 'start', ...place],
    ['exec', '--seed', 'kafka.yaml', 'true'],
  ]) {
    const stderr = expect.stringContaining('kafka.yaml:2: topics[0] has no field "nmae"; did you mean name?');
    expect(await ottla('ottla', args, { cwd })).toMatchObject({ code: 1, stdout: '', stderr });
  }
  expect(existsSync(join(cwd, 'data'))).toBe(false);
});

test('serve writes each record once, although it was killed while it seeded; ready waits for a seed', async () => {
  const count = 20_000;
  const lines = Array.from({ length: count }, (_, i) => `{"value":"${i}"}`).join('\n');
  const seed = seedFile('topics: [{ name: many, recordsFile: many.jsonl }]', { 'many.jsonl': lines });
  const dataDir = directoryWith();
  const killed = new BackgroundProcess(process.execPath, [
    OTTLA,
    'serve',
    '--port',
    '0',
    '--data-dir',
    dataDir,
    '--seed',
    seed,
  ]);
  await until('the topic is created', () => existsSync(join(dataDir, 'many-0')), 60_000);
  await killed.stop('SIGKILL');
  const broker = await serve(['--seed', seed], { dataDir });
  onTestFinished(() => broker.stop().then(() => {}));
  const ends = await withAdmin(broker.ready, (client) =>
    listOffsetsAt(client, [{ topic: 'many', partition: 0 }], OffsetSpec.LATEST),
  );
  expect(unwrapResults(ends).get('many-0')?.offset).toBe(count);
  expect(readFileSync(join(dataDir, 'ottla-seeds.json'), 'utf8')).not.toContain('unfinished');

  const server = ['--bootstrap-server', broker.bootstrap];
  const endSeeding = markSeeding(broker.ready.clusterId, process.env);
  const early = await ottla('ottla', ['ready', ...server]).finally(endSeeding);
  expect(early).toMatchObject({ code: 1, stderr: expect.stringContaining('its seed is being written') });
  const stdout = 'seeded 2 topics, 0 schemas, 4 records, 1 group\n';
  expect(await ottla('ottla', ['seed', seedFile(SEED), ...server])).toMatchObject({ code: 0, stdout });
});

test('a protected serve gets its seed', async () => {
  const dataDir = directoryWith();
  const seed = seedFile(`${SEED}schemas: [{ subject: a-value, schema: '"long"' }]`);
  const broker = await serve([...SECURED, '--seed', seed], { dataDir });
  onTestFinished(() => broker.stop().then(() => {}));
  const args = ['wait', '--topic', 'orders', '--count', '3', '--command-config', join(dataDir, 'client.properties')];
  expect(await ottla('ottla', args)).toMatchObject({ code: 0 });
});

test('exec reseeds at OTTLA_URL', async () => {
  const args = ['exec', '--seed', seedFile(SEED), '--', process.execPath, OTTLA, 'clear', '--reseed'];
  expect(await ottla('ottla', args)).toMatchObject({ code: 0, stdout: 'cleared and seeded\n' });
});

test('cluster start seeds once, and purge removes all of its directory', async () => {
  const directory = ['--data-dir', join(directoryWith(), 'cluster')];
  const cluster = (...args: string[]) => ottla('ottla', ['cluster', ...args, ...directory], { timeoutMs: 120_000 });
  const start = ['start', '--brokers', '1', '--port', '0', '--detach', '--seed', seedFile(SEED), '--output', 'json'];
  try {
    expect(await cluster(...start)).toMatchObject({ code: 0 });
    const again = JSON.parse((await cluster(...start)).stdout);
    expect(await committed(again, 'billing')).toEqual({ 'orders-0': 1, 'orders-1': 1, 'orders-2': 1 });
    const { stdout } = await ottla('kafka-get-offsets', [
      '--bootstrap-server',
      again.bootstrapServers,
      '--topic',
      'users',
    ]);
    expect(stdout).toBe('users:0:1\n');
  } finally {
    await cluster('purge', '--yes');
  }
  expect(existsSync(directory[1] ?? '')).toBe(false);
});

test('a cluster finishes a reseed at its start, unless it has run on after the break', async () => {
  const dataDir = join(directoryWith(), 'cluster');
  const note = join(dataDir, 'ottla-state-pending.json');
  const breakOff = (): void => {
    writeFileSync(note, JSON.stringify({ work: { kind: 'reseed', schemas: false }, pid: process.pid }));
    utimesSync(note, new Date(), new Date(Date.now() + 1));
  };
  let cluster = await startCluster({ brokers: 1, dataDir, seed: seedFile(SEED) });
  onTestFinished(() => cluster.close());
  await cluster.clear();
  breakOff();
  await cluster.produce('orders', [{ value: 'imported', timestamp: Date.now() - 3_600_000 }]);
  await cluster.close();
  cluster = await startCluster({ brokers: 1, dataDir });
  expect(await valuesOf(cluster, 'orders')).toEqual(['imported']);
  await cluster.close();
  breakOff();
  cluster = await startCluster({ brokers: 1, dataDir });
  expect(await valuesOf(cluster, 'orders')).toEqual(['a', 'b', 'c']);
});

test('each broker of a cluster reseeds, and so does the library right after a kill; a seed names missing replicas', async () => {
  const cluster = await startCluster({ seed: seedFile(SEED) });
  onTestFinished(() => cluster.close());
  const expectSeeded = async (round: number): Promise<void> => {
    expect([await valuesOf(cluster, 'orders'), await valuesOf(cluster, 'users')]).toEqual([['a', 'b', 'c'], ['v']]);
    expect(await committed(cluster, 'billing')).toEqual({ 'orders-0': round, 'orders-1': round, 'orders-2': round });
  };
  for (const [i, { host, port }] of cluster.nodes.entries()) {
    const response = await fetch(`http://${host}:${port}/ottla/v1/clear`, { method: 'POST', body: '{"reseed":true}' });
    expect(await response.json()).toEqual({});
    await expectSeeded(i + 2);
  }
  await cluster.createTopic({ name: 'strict', replicationFactor: 3, configs: { 'min.insync.replicas': '3' } });
  await cluster.kill(1);
  await cluster.clear({ reseed: true });
  await expectSeeded(5);
  await expect(cluster.seed({ topics: [{ name: 'strict', records: ['a'] }] })).rejects.toThrow(
    /records\[0\]: .* strict-0 has 2 of 3 replicas in sync .* but min.insync.replicas is 3 \(topic strict\)/,
  );
});
