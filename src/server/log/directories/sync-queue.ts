import type { Clock, Timer } from '../../../common/base/clock.ts';
import type { Logger } from '../../../common/base/logger.ts';
import type { PartitionLog } from '../partition-log.ts';

/** The queue waits until no job was added for this time: logs are created in bursts, and syncs would slow them down. */
const DEBOUNCE_MS = 5000;

/** A job that waits for the disk. It calls `done` at once or later, or throws when the disk fails. */
export type SyncJob = (done: () => void) => void;

/** Runs background fsyncs one at a time, once no new job has arrived for a while. */
export class SyncQueue {
  readonly #clock: Clock;
  readonly #logger: Logger;
  #jobs: SyncJob[] = [];
  #timer: Timer | undefined;
  readonly #onIdle: () => void;
  #isRunning = false;

  /** @param onIdle called when all jobs are done */
  constructor(clock: Clock, logger: Logger, onIdle: () => void) {
    this.#clock = clock;
    this.#logger = logger;
    this.#onIdle = onIdle;
  }

  add(job: SyncJob): void {
    this.#jobs.push(job);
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

  /** Flushes recovered logs, so they are not scanned again if the next shutdown is unclean too. */
  addRecovered(logs: Iterable<PartitionLog>): void {
    for (const log of logs) {
      if (log.recoveryPoint >= log.logEndOffset) continue;
      this.add((done) => {
        if (log.recoveryPoint >= log.logEndOffset) return done();
        log.flushInBackground((error) => {
          if (error !== undefined) this.#logger.error(`${log.topicPartition} cannot be flushed`, error);
          done();
        });
      });
    }
  }

  #next(): void {
    while (!this.#isRunning && this.#timer === undefined) {
      const job = this.#jobs.shift();
      if (job === undefined) {
        this.#onIdle();
        return;
      }
      this.#isRunning = true;
      let isWithinJob = true;
      const done = (): void => {
        this.#isRunning = false;
        if (!isWithinJob) this.#next();
      };
      try {
        job(done);
      } catch (error) {
        this.#logger.warn(`a sync in the background failed: ${String(error)}`);
        done();
      }
      isWithinJob = false;
    }
  }

  stop(): void {
    this.#timer?.cancel();
    this.#jobs = [];
  }
}
