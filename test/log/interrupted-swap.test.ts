/** Goal: aborted records stay aborted, wherever a kill interrupts the swap of a compacted segment. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../src/base/random.ts';
import { compact, dirtyRange } from '../../src/log/compaction.ts';
import { buildEndTransactionMarker } from '../../src/records/control-record.ts';
import { SimulatedFileSystem } from '../simulation/simulated-file-system.ts';
import { keyedBatchOf, T0 } from '../support/batches.ts';
import { ManualClock } from '../support/clock.ts';
import { setUp } from './harness.ts';

test('a kill at any write of a compaction keeps the index of aborted transactions', () => {
  let kills = 0;
  for (let writes = 1, hasDied = true; hasDied; writes++) {
    const clock = new ManualClock();
    const disk = new SimulatedFileSystem({ clock, random: seededRandom(writes) });
    const { open } = setUp({ fileSystem: disk, folder: '/data' });
    const config = { cleanupPolicy: ['compact'] } as const;
    const log = open(config, { verifyTransactions: () => false });
    const producer = { producerId: 7, producerEpoch: 0 };
    log.appendAsLeader(keyedBatchOf(['aborted'], { ...producer, baseSequence: 0, isTransactional: true }), 0);
    const marker = buildEndTransactionMarker(T0, { ...producer, isCommit: false, coordinatorEpoch: 0 });
    log.appendAsLeader(marker, 0, { origin: 'coordinator' });
    log.roll();
    log.appendAsLeader(keyedBatchOf(['later']), 0);
    log.updateHighWatermark(3);
    log.flush();
    hasDied = false;
    disk.dieWithin(writes, () => {
      hasDied = true;
    });
    try {
      const cleanable = log.cleanable();
      Array.from(compact(cleanable, dirtyRange(cleanable, undefined, T0), 1 << 20));
    } catch (error) {
      if (!hasDied) throw error;
      kills++;
    }
    disk.kill();
    const aborted = open(config, { recoveryPoint: 3 }).abortedTransactions(0, 3);
    expect(aborted, `write ${writes}`).toMatchObject([{ producerId: 7, firstOffset: 0 }]);
  }
  expect(kills).toBeGreaterThan(12);
});
