/** Goal: a purge removes an instance's data and record, also without some files or free space, and nothing else. */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FileInUseError } from '../../src/common/base/system/files/file-lock.ts';
import { type FileSystem, nodeFileSystem } from '../../src/common/base/system/files/file-system.ts';
import { removeDataDir } from '../../src/common/base/system/files/safe-removal.ts';
import { purgeInstance } from '../../src/instances/lifecycle/purge.ts';
import { DataHome, format, METADATA_SEGMENT, remove, write } from './data-home.ts';

const purge = (home: DataHome, name: string) => purgeInstance(home.instance(name), home.context());

test("the user's files and the log in LOG_DIR stay", async () => {
  const home = new DataHome();
  const { directory, node } = home.addBroker('shop', { entry: { logPath: home.path('kafkaServer.out') } });
  for (const name of ['notes.txt', 'ottla-damage.json']) write(join(directory, name));
  expect([...(await purge(home, 'shop'))]).toEqual([[directory, ['notes.txt']]]);
  expect([readdirSync(directory), existsSync(node.logPath), home.names()]).toEqual([['notes.txt'], true, []]);
});

test("of several log.dirs, another cluster's and an empty mount point stay", async () => {
  const home = new DataHome();
  home.addBroker('shop', {
    entry: { dataDirs: ['shop', 'damaged', 'foreign', 'mount'].map((name) => home.path(`disk/${name}`)) },
  });
  format(home.path('disk/foreign'));
  mkdirSync(home.path('disk/mount'));
  for (const name of ['damaged', 'foreign']) write(home.path(`disk/${name}/replication-offset-checkpoint`));
  await purge(home, 'shop');
  expect(readdirSync(home.path('disk')).sort()).toEqual(['foreign', 'mount']);
});

test('a truncated record and the log are removed with their broker', async () => {
  const home = new DataHome();
  const { directory, file, node } = home.addBroker('shop', { entry: { dataDir: home.path('ottla/brokers/shop') } });
  write(file, '{');
  await purge(home, 'shop');
  expect([directory, file, node.logPath].filter(existsSync)).toEqual([]);
});

test.for(['node-1', 'cluster.json', '.'])('a cluster without "%s" is removed', async (lost) => {
  const home = new DataHome();
  home.addCluster('lab2');
  remove(home.addCluster('lab').directory, lost);
  await purge(home, 'lab');
  expect([home.names(), readdirSync(home.path('disk'))]).toEqual([['lab2'], ['lab2']]);
});

test('a cluster without data leaves no credentials', async () => {
  const home = new DataHome();
  const { directory, layout } = home.addCluster('lab');
  for (const path of [layout.logPath(1), join(directory, 'ottla-ca-key.pem')]) write(path);
  for (const path of [layout.specPath, layout.dataDir(1), layout.dataDir(2)]) remove(path);
  await purge(home, 'lab');
  expect(existsSync(directory)).toBe(false);
});

test('the nodes of another cluster in the directory stay', async () => {
  const home = new DataHome();
  const { layout } = home.addCluster('lab');
  remove(layout.specPath);
  for (const id of [1, 2]) format(layout.dataDir(id));
  await purge(home, 'lab');
  expect([home.names(), existsSync(join(layout.dataDir(1), METADATA_SEGMENT))]).toEqual([[], true]);
});

function withLockError(code: string): FileSystem {
  const lock = (): never => {
    throw Object.assign(new Error(code), { code });
  };
  return { ...nodeFileSystem, lock };
}

test.for([true, false])('a data directory on a full disk is removed (with .lock: %s)', (hasLock) => {
  const { directory } = new DataHome().addBroker('shop');
  if (hasLock) write(join(directory, '.lock'));
  expect(removeDataDir(withLockError('ENOSPC'), directory)).toEqual([]);
  expect(existsSync(directory)).toBe(false);
});

test('a data directory stays when it cannot be locked, or is in use on a full disk', () => {
  const { directory } = new DataHome().addBroker('shop');
  expect(() => removeDataDir(withLockError('EIO'), directory)).toThrow('EIO');
  const lock = nodeFileSystem.lock(join(directory, '.lock'));
  expect(() => removeDataDir(withLockError('ENOSPC'), directory)).toThrow(FileInUseError);
  lock.release();
  expect(existsSync(join(directory, METADATA_SEGMENT))).toBe(true);
});
