import type { Clock, Timer } from '../../../src/common/base/clock.ts';

interface Event {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => void;
  isCancelled: boolean;
}

const MIN_SWEEP = 64;

/**
 * A clock that stands still until a caller moves it. Events run one after another. Events of the same moment run in the
 * order in which they were scheduled, so that two runs from the same seed are equal.
 */
export class SimulatedClock implements Clock {
  /** A binary heap, ordered by time and then by order. */
  readonly #heap: Event[] = [];
  #nowMs: number;
  #order = 0;
  #cancelledCount = 0;
  readonly #startMs: number;

  /** @param startMs wall time at the start, ms since 1970 */
  constructor(startMs = 1_700_000_000_000) {
    this.#startMs = startMs;
    this.#nowMs = startMs;
  }

  nowMs(): number {
    return Math.floor(this.#nowMs);
  }

  monotonicMs(): number {
    return this.#nowMs - this.#startMs;
  }

  schedule(delayMs: number, run: () => void): Timer {
    const event: Event = { atMs: this.#nowMs + Math.max(0, delayMs), order: this.#order++, run, isCancelled: false };
    this.#push(event);
    return {
      cancel: () => {
        if (event.isCancelled) return;
        event.isCancelled = true;
        this.#cancelledCount++;
        if (this.#cancelledCount > MIN_SWEEP && this.#cancelledCount > this.#heap.length / 2) this.#sweep();
      },
    };
  }

  /** Runs the next event; false when there is none up to `untilMs` (monotonic). */
  step(untilMs = Number.POSITIVE_INFINITY): boolean {
    for (;;) {
      const next = this.#heap[0];
      if (next === undefined || next.atMs - this.#startMs > untilMs) return false;
      this.#pop();
      if (next.isCancelled) {
        this.#cancelledCount--;
        continue;
      }
      // The event counts as cancelled from now on, so that a call of cancel() while it runs does not count it again.
      next.isCancelled = true;
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.run();
      return true;
    }
  }

  /** Runs all events of the next `durationMs`, and moves the time by that much. */
  runFor(durationMs: number): void {
    const untilMs = this.monotonicMs() + durationMs;
    while (this.step(untilMs));
    this.#nowMs = Math.max(this.#nowMs, untilMs + this.#startMs);
  }

  /** Moves the time without running events, like a frozen process. Events that were due run late. */
  freeze(durationMs: number): void {
    this.#nowMs += durationMs;
  }

  /** Runs events until `isDone` returns true, at most for `limitMs`. Returns whether it did. */
  runUntil(isDone: () => boolean, limitMs: number): boolean {
    const untilMs = this.monotonicMs() + limitMs;
    while (!isDone()) {
      if (!this.step(untilMs)) return isDone();
    }
    return true;
  }

  // Removes cancelled events. Most timers are timeouts that get cancelled; they would fill most of the heap.
  #sweep(): void {
    const live = this.#heap.filter(({ isCancelled }) => !isCancelled);
    this.#heap.length = 0;
    this.#cancelledCount = 0;
    for (const event of live) this.#push(event);
  }

  #isBefore(a: Event | undefined, b: Event | undefined): boolean {
    if (a === undefined || b === undefined) return b === undefined && a !== undefined;
    return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
  }

  #swap(i: number, j: number): void {
    const a = this.#heap[i];
    const b = this.#heap[j];
    if (a === undefined || b === undefined) return;
    this.#heap[i] = b;
    this.#heap[j] = a;
  }

  #push(event: Event): void {
    this.#heap.push(event);
    for (let i = this.#heap.length - 1; i > 0;) {
      const parent = (i - 1) >> 1;
      if (!this.#isBefore(this.#heap[i], this.#heap[parent])) return;
      this.#swap(i, parent);
      i = parent;
    }
  }

  #pop(): void {
    const last = this.#heap.length - 1;
    this.#swap(0, last);
    this.#heap.pop();
    for (let i = 0; ;) {
      let least = i;
      for (const child of [2 * i + 1, 2 * i + 2]) {
        if (this.#isBefore(this.#heap[child], this.#heap[least])) least = child;
      }
      if (least === i) return;
      this.#swap(i, least);
      i = least;
    }
  }
}

/** The clock of one process. The events of a dead process do not run. */
export class ProcessClock implements Clock {
  readonly #clock: Clock;
  readonly #onError: ((error: unknown) => void) | undefined;
  #isDead = false;
  #skewMs = 0;
  #maxSkewMs = 0;
  /** True when an event of the process has run since a caller set this to false. */
  hasRun = false;
  /** The events that wait for the end of a pause. */
  #held: (() => void)[] | undefined;
  /** The monotonic time at which the last pause ended. */
  resumedMs = 0;

  /** @param onError gets the exceptions of events; without it, they go to the caller that moves the clock */
  constructor(clock: Clock, onError?: (error: unknown) => void) {
    this.#clock = clock;
    this.#onError = onError;
  }

  /** The difference between this machine's wall clock and the right time, in ms; may change at any time. */
  get skewMs(): number {
    return this.#skewMs;
  }

  set skewMs(skewMs: number) {
    this.#skewMs = skewMs;
    this.#maxSkewMs = Math.max(this.#maxSkewMs, skewMs);
  }

  /** The latest time that the process may have seen, even if its clock went back since then. */
  get latestMs(): number {
    return this.#clock.nowMs() + this.#maxSkewMs;
  }

  get isDead(): boolean {
    return this.#isDead;
  }

  nowMs(): number {
    return this.#clock.nowMs() + this.skewMs;
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  schedule(delayMs: number, run: () => void): Timer {
    // A timer that is due during a pause can still be cancelled by an earlier event of that pause.
    let isCancelled = false;
    const timer = this.#clock.schedule(delayMs, () => this.run(() => isCancelled || run()));
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }

  get isPaused(): boolean {
    return this.#held !== undefined;
  }

  /** Stops the process like SIGSTOP. Its events wait, and keep their order. */
  pause(): void {
    this.#held ??= [];
  }

  resume(): void {
    const event = this.#held?.shift();
    this.resumedMs = this.monotonicMs();
    if (event === undefined) this.#held = undefined;
    else {
      this.#clock.schedule(0, () => this.resume());
      this.#runNow(event);
    }
  }

  /** Runs an event of the process, unless the process is dead. */
  run(event: () => void): void {
    if (this.#held === undefined) this.#runNow(event);
    else this.#held.push(event);
  }

  #runNow(event: () => void): void {
    if (this.#isDead) return;
    this.hasRun = true;
    if (this.#onError === undefined) {
      event();
      return;
    }
    try {
      event();
    } catch (error) {
      if (!this.#isDead) this.#onError(error);
    }
  }

  die(): void {
    this.#isDead = true;
  }
}
