/** Goal: a wrong checkpoint, index or clean shutdown file costs no record, and brings no deleted key back. */
import { describe, expect, test } from 'vitest';
import { DEFAULT_LOG_CONFIG } from '../../../src/common/configs/topic-configs.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import { BATCH_HEADER_SIZE } from '../../../src/common/records/record-batch.ts';
import { dirtyRange } from '../../../src/server/log/cleaning/compaction.ts';
import { MAX_TIMESTAMP } from '../../../src/server/log/partition-log-types.ts';
import { offsetFileName } from '../../../src/server/log/segments/log-files.ts';
import { contentsOf } from './harness.ts';
import { Broker, CLEAN_SHUTDOWN, COMPACT, pathOf, TOPIC_ID } from './simulated-broker.ts';

describe('a stale clean shutdown file', () => {
  test.each(['the same', 'a new'])('keeps the records that followed in %s segment', (segment) => {
    const broker = new Broker();
    broker.add('a=1 b=2');
    broker.manager.close(1);
    const marker = broker.disk.readFile(CLEAN_SHUTDOWN);
    broker.start();
    if (segment === 'a new') broker.log.roll();
    broker.add('c=3');
    broker.kill();
    broker.disk.writeFileAtomically(CLEAN_SHUTDOWN, marker);
    broker.start();
    expect([
      contentsOf(broker.log),
      broker.manager.corruptionRegistry.all.filter(({ kind }) => kind !== 'rebuilt'),
    ]).toEqual([['0:1', '1:2', '2:3'], []]);
  });

  test('does not come back with a power failure', () => {
    const broker = new Broker();
    broker.add('a=1');
    broker.manager.close(1);
    broker.start();
    expect([...broker.disk.durableFiles('/data').keys()]).not.toContain('.kafka_cleanshutdown');
  });
});

describe("a cleaner's checkpoint above records that were never compacted", () => {
  test.each([1 << 20, 200])('brings no key back, with a map of %i bytes', (mapBytes) => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1 c=1 d=1 a b c d');
    broker.manager.close(1);
    broker.disk.writeFileAtomically('/data/cleaner-offset-checkpoint', '0\n1\nt 0 8\n');
    broker.start(mapBytes);
    for (let pass = 0; pass < 6; pass++) {
      broker.add('other=x');
      broker.compact();
      const records = contentsOf(broker.log);
      for (let key = 0; key < 4; key++) expect(records.includes(`${key}:1`)).toBe(records.includes(`${key + 4}:null`));
    }
    expect(contentsOf(broker.log)).toEqual(['13:x']);
  });

  test('does not outlast the renames of its compaction in a power failure', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 a=2');
    broker.log.roll();
    broker.manager.cleaner.start();
    expect(broker.clock.runUntil(() => broker.log.cleanerCheckpoint === 2, 60_000)).toBe(true);
    expect(broker.disk.durableFiles('/data/t-0').get(offsetFileName(0, '.log'))).toEqual(
      broker.disk.readFile(pathOf(0)),
    );
  });
});

test('a segment that the checkpoint lies in is dirty', () => {
  const broker = new Broker({ ...COMPACT, maxCompactionLagMs: 10 });
  broker.add('a=1 a=2 a=3');
  broker.log.roll();
  const range = dirtyRange(broker.log.cleanable(), 1, broker.clock.nowMs() + 11);
  expect(range).toEqual({ firstDirtyOffset: 1, endOffset: 3, dirtyRatio: 1, isOverdue: true });
});

test('a loss stays reported when the cleaner passes it without finding records', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1');
  broker.compact();
  broker.add('b=1');
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.remove(pathOf(1));
  broker.start();
  broker.compact();
  expect(broker.log.cleanerCheckpoint).toBe(2);
  broker.manager.close(1);
  broker.start();
  expect(broker.manager.corruptionRegistry.all).toMatchObject([{ kind: 'missing', firstOffset: 1, nextOffset: 2 }]);
});

test('lost leader epochs are rebuilt, although the last segment with bytes has no valid batch', () => {
  const broker = new Broker({ flushMessages: 1 });
  for (const records of ['a=1', 'b=1']) {
    broker.add(records, 3);
    broker.log.roll();
  }
  broker.manager.checkpoint();
  broker.kill();
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '');
  broker.disk.flipBit(pathOf(1), 62, 0);
  broker.disk.remove(pathOf(1, '.index'));
  broker.start();
  expect(broker.log.epochForOffset(0)).toBe(3);
});

test.each([[['/data', '/more']], [['/more', '/data']]])(
  'an empty directory of the same log in %j does not stop a start',
  (directories) => {
    const broker = new Broker();
    broker.add('a=1');
    broker.manager.close(1);
    broker.disk.makeDirectory('/more/t-0');
    broker.disk.writeFileAtomically('/more/meta.properties', `directory.id=${TOPIC_ID}\n`);
    broker.start(undefined, directories);
    expect([contentsOf(broker.log), broker.disk.exists('/more/t-0')]).toEqual([['0:1'], false]);
  },
);

test('a search by time finds a batch that was repaired after a recovery', () => {
  const broker = new Broker({ indexIntervalBytes: 1 });
  const startMs = broker.clock.nowMs();
  for (const [records, pauseMs] of [
    ['a=1', 20],
    ['b=2', -10],
    ['c=3', 5],
    ['d=4', 0],
  ] as const) {
    broker.add(records);
    broker.clock.freeze(pauseMs);
  }
  const bytes = Buffer.concat(broker.log.read(1, 1, 4, true).chunks);
  broker.log.roll();
  broker.kill();
  broker.disk.flipBit(pathOf(0), bytes.length + BATCH_HEADER_SIZE, 0);
  broker.start();
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  expect(broker.log.offsetForTimestamp(startMs + 15)?.offset).toBe(1);
});

test('a producer whose last batch was repaired after a recovery is known after the next one', () => {
  const broker = new Broker();
  for (const baseSequence of [0, 1]) broker.add('a=1', 0, { producerId: 1, producerEpoch: 0, baseSequence });
  broker.add('b=2');
  const bytes = Buffer.concat(broker.log.read(1, 1, 3, true).chunks);
  broker.log.roll();
  broker.add('c=3');
  broker.kill();
  broker.disk.flipBit(pathOf(0), bytes.length + BATCH_HEADER_SIZE, 0);
  broker.start();
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  broker.manager.close(1);
  broker.start();
  expect(broker.log.activeProducers()).toMatchObject([{ producerId: 1, lastSequence: 1 }]);
});

test('deleted records stay deleted when the checkpoint of the high watermark is older', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.manager.checkpoint();
  const older = broker.disk.readFile('/data/replication-offset-checkpoint');
  broker.add('b=2 c=3');
  broker.log.deleteRecordsBefore(2);
  broker.manager.checkpoint();
  broker.kill();
  broker.disk.writeFileAtomically('/data/replication-offset-checkpoint', older);
  broker.start();
  expect(broker.log.logStartOffset).toBe(2);
});

test('a damaged last batch does not cost its leader epoch', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.add('b=2', 1);
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), broker.disk.fileSizeBytes(pathOf(0)) - 1, 0);
  broker.start();
  expect(broker.log.latestEpoch).toBe(1);
});

test('uncommitted records of a deposed leader do not make a marker look lost', () => {
  const broker = new Broker();
  broker.add('a=1');
  // The next leader has got the marker between these epochs.
  for (const producerEpoch of [0, 2])
    broker.add('b=2', 0, { producerId: 1, producerEpoch, baseSequence: 0, isTransactional: true });
  broker.kill();
  broker.start();
  broker.log.updateHighWatermark(2);
  expect(broker.log.readCommittedEndOffset(0)).toBe(1);
  broker.log.truncateTo(2);
  const marker = { producerId: 1, producerEpoch: 1, coordinatorEpoch: 0, isCommit: false };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 1, { origin: 'coordinator' });
  broker.log.updateHighWatermark(3);
  expect(broker.log.readCommittedEndOffset(1)).toBe(3);
});

test('an empty time index is rebuilt although the last records have no timestamps', () => {
  const broker = new Broker({ indexIntervalBytes: 1 });
  broker.add('a=1');
  const builder = new BatchBuilder();
  builder.append(-1, null, null);
  broker.log.appendAsLeader(builder.finish(), 0);
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.writeFileAtomically(pathOf(0, '.timeindex'), '');
  broker.start();
  expect(broker.log.offsetForTimestamp(MAX_TIMESTAMP)?.offset).toBe(0);
});

test('a search by time goes on after a segment whose late records were deleted', () => {
  const broker = new Broker();
  broker.add('a=1');
  const timestamp = broker.clock.nowMs();
  const early = new BatchBuilder();
  early.append(timestamp - 10, null, null);
  broker.log.appendAsLeader(early.finish(), 0);
  broker.log.roll();
  broker.add('c=3');
  broker.log.deleteRecordsBefore(1);
  expect(broker.log.offsetForTimestamp(timestamp)?.offset).toBe(2);
});

test('the values that shared a batch with a tombstone do not keep later tombstones from expiring', () => {
  const broker = new Broker(COMPACT);
  broker.manager.close(1);
  broker.start(1000);
  const builder = new BatchBuilder();
  for (let key = 0; key < 10; key++)
    builder.append(broker.clock.nowMs(), Buffer.from(`key${key}`), key === 0 ? null : Buffer.from('v'));
  broker.log.appendAsLeader(builder.finish(), 0);
  broker.add('a=1 a');
  for (let pass = 0; pass < 6; pass++) {
    broker.add('other=x');
    broker.compact();
  }
  expect(contentsOf(broker.log).filter((record) => record.endsWith('null'))).toEqual([]);
});

describe('expired tombstones with more keys than the map holds', () => {
  const keys = Array.from({ length: 100 }, (_, key) => `${key}`.padEnd(100, '-'));

  test('leave room for the dirty range', () => {
    const broker = new Broker(COMPACT);
    broker.add(keys.join(' '));
    broker.compact();
    broker.manager.close(1);
    broker.start(4000);
    broker.add('a=1 b=1 c=1');
    broker.compact();
    expect(broker.log.cleanerCheckpoint).toBe(broker.log.logEndOffset);
  });

  test('are removed when they are in one batch', () => {
    const broker = new Broker(COMPACT);
    broker.manager.close(1);
    broker.start(4000);
    const builder = new BatchBuilder();
    for (const key of keys) builder.append(broker.clock.nowMs(), Buffer.from(key), null);
    broker.log.appendAsLeader(builder.finish(), 0);
    broker.log.updateHighWatermark(broker.log.logEndOffset);
    broker.compact();
    broker.add('a=1');
    broker.compact();
    expect(contentsOf(broker.log)).toEqual(['100:1']);
  });
});

test('a stale clean shutdown file keeps a last batch that follows a gap from compaction', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.manager.close(1);
  const marker = broker.disk.readFile(CLEAN_SHUTDOWN);
  broker.start();
  const builder = new BatchBuilder();
  builder.append(broker.clock.nowMs(), null, Buffer.from('2'));
  broker.log.appendAsFollower(builder.finish({ baseOffset: 5, partitionLeaderEpoch: 0 }), 0);
  broker.kill();
  broker.disk.writeFileAtomically(CLEAN_SHUTDOWN, marker);
  broker.start();
  expect(contentsOf(broker.log)).toEqual(['0:1', '5:2']);
});

test('an outdated time index is rebuilt although the last record is not the newest', () => {
  const broker = new Broker({ indexIntervalBytes: 1 });
  for (const timestamp of [10, 20, 15, 5]) {
    const builder = new BatchBuilder();
    builder.append(timestamp, null, null);
    broker.log.appendAsLeader(builder.finish(), 0);
  }
  broker.log.roll();
  broker.manager.close(1);
  const entry = Buffer.alloc(12);
  entry.writeBigInt64BE(10n);
  broker.disk.writeFileAtomically(pathOf(0, '.timeindex'), entry);
  broker.start();
  expect(broker.log.offsetForTimestamp(12)?.offset).toBe(1);
});

test('a repair keeps the evidence of an earlier compaction', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  broker.add('b=1');
  broker.compact();
  const bytes = Buffer.concat(broker.log.read(0, 1, 3, true).chunks);
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), BATCH_HEADER_SIZE, 0);
  broker.start();
  broker.log.updateConfig(DEFAULT_LOG_CONFIG);
  expect(() => contentsOf(broker.log)).toThrow('damaged');
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  expect([broker.log.corruptions, broker.log.cleanerCheckpoint]).toEqual([[], 3]);
});

test('an index with a part of one entry is reported only once', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.writeFileAtomically(pathOf(0, '.index'), Buffer.alloc(3));
  broker.start();
  expect(broker.disk.fileSizeBytes(pathOf(0, '.index'))).toBe(0);
});

test('the check of a time index reads only the end of a large segment', () => {
  const broker = new Broker();
  broker.add(Array.from({ length: 100 }, () => `a=${'x'.repeat(5000)}`).join(' '));
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), 250_000, 0);
  broker.start();
  broker.add('b=1');
  expect(broker.log.corruptions).toEqual([]);
});

test('a repair makes a compacted log dirty again', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1 b=1');
  broker.compact();
  const bytes = Buffer.concat(broker.log.read(0, 1, 2, true).chunks);
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), BATCH_HEADER_SIZE, 0);
  broker.start();
  expect(() => contentsOf(broker.log)).toThrow('damaged');
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  expect(broker.log.cleanerCheckpoint).toBe(0);
});

test('a start writes the epochs that recovery has found', () => {
  const broker = new Broker();
  broker.add('a=1', 3);
  broker.add('b=1', 4);
  broker.kill();
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '0\n1\n3 0\n');
  broker.start();
  expect(broker.disk.readFile('/data/t-0/leader-epoch-checkpoint').toString()).toBe('0\n2\n3 0\n4 1\n');
});
