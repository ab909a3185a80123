/** Goal: an instance keeps its name, options and ports when files are lost, and never claims the data of another. */
import { existsSync, readFileSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { userTemporaryDirectory } from '../../src/common/base/system/files/user-directories.ts';
import { clustersOf } from '../../src/instances/instance.ts';
import { directoryOfCluster } from '../../src/instances/instance-names.ts';
import { corruptRecordFiles, writeInstanceRecord } from '../../src/instances/instance-records.ts';
import { restartInstance, startInstance } from '../../src/instances/lifecycle/start.ts';
import { startCluster } from '../../src/instances/lifecycle/start-cluster.ts';
import { logFilesOf, statusOf } from '../../src/instances/lifecycle/status.ts';
import { checkNotReserved, portInUseError } from '../../src/instances/ports.ts';
import { brokerLogPath, relocateInstance, unregisterMissing } from '../../src/instances/registry.ts';
import { IS_WINDOWS } from '../support/system.ts';
import { DataHome, format, METADATA_SEGMENT, remove, write } from './data-home.ts';

test.for<[string, boolean, (directory: string) => unknown]>([
  ['meta.properties is deleted', false, (directory) => remove(directory, 'meta.properties')],
  ['meta.properties is truncated', false, (directory) => write(join(directory, 'meta.properties'), 'cluster.id=ab')],
  ['the directory is deleted', true, remove],
  ['another cluster has the directory', true, format],
])('after %s, isMissing is %s', ([, isMissing, damage]) => {
  const home = new DataHome();
  damage(home.addBroker('shop').directory);
  expect(home.instance('shop').isMissing).toBe(isMissing);
});

test('a truncated record is reported, and hides no other instance', () => {
  const home = new DataHome();
  home.addBroker('other');
  const file = write(home.addBroker('shop').file, '{"name":"sh');
  expect([corruptRecordFiles(home.env), home.names()]).toEqual([[file], ['other']]);
});

test.for([remove, write])('a lost cluster.json is restored with its last change, in private files (%#)', (damage) => {
  const home = new DataHome();
  const { layout, spec, file } = home.addCluster('lab');
  const changed = { ...spec, overrides: { 'log.retention.ms': '-1' } };
  layout.writeSpec(changed);
  home.names();
  damage(layout.specPath);
  expect(home.instance('lab').isMissing).toBe(false);
  expect(layout.readSpec()).toEqual(changed);
  if (!IS_WINDOWS) expect([file, layout.specPath].map((path) => statSync(path).mode & 0o077)).toEqual([0, 0]);
});

test('an edit of cluster.json with a syntax error is not overwritten', () => {
  const home = new DataHome();
  const { specPath } = home.addCluster('lab').layout;
  const edited = readFileSync(specPath, 'utf8').replace('{}', '{ "num.partitions": "3", }');
  write(specPath, edited);
  expect([home.names(), readFileSync(specPath, 'utf8')]).toEqual([['lab'], edited]);
});

test('a running node belongs to its cluster, also when cluster.json does not list it', () => {
  const home = new DataHome();
  home.addCluster('lab').run(3);
  expect(home.instance('lab').nodes.map(({ id }) => id)).toEqual([1, 2, 3]);
});

test("a cluster starts neither in a broker's directory nor on an unmounted disk", async () => {
  const home = new DataHome();
  const start = (directory: string) => startCluster({ directory }, { port: 0 }, home.context());
  await expect(start(home.addBroker('shop').directory)).rejects.toThrow('belongs to broker "shop"');
  const { directory } = home.addCluster('lab');
  remove(home.path('disk'));
  await expect(start(directory)).rejects.toThrow('is missing');
});

test('a deleted compose.json is restored, but not after a purge has removed the data', () => {
  const home = new DataHome();
  const { layout } = home.addCluster('lab');
  const notes = { keepsData: true, serviceNames: { 1: 'kafka-1', 2: 'kafka-2' } };
  write(layout.composeStatePath, JSON.stringify(notes));
  home.names();
  remove(layout.composeStatePath);
  expect([home.instance('lab').kind, layout.readComposeState()]).toEqual(['compose', notes]);
  for (const path of [layout.dataDir(1), layout.dataDir(2), layout.composeStatePath]) remove(path);
  home.names();
  expect(layout.hasComposeState()).toBe(false);
});

test('a deleted cluster keeps its options, and a listing does not create its directory', () => {
  const home = new DataHome();
  const { directory, spec } = home.addCluster('lab');
  remove(directory);
  expect(home.instance('lab').isMissing).toBe(true);
  expect(clustersOf(home.instance('lab'))).toMatchObject([{ spec }]);
  expect(existsSync(directory)).toBe(false);
});

test('another cluster in the same directory does not inherit --allow-control', () => {
  const home = new DataHome();
  const { directory, layout } = home.addCluster('lab');
  const allowsControl = () => clustersOf(home.instance('lab'))[0]?.allowControl;
  write(layout.permissionPath, '{"isForAll":true,"key":"k"}');
  home.names();
  remove(directory);
  expect(allowsControl()).toBe(true);
  home.addCluster('lab');
  expect(allowsControl()).toBeUndefined();
});

test('a running broker does not get the options of an earlier process', () => {
  const home = new DataHome();
  const { record, node, start, run } = home.addBroker('shop');
  run();
  expect(home.instance('shop').nodes[0]?.lastStart).toEqual(start);
  writeInstanceRecord({ ...record, node: { ...node, pid: process.ppid } }, home.env);
  expect(home.instance('shop').nodes[0]?.lastStart).toBeUndefined();
});

test('a name follows only its own data to a new directory', () => {
  const home = new DataHome();
  renameSync(home.addBroker('shop').directory, home.path('moved'));
  format(home.path('foreign'));
  relocateInstance('shop', home.path('foreign'), home.env);
  expect(home.instance('shop').directory).toBe(home.path('disk/shop'));
  relocateInstance('shop', home.path('moved'), home.env);
  expect(home.instance('shop')).toMatchObject({ directory: home.path('moved'), isMissing: false });
  expect(home.names()).toEqual(['shop']);
});

test('a reused name loses only the record without data, and keeps its log', () => {
  const home = new DataHome();
  for (const name of ['shop', 'other']) remove(home.addBroker(name).directory);
  const { node } = home.addBroker('shop', { entry: { dataDir: home.path('new') } });
  unregisterMissing('shop', home.env);
  expect(home.names()).toEqual(['other', 'shop']);
  expect(existsSync(node.logPath)).toBe(true);
});

test('the name of a cluster is free for another directory only without data and processes', () => {
  const home = new DataHome();
  const { directory, run } = home.addCluster('lab');
  const reuse = () => directoryOfCluster('lab', 'new', home.context());
  expect(reuse).toThrow('keeps its data in');
  expect(() => directoryOfCluster('LAB', undefined, home.context())).toThrow('already exists');
  expect(() => directoryOfCluster('other', directory, home.context())).toThrow('belongs to cluster "lab"');
  const stop = run(1);
  remove(directory);
  expect(reuse).toThrow('keeps its data in');
  stop();
  expect(reuse()).toBe(home.path('new'));
});

test('a cluster in a new directory can take the name of a deleted broker', () => {
  const home = new DataHome();
  remove(home.addBroker('shop').directory);
  expect(() => directoryOfCluster('shop', undefined, home.context())).toThrow('already exists');
  expect(directoryOfCluster('shop', 'new', home.context())).toBe(home.path('new'));
});

test('the port of a stopped node is reserved while its cluster runs', () => {
  const home = new DataHome();
  const { directory, run } = home.addCluster('lab');
  const take = (port: number) => () =>
    checkNotReserved([port], { directory: home.path('new'), clusterId: home.instance('lab').clusterId }, home.env);
  expect(take(7001)).not.toThrow();
  run(2);
  const command = { text: expect.stringContaining('ottla cluster start 1'), isCommand: true };
  const details = expect.objectContaining({
    hint: expect.objectContaining({ parts: expect.arrayContaining([command]) }),
  });
  expect(take(7001)).toThrow(expect.objectContaining({ code: 'PORT_IN_USE', details }));
  expect(take(7003)).not.toThrow();
  expect(() => checkNotReserved([7001], { clusterId: undefined, directory }, home.env)).not.toThrow();
  expect(portInUseError(7002, undefined, home.env)?.message).toContain('cluster "lab"');
  expect(portInUseError(7001, undefined, home.env)).toBeUndefined();
  remove(directory);
  expect(take(7001)).not.toThrow();
});

test('a KRaft node reserves its port only for a running node of the same quorum', () => {
  const home = new DataHome();
  const { clusterId } = home.addBroker('one', { entry: { quorum: ['localhost:7100'] } }).node;
  const runPeer = (voter: string) =>
    home.addBroker('two', { entry: { clusterId, nodeId: 2, ports: [7002], quorum: [voter] } }).run();
  const take = () => checkNotReserved([7001], { directory: home.path('new') }, home.env);
  runPeer('localhost:7200');
  expect(take).not.toThrow();
  runPeer('localhost:7100');
  expect(take).toThrow('stopped node 1');
  // A node of the same cluster may replace it, whatever else runs.
  const { node } = home.addBroker('other', { entry: { ports: [7003] } });
  write(join(userTemporaryDirectory('running', home.env), 'other.json'), JSON.stringify(node));
  expect(home.instance('other').isRunning).toBe(true);
  expect(() => checkNotReserved([7001], { directory: home.path('new'), clusterId }, home.env)).not.toThrow();
});

test('a classic cluster does not start with one port twice, or without the data of its controller', async () => {
  const home = new DataHome();
  const clusterId = 'zookeeper-AAAAAAAAAAAA';
  const { directory } = home.addBroker('zk', { entry: { clusterId, nodeId: 2181, roles: ['controller'] } });
  const options = { config: { listeners: 'PLAINTEXT://:7009' } };
  for (const nodeId of [1, 2])
    home.addBroker(`b${nodeId}`, { options, entry: { clusterId, nodeId, roles: ['broker'] } });
  const start = () => startInstance(home.instance(home.names()[0] ?? ''), home.context());
  await expect(start()).rejects.toThrow('have port 7009');
  remove(directory);
  await expect(start()).rejects.toThrow('the data of the controller');
});

test('a restart is rejected when the metadata log is empty', async () => {
  const home = new DataHome();
  const { directory, run } = home.addBroker('shop');
  run();
  write(join(directory, METADATA_SEGMENT));
  await expect(restartInstance(home.instance('shop'), home.context())).rejects.toThrow('would not start again');
});

test.for([
  ['paused', 'running'],
  ['paused', 'starting'],
  ['stopped', 'paused'],
] as const)('of a %s and a %s node, the second gives the state', (states) => {
  const home = new DataHome();
  home.addCluster('lab');
  const lab = home.instance('lab');
  const nodes = lab.nodes.map((node, i) => ({ ...node, state: states[i] ?? node.state }));
  expect(statusOf({ ...lab, nodes }).state).toBe(states[1]);
});

test('a shared log is listed once, and the next start gets its own', () => {
  const home = new DataHome();
  const logPath = home.path('ottla/logs/server.log');
  home.addBroker('one', { entry: { logPath } });
  expect(brokerLogPath('one', logPath, home.env)).toBe(logPath);
  home.addBroker('two', { entry: { logPath } });
  const nodes = ['one', 'two'].flatMap((name) => home.instance(name).nodes);
  expect(logFilesOf({ ...home.instance('one'), nodes })).toMatchObject([{ path: logPath, label: 'one,two' }]);
  expect(brokerLogPath('one', logPath, home.env)).toBe(home.path('ottla/logs/one.log'));
});

test('a named cluster of 0.6.0 keeps its name when its record is lost later', () => {
  const home = new DataHome();
  const { layout, spec, run, file } = home.addCluster('lab');
  layout.writeSpec({ ...spec, name: undefined });
  run(1);
  expect(home.names()).toEqual(['lab']);
  remove(file);
  expect(home.names()).toEqual(['lab']);
});
