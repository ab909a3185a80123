/** Goal: a comma in a data directory's path gives one directory, and data that an earlier release has split there still opens. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { seededRandom } from '../../src/common/base/random.ts';
import { dataDirsOf } from '../../src/common/configs/log-dirs.ts';
import { propertyValues } from '../../src/common/configs/node-configs.ts';
import { type StartBrokerOptions, startBroker } from '../../src/index.ts';
import { brokerConfigs } from '../../src/instances/options/broker-configs.ts';
import { planCluster } from '../../src/local/cluster/spec/plan.ts';
import { nodeProperties } from '../../src/local/cluster/spec/server-properties.ts';
import { createTempDir, removeTempDir } from '../support/processes.ts';
import { TestIo } from '../support/tool-io.ts';

let root: string;
beforeEach(() => {
  root = createTempDir();
});
afterEach(() => removeTempDir(root));

async function startAndStop(options: StartBrokerOptions) {
  const broker = await startBroker({ ephemeral: false, ...options });
  await broker.close();
  return { dataDir: broker.dataDir, clusterId: broker.clusterId };
}

function served(dataDir: string | undefined, cwd = root) {
  const dataHome = join(root, 'a,b');
  const io = Object.assign(new TestIo(), { cwd, env: { XDG_DATA_HOME: dataHome, LOCALAPPDATA: dataHome } });
  const configs = brokerConfigs(dataDir === undefined ? {} : { dataDir }, io);
  return { directories: dataDirsOf(propertyValues(configs)), warnings: configs.warnings };
}

test('the library keeps its data in one directory, and opens it again', async () => {
  const dataDir = join(root, 'Doe, Jo 100%');
  const first = await startAndStop({ dataDir, users: { alice: 'secret' } });
  expect(first.dataDir).toBe(dataDir);
  expect(await startAndStop({ dataDir, users: { alice: 'secret' } })).toEqual(first);
  expect(readdirSync(root)).toEqual(['Doe, Jo 100%']);
});

test('ottla serve takes one directory below a data home or a working directory with a comma', () => {
  expect(served(undefined)).toEqual({ directories: [join(root, 'a,b', 'ottla', 'broker')], warnings: [] });
  expect(served('data', join(root, 'a,b')).directories).toEqual([join(root, 'a,b', 'data')]);
});

test('a list of absolute paths stays a list', async () => {
  const directories = [join(root, 'one'), join(root, 'two')];
  expect(served(directories.join()).directories).toEqual(directories);
  await startAndStop({ dataDir: directories.join() });
  expect(existsSync(join(root, 'two', 'meta.properties'))).toBe(true);
});

test('data in the split parts is opened there, with a warning', async () => {
  const directories = [join(root, 'a'), join(root, 'b', 'ottla', 'broker')];
  mkdirSync(join(root, 'a,b', 'ottla', 'broker'), { recursive: true });
  await startAndStop({ config: { 'log.dirs': directories.join() } });
  expect(served(undefined)).toEqual({ directories, warnings: [expect.stringContaining('comma')] });
});

test('the node of a cluster takes split parts only when they are its own', async () => {
  const spec = await planCluster({ brokers: 2, port: 0 }, seededRandom(1));
  mkdirSync(join(root, 'a'));
  writeFileSync(join(root, 'a', 'meta.properties'), `directory.id=${spec.nodes[0]?.directoryId}`);
  const properties = spec.nodes.map((node) => new Map(Object.entries(nodeProperties(spec, node, join(root, 'a,b')))));
  expect(properties.map(dataDirsOf)).toEqual([[join(root, 'a'), resolve('b')], [join(root, 'a,b')]]);
});
