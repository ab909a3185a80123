/** Goal: a log appends, reads, rolls, deletes and truncates as Kafka's does. */
import { existsSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { type FileSystem, nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import { DirectoryRenames } from '../../../src/server/log/directories/directory-renames.ts';
import { keyedBatchOf, T0 } from '../../support/batches.ts';
import { contentsOf, setUp, values } from './harness.ts';

describe('appending as a leader', () => {
  test('assigns offsets and the leader epoch, and a read returns the bytes of the file', () => {
    const { open, directory } = setUp();
    const log = open();
    const first = keyedBatchOf(['a', 'b'.repeat(900)]);
    const result = log.appendAsLeader(first, 3);
    expect(result).toMatchObject({ baseOffset: 0, lastOffset: 1, logAppendTimeMs: -1, isDuplicate: false });
    expect(log.appendAsLeader(keyedBatchOf(['c']), 3).baseOffset).toBe(2);
    expect(log.logEndOffset).toBe(3);
    const read = log.read(0, 10_000, 3, false);
    expect(batch.partitionLeaderEpoch(first, 0)).toBe(3);
    expect(Buffer.concat(read.chunks)).toEqual(readFileSync(join(directory, '00000000000000000000.log')));
    log.close();
    const again = open({}, { hadCleanShutdown: true, recoveryPoint: 3 });
    expect(contentsOf(again)).toEqual(['0:a', `1:${'b'.repeat(900)}`, '2:c']);
    expect(again.latestEpoch).toBe(3);
  });

  test('a leader epoch is written to the disk with its first records, not before', () => {
    const { open, directory } = setUp();
    const log = open();
    const path = join(directory, 'leader-epoch-checkpoint');
    log.assignEpochStart(4, 0);
    expect(log.endOffsetForEpoch(4)).toEqual({ leaderEpoch: 4, endOffset: 0 });
    expect(existsSync(path)).toBe(false);
    log.assignEpochStart(5, 0);
    log.appendAsLeader(keyedBatchOf(['a']), 5);
    expect(readFileSync(path, 'utf8')).toBe('0\n1\n5 0\n');
    log.assignEpochStart(6, 1);
    log.close(false);
    const again = open();
    expect(again.latestEpoch).toBe(5);
    again.assignEpochStart(7, 1);
    expect(again.endOffsetForEpoch(6)).toEqual({ leaderEpoch: 5, endOffset: 1 });
    again.appendAsLeader(keyedBatchOf(['b']), 7);
    expect(readFileSync(path, 'utf8')).toBe('0\n2\n5 0\n7 1\n');
  });

  test('a clean stop leaves the same files as Kafka', () => {
    const { open, directory } = setUp();
    const log = open({}, { topicId: '_EkOrYngTSyEGigPJ1IRkg' });
    log.appendAsLeader(keyedBatchOf(['a']), 0);
    log.close();
    expect(readdirSync(directory)).toEqual([
      '00000000000000000000.index',
      '00000000000000000000.log',
      '00000000000000000000.timeindex',
      '00000000000000000001.snapshot',
      'leader-epoch-checkpoint',
      'partition.metadata',
    ]);
    expect(statSync(join(directory, '00000000000000000000.index')).size).toBe(0);
    expect(statSync(join(directory, '00000000000000000000.timeindex')).size).toBe(12);
    expect(readFileSync(join(directory, 'partition.metadata'), 'utf8')).toBe(
      'version: 0\ntopic_id: _EkOrYngTSyEGigPJ1IRkg',
    );
    expect(readFileSync(join(directory, 'leader-epoch-checkpoint'), 'utf8')).toBe('0\n1\n0 0\n');
  });

  test('a batch that does not fit into a segment is rejected with RECORD_LIST_TOO_LARGE', () => {
    const log = setUp().open({ segmentBytes: 200 });
    expect(() => log.appendAsLeader(keyedBatchOf(values(10, 100)), 0)).toThrowError(
      expect.objectContaining({ errorName: 'RECORD_LIST_TOO_LARGE' }),
    );
    expect(log.logEndOffset).toBe(0);
  });

  test('LogAppendTime is the time of the broker', () => {
    const { open, clock } = setUp();
    const log = open({ messageTimestampType: 'LogAppendTime' });
    const bytes = keyedBatchOf(['a'], {}, 5);
    expect(log.appendAsLeader(bytes, 0).logAppendTimeMs).toBe(clock.nowMs());
    expect(batch.maxTimestamp(bytes, 0)).toBe(clock.nowMs());
  });

  test('several batches are appended in one call with consecutive offsets', () => {
    const { open } = setUp();
    const log = open();
    const batches = [keyedBatchOf(['a', 'b']), keyedBatchOf(['c']), keyedBatchOf(['d'])];
    const result = log.appendBatchesAsLeader(batches, 1, { origin: 'coordinator' });
    expect(result).toMatchObject({ baseOffset: 0, lastOffset: 3 });
    expect(contentsOf(log)).toEqual(['0:a', '1:b', '2:c', '3:d']);
  });
});

describe('segments', () => {
  test('roll by size, and old segments are read through their indexes', () => {
    const { open, directory } = setUp();
    const log = open({ segmentBytes: 4000, indexIntervalBytes: 300 });
    for (let i = 0; i < 60; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(100, '.')]), 0);
    const bases = log.segmentBaseOffsets;
    expect(bases.length).toBeGreaterThan(2);
    for (const offset of [0, 1, 17, bases[1] ?? 0, (bases[1] ?? 0) - 1, 59]) {
      expect(contentsOf(log, offset)[0]).toBe(`${offset}:${`v${offset}`.padEnd(100, '.')}`);
    }
    expect(contentsOf(log, 0, 500)).toHaveLength(60);
    const sealedIndex = statSync(join(directory, '00000000000000000000.index')).size;
    expect(sealedIndex).toBeGreaterThan(0);
    expect(sealedIndex % 8).toBe(0);
  });

  test('roll by segment.ms, which counts from the first timestamp of the segment', () => {
    const log = setUp().open({ segmentMs: 1000 });
    log.appendAsLeader(keyedBatchOf(['a'], {}, T0), 0);
    log.appendAsLeader(keyedBatchOf(['b'], {}, T0 + 1000), 0);
    expect(log.segmentBaseOffsets).toEqual([0]);
    log.appendAsLeader(keyedBatchOf(['c'], {}, T0 + 1001), 0);
    expect(log.segmentBaseOffsets).toEqual([0, 2]);
  });

  test('keep only a few files open', () => {
    const { open, environment } = setUp({ maxOpenFiles: 4 });
    const log = open({ segmentBytes: 300, indexIntervalBytes: 10 });
    for (let i = 0; i < 30; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(100, '.')]), 0);
    expect(contentsOf(log)).toHaveLength(30);
    expect(environment.filePool.openFiles).toBeLessThanOrEqual(5);
  });
});

describe('reading', () => {
  test('stops before maxOffset and honours maxBytes and minOneMessage', () => {
    const log = setUp().open();
    for (const value of ['a', 'b', 'c', 'd']) log.appendAsLeader(keyedBatchOf([value]), 0);
    const size = log.sizeBytes / 4;
    expect(log.read(0, 1000, 2, true)).toMatchObject({ sizeBytes: size * 2, nextOffset: 2 });
    expect(log.read(1, size * 2 + 3, 4, true)).toMatchObject({ baseOffset: 1, sizeBytes: size * 2, nextOffset: 3 });
    expect(log.read(0, 1, 4, true)).toMatchObject({ sizeBytes: size, nextOffset: 1 });
    expect(log.read(0, 1, 4, false).sizeBytes).toBe(0);
    expect(log.read(2, 1000, 2, true).sizeBytes).toBe(0);
    expect(log.read(4, 1000, 4, true).sizeBytes).toBe(0);
  });

  test('an offset within a batch returns the whole batch', () => {
    const log = setUp().open();
    log.appendAsLeader(keyedBatchOf(['a', 'b', 'c']), 0);
    log.appendAsLeader(keyedBatchOf(['d', 'e', 'f']), 0);
    expect(log.read(4, 1000, 6, true)).toMatchObject({ baseOffset: 3, nextOffset: 6 });
  });

  test('offsets outside the log give OFFSET_OUT_OF_RANGE', () => {
    const log = setUp().open();
    log.appendAsLeader(keyedBatchOf(['a']), 0);
    for (const offset of [-1, 2]) {
      expect(() => log.read(offset, 100, 1, true)).toThrowError(
        expect.objectContaining({ errorName: 'OFFSET_OUT_OF_RANGE' }),
      );
    }
  });

  test('invalid bytes on the disk give CORRUPT_MESSAGE, not an endless loop', () => {
    const { open, directory } = setUp();
    const log = open();
    for (const value of ['a', 'b', 'c']) log.appendAsLeader(keyedBatchOf([value]), 0);
    const size = log.sizeBytes / 3;
    const path = join(directory, '00000000000000000000.log');
    const bytes = readFileSync(path);
    for (const length of [-70, -13, 0, 48]) {
      bytes.writeInt32BE(length, size + 8);
      writeFileSync(path, bytes);
      expect(() => log.read(0, 10_000, 3, true)).toThrowError(
        expect.objectContaining({ errorName: 'CORRUPT_MESSAGE' }),
      );
    }
  });
});

describe('the place of an offset', () => {
  test('gives the number of bytes between two offsets, and needs no disk access at the end of the log', () => {
    let reads = 0;
    const fileSystem: FileSystem = {
      ...nodeFileSystem,
      open: (path, mode) => {
        const handle = nodeFileSystem.open(path, mode);
        const read = handle.read.bind(handle);
        return Object.assign(handle, {
          read: (...args: Parameters<typeof read>) => {
            reads++;
            return read(...args);
          },
        });
      },
    };
    const log = setUp({ fileSystem }).open();
    const ends = [log.positionOf(0)];
    for (let i = 0; i < 200; i++) {
      log.appendAsLeader(keyedBatchOf(values(3, 50)), 0);
      ends.push(log.positionOf(log.logEndOffset));
    }
    expect(reads).toBe(0);
    for (const offset of [0, 1, 5, 300, 599]) {
      const place = ends[Math.floor(offset / 3)];
      expect(log.positionOf(offset)).toEqual(place);
      const { sizeBytes } = log.read(offset, 1e9, log.logEndOffset, true);
      expect((ends[200]?.position ?? 0) - (place?.position ?? 0)).toBe(sizeBytes);
    }
    log.positionOf(300);
    const before = reads;
    for (let i = 0; i < 500; i++) log.positionOf(300);
    expect(reads).toBe(before);
  });
});

describe('offsets by time', () => {
  test('the result is the first record at or after the timestamp, with its leader epoch', () => {
    const log = setUp().open({ segmentBytes: 400, indexIntervalBytes: 50 });
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatchOf([`a${i}`, `b${i}`], {}, T0 + i * 10), 7);
    expect(log.offsetForTimestamp(T0 + 51)).toEqual({ timestamp: T0 + 51, offset: 11, leaderEpoch: 7 });
    expect(log.offsetForTimestamp(T0 + 52)).toEqual({ timestamp: T0 + 60, offset: 12, leaderEpoch: 7 });
    expect(log.offsetForTimestamp(0)).toEqual({ timestamp: T0, offset: 0, leaderEpoch: 7 });
    expect(log.offsetForTimestamp(T0 + 1000)).toBeUndefined();
    expect(log.offsetForTimestamp(-1)).toEqual({ timestamp: -1, offset: 40, leaderEpoch: 7 });
    expect(log.offsetForTimestamp(-2)).toEqual({ timestamp: -1, offset: 0, leaderEpoch: 7 });
    expect(log.offsetForTimestamp(-3)).toEqual({ timestamp: T0 + 191, offset: 39, leaderEpoch: 7 });
    expect(log.offsetForTimestamp(-4)).toEqual({ timestamp: -1, offset: 0, leaderEpoch: 7 });
    expect(log.offsetForTimestamp(-5)).toEqual({ timestamp: -1, offset: -1, leaderEpoch: -1 });
  });

  test('the largest timestamp survives a clean restart and a truncation', () => {
    const { open } = setUp();
    const log = open();
    log.appendAsLeader(keyedBatchOf(['late'], {}, T0 + 500), 0);
    log.appendAsLeader(keyedBatchOf(['early'], {}, T0), 0);
    log.appendAsLeader(keyedBatchOf(['latest'], {}, T0 + 900), 0);
    log.close();
    const again = open({}, { hadCleanShutdown: true });
    expect(again.offsetForTimestamp(-3)).toMatchObject({ timestamp: T0 + 900, offset: 2 });
    again.truncateTo(2);
    expect(again.offsetForTimestamp(-3)).toMatchObject({ timestamp: T0 + 500, offset: 0 });
  });
});

describe('appending as a follower', () => {
  test('stores the leader’s batches unchanged, and ignores incomplete batches and those of a newer epoch', () => {
    const leader = setUp().open();
    for (const value of ['a', 'b', 'c']) leader.appendAsLeader(keyedBatchOf([value]), 1);
    leader.appendAsLeader(keyedBatchOf(['d']), 2);
    const bytes = Buffer.concat(leader.read(0, 10_000, 4, true).chunks);
    const follower = setUp().open();
    const partial = bytes.subarray(0, bytes.length / 2 + 10);
    expect(follower.appendAsFollower(Buffer.from(partial), 1)).toMatchObject({ baseOffset: 0, lastOffset: 1 });
    expect(follower.appendAsFollower(Buffer.from(bytes.subarray(bytes.length / 2)), 1).lastOffset).toBe(2);
    expect(follower.logEndOffset).toBe(3);
    follower.appendAsFollower(Buffer.from(bytes.subarray((bytes.length / 4) * 3)), 2);
    expect(contentsOf(follower)).toEqual(contentsOf(leader));
    expect(follower.endOffsetForEpoch(1)).toEqual({ leaderEpoch: 1, endOffset: 3 });
    expect(follower.endOffsetForEpoch(2)).toEqual({ leaderEpoch: 2, endOffset: 4 });
    expect(follower.endOffsetForEpoch(3)).toBeUndefined();
  });

  test('rejects damaged bytes and batches with an unexpected offset', () => {
    const leader = setUp().open();
    leader.appendAsLeader(keyedBatchOf(['a']), 1);
    const bytes = Buffer.from(leader.read(0, 10_000, 1, true).chunks[0] ?? Buffer.alloc(0));
    const follower = setUp().open();
    const damaged = Buffer.from(bytes);
    damaged[damaged.length - 1] = 99;
    expect(() => follower.appendAsFollower(damaged, 1)).toThrowError(
      expect.objectContaining({ errorName: 'CORRUPT_MESSAGE' }),
    );
    follower.appendAsFollower(Buffer.from(bytes), 1);
    expect(() => follower.appendAsFollower(Buffer.from(bytes), 1)).toThrowError(/Unexpected offset/);
    expect(follower.logEndOffset).toBe(1);
  });
});

describe('truncation', () => {
  test('cuts segments, epochs and the high watermark', () => {
    const { open, clock, directory } = setUp();
    const log = open({ segmentBytes: 400 });
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), i < 10 ? 1 : 2);
    log.updateHighWatermark(20);
    expect(log.truncateTo(10)).toBe(true);
    expect(log.logEndOffset).toBe(10);
    expect(log.highWatermark).toBe(10);
    expect(log.latestEpoch).toBe(1);
    expect(contentsOf(log)).toHaveLength(10);
    expect(log.appendAsLeader(keyedBatchOf(['new']), 3).baseOffset).toBe(10);
    expect(contentsOf(log).at(-1)).toBe('10:new');
    expect(log.truncateTo(11)).toBe(false);
    expect(readdirSync(directory).some((name) => name.endsWith('.deleted'))).toBe(true);
    clock.advance(60_000);
    expect(readdirSync(directory).some((name) => name.endsWith('.deleted'))).toBe(false);
  });

  test('in the middle of a batch removes the whole batch', () => {
    const log = setUp().open();
    log.appendAsLeader(keyedBatchOf(['a', 'b']), 0);
    log.appendAsLeader(keyedBatchOf(['c', 'd']), 0);
    log.truncateTo(3);
    expect(log.logEndOffset).toBe(2);
  });

  test('of the whole log can continue at another offset', () => {
    const { open } = setUp();
    const log = open();
    log.appendAsLeader(keyedBatchOf(['a', 'b']), 0);
    log.truncateFullyAndStartAt(50);
    expect([log.logStartOffset, log.logEndOffset, log.highWatermark]).toEqual([50, 50, 50]);
    expect(log.appendAsLeader(keyedBatchOf(['z']), 4).baseOffset).toBe(50);
    expect(contentsOf(log)).toEqual(['50:z']);
  });
});

describe('deletion', () => {
  test('DeleteRecords moves the log start offset, and retention removes the segments below it', () => {
    const log = setUp().open({ segmentBytes: 400 });
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), 0);
    expect(() => log.advanceLogStartOffset(9)).toThrowError(
      expect.objectContaining({ errorName: 'OFFSET_OUT_OF_RANGE' }),
    );
    log.updateHighWatermark(20);
    expect(log.advanceLogStartOffset(9)).toBe(true);
    expect(log.logStartOffset).toBe(9);
    expect(log.applyRetention()).toBeGreaterThan(0);
    expect(log.logStartOffset).toBe(9);
    expect(log.segmentBaseOffsets[0]).toBeLessThanOrEqual(9);
    expect(contentsOf(log)[0]).toMatch(/^9:v9/);
  });

  test('by time leaves one empty segment at the log end', () => {
    const { open, clock, directory } = setUp();
    const log = open({ retentionMs: 1000 });
    log.appendAsLeader(keyedBatchOf(['a', 'b']), 0);
    log.updateHighWatermark(2);
    clock.advance(1001);
    expect(log.applyRetention()).toBe(0);
    clock.advance(1);
    expect(log.applyRetention()).toBe(1);
    expect([log.logStartOffset, log.logEndOffset]).toEqual([2, 2]);
    expect(log.segmentBaseOffsets).toEqual([2]);
    expect(readdirSync(directory)).toContain('00000000000000000000.log.deleted');
    expect(log.applyRetention()).toBe(0);
  });

  test('by time counts from the last append when the records have no timestamps', () => {
    const { open, clock } = setUp();
    const log = open({ retentionMs: 1000 });
    for (const value of ['old', 'new']) {
      clock.advance(5000);
      log.appendAsLeader(keyedBatchOf([value], {}, -1), 0);
    }
    log.updateHighWatermark(2);
    clock.advance(1000);
    expect(log.applyRetention()).toBe(0);
    clock.advance(1);
    expect(log.applyRetention()).toBe(1);
  });

  test("after a restart, the time of that append is the file's", () => {
    const { open, clock, directory } = setUp();
    const before = open();
    before.appendAsLeader(keyedBatchOf(['a'], {}, -1), 0);
    before.close();
    const written = new Date(clock.nowMs() - 2000);
    utimesSync(join(directory, `${'0'.repeat(20)}.log`), written, written);
    const log = open({ retentionMs: 3000 }, { hadCleanShutdown: true });
    log.updateHighWatermark(1);
    expect(log.applyRetention()).toBe(0);
    clock.advance(2000);
    expect(log.applyRetention()).toBe(1);
  });

  test('by size keeps at least retention.bytes, and everything above the high watermark', () => {
    const log = setUp().open({ segmentBytes: 400, retentionBytes: 900 });
    for (let i = 0; i < 20; i++) log.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), 0);
    expect(log.applyRetention()).toBe(0);
    log.updateHighWatermark(20);
    log.applyRetention();
    expect(log.sizeBytes).toBeGreaterThanOrEqual(900);
    expect(log.sizeBytes).toBeLessThan(900 + 400);
  });

  test('a deleted log is renamed at once and removed later', () => {
    const { open, clock, directory, environment } = setUp();
    const log = open();
    log.appendAsLeader(keyedBatchOf(['a']), 0);
    log.closeAndRenameDirectory('delete', new DirectoryRenames(environment));
    expect(log.directory).toMatch(/topic-0\.[0-9a-f]{32}-delete$/);
    expect(readdirSync(join(directory, '..'))).toHaveLength(1);
    clock.advance(60_000);
    expect(readdirSync(join(directory, '..'))).toHaveLength(0);
    expect(() => log.appendAsLeader(keyedBatchOf(['b']), 0)).toThrowError(
      expect.objectContaining({ errorName: 'KAFKA_STORAGE_ERROR' }),
    );
  });
});

describe('a fetch larger than a segment', () => {
  test('a leader sends at most one segment at once, and a follower splits larger data', () => {
    const leader = setUp().open({ segmentBytes: 1000 });
    for (let i = 0; i < 30; i++) leader.appendAsLeader(keyedBatchOf([`v${i}`.padEnd(50)]), 1);
    expect(leader.read(0, 100_000, 30, true).sizeBytes).toBeLessThanOrEqual(1000);
    const all: Buffer[] = [];
    for (let offset = 0; offset < 30;) {
      const result = leader.read(offset, 100_000, 30, true);
      all.push(...result.chunks);
      offset = result.nextOffset;
    }
    const follower = setUp().open({ segmentBytes: 500 });
    const result = follower.appendAsFollower(Buffer.concat(all), 1);
    expect(result).toMatchObject({ baseOffset: 0, lastOffset: 29, sizeBytes: leader.sizeBytes });
    expect(contentsOf(follower)).toEqual(contentsOf(leader));
  });
});

test('ListOffsets v0 gets no offset above the high watermark', () => {
  const log = setUp().open();
  for (const value of ['a', 'b']) log.appendAsLeader(keyedBatchOf([value]), 0);
  expect(log.segmentOffsetsBefore(-1, 10, 1)).toEqual([1, 0]);
});
