/** Goal: `ephemeral` removes only the data of the broker that was started with it. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type StartBrokerOptions, startBroker, startCluster } from '../../src/index.ts';
import { readOptions } from '../../src/testing/options.ts';
import { createTempDir, removeTempDir } from '../support/processes.ts';

function newDirectory(): string {
  const parent = createTempDir();
  onTestFinished(() => removeTempDir(parent));
  return join(parent, 'data');
}

test.each<[string, (dataDir: string) => StartBrokerOptions]>([
  ["another cluster's id", () => ({ clusterId: 'MkU3OEVBNTcwNTJENDM2Qk' })],
  ['an invalid config', () => ({ config: { 'num.partitions': 'x' } })],
  ['other log.dirs', (dataDir) => ({ config: { 'log.dirs': `${dataDir}-2`, 'num.partitions': 'x' } })],
])('a start with %s fails, and keeps the data that it has not opened', async (_, optionsOf) => {
  const dataDir = newDirectory();
  await (await startBroker({ dataDir, topics: [{ name: 'orders', records: ['kept'] }] })).close();
  await expect(startBroker({ dataDir, ephemeral: true, ...optionsOf(dataDir) })).rejects.toThrow();
  await using broker = await startBroker({ dataDir });
  expect(await broker.records('orders')).toMatchObject([{ value: 'kept' }]);
});

test('a failed start removes the files that it has written', async () => {
  const dataDir = newDirectory();
  mkdirSync(dataDir);
  writeFileSync(join(dataDir, 'notes.txt'), 'mine');
  await using other = await startBroker();
  await expect(startBroker({ dataDir, ephemeral: true, tls: true, port: other.port })).rejects.toThrow();
  expect(readdirSync(dataDir)).toEqual(['notes.txt']);
});

test("a cluster does not start in a running broker's directory", async () => {
  const dataDir = newDirectory();
  await using broker = await startBroker({ dataDir, tls: true, topics: [{ name: 'orders', records: ['kept'] }] });
  await expect(startCluster({ dataDir, brokers: 1, ephemeral: true })).rejects.toThrow(
    `${dataDir} is the data directory of a running broker`,
  );
  const exists = (name: string): boolean => existsSync(join(dataDir, name));
  expect(['ottla-ca.pem', 'ottla-seeds.json', 'cluster.json'].map(exists)).toEqual([true, true, false]);
  expect(await broker.records('orders')).toHaveLength(1);
});

test.each(['false', 'FALSE', '0', 'no', 'off'])(
  'a variable with the value %s makes no cluster ephemeral',
  async (ephemeral) => {
    expect(await readOptions('startCluster', { ephemeral })).toEqual({ ephemeral: false });
  },
);

test('an empty dataDir does not make the working directory ephemeral', async () => {
  expect(await readOptions('startCluster', { dataDir: '', ephemeral: true })).toEqual({ ephemeral: true });
});
