import type { Clock } from '../../common/base/clock.ts';

/** The fraction of time that a repeated update may take. In large clusters it runs less often. */
export const MAX_LOAD = 0.1;
const MIN_SAMPLE_MS = 500;

function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Paces a repeated update by its CPU time. Waiting for an unresponsive broker is no load. */
export class LoadLimit {
  readonly #clock: Clock;
  #lapStartMs: number;
  #lapStartCpuMs = processCpuMs();
  /** The load of the process before the update. It goes on during the update, and is not the update's own. */
  #otherLoad = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#lapStartMs = clock.monotonicMs();
  }

  startUpdate(): void {
    const { elapsedMs, cpuMs } = this.#lap();
    // A short pause mostly has the request that has ended it.
    if (elapsedMs >= MIN_SAMPLE_MS) this.#otherLoad = cpuMs / elapsedMs;
  }

  /** Returns the pause that keeps the updates within {@link MAX_LOAD}. */
  endUpdate(): number {
    const { elapsedMs, cpuMs } = this.#lap();
    return Math.max(0, Math.min(elapsedMs, cpuMs - this.#otherLoad * elapsedMs)) / MAX_LOAD;
  }

  #lap(): { elapsedMs: number; cpuMs: number } {
    const [startMs, startCpuMs] = [this.#lapStartMs, this.#lapStartCpuMs];
    this.#lapStartMs = this.#clock.monotonicMs();
    this.#lapStartCpuMs = processCpuMs();
    return { elapsedMs: this.#lapStartMs - startMs, cpuMs: this.#lapStartCpuMs - startCpuMs };
  }
}
