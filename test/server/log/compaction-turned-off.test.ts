/** Goal: turning compaction off stops the cleaner, and what an unfinished pass leaves behind is not mistaken for damage. */
import { expect, test } from 'vitest';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import { baseOffset, batchesIn, recordCount } from '../../../src/common/records/record-batch.ts';
import { compact, dirtyRange } from '../../../src/server/log/cleaning/compaction.ts';
import { MAX_TIMESTAMP } from '../../../src/server/log/partition-log-types.ts';
import { Broker, COMPACT, pathOf } from './simulated-broker.ts';

const DELETE = { cleanupPolicy: ['delete'] } as const;

/** The segments 0, 2 and 4 are too large to merge. Compaction removes the last record of the first two. */
function dirtyBroker(): Broker {
  const broker = new Broker({ ...COMPACT, segmentBytes: 150 });
  broker.add('a=1 key=1 b=1 key=2 c=1 key=3');
  broker.log.roll();
  expect(broker.log.segmentBaseOffsets).toEqual([0, 2, 4, 6]);
  return broker;
}

const sizesOf = ({ disk }: Broker): number[] => [0, 2, 4].map((offset) => disk.fileSizeBytes(pathOf(offset)));

function restartWithoutCompaction(broker: Broker): void {
  broker.configure(DELETE);
  broker.manager.close(1);
  broker.start();
  broker.manager.detectMissingRanges(broker.log, () => true);
}

function compactWithoutCheckpoint({ log, clock }: Broker): void {
  Array.from(compact(log.cleanable(), dirtyRange(log.cleanable(), undefined, clock.nowMs()), 1 << 20));
}

test.each([
  ['stops', 'delete', true],
  ['goes on', 'compact,delete', false],
])('a pass %s when cleanup.policy becomes %s', (_, policy, isUnchanged) => {
  const broker = dirtyBroker();
  const [before] = sizesOf(broker);
  broker.manager.start();
  for (let ms = 0; !broker.disk.exists(pathOf(0, '.log.cleaned')); ms++) {
    expect(ms).toBeLessThan(60_000);
    broker.clock.runFor(1);
  }
  broker.configure({ cleanupPolicy: policy.split(',') });
  expect(broker.disk.exists(pathOf(0, '.log.cleaned'))).toBe(!isUnchanged);
  broker.clock.runFor(60_000);
  expect(sizesOf(broker).every((size) => size === before)).toBe(isUnchanged);
  expect(broker.disk.list('/data/t-0').filter((name) => name.endsWith('.cleaned'))).toEqual([]);
});

test('a pass that wrote no checkpoint leaves no damage', () => {
  const broker = dirtyBroker();
  compactWithoutCheckpoint(broker);
  restartWithoutCompaction(broker);
  expect(broker.log.corruptions).toEqual([]);
});

test('a segment that is lost after such a pass is damage', () => {
  const broker = dirtyBroker();
  compactWithoutCheckpoint(broker);
  broker.configure(DELETE);
  broker.manager.close(1);
  broker.disk.remove(pathOf(2));
  broker.start();
  expect(broker.log.corruptions).toMatchObject([{ firstOffset: 2, nextOffset: 4 }]);
});

test('the next pass removes the empty batches below the checkpoint, and leaves no damage', () => {
  const broker = dirtyBroker();
  const [twoBatches = 0] = sizesOf(broker);
  broker.compact();
  const [withEmptyBatch] = sizesOf(broker);
  broker.add('d=1');
  broker.compact();
  expect([withEmptyBatch, broker.disk.fileSizeBytes(pathOf(0))]).toEqual([twoBatches / 2 + 60, twoBatches / 2 - 1]);
  restartWithoutCompaction(broker);
  expect(broker.log.corruptions).toEqual([]);
});

function emptyBatchOffsets({ disk, log }: Broker): number[] {
  return log.segmentBaseOffsets.flatMap((offset) => {
    const bytes = disk.readFile(pathOf(offset));
    return [...batchesIn(bytes)].filter((at) => recordCount(bytes, at) === 0).map((at) => baseOffset(bytes, at));
  });
}

test('merged segments keep only their last batch, even if the first of them is clean', () => {
  const broker = new Broker({ ...COMPACT, segmentBytes: 300 });
  broker.add('a=1');
  broker.compact();
  for (const records of ['key=1', 'b=1 key=2', 'c=1 key=3']) {
    broker.add(records);
    broker.log.roll();
  }
  broker.compact();
  expect(broker.log.segmentBaseOffsets).toEqual([0, 4, 6]);
  expect(emptyBatchOffsets(broker)).toEqual([3]);
});

test('a segment that ends at the checkpoint keeps no empty batch', () => {
  const broker = new Broker({ ...COMPACT, segmentBytes: 150 });
  broker.add('a=1 key=1');
  broker.compact();
  broker.add('b=1 key=2');
  broker.compact();
  expect(broker.log.segmentBaseOffsets).toEqual([0, 2, 4]);
  expect(broker.disk.fileSizeBytes(pathOf(0))).toBeLessThan(broker.disk.fileSizeBytes(pathOf(2)));
  expect(emptyBatchOffsets(broker)).toEqual([]);
});

test('a pass that ends inside a segment keeps its last batch', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1 deleted b=1');
  broker.compact();
  const range = { firstDirtyOffset: 0, endOffset: 2, dirtyRatio: 1, isOverdue: false };
  Array.from(compact(broker.log.cleanable(), range, 1 << 20));
  expect(emptyBatchOffsets(broker)).toEqual([1]);
});

// The second record is removed, and its empty batch still has its timestamp.
test.each([
  [[1, 9, 2, 3], 3],
  [[4, 9, 2, 3], 0],
  [[3, 9, 3, 2], 0],
  [[1, 3, 2, 3], 3],
])('of the timestamps %j, the largest that is left is at offset %i', (timestamps, offset) => {
  const broker = new Broker({ ...COMPACT, segmentBytes: 150 });
  for (const [i, timestamp] of timestamps.entries()) {
    const builder = new BatchBuilder();
    builder.append(timestamp, Buffer.from(i % 2 === 0 ? `${i}` : 'key'), Buffer.from('1'));
    broker.log.appendAsLeader(builder.finish(), 0);
  }
  broker.log.updateHighWatermark(4);
  broker.compact();
  expect(emptyBatchOffsets(broker)).toEqual([1]);
  expect(broker.log.offsetForTimestamp(MAX_TIMESTAMP)).toMatchObject({ offset, timestamp: timestamps[offset] });
});

// A segment has three batches, and the offset index can skip some. The last record of the first two segments is removed.
test.each([
  { timestamps: [5, 2, 9, 1, 3, 8, 1, 1, 1], offset: 0 },
  { timestamps: [5, 2, 3, 1, 1, 1, 1, 9, 1], offset: 7 },
])('the largest timestamp that is left in three segments: %j', ({ timestamps, offset }) => {
  const broker = new Broker({ ...COMPACT, segmentBytes: 230, indexIntervalBytes: 1 });
  for (const [i, timestamp] of timestamps.entries()) {
    const builder = new BatchBuilder();
    builder.append(timestamp, Buffer.from(i % 3 === 2 ? 'key' : `${i}`), Buffer.from('1'));
    broker.log.appendAsLeader(builder.finish(), 0);
  }
  broker.log.updateHighWatermark(9);
  broker.compact();
  expect(emptyBatchOffsets(broker)).toEqual([2, 5]);
  expect(broker.log.offsetForTimestamp(MAX_TIMESTAMP)).toMatchObject({ offset, timestamp: timestamps[offset] });
});

test('forced compactions remove an aborted batch at the end of a segment, and its marker', () => {
  const broker = new Broker({ ...COMPACT, segmentBytes: 150 });
  broker.add('a=1');
  broker.add('x=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const marker = { producerId: 1, producerEpoch: 1, isCommit: false, coordinatorEpoch: 0 };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  broker.add('b=1 c=1 d=1');
  for (let i = 0; i < 2; i++) broker.manager.cleaner.cleanAsIfElapsed(broker.log, COMPACT.deleteRetentionMs);
  expect(emptyBatchOffsets(broker)).toEqual([2]);
});
