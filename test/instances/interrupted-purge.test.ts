/** Goal: a purge that is killed before any of its removals is finished by the next one, and the user's files survive both. */
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, test, vi } from 'vitest';
import { nodeFileSystem } from '../../src/common/base/system/files/file-system.ts';
import { startBroker } from '../../src/index.ts';
import { purgeInstance } from '../../src/instances/lifecycle/purge.ts';
import { DataHome, remove, write } from './data-home.ts';

/** Fails the removal with this number, and all later ones, as a killed process would. Returns true if there was one. */
async function isKilledAt(step: number, purge: () => Promise<unknown>): Promise<boolean> {
  const { lock, remove, removeDirectory } = nodeFileSystem;
  let count = 0;
  const counted = (run: (path: string) => void) => (path: string) => {
    if (count++ >= step) throw new Error('killed');
    run(path);
  };
  const spies = [
    vi.spyOn(nodeFileSystem, 'remove').mockImplementation(counted(remove)),
    vi.spyOn(nodeFileSystem, 'removeDirectory').mockImplementation(counted(removeDirectory)),
    vi.spyOn(nodeFileSystem, 'lock').mockImplementation((path) => {
      const held = lock(path);
      const release = (): void => {
        held.release();
        if (count++ < step) return;
        write(path);
        throw new Error('killed');
      };
      return { ...held, release };
    }),
  ];
  await purge().catch((error: Error) => expect(error.message).toBe('killed'));
  for (const spy of spies) spy.mockRestore();
  return count > step;
}

const filesIn = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .flatMap((entry) => (entry.isFile() ? relative(directory, join(entry.parentPath, entry.name)) : []))
    .sort();

type Add = (home: DataHome, clusterId: string) => string[];

const addBroker: Add = (home, clusterId) => {
  const dataDirs = ['a', 'b', 'metadata'].map((name) => home.path(`disk/${name}`));
  home.addBroker('shop', { entry: { clusterId, dataDir: dataDirs[0] ?? '', dataDirs } });
  return dataDirs;
};

const addCluster: Add = (home) => {
  const { layout } = home.addCluster('shop');
  write(layout.logPath(1));
  return [layout.dataDir(1)];
};

const addProject: Add = (home) => {
  const directory = home.path('disk/project');
  write(join(directory, 'compose.json'), '{"keepsData":true,"project":"shop","serviceNames":{"1":"a","2":"b"}}');
  return [home.addCluster('shop', directory).layout.dataDir(1)];
};

test.for([
  ['a broker with several directories', addBroker, 3],
  ['a cluster', addCluster, 1],
  ['a compose project', addProject, 1],
] as const)('%s', async ([, add, directoryCount]) => {
  const source = new DataHome();
  const [first = '', second, metadata] = ['a', 'b', 'c'].slice(0, directoryCount).map((name) => source.path(name));
  const config = { 'log.dirs': [first, second ?? []].flat().join(), 'metadata.log.dir': metadata ?? first };
  const broker = await startBroker({ config, ephemeral: false, topics: ['orders:2'] });
  await broker.close();
  // The checkpoints of a killed node may lack the newest partitions.
  for (const dataDir of add === addProject ? [] : [first, second ?? []].flat())
    for (const kind of ['recovery-point', 'replication']) remove(dataDir, `${kind}-offset-checkpoint`);
  // With a file that looks like a partition's, the data of an instance never counts as missing.
  const userPath = add === addProject ? 'notes.txt' : 'backup-2026/00000000000000000000.log';

  for (let step = 0, wasKilled = true; wasKilled; step++) {
    const home = new DataHome();
    const dataDirs = add(home, broker.clusterId);
    for (const [i, dataDir] of dataDirs.entries()) {
      remove(write(join(dataDir, '.lock')), '..');
      cpSync([first, second, metadata][i] ?? '', dataDir, { recursive: true });
    }
    const userFile = write(join(dataDirs[0] ?? '', userPath));
    const purge = () => purgeInstance(home.instance('shop'), home.context());
    wasKilled = await isKilledAt(step, purge);
    if (wasKilled) await purge();
    expect(filesIn(home.path('disk')), `step ${step}`).toEqual([relative(home.path('disk'), userFile)]);
    expect([home.names(), existsSync(home.path('ottla/logs/shop.log'))], `step ${step}`).toEqual([[], false]);
  }
});
