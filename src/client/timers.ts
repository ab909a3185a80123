import type { Clock, Timer } from '../common/base/clock.ts';
import { closedError } from '../common/network/errors.ts';

const NOOP_TIMER: Timer = { cancel() {} };

/** The timers of one client. They end when it is closed, so that it stops working and does not keep the process alive. */
export class ClientTimers {
  readonly #clock: Clock;
  /** One abort function for each pending timer. */
  readonly #aborters = new Set<() => void>();
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `run` after `delayMs`, unless the client is closed before. */
  schedule(delayMs: number, run: () => void): Timer {
    return this.#start(delayMs, run, () => {});
  }

  /** Waits `delayMs`. Rejects when the client is closed. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#start(delayMs, resolve, () => reject(closedError()));
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const abort of this.#aborters) abort();
  }

  #start(delayMs: number, run: () => void, onClosed: () => void): Timer {
    if (this.#isClosed) {
      onClosed();
      return NOOP_TIMER;
    }
    const timer = this.#clock.schedule(delayMs, () => {
      this.#aborters.delete(abort);
      run();
    });
    const cancel = (): void => {
      this.#aborters.delete(abort);
      timer.cancel();
    };
    const abort = (): void => {
      cancel();
      onClosed();
    };
    this.#aborters.add(abort);
    return { cancel };
  }
}

/** A sleep that can be woken early, which cancels its timer. */
export class InterruptibleSleep {
  readonly #clock: Clock;
  #wake: (() => void) | undefined;
  #isWoken = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Waits `delayMs`, or until {@link wake} is called. Returns at once when it was called before. */
  async wait(delayMs: number): Promise<void> {
    if (!this.#isWoken) {
      await new Promise<void>((resolve) => {
        const timer = this.#clock.schedule(delayMs, resolve);
        this.#wake = () => {
          timer.cancel();
          resolve();
        };
      });
    }
    this.#isWoken = false;
    this.#wake = undefined;
  }

  wake(): void {
    this.#isWoken = true;
    this.#wake?.();
  }
}
