import type { Clock, Timer } from '../../common/base/clock.ts';
import type { Logger } from '../../common/base/logger.ts';

/** Starts the timers of a shard. An error inside a timer is only logged. */
export class CoordinatorTimer {
  readonly #clock: Pick<Clock, 'schedule'>;
  readonly #logger: Logger;
  readonly #run: (operation: () => void) => void;

  /** @param run runs the timer's operation; responses are sent after it ends */
  constructor(clock: Pick<Clock, 'schedule'>, logger: Logger, run: (operation: () => void) => void) {
    this.#clock = clock;
    this.#logger = logger;
    this.#run = run;
  }

  start(delayMs: number, operation: () => void): Timer {
    return this.#clock.schedule(delayMs, () => {
      try {
        this.#run(operation);
      } catch (error) {
        this.#logger.error('a coordinator timer failed', error);
      }
    });
  }
}

/** Holds at most one timer; a new timer replaces the old one. */
export class TimerSlot {
  #timer: Timer | null = null;

  get isSet(): boolean {
    return this.#timer !== null;
  }

  set(timers: CoordinatorTimer, delayMs: number, operation: () => void): void {
    this.#timer?.cancel();
    this.#timer = timers.start(delayMs, () => {
      this.#timer = null;
      operation();
    });
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
