import type { Clock, Timer } from '../../../common/base/clock.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { PartitionLog } from '../partition-log.ts';
import type { SyncStep } from './sync-steps.ts';

/** The queue waits until no job was added for this time: logs are created in bursts, and syncs would slow them down. */
const DEBOUNCE_MS = 5000;

/**
 * Runs the syncs that nothing waits for, once no new job has arrived for a while. They run one at a time, so those of the
 * metadata log do not queue behind them.
 */
export class SyncQueue {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #jobs = new Map<PartitionLog, SyncStep>();
  #timer: Timer | undefined;
  readonly #onFlushed: () => void;
  #hasFlushed = false;
  #isRunning = false;
  #isStopped = false;

  /** @param onFlushed called when all jobs are done, if they have moved a recovery point */
  constructor(clock: Clock, logger: Logger, onFlushed: () => void) {
    this.#clock = clock;
    this.#logger = logger;
    this.#onFlushed = onFlushed;
  }

  #add(log: PartitionLog, job: SyncStep): void {
    if (this.#isStopped) return;
    this.#jobs.set(log, job);
    this.#timer?.cancel();
    this.#timer = this.#clock.schedule(
      DEBOUNCE_MS,
      () => {
        this.#timer = undefined;
        this.#next();
      },
      true,
    );
  }

  /** Syncs the topic id of a new log, so a power failure keeps the records that the system has written back by itself. */
  addTopicId(log: PartitionLog): void {
    if (!log.isTopicIdSynced && !this.#jobs.has(log)) this.#add(log, (done) => log.syncTopicIdInBackground(done));
  }

  /** Flushes recovered logs, so they are not scanned again if the next shutdown is unclean too. */
  addRecovered(logs: Iterable<PartitionLog>): void {
    for (const log of logs) {
      if (log.recoveryPoint >= log.logEndOffset) continue;
      this.#add(log, (done) => {
        this.#hasFlushed = true;
        if (log.recoveryPoint >= log.logEndOffset) done(undefined);
        else log.flushInBackground(done);
      });
    }
  }

  remove(log: PartitionLog): void {
    this.#jobs.delete(log);
  }

  #next(): void {
    while (!this.#isRunning && !this.#isStopped && this.#timer === undefined) {
      const [first] = this.#jobs;
      if (first === undefined) {
        if (this.#hasFlushed) this.#onFlushed();
        this.#hasFlushed = false;
        return;
      }
      const [log, job] = first;
      this.#isRunning = true;
      let isWithinJob = true;
      job((error) => {
        if (error !== undefined) this.#logger.error(`${log.topicPartition} cannot be flushed`, error);
        this.#jobs.delete(log);
        this.#isRunning = false;
        if (!isWithinJob) this.#next();
      });
      isWithinJob = false;
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#jobs.clear();
  }
}
