/** Goal: turning compaction off stops the cleaner, and what an unfinished pass leaves behind is not mistaken for damage. */
import { expect, test } from 'vitest';
import { compact, dirtyRange } from '../../../src/server/log/cleaning/compaction.ts';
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
