/** Goal: a command reads only the records that it needs, and the index of the records never changes an answer. */
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { lockFile } from '../../src/common/base/system/files/file-lock.ts';
import { startBroker } from '../../src/index.ts';
import { withNamedNodes } from '../../src/instances/instance.ts';
import { findInstanceRecord, writeInstanceRecord } from '../../src/instances/instance-records.ts';
import { localInstances, RUNNING } from '../../src/instances/instances.ts';
import { planBroker } from '../../src/instances/lifecycle/broker-plan.ts';
import { portsOfOtherInstances } from '../../src/instances/ports.ts';
import { changeRecords, FEW_RECORDS, recordSummaries } from '../../src/instances/record-index.ts';
import { ottla } from '../support/ottla.ts';
import { IS_WINDOWS } from '../support/system.ts';
import { DataHome, remove, write } from './data-home.ts';

const calls = vi.hoisted(() => ({ paths: [] as string[] }));

vi.mock('node:fs', async (original) => {
  const real = await original<typeof fs>();
  const counted = (['readFileSync', 'statSync', 'existsSync', 'readdirSync'] as const).map((name) => [
    name,
    (...args: unknown[]) => {
      calls.paths.push(String(args[0]));
      return Reflect.apply(real[name], real, args);
    },
  ]);
  return { ...real, ...Object.fromEntries(counted) };
});

/** Stopped brokers of an earlier boot, which are newer than all that the test has added before. */
function addOldBrokers(home: DataHome, count = FEW_RECORDS + 1, prefix = 'old') {
  const entry = { scope: 'ended', startedAtMs: Date.now() + 1000 };
  return Array.from({ length: count }, (_, i) => home.addBroker(`${prefix}-${i}`, { entry }));
}

/** Writes a record as every release does, without the index. */
function replace(file: string, record: object): void {
  fs.renameSync(write(`${file}.1`, JSON.stringify(record)), file);
}

/** A process keeps the index of one data home, so this makes it read the file again. */
function forgetIndex(other: DataHome): void {
  recordSummaries(other.env);
}

function crowdedHome(): DataHome {
  const home = new DataHome();
  addOldBrokers(home);
  return home;
}

/** Asks the index itself. A list would read every record with the id of this process, whatever the index says. */
const namesOn = (port: number, { env }: DataHome): string[] =>
  recordSummaries(env).flatMap(({ name, ports }) => (ports.includes(port) ? name : []));

test('a start and a client command touch no more files with further old instances', async () => {
  await using broker = await startBroker();
  const { bootstrapServers, clusterId } = broker;
  const [home, other] = [new DataHome(), crowdedHome()];
  home.addBroker('shop', { entry: { bootstrapServers, clusterId } }).run();
  const countCalls = async (prefix: string): Promise<number> => {
    for (const { directory } of addOldBrokers(home, 2 * FEW_RECORDS, prefix)) remove(directory);
    home.names();
    forgetIndex(other);
    calls.paths = [];
    planBroker({ dataDir: 'new' }, home.context());
    for (const line of [
      'topics',
      'status',
      'start shop',
      'topics --profile shop',
      `kafka-topics --list --bootstrap-server ${bootstrapServers}`,
    ])
      expect(await ottla(line, { env: home.env })).toMatchObject({ code: 0 });
    return calls.paths.filter((path) => path.startsWith(home.path(''))).length;
  };
  const first = await countCalls('a');
  expect(await countCalls('b')).toBeLessThanOrEqual(first);
});

test.for<[string, (index: string) => unknown]>([
  ['intact', () => {}],
  ['missing', remove],
  ['truncated', (index) => fs.truncateSync(index, 100)],
  ['altered', (index) => write(index, fs.readFileSync(index, 'utf8').replaceAll('7001', '7002'))],
  ['unwritable', (index) => [remove(index), fs.mkdirSync(index)]],
])('with an index that is %s, the changes of another release show at once', ([, damage]) => {
  const [home, other] = [new DataHome(), crowdedHome()];
  const { file, record, node } = home.addBroker('shop');
  addOldBrokers(home);
  home.names();
  damage(home.path('ottla/instances.index'));
  forgetIndex(other);
  expect(namesOn(7001, home)).toHaveLength(FEW_RECORDS + 2);
  for (const port of [7005, 7006]) {
    replace(file, { ...record, node: { ...node, ports: [port] } });
    expect(namesOn(port, home)).toEqual(['shop']);
  }
  remove(file);
  expect(recordSummaries(home.env)).toHaveLength(FEW_RECORDS + 1);
});

test('a change of one record does not hide those of other processes, before it or at the same time', () => {
  const home = new DataHome();
  const [old, removed] = [home.addBroker('old'), home.addBroker('removed')];
  addOldBrokers(home);
  const latest = home.addBroker('latest', { entry: { startedAtMs: Date.now() + 60_000 } });
  const move = ({ file, record, node }: typeof old, port: number) =>
    replace(file, { ...record, node: { ...node, ports: [port] } });
  move(old, 7005);
  changeRecords(dirname(old.file), () => [move(latest, 7005), remove(removed.file)]);
  expect([namesOn(7005, home), recordSummaries(home.env).length]).toEqual([['latest', 'old'], FEW_RECORDS + 3]);
  writeInstanceRecord({ ...old.record, node: { ...old.node, ports: [7006] } }, home.env);
  expect(namesOn(7006, home)).toEqual(['old']);
});

test('a damaged record that is repaired in place is found again', () => {
  const home = crowdedHome();
  const { file, record } = home.addBroker('shop', { entry: { ports: [7005] } });
  write(file, '{');
  expect(home.names()).not.toContain('shop');
  write(file, JSON.stringify(record));
  expect(namesOn(7005, home)).toEqual(['shop']);
});

test('the whole list notices a record that was edited in place', () => {
  const home = crowdedHome();
  const { file, record, node } = home.addBroker('shop');
  home.names();
  const { ctimeMs } = fs.statSync(file);
  while (fs.statSync(file).ctimeMs === ctimeMs)
    write(file, JSON.stringify({ ...record, node: { ...node, ports: [7005] } }));
  home.names();
  expect(namesOn(7005, home)).toEqual(['shop']);
});

test('an old instance keeps its name and its port, and commands find it by a selection or a typo', async () => {
  const home = new DataHome();
  home.addBroker('Shop', { entry: { scope: 'ended', ports: [7005] } });
  addOldBrokers(home);
  home.addBroker('running').run();
  expect(() => planBroker({ name: 'shop' }, home.context())).toThrow('"Shop" already exists');
  expect(portsOfOtherInstances('new', home.env)).toContain(7005);
  expect((await ottla('status', { env: { ...home.env, OTTLA_PROFILE: 'Shop' } })).stdout).toMatch(/^Name: +Shop\n/);
  expect((await ottla('status Shpo', { env: home.env })).stderr).toContain('Did you mean Shop?');
});

test.skipIf(IS_WINDOWS)('a starting broker that has only its record is among the running ones', () => {
  const home = new DataHome();
  const { directory } = home.addBroker('shop', { entry: { isStarting: true } });
  onTestFinished(lockFile(join(directory, '.lock')).release);
  addOldBrokers(home);
  expect(localInstances(home.env, RUNNING)).toMatchObject([{ name: 'shop', isRunning: true }]);
});

test('a selected instance has the same name and nodes as in the whole list', () => {
  const home = new DataHome();
  const entry = { scope: 'ended' };
  for (const dataDir of ['one', 'two']) home.addBroker('twin', { entry: { ...entry, dataDir: home.path(dataDir) } });
  const clusterId = 'zookeeper-AAAAAAAAAAAA';
  home.addBroker('zk', { entry: { ...entry, clusterId, nodeId: 2181, roles: ['controller'] } });
  home.addBroker('member', { entry: { ...entry, clusterId, roles: ['broker'] } });
  home.addBroker('twin', { entry: { ...entry, dataDir: home.path('ottla/brokers/third') } });
  home.addCluster('lab');
  addOldBrokers(home);
  for (const instance of withNamedNodes(localInstances(home.env)))
    for (const selection of [{ names: [instance.name] }, { directories: [instance.directory] }])
      expect(withNamedNodes(localInstances(home.env, selection))).toContainEqual(instance);
  expect(localInstances(home.env, RUNNING)).toEqual([]);
});

test.skipIf(IS_WINDOWS)('an old record follows its data behind a new symlink', () => {
  const home = new DataHome();
  const { directory } = home.addBroker('shop', { entry: { scope: 'ended', dataDir: home.path('project/data') } });
  addOldBrokers(home);
  home.names();
  fs.renameSync(dirname(directory), home.path('moved'));
  fs.symlinkSync(home.path('moved'), dirname(directory));
  expect(findInstanceRecord(home.path('moved/data'), home.env)?.name).toBe('shop');
});
