/**
 * Goal: a partition gets only a directory that is its own and that the disk can have. A directory is renamed only when its files are
 * closed, and another program that holds a file only delays that.
 */
import { describe, expect, test } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import type { FileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/common/configs/topic-configs.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { LogManagerOptions } from '../../../src/server/log/log-manager-options.ts';
import { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { FilePool } from '../../../src/server/log/segments/file-pool.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { batchOf } from '../../support/batches.ts';
import { ManualClock } from '../../support/clock.ts';
import { contentsOf } from './harness.ts';

const TOPIC_ID = '_EkOrYngTSyEGigPJ1IRkg';
const OTHER_ID = 'nKK84nrPS5uyX13XK4QTZg';

const systemError = (code: string): Error => Object.assign(new Error(code), { code });

/** The data dirs `/a` and `/b` on a disk whose syncs end only when the clock moves. */
function machine() {
  const clock = new ManualClock();
  const random = seededRandom(1);
  const disk = new SimulatedFileSystem({ clock, random });
  for (const name of ['a', 'b']) {
    disk.makeDirectory(`/${name}`);
    disk.writeFileAtomically(`/${name}/meta.properties`, `directory.id=${name}KK84nrPS5uyX13XK4QTZg\n`);
  }
  const openFiles = new Set<{ readonly path: string }>();
  const [open, rename] = [disk.open.bind(disk), disk.rename.bind(disk)];
  disk.open = (path, mode) => {
    const handle = open(path, mode);
    openFiles.add(handle);
    return { ...handle, close: () => void openFiles.delete(handle) };
  };
  disk.rename = (from, to) => {
    expect([...openFiles].filter(({ path }) => path.startsWith(`${from}/`) || path === to)).toEqual([]);
    rename(from, to);
  };
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (line: string) => warnings.push(line) };
  const fileSystem: FileSystem = disk;
  const environment = { fileSystem, clock, random, logger, filePool: new FilePool(disk) };
  const start = (more: Partial<LogManagerOptions> = {}) =>
    LogManager.open({ directories: ['/a', '/b'], configOf: () => DEFAULT_LOG_CONFIG, environment, ...more });
  const directories = (directory = '/a'): string[] =>
    disk
      .list(directory)
      .filter((name) => disk.isDirectory(`${directory}/${name}`))
      .map((name) => name.replace(/\.[0-9a-f]{32}/, ''));
  return { clock, disk, environment, start, directories, warnings, openFiles };
}

function logWithRecord(manager: LogManager): PartitionLog {
  const log = manager.getOrCreate('t', 0, TOPIC_ID, '/a');
  log.appendAsLeader(batchOf(['a']), 0);
  return log;
}

test.each([0, 1])('a log does not open the directory of another topic with %i records, nor change it', (count) => {
  const { disk, environment, start } = machine();
  const manager = start();
  const log = count === 0 ? manager.getOrCreate('t', 0, TOPIC_ID, '/a') : logWithRecord(manager);
  const files = () => disk.list('/a/t-0').map((name) => [name, disk.readFile(`/a/t-0/${name}`).toString('base64')]);
  const before = files();
  const other = { topic: 'T', partition: 0, topicId: OTHER_ID, config: DEFAULT_LOG_CONFIG, hadCleanShutdown: true };
  expect(() => PartitionLog.open({ ...other, directory: '/a/t-0', environment })).toThrowError(
    `/a/t-0 has topic id ${TOPIC_ID}, not ${OTHER_ID}`,
  );
  expect(files()).toEqual(before);
  expect(contentsOf(log)).toHaveLength(count);
});

test('a disk with short names gets only partitions whose directories can also be deleted and moved', () => {
  const { disk, start } = machine();
  const fileSizeBytes = disk.fileSizeBytes.bind(disk);
  disk.fileSizeBytes = (path) => {
    if (/^\/b\/[^/]{144}/.test(path)) throw systemError('ENAMETOOLONG');
    return fileSizeBytes(path);
  };
  const manager = start();
  const topic = 'x'.repeat(101);
  expect(manager.dataDirectories.directoryProblem(topic, 9)).toBeUndefined();
  const problem = 'the directory of partition 10 needs a name of up to 144 characters, and the disk of /b allows 143';
  expect(manager.dataDirectories.directoryProblem(topic, 10)).toBe(problem);
  expect(() => manager.getOrCreate(topic, 10, TOPIC_ID, '/b')).toThrowError(problem);
  const logs = [10, 11].map((partition) => manager.getOrCreate(topic, partition, TOPIC_ID));
  expect(logs.map(({ directory }) => directory.slice(0, 2))).toEqual(['/a', '/a']);
  for (const log of logs) expect(() => manager.futureLogs.start(log, '/b')).toThrowError('allows 143');
});

test('the longest valid name leaves room for 100000 partitions', () => {
  const { dataDirectories } = machine().start();
  expect(dataDirectories.directoryProblem('x'.repeat(249), 99_999)).toBeUndefined();
  expect(dataDirectories.directoryProblem('x'.repeat(249), 100_000)).toMatch(
    /256 characters, and the disk of \/a allows 255/,
  );
});

test.each(['delete', 'stray'])('a directory becomes -%s only after its sync, and a new log waits for that', (kind) => {
  const { clock, start, directories } = machine();
  const manager = start();
  const log = logWithRecord(manager);
  log.flushInBackground();
  if (kind === 'delete') manager.delete('t', 0);
  else manager.markStray(log);
  expect([manager.get('t', 0), directories(), manager.dataDirectories.isBusy]).toEqual([undefined, ['t-0'], true]);
  expect(() => manager.getOrCreate('t', 0, OTHER_ID)).toThrowError('the former directory of t-0 is still in use');
  clock.advance(20);
  expect([directories(), manager.dataDirectories.isBusy]).toEqual([[`t-0-${kind}`], false]);
  expect(manager.getOrCreate('t', 0, OTHER_ID).logEndOffset).toBe(0);
});

test('a log that is deleted while its copy is synced keeps its directory until the copy has lost its own', () => {
  const { clock, start, directories } = machine();
  const manager = start();
  const { copy } = manager.futureLogs.start(logWithRecord(manager), '/b');
  copy.step(1000);
  copy.syncNext(() => {});
  manager.delete('t', 0);
  // After a crash a copy without a log would become the log.
  expect([directories('/a'), directories('/b')]).toEqual([['t-0'], ['t-0-future']]);
  clock.advance(20);
  expect([directories('/a'), directories('/b')]).toEqual([['t-0-delete'], ['t-0-delete']]);
});

test('a move ends only when no file is synced, and closes the files first', () => {
  const { clock, start, directories } = machine();
  const manager = start();
  const log = logWithRecord(manager);
  manager.futureLogs.start(log, '/b').copy.step(1000);
  log.flushInBackground();
  expect(manager.futureLogs.complete(log)).toBe(false);
  clock.advance(20);
  expect(manager.futureLogs.complete(log)).toBe(true);
  expect([directories('/a'), directories('/b'), contentsOf(log)]).toEqual([['t-0-delete'], ['t-0'], ['0:a']]);
});

test('a segment is not renamed onto an earlier one that is still being synced', () => {
  const { clock, disk, start } = machine();
  const log = logWithRecord(start());
  log.flushInBackground();
  for (let i = 0; i < 3; i++) log.truncateFullyAndStartAt(0);
  clock.advance(61_000);
  expect(disk.list('/a/t-0').filter((name) => name.includes('deleted'))).toEqual([]);
});

test.each([
  { heldMs: 10_000, left: ['t-0-delete'], warned: [] },
  { heldMs: 600_000, left: ['t-0'], warned: ['/a/t-0 could not be renamed: Error: EPERM'] },
])('a deletion is tried for a while when another program holds a file for $heldMs ms', ({ heldMs, left, warned }) => {
  const { clock, disk, start, directories, warnings } = machine();
  const manager = start();
  logWithRecord(manager);
  const { rename } = disk;
  disk.rename = (from, to) => {
    if (from === '/a/t-0') throw systemError('EPERM');
    rename(from, to);
  };
  expect(manager.delete('t', 0)).toBe(true);
  clock.advance(heldMs);
  disk.rename = rename;
  clock.advance(1000);
  expect([directories(), warnings, manager.dataDirectories.isBusy]).toEqual([left, warned, false]);
});

test('a stop ends a waiting rename, and does not count as clean', () => {
  const { clock, disk, start, directories, openFiles } = machine();
  const manager = start();
  logWithRecord(manager).flushInBackground();
  manager.delete('t', 0);
  manager.close(7);
  clock.advance(1000);
  expect([directories(), disk.exists('/a/.kafka_cleanshutdown'), openFiles.size]).toEqual([['t-0'], false, 0]);
});

describe('in a data dir with many logs', () => {
  function crowded() {
    const made = machine();
    const manager = made.start({ maxEagerLogs: 1 });
    const eager = manager.getOrCreate('t', 0, TOPIC_ID, '/a');
    const log = manager.getOrCreate('t', 1, TOPIC_ID, '/a');
    for (const each of [eager, log]) each.assignEpochStart(3, 0);
    return { ...made, manager, eager, log };
  }

  test('an unused log has no directory, and answers like one that has', () => {
    const { manager, eager, log, directories } = crowded();
    const answers = (of: PartitionLog) => [
      [of.topicId, of.sizeBytes, of.newestTimestamp, of.corruptions, of.activeProducers(), of.positionOf(0)],
      [of.read(0, 100, 0, true), of.abortedTransactions(0, 0), of.endOffsetForEpoch(3), of.readCommittedEndOffset(0)],
      [-6, -5, -4, -3, -2, -1, 0, 1].map((timestamp) => of.offsetForTimestamp(timestamp)),
      [of.advanceLogStartOffset(0), of.applyRetention(), of.roll(), of.flush(), of.flushInBackground()],
    ];
    expect(answers(log)).toEqual(answers(eager));
    manager.close(7);
    expect(directories()).toEqual(['t-0']);
  });

  test.each<[string, (log: PartitionLog) => unknown]>([
    ['an append', (log) => log.appendAsLeader(batchOf(['a']), 3)],
    ['a truncation', (log) => log.truncateTo(0)],
    ['a new start', (log) => log.truncateFullyAndStartAt(5)],
    ['a sync of the epochs', (log) => log.enableEpochFsync()],
    ['a copy', (log) => log.copyTo(`/b/copy${log.partition}`).step(1000)],
  ])('%s leaves the same files as in any other log', (_, write) => {
    const { manager, eager, log, disk } = crowded();
    for (const each of [eager, log]) write(each);
    manager.close(7);
    const files = (directory: string) =>
      disk.list(directory).map((name) => [name, disk.fileSizeBytes(`${directory}/${name}`)]);
    expect(files('/a/t-1')).toEqual(files('/a/t-0'));
  });

  test.each(['/a/t-1', '/a/t-1/00000000000000000000.log', '/a/t-1/partition.metadata'])(
    'a first record that finds no room for %s can come again, and outlasts a kill',
    (rejected) => {
      const { manager, log, disk, start } = crowded();
      const [open, makeDirectory] = [disk.open.bind(disk), disk.makeDirectory.bind(disk)];
      const check = (path: string): string => {
        if (path === rejected) throw systemError('ENOSPC');
        return path;
      };
      disk.open = (path, mode) => open(check(path), mode);
      disk.makeDirectory = (path) => makeDirectory(check(path));
      expect(() => log.appendAsLeader(batchOf(['a']), 3)).toThrowError('ENOSPC');
      Object.assign(disk, { open, makeDirectory });
      log.appendAsLeader(batchOf(['a']), 3);
      manager.abandon();
      expect(contentsOf(start({ maxEagerLogs: 1 }).getOrCreate('t', 1, TOPIC_ID))).toEqual(['0:a']);
    },
  );

  test('a directory that appears later is neither used nor deleted', () => {
    const { manager, log, disk, clock } = crowded();
    disk.makeDirectory('/a/t-1');
    disk.writeFileAtomically('/a/t-1/00000000000000000000.log', 'theirs');
    expect(() => log.appendAsLeader(batchOf(['a']), 3)).toThrowError('another directory has taken its name');
    manager.delete('t', 1);
    clock.advance(3_600_000);
    expect(disk.readFile('/a/t-1/00000000000000000000.log').toString()).toBe('theirs');
  });

  test('a log whose directory was lost starts at its former start', () => {
    const { manager, log, disk, start } = crowded();
    log.appendAsLeader(batchOf(['a', 'b']), 3);
    log.advanceLogStartOffset(log.updateHighWatermark(2));
    manager.close(7);
    disk.rename('/a/t-1', '/lost');
    expect(start({ maxEagerLogs: 1 }).getOrCreate('t', 1, TOPIC_ID, '/a').logEndOffset).toBe(2);
  });
});
