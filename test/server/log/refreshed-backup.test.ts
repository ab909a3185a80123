/** Goal: a start recognizes deleted segments that are back, and never takes live records for them. */
import { describe, expect, test, vi } from 'vitest';
import { DEFAULT_LOG_CONFIG } from '../../../src/common/configs/topic-configs.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import {
  BATCH_HEADER_SIZE,
  batchesIn,
  CONTROL_FLAG,
  NO_TIMESTAMP,
  PARTITION_LEADER_EPOCH_AT,
  TRANSACTIONAL_FLAG,
  writeBatchHeader,
} from '../../../src/common/records/record-batch.ts';
import { LogSegment } from '../../../src/server/log/segments/log-segment.ts';
import { contentsOf } from './harness.ts';
import { Broker, COMPACT, pathOf } from './simulated-broker.ts';

const LAST_OFFSET_DELTA_AT = 23;

/** Appends one batch with these values, as a follower that copies it from a leader. */
function copyBatch({ clock, log }: Broker, baseOffset: number, epoch: number, ...values: string[]): void {
  const builder = new BatchBuilder();
  for (const value of values) builder.append(clock.nowMs(), Buffer.from('key'), Buffer.from(value));
  const bytes = builder.finish();
  bytes.writeBigInt64BE(BigInt(baseOffset));
  bytes.writeInt32BE(epoch, PARTITION_LEADER_EPOCH_AT);
  log.appendAsFollower(bytes, epoch);
}

describe('a refreshed backup', () => {
  test.each(['a stop', 'a kill'])('keeps the records that replaced a truncated segment, after %s', (end) => {
    const broker = new Broker();
    broker.add('a=1');
    broker.add('b=old');
    broker.log.roll();
    broker.add('c=old');
    const refresh = broker.backUp();
    broker.log.truncateTo(1);
    broker.add('b=2 c=3 d=4', 1);
    if (end === 'a stop') broker.manager.close(1);
    else broker.kill();
    refresh();
    broker.start();
    expect(contentsOf(broker.log)).toEqual(['0:1', '1:2', '2:3', '3:4']);
  });

  test.each([1, 4096])(
    'reports no damage in a merged segment above the checkpoint, index.interval.bytes %i',
    (indexIntervalBytes) => {
      const broker = new Broker({ ...COMPACT, indexIntervalBytes });
      for (const records of ['a=1 b=1', 'b=2 c=1 d=1']) {
        broker.add(records);
        broker.log.roll();
      }
      const refresh = broker.backUp();
      broker.add('b=3 d=2');
      broker.log.roll();
      broker.manager.cleaner.cleanNow(broker.log);
      broker.manager.close(1);
      broker.disk.remove('/data/cleaner-offset-checkpoint');
      refresh();
      broker.start();
      expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([['0:1', '3:1', '5:3', '6:2'], []]);
    },
  );

  test('reports no damage in a merged segment whose last batch has lost a record', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1');
    broker.log.roll();
    const builder = new BatchBuilder();
    for (const key of ['b', 'c']) builder.append(broker.clock.nowMs(), Buffer.from(key), Buffer.from('2'));
    broker.log.appendAsLeader(builder.finish(), 0);
    broker.log.roll();
    const refresh = broker.backUp();
    const long = 'x'.repeat(300);
    broker.add(`b=${long}`);
    broker.log.roll();
    broker.add('d=1');
    broker.log.updateConfig({ ...broker.log.config, segmentBytes: 400 });
    broker.manager.cleaner.cleanNow(broker.log);
    expect(broker.log.segmentBaseOffsets).toEqual([0, 4, 5]);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([['0:1', '3:2', `4:${long}`, '5:1'], []]);
  });

  test('reports no damage in a merged segment whose last batch has got a delete horizon', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1');
    broker.log.roll();
    const builder = new BatchBuilder();
    builder.append(broker.clock.nowMs(), Buffer.from('b'), null);
    broker.log.appendAsLeader(builder.finish(), 0);
    broker.log.roll();
    const refresh = broker.backUp();
    broker.add('d=1');
    broker.manager.cleaner.cleanNow(broker.log);
    expect(broker.log.segmentBaseOffsets).toEqual([0, 3]);
    const contents = contentsOf(broker.log);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([contents, []]);
  });

  test('reports no damage in a merged segment whose last batch is empty', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1');
    broker.log.roll();
    broker.add('b=2', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0 });
    broker.log.roll();
    const refresh = broker.backUp();
    broker.add(`b=${'x'.repeat(300)}`);
    broker.log.roll();
    broker.log.updateConfig({ ...broker.log.config, segmentBytes: 400 });
    broker.manager.cleaner.cleanNow(broker.log);
    expect(broker.log.segmentBaseOffsets).toEqual([0, 3, 4]);
    const contents = contentsOf(broker.log);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([contents, []]);
  });

  test('reads a merged segment past an empty one that is back', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1');
    broker.log.roll();
    broker.add('b=2 c=1 c=2');
    broker.compact();
    broker.add('d=1');
    broker.manager.close(1);
    for (const suffix of ['.log', '.index', '.timeindex']) broker.disk.writeFileAtomically(pathOf(2, suffix), '');
    broker.start();
    const { log } = broker;
    expect([contentsOf(log, 2), log.corruptions]).toEqual([['2:2', '4:2', '5:1'], []]);
  });

  test('reports no loss for a deleted gap that begins in the compacted part', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1');
    const refresh = broker.backUp();
    broker.add('b=1');
    broker.compact();
    broker.add('c=1');
    broker.log.roll();
    broker.log.deleteRecordsBefore(3);
    broker.add('d=1');
    broker.manager.close(1);
    refresh();
    broker.start();
    broker.log.updateConfig(DEFAULT_LOG_CONFIG);
    broker.manager.detectMissingRanges(broker.log, () => true);
    expect(broker.log.corruptions).toEqual([]);
  });

  test('does not keep a transaction open whose marker is compacted away', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=aborted', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    broker.log.roll();
    const refresh = broker.backUp();
    const marker = { producerId: 1, producerEpoch: 1, isCommit: false, coordinatorEpoch: 0 };
    broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
    for (let pass = 0; pass < 3; pass++) {
      broker.add('other=x');
      broker.compact();
    }
    broker.manager.close(1);
    // The start then falls back on the older snapshot.
    broker.disk.writeFileAtomically(pathOf(broker.log.logEndOffset, '.snapshot'), 'torn');
    broker.disk.remove(pathOf(0, '.index'));
    refresh();
    broker.start();
    expect(broker.log.ongoingTransactions()).toEqual([]);
  });

  test.each(['a snapshot', 'the records'])(
    'neither commits a transaction nor keeps it open when its marker is emptied, with producer state from %s',
    (source) => {
      const broker = new Broker(COMPACT);
      broker.add('first=x');
      broker.log.roll();
      broker.add('a=aborted', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
      broker.log.roll();
      const refresh = broker.backUp();
      const marker = { producerId: 1, producerEpoch: 1, isCommit: false, coordinatorEpoch: 0 };
      broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
      // Only the first two segments fit into one.
      broker.add(`large=${'x'.repeat(1000)}`);
      broker.log.updateConfig({ ...broker.log.config, segmentBytes: 1000 });
      // The passes empty the aborted batch, remove it, give the marker its delete horizon, and empty the marker.
      for (let pass = 0; pass < 4; pass++) {
        broker.add('other=x');
        broker.compact();
      }
      broker.manager.close(1);
      refresh();
      if (source === 'the records') broker.disk.remove(pathOf(0, '.timeindex'));
      broker.start();
      expect(broker.log.segmentBaseOffsets.slice(0, 3)).toEqual([0, 1, 2]);
      expect(broker.log.ongoingTransactions()).toEqual([]);
      expect(() => broker.log.readCommittedEndOffset(1)).toThrow('transaction at offset 1 may');
    },
  );

  test('keeps no transaction open whose emptied marker has the epoch of its records', () => {
    const broker = new Broker(COMPACT);
    const producer = { producerId: 1, producerEpoch: 0 };
    broker.add('a=aborted', 0, { ...producer, baseSequence: 0, isTransactional: true });
    const marker = Buffer.alloc(BATCH_HEADER_SIZE);
    writeBatchHeader(marker, 0, marker.length, {
      ...{ ...producer, baseOffset: 1, partitionLeaderEpoch: 0, lastOffsetDelta: 0, baseSequence: -1, recordCount: 0 },
      attributes: TRANSACTIONAL_FLAG | CONTROL_FLAG,
      baseTimestamp: NO_TIMESTAMP,
      maxTimestamp: broker.clock.nowMs(),
    });
    broker.log.appendAsFollower(marker, 0);
    broker.kill();
    broker.start();
    expect(broker.log.ongoingTransactions()).toEqual([]);
    expect(() => broker.log.readCommittedEndOffset(0)).toThrow('transaction at offset 0 may');
  });

  // Without KIP-890, a marker has the epoch of its records, and with it the next one. A hanging transaction can end with any later one.
  test.each([
    { isCommit: true, producerEpoch: 5, offset: 2, isDecided: true },
    { isCommit: true, producerEpoch: 6, offset: 2, isDecided: false },
    { isCommit: true, producerEpoch: 6, offset: 1, isDecided: true },
    { isCommit: false, producerEpoch: 7, offset: 2, isDecided: true },
  ])("does not commit a transaction of epoch 4 with a later transaction's marker: %o", (options) => {
    const { offset, isDecided, ...marker } = options;
    const broker = new Broker(COMPACT);
    const appendAt = (baseOffset: number, bytes: Buffer): void => {
      bytes.writeBigInt64BE(BigInt(baseOffset));
      bytes.writeInt32BE(0, PARTITION_LEADER_EPOCH_AT);
      broker.log.appendAsFollower(bytes, 0);
    };
    // A gap before the records does not count.
    broker.add('first=x');
    const builder = new BatchBuilder();
    builder.append(broker.clock.nowMs(), Buffer.from('a'), Buffer.from('old'));
    appendAt(10, builder.finish({ producerId: 1, producerEpoch: 4, baseSequence: 0, isTransactional: true }));
    const nowMs = broker.clock.nowMs();
    appendAt(10 + offset, buildEndTransactionMarker(nowMs, { ...marker, producerId: 1, coordinatorEpoch: 0 }));
    broker.manager.close(1);
    broker.start();
    broker.log.readCommittedEndOffset(0);
    const read = () => broker.log.readCommittedEndOffset(10);
    if (isDecided) expect(read()).toBe(11 + offset);
    else expect(read).toThrow('transaction at offset 10 may');
  });

  // The transaction starts at offset 0. The batch at offset 5 follows a gap, and the commit marker follows that batch.
  test.each([
    { producerId: 1, isDecided: true },
    { producerId: 2, isDecided: false },
  ])("counts any gap after a transaction's last batch, and none before it: %o", ({ producerId, isDecided }) => {
    const broker = new Broker(COMPACT);
    const producer = { producerId: 1, producerEpoch: 4, baseSequence: 0, isTransactional: true };
    broker.add('a=old', 0, producer);
    const builder = new BatchBuilder();
    builder.append(broker.clock.nowMs(), Buffer.from('b'), Buffer.from('1'));
    const bytes = builder.finish({ ...producer, producerId, baseSequence: 1, isTransactional: producerId === 1 });
    bytes.writeBigInt64BE(5n);
    bytes.writeInt32BE(0, PARTITION_LEADER_EPOCH_AT);
    broker.log.appendAsFollower(bytes, 0);
    const marker = { producerId: 1, producerEpoch: 6, isCommit: true, coordinatorEpoch: 0 };
    broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
    broker.manager.close(1);
    broker.start();
    const read = () => broker.log.readCommittedEndOffset(0);
    if (isDecided) expect(read()).toBe(7);
    else expect(read).toThrow('transaction at offset 0 may');
  });

  test('does not bring back the abort of a transaction whose marker is compacted away', () => {
    const broker = new Broker(COMPACT);
    const transact = (records: string, producerEpoch: number, isCommit: boolean): void => {
      broker.add(records, 0, { producerId: 1, producerEpoch, baseSequence: 0, isTransactional: true });
      const marker = { producerId: 1, producerEpoch, isCommit, coordinatorEpoch: 0 };
      broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
    };
    transact('a=aborted', 0, false);
    transact('a=committed', 1, true);
    broker.log.roll();
    const refresh = broker.backUp();
    for (let pass = 0; pass < 3; pass++) {
      broker.add('other=x');
      broker.compact();
    }
    broker.manager.close(1);
    expect(broker.disk.exists(pathOf(0, '.txnindex'))).toBe(false);
    refresh();
    broker.start();
    expect(broker.log.abortedTransactions(0, broker.log.logEndOffset)).toEqual([]);
  });
});

test('a clean start does not search a whole segment for an overlap', () => {
  const broker = new Broker({ indexIntervalBytes: 1 });
  broker.add('a=1 b=2 c=3');
  broker.log.roll();
  broker.add('d=4');
  broker.manager.close(1);
  const scan = vi.spyOn(LogSegment.prototype, 'scan');
  broker.start();
  const scanned = scan.mock.contexts.filter((_, i) => scan.mock.calls[i]?.[0] === 0);
  expect(scanned).not.toContainEqual(expect.objectContaining({ baseOffset: 0 }));
});

test('a damaged record count at the end of a segment costs no later segment', () => {
  const broker = new Broker();
  for (const records of ['a=1', 'b=2', 'c=3']) {
    broker.log.roll();
    broker.add(records);
  }
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), LAST_OFFSET_DELTA_AT, 0);
  broker.start();
  expect(contentsOf(broker.log, 1)).toEqual(['1:2', '2:3']);
});

test('a segment whose truncation was undone does not replace the newer segment that it reaches into', () => {
  const broker = new Broker();
  broker.add('a=1 b=old c=old');
  const untruncated = broker.disk.readFile(pathOf(0));
  broker.log.truncateTo(1);
  broker.log.roll();
  broker.add('b=2 c=3', 1);
  broker.log.roll();
  broker.kill();
  broker.disk.writeFileAtomically(pathOf(0), untruncated);
  broker.start();
  expect(contentsOf(broker.log)).toEqual(['0:1', '1:2', '2:3']);
});

test('a gap in a segment whose truncation was undone does not make it the result of a merge', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1 b=old c=old');
  const bytes = broker.disk.readFile(pathOf(0));
  const [, second, third] = batchesIn(bytes);
  broker.log.truncateTo(1);
  broker.log.roll();
  broker.add('b=2 c=3', 1);
  broker.log.roll();
  broker.kill();
  broker.disk.writeFileAtomically(pathOf(0), Buffer.concat([bytes.subarray(0, second), bytes.subarray(third)]));
  // Its time index names the last batch.
  const entry = Buffer.alloc(12);
  entry.writeBigInt64BE(BigInt(broker.clock.nowMs()));
  entry.writeInt32BE(2, 8);
  broker.disk.writeFileAtomically(pathOf(0, '.timeindex'), entry);
  broker.start();
  expect(contentsOf(broker.log)).toEqual(['0:1', '1:2', '2:3']);
});

describe('truncated records that are back', () => {
  test('give way to a newer epoch, although they reach further', () => {
    const broker = new Broker();
    broker.add('a=1 b=old');
    broker.log.roll();
    broker.add('c=old d=old e=old');
    const refresh = broker.backUp();
    broker.log.truncateTo(1);
    broker.add('b=2 c=3', 1);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect(contentsOf(broker.log)).toEqual(['0:1', '1:2', '2:3']);
  });

  test('give way to the next segment, which has replaced them', () => {
    const broker = new Broker();
    broker.add('a=1 b=old c=old');
    const bytes = Buffer.from(broker.disk.readFile(pathOf(0)));
    broker.log.truncateTo(1);
    broker.log.roll();
    broker.add('b=2 c=3', 1);
    broker.manager.close(1);
    broker.disk.writeFileAtomically(pathOf(0), bytes);
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([['0:1', '1:2', '2:3'], []]);
  });

  test('give way to a batch without an index entry that begins before their segment', () => {
    const broker = new Broker();
    broker.add('a=1 b=old');
    broker.log.roll();
    broker.add('c=old');
    const refresh = broker.backUp();
    broker.log.truncateTo(1);
    copyBatch(broker, 1, 1, '2', '3', '4');
    broker.manager.close(1);
    refresh();
    broker.disk.remove(pathOf(0, '.timeindex'));
    broker.start();
    expect([contentsOf(broker.log), broker.log.segmentBaseOffsets]).toEqual([['0:1', '1:2', '2:3', '3:4'], [0]]);
  });

  test.each([
    { what: 'one batch that reaches into the next segment', batches: [{ offset: 1, values: ['old', 'old', 'old'] }] },
    // A scan of headers does not read the header after a batch of this size together with it.
    { what: 'large batches after a gap', batches: [5, 6].map((offset) => ({ offset, values: ['x'.repeat(5000)] })) },
  ])('are removed from their file if they are $what', ({ batches }) => {
    const broker = new Broker(COMPACT);
    broker.add('a=1');
    const { sizeBytes } = broker.log;
    for (const { offset, values } of batches) copyBatch(broker, offset, 0, ...values);
    const untruncated = Buffer.from(broker.disk.readFile(pathOf(0)));
    broker.log.truncateTo(1);
    copyBatch(broker, 1, 1, '2');
    broker.log.roll();
    broker.add('c=3', 1);
    broker.kill();
    broker.disk.writeFileAtomically(pathOf(0), untruncated);
    broker.start();
    expect([broker.disk.fileSizeBytes(pathOf(0)), contentsOf(broker.log, 2)]).toEqual([sizeBytes, ['2:3']]);
  });

  test.each([
    { what: 'an empty active segment', oldEpoch: 0, offsets: [] },
    { what: 'records of an earlier leader epoch', oldEpoch: 2, offsets: [1, 2] },
    { what: 'such records in several segments', oldEpoch: 2, offsets: [1, 6] },
  ])('with a gap give way to $what', ({ oldEpoch, offsets }) => {
    const broker = new Broker(COMPACT);
    broker.add('a=1');
    for (const offset of [1, 5]) copyBatch(broker, offset, oldEpoch, 'old');
    const untruncated = Buffer.from(broker.disk.readFile(pathOf(0)));
    broker.log.truncateTo(1);
    broker.log.roll();
    for (const offset of offsets) copyBatch(broker, offset, 1, 'new');
    if (offsets.includes(6)) broker.log.roll();
    broker.kill();
    broker.disk.writeFileAtomically(pathOf(0), untruncated);
    broker.start();
    expect(contentsOf(broker.log)).toEqual(['0:1', ...offsets.map((offset) => `${offset}:new`)]);
  });

  test('with a gap give way to several segments of their own leader epoch, if the last is the active one', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1');
    for (const offset of [1, 5]) copyBatch(broker, offset, 0, 'old');
    const untruncated = Buffer.from(broker.disk.readFile(pathOf(0)));
    broker.log.truncateTo(1);
    for (const offset of [1, 2]) {
      broker.log.roll();
      copyBatch(broker, offset, 0, 'new');
    }
    broker.kill();
    broker.disk.writeFileAtomically(pathOf(0), untruncated);
    broker.start();
    expect(contentsOf(broker.log)).toEqual(['0:1', '1:new', '2:new']);
  });

  test('leave no missing range in a deleted segment, if their batch reaches into the next one', () => {
    const broker = new Broker();
    broker.add('a=1');
    copyBatch(broker, 1, 0, 'old', 'old');
    const backup = Buffer.from(broker.disk.readFile(pathOf(0)));
    broker.log.truncateTo(1);
    broker.add('b=2', 1);
    broker.log.roll();
    broker.add('c=3', 1);
    broker.log.deleteRecordsBefore(2);
    broker.clock.runFor(DEFAULT_LOG_CONFIG.fileDeleteDelayMs + 300_000);
    broker.manager.close(1);
    expect(broker.disk.exists(pathOf(0))).toBe(false);
    broker.disk.writeFileAtomically(pathOf(0), backup);
    for (let starts = 0; starts < 2; starts++) {
      broker.start();
      broker.manager.detectMissingRanges(broker.log, () => false);
      expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([['0:1', '2:3'], []]);
      broker.manager.close(1);
    }
  });

  test("give way to the next segment below the cleaner's checkpoint, when their own segment was deleted", () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=old');
    const refresh = broker.backUp();
    broker.log.truncateTo(1);
    broker.log.roll();
    broker.add('b=2 c=3', 1);
    broker.log.deleteRecordsBefore(2);
    broker.compact();
    expect(broker.log.segmentBaseOffsets).toEqual([1, 3]);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect([contentsOf(broker.log, 2), broker.log.corruptions]).toEqual([['2:3'], []]);
  });

  test('give way to a merged segment of an older epoch, which the leader epochs confirm', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1');
    broker.log.roll();
    broker.add('b=old c=old', 2);
    const refresh = broker.backUp();
    broker.log.truncateTo(1);
    broker.add('b=2', 1);
    broker.compact();
    expect(broker.log.segmentBaseOffsets).toEqual([0, 2]);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([['0:1', '1:2'], []]);
  });
});

test('a gap from an interrupted pass moves nothing aside, although the epochs start late', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1');
  broker.compact();
  broker.add('t=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  broker.add('b=1');
  broker.log.roll();
  const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  broker.add(`b=${'x'.repeat(300)}`);
  broker.log.updateConfig({ ...broker.log.config, segmentBytes: 500 });
  broker.compact();
  expect(broker.log.segmentBaseOffsets).toEqual([0, 3, 5]);
  broker.add('c=1');
  const contents = contentsOf(broker.log);
  broker.manager.close(1);
  broker.disk.writeFileAtomically('/data/cleaner-offset-checkpoint', '0\n1\nt 0 1\n');
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '0\n1\n0 5\n');
  broker.start();
  expect([contentsOf(broker.log), broker.disk.list('/data').filter((name) => name.endsWith('stray'))]).toEqual([
    contents,
    [],
  ]);
});

test('a wrong base offset does not set the empty active segment aside', () => {
  const broker = new Broker();
  broker.add('a=1 b=1');
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), broker.disk.fileSizeBytes(pathOf(0)) / 2 + 7, 1);
  broker.start();
  expect([broker.log.segmentBaseOffsets, broker.disk.list('/data').filter((name) => name.endsWith('stray'))]).toEqual([
    [0, 2],
    [],
  ]);
});

test.each([1, 4096])('a wrong base offset sets no records aside, index.interval.bytes %i', (indexIntervalBytes) => {
  const broker = new Broker({ indexIntervalBytes });
  broker.add('a=1 b=1');
  broker.log.roll();
  broker.add('c=1 d=2');
  broker.log.roll();
  broker.add('e=1');
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), broker.disk.fileSizeBytes(pathOf(0)) / 2 + 7, 1);
  broker.start();
  expect(contentsOf(broker.log, 2)).toEqual(['2:1', '3:2', '4:1']);
});

test('an emptied batch with a wrong base offset does not set the next segment aside', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1');
  broker.add('b=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0 });
  broker.log.roll();
  broker.add('b=2 c=3');
  broker.log.updateConfig({ ...broker.log.config, segmentBytes: 200 });
  broker.compact();
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), broker.disk.fileSizeBytes(pathOf(0)) - BATCH_HEADER_SIZE + 7, 1);
  broker.start();
  expect(contentsOf(broker.log, 2)).toEqual(['2:2', '3:3']);
});

test('a gap that ends at the offset of the cleaner moves nothing aside', () => {
  const broker = new Broker(COMPACT);
  broker.add('t=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  broker.add('b=1');
  broker.log.roll();
  const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  broker.add(`b=${'x'.repeat(300)}`);
  broker.log.updateConfig({ ...broker.log.config, segmentBytes: 500 });
  broker.compact();
  broker.manager.close(1);
  broker.disk.writeFileAtomically('/data/cleaner-offset-checkpoint', '0\n1\nt 0 2\n');
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '0\n1\n0 2\n');
  broker.start();
  expect(broker.log.segmentBaseOffsets).toEqual([0, 2, 4]);
});

test.each([
  { lost: '.timeindex', first: 'a=1', contents: ['3:4'] },
  { lost: '.timeindex', first: 'b=1 a=1', contents: ['0:1', '4:4'] },
  { lost: '.index', first: 'a=1', contents: ['3:4'] },
])('the other index confirms the end of a merged segment without its $lost: $contents', ({ lost, first, contents }) => {
  const broker = new Broker(COMPACT);
  for (const old of [first, 'a=2', 'a=3']) {
    broker.add(old);
    if (old !== 'a=3') broker.log.roll();
  }
  const refresh = broker.backUp();
  broker.add('a=4');
  broker.compact();
  broker.manager.close(1);
  refresh();
  broker.disk.remove(pathOf(0, lost));
  for (let starts = 0; starts < 2; starts++) {
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([contents, []]);
    broker.manager.close(1);
  }
});

test.each([false, true])('an index does not confirm an offset that it contradicts (time index: %s)', (hasTimeIndex) => {
  const broker = new Broker(COMPACT);
  for (const old of ['a=1', 'a=2', 'a=3']) {
    broker.add(old);
    if (old !== 'a=3') broker.log.roll();
  }
  const refresh = broker.backUp();
  broker.add('a=4');
  broker.compact();
  broker.add('x=1 y=2');
  broker.log.roll();
  broker.add('z=3');
  broker.kill();
  refresh();
  if (!hasTimeIndex) broker.disk.remove(pathOf(0, '.timeindex'));
  broker.disk.flipBit(pathOf(0), 7, 3);
  broker.start();
  expect(() => contentsOf(broker.log)).toThrow('The record at offset 0 is damaged');
  expect(contentsOf(broker.log, 4)).toEqual(['4:1', '5:2', '6:3']);
});

test.each([1, 4096])('the cleaner indexes the last batch once, index.interval.bytes %i', (indexIntervalBytes) => {
  const broker = new Broker({ ...COMPACT, indexIntervalBytes });
  broker.add('a=1 b=1');
  copyBatch(broker, 2, 0, '1', '2');
  broker.add('a=2');
  copyBatch(broker, 5, 0, '3', '4');
  broker.log.roll();
  broker.add('c=1');
  broker.manager.cleaner.cleanNow(broker.log);
  const index = broker.disk.readFile(pathOf(0, '.index'));
  const [, second, third] = batchesIn(broker.disk.readFile(pathOf(0)));
  const numbers = Array.from({ length: index.length / 4 }, (_, i) => index.readInt32BE(4 * i));
  expect(numbers).toEqual([...(indexIntervalBytes === 1 ? [4, second] : []), 6, third]);
});

describe('a merged segment without indexes, whose last batch is newer than the backup', () => {
  function emptyIndexes({ disk }: Broker): void {
    disk.writeFileAtomically(pathOf(0, '.index'), '');
    disk.remove(pathOf(0, '.timeindex'));
  }

  function restore(records: string, epoch: number, { hasEmptySegment = false, hasEpochs = true } = {}): Broker {
    const broker = new Broker(COMPACT);
    for (const old of ['a=1', 'a=2', 'a=3']) {
      broker.add(old);
      if (old !== 'a=3') broker.log.roll();
    }
    const refresh = broker.backUp();
    broker.log.roll();
    broker.add(records, epoch);
    broker.compact();
    expect(broker.log.segmentBaseOffsets).toHaveLength(2);
    broker.manager.close(1);
    refresh();
    emptyIndexes(broker);
    if (!hasEpochs) broker.disk.remove('/data/t-0/leader-epoch-checkpoint');
    if (hasEmptySegment)
      for (const suffix of ['.log', '.timeindex']) broker.disk.writeFileAtomically(pathOf(1, suffix), '');
    broker.start();
    return broker;
  }

  test.each([
    { proof: 'its leader epoch', records: 'a=4', epoch: 1, contents: ['3:4'] },
    { proof: 'the batch before the gap', records: 'b=1 a=4 a=5', epoch: 0, contents: ['3:1', '5:5'] },
  ])('replaces the old segments if $proof confirms its offset', ({ records, epoch, contents }) => {
    const { log } = restore(records, epoch);
    expect([contentsOf(log), log.corruptions]).toEqual([contents, []]);
  });

  test.each([
    { proof: 'a leader epoch that begins', first: 'a=1', epoch: 1, contents: ['4:5'] },
    { proof: 'a gap that begins', first: 'b=1', epoch: 0, contents: ['0:1', '4:5'] },
  ])('replaces the old segment if $proof at its base offset confirms the batch', ({ first, epoch, contents }) => {
    const broker = new Broker(COMPACT);
    broker.add(first);
    broker.log.roll();
    broker.add('a=2 a=3', epoch);
    const refresh = broker.backUp();
    broker.add('a=4 a=5', epoch);
    broker.compact();
    broker.manager.close(1);
    refresh();
    emptyIndexes(broker);
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([contents, []]);
  });

  test('replaces the old segments if the batch before the gap confirms its offset, and the leader epochs are gone', () => {
    const { log } = restore('b=1 a=4 a=5', 0, { hasEpochs: false });
    expect([contentsOf(log), log.corruptions]).toEqual([['3:1', '5:5'], []]);
  });

  test.each([false, true])(
    'is damaged, but stays whole, if nothing confirms its offset (before an empty segment: %s)',
    (hasEmptySegment) => {
      const broker = restore('a=4', 0, { hasEmptySegment });
      for (let starts = 0; starts < 2; starts++) {
        expect(() => contentsOf(broker.log)).toThrow('The record at offset 0 is damaged');
        expect(broker.disk.readFile(pathOf(0)).readBigInt64BE()).toBe(3n);
        broker.manager.close(1);
        broker.start();
      }
    },
  );
});

test.each([
  { what: 'the same leader epoch', epoch: 1, epochs: '1\n1 0' },
  { what: 'a later leader epoch', epoch: 2, epochs: '2\n1 0\n2 1' },
  { what: 'the first known leader epoch', epoch: 1, epochs: '1\n1 2' },
  { what: 'an outdated leader epoch', epoch: 1, epochs: '1\n0 0' },
])('the only batch of a segment sets nothing aside if its wrong base offset is in $what', ({ epoch, epochs }) => {
  const broker = new Broker();
  for (const records of ['a=0', 'b=1 c=2 d=3']) {
    broker.add(records, records === 'a=0' ? 1 : epoch);
    broker.log.roll();
  }
  broker.add('e=4', epoch);
  broker.manager.close(1);
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', `0\n${epochs}\n`);
  broker.disk.writeFileAtomically('/data/cleaner-offset-checkpoint', '0\n1\nt 0 4\n');
  broker.disk.flipBit(pathOf(0), 7, 1);
  broker.start();
  expect(contentsOf(broker.log, 1)).toEqual(['1:1', '2:2', '3:3', '4:4']);
});

test('the only batch of a segment is damaged if its wrong base offset is that of the next segment', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.log.roll();
  broker.add('b=2');
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), 7, 0);
  broker.start();
  expect(() => contentsOf(broker.log)).toThrow('The record at offset 0 is damaged');
  expect(contentsOf(broker.log, 1)).toEqual(['1:2']);
});
