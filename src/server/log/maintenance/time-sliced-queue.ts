import type { Clock, Timer } from '../../../common/base/clock.ts';

/** The longest time for which background work on logs blocks the event loop. */
export const SLICE_MS = 5;

/** Runs jobs in FIFO order, and yields to the event loop every few ms, so that a backlog does not delay clients. */
export class TimeSlicedQueue {
  readonly #clock: Clock;
  #jobs: (() => void)[] = [];
  #next = 0;
  #timer: Timer | undefined;
  #isRunning = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Adds a job for the next event loop iteration, or for {@link run}. It must not throw. */
  add(job: () => void): void {
    this.#jobs.push(job);
    this.#runLater();
  }

  /** Runs a slice of the jobs now. */
  run(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#timer?.cancel();
    this.#timer = undefined;
    const endMs = this.#clock.monotonicMs() + SLICE_MS;
    while (this.#next < this.#jobs.length && this.#clock.monotonicMs() < endMs) this.#jobs[this.#next++]?.();
    this.#isRunning = false;
    if (this.#next < this.#jobs.length) this.#runLater();
    else this.clear();
  }

  /** Drops the jobs that have not run. */
  clear(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#jobs = [];
    this.#next = 0;
  }

  #runLater(): void {
    if (!this.#isRunning) this.#timer ??= this.#clock.schedule(0, () => this.run(), true);
  }
}
