/** Goal: a gap between segments is damage, also after a clean stop, unless compaction can explain it. */
import { rmSync, truncateSync } from 'node:fs';
import { expect, test } from 'vitest';
import { compact, dirtyRange } from '../../src/log/cleaning/compaction.ts';
import { DamageRegistry } from '../../src/log/recovery/damage-registry.ts';
import { offsetFileName } from '../../src/log/segments/log-files.ts';
import { keyedBatchOf, T0 } from '../support/batches.ts';
import { setUp } from './harness.ts';

const CLEAN = { hadCleanShutdown: true, recoveryPoint: 8 };
const COMPACT = { cleanupPolicy: ['compact'] } as const;
const batchAt = (baseOffset: number, timestamp = T0) =>
  keyedBatchOf(['v'], { baseOffset, partitionLeaderEpoch: 0 }, timestamp);

/** A stopped log with the offsets 0 to 7, two in each segment. */
function stoppedLog(stepMs = 0) {
  const setup = setUp();
  const log = setup.open();
  for (let offset = 0; offset < 8; offset++) {
    if (offset % 2 === 0) log.roll();
    log.appendAsFollower(batchAt(offset, T0 + offset * stepMs), 0);
  }
  log.close();
  return { ...setup, second: `${setup.directory}/${offsetFileName(2, '')}` };
}

test.each([
  ['deleted', undefined, 2],
  ['emptied', 0, 2],
  ['cut between two batches', batchAt(0).length, 3],
  ['cut within a batch', 2 * batchAt(0).length - 1, 3],
])('a middle segment is %s', (_, sizeBytes, firstOffset) => {
  const { open, second } = stoppedLog();
  if (sizeBytes === undefined)
    for (const suffix of ['.log', '.index', '.timeindex', '.snapshot']) rmSync(second + suffix);
  else truncateSync(`${second}.log`, sizeBytes);
  const log = open({}, CLEAN);
  log.findHoles();
  expect(log.damage).toMatchObject([{ firstOffset, nextOffset: 4 }]);
  expect(() => log.read(firstOffset, 1000, 8, true)).toThrow(/damaged/);
});

test.each([6, 1, 0])('a formerly compacted log with the cleaner offset %i has no holes', (cleanedOffset) => {
  const { open } = stoppedLog(1);
  const first = open({ ...COMPACT, segmentBytes: 150 }, CLEAN);
  first.updateHighWatermark(8);
  Array.from(compact(first.cleanable(), dirtyRange(first.cleanable(), undefined, T0), 1 << 20));
  first.close();
  const log = open({}, CLEAN);
  log.findHoles(cleanedOffset);
  expect(log.damage).toEqual([]);
});

test('a follower that was truncated within a gap of its leader has no hole', () => {
  const { open } = setUp();
  const first = open();
  for (const offset of [0, 5]) first.appendAsFollower(batchAt(offset), 0);
  first.truncateTo(3);
  first.roll();
  first.appendAsFollower(batchAt(7), 0);
  first.close();
  const log = open({}, CLEAN);
  log.findHoles();
  expect(log.damage).toEqual([]);
});

test('a hole in a compacted log outlives a compaction and a restart', () => {
  const { open, second, environment } = stoppedLog(1);
  const options = { ...CLEAN, damageRegistry: new DamageRegistry(environment) };
  truncateSync(`${second}.log`, batchAt(0).length);
  const log = open(COMPACT, options);
  log.findHoles();
  log.updateHighWatermark(8);
  Array.from(compact(log.cleanable(), dirtyRange(log.cleanable(), undefined, T0), 1 << 20));
  log.close();
  expect(open(COMPACT, options).damage).toMatchObject([{ firstOffset: 3, nextOffset: 4 }]);
});
