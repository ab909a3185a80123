/** Goal: a wrong checkpoint, index or clean shutdown file costs no record, and brings no deleted key back. */
import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/common/configs/topic-configs.ts';
import { BatchBuilder, type BatchOptions } from '../../../src/common/records/batch-builder.ts';
import { buildEndTransactionMarker } from '../../../src/common/records/control-record.ts';
import { BATCH_HEADER_SIZE, batchesIn } from '../../../src/common/records/record-batch.ts';
import { compact, dirtyRange } from '../../../src/server/log/cleaning/compaction.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { MAX_TIMESTAMP } from '../../../src/server/log/partition-log-types.ts';
import { offsetFileName } from '../../../src/server/log/segments/log-files.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { seedsOf } from '../../support/seeds.ts';
import { contentsOf, setUp } from './harness.ts';

const TOPIC_ID = '_EkOrYngTSyEGigPJ1IRkg';
const CLEAN_SHUTDOWN = '/data/.kafka_cleanshutdown';
const LAST_OFFSET_DELTA_AT = 23;
const COMPACT = { cleanupPolicy: ['compact'], deleteRetentionMs: 1000 } as const;
const pathOf = (offset: number, suffix = '.log'): string => `/data/t-0/${offsetFileName(offset, suffix)}`;

class Broker {
  readonly clock = new SimulatedClock();
  readonly disk: SimulatedFileSystem;
  readonly #config: LogConfig;
  manager!: LogManager;
  log!: PartitionLog;

  constructor(config: Partial<LogConfig> = {}) {
    this.disk = new SimulatedFileSystem({ clock: this.clock, random: seededRandom(1) });
    this.#config = { ...DEFAULT_LOG_CONFIG, ...config };
    this.disk.makeDirectory('/data');
    this.disk.writeFileAtomically('/data/meta.properties', `directory.id=${TOPIC_ID}\n`);
    this.start();
  }

  start(cleanerDedupeBufferBytes = 1 << 20, directories = ['/data']): void {
    const environment = { ...setUp({ fileSystem: this.disk }).environment, clock: this.clock };
    const options = { directories, configOf: () => this.#config, verifyTransactions: () => false };
    this.manager = LogManager.open({ ...options, environment, cleanerDedupeBufferBytes });
    this.log = this.manager.getOrCreate('t', 0, TOPIC_ID);
    this.log.updateHighWatermark(this.log.logEndOffset);
  }

  kill(): void {
    this.manager.abandon();
    this.disk.kill();
  }

  /** Appends one batch for each `key=value`. A key alone is a tombstone. */
  add(records: string, epoch = 0, options?: BatchOptions): void {
    for (const [key = '', value] of records.split(' ').map((record) => record.split('='))) {
      const builder = new BatchBuilder();
      builder.append(this.clock.nowMs(), Buffer.from(key), value === undefined ? null : Buffer.from(value));
      this.log.appendAsLeader(builder.finish(options), epoch);
    }
    this.log.updateHighWatermark(this.log.logEndOffset);
  }

  /** Compacts all records, and lets the delete retention pass. */
  compact(): void {
    this.log.roll();
    this.manager.cleaner.cleanNow(this.log);
    this.clock.runFor(COMPACT.deleteRetentionMs);
  }

  /** Returns a function that puts the files of the partition back that are gone by then, as a refreshed backup has them. */
  backUp(): () => void {
    const files = this.disk
      .list('/data/t-0')
      .map((name) => [`/data/t-0/${name}`, this.disk.readFile(`/data/t-0/${name}`)] as const);
    return () => {
      for (const [path, bytes] of files) if (!this.disk.exists(path)) this.disk.writeFileAtomically(path, bytes);
    };
  }
}

describe('a stale clean shutdown file', () => {
  test.each(['the same', 'a new'])('keeps the records that followed in %s segment', (segment) => {
    const broker = new Broker();
    broker.add('a=1 b=2');
    broker.manager.close(1);
    const marker = broker.disk.readFile(CLEAN_SHUTDOWN);
    broker.start();
    if (segment === 'a new') broker.log.roll();
    broker.add('c=3');
    broker.kill();
    broker.disk.writeFileAtomically(CLEAN_SHUTDOWN, marker);
    broker.start();
    expect([
      contentsOf(broker.log),
      broker.manager.corruptionRegistry.all.filter(({ kind }) => kind !== 'rebuilt'),
    ]).toEqual([['0:1', '1:2', '2:3'], []]);
  });

  test('does not come back with a power failure', () => {
    const broker = new Broker();
    broker.add('a=1');
    broker.manager.close(1);
    broker.start();
    expect([...broker.disk.durableFiles('/data').keys()]).not.toContain('.kafka_cleanshutdown');
  });
});

describe("a cleaner's checkpoint above records that were never compacted", () => {
  test.each([1 << 20, 200])('brings no key back, with a map of %i bytes', (mapBytes) => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1 c=1 d=1 a b c d');
    broker.manager.close(1);
    broker.disk.writeFileAtomically('/data/cleaner-offset-checkpoint', '0\n1\nt 0 8\n');
    broker.start(mapBytes);
    for (let pass = 0; pass < 6; pass++) {
      broker.add('other=x');
      broker.compact();
      const records = contentsOf(broker.log);
      for (let key = 0; key < 4; key++) expect(records.includes(`${key}:1`)).toBe(records.includes(`${key + 4}:null`));
    }
    expect(contentsOf(broker.log)).toEqual(['13:x']);
  });

  test('does not outlast the renames of its compaction in a power failure', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 a=2');
    broker.log.roll();
    broker.manager.cleaner.start();
    expect(broker.clock.runUntil(() => broker.log.cleanerCheckpoint === 2, 60_000)).toBe(true);
    expect(broker.disk.durableFiles('/data/t-0').get(offsetFileName(0, '.log'))).toEqual(
      broker.disk.readFile(pathOf(0)),
    );
  });
});

test('a segment that the checkpoint lies in is dirty', () => {
  const broker = new Broker({ ...COMPACT, maxCompactionLagMs: 10 });
  broker.add('a=1 a=2 a=3');
  broker.log.roll();
  const range = dirtyRange(broker.log.cleanable(), 1, broker.clock.nowMs() + 11);
  expect(range).toEqual({ firstDirtyOffset: 1, endOffset: 3, dirtyRatio: 1, isOverdue: true });
});

test('a loss stays reported when the cleaner passes it without finding records', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1');
  broker.compact();
  broker.add('b=1');
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.remove(pathOf(1));
  broker.start();
  broker.compact();
  expect(broker.log.cleanerCheckpoint).toBe(2);
  broker.manager.close(1);
  broker.start();
  expect(broker.manager.corruptionRegistry.all).toMatchObject([{ kind: 'missing', firstOffset: 1, nextOffset: 2 }]);
});

test('lost leader epochs are rebuilt, although the last segment with bytes has no valid batch', () => {
  const broker = new Broker({ flushMessages: 1 });
  for (const records of ['a=1', 'b=1']) {
    broker.add(records, 3);
    broker.log.roll();
  }
  broker.manager.checkpoint();
  broker.kill();
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '');
  broker.disk.flipBit(pathOf(1), 62, 0);
  broker.disk.remove(pathOf(1, '.index'));
  broker.start();
  expect(broker.log.epochForOffset(0)).toBe(3);
});

test('a kill while lost leader epochs are rebuilt leaves the earlier records their epoch', () => {
  const broker = new Broker({ flushMessages: 1 });
  const { disk, clock } = broker;
  broker.add('a=1', 3);
  broker.log.roll();
  broker.add('b=1', 4);
  broker.manager.checkpoint();
  broker.kill();
  disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '');
  const copies: SimulatedFileSystem[] = [];
  disk.onStep = () => void copies.push(disk.copy(clock, seededRandom(1), false));
  broker.start();
  disk.onStep = undefined;
  expect(copies.length).toBeGreaterThan(0);
  for (const copy of copies) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    // A later first epoch would count as the former log start, and a gap before it as deleted records.
    expect(disk.readFile('/data/t-0/leader-epoch-checkpoint').toString()).toBe('0\n2\n3 0\n4 1\n');
  }
});

test('a kill while a start completes a swap keeps the indexes of the compacted segment', () => {
  const broker = new Broker(COMPACT);
  const { disk, clock } = broker;
  broker.add('a=1 a=2 b=1');
  broker.compact();
  broker.manager.close(1);
  for (const suffix of ['.log', '.index', '.timeindex']) disk.rename(pathOf(0, suffix), pathOf(0, `${suffix}.swap`));
  const copies: SimulatedFileSystem[] = [];
  disk.onStep = () => void copies.push(disk.copy(clock, seededRandom(1), false));
  broker.start();
  disk.onStep = undefined;
  expect(copies.length).toBeGreaterThan(2);
  for (const copy of copies) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    expect([contentsOf(broker.log), broker.manager.corruptionRegistry.all]).toEqual([['1:2', '2:1'], []]);
  }
});

describe('a refreshed backup', () => {
  test.each(['a stop', 'a kill'])('keeps the records that replaced a truncated segment, after %s', (end) => {
    const broker = new Broker();
    broker.add('a=1');
    broker.add('b=old');
    broker.log.roll();
    broker.add('c=old');
    const refresh = broker.backUp();
    broker.log.truncateTo(1);
    broker.add('b=2 c=3 d=4', 1);
    if (end === 'a stop') broker.manager.close(1);
    else broker.kill();
    refresh();
    broker.start();
    expect(contentsOf(broker.log)).toEqual(['0:1', '1:2', '2:3', '3:4']);
  });

  test.each([1, 4096])(
    'reports no damage in a merged segment above the checkpoint, index.interval.bytes %i',
    (indexIntervalBytes) => {
      const broker = new Broker({ ...COMPACT, indexIntervalBytes });
      for (const records of ['a=1 b=1', 'b=2 c=1 d=1']) {
        broker.add(records);
        broker.log.roll();
      }
      const refresh = broker.backUp();
      broker.add('b=3 d=2');
      broker.log.roll();
      broker.manager.cleaner.cleanNow(broker.log);
      broker.manager.close(1);
      broker.disk.remove('/data/cleaner-offset-checkpoint');
      refresh();
      broker.start();
      expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([['0:1', '3:1', '5:3', '6:2'], []]);
    },
  );

  test('reports no damage in a merged segment whose last batch has lost a record', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1');
    broker.log.roll();
    const builder = new BatchBuilder();
    for (const key of ['b', 'c']) builder.append(broker.clock.nowMs(), Buffer.from(key), Buffer.from('2'));
    broker.log.appendAsLeader(builder.finish(), 0);
    broker.log.roll();
    const refresh = broker.backUp();
    const long = 'x'.repeat(300);
    broker.add(`b=${long}`);
    broker.log.roll();
    broker.add('d=1');
    broker.log.updateConfig({ ...broker.log.config, segmentBytes: 400 });
    broker.manager.cleaner.cleanNow(broker.log);
    expect(broker.log.segmentBaseOffsets).toEqual([0, 4, 5]);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([['0:1', '3:2', `4:${long}`, '5:1'], []]);
  });

  test('reports no damage in a merged segment whose last batch has got a delete horizon', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1');
    broker.log.roll();
    const builder = new BatchBuilder();
    builder.append(broker.clock.nowMs(), Buffer.from('b'), null);
    broker.log.appendAsLeader(builder.finish(), 0);
    broker.log.roll();
    const refresh = broker.backUp();
    broker.add('d=1');
    broker.manager.cleaner.cleanNow(broker.log);
    expect(broker.log.segmentBaseOffsets).toEqual([0, 3]);
    const contents = contentsOf(broker.log);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([contents, []]);
  });

  test('reports no damage in a merged segment whose last batch is empty', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1');
    broker.log.roll();
    broker.add('b=2', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0 });
    broker.log.roll();
    const refresh = broker.backUp();
    broker.add(`b=${'x'.repeat(300)}`);
    broker.log.roll();
    broker.log.updateConfig({ ...broker.log.config, segmentBytes: 400 });
    broker.manager.cleaner.cleanNow(broker.log);
    expect(broker.log.segmentBaseOffsets).toEqual([0, 3, 4]);
    const contents = contentsOf(broker.log);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([contents, []]);
  });

  test('reads a merged segment past an empty one that is back', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1 b=1');
    broker.log.roll();
    broker.add('b=2 c=1 c=2');
    broker.compact();
    broker.add('d=1');
    broker.manager.close(1);
    for (const suffix of ['.log', '.index', '.timeindex']) broker.disk.writeFileAtomically(pathOf(2, suffix), '');
    broker.start();
    const { log } = broker;
    expect([contentsOf(log, 2), log.corruptions]).toEqual([['2:2', '4:2', '5:1'], []]);
  });

  test('reports no loss for a deleted gap that begins in the compacted part', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=1');
    const refresh = broker.backUp();
    broker.add('b=1');
    broker.compact();
    broker.add('c=1');
    broker.log.roll();
    broker.log.deleteRecordsBefore(3);
    broker.add('d=1');
    broker.manager.close(1);
    refresh();
    broker.start();
    broker.log.updateConfig(DEFAULT_LOG_CONFIG);
    broker.manager.detectMissingRanges(broker.log, () => true);
    expect(broker.log.corruptions).toEqual([]);
  });

  test('does not keep a transaction open whose marker is compacted away', () => {
    const broker = new Broker(COMPACT);
    broker.add('a=aborted', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    broker.log.roll();
    const refresh = broker.backUp();
    const marker = { producerId: 1, producerEpoch: 1, isCommit: false, coordinatorEpoch: 0 };
    broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
    for (let pass = 0; pass < 3; pass++) {
      broker.add('other=x');
      broker.compact();
    }
    broker.manager.close(1);
    // The start then falls back on the older snapshot.
    broker.disk.writeFileAtomically(pathOf(broker.log.logEndOffset, '.snapshot'), 'torn');
    broker.disk.remove(pathOf(0, '.index'));
    refresh();
    broker.start();
    expect(broker.log.ongoingTransactions()).toEqual([]);
  });

  test('does not bring back the abort of a transaction whose marker is compacted away', () => {
    const broker = new Broker(COMPACT);
    const transact = (records: string, producerEpoch: number, isCommit: boolean): void => {
      broker.add(records, 0, { producerId: 1, producerEpoch, baseSequence: 0, isTransactional: true });
      const marker = { producerId: 1, producerEpoch, isCommit, coordinatorEpoch: 0 };
      broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
    };
    transact('a=aborted', 0, false);
    transact('a=committed', 1, true);
    broker.log.roll();
    const refresh = broker.backUp();
    for (let pass = 0; pass < 3; pass++) {
      broker.add('other=x');
      broker.compact();
    }
    broker.manager.close(1);
    expect(broker.disk.exists(pathOf(0, '.txnindex'))).toBe(false);
    refresh();
    broker.start();
    expect(broker.log.abortedTransactions(0, broker.log.logEndOffset)).toEqual([]);
  });
});

test.each(['flush', 'flushInBackground'] as const)(
  'after %s, a power failure keeps the directory of a log',
  (method) => {
    const broker = new Broker();
    broker.add('a=1');
    broker.log[method]();
    broker.clock.runFor(100);
    expect(broker.disk.durableFiles('/data/t-0').get(offsetFileName(0, '.log'))).toHaveLength(broker.log.sizeBytes);
  },
);

test.each(['flush', 'flushInBackground'] as const)(
  'after a kill, %s syncs the name of the newest segment',
  (method) => {
    const broker = new Broker();
    broker.add('a=1');
    broker.log.flush();
    broker.manager.checkpoint();
    broker.log.roll();
    broker.kill();
    broker.start();
    broker.add('b=2');
    broker.log[method]();
    broker.clock.runFor(100);
    expect(broker.disk.durableFiles('/data/t-0').has(offsetFileName(1, '.log'))).toBe(true);
  },
);

test('a damaged record count at the end of a segment costs no later segment', () => {
  const broker = new Broker();
  for (const records of ['a=1', 'b=2', 'c=3']) {
    broker.log.roll();
    broker.add(records);
  }
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), LAST_OFFSET_DELTA_AT, 0);
  broker.start();
  expect(contentsOf(broker.log, 1)).toEqual(['1:2', '2:3']);
});

test('a log that is killed at any step of being emptied keeps its start', () => {
  const broker = new Broker();
  for (const records of ['a=1', 'b=2', 'c=3']) {
    broker.log.roll();
    broker.add(records);
  }
  const firstSegments = new Set<string | undefined>();
  broker.disk.onStep = () => firstSegments.add(broker.disk.list('/data/t-0').find((name) => name.endsWith('.log')));
  broker.log.truncateFullyAndStartAt(0);
  expect([...firstSegments]).toEqual([offsetFileName(0, '.log'), undefined]);
});

test.each([[['/data', '/more']], [['/more', '/data']]])(
  'an empty directory of the same log in %j does not stop a start',
  (directories) => {
    const broker = new Broker();
    broker.add('a=1');
    broker.manager.close(1);
    broker.disk.makeDirectory('/more/t-0');
    broker.disk.writeFileAtomically('/more/meta.properties', `directory.id=${TOPIC_ID}\n`);
    broker.start(undefined, directories);
    expect([contentsOf(broker.log), broker.disk.exists('/more/t-0')]).toEqual([['0:1'], false]);
  },
);

test('a search by time finds a batch that was repaired after a recovery', () => {
  const broker = new Broker({ indexIntervalBytes: 1 });
  const startMs = broker.clock.nowMs();
  for (const [records, pauseMs] of [
    ['a=1', 20],
    ['b=2', -10],
    ['c=3', 5],
    ['d=4', 0],
  ] as const) {
    broker.add(records);
    broker.clock.freeze(pauseMs);
  }
  const bytes = Buffer.concat(broker.log.read(1, 1, 4, true).chunks);
  broker.log.roll();
  broker.kill();
  broker.disk.flipBit(pathOf(0), bytes.length + BATCH_HEADER_SIZE, 0);
  broker.start();
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  expect(broker.log.offsetForTimestamp(startMs + 15)?.offset).toBe(1);
});

test('a producer whose last batch was repaired after a recovery is known after the next one', () => {
  const broker = new Broker();
  for (const baseSequence of [0, 1]) broker.add('a=1', 0, { producerId: 1, producerEpoch: 0, baseSequence });
  broker.add('b=2');
  const bytes = Buffer.concat(broker.log.read(1, 1, 3, true).chunks);
  broker.log.roll();
  broker.add('c=3');
  broker.kill();
  broker.disk.flipBit(pathOf(0), bytes.length + BATCH_HEADER_SIZE, 0);
  broker.start();
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  broker.manager.close(1);
  broker.start();
  expect(broker.log.activeProducers()).toMatchObject([{ producerId: 1, lastSequence: 1 }]);
});

test('a kill at any step of a truncation leaves no gap', () => {
  const broker = new Broker();
  for (const records of ['a=1 b=2', 'c=3', 'd=4']) {
    broker.add(records);
    broker.log.roll();
  }
  const copies: SimulatedFileSystem[] = [];
  broker.disk.onStep = () => void copies.push(broker.disk.copy(broker.clock, seededRandom(1), false));
  broker.log.truncateTo(1);
  broker.disk.onStep = undefined;
  expect(copies.length).toBeGreaterThan(3);
  for (const copy of copies) {
    broker.kill();
    broker.disk.restore(copy);
    broker.start();
    expect(broker.log.corruptions).toEqual([]);
  }
});

test('records that reuse lost offsets do not count as synced at the next start', () => {
  const broker = new Broker();
  broker.add('a=1 b=2 c=3');
  broker.log.flush();
  broker.manager.checkpoint();
  broker.kill();
  broker.disk.open(pathOf(0), 'write').truncate(broker.disk.fileSizeBytes(pathOf(0)) / 3);
  broker.start();
  broker.clock.runFor(1);
  broker.add('d=4 e=5');
  broker.kill();
  broker.start();
  expect(broker.log.recoveryPoint).toBe(1);
});

test('deleted records stay deleted when the checkpoint of the high watermark is older', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.manager.checkpoint();
  const older = broker.disk.readFile('/data/replication-offset-checkpoint');
  broker.add('b=2 c=3');
  broker.log.deleteRecordsBefore(2);
  broker.manager.checkpoint();
  broker.kill();
  broker.disk.writeFileAtomically('/data/replication-offset-checkpoint', older);
  broker.start();
  expect(broker.log.logStartOffset).toBe(2);
});

test('a damaged last batch does not cost its leader epoch', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.add('b=2', 1);
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), broker.disk.fileSizeBytes(pathOf(0)) - 1, 0);
  broker.start();
  expect(broker.log.latestEpoch).toBe(1);
});

test('an abort is indexed while the index from before a truncation is still being synced', () => {
  const broker = new Broker();
  const abort = (): void => {
    const marker = { producerId: 1, producerEpoch: 0, isCommit: false, coordinatorEpoch: 0 };
    broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  };
  broker.add('a=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  abort();
  broker.log.cleanable().segments[0]?.transactionIndex.file.syncInBackground(() => {});
  broker.log.truncateTo(1);
  abort();
  expect(broker.disk.fileSizeBytes(pathOf(0, '.txnindex'))).toBeGreaterThan(0);
});

test('a running sync does not create the transaction index again that a truncation has removed', () => {
  const broker = new Broker();
  broker.add('a=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const marker = { producerId: 1, producerEpoch: 0, isCommit: false, coordinatorEpoch: 0 };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  broker.log.roll();
  broker.log.truncateTo(1);
  broker.clock.runFor(1000);
  expect(broker.disk.exists(pathOf(0, '.txnindex'))).toBe(false);
});

test('a segment whose truncation was undone does not replace the newer segment that it reaches into', () => {
  const broker = new Broker();
  broker.add('a=1 b=old c=old');
  const untruncated = broker.disk.readFile(pathOf(0));
  broker.log.truncateTo(1);
  broker.log.roll();
  broker.add('b=2 c=3', 1);
  broker.log.roll();
  broker.kill();
  broker.disk.writeFileAtomically(pathOf(0), untruncated);
  broker.start();
  expect(contentsOf(broker.log)).toEqual(['0:1', '1:2', '2:3']);
});

test('a gap in a segment whose truncation was undone does not make it the result of a merge', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1 b=old c=old');
  const bytes = broker.disk.readFile(pathOf(0));
  const [, second, third] = batchesIn(bytes);
  broker.log.truncateTo(1);
  broker.log.roll();
  broker.add('b=2 c=3', 1);
  broker.log.roll();
  broker.kill();
  broker.disk.writeFileAtomically(pathOf(0), Buffer.concat([bytes.subarray(0, second), bytes.subarray(third)]));
  // Its time index names the last batch.
  const entry = Buffer.alloc(12);
  entry.writeBigInt64BE(BigInt(broker.clock.nowMs()));
  entry.writeInt32BE(2, 8);
  broker.disk.writeFileAtomically(pathOf(0, '.timeindex'), entry);
  broker.start();
  expect(contentsOf(broker.log)).toEqual(['0:1', '1:2', '2:3']);
});

test('uncommitted records of a deposed leader do not make a marker look lost', () => {
  const broker = new Broker();
  broker.add('a=1');
  // The next leader has got the marker between these epochs.
  for (const producerEpoch of [0, 2])
    broker.add('b=2', 0, { producerId: 1, producerEpoch, baseSequence: 0, isTransactional: true });
  broker.kill();
  broker.start();
  broker.log.updateHighWatermark(2);
  expect(broker.log.readCommittedEndOffset(0)).toBe(1);
  broker.log.truncateTo(2);
  const marker = { producerId: 1, producerEpoch: 1, coordinatorEpoch: 0, isCommit: false };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 1, { origin: 'coordinator' });
  broker.log.updateHighWatermark(3);
  expect(broker.log.readCommittedEndOffset(1)).toBe(3);
});

test('a known loss stays as large as it was, also when a full disk rejects its file', () => {
  const broker = new Broker();
  broker.add('a=1 b=2');
  expect(broker.manager.lostLogs.add(broker.log)).toBe(true);
  broker.log.truncateTo(1);
  broker.disk.failure = 'ENOSPC';
  expect(broker.manager.lostLogs.add(broker.log)).toBe(false);
  expect(broker.manager.lostLogs.endOffsetOf('t-0')).toBe(2);
});

test('an empty time index is rebuilt although the last records have no timestamps', () => {
  const broker = new Broker({ indexIntervalBytes: 1 });
  broker.add('a=1');
  const builder = new BatchBuilder();
  builder.append(-1, null, null);
  broker.log.appendAsLeader(builder.finish(), 0);
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.writeFileAtomically(pathOf(0, '.timeindex'), '');
  broker.start();
  expect(broker.log.offsetForTimestamp(MAX_TIMESTAMP)?.offset).toBe(0);
});

test('a kill at any step of a start does not turn an interrupted deletion into a loss', () => {
  const broker = new Broker();
  const { disk, clock } = broker;
  broker.add('a=1');
  broker.log.roll();
  broker.add('b=2');
  broker.kill();
  disk.rename(pathOf(0), pathOf(0, '.log.deleted'));
  const copies: SimulatedFileSystem[] = [];
  disk.onStep = () => void copies.push(disk.copy(clock, seededRandom(1), false));
  broker.start();
  disk.onStep = () => {};
  expect(copies.length).toBeGreaterThan(2);
  for (const copy of copies) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    expect(broker.manager.corruptionRegistry.all).toEqual([]);
  }
});

test('a search by time goes on after a segment whose late records were deleted', () => {
  const broker = new Broker();
  broker.add('a=1');
  const timestamp = broker.clock.nowMs();
  const early = new BatchBuilder();
  early.append(timestamp - 10, null, null);
  broker.log.appendAsLeader(early.finish(), 0);
  broker.log.roll();
  broker.add('c=3');
  broker.log.deleteRecordsBefore(1);
  expect(broker.log.offsetForTimestamp(timestamp)?.offset).toBe(2);
});

test('a broken invariant is named, fails the data directory, and deletes nothing', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.log.roll();
  const files = broker.disk.list('/data/t-0');
  expect(() => broker.log.assert(false, 'the sun rises')).toThrow('t-0 breaks the invariant "the sun rises"');
  expect(() => broker.add('b=2')).toThrow('is closed');
  expect(() => broker.log.deleteRecordsBefore(1)).toThrow('is closed');
  broker.manager.close(1);
  expect([broker.disk.list('/data/t-0'), broker.disk.exists(CLEAN_SHUTDOWN)]).toEqual([files, false]);
  broker.start();
  expect(contentsOf(broker.log)).toEqual(['0:1']);
});

test.each([
  ['truncateTo', 1, ['0:1', '1:2']],
  ['truncateFullyAndStartAt', 5, ['5:2']],
] as const)('%s on a full disk breaks no invariant', (method, offset, contents) => {
  const broker = new Broker();
  broker.add('a=1');
  broker.add('b=old c=old', 1);
  broker.log.flush();
  broker.disk.isFull = true;
  expect(() => broker.log[method](offset)).toThrow('ENOSPC');
  expect([broker.log.highWatermark, broker.log.logEndOffset]).toEqual([offset, offset]);
  broker.disk.isFull = false;
  broker.add('b=2', 2);
  expect(contentsOf(broker.log)).toEqual(contents);
});

test('a full disk after a roll for a wide offset gap breaks no invariant', () => {
  const broker = new Broker();
  broker.add('a=1');
  const builder = new BatchBuilder();
  builder.append(broker.clock.nowMs(), null, Buffer.from('2'));
  const fetched = builder.finish({ baseOffset: 2 ** 32, partitionLeaderEpoch: 0 });
  broker.disk.onStep = (path) => {
    broker.disk.isFull ||= path.endsWith('.snapshot');
  };
  expect(() => broker.log.appendAsFollower(fetched, 0)).toThrow('ENOSPC');
  broker.disk.onStep = undefined;
  broker.disk.isFull = false;
  broker.clock.runFor(100);
  expect(broker.log.appendAsFollower(fetched, 0).lastOffset).toBe(2 ** 32);
});

test('the values that shared a batch with a tombstone do not keep later tombstones from expiring', () => {
  const broker = new Broker(COMPACT);
  broker.manager.close(1);
  broker.start(1000);
  const builder = new BatchBuilder();
  for (let key = 0; key < 10; key++)
    builder.append(broker.clock.nowMs(), Buffer.from(`key${key}`), key === 0 ? null : Buffer.from('v'));
  broker.log.appendAsLeader(builder.finish(), 0);
  broker.add('a=1 a');
  for (let pass = 0; pass < 6; pass++) {
    broker.add('other=x');
    broker.compact();
  }
  expect(contentsOf(broker.log).filter((record) => record.endsWith('null'))).toEqual([]);
});

describe('expired tombstones with more keys than the map holds', () => {
  const keys = Array.from({ length: 100 }, (_, key) => `${key}`.padEnd(100, '-'));

  test('leave room for the dirty range', () => {
    const broker = new Broker(COMPACT);
    broker.add(keys.join(' '));
    broker.compact();
    broker.manager.close(1);
    broker.start(4000);
    broker.add('a=1 b=1 c=1');
    broker.compact();
    expect(broker.log.cleanerCheckpoint).toBe(broker.log.logEndOffset);
  });

  test('are removed when they are in one batch', () => {
    const broker = new Broker(COMPACT);
    broker.manager.close(1);
    broker.start(4000);
    const builder = new BatchBuilder();
    for (const key of keys) builder.append(broker.clock.nowMs(), Buffer.from(key), null);
    broker.log.appendAsLeader(builder.finish(), 0);
    broker.log.updateHighWatermark(broker.log.logEndOffset);
    broker.compact();
    broker.add('a=1');
    broker.compact();
    expect(contentsOf(broker.log)).toEqual(['100:1']);
  });
});

test('a stale clean shutdown file keeps a last batch that follows a gap from compaction', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.manager.close(1);
  const marker = broker.disk.readFile(CLEAN_SHUTDOWN);
  broker.start();
  const builder = new BatchBuilder();
  builder.append(broker.clock.nowMs(), null, Buffer.from('2'));
  broker.log.appendAsFollower(builder.finish({ baseOffset: 5, partitionLeaderEpoch: 0 }), 0);
  broker.kill();
  broker.disk.writeFileAtomically(CLEAN_SHUTDOWN, marker);
  broker.start();
  expect(contentsOf(broker.log)).toEqual(['0:1', '5:2']);
});

describe('truncated records that are back', () => {
  test('give way to a newer epoch, although they reach further', () => {
    const broker = new Broker();
    broker.add('a=1 b=old');
    broker.log.roll();
    broker.add('c=old d=old e=old');
    const refresh = broker.backUp();
    broker.log.truncateTo(1);
    broker.add('b=2 c=3', 1);
    broker.manager.close(1);
    refresh();
    broker.start();
    expect(contentsOf(broker.log)).toEqual(['0:1', '1:2', '2:3']);
  });

  test('give way to the next segment, which has replaced them', () => {
    const broker = new Broker();
    broker.add('a=1 b=old c=old');
    const bytes = Buffer.from(broker.disk.readFile(pathOf(0)));
    broker.log.truncateTo(1);
    broker.log.roll();
    broker.add('b=2 c=3', 1);
    broker.manager.close(1);
    broker.disk.writeFileAtomically(pathOf(0), bytes);
    broker.start();
    expect([contentsOf(broker.log), broker.log.corruptions]).toEqual([['0:1', '1:2', '2:3'], []]);
  });
});

test('a kill while a start undoes a swap keeps the former indexes', () => {
  const broker = new Broker({ ...COMPACT, indexIntervalBytes: 1 });
  const { disk, clock } = broker;
  broker.add('a=1 a=2 b=1');
  broker.log.roll();
  broker.manager.close(1);
  const index = disk.readFile(pathOf(0, '.index'));
  for (const suffix of ['.index.swap', '.log.cleaned']) disk.writeFileAtomically(pathOf(0, suffix), '');
  const copies: SimulatedFileSystem[] = [];
  disk.onStep = () => void copies.push(disk.copy(clock, seededRandom(1), false));
  broker.start();
  disk.onStep = undefined;
  expect(copies.length).toBeGreaterThan(1);
  for (const copy of copies) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    expect(disk.readFile(pathOf(0, '.index'))).toEqual(index);
  }
});

test('an outdated time index is rebuilt although the last record is not the newest', () => {
  const broker = new Broker({ indexIntervalBytes: 1 });
  for (const timestamp of [10, 20, 15, 5]) {
    const builder = new BatchBuilder();
    builder.append(timestamp, null, null);
    broker.log.appendAsLeader(builder.finish(), 0);
  }
  broker.log.roll();
  broker.manager.close(1);
  const entry = Buffer.alloc(12);
  entry.writeBigInt64BE(10n);
  broker.disk.writeFileAtomically(pathOf(0, '.timeindex'), entry);
  broker.start();
  expect(broker.log.offsetForTimestamp(12)?.offset).toBe(1);
});

test('a repair keeps the evidence of an earlier compaction', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  broker.add('b=1');
  broker.compact();
  const bytes = Buffer.concat(broker.log.read(0, 1, 3, true).chunks);
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), BATCH_HEADER_SIZE, 0);
  broker.start();
  broker.log.updateConfig(DEFAULT_LOG_CONFIG);
  expect(() => contentsOf(broker.log)).toThrow('damaged');
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  expect([broker.log.corruptions, broker.log.cleanerCheckpoint]).toEqual([[], 3]);
});

test('an index with a part of one entry is reported only once', () => {
  const broker = new Broker();
  broker.add('a=1');
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.writeFileAtomically(pathOf(0, '.index'), Buffer.alloc(3));
  broker.start();
  expect(broker.disk.fileSizeBytes(pathOf(0, '.index'))).toBe(0);
});

test('a power failure does not undo the repair of a segment that was just compacted', () => {
  const broker = new Broker(COMPACT);
  const { disk, clock } = broker;
  broker.add('a=1 b=1 c=1');
  const bytes = Buffer.concat(broker.log.read(1, 1, 3, true).chunks);
  broker.log.roll();
  broker.manager.close(1);
  disk.flipBit(pathOf(0), bytes.length + BATCH_HEADER_SIZE, 0);
  broker.start();
  const cleanable = broker.log.cleanable();
  Array.from(compact(cleanable, dirtyRange(cleanable, undefined, clock.nowMs()), 1 << 20));
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  for (const copy of seedsOf(1, 8).map((seed) => disk.copy(clock, seededRandom(seed), true))) {
    broker.kill();
    disk.restore(copy);
    broker.start();
    expect(contentsOf(broker.log)).toEqual(['0:1', '1:1', '2:1']);
  }
});

test('a gap from an interrupted pass moves nothing aside, although the epochs start late', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1');
  broker.compact();
  broker.add('t=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  broker.add('b=1');
  broker.log.roll();
  const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  broker.add(`b=${'x'.repeat(300)}`);
  broker.log.updateConfig({ ...broker.log.config, segmentBytes: 500 });
  broker.compact();
  expect(broker.log.segmentBaseOffsets).toEqual([0, 3, 5]);
  broker.add('c=1');
  const contents = contentsOf(broker.log);
  broker.manager.close(1);
  broker.disk.writeFileAtomically('/data/cleaner-offset-checkpoint', '0\n1\nt 0 1\n');
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '0\n1\n0 5\n');
  broker.start();
  expect([contentsOf(broker.log), broker.disk.list('/data').filter((name) => name.endsWith('stray'))]).toEqual([
    contents,
    [],
  ]);
});

test('a wrong base offset does not set the empty active segment aside', () => {
  const broker = new Broker();
  broker.add('a=1 b=1');
  broker.log.roll();
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), broker.disk.fileSizeBytes(pathOf(0)) / 2 + 7, 1);
  broker.start();
  expect([broker.log.segmentBaseOffsets, broker.disk.list('/data').filter((name) => name.endsWith('stray'))]).toEqual([
    [0, 2],
    [],
  ]);
});

test('a wrong base offset does not set a segment with records aside', () => {
  const broker = new Broker();
  broker.add('a=1 b=1');
  broker.log.roll();
  broker.add('c=1 d=2');
  broker.log.roll();
  broker.add('e=1');
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), broker.disk.fileSizeBytes(pathOf(0)) / 2 + 7, 1);
  broker.start();
  expect(contentsOf(broker.log, 2)).toEqual(['2:1', '3:2', '4:1']);
});

test('the check of a time index reads only the end of a large segment', () => {
  const broker = new Broker();
  broker.add(Array.from({ length: 100 }, () => `a=${'x'.repeat(5000)}`).join(' '));
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), 250_000, 0);
  broker.start();
  broker.add('b=1');
  expect(broker.log.corruptions).toEqual([]);
});

test('a repair makes a compacted log dirty again', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1 b=1');
  broker.compact();
  const bytes = Buffer.concat(broker.log.read(0, 1, 2, true).chunks);
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), BATCH_HEADER_SIZE, 0);
  broker.start();
  expect(() => contentsOf(broker.log)).toThrow('damaged');
  for (const damage of broker.log.corruptions) broker.log.replaceCorruptRange(damage, [bytes]);
  expect(broker.log.cleanerCheckpoint).toBe(0);
});

test('a start writes the epochs that recovery has found', () => {
  const broker = new Broker();
  broker.add('a=1', 3);
  broker.add('b=1', 4);
  broker.kill();
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '0\n1\n3 0\n');
  broker.start();
  expect(broker.disk.readFile('/data/t-0/leader-epoch-checkpoint').toString()).toBe('0\n2\n3 0\n4 1\n');
});

test('an emptied batch with a wrong base offset does not set the next segment aside', () => {
  const broker = new Broker(COMPACT);
  broker.add('a=1');
  broker.add('b=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0 });
  broker.log.roll();
  broker.add('b=2 c=3');
  broker.log.updateConfig({ ...broker.log.config, segmentBytes: 200 });
  broker.compact();
  broker.manager.close(1);
  broker.disk.flipBit(pathOf(0), broker.disk.fileSizeBytes(pathOf(0)) - BATCH_HEADER_SIZE + 7, 1);
  broker.start();
  expect(contentsOf(broker.log, 2)).toEqual(['2:2', '3:3']);
});

test('a gap that ends at the offset of the cleaner moves nothing aside', () => {
  const broker = new Broker(COMPACT);
  broker.add('t=1', 0, { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  broker.add('b=1');
  broker.log.roll();
  const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true };
  broker.log.appendAsLeader(buildEndTransactionMarker(broker.clock.nowMs(), marker), 0, { origin: 'coordinator' });
  broker.add(`b=${'x'.repeat(300)}`);
  broker.log.updateConfig({ ...broker.log.config, segmentBytes: 500 });
  broker.compact();
  broker.manager.close(1);
  broker.disk.writeFileAtomically('/data/cleaner-offset-checkpoint', '0\n1\nt 0 2\n');
  broker.disk.writeFileAtomically('/data/t-0/leader-epoch-checkpoint', '0\n1\n0 2\n');
  broker.start();
  expect(broker.log.segmentBaseOffsets).toEqual([0, 2, 4]);
});
