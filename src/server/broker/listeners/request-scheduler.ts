import type { Clock, Timer } from '../../../common/base/clock.ts';

const TICK_BUDGET_MS = 5;
const SLICE_MS = 1;
const ACCEPT_PRIORITY_TICKS = 64;
/** Longer work must not delay a thousand short requests. */
const MEDIUM_TASK_MS = 4;
/** Work of this duration alone delays all other connections. */
export const LONG_TASK_MS = 30;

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
export class RequestScheduler {
  readonly #clock: Clock;
  readonly #short: (() => void)[] = [];
  readonly #medium: (() => void)[] = [];
  readonly #long: (() => void)[] = [];
  readonly #queues = [this.#short, this.#medium, this.#long];
  /** The index of the queue that goes first in this tick. */
  #firstQueue = 0;
  #spentMs = 0;
  #timer: Timer | undefined;
  #cooldownTimer: Timer | undefined;
  #cooldownUntilMs = 0;
  #hasNewConnection = false;
  #skippedTicks = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** True when no more tasks may start in this tick. */
  get isBudgetExhausted(): boolean {
    return this.#hasNewConnection || this.#spentMs >= TICK_BUDGET_MS;
  }

  /** True when work with this expected duration has to wait. */
  mustWait(estimatedMs: number): boolean {
    if (this.isBudgetExhausted || (estimatedMs >= MEDIUM_TASK_MS && this.hasQueuedTasks)) return true;
    return estimatedMs >= LONG_TASK_MS && this.#cooldownMs > 0;
  }

  get #cooldownMs(): number {
    return Math.max(0, this.#cooldownUntilMs - this.#clock.monotonicMs());
  }

  /** The time that one connection may use without a break. */
  get sliceMs(): number {
    return this.hasQueuedTasks ? SLICE_MS : TICK_BUDGET_MS;
  }

  get hasQueuedTasks(): boolean {
    return this.#short.length + this.#medium.length + this.#long.length > 0;
  }

  /** Called for each new connection; there may be more. */
  onNewConnection(): void {
    this.#hasNewConnection = true;
    this.#schedule();
  }

  /** Charges time to the budget of this tick. */
  recordTime(ms: number): void {
    this.#spentMs += ms;
    this.#maybeStartCooldown(ms);
    this.#schedule();
  }

  #maybeStartCooldown(ms: number): void {
    if (ms >= LONG_TASK_MS) this.#cooldownUntilMs = this.#clock.monotonicMs() + ms;
  }

  /** Runs `task` in a later tick. It must not throw. */
  enqueue(task: () => void, estimatedMs = 0): void {
    const queue = estimatedMs < MEDIUM_TASK_MS ? this.#short : estimatedMs < LONG_TASK_MS ? this.#medium : this.#long;
    queue.push(task);
    this.#schedule();
  }

  #schedule(): void {
    this.#timer ??= this.#clock.schedule(0, () => this.#tick());
  }

  #tick(): void {
    this.#timer = undefined;
    this.#spentMs = 0;
    this.#skippedTicks = this.#hasNewConnection ? (this.#skippedTicks + 1) % ACCEPT_PRIORITY_TICKS : 0;
    this.#hasNewConnection = false;
    if (this.#skippedTicks === 0) this.#runTasks();
    if (this.isBudgetExhausted || this.#short.length + this.#medium.length > 0) this.#schedule();
    else if (this.#long.length > 0) {
      this.#cooldownTimer ??= this.#clock.schedule(this.#cooldownMs, () => {
        this.#cooldownTimer = undefined;
        this.#schedule();
      });
    }
  }

  #runTasks(): void {
    this.#firstQueue = (this.#firstQueue + 1) % this.#queues.length;
    const startedMs = this.#clock.monotonicMs();
    while (!this.isBudgetExhausted) {
      const task = this.#next();
      if (task === undefined) return;
      const spentMs = this.#spentMs;
      task();
      this.#spentMs = this.#clock.monotonicMs() - startedMs;
      this.#maybeStartCooldown(this.#spentMs - spentMs);
    }
  }

  #next(): (() => void) | undefined {
    for (let i = 0; i < this.#queues.length; i++) {
      const queue = this.#queues[(this.#firstQueue + i) % this.#queues.length];
      if (queue === undefined || (queue === this.#long && this.#cooldownMs > 0)) continue;
      const task = queue.shift();
      if (task !== undefined) return task;
    }
    return undefined;
  }
}
