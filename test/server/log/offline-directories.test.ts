/**
 * Goal: a disk that may have lost written data takes its data dir offline. A full disk, or a single file that cannot be
 * read, does not. A failed disk never prevents a stop.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/common/configs/topic-configs.ts';
import { DataDirectories } from '../../../src/server/log/directories/data-directories.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { FailedDirectory } from '../../../src/server/log/log-manager-options.ts';
import { keyedBatchOf } from '../../support/batches.ts';
import { failingDisk } from '../../support/failing-disk.ts';
import { setUp, temporaryDirectory, values } from './harness.ts';

const TOPIC_ID = '_EkOrYngTSyEGigPJ1IRkg';
const DIRECTORY_ID = 'nKK84nrPS5uyX13XK4QTZg';

/** Opens two data dirs with one log each. The disk of the second one can fail. */
function openTwo(config: Partial<LogConfig> = {}) {
  const directories = [temporaryDirectory(), temporaryDirectory()];
  for (const directory of directories) {
    writeFileSync(join(directory, 'meta.properties'), `version=1\ndirectory.id=${DIRECTORY_ID}\n`);
  }
  const [first = '', second = ''] = directories;
  const disk = failingDisk(second);
  const failed: FailedDirectory[] = [];
  const errors: string[] = [];
  const open = () => {
    const { environment, clock } = setUp({ fileSystem: disk.fileSystem });
    const logger = { ...environment.logger, error: (message: string) => void errors.push(message) };
    const manager = LogManager.open({
      directories,
      configOf: () => ({ ...DEFAULT_LOG_CONFIG, ...config }),
      environment: { ...environment, logger },
      onDirectoryFailed: (directory) => failed.push(directory),
    });
    return { manager, clock };
  };
  const { manager, clock } = open();
  manager.start();
  const safe = manager.getOrCreate('safe', 0, TOPIC_ID, first);
  const log = manager.getOrCreate('t', 0, TOPIC_ID, second);
  for (const value of values(3)) log.appendAsLeader(keyedBatchOf([value]), 0);
  clock.advance(1);
  return { first, second, disk, failed, errors, open, manager, clock, safe, log };
}

type Opened = ReturnType<typeof openTwo>;

describe('a data dir goes offline', () => {
  test.each<[string, (opened: Opened) => unknown]>([
    ['an append', ({ log }) => log.appendAsLeader(keyedBatchOf(['x']), 0)],
    ['a roll', ({ log }) => log.roll()],
    ['a flush', ({ log }) => log.flush()],
    ['a flush in the background', ({ log }) => new Promise((done) => log.flushInBackground(done))],
    ['the creation of a log', ({ manager, second }) => manager.getOrCreate('u', 0, TOPIC_ID, second)],
    ['a checkpoint', ({ log }) => log.updateHighWatermark(2)],
  ])('when its disk fails during %s', async (_, act) => {
    const opened = openTwo();
    const { disk, failed, manager, clock, safe, log, first, second } = opened;
    disk.fail('EIO', 'write');
    await (async () => act(opened))().catch(() => {});
    clock.advance(6000);
    expect(failed.map(({ path, isFirst, logs }) => ({ path, isFirst, logs }))).toEqual([
      { path: second, isFirst: false, logs: [log] },
    ]);
    expect([...manager.directoryIds.keys()]).toEqual([first]);
    expect([...manager.logs()]).toEqual([safe]);
    expect(manager.getOrCreate('new', 0, TOPIC_ID).directory).toBe(`${first}/new-0`);
    manager.close(5);
  });

  test('when none of its files can be read', () => {
    const { disk, failed, clock, log } = openTwo();
    disk.fail('EIO');
    expect(() => log.read(0, 1000, 3, true)).toThrow('EIO');
    clock.advance(1);
    expect(failed).toHaveLength(1);
  });
});

describe('a data dir stays online', () => {
  test('when its disk is full', () => {
    const { disk, failed, clock, log } = openTwo();
    disk.fail('ENOSPC', 'write');
    expect(() => log.appendAsLeader(keyedBatchOf(['x']), 0)).toThrow('ENOSPC');
    clock.advance(120_000);
    expect(failed).toEqual([]);
    disk.repair();
    expect(log.appendAsLeader(keyedBatchOf(['y']), 0).baseOffset).toBe(3);
  });

  test('when one of its files cannot be read, which is logged', () => {
    const { disk, failed, errors, clock, log } = openTwo();
    disk.fail('EIO', 'read');
    expect(() => log.read(0, 1000, 3, true)).toThrow('EIO');
    clock.advance(120_000);
    expect(failed).toEqual([]);
    expect(errors.join()).toMatch(/t-0\/0{20}\.log cannot be used, though the disk of .* works/);
  });
});

test('a missing directory is logged, unless the broker has deleted the log itself', () => {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, 'meta.properties'), `version=1\ndirectory.id=${DIRECTORY_ID}\n`);
  const { environment, clock, open } = setUp();
  const errors: string[] = [];
  const logger = { ...environment.logger, error: (message: string) => void errors.push(message) };
  const directories = new DataDirectories({ environment: { ...environment, logger } }, () => {});
  directories.open(directory);
  const readMissingFile = (): void => {
    expect(() => directories.environment.fileSystem.fileSizeBytes(`${directory}/t-0/x`)).toThrow('ENOENT');
    clock.advance(6000);
  };
  readMissingFile();
  expect(errors).toEqual([]);
  directories.metadataLogDir?.add(open({}, { topic: 't' }));
  readMissingFile();
  expect(errors.join()).toMatch(/t-0\/x cannot be used, though the disk of .* works/);
  directories.metadataLogDir?.closeUncleanly();
});

test('a stop after a disk failure ends, and the next start treats it as unclean', () => {
  const { disk, manager, log, open } = openTwo();
  disk.fail('EIO', 'write');
  expect(() => log.flush()).toThrow('EIO');
  manager.close(5);
  disk.repair();
  const { manager: next } = open();
  expect(next.previousBrokerEpoch).toBe(-1);
  expect(next.get('t', 0)?.logEndOffset).toBe(3);
  disk.fail('EIO');
  next.abandon();
});

test('a start without one of the data dirs treats the last stop as unclean', () => {
  const { disk, manager, open } = openTwo();
  manager.close(5);
  disk.fail('EIO');
  const { manager: next } = open();
  expect(next.hasOfflineDirectories).toBe(true);
  expect(next.previousBrokerEpoch).toBe(-1);
  next.close(6);
});

test('a compaction that cannot remove its unfinished files does not block a stop', () => {
  const config = { cleanupPolicy: ['compact'], segmentBytes: 300, minCleanableDirtyRatio: 0 } as const;
  const { disk, manager, clock, log } = openTwo(config);
  for (const value of values(40, 60)) log.appendAsLeader(keyedBatchOf([value]), 0);
  log.updateHighWatermark(log.logEndOffset);
  log.flush();
  clock.advance(15_000);
  disk.fail('EIO', 'write');
  manager.abandon();
});

test('a start fails when all of log.dirs are offline beside a separate metadata.log.dir', () => {
  const { first, second, disk, manager } = openTwo();
  manager.close(5);
  disk.fail('EIO');
  const { environment } = setUp({ fileSystem: disk.fileSystem });
  const options = { directories: [first, second], configOf: () => DEFAULT_LOG_CONFIG, environment };
  expect(() => LogManager.open({ ...options, isFirstForMetadataOnly: true })).toThrow(
    'all directories in log.dirs have failed',
  );
});
