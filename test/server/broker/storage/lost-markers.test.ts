/** Goal: a transaction whose marker or index entry is lost gets its true outcome or an error, never that of the next transaction. */
import { appendFileSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../../src/common/base/clock.ts';
import { DEFAULT_LOG_CONFIG } from '../../../../src/common/configs/topic-configs.ts';
import { maxTimestamp } from '../../../../src/common/records/record-batch.ts';
import { LogManager } from '../../../../src/server/log/log-manager.ts';
import { offsetFileName } from '../../../../src/server/log/segments/log-files.ts';
import { batchPositions, CorruptibleBroker } from '../../../support/corruptible-broker.ts';
import { stableOffset } from '../../../support/raw-transactions.ts';
import { until } from '../../../support/wait.ts';
import { setUp } from '../../log/harness.ts';

/** Starts a broker with the topics `t` and `u`, whose clock is a minute ahead. */
async function startAhead() {
  const it = await CorruptibleBroker.start(['t', 'u']);
  // A broker in the background has a copy of the system clock.
  await it.stop('stop').then(() => it.start({ keepAlive: true }));
  const nowMs = vi.spyOn(systemClock, 'nowMs').mockImplementation(() => Date.now() + 60_000);
  onTestFinished(() => nowMs.mockRestore());
  return { it, nowMs };
}

/** Restarts the broker as if it was killed right after the Prepare record of the last transaction on `t`. */
function killBeforeMarker(it: CorruptibleBroker): Promise<void> {
  return it.restart('kill', () => {
    for (const directory of ['t-0', '__transaction_state-0']) {
      const path = it.files(directory).at(-1) ?? '';
      truncateSync(path, batchPositions(readFileSync(path)).at(-1));
    }
  });
}

/** Kills the broker in the middle of a write, before a checkpoint covers the markers. The batches of `t` from `cutIndex` on are lost. */
function tear(it: CorruptibleBroker, cutIndex?: number): Promise<void> {
  return it.restart('kill', () => {
    if (cutIndex !== undefined) it.corrupt('cut', 't-0', cutIndex);
    const path = it.files('t-0').at(-1) ?? '';
    appendFileSync(path, readFileSync(path).subarray(0, 30));
    rmSync(it.path('replication-offset-checkpoint'), { force: true });
  });
}

describe('a clock that shows the time of a marker again', () => {
  /** `run` writes a value at one time, and ends its transaction at another. The value names the outcome. */
  async function start(version: number) {
    const { it, nowMs } = await startAhead();
    const baseMs = Date.now() + 60_000;
    const { raw, write, end } = await it.producer('x', version);
    const run = async (value: string, startMs: number, endMs?: number): Promise<void> => {
      nowMs.mockReturnValue(baseMs + startMs);
      await write('t', value);
      if (endMs === undefined) return;
      nowMs.mockReturnValue(baseMs + endMs);
      await end(value.startsWith('commit'));
      await raw.untilMarkersWritten();
    };
    return { it, run, end };
  }

  test.each([
    { writer: 'is known', startMs: 0, isCompacted: false },
    { writer: 'ran within one millisecond', startMs: 10, isCompacted: false },
    { writer: 'is compacted away', startMs: 0, isCompacted: true },
  ])('does not give that marker to a later transaction, if its writer $writer', async ({ startMs, isCompacted }) => {
    const { it, run, end } = await start(1);
    await run('commit1', startMs, 10);
    await run('abort', isCompacted ? 20 : 5);
    if (isCompacted) await it.broker.compact('__transaction_state');
    await run('abort', 10, 10);
    await run('open', 11);
    await tear(it, -2);
    await end(true);
    const { values, errors } = await it.read('t');
    expect([values, errors.get(2)]).toEqual([['commit1'], 'CORRUPT_MESSAGE']);
  });

  test('does not keep a lost marker with KIP-890 from being written again', async () => {
    const { it, run } = await start(2);
    await run('commit1', 0, 10);
    await run('commit2', 5, 10);
    await tear(it, -1);
    expect(await it.read('t')).toEqual({ values: ['commit1', 'commit2'], errors: new Map() });
  });

  test.each([false, true])('finds a writer whose commit took no time (compacted: %s)', async (isCompacted) => {
    const { it, run, end } = await start(1);
    await run('commit1', 0);
    if (isCompacted) await it.broker.compact('__transaction_state');
    await run('commit2', 10, 10);
    await run('open', -30_000);
    await tear(it);
    await end(true);
    expect(await it.read('t')).toEqual({ values: ['commit1', 'commit2', 'open'], errors: new Map() });
  });
});

describe.each([1, 2])('transaction.version %i', (version) => {
  /** Starts a producer, and writes one transaction for each value. The value names its outcome. */
  async function transact(it: CorruptibleBroker, ...values: string[]) {
    const producer = await it.producer('x', version);
    for (const value of values) {
      await producer.write('t', value);
      const writtenMs = Date.now();
      await until('the transaction has its own timestamp', () => Date.now() > writtenMs);
      if (value !== 'open') await producer.end(value.startsWith('commit'));
    }
    return producer;
  }

  test.each([
    [['commit1', 'abort'], 3, ['commit1']],
    [['commit1'], 1, ['commit1']],
    [['commit1', 'abort', 'commit2'], 3, ['commit1']],
    [['abort', 'commit1', 'abort', 'open'], 3, ['commit1']],
  ])('%j, cut at offset %i: the marker is written again', async (values, offset, expected) => {
    const it = await CorruptibleBroker.start(['t']);
    await transact(it, ...values);
    await it.restart('kill', () => it.corrupt('cut', 't-0', offset));
    await transact(it, 'commit3');
    await it.restart();
    expect(await it.read('t')).toEqual({ values: [...expected, 'commit3'], errors: new Map() });
    expect(await it.findings()).toMatchObject([
      { sentence: expect.stringContaining(`has lost offsets from ${offset} on`) },
    ]);
  });

  test('a marker is written again after a clean stop that came before the logs were verified', async () => {
    const it = await CorruptibleBroker.start(['t']);
    await transact(it, 'commit1', 'abort', 'commit2');
    await it.restart('kill', () => {
      it.corrupt('cut', 't-0', 3);
      // Any damage that the start reports would also make it compare the transactions.
      for (const path of it.files('t-0', /txnindex/)) rmSync(path);
      const { environment } = setUp();
      LogManager.open({ directories: [it.path()], configOf: () => DEFAULT_LOG_CONFIG, environment }).close(1, true);
    });
    await transact(it, 'commit3');
    expect(await it.read('t')).toEqual({ values: ['commit1', 'commit3'], errors: new Map() });
  });

  test('a marker is written again when the first transaction of its producer had several batches', async () => {
    const it = await CorruptibleBroker.start(['t']);
    const producer = await it.producer('x', version);
    for (const values of [['a', 'b'], ['c'], ['open']]) {
      for (const value of values) await producer.write('t', value);
      const writtenMs = Date.now();
      await until('the transaction has its own timestamp', () => Date.now() > writtenMs);
      if (values[0] !== 'open') await producer.end(true);
    }
    await it.restart('kill', () => it.corrupt('cut', 't-0', 4));
    await transact(it, 'commit3');
    expect(await it.read('t')).toEqual({ values: ['a', 'b', 'c', 'commit3'], errors: new Map() });
  });

  test.each([[['commit1']], [['commit1', 'open']]])(
    '%j: a marker that is lost in a gap of a compacted topic does not turn a commit into an abort',
    async (written) => {
      const it = await CorruptibleBroker.start(['t']);
      const producer = await transact(it, ...written);
      if (written.length === 1) await producer.raw.untilMarkersWritten();
      await it.stop('kill');
      it.corrupt('cut', 't-0', 1);
      for (const offset of [1, 2]) writeFileSync(it.path('t-0', offsetFileName(offset, '.log')), '');
      for (const path of it.files('t-0', /index$/)) rmSync(path);
      await it.start({ config: { 'log.cleanup.policy': 'compact' } });
      if (written.length > 1) await producer.end(false);
      const { values, errors } = await it.read('t');
      expect([values, errors.get(0)]).toEqual([[], 'CORRUPT_MESSAGE']);
    },
  );

  test('a transaction that is open at a kill can still commit', async () => {
    const it = await CorruptibleBroker.start(['t']);
    const producer = await transact(it, 'commit1', 'abort', 'open');
    await it.restart('kill');
    await producer.end(true);
    expect(await it.read('t')).toEqual({ values: ['commit1', 'open'], errors: new Map() });
    expect(await it.findings()).toEqual([]);
  });

  test('after the clock was set back, an open transaction does not get the outcome of an earlier one', async () => {
    const { it, nowMs } = await startAhead();
    const { write, end } = await transact(it, 'commit1');
    nowMs.mockImplementation(Date.now);
    await write('t', 'abort');
    await end(false);
    await write('t', 'open');
    await it.restart('kill');
    await end(false);
    expect(await it.read('t')).toEqual({ values: ['commit1'], errors: new Map() });
    expect(await it.findings()).toEqual([]);
  });

  describe.each(['before the commit', 'after the commit'])('the clock was set back %s', (when) => {
    /** Writes `commit1` and `commit2`, and sets the clock back in the second transaction or after it. */
    async function commitTwice() {
      const { it, nowMs } = await startAhead();
      let timeMs = Date.now() + 60_000;
      nowMs.mockImplementation(() => ++timeMs);
      const producer = await transact(it, 'commit1');
      await producer.write('t', 'commit2');
      if (when === 'before the commit') timeMs -= 30_000;
      await producer.end(true);
      await producer.raw.untilMarkersWritten();
      if (when === 'after the commit') timeMs -= 30_000;
      return { it, producer };
    }

    test('a torn write leaves the open transaction to its coordinator', async () => {
      const { it, producer } = await commitTwice();
      await producer.write('t', 'open');
      await tear(it);
      await producer.end(true);
      expect(await it.read('t')).toEqual({ values: ['commit1', 'commit2', 'open'], errors: new Map() });
    });

    test('a transaction whose marker is lost does not get the outcome of the open one', async () => {
      const { it, producer } = await commitTwice();
      await producer.write('t', 'abort');
      await producer.end(false);
      await producer.write('t', 'open');
      await tear(it, -2);
      await producer.end(true);
      const { values, errors } = await it.read('t');
      expect([values, errors.get(4)]).toEqual([['commit1', 'commit2'], version < 2 ? 'CORRUPT_MESSAGE' : undefined]);
    });
  });

  test.each([
    ['before', -10],
    ['at', 0],
    ['after', 10],
  ])('a transaction that ran %s the time of a marker of another epoch did not write it', async (_when, shiftMs) => {
    const { it, nowMs } = await startAhead();
    const markerMs = Date.now() + 60_000;
    nowMs.mockReturnValue(markerMs);
    const { raw, write, end } = await transact(it);
    await write('t', 'abort');
    await raw.end(false, 5);
    await raw.untilMarkersWritten();
    nowMs.mockReturnValue(markerMs + shiftMs);
    await write('t', 'abort');
    await end(false);
    await raw.untilMarkersWritten();
    nowMs.mockReturnValue(markerMs - 1000);
    await write('t', 'open');
    await tear(it, -2);
    await end(true);
    expect((await it.read('t')).values).toEqual([]);
  });

  test('a marker is written again when all records of its transaction have the same timestamp', async () => {
    const { it, nowMs } = await startAhead();
    nowMs.mockReturnValue(Date.now() + 60_000);
    await transact(it, 'commit1');
    await it.restart('kill', () => it.corrupt('cut', 't-0', 1));
    expect(await it.read('t')).toEqual({ values: ['commit1'], errors: new Map() });
  });

  test.each([[[]], [['commit1']]])(
    'a marker is written again when the clock was set back before its epoch reached the partition, after %j',
    async (earlier) => {
      const { it, nowMs } = await startAhead();
      await transact(it, ...earlier);
      const { write, end } = await transact(it);
      await write('u', 'other');
      await end(true);
      let timeMs = Date.now() + 30_000;
      nowMs.mockImplementation(() => ++timeMs);
      await write('t', 'abort');
      await end(false);
      await write('t', 'open');
      await it.restart('kill', () => it.corrupt('cut', 't-0', -2));
      await end(true);
      expect(await it.read('t')).toEqual({ values: earlier, errors: new Map() });
    },
  );

  describe('a commit that a kill interrupts is completed, although the clock was set back', () => {
    async function expectCompleted(it: CorruptibleBroker): Promise<void> {
      await killBeforeMarker(it);
      await transact(it, 'commit3');
      expect(await it.read('t')).toEqual({ values: ['commit1', 'commit2', 'commit3'], errors: new Map() });
      expect(await it.findings()).toEqual([]);
    }

    test('before the producer restarted', async () => {
      const { it, nowMs } = await startAhead();
      await transact(it, 'commit1');
      nowMs.mockImplementation(Date.now);
      await transact(it, 'commit2');
      await expectCompleted(it);
    });

    test('after an abort whose marker has the epoch of the commit', async () => {
      const { it, nowMs } = await startAhead();
      await transact(it, 'commit1');
      const { raw, write, end } = await it.producer('x', version);
      await write('t', 'abort');
      await raw.end(false, 5);
      nowMs.mockImplementation(Date.now);
      await write('t', 'commit2');
      await end(true);
      await expectCompleted(it);
    });

    test('before a transaction on another topic', async () => {
      const { it, nowMs } = await startAhead();
      const { write, end } = await transact(it, 'commit1');
      nowMs.mockImplementation(Date.now);
      await write('u', 'other');
      await end(true);
      await write('t', 'commit2');
      await end(true);
      await expectCompleted(it);
    });

    test('to a time between the previous commit and its marker', async () => {
      const { it, nowMs } = await startAhead();
      let timeMs = Date.now();
      nowMs.mockImplementation(() => (timeMs += 2));
      const { write, end } = await transact(it, 'commit1');
      const log = readFileSync(it.files('t-0')[0] ?? '');
      nowMs.mockReturnValue(maxTimestamp(log, batchPositions(log).at(-1) ?? 0) - 1);
      await write('t', 'commit2');
      await end(true);
      await expectCompleted(it);
    });

    test('and has caught up at the commit', async () => {
      const { it, nowMs } = await startAhead();
      const timeMs = Date.now() + 60_000;
      nowMs.mockReturnValue(timeMs);
      const { write, end } = await transact(it, 'commit1');
      nowMs.mockReturnValue(timeMs - 1);
      await write('t', 'commit2');
      nowMs.mockReturnValue(timeMs);
      await end(true);
      await expectCompleted(it);
    });

    test('again after compaction has removed the earlier transactions', async () => {
      const { it, nowMs } = await startAhead();
      const { write, end } = await transact(it, 'commit1');
      const timeMs = Date.now();
      nowMs.mockReturnValue(timeMs + 1);
      await write('t', 'commit2');
      await it.broker.compact('__transaction_state');
      nowMs.mockReturnValue(timeMs);
      await end(true);
      await expectCompleted(it);
    });

    if (version < 2) return;
    test('and compaction has removed the earlier transactions', async () => {
      const { it, nowMs } = await startAhead();
      const { write, end } = await transact(it, 'commit1');
      nowMs.mockImplementation(Date.now);
      await write('t', 'commit2');
      await it.broker.compact('__transaction_state');
      await end(true);
      await expectCompleted(it);
    });
  });

  test.each(version < 2 ? ['restore', 'recreate'] : ['compact'])('%s and a kill are no damage', async (step) => {
    const it = await CorruptibleBroker.start(['t']);
    const state = await it.broker.remember();
    await transact(it, 'commit1', 'abort');
    await it.restart();
    if (step === 'restore') await it.broker.restore(state);
    if (step === 'recreate') await it.broker.deleteTopic('t').then(() => it.broker.createTopic('t'));
    const producer = await transact(it, 'abort', 'open');
    if (step === 'compact') await it.broker.compact('__transaction_state');
    await it.restart('kill');
    await producer.end(true);
    const values = step === 'compact' ? ['commit1', 'open'] : ['open'];
    expect((await it.read('t')).values).toEqual(values);
    expect(await it.findings()).toEqual([]);
  });

  test.each([{}, { 'log.flush.interval.messages': '1' }])(
    'a torn marker in a log without its start does not get the outcome of an open transaction: %o',
    async (properties) => {
      const it = await CorruptibleBroker.start(['t'], properties);
      await transact(it, 'commit1');
      await it.broker.clear();
      const producer = await transact(it, 'abort', 'open');
      await it.restart('kill', () => truncateSync(it.files('t-0')[0] ?? '', 100));
      await producer.end(true);
      const { values, errors } = await it.read('t');
      expect([values, errors.get(2)]).toEqual([[], version < 2 ? 'CORRUPT_MESSAGE' : undefined]);
    },
  );

  test.each([
    { sizeBytes: 5, isSynced: false },
    { sizeBytes: 70, isSynced: false },
    { sizeBytes: 30, isSynced: true },
  ])('a torn write leaves an open transaction to its coordinator: %o', async ({ sizeBytes, isSynced }) => {
    const it = await CorruptibleBroker.start(['t'], isSynced ? { 'log.flush.interval.messages': '1' } : {});
    const producer = await transact(it, 'commit1');
    await producer.raw.untilMarkersWritten();
    await it.broker.clear();
    await producer.write('t', 'open');
    await it.restart('kill', () => {
      const path = it.files('t-0').at(-1) ?? '';
      appendFileSync(path, readFileSync(path).subarray(0, sizeBytes));
      // This file is not synced, so a power failure can lose it.
      if (isSynced) rmSync(it.path('replication-offset-checkpoint'));
    });
    await producer.end(true);
    await transact(it, 'commit2');
    const { values, errors } = await it.read('t');
    expect([values, errors.get(2)]).toEqual([['open', 'commit2'], undefined]);
  });

  test.each([-3, -4])('the coordinator has lost the transaction too (%i): its fetch fails', async (index) => {
    const it = await CorruptibleBroker.start(['t']);
    await transact(it, 'commit1', 'abort');
    await it.restart('kill', () => {
      it.corrupt('cut', 't-0', -1);
      it.corrupt('cut', '__transaction_state-0', index);
    });
    await transact(it, 'commit2');
    await it.restart();
    expect(await it.read('t')).toEqual({ values: ['commit1', 'commit2'], errors: new Map([[2, 'CORRUPT_MESSAGE']]) });
    expect(await it.findings()).toMatchObject([
      { severity: 'problem', sentence: expect.stringContaining('transaction at offset 2.') },
    ]);
  });

  test('a .txnindex that is deleted or lacks an entry is rebuilt, also without producer state', async () => {
    const it = await CorruptibleBroker.start(['t'], { 'producer.id.expiration.ms': '1' });
    await transact(it, 'abort', 'commit1', 'abort');
    for (const damage of [rmSync, (path: string) => truncateSync(path, 34)]) {
      await it.restart('stop', () => damage(it.files('t-0', /txnindex/)[0] ?? ''));
      expect(await it.read('t', 1 << 20)).toEqual({ values: ['commit1'], errors: new Map() });
      expect(await it.findings()).toMatchObject([{ severity: 'note' }]);
    }
  });
});

test('a group does not get the offset of a transaction whose abort marker is damaged', async () => {
  const it = await CorruptibleBroker.start(['t', 'u']);
  const { raw, end } = await it.producer('x', 2);
  await stableOffset(it.address, 'g', 't');
  for (const topic of ['t', 'u']) {
    await raw.commitOffset('g', topic, 5);
    await end(topic === 'u');
  }
  await it.restart('stop', () => it.corrupt('flip', '__consumer_offsets-0', -3));
  expect([await stableOffset(it.address, 'g', 't'), await stableOffset(it.address, 'g', 'u')]).toEqual([-1, 5]);
});
