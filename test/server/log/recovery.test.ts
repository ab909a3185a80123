/** Goal: after a kill or a disk error, recovery keeps every complete batch and removes only the rest. */
import {
  appendFileSync,
  copyFileSync,
  cpSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { type FileHandle, type FileSystem, nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { keyedBatchOf, T0 } from '../../support/batches.ts';
import { contentsOf, setUp, temporaryDirectory, untilNamesAreFree, values } from './harness.ts';

const LOG = '00000000000000000000.log';

test('a sync that began before a truncation does not count for the records after it', async () => {
  const log = setUp().open();
  for (let i = 0; i < 10; i++) log.appendAsLeader(keyedBatchOf([`old ${i}`]), 0);
  const synced = new Promise((done) => log.flushInBackground(done));
  log.truncateTo(5);
  for (let i = 0; i < 10; i++) log.appendAsLeader(keyedBatchOf([`new ${i}`]), 1);
  expect(await synced).toBeUndefined();
  expect(log.recoveryPoint).toBeLessThanOrEqual(5);
  log.flush();
  expect(log.recoveryPoint).toBe(15);
  log.close();
});

describe('after an unclean stop', () => {
  test('a log that was cut at any byte keeps exactly its complete batches', () => {
    const { open, directory } = setUp();
    const log = open();
    const ends = [0];
    for (let i = 0; i < 4; i++) {
      log.appendAsLeader(keyedBatchOf([`v${i}`, 'x'], { producerId: 1, producerEpoch: 0, baseSequence: i * 2 }), i);
      ends.push(log.sizeBytes);
    }
    log.close(false);
    const whole = readFileSync(join(directory, LOG));
    for (let cut = 0; cut <= whole.length; cut += 3) {
      const dataDir = temporaryDirectory();
      const copy = setUp({ dataDir });
      cpSync(directory, copy.directory, { recursive: true });
      truncateSync(join(copy.directory, LOG), cut);
      const recovered = copy.open();
      const batches = ends.filter((end) => end > 0 && end <= cut).length;
      expect(recovered.logEndOffset).toBe(batches * 2);
      expect(statSync(join(copy.directory, LOG)).size).toBe(ends[batches]);
      expect(recovered.latestEpoch).toBe(batches === 0 ? undefined : batches - 1);
      expect(recovered.activeProducers().map((producer) => producer.lastSequence)).toEqual(
        batches === 0 ? [] : [batches * 2 - 1],
      );
      const next = keyedBatchOf(['n'], { producerId: 1, producerEpoch: 0, baseSequence: batches * 2 });
      expect(recovered.appendAsLeader(next, 9).baseOffset).toBe(batches * 2);
      recovered.close(false);
      rmSync(dataDir, { recursive: true, force: true });
    }
  });

  test('a damaged batch loses only its own records, and a follower can truncate there', () => {
    const { open, directory } = setUp();
    const log = open({ segmentBytes: 500 });
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), 0);
    const second = log.segmentBaseOffsets[1] ?? -1;
    expect(log.segmentBaseOffsets.length).toBeGreaterThan(3);
    log.close(false);
    const path = `${directory}/${String(second).padStart(20, '0')}.log`;
    const bytes = readFileSync(path);
    const sizeBytes = batch.batchSizeBytes(bytes, 0);
    bytes[sizeBytes + 70] = (bytes[sizeBytes + 70] ?? 0) ^ 1;
    writeFileSync(path, bytes);
    const recovered = open();
    const damage = { path, position: sizeBytes, sizeBytes, firstOffset: second + 1, nextOffset: second + 2 };
    expect(recovered.corruptions).toEqual([{ ...damage, kind: 'damaged' }]);
    expect(recovered.logEndOffset).toBe(20);
    expect(contentsOf(recovered, second + 2)).toHaveLength(18 - second);
    expect(() => recovered.read(second + 1, 1000, 20, true)).toThrowError(
      expect.objectContaining({ errorName: 'CORRUPT_MESSAGE' }),
    );
    recovered.truncateTo(second + 1);
    expect(recovered.corruptions).toEqual([]);
    expect(contentsOf(recovered)).toHaveLength(second + 1);
  });

  // A file system may keep the creation of the next file, but lose earlier writes.
  test.each([0, 1])(
    'a segment that lost its end (%i batches left) is damaged, and a follower can truncate there',
    (batchesLeft) => {
      const { open, directory } = setUp();
      const log = open({ segmentBytes: 500 });
      for (let i = 0; i < 20; i++) {
        log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)], { producerId: 1, producerEpoch: 0, baseSequence: i }), 0);
      }
      const second = log.segmentBaseOffsets[1] ?? -1;
      log.close(false);
      const path = `${directory}/${String(second).padStart(20, '0')}.log`;
      const position = batchesLeft * batch.batchSizeBytes(readFileSync(path), 0);
      truncateSync(path, position);
      const recovered = open();
      const end = second + batchesLeft;
      const nextOffset = recovered.segmentBaseOffsets[2];
      expect(recovered.logEndOffset).toBe(20);
      expect(recovered.corruptions).toEqual([
        { path, position, sizeBytes: 0, firstOffset: end, nextOffset, kind: 'missing' },
      ]);
      recovered.truncateTo(end);
      expect(recovered.corruptions).toEqual([]);
      expect(recovered.logEndOffset).toBe(end);
      expect(recovered.segmentBaseOffsets).toEqual([0, second]);
      expect(contentsOf(recovered)).toHaveLength(end);
      expect(recovered.activeProducers().map(({ lastSequence }) => lastSequence)).toEqual([end - 1]);
    },
  );

  test('gaps that compaction left between segments are not damage', () => {
    const { open, directory } = setUp();
    const config = { segmentBytes: 500 };
    const log = open(config);
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), 0);
    const second = log.segmentBaseOffsets[1] ?? -1;
    log.close(false);
    const path = `${directory}/${String(second).padStart(20, '0')}.log`;
    truncateSync(path, batch.batchSizeBytes(readFileSync(path), 0));
    const third = log.segmentBaseOffsets[2] ?? 0;
    for (const known of [{ recoveryPoint: third }, { cleanedOffset: third }]) {
      const recovered = open(config, known);
      expect([recovered.logEndOffset, recovered.corruptions]).toEqual([20, []]);
      recovered.close(false);
    }
  });

  test('gaps within a segment, which a follower of a compacted log has, are not damage', () => {
    const leader = setUp().open();
    const follower = setUp();
    const config = { segmentBytes: 300 };
    const log = follower.open(config);
    for (let i = 0; i < 20; i++) {
      const { baseOffset } = leader.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), 0);
      const { chunks } = leader.read(baseOffset, 1000, baseOffset + 1, true);
      if (i % 3 === 0) log.appendAsFollower(Buffer.concat(chunks), 0);
    }
    expect(log.segmentBaseOffsets.length).toBeGreaterThan(2);
    log.close(false);
    const recovered = follower.open(config);
    expect(recovered.corruptions).toEqual([]);
    expect(contentsOf(recovered)).toHaveLength(7);
  });

  // Found by the simulation: the follower kept a record that its leader never had.
  // An empty segment proves nothing: a refreshed backup may have it from before the truncation.
  test.each([
    [[], ['v3', 'v4']],
    [['new'], ['new']],
  ])('when truncated records come back before a segment with %j, the log has %j', (added, kept) => {
    const { open, directory } = setUp();
    const log = open();
    for (let i = 0; i < 5; i++) log.appendAsLeader(keyedBatchOf([`v${i}`]), 0);
    const before = readFileSync(join(directory, LOG));
    log.truncateTo(3);
    log.roll();
    for (const value of added) log.appendAsLeader(keyedBatchOf([value]), 2);
    log.close(false);
    writeFileSync(join(directory, LOG), before);
    const recovered = open();
    expect(recovered.latestEpoch).toBe(added.length === 0 ? 0 : 2);
    recovered.appendAsLeader(keyedBatchOf(['next']), 3);
    const expected = ['v0', 'v1', 'v2', ...kept, 'next'].map((value, offset) => `${offset}:${value}`);
    expect(contentsOf(recovered, 0)).toEqual(expected);
    recovered.close(false);
  });

  test('a power failure keeps the indexes of full segments when each record is synced', () => {
    const clock = new SimulatedClock();
    const fileSystem = new SimulatedFileSystem({ clock, random: seededRandom(1) });
    const { open, directory } = setUp({ fileSystem });
    fileSystem.makeDirectory(directory, true);
    const config = { segmentBytes: 500, indexIntervalBytes: 100, flushMessages: 1 };
    const log = open(config);
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), 0);
    clock.runFor(100);
    const indexes = fileSystem.list(directory).filter((name) => name.endsWith('index'));
    const contents = (): Buffer[] => indexes.slice(0, -2).map((name) => fileSystem.readFile(`${directory}/${name}`));
    const before = contents();
    expect(before.length).toBeGreaterThan(4);
    fileSystem.crash();
    expect(contents()).toEqual(before);
  });

  test('only segments from the recovery point on are scanned', () => {
    const { open, directory } = setUp();
    const log = open({ segmentBytes: 500 });
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), 0);
    log.close(false);
    const path = join(directory, LOG);
    const bytes = readFileSync(path);
    bytes[bytes.length - 1] = 77;
    writeFileSync(path, bytes);
    const recovered = open({}, { recoveryPoint: 15 });
    expect(recovered.logEndOffset).toBe(20);
    expect(recovered.recoveryPoint).toBe(15);
  });

  test('damaged indexes are rebuilt exactly as a clean stop wrote them', () => {
    const { open, directory } = setUp();
    const config = { indexIntervalBytes: 200 };
    const log = open(config);
    for (let i = 0; i < 50; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(80)], {}, T0 + i), 0);
    log.close();
    const index = join(directory, '00000000000000000000.index');
    const timeIndex = join(directory, '00000000000000000000.timeindex');
    const expected = [readFileSync(index), readFileSync(timeIndex)];
    expect(expected[0]?.length).toBeGreaterThan(80);
    const damages: (() => void)[] = [
      () => rmSync(index),
      () => appendFileSync(index, 'xyz'),
      // A killed Kafka leaves preallocated indexes.
      () => truncateSync(index, 10_485_760),
      () => truncateSync(timeIndex, 10_485_756),
      () => writeFileSync(timeIndex, Buffer.alloc(24, 0x7f)),
    ];
    for (const hadCleanShutdown of [false, true]) {
      for (const damage of damages) {
        damage();
        const recovered = open(config, { hadCleanShutdown });
        expect(recovered.logEndOffset).toBe(50);
        recovered.close();
        expect([readFileSync(index), readFileSync(timeIndex)]).toEqual(expected);
      }
    }
  });

  test('active indexes are preallocated, trimmed by a clean stop or a roll, and rebuilt after a kill', () => {
    const { open, directory } = setUp();
    const config = { indexIntervalBytes: 200, segmentBytes: 4000, segmentIndexBytes: 1001 };
    const sizes = (baseOffset: number): number[] =>
      ['index', 'timeindex'].map(
        (kind) => statSync(join(directory, `${String(baseOffset).padStart(20, '0')}.${kind}`)).size,
      );
    const append = (log: PartitionLog, count: number): void => {
      for (let i = 0; i < count; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(80)], {}, T0 + i), 0);
    };
    const log = open(config);
    append(log, 1);
    expect(sizes(0)).toEqual([1000, 996]);
    append(log, 40);
    const active = log.segmentBaseOffsets.at(-1) ?? 0;
    expect(active).toBeGreaterThan(0);
    expect(sizes(active)).toEqual([1000, 996]);
    const rolled = sizes(0);
    expect(rolled[0]).toBeGreaterThan(8);
    expect(rolled[0]).toBeLessThan(200);
    log.close(false);
    const killed = open(config, { hadCleanShutdown: false });
    expect(killed.logEndOffset).toBe(41);
    expect(contentsOf(killed)).toHaveLength(41);
    append(killed, 1);
    expect(sizes(active)).toEqual([1000, 996]);
    killed.close();
    const [indexBytes = 0, timeIndexBytes = 0] = sizes(active);
    expect(indexBytes).toBeLessThan(200);
    expect(timeIndexBytes).toBeLessThan(200);
    // A clean start does not extend the indexes. The next record does.
    const clean = open(config, { hadCleanShutdown: true });
    expect(sizes(active)).toEqual([indexBytes, timeIndexBytes]);
    append(clean, 1);
    expect(sizes(active)).toEqual([1000, 996]);
    clean.truncateTo(active + 1);
    append(clean, 1);
    expect(sizes(active)).toEqual([1000, 996]);
    expect(contentsOf(clean)).toHaveLength(active + 2);
  });

  test('leftover files of deletions and orphaned indexes are removed, and interrupted swaps are finished', async () => {
    const { open, directory, environment } = setUp();
    const log = open({ segmentBytes: 300 });
    for (let i = 0; i < 6; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), 0);
    const bases = log.segmentBaseOffsets;
    log.close();
    await untilNamesAreFree(environment);
    const name = (offset: number, suffix: string): string =>
      join(directory, `${String(offset).padStart(20, '0')}${suffix}`);
    writeFileSync(name(77, '.log.deleted'), 'x');
    writeFileSync(name(88, '.timeindex'), 'x');
    // The cleaner had a finished copy of the first segment, but had not replaced the segment yet.
    copyFileSync(name(0, '.log'), name(0, '.log.swap'));
    const recovered = open({}, { hadCleanShutdown: true });
    expect(recovered.segmentBaseOffsets).toEqual(bases);
    expect(contentsOf(recovered)).toHaveLength(6);
    expect(readdirSync(directory).filter((file) => /deleted|swap|00088/.test(file))).toEqual([]);
  });

  test('records below a start offset that nothing confirms are moved to a directory beside the log', () => {
    const { open, directory } = setUp();
    const log = open();
    log.appendAsLeader(keyedBatchOf(['a', 'b']), 0);
    log.close(false);
    rmSync(join(directory, 'leader-epoch-checkpoint'), { force: true });
    expect(open({}, { logStartOffset: 5 }).logEndOffset).toBe(5);
    const [stray = ''] = readdirSync(join(directory, '..')).filter((name) => name.endsWith('-stray'));
    expect(readdirSync(join(directory, '..', stray))).toContain(LOG);
  });

  // Found by the crash test: the process died between the writes of two files.
  test('a log start offset that the first segment confirms is used, although older leader epochs are left', () => {
    const { open, directory, environment } = setUp();
    const log = open();
    log.appendAsLeader(keyedBatchOf(['a', 'b']), 3);
    log.roll();
    log.updateHighWatermark(2);
    const epochs = readFileSync(join(directory, 'leader-epoch-checkpoint'));
    log.advanceLogStartOffset(2);
    log.applyRetention();
    log.close(false);
    writeFileSync(join(directory, 'leader-epoch-checkpoint'), epochs);
    const warnings: string[] = [];
    const logger = { ...environment.logger, warn: (message: string) => warnings.push(message) };
    const known = { logStartOffset: 2, highWatermark: 2, environment: { ...environment, logger } };
    expect(open({}, known).logStartOffset).toBe(2);
    expect(warnings).toEqual([]);
  });

  test('the leader-epoch-checkpoint is written once per segment, however many epochs there are', () => {
    const { open, directory } = setUp();
    const log = open();
    for (let epoch = 0; epoch < 10; epoch++) log.appendAsLeader(keyedBatchOf(['a']), epoch);
    log.close(false);
    const checkpoint = join(directory, 'leader-epoch-checkpoint');
    const expected = readFileSync(checkpoint, 'utf8');
    rmSync(checkpoint);
    let writes = 0;
    const rename: FileSystem['rename'] = (from, to) => {
      if (join(to) === checkpoint) writes++;
      nodeFileSystem.rename(from, to);
    };
    const recovered = setUp({ fileSystem: { ...nodeFileSystem, rename }, dataDir: join(directory, '..') }).open();
    expect(recovered.latestEpoch).toBe(9);
    expect(readFileSync(checkpoint, 'utf8')).toBe(expected);
    expect(writes).toBe(1);
  });

  test('a damaged leader-epoch-checkpoint is rebuilt from the records', () => {
    const { open, directory } = setUp();
    const log = open();
    log.appendAsLeader(keyedBatchOf(['a']), 4);
    log.appendAsLeader(keyedBatchOf(['b']), 6);
    log.close();
    writeFileSync(join(directory, 'leader-epoch-checkpoint'), '0\n9\n4 0\n');
    const recovered = open({}, { hadCleanShutdown: true });
    expect(recovered.latestEpoch).toBe(6);
    expect(recovered.endOffsetForEpoch(4)).toEqual({ leaderEpoch: 4, endOffset: 1 });
    expect(readFileSync(join(directory, 'leader-epoch-checkpoint'), 'utf8')).toBe('0\n2\n4 0\n6 1\n');
  });
});

describe('after a clean stop', () => {
  test('a log whose records were all deleted does not count as damaged, even after several starts', () => {
    const { open, directory, environment } = setUp();
    const log = open();
    log.appendAsLeader(keyedBatchOf(['a', 'b']), 3);
    log.updateHighWatermark(2);
    log.advanceLogStartOffset(2);
    log.close();
    const warnings: string[] = [];
    const logger = { ...environment.logger, warn: (message: string) => warnings.push(message) };
    const offsets = { logStartOffset: 2, highWatermark: 2, recoveryPoint: 2 };
    for (let start = 0; start < 2; start++) {
      const emptied = open({}, { ...offsets, hadCleanShutdown: true, environment: { ...environment, logger } });
      expect([emptied.logStartOffset, emptied.logEndOffset]).toEqual([2, 2]);
      emptied.close();
      expect(readFileSync(join(directory, 'leader-epoch-checkpoint'), 'utf8')).toBe('0\n0\n');
    }
    expect(warnings).toEqual([]);
  });

  test('nothing is scanned: damage in old records is not noticed, and producers come from the snapshot', () => {
    const { open, directory } = setUp();
    const log = open();
    const options = { producerId: 3, producerEpoch: 0 };
    for (let i = 0; i < 3; i++) log.appendAsLeader(keyedBatchOf(['aaa'], { ...options, baseSequence: i }), 0);
    log.close();
    const bytes = readFileSync(join(directory, LOG));
    bytes[70] = 0;
    writeFileSync(join(directory, LOG), bytes);
    const again = open({}, { hadCleanShutdown: true });
    expect(again.logEndOffset).toBe(3);
    expect(again.recoveryPoint).toBe(3);
    expect(again.appendAsLeader(keyedBatchOf(['b'], { ...options, baseSequence: 2 }), 0)).toMatchObject({
      isDuplicate: true,
      baseOffset: 2,
    });
    expect(again.appendAsLeader(keyedBatchOf(['b'], { ...options, baseSequence: 3 }), 0).isDuplicate).toBe(false);
  });

  test('the files of an unchanged log are not written again', () => {
    const { open, directory } = setUp();
    const log = open();
    log.appendAsLeader(keyedBatchOf(['a']), 0);
    log.close();
    const stamp = (): string[] =>
      readdirSync(directory).map((name) => `${name} ${statSync(join(directory, name)).mtimeMs}`);
    const before = stamp();
    open({}, { hadCleanShutdown: true }).close();
    expect(stamp()).toEqual(before);
  });
});

// Found by the simulation of whole clusters: after a power failure the old end of the previous segment was back.
test('a truncation is synced together with the records after it, even when they are in the next segment', () => {
  const disk = new SimulatedFileSystem({ clock: new SimulatedClock(), random: seededRandom(1) });
  disk.makeDirectory('/data');
  const { open } = setUp({ fileSystem: disk, dataDir: '/data' });
  const config = { flushMessages: 1, segmentMs: 1000 };
  const log = open(config);
  for (const value of ['a', 'b', 'c']) log.appendAsLeader(keyedBatchOf([value], {}, T0), 0);
  log.truncateTo(1);
  log.appendAsLeader(keyedBatchOf(['d'], {}, T0 + 5000), 1);
  log.appendAsLeader(keyedBatchOf(['e'], {}, T0 + 5000), 1);
  expect(disk.list('/data/topic-0').filter((name) => name.endsWith('.log'))).toHaveLength(2);
  disk.crash();
  expect(contentsOf(open(config))).toEqual(['0:a', '1:d', '2:e']);
});

describe('a power failure after a truncation', () => {
  /** Opens a log on a disk that keeps only synced bytes. Of the unsynced file names it keeps all or none. */
  function onDisk(names: 'kept' | 'lost') {
    const random = { ...seededRandom(1), int: (bound: number) => (names === 'kept' ? bound - 1 : 0) };
    const fileSystem = new SimulatedFileSystem({ clock: new SimulatedClock(), random });
    const { open, directory } = setUp({ fileSystem, dataDir: '/data' });
    fileSystem.makeDirectory(directory, true);
    return { fileSystem, open, log: open() };
  }

  test('does not bring removed records back in front of a newer segment', () => {
    const { fileSystem, open, log } = onDisk('kept');
    for (const value of ['a', 'removed']) log.appendAsLeader(keyedBatchOf([value]), 0);
    log.flush();
    log.truncateTo(1);
    log.appendAsLeader(keyedBatchOf(['b']), 1);
    log.roll();
    fileSystem.crash();
    const recovered = open();
    expect(recovered.corruptions).toMatchObject([{ kind: 'missing', firstOffset: 1, nextOffset: 2 }]);
    recovered.truncateTo(1);
    expect(contentsOf(recovered)).toEqual(['0:a']);
  });

  test('does not bring removed segments back', () => {
    const { fileSystem, open, log } = onDisk('lost');
    for (const value of ['a', 'removed']) log.appendAsLeader(keyedBatchOf([value]), 0);
    log.roll();
    log.appendAsLeader(keyedBatchOf(['removed too']), 0);
    log.flush();
    log.truncateTo(1);
    fileSystem.crash();
    const recovered = open();
    expect(recovered.segmentBaseOffsets).toEqual([0]);
    expect(contentsOf(recovered)).toEqual(['0:a']);
  });
});

/** Returns a disk that is full after `room.bytes` more bytes. A write that does not fit is done in part. */
function smallDisk(): { fileSystem: FileSystem; room: { bytes: number } } {
  const room = { bytes: Number.POSITIVE_INFINITY };
  const wrap = (handle: FileHandle): FileHandle => ({
    path: handle.path,
    read: (into, offset, length, position) => handle.read(into, offset, length, position),
    write: (chunks, position) => {
      const bytes = Buffer.concat(chunks);
      if (bytes.length <= room.bytes) {
        room.bytes -= bytes.length;
        return handle.write([bytes], position);
      }
      handle.write([bytes.subarray(0, room.bytes)], position);
      room.bytes = 0;
      throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });
    },
    truncate: (sizeBytes) => handle.truncate(sizeBytes),
    sizeBytes: () => handle.sizeBytes(),
    sync: () => handle.sync(),
    syncInBackground: (done) => handle.syncInBackground(done),
    close: () => handle.close(),
  });
  return { fileSystem: { ...nodeFileSystem, open: (path, mode) => wrap(nodeFileSystem.open(path, mode)) }, room };
}

describe('a full disk', () => {
  test('an append throws KAFKA_STORAGE_ERROR, leaves no bytes behind, and works again later', () => {
    const { fileSystem, room } = smallDisk();
    const { open, directory } = setUp({ fileSystem });
    const log = open();
    const producer = { producerId: 1, producerEpoch: 0 };
    log.appendAsLeader(keyedBatchOf(['a'], { ...producer, baseSequence: 0 }), 0);
    const size = log.sizeBytes;
    room.bytes = 30;
    expect(() => log.appendAsLeader(keyedBatchOf(['b'], { ...producer, baseSequence: 1 }), 0)).toThrowError(
      expect.objectContaining({ errorName: 'KAFKA_STORAGE_ERROR', message: expect.stringContaining('ENOSPC') }),
    );
    expect([log.logEndOffset, log.sizeBytes, statSync(join(directory, LOG)).size]).toEqual([1, size, size]);
    expect(contentsOf(log)).toEqual(['0:a']);
    room.bytes = Number.POSITIVE_INFINITY;
    expect(log.appendAsLeader(keyedBatchOf(['b'], { ...producer, baseSequence: 1 }), 0).baseOffset).toBe(1);
    log.close(false);
    expect(contentsOf(open())).toEqual(['0:a', '1:b']);
  });

  // Found by the simulation: the next sync left out the directory, and a power failure took the new segment.
  test('what is synced after a full disk interrupted a roll survives a power failure', () => {
    // With this chance, all that was not synced is lost.
    const random = { ...seededRandom(1), int: () => 0 };
    const fileSystem = new SimulatedFileSystem({ clock: new SimulatedClock(), random });
    const { open, directory } = setUp({ fileSystem });
    fileSystem.makeDirectory(directory, true);
    const log = open();
    log.appendAsLeader(keyedBatchOf(['a']), 0);
    log.flush();
    fileSystem.syncDirectory(directory);
    // The segment's files are there when the snapshot of the producers finds no room.
    const { open: openFile } = fileSystem;
    const disk = vi.spyOn(fileSystem, 'open').mockImplementation((path, mode) => {
      if (path.endsWith('.snapshot')) throw Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' });
      return openFile.call(fileSystem, path, mode);
    });
    expect(() => log.roll()).toThrowError(/ENOSPC/);
    disk.mockRestore();
    log.appendAsLeader(keyedBatchOf(['b']), 0);
    log.flush();
    fileSystem.crash();
    expect(contentsOf(open())).toEqual(['0:a', '1:b']);
  });

  test('an append is rejected before its records are written when the index cannot grow', () => {
    const { fileSystem, room } = smallDisk();
    const log = setUp({ fileSystem }).open({ indexIntervalBytes: 1 });
    const bytes = (i: number): Buffer => keyedBatchOf(values(1, 10), {}, T0 + i);
    let count = 0;
    for (; count < 600; count++) log.appendAsLeader(bytes(count), 0);
    const size = log.sizeBytes / count;
    room.bytes = size * 1000;
    // There is room for records, but never for a block of index entries.
    try {
      for (; count < 3000; count++) {
        log.appendAsLeader(bytes(count), 0);
        if (room.bytes < size + 4096) room.bytes = size;
      }
    } catch (error) {
      expect(error).toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR' });
    }
    expect(count).toBeLessThan(3000);
    expect(log.logEndOffset).toBe(count);
    expect(log.sizeBytes).toBe(size * count);
    room.bytes = Number.POSITIVE_INFINITY;
    log.appendAsLeader(bytes(count), 0);
    expect(contentsOf(log, count - 2)).toHaveLength(3);
  });
});
