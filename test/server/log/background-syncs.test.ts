/** Goal: writes, rolls, new epochs, compaction and checkpoints do not sync on the event loop, and still survive a power failure. */
import { describe, expect, test, vi } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/common/configs/topic-configs.ts';
import { OffsetCheckpoint } from '../../../src/server/log/directories/checkpoint-files.ts';
import { DurableFile } from '../../../src/server/log/directories/durable-file.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import { FilePool } from '../../../src/server/log/segments/file-pool.ts';
import { ProcessClock, SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { keyedBatchOf } from '../../support/batches.ts';
import { seedsOf } from '../../support/seeds.ts';
import { contentsOf } from './harness.ts';

const TOPIC_ID = '_EkOrYngTSyEGigPJ1IRkg';
const OTHER_ID = 'nKK84nrPS5uyX13XK4QTZg';
const METADATA = '/data/t-0/partition.metadata';
const EPOCHS = '/data/t-0/leader-epoch-checkpoint';
const RECOVERY_POINTS = '/data/recovery-point-offset-checkpoint';
const SEGMENT = '/data/t-0/00000000000000000000.log';
const SEEDS = seedsOf(1, 6);

function machine(seed = 1, config: Partial<LogConfig> = {}) {
  const clock = new SimulatedClock();
  const random = seededRandom(seed);
  const disk = new SimulatedFileSystem({ clock, random });
  disk.makeDirectory('/data');
  disk.writeFileAtomically('/data/meta.properties', `directory.id=${OTHER_ID}\n`);
  const [fileSyncs, directorySyncs] = [vi.fn(), vi.spyOn(disk, 'syncDirectory')];
  const openFile = disk.open.bind(disk);
  disk.open = (path, mode) => {
    const handle = openFile(path, mode);
    return { ...handle, sync: () => fileSyncs(path, handle.sync()) };
  };
  let processClock: ProcessClock;
  const open = (): LogManager => {
    processClock = new ProcessClock(clock);
    const environment = {
      fileSystem: disk,
      clock: processClock,
      random,
      logger: silentLogger,
      filePool: new FilePool(disk),
    };
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, retentionMs: -1, ...config });
    return LogManager.open({ directories: ['/data'], configOf, environment });
  };
  const it = {
    clock,
    disk,
    manager: open(),
    blockingSyncs: () => [...fileSyncs.mock.calls, ...directorySyncs.mock.calls],
    log: () => it.manager.getOrCreate('t', 0, TOPIC_ID),
    append: (value = 'a', epoch = 0) => it.log().appendAsLeader(keyedBatchOf([value]), epoch),
    text: (path: string) => disk.readFile(path).toString(),
    strays: () => disk.list('/data').filter((name) => name.endsWith('-stray')),
    /** The system writes the records and the names back by itself. */
    writeBack() {
      if (disk.exists(SEGMENT)) openFile(SEGMENT, 'write').sync();
      disk.syncDirectory('/data/t-0');
    },
    restart(end: 'crash' | 'kill') {
      processClock.die();
      // Odd seeds lose all unsynced names.
      if (end === 'crash' && seed % 2 === 1) vi.spyOn(random, 'int').mockReturnValueOnce(0);
      disk[end]();
      it.manager = open();
    },
  };
  return it;
}

/** A log that the cleaner has just compacted. */
function compacted(seed = 1) {
  const it = machine(seed, { cleanupPolicy: ['compact'] });
  it.manager.start();
  it.append();
  it.append('a', 1);
  it.log().updateHighWatermark(2);
  it.log().roll();
  expect(it.clock.runUntil(() => it.log().cleanerCheckpoint === 2, 60_000)).toBe(true);
  return it;
}

test('nothing blocks, from the first write to the checkpoints after a compaction', () => {
  const it = compacted();
  it.append('b', 2);
  it.log().roll();
  it.manager.getOrCreate('t', 1, TOPIC_ID).truncateFullyAndStartAt(8);
  it.clock.runFor(100_000);
  expect(it.blockingSyncs()).toEqual([]);
  it.disk.crash();
  expect(it.text('/data/recovery-point-offset-checkpoint')).toContain('t 0 3\n');
  expect(it.text('/data/cleaner-offset-checkpoint')).toMatch(/t 0 [23]\n/);
  expect(it.text(EPOCHS)).toBe('0\n3\n0 0\n1 1\n2 2\n');
});

describe.each(SEEDS)('a power failure (seed %i)', (seed) => {
  test('at any step of the first flush keeps flushed records, and gives none to another topic', () => {
    for (let steps = 0, isFlushed = false; !isFlushed; steps++) {
      for (const topicId of [TOPIC_ID, OTHER_ID]) {
        const it = machine(seed);
        it.append();
        if (seed % 2 === 0) it.writeBack();
        it.log().flushInBackground(() => (isFlushed = true));
        for (let step = 0; step < steps; step++) expect(it.clock.step()).toBe(true);
        it.restart('crash');
        const found = it.manager.get('t', 0);
        if (found?.belongsTo(topicId) === false) it.manager.markStray(found);
        const contents = contentsOf(it.manager.getOrCreate('t', 0, topicId));
        if (topicId === OTHER_ID) expect(contents).toEqual([]);
        else if (isFlushed) expect(contents).toEqual(['0:a']);
      }
    }
  });

  test.each([false, true])('keeps a record of flush.messages=1; after a kill: %s', (isKilled) => {
    const it = machine(seed);
    it.append();
    if (isKilled) it.restart('kill');
    it.log().updateConfig({ ...it.log().config, flushMessages: 1 });
    it.append('b');
    it.restart('crash');
    expect(contentsOf(it.log())).toEqual(['0:a', '1:b']);
  });

  test('keeps the topic id of a log that was never flushed, but is some seconds old', () => {
    const it = machine(seed);
    it.append();
    it.clock.runFor(10_000);
    it.restart('crash');
    expect(it.manager.get('t', 0)?.topicId).toBe(TOPIC_ID);
  });

  test.each([false, true])('leaves a log usable whose first records were deleted; after a stop: %s', (isStopped) => {
    const it = machine(seed);
    it.append();
    it.log().deleteRecordsBefore(it.log().updateHighWatermark(1));
    if (isStopped) it.manager.close(1);
    else it.manager.checkpoint();
    it.restart('crash');
    expect(contentsOf(it.log())).toEqual([]);
    if (isStopped) expect(it.log().logEndOffset).toBe(1);
  });

  test('leaves a log usable that has replaced a lost directory', () => {
    const it = machine(seed);
    it.append();
    it.manager.close(1);
    it.disk.rename('/data/t-0', '/gone');
    it.restart('kill');
    it.log();
    it.clock.runFor(1);
    it.append();
    it.writeBack();
    it.restart('crash');
    expect(it.log().topicId).toBe(TOPIC_ID);
  });

  test('keeps the flushed records of a log that was empty at the last stop', () => {
    const it = machine(seed, { flushMessages: 1 });
    it.log();
    it.manager.close(1);
    it.restart('kill');
    it.append();
    it.restart('crash');
    expect(contentsOf(it.log())).toEqual(['0:a']);
  });

  test('keeps a new segment that was flushed in the background', () => {
    const it = machine(seed);
    it.append();
    it.log().flush();
    it.log().roll();
    it.append('b');
    it.log().flushInBackground();
    it.clock.runFor(1000);
    it.restart('crash');
    expect(contentsOf(it.log())).toEqual(['0:a', '1:b']);
  });

  test('keeps a flushed segment that was created during a sync of its directory', () => {
    const it = machine(seed);
    it.append();
    it.log().flush();
    const syncs = vi.spyOn(it.disk, 'syncDirectoryInBackground');
    it.log().roll();
    it.clock.runUntil(() => syncs.mock.calls.length > 0, 1000);
    it.append('b');
    it.log().roll();
    it.append('c');
    it.clock.runFor(1000);
    it.log().flush();
    it.restart('crash');
    expect(contentsOf(it.log())).toEqual(['0:a', '1:b', '2:c']);
  });

  test('after a compaction keeps the epochs and the recovery point', () => {
    const it = compacted(seed);
    it.disk.crash();
    expect(it.text(EPOCHS)).toBe('0\n2\n0 0\n1 1\n');
    expect(it.text('/data/recovery-point-offset-checkpoint')).toContain('t 0 2\n');
  });
});

describe.each([
  ['missing', undefined],
  ['empty', ''],
  ['zeroed', '\0'.repeat(43)],
  ['torn', 'version: 0\ntopic_id: _Ek\0\0'],
])('records whose partition.metadata is %s', (_state, content) => {
  function damaged(before: (it: ReturnType<typeof machine>) => void) {
    const it = machine();
    it.append();
    before(it);
    if (content === undefined) it.disk.remove(METADATA);
    else it.disk.writeFileAtomically(METADATA, content);
    it.restart('kill');
    return it;
  }

  test('are set aside and count as lost if they were never flushed', () => {
    const it = damaged(({ log, manager }) => {
      log().updateHighWatermark(1);
      manager.checkpoint();
    });
    expect(contentsOf(it.log())).toEqual([]);
    expect(it.disk.fileSizeBytes(SEGMENT.replace('t-0', `${it.strays()}`))).toBeGreaterThan(0);
    expect(it.manager.lostLogs.endOffsetOf('t-0')).toBe(1);
  });

  test.each([
    ['intact', () => {}],
    ['missing', (disk) => disk.remove(RECOVERY_POINTS)],
    ['empty', (disk) => disk.writeFileAtomically(RECOVERY_POINTS, '')],
    ['torn', (disk) => disk.writeFileAtomically(RECOVERY_POINTS, '0\n1\nt 0')],
  ] satisfies [string, (disk: SimulatedFileSystem) => void][])(
    'stay for the operator if they were flushed, and the checkpoint is %s',
    (_, damage) => {
      const it = damaged(({ log, manager, disk }) => {
        log().flush();
        manager.checkpoint();
        damage(disk);
      });
      it.manager.checkpoint();
      it.restart('kill');
      expect(it.log).toThrowError('holds records');
      expect(it.strays()).toEqual([]);
    },
  );
});

describe('a new epoch of a compacted log', () => {
  test.each(['kill', 'stop', 'flush'])('is in the file after a %s', (event) => {
    const it = compacted();
    it.clock.runFor(100);
    it.append('b', 2);
    if (event === 'kill') it.restart('kill');
    else if (event === 'stop') it.manager.close(1);
    else it.log().flushInBackground();
    it.clock.runFor(100);
    it.disk.crash();
    expect(it.text(EPOCHS)).toBe('0\n3\n0 0\n1 1\n2 2\n');
  });

  test('is not forgotten when it begins while the previous one is written', () => {
    const it = compacted();
    it.append('b', 2);
    it.log().flushInBackground();
    expect(it.clock.runUntil(() => it.disk.exists(`${EPOCHS}.next.tmp`), 100)).toBe(true);
    it.append('c', 3);
    it.clock.runFor(100);
    it.log().flush();
    expect(it.text(EPOCHS)).toMatch(/\n2 2\n3 3\n$/);
  });

  test('is not written after the log was closed', () => {
    const it = compacted();
    it.append('b', 2);
    it.log().flushInBackground();
    expect(it.clock.runUntil(() => it.disk.exists(`${EPOCHS}.next.tmp`), 100)).toBe(true);
    it.manager.abandon();
    it.clock.runFor(100);
    expect(it.text(EPOCHS)).toBe('0\n2\n0 0\n1 1\n');
  });

  test('is written at once when the file contradicts it', () => {
    const it = compacted();
    it.append('b', 2);
    it.log().assignEpochStart(7, 3);
    it.log().flush();
    it.append('c', 6);
    expect(it.text(EPOCHS)).toMatch(/\n2 2\n6 3\n$/);
  });
});

test('records that replace others while the cleaner waits for the disk are checkpointed before their compaction', () => {
  const it = machine(1, { cleanupPolicy: ['compact'] });
  const fill = (): void => {
    it.append();
    it.append();
    it.log().updateHighWatermark(2);
    it.log().roll();
  };
  it.manager.start();
  fill();
  expect(it.clock.runUntil(() => it.disk.exists(`${EPOCHS}.next.tmp`), 60_000)).toBe(true);
  it.log().truncateTo(0);
  fill();
  expect(it.clock.runUntil(() => it.disk.swapCounts.size > 0, 60_000)).toBe(true);
  expect(it.text('/data/recovery-point-offset-checkpoint')).toContain('t 0 2\n');
});

test.each(['is still running', 'has failed'])('a checkpoint is written again when its background write %s', (state) => {
  const { disk, clock, text } = machine();
  const checkpoint = new OffsetCheckpoint(new FilePool(disk), '/data/file', true);
  const done = vi.fn();
  for (const line of ['t 0 1\n', 't 0 2\n']) checkpoint.writeInBackground(() => 0, done, line);
  clock.runUntil(() => done.mock.calls.length === 1, 100);
  if (state === 'has failed') {
    disk.failure = 'ENOSPC';
    clock.runFor(100);
    disk.failure = undefined;
  }
  checkpoint.write(() => 0, 't 0 2\n');
  expect(text('/data/file')).toBe('0\n1\nt 0 2\n');
});

test('a clean stop completes the checkpoint of the cleaner', () => {
  const it = compacted();
  it.manager.close(1);
  expect(it.text('/data/cleaner-offset-checkpoint')).toBe('0\n1\nt 0 2\n');
  expect(it.disk.list('/data').filter((name) => name.endsWith('.tmp'))).toEqual([]);
});

test('no checkpoint is replaced after its directory was unlocked', () => {
  const it = compacted();
  it.manager.abandon();
  it.clock.runFor(100);
  expect(it.text('/data/cleaner-offset-checkpoint')).toBe('');
});

test.each([0, 1, 2, 3])('a blocking write wins over background writes that have made %i steps', (steps) => {
  const { disk, clock, text } = machine();
  const file = new DurableFile(new FilePool(disk), '/data/file');
  const done = vi.fn();
  file.writeInBackground('first', done);
  file.writeInBackground('second', done);
  for (let step = 0; step < steps; step++) clock.step();
  file.write('third');
  clock.runFor(100);
  expect(text('/data/file')).toBe('third');
  expect(done.mock.calls).toEqual([[undefined], [undefined]]);
});
