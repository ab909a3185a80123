import type { Clock, Timer } from '../../../common/base/clock.ts';
import type { DataDirectory } from '../directories/data-directory.ts';
import type { LogManagerOptions } from '../log-manager-options.ts';
import type { PartitionLog } from '../partition-log.ts';
import { DEFAULT_PRODUCER_ID_EXPIRATION_MS } from '../recovery/log-loader.ts';
import { DueLogQueue } from './due-log-queue.ts';
import { TimeSlicedQueue } from './time-sliced-queue.ts';

const DEFAULT_RETENTION_CHECK_INTERVAL_MS = 5 * 60_000;
const DEFAULT_INITIAL_TASK_DELAY_MS = 30_000;
const DEFAULT_RECOVERY_POINT_CHECKPOINT_INTERVAL_MS = 60_000;
const DEFAULT_HIGH_WATERMARK_CHECKPOINT_INTERVAL_MS = 5000;

export interface LogMaintenanceHost {
  /** Runs background work, and logs its error. */
  runLoggingErrors(action: string, run: () => void): void;
  forEachDirectory(run: (directory: DataDirectory) => void): void;
}

/**
 * The periodic log tasks: retention, producer expiration, flushes and checkpoints. Each runs at the interval from
 * Kafka's configs, and processes only the logs that have changed or are due.
 */
export class LogMaintenance {
  readonly #options: LogManagerOptions;
  readonly #clock: Clock;
  readonly #host: LogMaintenanceHost;
  readonly #timers = new Set<Timer>();
  readonly #tasks: TimeSlicedQueue;
  readonly #retention = new DueLogQueue<PartitionLog>();
  /**
   * Ordered by the oldest producer's timestamp instead of a deadline, because `producer.id.expiration.ms` may change.
   */
  readonly #producers = new DueLogQueue<PartitionLog>();
  /** Undefined without `log.flush.scheduler.interval.ms`. */
  readonly #flushes: DueLogQueue<PartitionLog> | undefined;

  constructor(options: LogManagerOptions, host: LogMaintenanceHost) {
    this.#options = options;
    this.#clock = options.environment.clock;
    this.#host = host;
    this.#tasks = new TimeSlicedQueue(this.#clock);
    this.#flushes = Number.isFinite(options.flushSchedulerIntervalMs) ? new DueLogQueue() : undefined;
  }

  onLogChanged(log: PartitionLog): void {
    this.#retention.add(log);
    this.#producers.add(log);
    this.#flushes?.add(log);
  }

  remove(log: PartitionLog): void {
    this.#retention.remove(log);
    this.#producers.remove(log);
    this.#flushes?.remove(log);
  }

  start(): void {
    const options = this.#options;
    const { forEachDirectory } = this.#host;
    const initialDelayMs = options.initialTaskDelayMs ?? DEFAULT_INITIAL_TASK_DELAY_MS;
    const retentionIntervalMs = options.retentionCheckIntervalMs ?? DEFAULT_RETENTION_CHECK_INTERVAL_MS;
    this.#repeat(initialDelayMs, retentionIntervalMs, () => this.#applyRetention());
    options.setLowSpaceHandler?.(() => {
      if (this.#timers.size > 0) this.#applyRetention();
    });
    const producerExpiryIntervalMs = options.producerIdCheckIntervalMs ?? retentionIntervalMs;
    this.#repeat(producerExpiryIntervalMs, producerExpiryIntervalMs, () => this.#expireProducers());
    const checkpointIntervalMs =
      options.recoveryPointCheckpointIntervalMs ?? DEFAULT_RECOVERY_POINT_CHECKPOINT_INTERVAL_MS;
    this.#repeat(initialDelayMs, checkpointIntervalMs, () =>
      forEachDirectory((directory) => directory.checkpointOffsetsInBackground()),
    );
    const highWatermarkIntervalMs =
      options.highWatermarkCheckpointIntervalMs ?? DEFAULT_HIGH_WATERMARK_CHECKPOINT_INTERVAL_MS;
    this.#repeat(highWatermarkIntervalMs, highWatermarkIntervalMs, () =>
      forEachDirectory((directory) => directory.checkpointHighWatermarks()),
    );
    const flushes = this.#flushes;
    if (flushes !== undefined)
      this.#repeat(initialDelayMs, options.flushSchedulerIntervalMs ?? 0, () => this.#flush(flushes));
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
    this.#tasks.clear();
  }

  #repeat(delayMs: number, intervalMs: number, run: () => void): void {
    const timer = this.#clock.schedule(delayMs, () => {
      this.#timers.delete(timer);
      run();
      this.#repeat(intervalMs, intervalMs, run);
    });
    this.#timers.add(timer);
  }

  #applyRetention(): void {
    this.#processDue(this.#retention, this.#clock.nowMs(), 'cleaning up', (log) => {
      if (this.#options.isAssigned?.(log) === false) return Number.NEGATIVE_INFINITY;
      // An earlier release, a kill or a full disk may have left segments that have only deleted records.
      log.deleteRecordsBefore(log.logStartOffset);
      log.applyRetention();
      return log.retentionDueMs;
    });
  }

  #expireProducers(): void {
    const expirationMs = this.#options.producerIdExpirationMs?.() ?? DEFAULT_PRODUCER_ID_EXPIRATION_MS;
    const expiredUpToMs = this.#clock.nowMs() - expirationMs;
    this.#processDue(this.#producers, expiredUpToMs, 'expiring the producers of', (log) =>
      log.removeExpiredProducers(),
    );
  }

  #flush(flushes: DueLogQueue<PartitionLog>): void {
    this.#processDue(flushes, this.#clock.nowMs(), 'flushing', (log) => {
      if (log.recoveryPoint >= log.logEndOffset) return Number.POSITIVE_INFINITY;
      const remainingMs = log.config.flushMs - log.unflushedMs;
      if (remainingMs <= 0) log.flushInBackground();
      return this.#clock.nowMs() + remainingMs;
    });
  }

  /** @param task does the work, and returns the time at which the log is due again */
  #processDue(
    logs: DueLogQueue<PartitionLog>,
    nowMs: number,
    action: string,
    task: (log: PartitionLog) => number,
  ): void {
    for (const log of logs.take(nowMs)) {
      this.#tasks.add(() => {
        if (log.isClosed) return;
        log.rearmChangeListener();
        // After an error the next round tries again.
        let dueMs = Number.NEGATIVE_INFINITY;
        this.#host.runLoggingErrors(`${action} ${log.topicPartition}`, () => {
          dueMs = task(log);
        });
        logs.setDue(log, dueMs);
      });
    }
    this.#tasks.run();
  }
}
