/** Goal: a kill, a power failure or a full disk at any step of an operation on a log costs no record. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import { BATCH_HEADER_SIZE } from '../../../src/common/records/record-batch.ts';
import { compact, dirtyRange } from '../../../src/server/log/cleaning/compaction.ts';
import { offsetFileName } from '../../../src/server/log/segments/log-files.ts';
import type { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { seedsOf } from '../../support/seeds.ts';
import { contentsOf } from './harness.ts';
import { Broker, CLEAN_SHUTDOWN, COMPACT, pathOf } from './simulated-broker.ts';

test('a kill while lost leader epochs are rebuilt leaves the earlier records their epoch', () => {
  const broker = new Broker({ flushMessages: 1 });
  const { disk, clock } = broker;
  broker.add('a=1', 3);
  broker.log.roll();
  broker.add('b=1', 4);
  broker.manager.checkpoint();
  broker.kill();
  disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '');
  const copies: SimulatedFileSystem[] = [];
  disk.onStep = () => void copies.push(disk.copy(clock, seededRandom(1), false));
  broker.start();
  disk.onStep = undefined;
  expect(copies.length).toBeGreaterThan(0);
  for (const copy of copies) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    // A later first epoch would count as the former log start, and a gap before it as deleted records.
    expect(disk.readFile('/data/t-0/leader-epoch-checkpoint').toString()).toBe('0\n2\n3 0\n4 1\n');
  }
});

test('a kill while a start completes a swap keeps the indexes of the compacted segment', () => {
  const broker = new Broker(COMPACT);
  const { disk, clock } = broker;
  broker.add('a=1 a=2 b=1');
  broker.compact();
  broker.manager.close(1);
  for (const suffix of ['.log', '.index', '.timeindex']) disk.rename(pathOf(0, suffix), pathOf(0, `${suffix}.swap`));
  const copies: SimulatedFileSystem[] = [];
  disk.onStep = () => void copies.push(disk.copy(clock, seededRandom(1), false));
  broker.start();
  disk.onStep = undefined;
  expect(copies.length).toBeGreaterThan(2);
  for (const copy of copies) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    expect([contentsOf(broker.log), broker.manager.corruptionRegistry.all]).toEqual([['1:2', '2:1'], []]);
  }
});

test.each(['flush', 'flushInBackground'] as const)(
  'after %s, a power failure keeps the directory of a log',
  (method) => {
    const broker = new Broker();
    broker.add('a=1');
    broker.log[method]();
    broker.clock.runFor(100);
    expect(broker.disk.durableFiles('/data/t-0').get(offsetFileName(0, '.log'))).toHaveLength(broker.log.sizeBytes);
  },
);

test.each(['flush', 'flushInBackground'] as const)(
  'after a kill, %s syncs the name of the newest segment',
  (method) => {
    const broker = new Broker();
    broker.add('a=1');
    broker.log.flush();
    broker.manager.checkpoint();
    broker.log.roll();
    broker.kill();
    broker.start();
    broker.add('b=2');
    broker.log[method]();
    broker.clock.runFor(100);
    expect(broker.disk.durableFiles('/data/t-0').has(offsetFileName(1, '.log'))).toBe(true);
  },
);

test('a log that is killed at any step of being emptied keeps its start', () => {
  const broker = new Broker();
  for (const records of ['a=1', 'b=2', 'c=3']) {
    broker.log.roll();
    broker.add(records);
  }
  const firstSegments = new Set<string | undefined>();
  broker.disk.onStep = () => firstSegments.add(broker.disk.list('/data/t-0').find((name) => name.endsWith('.log')));
  broker.log.truncateFullyAndStartAt(0);
  expect([...firstSegments]).toEqual([offsetFileName(0, '.log'), undefined]);
});

test('a kill at any step of a truncation leaves no gap', () => {
  const broker = new Broker();
  for (const records of ['a=1 b=2', 'c=3', 'd=4']) {
    broker.add(records);
    broker.log.roll();
  }
  const copies: SimulatedFileSystem[] = [];
  broker.disk.onStep = () => void copies.push(broker.disk.copy(broker.clock, seededRandom(1), false));
  broker.log.truncateTo(1);
  broker.disk.onStep = undefined;
  expect(copies.length).toBeGreaterThan(3);
  for (const copy of copies) {
    broker.kill();
    broker.disk.restore(copy);
    broker.start();
    expect(broker.log.corruptions).toEqual([]);
  }
});

test('records that reuse lost offsets do not count as synced at the next start', () => {
  const broker = new Broker();
  broker.add('a=1 b=2 c=3');
  broker.log.flush();
  broker.manager.checkpoint();
  broker.kill();
  broker.disk.open(pathOf(0), 'write').truncate(broker.disk.fileSizeBytes(pathOf(0)) / 3);
  broker.start();
  broker.clock.runFor(1);
  broker.add('d=4 e=5');
  broker.kill();
  broker.start();
  expect(broker.log.recoveryPoint).toBe(1);
});

test('an abort is indexed while the index from before a truncation is still being synced', () => {
  const broker = new Broker();
  const abort = (): void => {
    const marker = { producerId: 1, producerEpoch: 0, isCommit: false, coordinatorEpoch: 0 };
    broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  };
  broker.add('a=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  abort();
  broker.log.cleanable().segments[0]?.transactionIndex.file.syncInBackground(() => {});
  broker.log.truncateTo(1);
  abort();
  expect(broker.disk.fileSizeBytes(pathOf(0, '.txnindex'))).toBeGreaterThan(0);
});

test('a running sync does not create the transaction index again that a truncation has removed', () => {
  const broker = new Broker();
  broker.add('a=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const marker = { producerId: 1, producerEpoch: 0, isCommit: false, coordinatorEpoch: 0 };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  broker.log.roll();
  broker.log.truncateTo(1);
  broker.clock.runFor(1000);
  expect(broker.disk.exists(pathOf(0, '.txnindex'))).toBe(false);
});

test('a known loss stays as large as it was, also when a full disk rejects its file', () => {
  const broker = new Broker();
  broker.add('a=1 b=2');
  expect(broker.manager.lostLogs.add(broker.log)).toBe(true);
  broker.log.truncateTo(1);
  broker.disk.failure = 'ENOSPC';
  expect(broker.manager.lostLogs.add(broker.log)).toBe(false);
  expect(broker.manager.lostLogs.endOffsetOf('t-0')).toBe(2);
});

test.each([
  ['empty', '', 3],
  ['cut off', '0\n1\nt 0', 3],
  // Then the log may have been truncated.
  ['intact', '0\n1\nt 0 1\n', undefined],
])('the recovery point shows a lost end only without the high watermarks: their file is %s', (_state, text, end) => {
  const broker = new Broker();
  for (const records of ['a=1', 'b=2 c=3']) {
    broker.log.roll();
    broker.add(records);
  }
  broker.manager.close(1);
  broker.disk.remove(CLEAN_SHUTDOWN);
  for (const suffix of ['.log', '.index', '.timeindex']) broker.disk.remove(pathOf(1, suffix));
  broker.disk.writeFileAtomically('/data/replication-offset-checkpoint', text);
  broker.start();
  expect([broker.log.logEndOffset, broker.manager.lostLogs.endOffsetOf('t-0')]).toEqual([1, end]);
});

test('a kill at any step of a start does not turn an interrupted deletion into a loss', () => {
  const broker = new Broker();
  const { disk, clock } = broker;
  broker.add('a=1');
  broker.log.roll();
  broker.add('b=2');
  broker.kill();
  disk.rename(pathOf(0), pathOf(0, '.log.deleted'));
  const copies: SimulatedFileSystem[] = [];
  disk.onStep = () => void copies.push(disk.copy(clock, seededRandom(1), false));
  broker.start();
  disk.onStep = () => {};
  expect(copies.length).toBeGreaterThan(2);
  for (const copy of copies) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    expect(broker.manager.corruptionRegistry.all).toEqual([]);
  }
});

test('a broken invariant is named, fails the data directory, and deletes nothing', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.log.roll();
  const files = broker.disk.list('/data/t-0');
  expect(() => broker.log.assert(false, 'the sun rises')).toThrow('t-0 breaks the invariant "the sun rises"');
  expect(() => broker.add('b=2')).toThrow('is closed');
  expect(() => broker.log.deleteRecordsBefore(1)).toThrow('is closed');
  broker.manager.close(1);
  expect([broker.disk.list('/data/t-0'), broker.disk.exists(CLEAN_SHUTDOWN)]).toEqual([files, false]);
  broker.start();
  expect(contentsOf(broker.log)).toEqual(['0:1']);
});

test.each([
  ['truncateTo', 1, ['0:1', '1:2']],
  ['truncateFullyAndStartAt', 5, ['5:2']],
] as const)('%s on a full disk breaks no invariant', (method, offset, contents) => {
  const broker = new Broker();
  broker.add('a=1');
  broker.add('b=old c=old', 1);
  broker.log.flush();
  broker.disk.isFull = true;
  expect(() => broker.log[method](offset)).toThrow('ENOSPC');
  expect([broker.log.highWatermark, broker.log.logEndOffset]).toEqual([offset, offset]);
  broker.disk.isFull = false;
  broker.add('b=2', 2);
  expect(contentsOf(broker.log)).toEqual(contents);
});

test('a full disk after a roll for a wide offset gap breaks no invariant', () => {
  const broker = new Broker();
  broker.add('a=1');
  const builder = new BatchBuilder();
  builder.append(broker.clock.nowMs(), null, Buffer.from('2'));
  const fetched = builder.finish({ baseOffset: 2 ** 32, partitionLeaderEpoch: 0 });
  broker.disk.onStep = (path) => {
    broker.disk.isFull ||= path.endsWith('.snapshot');
  };
  expect(() => broker.log.appendAsFollower(fetched, 0)).toThrow('ENOSPC');
  broker.disk.onStep = undefined;
  broker.disk.isFull = false;
  broker.clock.runFor(100);
  expect(broker.log.appendAsFollower(fetched, 0).lastOffset).toBe(2 ** 32);
});

test('a kill while a start undoes a swap keeps the former indexes', () => {
  const broker = new Broker({ ...COMPACT, indexIntervalBytes: 1 });
  const { disk, clock } = broker;
  broker.add('a=1 a=2 b=1');
  broker.log.roll();
  broker.manager.close(1);
  const index = disk.readFile(pathOf(0, '.index'));
  for (const suffix of ['.index.swap', '.log.cleaned']) disk.writeFileAtomically(pathOf(0, suffix), '');
  const copies: SimulatedFileSystem[] = [];
  disk.onStep = () => void copies.push(disk.copy(clock, seededRandom(1), false));
  broker.start();
  disk.onStep = undefined;
  expect(copies.length).toBeGreaterThan(1);
  for (const copy of copies) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    expect(disk.readFile(pathOf(0, '.index'))).toEqual(index);
  }
});

test('a power failure does not undo the repair of a segment that was just compacted', () => {
  const broker = new Broker(COMPACT);
  const { disk, clock } = broker;
  broker.add('a=1 b=1 c=1');
  const bytes = Buffer.concat(broker.log.read(1, 1, 3, true).chunks);
  broker.log.roll();
  broker.manager.close(1);
  disk.flipBit(pathOf(0), bytes.length + BATCH_HEADER_SIZE, 0);
  broker.start();
  const cleanable = broker.log.cleanable();
  Array.from(compact(cleanable, dirtyRange(cleanable, undefined, clock.nowMs()), 1 << 20));
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  for (const copy of seedsOf(1, 8).map((seed) => disk.copy(clock, seededRandom(seed), true))) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    expect(contentsOf(broker.log)).toEqual(['0:1', '1:1', '2:1']);
  }
});
