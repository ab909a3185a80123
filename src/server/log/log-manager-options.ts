import type { Uuid } from '../../common/base/uuid.ts';
import type { LogConfig } from '../../common/configs/topic-configs.ts';
import type { PartitionLog } from './partition-log.ts';
import type { LogEnvironment } from './partition-log-types.ts';

export interface LogManagerOptions {
  /** The paths of the data directories (`log.dirs`); they must exist and be formatted. The first one has the metadata log. */
  readonly directories: readonly string[];
  /** True when the first directory is `metadata.log.dir` and gets no other logs. */
  readonly isFirstForMetadataOnly?: boolean;
  /** Tells whether a data directory is in `cordoned.log.dirs`. New logs avoid it (KIP-1066). */
  readonly isCordoned?: (path: string) => boolean;
  /** The data directories that cannot be used; default: none. */
  readonly offlineDirectories?: Iterable<string>;
  /**
   * Called when the disk of a data directory has failed, before its logs are closed. For the first directory nothing more
   * is done, because the broker must stop.
   */
  readonly onDirectoryFailed?: (directory: FailedDirectory) => void;
  /** Returns the configuration for a topic's logs. */
  readonly configOf: (topic: string) => LogConfig;
  /**
   * Tells whether a log is known to be this broker's replica of the current topic with its name; default true. Retention
   * and compaction skip other logs, because that topic's configuration is not theirs.
   */
  readonly isAssigned?: (log: PartitionLog) => boolean;
  readonly environment: LogEnvironment;
  /**
   * Once a data directory has this many logs, new ones create their directory lazily, on the first append; default: no
   * limit.
   */
  readonly maxEagerLogs?: number;
  readonly producerIdExpirationMs?: () => number;
  /** `producer.id.expiration.check.interval.ms`, default: the interval of retention. */
  readonly producerIdCheckIntervalMs?: number;
  readonly verifyTransactions?: () => boolean;
  /** `log.retention.check.interval.ms`, default 5 min. */
  readonly retentionCheckIntervalMs?: number;
  /**
   * Registers a callback that runs repeatedly while a disk is full, so that retention does not wait for its interval.
   */
  readonly setLowSpaceHandler?: (reclaimSpace: () => void) => void;
  /** `log.initial.task.delay.ms`, default 30 s. */
  readonly initialTaskDelayMs?: number;
  /** `log.flush.scheduler.interval.ms`, default never. Without it `flush.ms` has no effect, as in Kafka. */
  readonly flushSchedulerIntervalMs?: number;
  /** The time between checkpoints of recovery points and log start offsets, default 60 s. */
  readonly recoveryPointCheckpointIntervalMs?: number;
  /** `replica.high.watermark.checkpoint.interval.ms`, default 5 s. */
  readonly highWatermarkCheckpointIntervalMs?: number;
  /** `log.cleaner.enable`, default true. */
  readonly isCleanerEnabled?: boolean;
  /** `log.cleaner.io.max.bytes.per.second`, default no limit. */
  readonly cleanerBytesPerSecond?: () => number;
  /** `log.cleaner.backoff.ms`, default 15 s. */
  readonly cleanerBackoffMs?: number;
  /** `log.cleaner.dedupe.buffer.size`, default 128 MiB. */
  readonly cleanerDedupeBufferBytes?: number;
}

/** A data directory whose disk has failed while the broker was running, or with a log that breaks an invariant. */
export interface FailedDirectory {
  readonly path: string;
  readonly directoryId: Uuid;
  readonly isFirst: boolean;
  readonly error: Error;
  readonly logs: readonly PartitionLog[];
}
