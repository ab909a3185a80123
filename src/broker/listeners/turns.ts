import type { Clock, Timer } from '../../base/clock.ts';

const MAX_TURN_MS = 5;
const SLICE_MS = 1;
const TURNS_FOR_NEWCOMERS = 64;
/** Longer work must not delay a thousand short requests. */
const MEDIUM_MS = 4;
/** Work of this duration alone delays all other connections. */
export const LONG_MS = 30;

/**
 * Shares the event loop among connections. Hundreds of short requests may arrive at once; together they must not delay
 * a client that has only one. So each tick (event loop iteration) has a budget of five milliseconds, and the remaining
 * tasks are queued for later ticks. Short requests are served in between.
 *
 * There are three queues, by expected duration, and the one that goes first rotates. After a task that took
 * {@link LONG_TASK_MS}, the third queue pauses for as long as the task took. So the longest requests use at most half
 * of the time, no matter how many there are.
 *
 * libuv accepts one connection per tick (`uv__server_io`). While new connections arrive, queued tasks run only once in
 * ACCEPT_PRIORITY_TICKS ticks, because accepting is quick.
 */
export class Turns {
  readonly #clock: Clock;
  readonly #short: (() => void)[] = [];
  readonly #medium: (() => void)[] = [];
  readonly #long: (() => void)[] = [];
  readonly #queues = [this.#short, this.#medium, this.#long];
  /** The index of the queue that goes first in this tick. */
  #beginner = 0;
  #spentMs = 0;
  #timer: Timer | undefined;
  #restTimer: Timer | undefined;
  #restUntilMs = 0;
  #hasNewcomer = false;
  #passedTurns = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** True when no more tasks may start in this tick. */
  get isOver(): boolean {
    return this.#hasNewcomer || this.#spentMs >= MAX_TURN_MS;
  }

  /** True when work with this expected duration has to wait. */
  mustWait(expectedMs: number): boolean {
    if (this.isOver || (expectedMs >= MEDIUM_MS && this.areWanted)) return true;
    return expectedMs >= LONG_MS && this.#restMs > 0;
  }

  get #restMs(): number {
    return Math.max(0, this.#restUntilMs - this.#clock.monotonicMs());
  }

  /** The time that one connection may use without a break. */
  get sliceMs(): number {
    return this.areWanted ? SLICE_MS : MAX_TURN_MS;
  }

  get areWanted(): boolean {
    return this.#short.length + this.#medium.length + this.#long.length > 0;
  }

  /** Called for each new connection; there may be more. */
  newcomer(): void {
    this.#hasNewcomer = true;
    this.#schedule();
  }

  /** Charges time to the budget of this tick. */
  spend(ms: number): void {
    this.#spentMs += ms;
    this.#restAfter(ms);
    this.#schedule();
  }

  #restAfter(ms: number): void {
    if (ms >= LONG_MS) this.#restUntilMs = this.#clock.monotonicMs() + ms;
  }

  /** Runs `task` in a later tick. It must not throw. */
  later(work: () => void, expectedMs = 0): void {
    const queue = expectedMs < MEDIUM_MS ? this.#short : expectedMs < LONG_MS ? this.#medium : this.#long;
    queue.push(work);
    this.#schedule();
  }

  #schedule(): void {
    this.#timer ??= this.#clock.schedule(0, () => this.#begin());
  }

  #begin(): void {
    this.#timer = undefined;
    this.#spentMs = 0;
    this.#passedTurns = this.#hasNewcomer ? (this.#passedTurns + 1) % TURNS_FOR_NEWCOMERS : 0;
    this.#hasNewcomer = false;
    if (this.#passedTurns === 0) this.#work();
    if (this.isOver || this.#short.length + this.#medium.length > 0) this.#schedule();
    else if (this.#long.length > 0) {
      this.#restTimer ??= this.#clock.schedule(this.#restMs, () => {
        this.#restTimer = undefined;
        this.#schedule();
      });
    }
  }

  #work(): void {
    this.#beginner = (this.#beginner + 1) % this.#queues.length;
    const startedMs = this.#clock.monotonicMs();
    while (!this.isOver) {
      const work = this.#next();
      if (work === undefined) return;
      const spentMs = this.#spentMs;
      work();
      this.#spentMs = this.#clock.monotonicMs() - startedMs;
      this.#restAfter(this.#spentMs - spentMs);
    }
  }

  #next(): (() => void) | undefined {
    for (let i = 0; i < this.#queues.length; i++) {
      const queue = this.#queues[(this.#beginner + i) % this.#queues.length];
      if (queue === undefined || (queue === this.#long && this.#restMs > 0)) continue;
      const work = queue.shift();
      if (work !== undefined) return work;
    }
    return undefined;
  }
}
