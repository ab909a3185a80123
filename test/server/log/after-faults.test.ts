/** Goal: the offsets and reads of a log stay right when damage or a full disk comes at a bad place. */
import { expect, test, vi } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/common/configs/topic-configs.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { batchOf } from '../../support/batches.ts';
import { setUp } from './harness.ts';

const ID = '_EkOrYngTSyEGigPJ1IRkg';

/** A log with a batch at each offset. Background syncs of its disk never end. */
function logWith(offsets: readonly number[]) {
  const disk = new SimulatedFileSystem({ clock: new SimulatedClock(), random: seededRandom(1) });
  disk.makeDirectory('/data');
  disk.writeFileAtomically('/data/meta.properties', `directory.id=${ID}\n`);
  const { environment } = setUp({ fileSystem: disk, dataDir: '/data' });
  const start = () => LogManager.open({ directories: ['/data'], configOf: () => DEFAULT_LOG_CONFIG, environment });
  const manager = start();
  const log = manager.getOrCreate('t', 0, ID);
  for (const offset of offsets) {
    const bytes = batchOf(['a']);
    batch.setBaseOffset(bytes, 0, offset);
    batch.setPartitionLeaderEpoch(bytes, 0, 0);
    log.appendAsFollower(bytes, 0);
    log.roll();
  }
  log.updateHighWatermark(log.logEndOffset);
  const file = (offset: number): string => `/data/t-0/${String(offset).padStart(20, '0')}.log`;
  const damage = (offset: number) => disk.flipBit(file(offset), batch.BATCH_HEADER_SIZE, 0);
  return { disk, manager, log, file, damage, restart: () => start().getOrCreate('t', 0, ID) };
}

test.each([
  { isSynced: false, highWatermark: 1 },
  { isSynced: true, highWatermark: 3 },
])('after a crash, the high watermark passes only damage that was synced: %j', ({ isSynced, highWatermark }) => {
  const { manager, log, damage, restart } = logWith([0, 1, 2]);
  if (isSynced) log.flush();
  manager.checkpoint();
  manager.abandon();
  damage(1);
  expect(restart().highWatermark).toBe(highWatermark);
});

test('a read across damage may begin in a gap that compaction left before it', () => {
  const { disk, manager, file, damage, restart } = logWith([0, 1, 2, 3]);
  manager.close(1);
  for (const suffix of ['log', 'index', 'timeindex']) disk.remove(file(1).replace('log', suffix));
  damage(2);
  expect(restart().readSkippingCorruption(1, 1000)).toMatchObject({ baseOffset: 3, nextOffset: 4 });
});

test('a new log start is reported although the disk rejects its epochs', () => {
  const { disk, log } = logWith([0, 1]);
  const moved = vi.fn();
  log.onLogStartAdvanced = moved;
  disk.isFull = true;
  expect(() => log.advanceLogStartOffset(1)).toThrowError('ENOSPC');
  expect(log.logStartOffset).toBe(1);
  expect(moved).toHaveBeenCalledOnce();
});

test.each(['0.log', '0.index', '1.log'])('retention leaves no hole after %s could not be renamed', (name) => {
  const { disk, manager, log, restart } = logWith([0, 1, 2, 3]);
  log.flush();
  const rename = disk.rename.bind(disk);
  disk.rename = (from, to) => {
    if (from.endsWith(name)) throw Object.assign(new Error('the file is in use'), { code: 'EBUSY' });
    rename(from, to);
  };
  log.advanceLogStartOffset(2);
  expect(() => log.applyRetention()).toThrowError('the file is in use');
  disk.rename = rename;
  log.advanceLogStartOffset(3);
  log.applyRetention();
  manager.abandon();
  expect(disk.list('/data/t-0').filter((file) => /^0+[012]\.(log|index)$/.test(file))).toEqual([]);
  expect(restart().logStartOffset).toBe(3);
});
