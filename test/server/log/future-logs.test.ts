/** Goal: a log that moves to another data directory stays the same log, whatever happens to it or to the machine meanwhile. */

import { expect, test } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/common/configs/topic-configs.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { LogManagerOptions } from '../../../src/server/log/log-manager-options.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { FilePool } from '../../../src/server/log/segments/file-pool.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { batchOf, T0 } from '../../support/batches.ts';
import { ManualClock } from '../../support/clock.ts';
import { seedsOf } from '../../support/seeds.ts';
import { contentsOf, values } from './harness.ts';

const TOPIC_ID = '_EkOrYngTSyEGigPJ1IRkg';

/** A log of several segments in `/a`, and an empty `/b`. */
function machine(seed = 1) {
  const clock = new ManualClock();
  const random = seededRandom(seed);
  const disk = new SimulatedFileSystem({ clock, random });
  for (const name of ['a', 'b']) {
    disk.makeDirectory(`/${name}`);
    disk.writeFileAtomically(`/${name}/meta.properties`, `directory.id=${name}KK84nrPS5uyX13XK4QTZg\n`);
  }
  disk.syncDirectory('/');
  const open = (more: Partial<LogManagerOptions> = {}) =>
    LogManager.open({
      directories: ['/a', '/b'],
      configOf: () => ({ ...DEFAULT_LOG_CONFIG, segmentBytes: 400, segmentIndexBytes: 240, indexIntervalBytes: 50 }),
      environment: { fileSystem: disk, clock, random, logger: silentLogger, filePool: new FilePool(disk) },
      verifyTransactions: () => false,
      ...more,
    });
  const manager = open();
  const log = manager.getOrCreate('t', 0, TOPIC_ID, '/a');
  for (const value of values(12)) append(log, value);
  const finish = (): void => {
    clock.advance(1000);
    manager.futureLogs.get(log)?.copy.step(1_000_000);
    expect(manager.futureLogs.complete(log)).toBe(true);
  };
  const reopened = (): PartitionLog => open().getOrCreate('t', 0, TOPIC_ID);
  return { clock, random, disk, open, manager, log, finish, reopened };
}

function append(log: PartitionLog, value: string, epoch = 0): void {
  log.appendAsLeader(batchOf([value]), epoch);
  log.updateHighWatermark(log.logEndOffset);
}

test('appends, truncations and retention during a move all reach the new directory', () => {
  for (const seed of seedsOf(1, 40)) {
    const { random, disk, manager, log, finish, reopened } = machine(seed);
    const { copy } = manager.futureLogs.start(log, '/b');
    const anyOffset = (): number => log.logStartOffset + random.int(log.logEndOffset - log.logStartOffset + 1);
    for (let i = 1; i < 60; i++) {
      const choice = random.int(30);
      if (choice < 12) copy.step(1 + random.int(600));
      else if (choice < 26) append(log, `new ${i}`, i);
      else if (choice < 28) log.truncateTo(anyOffset());
      else if (choice < 29) log.truncateFullyAndStartAt(anyOffset());
      else if (log.advanceLogStartOffset(anyOffset())) log.applyRetention();
    }
    const expected = [...contentsOf(log), `${log.logEndOffset}:after`];
    finish();
    append(log, 'after', 100);
    expect(contentsOf(log), `seed ${seed}`).toEqual(expected);
    const epochEnd = log.endOffsetForEpoch(50);
    if (seed % 2 === 0) manager.close(1);
    else disk.kill();
    const again = reopened();
    expect([again.directory, contentsOf(again), again.endOffsetForEpoch(50)], `seed ${seed}`).toEqual([
      '/b/t-0',
      expected,
      epochEnd,
    ]);
  }
});

test('open and aborted transactions and the sequences of producers survive a move', () => {
  const { manager, log, finish, reopened } = machine();
  const write = (producerId: number) =>
    log.appendAsLeader(batchOf(['x'], { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true }), 0);
  const abort = (producerId: number): void => {
    const marker = { producerId, producerEpoch: 0, isCommit: false, coordinatorEpoch: 0 };
    log.appendAsLeader(buildEndTransactionMarker(T0, marker), 0, { origin: 'coordinator' });
    log.updateHighWatermark(log.logEndOffset);
  };
  for (const producerId of [1, 2, 3]) write(producerId);
  manager.futureLogs.start(log, '/b').copy.step(10_000);
  abort(1);
  finish();
  expect(log.lastStableOffset).toBe(13);
  expect(write(3).isDuplicate).toBe(true);
  abort(2);
  manager.close(1);
  const again = reopened();
  expect(again.lastStableOffset).toBe(14);
  expect(again.abortedTransactions(0, 20).map(({ firstOffset }) => firstOffset)).toEqual([12, 13]);
});

test.each(['crash', 'kill'] as const)('a %s at any write of a move leaves one log with all records', (end) => {
  const places = new Set<string>();
  for (let writes = 1, isDone = false; !isDone; writes++) {
    const { clock, disk, manager, log, finish, reopened } = machine(writes);
    log.advanceLogStartOffset(2);
    log.flush();
    manager.checkpoint();
    clock.advance(10_000);
    const expected = contentsOf(log);
    let hasDied = false;
    disk.dieWithin(writes, () => {
      hasDied = true;
    });
    try {
      manager.futureLogs.start(log, '/b');
      finish();
      isDone = true;
    } catch (error) {
      if (!hasDied) throw error;
    }
    disk[end]();
    places.add(['/a/t-0', '/b/t-0'].find((path) => disk.exists(path)) ?? 'between the renames');
    expect(contentsOf(reopened()), `write ${writes}`).toEqual(expected);
  }
  expect([...places].sort()).toEqual(['/a/t-0', '/b/t-0', 'between the renames']);
});

test('a move does not end while a file of the log is being synced', () => {
  const { clock, manager, log, finish } = machine();
  clock.advance(1000);
  manager.futureLogs.start(log, '/b').copy.step(10_000);
  log.flushInBackground();
  expect(manager.futureLogs.complete(log)).toBe(false);
  finish();
});

test('a move continues when a full disk has space again', () => {
  const { disk, manager, log, finish } = machine();
  const expected = contentsOf(log);
  const { copy } = manager.futureLogs.start(log, '/b');
  copy.step(100);
  disk.isFull = true;
  expect(() => copy.step(10_000)).toThrow('ENOSPC');
  disk.isFull = false;
  finish();
  expect(contentsOf(log)).toEqual(expected);
});

test('half a copy does not become the log while the directory with the log is offline', () => {
  const { manager, log, open } = machine();
  manager.futureLogs.start(log, '/b').copy.step(100);
  manager.close(1);
  const next = open({ directories: ['/b', '/a'], offlineDirectories: ['/a'] });
  expect([next.get('t', 0), next.futureLogs.interruptedTarget('t-0')]).toEqual([undefined, '/b']);
});

test('the copy of a deleted log is removed, too', () => {
  const { clock, disk, manager, log } = machine();
  manager.futureLogs.start(log, '/b').copy.step(100);
  const directories = () => [...disk.list('/a'), ...disk.list('/b')].filter((name) => name.startsWith('t-0'));
  expect(directories()).toEqual(['t-0', expect.stringMatching(/^t-0\.[0-9a-f]{32}-future$/)]);
  manager.delete('t', 0);
  clock.advance(61_000);
  expect(directories()).toEqual([]);
});

test('an incomplete replica stays marked after a move and a restart', () => {
  const { manager, log, finish, reopened } = machine();
  log.isIncomplete = true;
  manager.futureLogs.start(log, '/b');
  finish();
  manager.close(1);
  expect(reopened().isIncomplete).toBe(true);
});
