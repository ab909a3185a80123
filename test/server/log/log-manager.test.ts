/** Goal: a broker opens, closes and deletes all its logs, and finds every acknowledged record again after a restart. */

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { lockFile } from '../../../src/common/base/system/files/file-lock.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig, logConfigFrom } from '../../../src/common/configs/topic-configs.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { LogManagerOptions } from '../../../src/server/log/log-manager-options.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { keyedBatchOf } from '../../support/batches.ts';
import { untilTrue } from '../../support/wait.ts';
import { contentsOf, setUp, temporaryDirectory, values } from './harness.ts';

const TOPIC_ID = '_EkOrYngTSyEGigPJ1IRkg';
const OTHER_ID = 'nKK84nrPS5uyX13XK4QTZg';

/** Fails as on a platform that the native module was not built for. */
const noLocks = (): boolean => {
  throw new Error('there are none');
};

function formatted(): string {
  const directory = temporaryDirectory();
  writeFileSync(
    join(directory, 'meta.properties'),
    `#\ncluster.id=c\ndirectory.id=${OTHER_ID}\nnode.id=1\nversion=1\n`,
  );
  return directory;
}

function open(directories: string[], more: Partial<LogManagerOptions> = {}, config: Partial<LogConfig> = {}) {
  const { environment, clock } = setUp();
  const manager = LogManager.open({
    directories: directories,
    configOf: () => ({ ...DEFAULT_LOG_CONFIG, ...config }),
    environment,
    ...more,
  });
  return { manager, clock };
}

describe('starting and stopping', () => {
  test('a clean stop leaves the same files as Kafka, and the next start finds all logs', () => {
    const directory = formatted();
    const first = open([directory]).manager;
    expect(first.previousBrokerEpoch).toBe(-1);
    const log = first.getOrCreate('topic', 0, TOPIC_ID);
    log.appendAsLeader(keyedBatchOf(['a', 'b', 'c']), 0);
    log.updateHighWatermark(3);
    log.advanceLogStartOffset(1);
    first.getOrCreate('empty', 7, TOPIC_ID);
    expect(existsSync(join(directory, '.lock'))).toBe(true);
    first.close(17);
    expect(existsSync(join(directory, '.lock'))).toBe(false);
    expect(readFileSync(join(directory, '.kafka_cleanshutdown'), 'utf8')).toBe('{"version":0,"brokerEpoch":17}');
    expect(readFileSync(join(directory, 'recovery-point-offset-checkpoint'), 'utf8')).toBe(
      '0\n2\ntopic 0 3\nempty 7 0\n',
    );
    expect(readFileSync(join(directory, 'log-start-offset-checkpoint'), 'utf8')).toBe('0\n1\ntopic 0 1\n');
    expect(readFileSync(join(directory, 'replication-offset-checkpoint'), 'utf8')).toBe('0\n2\ntopic 0 3\nempty 7 0\n');
    expect(statSync(join(directory, 'cleaner-offset-checkpoint')).size).toBe(0);

    const second = open([directory]).manager;
    expect(second.previousBrokerEpoch).toBe(17);
    expect(existsSync(join(directory, '.kafka_cleanshutdown'))).toBe(false);
    const again = second.get('topic', 0);
    expect(again).toMatchObject({ topicId: TOPIC_ID, logStartOffset: 1, logEndOffset: 3, highWatermark: 3 });
    expect([...second.logs()].map((each) => each.topicPartition)).toEqual(['empty-7', 'topic-0']);
    expect(second.directoryIds.get(directory)).toBe(OTHER_ID);
    second.close(18);
  });

  test('the logs need verification until every directory was closed without unverified logs', () => {
    const directories = [formatted(), temporaryDirectory()];
    const [first = '', second = ''] = directories;
    writeFileSync(join(second, 'meta.properties'), `directory.id=${TOPIC_ID}\n`);
    const startAndStop = (hasUnverifiedLogs: boolean): [number, boolean] => {
      const { manager } = open(directories);
      const { previousBrokerEpoch, needsVerification } = manager;
      manager.close(17, hasUnverifiedLogs);
      return [previousBrokerEpoch, needsVerification];
    };
    expect(startAndStop(true)).toEqual([-1, true]);
    expect(startAndStop(true)).toEqual([17, true]);
    writeFileSync(join(first, '.kafka_cleanshutdown'), '{"version":0,"brokerEpoch":17}');
    expect(startAndStop(false)).toEqual([17, true]);
    expect(startAndStop(false)).toEqual([17, false]);
  });

  test('after a crash the logs are recovered, and the last checkpoints are used', () => {
    const directory = formatted();
    const { manager, clock } = open([directory], {}, { segmentBytes: 300 });
    manager.start();
    const log = manager.getOrCreate('topic', 0, TOPIC_ID);
    for (const value of values(10, 60)) log.appendAsLeader(keyedBatchOf([value]), 2);
    log.updateHighWatermark(9);
    clock.advance(5000);
    expect(readFileSync(join(directory, 'replication-offset-checkpoint'), 'utf8')).toBe('0\n1\ntopic 0 9\n');
    manager.abandon();
    const recovered = open([directory]).manager;
    expect(recovered.previousBrokerEpoch).toBe(-1);
    expect(recovered.get('topic', 0)).toMatchObject({ logEndOffset: 10, highWatermark: 9, latestEpoch: 2 });
    recovered.close(1);
  });

  test('after a truncation the recovery point on the disk is not above the end of the log', () => {
    const directory = formatted();
    const { manager, clock } = open([directory]);
    const log = manager.getOrCreate('topic', 0, TOPIC_ID);
    for (const value of values(10)) log.appendAsLeader(keyedBatchOf([value]), 0);
    log.flush();
    manager.checkpoint();
    const recoveryPoints = () => readFileSync(join(directory, 'recovery-point-offset-checkpoint'), 'utf8');
    expect(recoveryPoints()).toBe('0\n1\ntopic 0 10\n');
    log.truncateTo(4);
    clock.advance(1);
    expect(recoveryPoints()).toBe('0\n1\ntopic 0 3\n');
    manager.close(1);
  });

  // Found by the simulation: without the epochs a follower kept records that came from another leader.
  test('a power failure keeps the leader epochs of a compacted log, which its records no longer have', () => {
    const clock = new SimulatedClock();
    const fileSystem = new SimulatedFileSystem({ clock, random: seededRandom(1) });
    fileSystem.makeDirectory('/data');
    fileSystem.writeFileAtomically('/data/meta.properties', `directory.id=${OTHER_ID}\n`);
    const environment = { ...setUp({ fileSystem }).environment, clock };
    const config = { ...DEFAULT_LOG_CONFIG, cleanupPolicy: ['compact'] as const, minCleanableDirtyRatio: 0 };
    const open = () => LogManager.open({ directories: ['/data'], configOf: () => config, environment });
    const manager = open();
    const log = manager.getOrCreate('topic', 0, TOPIC_ID);
    for (const epoch of [0, 1, 1, 2]) log.appendAsLeader(keyedBatchOf(['same key']), epoch);
    log.roll();
    log.updateHighWatermark(4);
    expect(manager.cleaner.cleanNow(log)).toBe(true);
    log.appendAsLeader(keyedBatchOf(['same key']), 3);
    log.flush();
    manager.abandon();
    fileSystem.crash();
    const found = open().get('topic', 0);
    const ends = [0, 1, 2].map((epoch) => found?.endOffsetForEpoch(epoch)?.endOffset);
    expect(ends).toEqual([1, 3, 4]);
  });

  // Found by the simulation: without them the gaps of compaction count as lost records.
  test('a power failure keeps the recovery points of the last checkpoint', () => {
    const clock = new SimulatedClock();
    const fileSystem = new SimulatedFileSystem({ clock, random: seededRandom(1) });
    fileSystem.makeDirectory('/data');
    fileSystem.writeFileAtomically('/data/meta.properties', `directory.id=${OTHER_ID}\n`);
    const environment = { ...setUp({ fileSystem }).environment, clock };
    const manager = LogManager.open({ directories: ['/data'], configOf: () => DEFAULT_LOG_CONFIG, environment });
    const log = manager.getOrCreate('topic', 0, TOPIC_ID);
    for (const value of values(3)) {
      log.appendAsLeader(keyedBatchOf([value]), 0);
      log.flush();
      manager.checkpoint();
    }
    manager.abandon();
    fileSystem.crash();
    expect(fileSystem.readFile('/data/recovery-point-offset-checkpoint').toString()).toBe('0\n1\ntopic 0 3\n');
  });

  // Found by the simulation: a producer that sent its records again got a success response for unsynced records.
  test('unsynced records of a killed process are synced as soon as flush.messages is known', () => {
    const clock = new SimulatedClock();
    const fileSystem = new SimulatedFileSystem({ clock, random: seededRandom(1) });
    fileSystem.makeDirectory('/data');
    fileSystem.writeFileAtomically('/data/meta.properties', `directory.id=${OTHER_ID}\n`);
    const environment = { ...setUp({ fileSystem }).environment, clock };
    let flushMessages = Number.POSITIVE_INFINITY;
    const configOf = () => ({ ...DEFAULT_LOG_CONFIG, flushMessages });
    const openAgain = () => LogManager.open({ directories: ['/data'], configOf, environment });
    const first = openAgain();
    first.getOrCreate('topic', 0, TOPIC_ID).appendAsLeader(keyedBatchOf(['a']), 0);
    first.abandon();
    fileSystem.kill();
    const second = openAgain();
    flushMessages = 1;
    second.updateConfig('topic');
    second.abandon();
    fileSystem.crash();
    expect(openAgain().get('topic', 0)?.logEndOffset).toBe(1);
  });

  test('segments that were recovered once are not scanned again after another crash', () => {
    const simulatedClock = new SimulatedClock();
    const fileSystem = new SimulatedFileSystem({ clock: simulatedClock, random: seededRandom(1) });
    fileSystem.makeDirectory('/data');
    fileSystem.writeFileAtomically('/data/meta.properties', `directory.id=${OTHER_ID}\n`);
    const logged: string[] = [];
    const logger = { ...silentLogger, info: (message: string) => logged.push(message) };
    const openAgain = () => {
      const environment = { ...setUp({ fileSystem }).environment, clock: simulatedClock, logger };
      const configOf = () => ({ ...DEFAULT_LOG_CONFIG, segmentBytes: 300 });
      return LogManager.open({ directories: ['/data'], configOf, environment });
    };
    const first = openAgain();
    const log = first.getOrCreate('topic', 0, TOPIC_ID);
    for (const value of values(10, 60)) log.appendAsLeader(keyedBatchOf([value]), 0);
    first.abandon();
    const second = openAgain();
    expect(logged.filter((line) => /Recovering/.test(line)).length).toBeGreaterThan(3);
    simulatedClock.runFor(10_000);
    expect(fileSystem.readFile('/data/recovery-point-offset-checkpoint').toString()).toBe('0\n1\ntopic 0 10\n');
    second.abandon();
    logged.length = 0;
    const third = openAgain();
    expect(logged.filter((line) => /Recovering/.test(line))).toHaveLength(1);
    expect(third.get('topic', 0)?.logEndOffset).toBe(10);
    third.close(1);
  });

  test('a damaged checkpoint counts as offset 0, but a dir that is not formatted is an error', () => {
    const directory = formatted();
    writeFileSync(join(directory, 'recovery-point-offset-checkpoint'), '0\n5\nrubbish\n');
    open([directory]).manager.close(1);
    expect(() => open([temporaryDirectory()])).toThrowError(/No `meta.properties`/);
  });

  test('a directory of the user with a name like that of a partition is not touched', () => {
    const directory = formatted();
    mkdirSync(join(directory, 'photos-7'));
    writeFileSync(join(directory, 'photos-7', 'beach.jpg'), 'x');
    const { manager } = open([directory]);
    expect([...manager.logs()]).toEqual([]);
    manager.close(1);
    expect(readdirSync(join(directory, 'photos-7'))).toEqual(['beach.jpg']);
  });

  test('the metadata log is not touched', () => {
    const directory = formatted();
    mkdirSync(join(directory, '__cluster_metadata-0'));
    const { manager } = open([directory]);
    expect([...manager.logs()]).toEqual([]);
    expect(readdirSync(join(directory, '__cluster_metadata-0'))).toEqual([]);
    manager.close(1);
  });
});

describe('creating and deleting', () => {
  test('a new log goes to the given dir, or else to the dir with the fewest logs', () => {
    const directories = [formatted(), formatted()];
    const { manager } = open(directories);
    for (let partition = 0; partition < 4; partition++) manager.getOrCreate('t', partition, TOPIC_ID);
    for (const directory of directories)
      expect(readdirSync(directory).filter((name) => name.startsWith('t-'))).toHaveLength(2);
    manager.getOrCreate('u', 0, TOPIC_ID, directories[1]);
    expect(manager.directoryOf('u', 0)).toBe(directories[1]);
    expect(() => manager.getOrCreate('u', 1, TOPIC_ID, '/nowhere')).toThrowError(
      expect.objectContaining({ errorName: 'LOG_DIR_NOT_FOUND' }),
    );
    expect(() => manager.getOrCreate('u', 0, OTHER_ID)).toThrowError(
      expect.objectContaining({ errorName: 'INCONSISTENT_TOPIC_ID' }),
    );
    manager.close(1);
  });

  test('a new log can have the name of a deleted one at once', () => {
    const directory = formatted();
    const { manager, clock } = open([directory]);
    manager.getOrCreate('t', 0, TOPIC_ID).appendAsLeader(keyedBatchOf(['old']), 0);
    expect(manager.delete('t', 0)).toBe(true);
    expect(manager.delete('t', 0)).toBe(false);
    const fresh = manager.getOrCreate('t', 0, OTHER_ID);
    expect(fresh.logEndOffset).toBe(0);
    fresh.appendAsLeader(keyedBatchOf(['new']), 0);
    clock.advance(60_000);
    expect(readdirSync(directory).filter((name) => name.startsWith('t-'))).toEqual(['t-0']);
    expect(contentsOf(fresh)).toEqual(['0:new']);
    manager.close(1);
  });

  test('a directory that was removed while the broker was stopped is logged, unless its topic was deleted', () => {
    const directory = formatted();
    const first = open([directory]).manager;
    for (const topic of ['removed', 'deleted']) {
      const log = first.getOrCreate(topic, 0, TOPIC_ID);
      log.appendAsLeader(keyedBatchOf(['a', 'b']), 0);
      log.updateHighWatermark(2);
    }
    first.delete('deleted', 0);
    first.close(1);
    rmSync(join(directory, 'removed-0'), { recursive: true });
    const errors: string[] = [];
    const { environment } = setUp();
    const logger = { ...environment.logger, error: (message: string) => errors.push(message) };
    const { manager } = open([directory], { environment: { ...environment, logger } });
    for (const topic of ['removed', 'deleted', 'new']) manager.getOrCreate(topic, 0, TOPIC_ID);
    expect(errors).toEqual([expect.stringMatching(/removed-0 is missing, though it had records up to offset 1:/)]);
    manager.close(2);
  });

  test('after a kill a loss is known at every start until it is forgotten, and a deletion is no loss', () => {
    const directory = formatted();
    const first = open([directory]).manager;
    for (const topic of ['removed', 'deleted', 'kept']) {
      const log = first.getOrCreate(topic, 0, TOPIC_ID);
      log.appendAsLeader(keyedBatchOf(['a', 'b']), 0);
      log.updateHighWatermark(2);
    }
    first.checkpoint();
    first.delete('deleted', 0);
    first.abandon();
    rmSync(join(directory, 'removed-0'), { recursive: true });
    for (const start of [2, 3]) {
      const { manager } = open([directory]);
      expect([manager.lostLogs.names, manager.lostLogs.endOffsetOf('removed-0')]).toEqual([['removed-0'], 2]);
      manager.getOrCreate('removed', 0, TOPIC_ID);
      if (start === 3) manager.clearDataLoss('removed-0');
      manager.close(start);
    }
    const { manager } = open([directory]);
    expect(manager.lostLogs.names).toEqual([]);
    manager.close(4);
  });

  // Found by the simulation: the high watermark of the deleted log was in the middle of a batch of the new one.
  test('after a kill a new log does not get the offsets of a deleted log with the same name', async () => {
    const directory = formatted();
    const { manager, clock } = open([directory], {}, { cleanupPolicy: ['compact'], minCleanableDirtyRatio: 0 });
    const log = manager.getOrCreate('topic', 0, TOPIC_ID);
    for (const value of values(10)) log.appendAsLeader(keyedBatchOf([value]), 0);
    log.roll();
    log.updateHighWatermark(10);
    log.flush();
    manager.cleaner.cleanNow(log);
    log.advanceLogStartOffset(7);
    manager.checkpoint();
    await untilTrue(() => !manager.dataDirectories.isBusy, 30_000);
    manager.delete('topic', 0);
    clock.advance(1);
    const successor = manager.getOrCreate('topic', 0, OTHER_ID);
    for (const value of values(12)) successor.appendAsLeader(keyedBatchOf([value]), 0);
    manager.abandon();
    for (const name of readdirSync(directory).filter((each) => each.endsWith('checkpoint'))) {
      expect(readFileSync(join(directory, name), 'utf8')).toBe('0\n0\n');
    }
    expect(open([directory]).manager.get('topic', 0)).toMatchObject({ logStartOffset: 0, highWatermark: 0 });
  });

  test('a deletion that a stop interrupted is finished after the next start', () => {
    const directory = formatted();
    const { manager } = open([directory]);
    manager.getOrCreate('t', 0, TOPIC_ID);
    manager.delete('t', 0);
    manager.close(1);
    const next = open([directory]);
    expect(next.manager.get('t', 0)).toBeUndefined();
    next.clock.advance(60_000);
    expect(readdirSync(directory).filter((name) => name.startsWith('t-'))).toEqual([]);
    next.manager.close(2);
  });

  test('an empty directory that a failed creation left behind makes way for the next topic with that name', () => {
    const directory = formatted();
    const { manager } = open([directory]);
    mkdirSync(join(directory, 't-0'));
    writeFileSync(join(directory, 't-0', 'partition.metadata'), `version: 0\ntopic_id: ${OTHER_ID}`);
    expect(manager.getOrCreate('t', 0, TOPIC_ID).topicId).toBe(TOPIC_ID);
    manager.close(1);
    const next = open([directory]).manager;
    expect(next.get('t', 0)?.belongsTo(TOPIC_ID)).toBe(true);
    next.close(2);
  });

  test('a log that is set aside is renamed and not opened again', () => {
    const directory = formatted();
    const { manager } = open([directory]);
    manager.getOrCreate('t', 0, TOPIC_ID);
    manager.markStray(manager.getOrCreate('u', 0, TOPIC_ID));
    expect(readdirSync(directory).some((name) => /^u-0\.[0-9a-f]{32}-stray$/.test(name))).toBe(true);
    manager.close(1);
    const next = open([directory]).manager;
    expect([...next.logs()].map((log) => log.topicPartition)).toEqual(['t-0']);
    next.close(2);
  });

  test('the directory of a deleted topic with a long name is not too long for the file system', () => {
    const directory = formatted();
    const { manager } = open([directory]);
    const topic = 't'.repeat(249);
    manager.getOrCreate(topic, 12345, TOPIC_ID);
    manager.delete(topic, 12345);
    expect(readdirSync(directory).find((name) => name.endsWith('-delete'))).toHaveLength(255);
    manager.close(1);
  });
});

describe('periodic work', () => {
  test('retention uses the current configuration of the topic', () => {
    const directory = formatted();
    const config = { ...DEFAULT_LOG_CONFIG };
    const { environment, clock } = setUp();
    let current: LogConfig = config;
    const manager = LogManager.open({ directories: [directory], configOf: () => current, environment });
    manager.start();
    const log = manager.getOrCreate('t', 0, TOPIC_ID);
    log.appendAsLeader(keyedBatchOf(['a']), 0);
    log.updateHighWatermark(1);
    clock.advance(10 * 60_000);
    expect(log.logStartOffset).toBe(0);
    current = logConfigFrom(new Map([['retention.ms', '1000']]), config);
    manager.updateConfig('t');
    clock.advance(5 * 60_000);
    expect(log.logStartOffset).toBe(1);
    manager.close(1);
  });
});

describe('the lock of a data dir', () => {
  test('works without the second lock when meta.properties is read-only', () => {
    const directory = formatted();
    const { environment } = setUp();
    const lockExisting = () => {
      throw Object.assign(new Error('EACCES: permission denied, open'), { code: 'EACCES' });
    };
    const fileSystem = { ...nodeFileSystem, lockExisting };
    const { manager } = open([directory], { environment: { ...environment, fileSystem } });
    expect(manager.hasOfflineDirectories).toBe(false);
    manager.close(1);
  });

  test('is held until the manager is closed, and a weak lock logs a warning', () => {
    const directory = formatted();
    const { manager } = open([directory]);
    expect(() => open([directory])).toThrowError(/^Failed to acquire lock on file \.lock .* \(process \d+\)\.$/);
    manager.close(1);

    const { environment } = setUp();
    const warnings: string[] = [];
    const fileSystem = { ...nodeFileSystem, lock: (path: string) => lockFile(path, noLocks) };
    const logger = { ...environment.logger, warn: (message: string) => warnings.push(message) };
    const configOf = () => DEFAULT_LOG_CONFIG;
    const weak = LogManager.open({
      directories: [directory],
      configOf,
      environment: { ...environment, fileSystem, logger },
    });
    expect(warnings).toEqual([
      expect.stringContaining('not against Apache Kafka: file locks do not work (there are none)'),
    ]);
    expect(() => open([directory])).toThrowError(/^Failed to acquire lock/);
    weak.close(2);
  });
});

describe('configuration', () => {
  test('a log uses the configs of its topic', () => {
    const options = new Map([
      ['segment.bytes', '1048576'],
      ['retention.ms', '-1'],
      ['cleanup.policy', 'compact,delete'],
      ['message.timestamp.type', 'LogAppendTime'],
      ['message.timestamp.after.max.ms', '9223372036854775807'],
      ['compression.type', 'zstd'],
      ['preallocate', 'true'],
      ['min.insync.replicas', '2'],
    ]);
    expect(logConfigFrom(options)).toEqual({
      ...DEFAULT_LOG_CONFIG,
      segmentBytes: 1048576,
      retentionMs: -1,
      cleanupPolicy: ['compact', 'delete'],
      messageTimestampType: 'LogAppendTime',
      messageTimestampAfterMaxMs: Number.POSITIVE_INFINITY,
      compressionType: 'zstd',
      preallocate: true,
      minInsyncReplicas: 2,
    });
    expect(() => logConfigFrom(new Map([['segment.bytes', 'many']]))).toThrowError(
      /segment.bytes: Not a number of type INT/,
    );
  });
});

test.each([
  ['by default', {}, [true, true]],
  ['slowly with log.cleaner.io.max.bytes.per.second', { cleanerBytesPerSecond: () => 100_000 }, [false, true]],
  ['never without log.cleaner.enable', { isCleanerEnabled: false }, [false, false]],
])('a log is compacted %s', (_what, options, expected) => {
  const { environment, clock } = setUp();
  const fileSystem = new SimulatedFileSystem(environment);
  fileSystem.makeDirectory('/data');
  fileSystem.writeFileAtomically('/data/meta.properties', `directory.id=${OTHER_ID}\n`);
  const more = { ...options, cleanerBackoffMs: 100, environment: { ...environment, fileSystem } };
  const { manager } = open(['/data'], more, { cleanupPolicy: ['compact'] });
  const log = manager.getOrCreate('topic', 0, TOPIC_ID);
  for (const value of values(4, 300_000)) log.appendAsLeader(keyedBatchOf([value]), 0);
  log.updateHighWatermark(4);
  log.roll();
  manager.start();
  const isCompactedAfter = (delayMs: number): boolean => {
    clock.advance(delayMs);
    return log.sizeBytes < 400_000;
  };
  expect([isCompactedAfter(10_000), isCompactedAfter(15_000)]).toEqual(expected);
});
