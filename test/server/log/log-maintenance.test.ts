/** Goal: periodic work leaves idle logs and the disk alone, and still acts on time for a log that nobody touches. */

import { expect, onTestFinished, test, vi } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/common/configs/topic-configs.ts';
import { BatchBuilder } from '../../../src/common/records/batch-builder.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { LogManagerOptions } from '../../../src/server/log/log-manager-options.ts';
import { DueLogQueue } from '../../../src/server/log/maintenance/due-log-queue.ts';
import { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { seedOf } from '../../support/seeds.ts';
import { contentsOf, setUp } from './harness.ts';

const TOPIC_ID = '_EkOrYngTSyEGigPJ1IRkg';
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

function started(config: Partial<LogConfig>, options: Partial<LogManagerOptions> = {}) {
  const { environment, clock } = setUp();
  const fileSystem = new SimulatedFileSystem(environment);
  fileSystem.makeDirectory('/data');
  fileSystem.writeFileAtomically('/data/meta.properties', `directory.id=${TOPIC_ID}\n`);
  const manager = LogManager.open({
    directories: ['/data'],
    configOf: () => ({ ...DEFAULT_LOG_CONFIG, ...config }),
    environment: { ...environment, fileSystem, filePool: setUp({ fileSystem }).environment.filePool },
    ...options,
  });
  manager.start();
  const write = (partition: number, value: string): PartitionLog => {
    const log = manager.getOrCreate('t', partition, TOPIC_ID);
    const builder = new BatchBuilder();
    builder.append(clock.nowMs(), Buffer.from('key'), Buffer.from(value));
    log.appendAsLeader(builder.finish(), 0);
    log.updateHighWatermark(log.logEndOffset);
    return log;
  };
  return { manager, clock, fileSystem, write };
}

test('500 idle logs get no visit and no write in an hour, and retention still deletes on time', () => {
  const { clock, fileSystem, write } = started({ retentionMs: 2 * HOUR_MS });
  const logs = Array.from({ length: 500 }, (_, partition) => write(partition, 'a'));
  clock.advance(10 * MINUTE_MS);
  const visits = vi.spyOn(PartitionLog.prototype, 'rearmChangeListener');
  onTestFinished(() => visits.mockRestore());
  const diskCalls = [vi.spyOn(fileSystem, 'open'), vi.spyOn(fileSystem, 'writeFileAtomically')];
  clock.advance(HOUR_MS);
  expect([visits, ...diskCalls].map((spy) => spy.mock.calls.length)).toEqual([0, 0, 0]);
  write(7, 'b');
  clock.advance(5000);
  expect(fileSystem.readFile('/data/replication-offset-checkpoint').toString()).toContain('t 6 1\nt 7 2\nt 8 1\n');
  expect(visits.mock.calls.length).toBeLessThan(100);
  clock.advance(45 * MINUTE_MS);
  expect(logs.filter((log) => log.logStartOffset > 0)).toHaveLength(0);
  clock.advance(10 * MINUTE_MS);
  expect(logs.filter((log) => log.logStartOffset === 0).map((log) => log.partition)).toEqual([7]);
});

test.each([
  ['min.compaction.lag.ms', { minCompactionLagMs: HOUR_MS }],
  ['max.compaction.lag.ms', { maxCompactionLagMs: HOUR_MS, minCleanableDirtyRatio: 1 }],
])('an untouched log is compacted when %s is over', (_name, config) => {
  const { clock, write } = started({ cleanupPolicy: ['compact'], ...config });
  write(0, 'old');
  const log = write(0, 'new');
  log.roll();
  clock.advance(HOUR_MS - MINUTE_MS);
  expect(contentsOf(log)).toEqual(['0:old', '1:new']);
  clock.advance(2 * MINUTE_MS);
  expect(contentsOf(log)).toEqual(['1:new']);
});

test('an untouched log is synced when flush.ms is over', () => {
  const { clock, write } = started({ flushMs: HOUR_MS }, { flushSchedulerIntervalMs: 10_000 });
  const log = write(0, 'a');
  clock.advance(HOUR_MS - MINUTE_MS);
  expect(log.recoveryPoint).toBe(0);
  clock.advance(2 * MINUTE_MS);
  expect(log.recoveryPoint).toBe(1);
});

test('the producer of an untouched log expires, also after producer.id.expiration.ms was lowered', () => {
  let expirationMs = 24 * HOUR_MS;
  const { manager, clock } = started({}, { producerIdExpirationMs: () => expirationMs });
  const log = manager.getOrCreate('t', 0, TOPIC_ID);
  const builder = new BatchBuilder();
  builder.append(clock.nowMs(), null, Buffer.from('a'));
  log.appendAsLeader(builder.finish({ producerId: 1, producerEpoch: 0, baseSequence: 0 }), 0);
  clock.advance(HOUR_MS);
  expect(log.activeProducers()).toHaveLength(1);
  expirationMs = HOUR_MS;
  clock.advance(5 * MINUTE_MS);
  expect(log.activeProducers()).toEqual([]);
});

test('the list of due logs agrees with a model', () => {
  const random = seededRandom(seedOf(1));
  const below = (bound: number): number => Math.floor(random.float() * bound);
  const due = new DueLogQueue<number>();
  const model = new Map<number, number>();
  for (let nowMs = 0; nowMs < 2000; nowMs++) {
    const [log, dueMs, removed] = [below(200), nowMs + below(300), below(200)];
    due.setDue(log, dueMs);
    model.set(log, dueMs);
    due.remove(removed);
    model.delete(removed);
    const expected = [...model].filter(([, timeMs]) => timeMs <= nowMs).map(([each]) => each);
    for (const each of expected) model.delete(each);
    expect(due.take(nowMs).sort()).toEqual(expected.sort());
  }
});
