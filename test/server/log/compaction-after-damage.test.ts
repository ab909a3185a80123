import { afterEach, describe, expect, test, vi } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/common/configs/topic-configs.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { forEachRecord } from '../../../src/common/records/record-cursor.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { T0 } from '../../support/batches.ts';
import { seedsOf } from '../../support/seeds.ts';
import { setUp } from './harness.ts';

/** Goal: a deleted key stays deleted when records come back into the compacted part of a log, by a repair or a truncation. */

const CONFIG: LogConfig = { ...DEFAULT_LOG_CONFIG, cleanupPolicy: ['compact'], deleteRetentionMs: 0 };
const FIRST_SEGMENT = '/data/t-0/00000000000000000000.log';
const RECORDS = ['a=1', 'gone=1', 'b=1', 'gone=', 'c=1'];

let manager: LogManager;
afterEach(() => manager.abandon());

function open(disk: SimulatedFileSystem): PartitionLog {
  const logger = { info: () => {}, warn: () => {}, error: () => {} };
  const environment = { ...setUp({ fileSystem: disk, dataDir: '/data' }).environment, logger };
  manager = LogManager.open({ directories: ['/data'], configOf: () => CONFIG, environment });
  const log = manager.getOrCreate('t', 0, '_EkOrYngTSyEGigPJ1IRkg');
  log.updateHighWatermark(log.logEndOffset);
  return log;
}

function newDisk(seed = 1): SimulatedFileSystem {
  const disk = new SimulatedFileSystem({ clock: new SimulatedClock(), random: seededRandom(seed) });
  disk.makeDirectory('/data');
  disk.writeFileAtomically('/data/meta.properties', 'directory.id=nKK84nrPS5uyX13XK4QTZg\n');
  return disk;
}

function append(log: PartitionLog, ...records: string[]): void {
  for (const record of records) {
    const [key = '', value = ''] = record.split('=');
    const builder = new BatchBuilder();
    builder.append(T0, Buffer.from(key), value === '' ? null : Buffer.from(value));
    log.appendAsLeader(builder.finish(), 0);
  }
  log.roll();
  log.updateHighWatermark(log.logEndOffset);
}

// The first pass gives a tombstone its horizon, and the second one removes it.
function compactTwice(log: PartitionLog): void {
  for (const _ of [1, 2]) {
    append(log, 'filler=1');
    expect(manager.cleaner.cleanNow(log)).toBe(true);
  }
}

function keysOf(log: PartitionLog): string[] {
  const keys: string[] = [];
  for (let offset = 0; offset < log.logEndOffset;) {
    const { chunks, nextOffset } = log.read(offset, 1 << 20, log.logEndOffset, true);
    forEachRecord(Buffer.concat(chunks), (cursor) => void keys.push(String(cursor.key())));
    offset = nextOffset;
  }
  return keys;
}

/** Writes the records, and flips a bit in one of them. */
function damagedAt(offset: number, disk = newDisk()) {
  const written = open(disk);
  append(written, ...RECORDS);
  const good = Buffer.concat(written.read(offset, 1, written.logEndOffset, true).chunks);
  manager.close(1);
  const bytes = Buffer.from(disk.readFile(FIRST_SEGMENT));
  const at = bytes.indexOf(good) + good.length - 2;
  bytes[at] = (bytes[at] ?? 0) ^ 1;
  disk.writeFileAtomically(FIRST_SEGMENT, bytes);
  const log = open(disk);
  const repair = (): boolean => log.corruptions.every((damage) => log.replaceCorruptRange(damage, [good]));
  return { disk, log, good, repair };
}

describe.each([
  ['the deleted record', 1],
  ['the tombstone', 3],
])('a compacted log with damage in %s', (_, offset) => {
  test('has no trace of the key after a repair', () => {
    const { log, repair } = damagedAt(offset);
    compactTwice(log);
    expect(repair()).toBe(true);
    compactTwice(log);
    expect(keysOf(log)).toEqual(['a', 'b', 'c', 'filler']);
  });

  test('has no trace of it when the repair comes while the cleaner waits for the disk', () => {
    const { log, repair } = damagedAt(offset);
    compactTwice(log);
    append(log, 'filler=1');
    const flush = log.flush.bind(log);
    const waiting = vi.spyOn(log, 'flush').mockImplementationOnce(() => repair() && flush());
    manager.cleaner.cleanNow(log);
    expect(waiting).toHaveBeenCalled();
    compactTwice(log);
    expect(keysOf(log)).toEqual(['a', 'b', 'c', 'filler']);
  });

  test('has no trace of it when the broker is killed right after the repair', () => {
    const { disk, log, repair } = damagedAt(offset);
    compactTwice(log);
    manager.checkpoint();
    repair();
    manager.abandon();
    const reopened = open(disk);
    compactTwice(reopened);
    expect(keysOf(reopened)).toEqual(['a', 'b', 'c', 'filler']);
  });
});

test('a repair takes place although a compaction has moved the damage meanwhile', () => {
  const { log, good } = damagedAt(2);
  expect(() => keysOf(log)).toThrow('damaged');
  const [found] = log.corruptions;
  compactTwice(log);
  expect(log.corruptions[0]?.position).not.toBe(found?.position);
  expect(found !== undefined && log.replaceCorruptRange(found, [good])).toBe(true);
  expect(keysOf(log)).toContain('b');
});

test.each(seedsOf(1, 6))('a repair that rewrites a segment lasts through power failure %d', (seed) => {
  const { disk, log } = damagedAt(1, newDisk(seed));
  expect(() => keysOf(log)).toThrow('damaged');
  // The other replica has compacted the damaged record away.
  expect(log.corruptions.map((damage) => log.replaceCorruptRange(damage, []))).toEqual([true]);
  manager.abandon();
  disk.crash();
  expect(keysOf(open(disk))).toEqual(['a', 'b', 'gone', 'c']);
});

test('a repair that leaves a gap at the end of a segment lasts through a kill', () => {
  const disk = newDisk();
  append(open(disk), ...RECORDS);
  manager.abandon();
  disk.flipBit(FIRST_SEGMENT, disk.fileSizeBytes(FIRST_SEGMENT) - 2, 0);
  const log = open(disk);
  expect(log.corruptions.map((damage) => log.replaceCorruptRange(damage, []))).toEqual([true]);
  manager.abandon();
  expect(open(disk).corruptions).toEqual([]);
});

test('records that replace a truncated, compacted part are compacted, too', () => {
  const log = open(newDisk());
  append(log, 'a=1', 'b=1', 'c=1', 'd=1', 'e=1');
  manager.cleaner.cleanNow(log);
  log.truncateTo(1);
  append(log, ...RECORDS.slice(1));
  compactTwice(log);
  expect(keysOf(log)).toEqual(['a', 'b', 'c', 'filler']);
});
