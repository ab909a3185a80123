/** Goal: a gap between segments is damage, also after a clean stop, unless compaction can explain it. */
import { existsSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { compact, dirtyRange } from '../../../src/server/log/cleaning/compaction.ts';
import { CorruptionRegistry } from '../../../src/server/log/recovery/corruption-registry.ts';
import { offsetFileName } from '../../../src/server/log/segments/log-files.ts';
import { keyedBatchOf, T0 } from '../../support/batches.ts';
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
])('a middle segment that is %s counts as damage', (_, sizeBytes, firstOffset) => {
  const { open, second } = stoppedLog();
  if (sizeBytes === undefined)
    for (const suffix of ['.log', '.index', '.timeindex', '.snapshot']) rmSync(second + suffix);
  else truncateSync(`${second}.log`, sizeBytes);
  const log = open({}, CLEAN);
  log.detectMissingRanges();
  expect(log.corruptions).toMatchObject([{ firstOffset, nextOffset: 4 }]);
  expect(() => log.read(firstOffset, 1000, 8, true)).toThrow(/damaged/);
});

test.each([6, 1, 0])('a formerly compacted log with the cleaner offset %i has no holes', (cleanedOffset) => {
  const { open } = stoppedLog(1);
  const first = open({ ...COMPACT, segmentBytes: 150 }, CLEAN);
  first.updateHighWatermark(8);
  Array.from(compact(first.cleanable(), dirtyRange(first.cleanable(), undefined, T0), 1 << 20));
  first.close();
  const log = open({}, CLEAN);
  log.detectMissingRanges(cleanedOffset);
  expect(log.corruptions).toEqual([]);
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
  log.detectMissingRanges();
  expect(log.corruptions).toEqual([]);
});

test('a hole in a compacted log outlives a compaction and a restart', () => {
  const { open, second, environment } = stoppedLog(1);
  const options = { ...CLEAN, corruptionRegistry: new CorruptionRegistry(environment) };
  truncateSync(`${second}.log`, batchAt(0).length);
  const log = open(COMPACT, options);
  log.detectMissingRanges();
  log.updateHighWatermark(8);
  Array.from(compact(log.cleanable(), dirtyRange(log.cleanable(), undefined, T0), 1 << 20));
  log.close();
  expect(open(COMPACT, options).corruptions).toMatchObject([{ firstOffset: 3, nextOffset: 4 }]);
});

test.each([
  ['in a compacted topic', COMPACT, 0, 0],
  ['after a batch that compaction has shortened', {}, 1, 0],
  ['before the log start', {}, 0, 5],
])('a gap %s is no hole', (_, config, lastOffsetDelta, logStartOffset) => {
  const { open, directory } = setUp();
  const first = open();
  first.appendAsFollower(keyedBatchOf(['v'], { partitionLeaderEpoch: 0, lastOffsetDelta }), 0);
  first.close();
  writeFileSync(`${directory}/${offsetFileName(5, '.log')}`, batchAt(5));
  const log = open(config, { ...CLEAN, recoveryPoint: 6 });
  log.updateHighWatermark(6);
  log.advanceLogStartOffset(logStartOffset);
  log.detectMissingRanges();
  expect([log.segmentBaseOffsets, log.corruptions]).toEqual([[0, 5], []]);
});

test('a kill during the deletion of a segment is no damage', () => {
  const { open, directory, environment } = stoppedLog();
  const path = `${directory}/${offsetFileName(0, '.log')}`;
  renameSync(path, `${path}.deleted`);
  const corruptionRegistry = new CorruptionRegistry(environment);
  expect([open({}, { corruptionRegistry }).logStartOffset, corruptionRegistry.all]).toEqual([2, []]);
});

test('recorded damage is dropped when it is malformed, belongs to an earlier topic, or is truncated', () => {
  const { open, directory, environment } = setUp();
  const [topicId, earlierId] = ['BBBBBBBBBBBBBBBBBBBBBA', 'CCCCCCCCCCCCCCCCCCCCCA'];
  const first = open({}, { topicId });
  first.appendAsFollower(batchAt(0), 0);
  first.close();
  const range = { kind: 'undecided', firstOffset: 0, nextOffset: 1 };
  const entry = { topic: 'topic', partition: 0, topicId, ...range, message: '', foundMs: 0 };
  writeFileSync(`${directory}/../ottla-damage.json`, JSON.stringify([null, entry, { ...entry, topicId: earlierId }]));
  const corruptionRegistry = new CorruptionRegistry(environment);
  corruptionRegistry.load(`${directory}/..`);
  const log = open({}, { topicId, corruptionRegistry });
  expect(corruptionRegistry.all).toEqual([entry]);
  log.truncateTo(0);
  expect(corruptionRegistry.all).toEqual([]);
});

test('files of the user in a partition directory are neither loaded nor deleted', () => {
  const { open, directory, second } = stoppedLog();
  const foreign = [`${directory}/notes.tmp`, `${directory}/notes.swap`, `${second}.old.log`, `${second}9.index`];
  for (const path of [...foreign, `${second}.log.deleted`]) writeFileSync(path, 'text');
  const log = open({}, CLEAN);
  expect([log.segmentBaseOffsets, log.corruptions]).toEqual([[0, 2, 4, 6], []]);
  expect([...foreign, `${second}.log.deleted`].filter(existsSync)).toEqual(foreign);
});

test('a wrong offset in a compacted segment does not remove the next segment', () => {
  const { open, second } = stoppedLog(1);
  writeFileSync(`${second}.log`, Buffer.concat([batchAt(2, T0 + 2), batchAt(5, T0 + 3)]));
  expect(open(COMPACT, { ...CLEAN, cleanedOffset: 6 }).segmentBaseOffsets).toEqual([0, 2, 4, 6]);
});

test('a lost leader-epoch-checkpoint does not turn a lost newest segment into retention', () => {
  const { open, directory } = stoppedLog();
  for (const name of ['leader-epoch-checkpoint', offsetFileName(6, '.log')]) rmSync(`${directory}/${name}`);
  const first = open({}, { ...CLEAN, highWatermark: 8 });
  first.assignEpochStart(1, 8);
  first.appendAsLeader(batchAt(0), 1);
  first.close();
  const log = open({}, { ...CLEAN, recoveryPoint: 9 });
  log.detectMissingRanges();
  expect(log.corruptions).toMatchObject([{ firstOffset: 6, nextOffset: 8 }]);
});
