/** Goal: a share partition gives each record to one member at a time until it is done, and applies only what was written. */
import { describe, expect, test } from 'vitest';
import { buildControlBatch } from '../../../../src/common/records/control-record.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import { AcknowledgeType } from '../../../../src/server/share/partition/acknowledgement.ts';
import { DeadLetterBatchBuilder } from '../../../../src/server/share/partition/dead-letters.ts';
import { batchOf, T0 } from '../../../support/batches.ts';
import { LOCK_MS, logOf, ShareBench } from './harness.ts';

const { accept, release, reject, renew } = AcknowledgeType;
const FAILURE = 'COORDINATOR_NOT_AVAILABLE';
const stored = (firstOffset: number, lastOffset: number, deliveryState: number, deliveryCount: number) => ({
  firstOffset,
  lastOffset,
  deliveryState,
  deliveryCount,
});

describe('acquiring', () => {
  test('ends with a whole batch, unless the limit is exact', () => {
    const bench = new ShareBench(logOf(5, 5, 5, 5, 5));
    expect(bench.fetch('a', { maxRecords: 11, batchSize: 6 })).toBe('0-9#1 10-14#1');
    expect(bench.fetch('b', { maxRecords: 2, isRecordLimit: true })).toBe('15-16#1');
    expect(bench.fetch('c', { maxRecords: 4, isRecordLimit: true })).toBe('17-19#1 20-20#1');
  });

  test('a full window delivers only its own records, until its first record is done', () => {
    const bench = new ShareBench(logOf(100, 5));
    bench.fetch('a');
    bench.acknowledge('a', 1, 99, accept);
    bench.acknowledge('a', 0, 0, release);
    bench.endWrites();
    expect([bench.fetch('b'), bench.fetch('b')]).toEqual(['0-0#2', '']);
    bench.acknowledge('b', 0, 0, accept);
    bench.endWrites();
    expect(bench.fetch('b')).toBe('100-104#1');
  });

  test('records that always come back get smaller deliveries, and are archived at the limit', () => {
    const bench = new ShareBench(logOf(4));
    const deliveries = Array.from({ length: 10 }, () => {
      bench.passTime(LOCK_MS);
      return bench.fetch('a');
    });
    expect(deliveries).toEqual(['0-3#1', '0-3#2', '0-3#3', '0-1#4', '0-0#5', '1-1#5', '2-3#4', '2-2#5', '3-3#5', '']);
    expect(bench.share.window.startOffset).toBe(4);
  });

  test.each([
    [3, '0-2#2 3-3#4'],
    [4, '0-3#2 4-7#4'],
  ])('a delivery is halved only if its first half has a throttled record: offset %i', (firstThrottled, expected) => {
    const bench = new ShareBench(logOf(8));
    bench.fetch('a');
    for (let i = 0; i < 2; i++) {
      bench.acknowledge('a', firstThrottled, 7, release);
      bench.endWrites();
      bench.fetch('a');
    }
    bench.passTime(LOCK_MS);
    expect(bench.fetch('a')).toBe(expected);
  });

  test('holes in the stored state are new records', () => {
    const bench = new ShareBench(logOf(10), {}, [stored(2, 3, 2, 1), stored(6, 7, 0, 2)]);
    expect(bench.fetch('a')).toBe('0-1#1 4-5#1 6-7#3 8-9#1');
  });

  test('records that compaction removed are skipped, also released ones', () => {
    const bench = new ShareBench(logOf(-1_000_000, 3), {}, [stored(2, 3, 0, 1)]);
    expect(bench.fetch('a')).toBe('1000000-1000002#1');
  });

  test('deleted records are skipped, and their acknowledgements do no harm', () => {
    const bench = new ShareBench(logOf(5, 5));
    bench.fetch('a', { maxRecords: 1 });
    bench.share.syncLogStartOffset(7);
    expect(bench.fetch('a')).toBe('7-9#1');
    bench.acknowledge('a', 0, 8, accept);
    expect(bench.writes[0]?.[0]).toEqual({
      startOffset: 7,
      deliveryCompleteCount: 2,
      stateBatches: [stored(7, 8, 2, 1)],
    });
  });

  test('aborted records are skipped; the marker and the next transaction of their producer are not', () => {
    const at = (baseOffset: number, producerId = 7) => ({ baseOffset, producerId, isTransactional: true });
    const marker = buildControlBatch(T0, [{ type: 'abort', value: Buffer.alloc(6) }], at(4));
    const bench = new ShareBench([
      batchOf(['a', 'b'], at(0)),
      batchOf(['c'], at(2, 8)),
      batchOf(['d'], at(3)),
      marker,
      batchOf(['e'], at(5)),
    ]);
    bench.aborted.push({ producerId: 7, firstOffset: 0 });
    expect(bench.fetch('a')).toBe('2-2#1 4-5#1');
    bench.passTime(LOCK_MS);
    expect(bench.fetch('a')).toBe('2-2#2 4-5#2');
  });
});

describe('locks', () => {
  test('a renewed lock lasts longer than its neighbours', () => {
    const bench = new ShareBench(logOf(3));
    bench.fetch('a');
    bench.passTime(LOCK_MS - 1);
    expect(bench.acknowledge('a', 1, 1, renew).outcome).toBe('NONE');
    bench.passTime(1);
    expect(bench.fetch('b')).toBe('0-0#2 2-2#2');
    bench.passTime(LOCK_MS - 1);
    expect(bench.fetch('b')).toBe('1-1#2');
    bench.share.close();
    expect(bench.clock.timerCount).toBe(0);
  });

  test('after a failed write the member can acknowledge again', () => {
    const bench = new ShareBench(logOf(3));
    bench.fetch('a');
    const first = bench.acknowledge('a', 0, 2, release);
    bench.endWrites(FAILURE);
    expect(bench.fetch('b')).toBe('');
    const second = bench.acknowledge('a', 0, 2, accept);
    bench.endWrites();
    expect([first.outcome, second.outcome]).toEqual([FAILURE, 'NONE']);
  });

  test('a lock that ends during a failed write frees its records afterwards', () => {
    const bench = new ShareBench(logOf(3));
    bench.fetch('a');
    bench.acknowledge('a', 0, 2, accept);
    bench.clock.advance(LOCK_MS);
    expect(bench.fetch('b')).toBe('');
    bench.endWrites(FAILURE);
    bench.endWrites(FAILURE);
    expect(bench.fetch('b')).toBe('0-2#2');
  });
});

describe('dead letters', () => {
  test('are sent after the rejection is stored, and the record is done after them', () => {
    const bench = new ShareBench(logOf(1), { deadLetterTopic: 'dlq.t' });
    bench.fetch('a');
    bench.acknowledge('a', 0, 0, reject);
    expect(bench.letters).toEqual([]);
    bench.endWrites();
    expect([bench.share.window.startOffset, bench.share.hasNoPendingWrites]).toEqual([0, false]);
    bench.letters[0]?.done();
    bench.endWrites();
    expect([bench.share.window.startOffset, bench.share.hasNoPendingWrites]).toEqual([1, true]);
  });

  test('a new leader sends those that the old one left', () => {
    const { letters } = new ShareBench(logOf(3), {}, [stored(0, 0, 3, 1), stored(1, 2, 3, 5)]);
    expect(letters[0]?.records).toMatchObject([
      { lastOffset: 0, isRejected: true },
      { lastOffset: 2, isRejected: false },
    ]);
  });

  test('their batches fit the topic; a record that is too large or gone leaves only headers', () => {
    const batch = batchOf(
      [400, 5000, 401, 402].map((size) => 'x'.repeat(size)),
      { codec: 'gzip' },
    );
    const source = {
      groupId: 'g',
      topic: 't',
      partition: 0,
      readBatch: (offset: number) => (offset < 4 ? batch : undefined),
    };
    const letters = new DeadLetterBatchBuilder(source, [
      { firstOffset: 0, lastOffset: 4, deliveryCount: 1, isRejected: true },
    ]);
    const seen: string[] = [];
    for (let next = letters.nextBatch(T0, 1000); next !== undefined; next = letters.nextBatch(T0, 1000)) {
      expect(next.length).toBeLessThanOrEqual(1000);
      forEachRecord(next, (cursor) => seen.push(`${cursor.headers()[2]?.value}:${cursor.valueLength}`));
    }
    expect(seen).toEqual(['0:400', '1:-1', '2:401', '3:402', '4:-1']);
  });
});
