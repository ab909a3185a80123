/** Goal: aborted records stay aborted, wherever a kill or a rejected rename interrupts the swap of a compacted segment. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import { compact, dirtyRange } from '../../../src/server/log/cleaning/compaction.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { keyedBatchOf, T0 } from '../../support/batches.ts';
import { ManualClock } from '../../support/clock.ts';
import { contentsOf, setUp } from './harness.ts';

const CONFIG = { cleanupPolicy: ['compact'] } as const;

/** A log whose first segment has an aborted transaction. */
function machine(seed: number) {
  const disk = new SimulatedFileSystem({ clock: new ManualClock(), random: seededRandom(seed) });
  const { open } = setUp({ fileSystem: disk, dataDir: '/data' });
  const log = open(CONFIG, { verifyTransactions: () => false });
  const producer = { producerId: 7, producerEpoch: 0 };
  log.appendAsLeader(keyedBatchOf(['aborted'], { ...producer, baseSequence: 0, isTransactional: true }), 0);
  const marker = buildEndTransactionMarker(T0, { ...producer, isCommit: false, coordinatorEpoch: 0 });
  log.appendAsLeader(marker, 0, { origin: 'coordinator' });
  log.appendAsLeader(keyedBatchOf(['kept']), 0);
  log.roll();
  log.appendAsLeader(keyedBatchOf(['later']), 0);
  log.updateHighWatermark(4);
  log.flush();
  const startCompaction = () => compact(log.cleanable(), dirtyRange(log.cleanable(), undefined, T0), 1 << 20, false);
  const expectWholeAfterKill = (moment: string): void => {
    disk.kill();
    const again = open(CONFIG, { recoveryPoint: 4 });
    const contents = contentsOf(again);
    expect(contents, moment).toContain('2:kept');
    if (!contents.includes('0:aborted')) return;
    expect(again.abortedTransactions(0, 4), moment).toMatchObject([{ producerId: 7, firstOffset: 0 }]);
  };
  return { disk, startCompaction, expectWholeAfterKill };
}

test('a kill at any write of a compaction loses nothing', () => {
  let kills = 0;
  for (let writes = 1; kills === writes - 1; writes++) {
    const { disk, startCompaction, expectWholeAfterKill } = machine(writes);
    disk.dieWithin(writes, () => kills++);
    try {
      Array.from(startCompaction());
    } catch (error) {
      if (kills < writes) throw error;
    }
    expectWholeAfterKill(`write ${writes}`);
  }
  expect(kills).toBeGreaterThan(12);
});

test.each(['.log.swap', '.txnindex.swap'])(
  'after %s could not be renamed, a kill in the next compaction loses nothing',
  (name) => {
    for (let writes = 1; writes <= 8; writes++) {
      const { disk, startCompaction, expectWholeAfterKill } = machine(writes);
      const rename = disk.rename.bind(disk);
      disk.rename = (from, to) => {
        if (from.endsWith(name)) throw Object.assign(new Error('held by a scanner'), { code: 'EPERM' });
        rename(from, to);
      };
      expect(() => Array.from(startCompaction())).toThrowError('held by a scanner');
      disk.rename = rename;
      disk.dieWithin(writes, () => {});
      expect(() => Array.from(startCompaction())).toThrowError('EBADF');
      expectWholeAfterKill(`write ${writes}`);
    }
  },
);
