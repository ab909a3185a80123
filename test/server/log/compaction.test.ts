/** Goal: compaction keeps the newest record of each key at its offset, even when it is interrupted. */

import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { type FileSystem, nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/common/configs/topic-configs.ts';
import { BatchBuilder, type BatchOptions } from '../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../src/common/records/record-cursor.ts';
import { compact, dirtyRange } from '../../../src/server/log/cleaning/compaction.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { T0 } from '../../support/batches.ts';
import { setUp, temporaryDirectory, untilNamesAreFree } from './harness.ts';

const CONFIG = { cleanupPolicy: ['compact'] as const, deleteRetentionMs: 1000 };
const UNVERIFIED = { verifyTransactions: () => false };

type Row = readonly [key: string, value: string | null];

function rows(...records: Row[]): (options?: BatchOptions) => Buffer {
  return (options) => {
    const builder = new BatchBuilder();
    for (const [key, value] of records) {
      builder.append(T0, Buffer.from(key), value === null ? null : Buffer.from(value));
    }
    return builder.finish(options);
  };
}

/** Adds a batch in its own segment and closes the segment, because the active segment is never compacted. */
function add(log: PartitionLog, bytes: Buffer): void {
  log.appendAsLeader(bytes, 0);
  log.updateHighWatermark(log.logEndOffset);
  log.roll();
}

function marker(log: PartitionLog, isCommit: boolean, producerEpoch: number): void {
  const bytes = buildEndTransactionMarker(T0, { producerId: 1, producerEpoch, isCommit, coordinatorEpoch: 0 });
  log.appendAsLeader(bytes, 0, { origin: 'coordinator' });
  log.updateHighWatermark(log.logEndOffset);
  log.roll();
}

function clean(log: PartitionLog, checkpoint?: number): number | undefined {
  const cleanable = log.cleanable();
  const range = dirtyRange(cleanable, checkpoint, cleanable.environment.clock.nowMs());
  const steps = compact(cleanable, range, 1 << 20);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

function bytesOf(log: PartitionLog): Buffer {
  const chunks: Buffer[] = [];
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    const result = log.read(offset, 1 << 20, log.logEndOffset, true);
    if (result.sizeBytes === 0) break;
    chunks.push(...result.chunks);
    offset = result.nextOffset;
  }
  return Buffer.concat(chunks);
}

function recordsOf(log: PartitionLog): string[] {
  const found: string[] = [];
  forEachRecord(bytesOf(log), (cursor, at) => {
    const isControl = batch.isControl(bytesOf(log), at);
    const value = cursor.value()?.toString() ?? 'null';
    found.push(isControl ? `${cursor.offset} marker` : `${cursor.offset} ${cursor.key()?.toString()}=${value}`);
  });
  return found;
}

describe('compaction', () => {
  test.each(['none', 'lz4'] as const)('keeps the newest record of each key at its offset (%s)', (codec) => {
    const { open } = setUp();
    const log = open(CONFIG);
    add(log, rows(['a', '1'], ['b', '1'], ['c', '1'])({ codec }));
    add(log, rows(['a', '2'], ['b', '2'])({ codec }));
    add(log, rows(['b', '3'], ['d', '1'])({ codec }));
    expect(clean(log)).toBe(7);
    expect(recordsOf(log)).toEqual(['2 c=1', '3 a=2', '5 b=3', '6 d=1']);
    expect(log.segmentBaseOffsets).toEqual([0, 7]);
    expect(log.logEndOffset).toBe(7);
    const bytes = bytesOf(log);
    expect([batch.baseOffset(bytes, 0), batch.lastOffset(bytes, 0), batch.codecId(bytes, 0)]).toEqual([
      0,
      2,
      codec === 'none' ? 0 : 3,
    ]);
    log.close();
    const again = open(CONFIG);
    expect(recordsOf(again)).toEqual(['2 c=1', '3 a=2', '5 b=3', '6 d=1']);
    expect(again.logEndOffset).toBe(7);
  });

  test('the active segment and records above the last stable offset are not compacted', () => {
    const log = setUp().open(CONFIG, UNVERIFIED);
    add(log, rows(['a', '1'])());
    add(log, rows(['a', '2'])());
    add(log, rows(['x', '1'])({ producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true }));
    add(log, rows(['a', '3'])());
    log.appendAsLeader(rows(['a', '4'])(), 0);
    expect(clean(log)).toBe(2);
    expect(recordsOf(log)).toEqual(['1 a=2', '2 x=1', '3 a=3', '4 a=4']);
  });

  test('a tombstone gets its delete horizon in the first pass, and is removed after that time', () => {
    const { open, clock } = setUp();
    const log = open(CONFIG);
    add(log, rows(['a', '1'], ['b', '1'])());
    add(log, rows(['a', null])());
    add(log, rows(['z', '1'])());
    expect(clean(log)).toBe(4);
    expect(recordsOf(log)).toEqual(['1 b=1', '2 a=null', '3 z=1']);
    const bytes = bytesOf(log);
    const tombstone = batch.batchSizeBytes(bytes, 0);
    expect(batch.deleteHorizonMs(bytes, tombstone)).toBe(clock.nowMs() + 1000);
    forEachRecord(bytes, (cursor) => expect(cursor.timestamp).toBe(T0));
    clock.advance(999);
    clean(log);
    expect(recordsOf(log)).toContain('2 a=null');
    clock.advance(1);
    clean(log);
    expect(recordsOf(log)).toEqual(['1 b=1', '3 z=1']);
  });

  test('aborted records are removed, and a marker follows when its transaction has no records left', () => {
    const { open, clock, directory } = setUp();
    const log = open(CONFIG, UNVERIFIED);
    const transactional = (producerEpoch: number): BatchOptions => {
      return { producerId: 1, producerEpoch, baseSequence: 0, isTransactional: true };
    };
    add(log, rows(['a', 'aborted'])(transactional(0)));
    marker(log, false, 0);
    add(log, rows(['a', 'committed'])(transactional(1)));
    marker(log, true, 1);
    add(log, rows(['b', 'later'])());
    expect(clean(log)).toBe(5);
    expect(recordsOf(log)).toEqual(['1 marker', '2 a=committed', '3 marker', '4 b=later']);
    expect(log.abortedTransactions(0, 5)).toEqual([{ producerId: 1, firstOffset: 0 }]);
    // The aborted records are gone. Now the abort marker waits for its delete horizon, as a tombstone does.
    clean(log);
    clock.advance(1000);
    clean(log);
    expect(recordsOf(log)).toEqual(['2 a=committed', '3 marker', '4 b=later']);
    expect(log.abortedTransactions(0, 5)).toEqual([]);
    expect(readdirSync(directory).filter((name) => name.endsWith('.cleaned') || name.endsWith('.swap'))).toEqual([]);
  });

  // Found by the simulation: the producer's next batch would have been written twice.
  test('the last committed batch of a producer is kept while its newest batch is not committed', () => {
    const { open, directory } = setUp();
    const log = open(CONFIG);
    add(log, rows(['a', '1'])({ producerId: 7, producerEpoch: 0, baseSequence: 0 }));
    add(log, rows(['a', '2'])());
    log.appendAsLeader(rows(['b', '1'])({ producerId: 7, producerEpoch: 0, baseSequence: 1 }), 0);
    clean(log);
    log.truncateTo(2);
    log.close(false);
    // A power failure may delete the snapshots of the producers.
    for (const name of readdirSync(directory)) if (name.endsWith('.snapshot')) rmSync(join(directory, name));
    const again = open(CONFIG);
    expect(again.activeProducers()).toMatchObject([{ producerId: 7, lastSequence: 0 }]);
    again.close(false);
  });

  // Found by the simulation: after a restart a replica knows only an old high watermark.
  test('what an earlier compaction left of a producer stays when a later one ends before it', () => {
    const { open, directory } = setUp();
    const log = open(CONFIG);
    const producer = { producerId: 7, producerEpoch: 0 };
    log.appendAsLeader(rows(['a', '1'])({ ...producer, baseSequence: 0 }), 0);
    log.appendAsLeader(rows(['b', '1'])({ ...producer, baseSequence: 1 }), 0);
    add(log, rows(['b', '2'])());
    clean(log);
    log.close(false);
    const withoutSnapshots = (): PartitionLog => {
      for (const name of readdirSync(directory)) if (name.endsWith('.snapshot')) rmSync(join(directory, name));
      return open(CONFIG);
    };
    const behind = withoutSnapshots();
    behind.updateHighWatermark(1);
    clean(behind);
    behind.close(false);
    const again = withoutSnapshots();
    expect(again.activeProducers()).toMatchObject([{ producerId: 7, lastSequence: 1 }]);
    again.close(false);
  });

  test('an empty batch keeps the last sequence of a producer', () => {
    const { open } = setUp();
    const log = open(CONFIG);
    add(log, rows(['a', '1'])({ producerId: 7, producerEpoch: 0, baseSequence: 0 }));
    add(log, rows(['a', '2'], ['a', '3'])({ producerId: 7, producerEpoch: 0, baseSequence: 1 }));
    add(log, rows(['a', '4'])());
    clean(log);
    expect(recordsOf(log)).toEqual(['3 a=4']);
    const bytes = bytesOf(log);
    expect(batch.batchSizeBytes(bytes, 0)).toBe(61);
    expect([batch.baseOffset(bytes, 0), batch.lastOffset(bytes, 0), batch.recordCount(bytes, 0)]).toEqual([1, 2, 0]);
    expect([batch.baseSequence(bytes, 0), batch.baseTimestamp(bytes, 0), batch.maxTimestamp(bytes, 0)]).toEqual([
      1,
      -1,
      T0,
    ]);
    log.close(false);
    // Recovery finds the sequence in that batch.
    const again = open(CONFIG);
    expect(again.activeProducers()).toMatchObject([{ producerId: 7, lastSequence: 2 }]);
  });

  test('segments that do not fit into one are not merged', () => {
    const log = setUp().open({ ...CONFIG, segmentBytes: 250 });
    for (let i = 0; i < 6; i++) add(log, rows([`k${i}`, 'v'.repeat(30)])());
    clean(log);
    expect(recordsOf(log)).toHaveLength(6);
    const bases = log.segmentBaseOffsets;
    expect(bases.length).toBeGreaterThan(2);
    expect(bases.length).toBeLessThan(7);
  });

  test('no segment is replaced when the log was truncated during the compaction', () => {
    const { open, directory } = setUp();
    const log = open(CONFIG);
    for (let i = 0; i < 40; i++) add(log, rows(['a', 'v'.repeat(50_000)])());
    const cleanable = log.cleanable();
    const steps = compact(cleanable, dirtyRange(cleanable, undefined, T0), 1 << 20);
    expect(steps.next().done).toBe(false);
    log.truncateTo(3);
    let step = steps.next();
    while (step.done !== true) step = steps.next();
    expect(step.value).toBeUndefined();
    expect(log.logEndOffset).toBe(3);
    expect(readdirSync(directory).filter((name) => name.includes('cleaned'))).toEqual([]);
  });

  test('a small offset map needs several passes', () => {
    const log = setUp().open(CONFIG);
    for (let i = 0; i < 30; i++) add(log, rows([`k${i % 10}`, `v${i}`])());
    let checkpoint: number | undefined;
    let passes = 0;
    for (; checkpoint !== 30; passes++) {
      const cleanable = log.cleanable();
      const steps = compact(cleanable, dirtyRange(cleanable, checkpoint, T0), 400);
      let step = steps.next();
      while (step.done !== true) step = steps.next();
      checkpoint = step.value;
    }
    expect(passes).toBeGreaterThan(1);
    expect(recordsOf(log)).toEqual(Array.from({ length: 10 }, (_, i) => `${20 + i} k${i}=v${20 + i}`));
  });
});

function formattedDirectory(): string {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, 'meta.properties'), 'directory.id=nKK84nrPS5uyX13XK4QTZg\n');
  return directory;
}

describe('the cleaner', () => {
  test('compacts the logs that are dirty enough, and stores the offset that it reached', async () => {
    const directory = formattedDirectory();
    const { environment, clock } = setUp();
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, ...CONFIG });
    const manager = LogManager.open({ directories: [directory], configOf, environment });
    manager.start();
    const log = manager.getOrCreate('t', 0, '_EkOrYngTSyEGigPJ1IRkg');
    for (let i = 0; i < 5; i++) add(log, rows(['a', `${i}`])());
    clock.advance(15_000);
    // The compacted segment replaces the old ones after it was synced.
    await expect
      .poll(() => {
        clock.advance(10);
        return recordsOf(log);
      })
      .toEqual(['4 a=4']);
    await expect
      .poll(() => {
        clock.advance(10);
        return readFileSync(join(directory, 'cleaner-offset-checkpoint'), 'utf8');
      })
      .toBe('0\n1\nt 0 5\n');
    manager.close(1);
    const next = LogManager.open({ directories: [directory], configOf, environment });
    expect(next.get('t', 0)?.cleanerCheckpoint).toBe(5);
    next.close(2);
  });

  // Logs are opened before the metadata is read, so their cleanup policies are not known yet.
  test('a kill at any step loses no key, although the next start does not know that the topic is compacted', () => {
    const directory = formattedDirectory();
    const kills: string[] = [];
    const atKill = (): void => {
      const copy = temporaryDirectory();
      cpSync(directory, copy, { recursive: true });
      rmSync(join(copy, '.lock'));
      kills.push(copy);
    };
    const fileSystem: FileSystem = {
      ...nodeFileSystem,
      rename: (from, to) => {
        atKill();
        nodeFileSystem.rename(from, to);
      },
    };
    const first = setUp({ fileSystem });
    // Segments that are too large to be merged keep the offset gaps between them.
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, ...CONFIG, segmentBytes: 100 });
    const manager = LogManager.open({ directories: [directory], configOf, environment: first.environment });
    const log = manager.getOrCreate('t', 0, '_EkOrYngTSyEGigPJ1IRkg');
    for (const key of ['x', 'y', 'z']) {
      add(log, rows([key, '1'])());
      add(log, rows(['a', key])());
    }
    const firstKill = kills.length;
    expect(manager.cleaner.cleanNow(log)).toBe(true);
    atKill();
    manager.abandon();
    expect(kills.length - firstKill).toBeGreaterThan(10);
    const openKilled = (killed: string): PartitionLog | undefined => {
      const { environment } = setUp();
      const next = LogManager.open({ directories: [killed], configOf: () => DEFAULT_LOG_CONFIG, environment });
      const found = next.get('t', 0);
      expect(recordsOf(found ?? log).slice(-2)).toEqual(['4 z=1', '5 a=z']);
      expect(recordsOf(found ?? log)).toEqual(expect.arrayContaining(['0 x=1', '2 y=1']));
      expect(found?.corruptions).toEqual([]);
      next.abandon();
      return found;
    };
    for (const killed of kills.slice(firstKill)) openKilled(killed);
    expect(openKilled(kills.at(-1) ?? '')?.logEndOffset).toBe(6);
  });

  /** Compacts a log on a disk that does `step` renames and rejects the next; undefined when there was no next one. */
  function compactOnBadDisk(code: string, step: number) {
    const directory = formattedDirectory();
    let renamesLeft = Number.POSITIVE_INFINITY;
    const rename: FileSystem['rename'] = (from, to) => {
      if (renamesLeft-- === 0) throw Object.assign(new Error(`${code}: rename '${from}'`), { code });
      nodeFileSystem.rename(from, to);
    };
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, ...CONFIG });
    const open = (environment = setUp().environment) =>
      LogManager.open({ directories: [directory], configOf, environment });
    const { environment } = setUp({ fileSystem: { ...nodeFileSystem, rename } });
    const manager = open(environment);
    const log = manager.getOrCreate('t', 0, '_EkOrYngTSyEGigPJ1IRkg');
    for (const value of ['1', '2']) add(log, rows(['a', value], ['b', value])());
    renamesLeft = step;
    try {
      manager.cleaner.cleanNow(log);
    } catch (error) {
      expect(String(error)).toContain(code);
    }
    expect(recordsOf(log).slice(-2)).toEqual(['2 a=2', '3 b=2']);
    if (renamesLeft >= 0) return undefined;
    renamesLeft = Number.POSITIVE_INFINITY;
    return { manager, log, open, environment };
  }

  // Found by the crash test: the compacted segment was deleted after it had replaced the others.
  test('a disk error at any step loses no key, and the log is compacted after the next start', async () => {
    for (let step = 0; ; step++) {
      const failed = compactOnBadDisk('EIO', step);
      if (failed === undefined) break;
      failed.manager.abandon();
      await untilNamesAreFree(failed.environment);
      const next = failed.open();
      const found = next.get('t', 0) ?? failed.log;
      expect(recordsOf(found).slice(-2)).toEqual(['2 a=2', '3 b=2']);
      found.updateHighWatermark(found.logEndOffset);
      next.cleaner.cleanNow(found);
      expect(recordsOf(found)).toEqual(['2 a=2', '3 b=2']);
      next.abandon();
    }
  });

  // Found by the crash test: the next compaction confused the new segment of the failed one with the segments it replaced.
  test.each(['compaction', 'truncation', 'kill'])(
    'after a full disk at any step the next %s loses nothing',
    async (next) => {
      for (let step = 0; ; step++) {
        const failed = compactOnBadDisk('ENOSPC', step);
        if (failed === undefined) break;
        const { manager, log, open, environment } = failed;
        const expected = ['2 a=2', '3 b=2'];
        if (next !== 'kill') {
          add(log, rows(['c', '1'])());
          if (next === 'truncation') log.truncateTo(4);
          else {
            expected.push('4 c=1');
            manager.cleaner.cleanNow(log);
          }
          expect(recordsOf(log).slice(-expected.length), `after step ${step}`).toEqual(expected);
        }
        manager.abandon();
        await untilNamesAreFree(environment);
        const again = open();
        expect(recordsOf(again.get('t', 0) ?? log).slice(-expected.length), `after step ${step}`).toEqual(expected);
        again.abandon();
      }
    },
  );

  // Found by the simulation: the error stopped the broker.
  test('a full disk on which a wrong index cannot be rebuilt delays that log, but does not stop the broker', () => {
    const clock = new SimulatedClock();
    const fileSystem = new SimulatedFileSystem({ clock, random: seededRandom(1) });
    fileSystem.makeDirectory('/data');
    fileSystem.writeFileAtomically('/data/meta.properties', 'directory.id=nKK84nrPS5uyX13XK4QTZg\n');
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, ...CONFIG });
    const openAgain = () => {
      const environment = { ...setUp({ fileSystem }).environment, clock };
      return LogManager.open({ directories: ['/data'], configOf, environment });
    };
    const first = openAgain();
    const written = first.getOrCreate('t', 0, '_EkOrYngTSyEGigPJ1IRkg');
    for (let i = 0; i < 5; i++) add(written, rows(['a', `${i}`])());
    first.close(1);
    const index = fileSystem.readFile('/data/t-0/00000000000000000000.timeindex');
    index.writeBigInt64BE(BigInt(T0 + 5));
    fileSystem.writeFileAtomically('/data/t-0/00000000000000000000.timeindex', index);
    const manager = openAgain();
    const log = manager.get('t', 0) ?? written;
    log.updateHighWatermark(log.logEndOffset);
    manager.start();
    fileSystem.failure = 'ENOSPC';
    clock.runFor(20_000);
    expect(recordsOf(log)).toHaveLength(5);
    fileSystem.failure = undefined;
    clock.runFor(20_000);
    expect(recordsOf(log)).toEqual(['4 a=4']);
    manager.abandon();
  });

  test('a stop during a compaction removes its unfinished files', async () => {
    const directory = formattedDirectory();
    const { environment, clock } = setUp();
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, ...CONFIG });
    const manager = LogManager.open({ directories: [directory], configOf, environment });
    manager.start();
    const log = manager.getOrCreate('t', 0, '_EkOrYngTSyEGigPJ1IRkg');
    for (let i = 0; i < 5; i++) add(log, rows(['a', `${i}`])());
    clock.advance(15_000);
    await expect
      .poll(() => {
        clock.advance(10);
        return readdirSync(log.directory);
      })
      .toContain('00000000000000000000.log.cleaned');
    manager.close(1);
    await untilNamesAreFree(environment);
    expect(readdirSync(log.directory).filter((name) => name.includes('.cleaned'))).toEqual([]);
    const next = LogManager.open({ directories: [directory], configOf, environment });
    expect(recordsOf(next.get('t', 0) ?? log)).toHaveLength(5);
    next.close(2);
  });

  // Found by the crash test: the broker logged that the log could not be compacted.
  test('deleting a topic during its compaction logs no error, and the other topics are compacted', async () => {
    const directory = formattedDirectory();
    const { environment, clock } = setUp();
    const loggedLines: string[] = [];
    const keepLine = (message: string) => loggedLines.push(message);
    const logger = { ...silentLogger, warn: keepLine, error: keepLine };
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, ...CONFIG });
    const manager = LogManager.open({ directories: [directory], configOf, environment: { ...environment, logger } });
    manager.start();
    const [gone, stays] = ['gone', 'stays'].map((topic) => manager.getOrCreate(topic, 0, '_EkOrYngTSyEGigPJ1IRkg'));
    if (gone === undefined || stays === undefined) throw new Error('no logs');
    for (let i = 0; i < 5; i++) for (const log of [gone, stays]) add(log, rows(['a', `${i}`])());
    clock.advance(15_000);
    manager.delete('gone', 0);
    await expect
      .poll(() => {
        clock.advance(10);
        return recordsOf(stays);
      })
      .toEqual(['4 a=4']);
    expect(loggedLines).toEqual([]);
    manager.close(1);
  });
});

test('compaction does not restart the retention of records without timestamps', () => {
  const { open, clock } = setUp();
  const log = open({ cleanupPolicy: ['compact', 'delete'], retentionMs: 1000 });
  for (const key of ['a', 'b']) {
    const builder = new BatchBuilder();
    builder.append(batch.NO_TIMESTAMP, Buffer.from(key), Buffer.from('v'));
    add(log, builder.finish());
    clock.advance(1000);
  }
  clean(log);
  expect(log.applyRetention()).toBe(0);
  clock.advance(1);
  expect(log.applyRetention()).toBe(1);
});

describe('a key stays deleted at offsets that were compacted before', () => {
  function open(directories: string[], fileSystem = nodeFileSystem) {
    const { environment, clock } = setUp();
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, ...CONFIG, segmentBytes: 100 });
    const manager = LogManager.open({ directories, configOf, environment: { ...environment, fileSystem } });
    return { manager, clock, log: manager.getOrCreate('t', 0, '_EkOrYngTSyEGigPJ1IRkg') };
  }
  type Opened = ReturnType<typeof open>;

  /** A data directory with a log that is compacted up to offset 5. */
  function compactedDirectory(): string {
    const directory = formattedDirectory();
    const { manager, clock, log } = open([directory]);
    for (const keys of ['b', 'c', 'def']) add(log, rows(...[...keys].map((key): Row => [key, 'x']))());
    manager.cleaner.cleanNow(log);
    clock.advance(1);
    manager.abandon();
    return directory;
  }

  const removeSegments = (from: number) => (path: string) => {
    for (const name of readdirSync(path)) if (Number.parseInt(name, 10) >= from) rmSync(join(path, name));
  };
  const addAndDeleteKey = ({ log }: Opened) => add(log, rows(['a', '1'], ['a', null])());

  /** The records of that key, after the log has grown past its former end and the tombstone has expired. */
  function remainsOfKey({ manager, clock, log }: Opened): string[] {
    for (let i = 0; i < 6; i++) {
      add(log, rows([`new${i}`, 'x'])());
      if (i >= 3) manager.cleaner.cleanNow(log);
      clock.advance(CONFIG.deleteRetentionMs);
    }
    const remains = recordsOf(log).filter((record) => record.includes(' a='));
    manager.close(2);
    return remains;
  }

  test.each([
    ['its directory', 0, (path: string) => rmSync(path, { recursive: true })],
    ['all segments', 0, removeSegments(0)],
    ['its last segments', 2, removeSegments(2)],
  ])('in a log that has lost %s', (_, endOffset, lose) => {
    const directory = compactedDirectory();
    lose(join(directory, 't-0'));
    const opened = open([directory]);
    // Until a record is written, the files may be restored, and their gaps need the offset.
    expect([opened.log.logEndOffset, opened.log.cleanerCheckpoint]).toEqual([endOffset, 5]);
    addAndDeleteKey(opened);
    const checkpoint = readFileSync(join(directory, 'cleaner-offset-checkpoint'), 'utf8');
    expect(remainsOfKey(opened)).toEqual([]);
    expect(checkpoint).toBe(`0\n1\nt 0 ${endOffset}\n`);
  });

  test('after a truncation inside a batch', () => {
    const opened = open([compactedDirectory()]);
    add(opened.log, rows(['g', 'x'])());
    opened.log.truncateTo(4);
    expect(opened.log.logEndOffset).toBe(2);
    addAndDeleteKey(opened);
    expect(remainsOfKey(opened)).toEqual([]);
  });

  test('after a failed write of the checkpoint and a kill', () => {
    const directory = compactedDirectory();
    removeSegments(2)(join(directory, 't-0'));
    let isFull = false;
    const failing =
      <A extends [string, ...unknown[]], R>(call: (...args: A) => R) =>
      (...args: A): R => {
        if (isFull && args[0].includes('cleaner-offset-checkpoint'))
          throw Object.assign(new Error('full'), { code: 'ENOSPC', errno: -28, syscall: 'write' });
        return call(...args);
      };
    const opened = open([directory], {
      ...nodeFileSystem,
      open: failing(nodeFileSystem.open),
      writeFileAtomically: failing(nodeFileSystem.writeFileAtomically),
    });
    isFull = true;
    addAndDeleteKey(opened);
    opened.manager.abandon();
    expect(remainsOfKey(open([directory]))).toEqual([]);
  });

  test('in a lost log that was created again in another data directory', () => {
    const directories = [temporaryDirectory(), compactedDirectory()] as const;
    writeFileSync(join(directories[0], 'meta.properties'), 'directory.id=_EkOrYngTSyEGigPJ1IRkg\n');
    rmSync(join(directories[1], 't-0'), { recursive: true });
    const opened = open([...directories]);
    expect(opened.manager.directoryOf('t', 0)).toBe(directories[0]);
    addAndDeleteKey(opened);
    opened.manager.abandon();
    expect(remainsOfKey(open([...directories]))).toEqual([]);
  });
});
