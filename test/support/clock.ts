import { type Clock, systemClock, type Timer } from '../../src/base/clock.ts';

interface ManualTimer {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => void;
}

/** A clock that moves only when a test moves it. Timers run in the order of their times. */
export class ManualClock implements Clock {
  #nowMs: number;
  #order = 0;
  readonly #timers = new Set<ManualTimer>();

  constructor(nowMs = 1_700_000_000_000) {
    this.#nowMs = nowMs;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  get timerCount(): number {
    return this.#timers.size;
  }

  schedule(delayMs: number, run: () => void): Timer {
    const timer: ManualTimer = { atMs: this.#nowMs + delayMs, order: this.#order++, run };
    this.#timers.add(timer);
    return { cancel: () => this.#timers.delete(timer) };
  }

  /** Simulates one turn of the event loop: runs the timers that are due now, but none that they schedule. */
  turn(): void {
    const due = [...this.#timers].filter((timer) => timer.atMs <= this.#nowMs);
    for (const timer of due) if (this.#timers.delete(timer)) timer.run();
  }

  /** Moves the time, and runs all timers that become due. */
  advance(byMs: number): void {
    const untilMs = this.#nowMs + byMs;
    for (;;) {
      const due = [...this.#timers]
        .filter((timer) => timer.atMs <= untilMs)
        .sort((a, b) => a.atMs - b.atMs || a.order - b.order)[0];
      if (due === undefined) break;
      this.#timers.delete(due);
      this.#nowMs = Math.max(this.#nowMs, due.atMs);
      due.run();
    }
    this.#nowMs = untilMs;
  }
}

/**
 * The machine's clock, without the time in which this process had work but got no processor. Nodes in one process then do
 * not take each other for dead because the machine is busy. Their own work still counts.
 */
export class OwnTimeClock implements Clock {
  readonly nowMs = systemClock.nowMs;
  #elapsedMs = systemClock.monotonicMs();
  #lastMs = this.#elapsedMs;
  #lastOwnMs = idleAndProcessorMs();

  monotonicMs(): number {
    const [realMs, ownMs] = [systemClock.monotonicMs(), idleAndProcessorMs()];
    // Other threads add to the processor time, so it can run faster than the real time.
    this.#elapsedMs += Math.min(realMs - this.#lastMs, ownMs - this.#lastOwnMs);
    [this.#lastMs, this.#lastOwnMs] = [realMs, ownMs];
    return this.#elapsedMs;
  }

  schedule(delayMs: number, run: () => void, isBackground?: boolean): Timer {
    if (delayMs <= 0) return systemClock.schedule(0, run, isBackground);
    const dueMs = this.monotonicMs() + delayMs;
    const check = (): void => {
      const leftMs = dueMs - this.monotonicMs();
      if (leftMs <= 0) run();
      else timer = systemClock.schedule(leftMs, check, isBackground);
    };
    let timer = systemClock.schedule(delayMs, check, isBackground);
    return { cancel: () => timer.cancel() };
  }
}

function idleAndProcessorMs(): number {
  const { user, system } = process.cpuUsage();
  return performance.nodeTiming.idleTime + (user + system) / 1000;
}
