import { seededRandom } from '../../../src/common/base/random.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/common/configs/topic-configs.ts';
import { BatchBuilder, type BatchOptions } from '../../../src/common/records/batch-builder.ts';
import { LogManager } from '../../../src/server/log/log-manager.ts';
import type { PartitionLog } from '../../../src/server/log/partition-log.ts';
import { offsetFileName } from '../../../src/server/log/segments/log-files.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { setUp } from './harness.ts';

export const TOPIC_ID = '_EkOrYngTSyEGigPJ1IRkg';
export const CLEAN_SHUTDOWN = '/data/.kafka_cleanshutdown';
export const COMPACT = { cleanupPolicy: ['compact'], deleteRetentionMs: 1000 } as const;
export const pathOf = (offset: number, suffix = '.log'): string => `/data/t-0/${offsetFileName(offset, suffix)}`;

export class Broker {
  readonly clock = new SimulatedClock();
  readonly disk: SimulatedFileSystem;
  #config: LogConfig;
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

  configure(changes: Partial<LogConfig>): void {
    this.#config = { ...this.#config, ...changes };
    this.manager.updateConfig('t');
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
