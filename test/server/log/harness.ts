import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { type FileSystem, nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/common/configs/topic-configs.ts';
import { forEachRecord } from '../../../src/common/records/record-cursor.ts';
import { PartitionLog } from '../../../src/server/log/partition-log.ts';
import type { LogEnvironment, OpenLogOptions } from '../../../src/server/log/partition-log-types.ts';
import { FilePool } from '../../../src/server/log/segments/file-pool.ts';
import { ManualClock } from '../../support/clock.ts';
import { removeTempDir } from '../../support/processes.ts';
import { IS_WINDOWS } from '../../support/system.ts';
import { until } from '../../support/wait.ts';

/** Creates a directory that is removed after the test. */
export function temporaryDirectory(): string {
  const dataDir = mkdtempSync(join(tmpdir(), 'ottla-log-'));
  onTestFinished(() => removeTempDir(dataDir));
  return dataDir;
}

export interface Setup {
  readonly clock: ManualClock;
  readonly environment: LogEnvironment;
  readonly directory: string;
  /** Opens the log of `topic-0`. The default is a start after an unclean stop. */
  open(config?: Partial<LogConfig>, options?: Partial<OpenLogOptions>): PartitionLog;
}

export function setUp(options: { fileSystem?: FileSystem; maxOpenFiles?: number; dataDir?: string } = {}): Setup {
  const fileSystem = options.fileSystem ?? nodeFileSystem;
  const clock = new ManualClock();
  const environment: LogEnvironment = {
    fileSystem,
    clock,
    random: seededRandom(1),
    logger: silentLogger,
    filePool: new FilePool(fileSystem, options.maxOpenFiles ?? 100),
  };
  const directory = join(options.dataDir ?? temporaryDirectory(), 'topic-0');
  return {
    clock,
    environment,
    directory,
    open: (config = {}, more = {}) =>
      PartitionLog.open({
        directory,
        topic: 'topic',
        partition: 0,
        config: { ...DEFAULT_LOG_CONFIG, ...config },
        hadCleanShutdown: false,
        environment,
        ...more,
      }),
  };
}

/** A sync keeps its file open after the log was closed. On Windows the file's name stays in use for that time. */
export async function untilNamesAreFree({ filePool }: LogEnvironment): Promise<void> {
  if (IS_WINDOWS) await until('the syncs have ended', () => filePool.files.pinned.size === 0);
}

/** Returns `count` different values, padded to `bytes` bytes. */
export function values(count: number, bytes = 10, prefix = 'v'): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`.padEnd(bytes, '.'));
}

/** Reads all records from `fromOffset` on, as `offset:value`. */
export function contentsOf(log: PartitionLog, fromOffset = log.logStartOffset, maxBytes = 1 << 20): string[] {
  const contents: string[] = [];
  for (let offset = fromOffset; offset < log.logEndOffset;) {
    const result = log.read(offset, maxBytes, log.logEndOffset, true);
    if (result.sizeBytes === 0) break;
    forEachRecord(Buffer.concat(result.chunks), (cursor) => {
      if (cursor.offset >= fromOffset) contents.push(`${cursor.offset}:${cursor.value()?.toString() ?? 'null'}`);
    });
    offset = result.nextOffset;
  }
  return contents;
}
