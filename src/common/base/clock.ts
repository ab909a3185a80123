import timers from 'node:timers';

// The original functions, kept when this module is loaded. A test in the same process may install fake timers later.
const { now } = Date;
const { hrtime } = process;
const { setTimeout, clearTimeout, setImmediate, clearImmediate } = timers;
/** Calls a function right after the current work, before any timer or I/O. */
export const scheduleMicrotask: (run: () => void) => void = queueMicrotask.bind(globalThis);

const millisecondsOf = (time: readonly [number, number]): number => time[0] * 1e3 + time[1] / 1e6;
const startMs = millisecondsOf(hrtime()) - process.uptime() * 1e3;

/** A timer that was scheduled with {@link Clock.schedule}. */
export interface Timer {
  /** Stops the timer. Harmless when it has already run or was cancelled before. */
  cancel(): void;
}

/**
 * The only source of time. Every component that needs the time or a delay gets a Clock in its constructor, so a whole
 * cluster can run on simulated time.
 */
export interface Clock {
  /** Wall-clock time in milliseconds since 1970, an integer. */
  nowMs(): number;
  /** Time that never goes back, in milliseconds with fractions. Use it only for durations. */
  monotonicMs(): number;
  /**
   * Calls `run` once after `delayMs` (0 = in the next event loop iteration). A background timer does not keep the
   * process alive, because its work can wait until the next start.
   */
  schedule(delayMs: number, run: () => void, isBackground?: boolean): Timer;
}

// setTimeout stores a delay in 31 bits and fires at once when it is longer. SystemTimer splits longer delays.
const MAX_DELAY_MS = 0x7fffffff;

class SystemTimer implements Timer {
  #handle: NodeJS.Timeout;
  readonly #isBackground: boolean;

  constructor(delayMs: number, run: () => void, isBackground: boolean) {
    this.#isBackground = isBackground;
    this.#handle = this.#start(delayMs, run);
  }

  #start(delayMs: number, run: () => void): NodeJS.Timeout {
    const step =
      delayMs <= MAX_DELAY_MS
        ? run
        : () => {
            this.#handle = this.#start(delayMs - MAX_DELAY_MS, run);
          };
    const handle = setTimeout(step, Math.min(delayMs, MAX_DELAY_MS));
    return this.#isBackground ? handle.unref() : handle;
  }

  cancel(): void {
    clearTimeout(this.#handle);
  }
}

// Node rounds a timer of 0 ms up to 1 ms. After a slow event loop iteration such a timer runs before new input is read.
class ImmediateTimer implements Timer {
  readonly #handle: NodeJS.Immediate;
  readonly #wakeupTimer: NodeJS.Timeout | undefined;

  constructor(run: () => void, isBackground: boolean) {
    if (!isBackground) {
      this.#handle = setImmediate(run);
      return;
    }
    // Node does not wake up for an unref'd immediate. The wakeup timer repeats, because it can fire before Node sleeps.
    const wakeupTimer: NodeJS.Timeout = setTimeout(() => wakeupTimer.refresh(), 1).unref();
    this.#wakeupTimer = wakeupTimer;
    this.#handle = setImmediate(() => {
      clearTimeout(wakeupTimer);
      run();
    }).unref();
  }

  cancel(): void {
    clearImmediate(this.#handle);
    clearTimeout(this.#wakeupTimer);
  }
}

/** The machine's own clock. */
export const systemClock: Clock = {
  nowMs: now,
  // `performance.now` gives the same, but Node loads eleven modules for it.
  monotonicMs: () => millisecondsOf(hrtime()) - startMs,
  schedule: (delayMs, run, isBackground = false) =>
    delayMs <= 0 ? new ImmediateTimer(run, isBackground) : new SystemTimer(delayMs, run, isBackground),
};

/** Resolves after `delayMs` of this clock. */
export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => clock.schedule(delayMs, resolve));
}
