/** Goal: a clean stop syncs its logs side by side, and is called clean only when every sync has succeeded. */

import { expect, test } from 'vitest';
import { readShutdownProgress } from '../../../src/common/base/system/processes/shutdown-progress.ts';
import { DEFAULT_LOG_CONFIG } from '../../../src/common/configs/topic-configs.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { keyedBatchOf } from '../../support/batches.ts';
import { contentsOf, setUp } from './harness.ts';

const PARTITIONS = 100;

/** A broker with a new record in each partition. The test ends the syncs in the background by hand. */
function withNewRecords(maxSyncMs = 0) {
  const { environment, clock } = setUp({ maxOpenFiles: 1000 });
  const fileSystem = new SimulatedFileSystem({ ...environment, maxSyncMs });
  fileSystem.makeDirectory('/data');
  fileSystem.writeFileAtomically('/data/meta.properties', 'directory.id=nKK84nrPS5uyX13XK4QTZg\n');
  const syncs = { blocking: 0, running: 0, mostAtOnce: 0, failing: '' };
  const openFile = fileSystem.open.bind(fileSystem);
  fileSystem.open = (path, mode) => {
    const handle = openFile(path, mode);
    return {
      ...handle,
      sync() {
        if (path.includes('/topic-')) syncs.blocking++;
        handle.sync();
      },
      syncInBackground(done) {
        syncs.mostAtOnce = Math.max(syncs.mostAtOnce, ++syncs.running);
        handle.syncInBackground((error) => {
          syncs.running--;
          done(path === syncs.failing ? Object.assign(new Error('full'), { code: 'ENOSPC' }) : error);
        });
      },
    };
  };
  const open = () =>
    LogManager.open({
      directories: ['/data'],
      configOf: () => DEFAULT_LOG_CONFIG,
      environment: { ...environment, fileSystem },
    });
  const manager = open();
  for (let partition = 0; partition < PARTITIONS; partition++)
    manager
      .getOrCreate('topic', partition, '_EkOrYngTSyEGigPJ1IRkg')
      .appendAsLeader(keyedBatchOf([`r${partition}`]), 0);
  const stop = async () => {
    syncs.blocking = 0;
    let isPrepared = false;
    void manager.prepareClose().then(() => (isPrepared = true));
    while (!isPrepared) {
      clock.advance(1);
      await new Promise((done) => setImmediate(done));
    }
    manager.close(7);
  };
  return { fileSystem, syncs, open, stop, manager, clock };
}

test('no log is synced alone, and a power failure after the stop loses nothing', async () => {
  const { fileSystem, syncs, open, stop } = withNewRecords();
  await stop();
  expect(syncs.blocking).toBe(0);
  expect(syncs.mostAtOnce).toBeGreaterThan(4);
  fileSystem.crash();
  const again = open();
  expect(again.previousBrokerEpoch).toBe(7);
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const log = again.get('topic', partition);
    expect(log && contentsOf(log)).toEqual([expect.stringContaining(`r${partition}`)]);
  }
});

test('one failed sync makes the stop unclean, although a second try would succeed', async () => {
  const { fileSystem, syncs, stop } = withNewRecords();
  syncs.failing = '/data/topic-50/00000000000000000000.log';
  await stop();
  expect(fileSystem.exists('/data/.kafka_cleanshutdown')).toBe(false);
});

test('a slow stop reports each sync and the flushed logs, and leaves no report behind', async () => {
  const { fileSystem, manager, clock } = withNewRecords(10_000);
  const report = () => readShutdownProgress(fileSystem, '/data');
  // A killed process has left this.
  fileSystem.writeFileAtomically('/data/.shutdown-progress', '{}'.padStart(100));
  let isPrepared = false;
  void manager.prepareClose().then(() => (isPrepared = true));
  expect(report()).toBeUndefined();
  clock.advance(3000);
  expect(report()).toMatchObject({ flushedLogs: 0, totalLogs: PARTITIONS });
  const steps = report()?.steps ?? 0;
  while (!isPrepared) {
    clock.advance(10_000);
    await new Promise((done) => setImmediate(done));
  }
  expect(report()?.steps).toBeGreaterThan(steps);
  expect(report()?.flushedLogs).toBeGreaterThan(PARTITIONS / 2);
  manager.close(7);
  expect(report()).toBeUndefined();
});

test('a stop whose syncs hang reports nothing', () => {
  const { fileSystem, manager, clock } = withNewRecords(Number.MAX_SAFE_INTEGER);
  void manager.prepareClose();
  clock.advance(60_000);
  expect(readShutdownProgress(fileSystem, '/data')).toBeUndefined();
});
