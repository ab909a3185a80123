/** Goal: deleted records leave the disk at once, also a full one, and neither a kill nor a power failure takes an offset back. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/common/configs/topic-configs.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import { appendFetched, resetToLeader } from '../../../src/server/broker/partitions/replication/follower-log.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { batchOf } from '../../support/batches.ts';
import { contentsOf, setUp } from './harness.ts';
import { Broker, CLEAN_SHUTDOWN, pathOf } from './simulated-broker.ts';

const ID = '_EkOrYngTSyEGigPJ1IRkg';
const ONLY_EMPTY_SEGMENT = ['00000000000000000004.log'];
const noSpace = (): Error => Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' });

/** A log with two segments of two records each. */
function filledLog(config: Partial<LogConfig> = {}, seed = 1) {
  const disk = new SimulatedFileSystem({ clock: new SimulatedClock(), random: seededRandom(seed) });
  disk.makeDirectory('/data');
  disk.writeFileAtomically('/data/meta.properties', `directory.id=${ID}\n`);
  const start = () => {
    const { environment, clock } = setUp({ fileSystem: disk, dataDir: '/data' });
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, ...config });
    const manager = LogManager.open({ directories: ['/data'], configOf, environment });
    return { manager, clock, log: manager.getOrCreate('t', 0, ID) };
  };
  const opened = start();
  const { log } = opened;
  for (const value of ['a', 'b', 'c', 'd']) {
    if (value === 'c') log.roll();
    log.appendAsLeader(batchOf([value]), 0);
  }
  log.updateHighWatermark(4);
  log.flush();
  const segmentFiles = (): string[] => disk.list('/data/t-0').filter((name) => /^\d/.test(name));
  return { ...opened, disk, start, segmentFiles };
}

test('a segment goes with its last record, and bytes that were read stay valid', () => {
  const { log, segmentFiles } = filledLog();
  const { chunks } = log.read(0, 1000, 4, true);
  const copy = Buffer.concat(chunks);
  log.deleteRecordsBefore(3);
  expect([log.segmentBaseOffsets, contentsOf(log)]).toEqual([[2], ['3:d']]);
  log.deleteRecordsBefore(4);
  expect([segmentFiles(), log.sizeBytes]).toEqual([ONLY_EMPTY_SEGMENT, 0]);
  expect(Buffer.concat(chunks)).toEqual(copy);
  log.appendAsLeader(batchOf(['e']), 0);
  expect(contentsOf(log)).toEqual(['4:e']);
});

test.each(['request', 'time', 'size'])('a disk that rejects every byte and every rename is freed by %s', (way) => {
  const { log, disk, clock, start, segmentFiles } = filledLog(
    way === 'size' ? { retentionBytes: 0 } : { retentionMs: 1 },
  );
  const [open, rename] = [disk.open.bind(disk), disk.rename.bind(disk)];
  disk.open = (path, mode) => ({
    ...open(path, mode),
    write: () => {
      throw noSpace();
    },
  });
  disk.rename = () => {
    throw noSpace();
  };
  clock.advance(1e12);
  if (way === 'request') log.deleteRecordsBefore(4);
  else log.applyRetention();
  expect(segmentFiles().filter((name) => !name.startsWith('00000000000000000004.'))).toEqual([]);
  Object.assign(disk, { open, rename });
  disk.kill();
  expect(start().log).toMatchObject({ logStartOffset: 4, logEndOffset: 4 });
});

test('a disk without a free inode is freed', () => {
  const { log, disk, segmentFiles } = filledLog();
  log.deleteRecordsBefore(2);
  const open = disk.open.bind(disk);
  const maxFiles = disk.list('/data/t-0').length;
  disk.open = (path, mode) => {
    if (!disk.exists(path) && disk.list('/data/t-0').length >= maxFiles) throw noSpace();
    return open(path, mode);
  };
  log.deleteRecordsBefore(4);
  expect(segmentFiles()).toEqual(ONLY_EMPTY_SEGMENT);
});

test.each(['kill', 'crash'] as const)('a %s at any step keeps the end offset and leaves no hole', (end) => {
  for (const offset of [3, 4]) {
    for (let step = 1, isComplete = false; !isComplete; step++) {
      const { log, manager, disk, start } = filledLog({}, step);
      const remove = disk.remove.bind(disk);
      isComplete = true;
      disk.dieWithin(step, () => {
        isComplete = false;
      });
      // A removal is a step too; the simulated disk counts only writes.
      disk.remove = (path) => {
        disk.syncDirectory('/');
        remove(path);
      };
      try {
        log.deleteRecordsBefore(offset);
        manager.checkpoint();
      } catch (error) {
        if (isComplete) throw error;
      }
      disk[end]();
      const found = start().log;
      expect([found.logEndOffset, found.corruptions]).toEqual([4, []]);
      expect(contentsOf(found)).toEqual(['0:a', '1:b', '2:c', '3:d'].slice(found.logStartOffset));
      expect(found.logStartOffset).toBeLessThanOrEqual(offset);
      if (isComplete) expect(found.logStartOffset).toBe(offset);
    }
  }
});

test('an open transaction and its sequence numbers outlast the segment', () => {
  const { log } = filledLog();
  const producer = { producerId: 7, producerEpoch: 0, isTransactional: true };
  const verificationGuard = log.startTransactionVerification(7, 0, 0, false);
  const append = (baseSequence: number) =>
    log.appendAsLeader(batchOf(['t'], { ...producer, baseSequence }), 0, { verificationGuard });
  append(0);
  log.deleteRecordsBefore(log.updateHighWatermark(5));
  expect(log.sizeBytes).toBe(0);
  expect(append(0)).toMatchObject({ isDuplicate: true, baseOffset: 4 });
  expect(append(1)).toMatchObject({ isDuplicate: false, baseOffset: 5 });
  log.updateHighWatermark(6);
  expect(log.lastStableOffset).toBe(5);
});

test('a follower removes the deleted records before it appends new ones', () => {
  const { log } = filledLog();
  const records = batchOf(['e']);
  batch.setBaseOffset(records, 0, 4);
  batch.setPartitionLeaderEpoch(records, 0, 0);
  appendFetched(log, 0, { records, highWatermark: 5, logStartOffset: 4 });
  expect([log.segmentBaseOffsets, contentsOf(log), log.highWatermark]).toEqual([[4], ['4:e'], 5]);
});

test('a follower that is behind the start of its leader keeps no records on the disk', () => {
  const { log, disk, segmentFiles } = filledLog();
  resetToLeader(log, 9, 9, (offset) => log.truncateTo(offset));
  expect(segmentFiles().filter((name) => name.includes('.log') && disk.fileSizeBytes(`/data/t-0/${name}`) > 0)).toEqual(
    [],
  );
  expect(log).toMatchObject({ logStartOffset: 9, logEndOffset: 9 });
});

test('the check of retention removes the segments that an earlier release has left', () => {
  const { log, manager, start, segmentFiles } = filledLog({ retentionMs: -1 });
  log.advanceLogStartOffset(4);
  manager.close(1);
  const restarted = start();
  restarted.manager.start();
  restarted.clock.advance(31_000);
  expect(segmentFiles()).toEqual(ONLY_EMPTY_SEGMENT);
});

test('a log start offset that a start has rejected stays rejected when a crash takes the leader epochs', () => {
  const broker = new Broker();
  broker.add('a=1 b=1 c=1');
  broker.manager.close(1);
  broker.disk.writeFileAtomically('/data/log-start-offset-checkpoint', '0\n1\nt 0 2\n');
  broker.start();
  expect(broker.log.logStartOffset).toBe(0);
  broker.kill();
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '');
  broker.start();
  expect(broker.log.logStartOffset).toBe(0);
});

const START_OFFSETS = '/data/log-start-offset-checkpoint';

test('the correction of a rejected log start offset keeps that of another partition', () => {
  const broker = new Broker();
  broker.add('a=1 b=1 c=1');
  const other = broker.manager.getOrCreate('t', 1, ID);
  other.appendAsLeader(batchOf(['a', 'b']), 0);
  other.updateHighWatermark(2);
  other.deleteRecordsBefore(1);
  broker.manager.close(1);
  broker.disk.writeFileAtomically(START_OFFSETS, '0\n2\nt 0 2\nt 1 1\n');
  broker.start();
  expect(broker.disk.readFile(START_OFFSETS).toString()).toBe('0\n1\nt 1 1\n');
});

test('loading does not rewrite the log start offsets if it accepts them, even if a partition is missing', () => {
  const broker = new Broker();
  broker.add('a=1 b=1 c=1');
  broker.log.deleteRecordsBefore(2);
  broker.manager.close(1);
  const text = '0\n2\nt 0 2\nmissing 0 5\n';
  broker.disk.writeFileAtomically(START_OFFSETS, text);
  broker.start();
  expect(broker.log.logStartOffset).toBe(2);
  expect(broker.disk.readFile(START_OFFSETS).toString()).toBe(text);
});

test.each([
  { what: 'a missing log', removed: /./, isKilled: true, logStartOffset: 0 },
  { what: 'a log without segments', removed: /\.log$/, isKilled: true, logStartOffset: 0 },
  { what: 'a log with records', removed: /^$/, isKilled: true, logStartOffset: 2 },
  { what: 'a missing log', removed: /./, isKilled: false, logStartOffset: 2 },
])(
  'beside a deleted log, $what starts at $logStartOffset (killed: $isKilled)',
  ({ removed, isKilled, logStartOffset }) => {
    const broker = new Broker();
    const { disk } = broker;
    broker.add('a=1 b=1 c=1');
    broker.log.deleteRecordsBefore(2);
    broker.manager.close(1);
    if (isKilled) disk.remove('/data/.kafka_cleanshutdown');
    disk.makeDirectory(`/data/t-0.${'0'.repeat(32)}-delete`);
    for (const name of disk.list('/data/t-0')) if (removed.test(name)) disk.remove(`/data/t-0/${name}`);
    disk.removeDirectory('/data/t-0');
    broker.start();
    expect(broker.log.logStartOffset).toBe(logStartOffset);
  },
);

test.each([
  { what: 'an empty segment', deleted: 't-0', suffix: '.log', isEmpty: true, logStartOffset: 0 },
  { what: 'only a deleted segment', deleted: 't-0', suffix: '.log.deleted', isEmpty: false, logStartOffset: 0 },
  { what: 'only a swap file', deleted: 't-0', suffix: '.log.swap', isEmpty: false, logStartOffset: 2 },
  { what: 'an empty segment', deleted: 't-1', suffix: '.log', isEmpty: true, logStartOffset: 2 },
  { what: 'an empty segment', deleted: 't-0.u-0', suffix: '.log', isEmpty: true, logStartOffset: 2 },
])(
  'after a kill and beside the deleted log $deleted, a log with $what starts at $logStartOffset',
  ({ deleted, suffix, isEmpty, logStartOffset }) => {
    const broker = new Broker();
    const { disk } = broker;
    broker.add('a=1 b=1 c=1');
    broker.log.deleteRecordsBefore(2);
    broker.manager.close(1);
    disk.remove(CLEAN_SHUTDOWN);
    disk.makeDirectory(`/data/${deleted}.${'0'.repeat(32)}-delete`);
    const bytes = isEmpty ? '' : disk.readFile(pathOf(0));
    disk.remove(pathOf(0));
    disk.writeFileAtomically(pathOf(0, suffix), bytes);
    broker.start();
    expect(broker.log.logStartOffset).toBe(logStartOffset);
  },
);

test('after a kill and beside a deleted log, a log with an empty last segment keeps its start, and its loss is noticed', () => {
  const broker = new Broker();
  const { disk } = broker;
  broker.add('a=1 b=1 c=1');
  broker.log.deleteRecordsBefore(2);
  broker.log.roll();
  broker.add('d=1');
  broker.manager.close(1);
  disk.remove(CLEAN_SHUTDOWN);
  disk.makeDirectory(`/data/t-0.${'0'.repeat(32)}-delete`);
  disk.writeFileAtomically(pathOf(3), '');
  broker.start();
  expect([broker.log.logStartOffset, broker.manager.lostLogs.endOffsetOf('t-0')]).toEqual([2, 4]);
});
