/**
 * Goal: a read_committed reader gets all committed records and no others, whatever happens to the log: replication in
 * large pieces, truncation, compaction, damage and its repair, or a full disk.
 */

import { describe, expect, test, vi } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import type { LogConfig } from '../../../src/common/configs/topic-configs.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import { compact, dirtyRange } from '../../../src/server/log/cleaning/compaction.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { batchOf, T0 } from '../../support/batches.ts';
import { committedValues } from '../../support/raw-transactions.ts';
import { seedsOf } from '../../support/seeds.ts';
import { setUp } from './harness.ts';

const SEEDS = [...seedsOf(1, 12, 'OTTLA_HISTORY_SEEDS'), 777002, 190726241, 313755036, 236841538, 388570671];
const SMALL = { segmentBytes: 400, deleteRetentionMs: 1000 };

const marker = (producerId: number, isCommit: boolean): Buffer =>
  buildEndTransactionMarker(T0, { producerId, producerEpoch: 0, isCommit, coordinatorEpoch: 0 });

/** A log on a simulated disk. */
function replica(config: Partial<LogConfig> = {}) {
  const disk = new SimulatedFileSystem({ clock: new SimulatedClock(), random: seededRandom(1) });
  const { open, clock, directory } = setUp({ fileSystem: disk, dataDir: '/data' });
  const start = (hadCleanShutdown = false, highWatermark?: number): PartitionLog => {
    const log = open(config, { verifyTransactions: () => false, hadCleanShutdown });
    log.updateHighWatermark(highWatermark ?? log.logEndOffset);
    return log;
  };
  return { disk, clock, directory, start, log: start() };
}

function append(log: PartitionLog, bytes: Buffer): void {
  log.appendAsLeader(bytes, 0, { origin: 'coordinator' });
  log.updateHighWatermark(log.logEndOffset);
}

/** Writes interleaved transactions of three producers. Each batch has one record, whose key and value are its offset. */
function writeHistory(log: PartitionLog, seed: number) {
  const random = seededRandom(seed);
  const open = new Map<number, string[]>();
  const committed: string[] = [];
  const batches: Buffer[] = [];
  const stableOffsets = [0];
  for (let offset = 0; offset < 40; offset++) {
    const producerId = offset >= 37 ? offset - 37 : Math.floor(random.float() * 3);
    let bytes: Buffer;
    if (offset >= 37 || random.float() < 0.4) {
      const isCommit = random.float() < 0.5;
      if (isCommit) committed.push(...(open.get(producerId) ?? []));
      open.delete(producerId);
      bytes = marker(producerId, isCommit);
    } else {
      open.set(producerId, [...(open.get(producerId) ?? []), String(offset)]);
      const builder = new BatchBuilder();
      builder.append(T0, Buffer.from(String(offset)), Buffer.from(String(offset)));
      bytes = builder.finish({ producerId, producerEpoch: 0, baseSequence: offset, isTransactional: true });
    }
    append(log, bytes);
    batches.push(bytes);
    stableOffsets.push(Math.min(offset + 1, ...[...open.values()].map(([first]) => Number(first))));
  }
  return { batches, stableOffsets, committed: committed.sort((a, b) => Number(a) - Number(b)) };
}

/** Reads batch by batch, up to the last stable offset or the first error. */
function readCommitted(log: PartitionLog): { values: string[]; offset: number } {
  const values: string[] = [];
  let offset = log.logStartOffset;
  try {
    for (;;) {
      const { chunks, nextOffset, baseOffset } = log.read(offset, 1, log.readCommittedEndOffset(offset), true);
      if (nextOffset === offset) break;
      values.push(...committedValues(Buffer.concat(chunks), log.abortedTransactions(baseOffset, nextOffset)));
      offset = nextOffset;
    }
  } catch (error) {
    expect(error).toMatchObject({ errorName: 'CORRUPT_MESSAGE' });
  }
  return { values, offset };
}

function compactOften(log: PartitionLog, clock: { advance(byMs: number): void }): void {
  for (let pass = 0; pass < 4; pass++) {
    const cleanable = log.cleanable();
    Array.from(compact(cleanable, dirtyRange(cleanable, undefined, T0), 1 << 20));
    clock.advance(2000);
  }
}

describe.each(SEEDS)('history %i', (seed) => {
  test('a follower that gets many transactions at once agrees with its leader', () => {
    const { batches, stableOffsets, committed } = writeHistory(replica().log, seed);
    const { log } = replica();
    for (const endOffset of [15, 30, 40]) {
      log.appendAsFollower(Buffer.concat(batches.slice(log.logEndOffset, endOffset)), 0);
      log.updateHighWatermark(endOffset);
      expect(log.lastStableOffset).toBe(stableOffsets[endOffset]);
    }
    expect(readCommitted(log).values).toEqual(committed);
  });

  test('a truncation to the high watermark leaves the last stable offset of that time', () => {
    const { log } = replica(SMALL);
    const { stableOffsets } = writeHistory(log, seed);
    for (let offset = 39; offset > 0; offset--) {
      log.updateHighWatermark(offset);
      log.truncateTo(offset);
      expect(log.lastStableOffset).toBe(stableOffsets[offset]);
    }
  });

  test('compaction keeps the markers that records in earlier segments need', () => {
    const { log, clock } = replica(SMALL);
    const { committed } = writeHistory(log, seed);
    log.roll();
    compactOften(log, clock);
    expect(readCommitted(log).values).toEqual(committed);
    const follower = replica().log;
    while (follower.logEndOffset < 40)
      follower.appendAsFollower(Buffer.concat(log.read(follower.logEndOffset, 400, 40, true).chunks), 0);
    follower.updateHighWatermark(40);
    expect(readCommitted(follower)).toEqual({ values: committed, offset: 40 });
  });

  test.each(['a reader', 'the cleaner'])('%s finds that the indexes were deleted after a clean stop', (who) => {
    const { log: first, disk, directory, start, clock } = replica(SMALL);
    const { committed } = writeHistory(first, seed);
    first.close();
    for (const name of disk.list(directory)) if (name.endsWith('.txnindex')) disk.remove(`${directory}/${name}`);
    const log = start(true);
    if (who === 'the cleaner') compactOften(log, clock);
    expect(readCommitted(log)).toEqual({ values: committed, offset: 40 });
    log.close();
    expect(readCommitted(start(true))).toEqual({ values: committed, offset: 40 });
  });

  test.each(['without the index', 'before a restart', 'before a compaction'])(
    'damage found %s changes no outcome',
    (when) => {
      for (let damaged = seed % 3; damaged < 38; damaged += 3) {
        const { log: first, disk, directory, start, clock } = replica(SMALL);
        const { batches, committed } = writeHistory(first, seed);
        first.close(false);
        const lost = batches.slice(damaged, damaged + 1);
        for (const path of disk.list(directory).map((name) => `${directory}/${name}`)) {
          const at = path.endsWith('.log') ? disk.readFile(path).indexOf(Buffer.concat(lost)) : -1;
          if (at >= 0) disk.open(path, 'write').write([Buffer.from('??')], at + batch.BATCH_HEADER_SIZE);
          if (path.endsWith('.txnindex') && when !== 'before a restart') disk.remove(path);
        }
        let log = start();
        if (when === 'before a compaction') compactOften(log, clock);
        if (when === 'before a restart') {
          log.close();
          log = start(true);
        }
        const { values, offset } = readCommitted(log);
        expect(values, `offset ${damaged} is damaged`).toEqual(committed.filter((value) => Number(value) < offset));
        log.readSkippingCorruption(damaged, 400);
        for (const damage of log.corruptions) log.replaceCorruptRange(damage, lost);
        expect(readCommitted(log), `offset ${damaged} is repaired`).toEqual({ values: committed, offset: 40 });
        log.close();
        expect(readCommitted(start(true))).toEqual({ values: committed, offset: 40 });
      }
    },
  );
});

const inTransaction = (...values: string[]) =>
  batchOf(values, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });

test('a transaction stays open when the log starts in the middle of its batch', () => {
  const { log } = replica();
  append(log, inTransaction('a', 'b'));
  log.advanceLogStartOffset(1);
  append(log, marker(2, true));
  expect(log.lastStableOffset).toBe(1);
  log.truncateTo(2);
  expect(log.lastStableOffset).toBe(1);
});

test('an abort counts although the disk has no space for its index entry', () => {
  const { log, disk, start } = replica();
  append(log, inTransaction('a'));
  const full = vi.spyOn(disk, 'open').mockImplementation(() => {
    throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  });
  append(log, marker(1, false));
  expect(full).toHaveBeenCalled();
  full.mockRestore();
  expect(readCommitted(log)).toEqual({ values: [], offset: 2 });
  log.close();
  expect(readCommitted(start(true))).toEqual({ values: [], offset: 2 });
});

test('a marker stays uncompressed in a topic with a codec', () => {
  const { log } = replica({ compressionType: 'gzip' });
  append(log, inTransaction('a'));
  append(log, marker(1, true));
  expect(batch.codecId(Buffer.concat(log.read(1, 1, 2, true).chunks), 0)).toBe(0);
  expect(readCommitted(log)).toEqual({ values: ['a'], offset: 2 });
});

// Found by the simulation: the cleaner trusted a marker that was not replicated.
test('compaction keeps the records of a transaction whose abort marker can still be truncated', () => {
  const { log, clock } = replica();
  const builder = new BatchBuilder();
  builder.append(T0, Buffer.from('key'), Buffer.from('value'));
  append(log, marker(2, true));
  append(log, builder.finish({ producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true }));
  log.roll();
  log.appendAsLeader(marker(1, false), 0, { origin: 'coordinator' });
  compactOften(log, clock);
  log.truncateTo(2);
  append(log, marker(1, true));
  expect(readCommitted(log).values).toEqual(['value']);
});

describe.each(['a restart', 'a truncation', 'a repair'])('a snapshot loaded by %s', (event) => {
  /** A record at 1 and its abort marker at 2, which is not replicated. The snapshot at 3 shows neither. */
  function afterEvent() {
    const { log, clock, start, disk, directory } = replica();
    const builder = new BatchBuilder();
    builder.append(T0, Buffer.from('key'), Buffer.from('value'));
    append(log, marker(2, true));
    append(log, builder.finish({ producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true }));
    log.appendAsLeader(marker(1, false), 0, { origin: 'coordinator' });
    log.roll();
    for (const producerId of [3, 4]) log.appendAsLeader(marker(producerId, true), 0, { origin: 'coordinator' });
    if (event === 'a truncation') {
      log.truncateTo(3);
      return { log, clock };
    }
    const lost = [Buffer.concat(log.read(3, 1, 4, true).chunks)];
    log.close();
    if (event === 'a repair') disk.flipBit(`${directory}/00000000000000000003.log`, batch.BATCH_HEADER_SIZE, 0);
    const restarted = start(true, 2);
    if (event === 'a repair') {
      restarted.readSkippingCorruption(3, 400);
      expect(restarted.corruptions).toHaveLength(1);
      for (const damage of restarted.corruptions) restarted.replaceCorruptRange(damage, lost);
    }
    return { log: restarted, clock };
  }

  test('does not let compaction trust a marker that can still be truncated', () => {
    const { log, clock } = afterEvent();
    compactOften(log, clock);
    log.truncateTo(2);
    append(log, marker(1, true));
    expect(readCommitted(log).values).toEqual(['value']);
  });

  test('lets compaction go on when the log is replicated', () => {
    const { log, clock } = afterEvent();
    log.updateHighWatermark(log.logEndOffset);
    compactOften(log, clock);
    expect(batch.recordCount(Buffer.concat(log.read(1, 1, 2, true).chunks), 0)).toBe(0);
  });
});

test('a marker that compaction has emptied still fences older epochs of its producer', () => {
  const { log } = replica();
  const empty = Buffer.alloc(batch.BATCH_HEADER_SIZE);
  batch.writeBatchHeader(empty, 0, empty.length, {
    baseOffset: 0,
    partitionLeaderEpoch: 0,
    attributes: batch.TRANSACTIONAL_FLAG | batch.CONTROL_FLAG,
    lastOffsetDelta: 0,
    baseTimestamp: batch.NO_TIMESTAMP,
    maxTimestamp: T0,
    producerId: 7,
    producerEpoch: 3,
    baseSequence: batch.NO_SEQUENCE,
    recordCount: 0,
  });
  log.appendAsFollower(empty, 0);
  expect(log.activeProducers()).toMatchObject([{ producerId: 7, producerEpoch: 3, lastTimestamp: T0 }]);
});

test.each([
  ['a whole entry', 34, 34],
  ['an entry that ends with zeros', 10, 34],
  ['the start of an entry', 10, 10],
])(
  'a power failure leaves %s in the index of a segment without records: no transaction is aborted',
  (_, kept, size) => {
    const { disk, directory, start, log } = replica();
    append(log, inTransaction('a'));
    log.roll();
    append(log, marker(1, false));
    log.close();
    const base = `${directory}/00000000000000000001`;
    for (const suffix of ['.log', '.index', '.timeindex']) disk.open(base + suffix, 'write').truncate(0);
    const index = disk.open(`${base}.txnindex`, 'write');
    index.write([Buffer.alloc(34 - kept)], kept);
    index.truncate(size);

    const restarted = start();
    append(restarted, marker(1, true));
    expect(readCommitted(restarted)).toEqual({ values: ['a'], offset: 2 });
    expect(disk.exists(`${base}.txnindex`)).toBe(false);
  },
);
