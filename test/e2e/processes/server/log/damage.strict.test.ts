import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { KafkaError } from '../../../../../src/common/base/kafka-error.ts';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG } from '../../../../../src/common/configs/topic-configs.ts';
import { BatchBuilder, type BatchOptions } from '../../../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../../../src/common/records/control-record.ts';
import * as batch from '../../../../../src/common/records/record-batch.ts';
import { forEachRecord } from '../../../../../src/common/records/record-cursor.ts';
import { compact, dirtyRange } from '../../../../../src/server/log/cleaning/compaction.ts';
import { LogManager } from '../../../../../src/server/log/log-manager.ts';
import type { PartitionLog } from '../../../../../src/server/log/partition-log.ts';
import { setUp } from '../../../../server/log/harness.ts';
import { T0 } from '../../../../support/batches.ts';
import { SimulatedClock } from '../../../simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../../simulation/simulated-file-system.ts';

/**
 * Goal: damage to a file of a log loses only the records in the damaged bytes. The broker logs the name of the file, and
 * all other reads return the same as before.
 */

const CONFIG = { ...DEFAULT_LOG_CONFIG, segmentBytes: 2000, indexIntervalBytes: 200, retentionMs: -1 };
const DIRECTORY = '/data';
const EPOCHS = 4;
const BATCHES = 60;
/** The number of records that were deleted from the start of the log. */
const DELETED = 10;

type Stop = 'a clean stop' | 'a kill';
type Damage = (bytes: Buffer) => { readonly bytes: Buffer; readonly from: number; readonly to: number };

/** Changes bytes in place, and returns the damaged range [from, to). */
function changed(at: (size: number) => number, length: number, change: (byte: number) => number): Damage {
  return (bytes) => {
    const from = Math.max(0, Math.min(at(bytes.length), bytes.length - length));
    const to = Math.min(from + length, bytes.length);
    const damaged = Buffer.from(bytes);
    for (let i = from; i < to; i++) damaged[i] = change(damaged[i] ?? 0);
    return { bytes: damaged, from, to };
  };
}

function cut(at: (size: number) => number): Damage {
  return (bytes) => {
    const from = Math.max(0, Math.min(at(bytes.length), bytes.length - 1));
    return { bytes: bytes.subarray(0, from), from, to: bytes.length };
  };
}

const DAMAGES: Readonly<Record<string, Damage>> = {
  'a flipped bit at the beginning': changed(
    () => 5,
    1,
    (byte) => byte ^ 1,
  ),
  'a flipped bit in the middle': changed(
    (size) => size >> 1,
    1,
    (byte) => byte ^ 4,
  ),
  'a flipped bit at the end': changed(
    (size) => size - 3,
    1,
    (byte) => byte ^ 2,
  ),
  'zeros at the beginning': changed(
    () => 0,
    150,
    () => 0,
  ),
  'zeros in the middle': changed(
    (size) => size >> 1,
    150,
    () => 0,
  ),
  'zeros at the end': changed(
    (size) => size,
    150,
    () => 0,
  ),
  'nothing left': cut(() => 0),
  'a cut in the middle': cut((size) => size >> 1),
  'the last byte cut off': cut((size) => size - 1),
};

// The second key repeats in every other batch, so that compaction removes records.
function records(i: number, options: BatchOptions): Buffer {
  const builder = new BatchBuilder();
  builder.append(T0 + i * 10, Buffer.from(`key ${i}`), Buffer.from(`value ${i}`.padEnd(30)));
  builder.append(T0 + i * 10 + 1, Buffer.from(`key ${i % 2}`), Buffer.from('x'));
  return builder.finish(options);
}

function write(log: PartitionLog): void {
  for (let i = 0; i < BATCHES; i++) {
    const epoch = Math.floor((i * EPOCHS) / BATCHES);
    const sequence = Math.floor(i / 3) * 2;
    if (i % 3 === 0) {
      const producer = { producerId: 1, producerEpoch: 0, baseSequence: sequence };
      log.appendAsLeader(records(i, producer), epoch);
    } else if (i % 3 === 1) {
      const producer = { producerId: 7, producerEpoch: 0, baseSequence: sequence, isTransactional: true };
      log.appendAsLeader(records(i, producer), epoch);
    } else {
      const marker = { producerId: 7, producerEpoch: 0, isCommit: i % 2 === 0, coordinatorEpoch: 0 };
      log.appendAsLeader(buildEndTransactionMarker(T0 + i * 10, marker), epoch, { origin: 'coordinator' });
    }
  }
  log.updateHighWatermark(log.logEndOffset);
  log.advanceLogStartOffset(DELETED);
}

/** Returns the results of all reads and queries of a log. */
function answers(log: PartitionLog): { records: string[]; others: unknown } {
  const records: string[] = [];
  for (let offset = 0; offset < log.logEndOffset; offset++) {
    try {
      const { chunks, sizeBytes } = log.read(offset, 300, log.logEndOffset, true);
      const found: string[] = [];
      forEachRecord(Buffer.concat(chunks), (cursor) => {
        if (cursor.offset === offset) found.push(`${cursor.offset}:${cursor.value()?.toString('latin1')}`);
      });
      records.push(found[0] ?? `${offset} is skipped, ${sizeBytes} bytes`);
    } catch (error) {
      records.push(error instanceof KafkaError ? error.errorName : String(error));
    }
  }
  const epochs = Array.from({ length: EPOCHS + 1 }, (_, epoch) => log.endOffsetForEpoch(epoch));
  const times = Array.from({ length: BATCHES }, (_, i) => log.offsetForTimestamp(T0 + i * 10 - 3));
  const producers = log.activeProducers().sort((a, b) => a.producerId - b.producerId);
  const aborted = [0, 20, 50].map((offset) => log.abortedTransactions(offset, log.logEndOffset));
  const { logStartOffset, logEndOffset, lastStableOffset } = log;
  const latest = log.offsetForTimestamp(-3);
  return {
    records,
    others: { epochs, times, producers, aborted, logStartOffset, logEndOffset, lastStableOffset, latest },
  };
}

type Files = ReadonlyMap<string, Buffer>;

let running: LogManager | undefined;

/** Opens the logs of a broker on a disk with `files`, and abandons the logs that were open before. */
function start(files: Files) {
  running?.abandon();
  const disk = new SimulatedFileSystem({ clock: new SimulatedClock(), random: seededRandom(1) });
  disk.makeDirectory(`${DIRECTORY}/t-0`);
  for (const [path, bytes] of files) disk.open(path, 'write').write([bytes], 0);
  const lines: string[] = [];
  const note = (line: string): void => void lines.push(line);
  const manager = LogManager.open({
    directories: [DIRECTORY],
    configOf: () => CONFIG,
    environment: {
      ...setUp({ fileSystem: disk, dataDir: DIRECTORY }).environment,
      logger: { info: () => {}, warn: note, error: note },
    },
    verifyTransactions: () => false,
  });
  running = manager;
  return { disk, manager, log: manager.getOrCreate('t', 0, '_EkOrYngTSyEGigPJ1IRkg'), lines };
}

/** Writes a log with several segments, and returns its files and the results of its reads. */
function original(stop: Stop): { files: Files; expected: ReturnType<typeof answers> } {
  const properties = Buffer.from('directory.id=nKK84nrPS5uyX13XK4QTZg\n');
  const { disk, manager, log } = start(new Map([[`${DIRECTORY}/meta.properties`, properties]]));
  write(log);
  log.flush();
  manager.checkpoint();
  const expected = answers(log);
  if (stop === 'a kill') manager.abandon();
  else manager.close(1);
  const files = new Map<string, Buffer>();
  for (const directory of [DIRECTORY, `${DIRECTORY}/t-0`]) {
    for (const name of disk.list(directory)) {
      const path = `${directory}/${name}`;
      if (name !== '.lock' && !disk.isDirectory(path)) files.set(path, disk.readFile(path));
    }
  }
  return { files, expected };
}

/** Returns the offsets of all batches that overlap the bytes [from, to) of a segment. */
function offsetsIn(bytes: Buffer, from: number, to: number): Set<number> {
  const offsets = new Set<number>();
  for (let at = 0; at < bytes.length; at += batch.batchSizeBytes(bytes, at)) {
    if (at >= to || at + batch.batchSizeBytes(bytes, at) <= from) continue;
    for (let offset = batch.baseOffset(bytes, at); offset <= batch.lastOffset(bytes, at); offset++) offsets.add(offset);
  }
  return offsets;
}

describe.each<Stop>(['a clean stop', 'a kill'])('after %s', (stop) => {
  const { files, expected } = original(stop);
  const ofLog = [...files.keys()].filter((path) => path.startsWith(`${DIRECTORY}/t-0/`));
  const logs = ofLog.filter((path) => path.endsWith('.log'));
  const others = ofLog.filter((path) => !path.endsWith('.log') && !path.endsWith('partition.metadata'));
  const checkpoints = [...files.keys()].filter((path) => /checkpoint$/.test(path) && !ofLog.includes(path));

  function checkSegment(path: string, damage: Damage): void {
    const before = files.get(path) ?? Buffer.alloc(0);
    const { bytes, from, to } = damage(before);
    const hit = offsetsIn(before, from, to);
    const { log, lines } = start(new Map([...files, [path, bytes]]));
    const { records } = answers(log);
    // After a kill the last segment may end with an incomplete batch.
    const isTorn = stop === 'a kill' && path === logs.at(-1);
    if (!isTorn) expect(records).toHaveLength(expected.records.length);
    for (const [offset, record] of expected.records.entries()) {
      const isLost = records[offset] === 'CORRUPT_MESSAGE' || (isTorn && offset >= records.length);
      if (isLost) expect(hit, `${path}, byte ${from}: offset ${offset}`).toContain(offset);
      else expect(records[offset], `${path}, byte ${from}`).toBe(record);
    }
    if (Math.max(...hit) >= DELETED) expect(lines.join('\n')).toContain(path);
  }

  test.each(Object.entries(DAMAGES))('%s of a segment loses only the damaged batches', (_, damage) => {
    for (const path of logs) checkSegment(path, damage);
  });

  test('a missing segment loses only its own records, and reads do not skip them silently', () => {
    for (const path of logs) {
      const { log, lines } = start(new Map([...files].filter(([other]) => other !== path)));
      const { records } = answers(log);
      const gone = offsetsIn(files.get(path) ?? Buffer.alloc(0), 0, Number.POSITIVE_INFINITY);
      for (const [offset, record] of expected.records.entries()) {
        if (!gone.has(offset)) expect(records[offset], `without ${path}`).toBe(record);
        // A kill may have interrupted the deletion of the segment, so only a clean stop is checked.
        else if (stop === 'a clean stop')
          expect(records[offset] ?? 'OFFSET_OUT_OF_RANGE').toMatch(/^(CORRUPT_MESSAGE|OFFSET_OUT_OF_RANGE)$/);
      }
      expect(lines.join('\n')).toContain(`${path} is missing`);
    }
  });

  test('a flipped bit anywhere in a batch loses only that batch', () => {
    const [, path = ''] = logs;
    const size = batch.batchSizeBytes(files.get(path) ?? Buffer.alloc(batch.BATCH_HEADER_SIZE), 0);
    for (let at = size; at < size + 70; at++) {
      checkSegment(
        path,
        changed(
          () => at,
          1,
          (byte) => byte ^ (1 << (at % 8)),
        ),
      );
    }
  });

  test.each(Object.entries(DAMAGES))('%s of any other file loses nothing', (_, damage) => {
    for (const path of others) {
      const { log } = start(new Map([...files, [path, damage(files.get(path) ?? Buffer.alloc(0)).bytes]]));
      expect(answers(log), path).toEqual(expected);
    }
  });

  test.each(Object.entries(DAMAGES))('%s of a checkpoint of the data dir loses nothing', (_, damage) => {
    for (const path of checkpoints) {
      const { log } = start(new Map([...files, [path, damage(files.get(path) ?? Buffer.alloc(0)).bytes]]));
      // Deleted records may come back, but no other record may be lost.
      expect(answers(log).records.slice(DELETED), path).toEqual(expected.records.slice(DELETED));
    }
  });
});

test('an undamaged log is never reported as damaged after a clean stop', () => {
  const { files } = original('a clean stop');
  const { log, lines, manager } = start(files);
  for (let i = 0; i < 50; i++) log.appendAsLeader(records(BATCHES + i, {}), EPOCHS);
  log.updateHighWatermark(log.logEndOffset);
  answers(log);
  manager.cleaner.cleanNow(log);
  answers(log);
  log.truncateTo(log.logEndOffset - 30);
  answers(log);
  expect(lines).toEqual([]);
});

describe('a damaged log', () => {
  /** Opens a log with damage in its second segment, and returns the lost batches with it. */
  function damaged(damage: Damage) {
    const { files, expected } = original('a clean stop');
    const path = [...files.keys()].filter((each) => each.endsWith('.log'))[1] ?? '';
    const before = files.get(path) ?? Buffer.alloc(0);
    const started = start(new Map([...files, [path, damage(before).bytes]]));
    const { log } = started;
    answers(log);
    const [found] = log.corruptions;
    if (found === undefined) throw new Error('no damage was found');
    const batches: Buffer[] = [];
    for (let at = 0; at < before.length; at += batch.batchSizeBytes(before, at)) {
      const isLost =
        batch.baseOffset(before, at) >= found.firstOffset && batch.lastOffset(before, at) < found.nextOffset;
      if (isLost) batches.push(Buffer.from(before.subarray(at, at + batch.batchSizeBytes(before, at))));
    }
    return { ...started, expected, found, batches };
  }

  const { 'a flipped bit in the middle': flipped, 'a cut in the middle': cutOff, 'zeros at the end': zeros } = DAMAGES;

  test.each([
    ['a flipped bit', flipped],
    ['a cut', cutOff],
    ['zeros at the end', zeros],
  ])('is repaired with the batches of a replica: %s', (_, damage) => {
    if (damage === undefined) return;
    const { log, manager, disk, expected, found, batches } = damaged(damage);
    expect(batches.length).toBeGreaterThan(0);
    log.replaceCorruptRange(found, batches);
    expect(log.corruptions).toEqual([]);
    expect(answers(log)).toEqual(expected);
    manager.close(2);
    running = undefined;
    const again = LogManager.open({
      directories: [DIRECTORY],
      configOf: () => CONFIG,
      environment: setUp({ fileSystem: disk }).environment,
    });
    expect(answers(again.get('t', 0) ?? log)).toEqual(expected);
    again.abandon();
  });

  test('can be repaired in parts, and with fewer bytes than it had', () => {
    if (flipped === undefined || zeros === undefined) return;
    const partly = damaged(zeros);
    const [first, ...rest] = partly.batches;
    if (first === undefined) throw new Error('nothing was lost');
    const endOffset = batch.lastOffset(first, 0) + 1;
    partly.log.replaceCorruptRange(partly.found, [first], endOffset);
    expect(partly.log.corruptions).toMatchObject([{ firstOffset: endOffset, nextOffset: partly.found.nextOffset }]);
    const [remaining] = partly.log.corruptions;
    if (remaining !== undefined) partly.log.replaceCorruptRange(remaining, rest);
    expect(answers(partly.log).records).toEqual(partly.expected.records);
    // The other replica has no such records any more, because of compaction.
    const compacted = damaged(flipped);
    const { firstOffset, nextOffset } = compacted.found;
    compacted.log.replaceCorruptRange(compacted.found, []);
    expect(compacted.log.corruptions).toEqual([]);
    const { records } = answers(compacted.log);
    for (const [offset, record] of compacted.expected.records.entries()) {
      if (offset < firstOffset || offset >= nextOffset) expect(records[offset]).toBe(record);
      else expect(records[offset]).toMatch(/is skipped/);
    }
  });

  // Found by the simulation: the index still pointed to the damaged batch, so its records were missing again.
  test('stays repaired after a restart when the replica has none of the records any more', () => {
    const { open, directory } = setUp();
    const log = open();
    log.appendAsLeader(records(0, {}), 0);
    log.roll();
    log.appendAsLeader(records(1, {}), 0);
    log.close();
    const path = `${directory}/00000000000000000000.log`;
    const bytes = readFileSync(path);
    writeFileSync(path, bytes.fill(1, 70));
    const hadCleanShutdown = { hadCleanShutdown: true };
    const damaged = open({}, hadCleanShutdown);
    expect(() => damaged.read(0, 1000, damaged.logEndOffset, true)).toThrowError(/damaged/);
    for (const found of damaged.corruptions) damaged.replaceCorruptRange(found, []);
    damaged.close();
    const again = open({}, hadCleanShutdown);
    expect(again.read(0, 1000, again.logEndOffset, true).sizeBytes).toBeGreaterThan(0);
    expect(again.corruptions).toEqual([]);
    again.close();
  });

  // Found by the simulation: the cleaner had copied the damaged bytes before the repair, and put them back.
  test('stays repaired when the repair happens during a compaction', () => {
    if (flipped === undefined) return;
    const { log, disk, found, batches } = damaged(flipped);
    log.updateHighWatermark(log.logEndOffset);
    const cleanable = log.cleanable();
    const isCopied = () => disk.exists(`${found.path}.cleaned`);
    const isValid = () => {
      if (isCopied()) log.replaceCorruptRange(found, batches);
      return cleanable.isValid();
    };
    const steps = compact({ ...cleanable, isValid }, dirtyRange(cleanable, undefined, T0), 1 << 20);
    while (steps.next().done !== true);
    expect(log.corruptions).toEqual([]);
    expect(isCopied()).toBe(false);
  });

  test('rejects batches that are corrupt or do not belong into the damaged part', () => {
    if (flipped === undefined) return;
    const { log, found, batches } = damaged(flipped);
    const wrong = Buffer.from(batches[0] ?? '');
    wrong[70] = (wrong[70] ?? 0) ^ 1;
    const corrupt = expect.objectContaining({ errorName: 'CORRUPT_MESSAGE' });
    expect(() => log.replaceCorruptRange(found, [wrong])).toThrowError(corrupt);
    expect(() => log.replaceCorruptRange(found, batches, found.firstOffset)).toThrowError(corrupt);
    expect(log.corruptions).toEqual([found]);
  });

  // Found by the simulation: a reader in the gap got nothing for ever, or the records after the damage.
  test('rejects a read from a gap of compaction that ends at the damage', () => {
    if (flipped === undefined) return;
    const { log, found, manager } = damaged(flipped);
    const before = log.read(found.firstOffset - 1, 1, log.logEndOffset, true);
    const hole = { from: before.baseOffset, to: found.firstOffset };
    log.updateConfig({ ...CONFIG, cleanupPolicy: ['compact'] });
    const builder = new BatchBuilder();
    forEachRecord(Buffer.concat(before.chunks), (cursor) => builder.append(T0, cursor.key(), Buffer.from('newer')));
    log.appendAsLeader(builder.finish(), EPOCHS);
    log.roll();
    log.updateHighWatermark(log.logEndOffset);
    manager.cleaner.cleanNow(log);
    for (let offset = hole.from; offset < hole.to; offset++) {
      // The log remembers where a read ended, so the second read takes another path.
      for (const _ of [1, 2]) {
        expect(() => log.read(offset, 300, log.logEndOffset, true)).toThrowError(
          expect.objectContaining({ errorName: 'CORRUPT_MESSAGE' }),
        );
      }
    }
  });

  test.each(Object.entries(DAMAGES))('is compacted around %s: it loses no other key, and is logged', (_, damage) => {
    const { files } = original('a clean stop');
    const compacted = (from: Files) => {
      const { log, lines, manager } = start(from);
      log.updateConfig({ ...CONFIG, cleanupPolicy: ['compact'] });
      log.updateHighWatermark(log.logEndOffset);
      manager.cleaner.cleanNow(log);
      return { records: answers(log).records, lines };
    };
    const expected = compacted(files).records;
    expect(expected.filter((record) => !record.includes('is skipped')).length).toBeGreaterThan(50);
    const path = [...files.keys()].filter((each) => each.endsWith('.log'))[1] ?? '';
    const before = files.get(path) ?? Buffer.alloc(0);
    const { bytes, from, to } = damage(before);
    const hit = offsetsIn(before, from, to);
    const { records, lines } = compacted(new Map([...files, [path, bytes]]));
    for (const [offset, record] of expected.entries()) {
      if (!hit.has(offset) && !record.includes('is skipped')) expect(records[offset]).toBe(record);
    }
    expect(lines.join('\n')).toContain(path);
  });
});
