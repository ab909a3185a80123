import type { Clock, Timer } from '../clock.ts';

/** A healthy peer sends its heartbeat within the first step, so the steps cause no additional wakeups. */
const STEPS = 5;
/** A timer that is later than this shows that the process was asleep or stopped. */
const MAX_LAG_MS = 1000;

/**
 * Calls `run` when this process has been awake for `timeoutMs`. On macOS the monotonic clock runs during sleep, and a
 * stopped process reads no heartbeats anywhere. So the timeout is counted in steps, and one that ends late is repeated.
 * A shorter pause costs at most one step.
 */
export function scheduleWhileAwake(clock: Clock, timeoutMs: number, run: () => void): Timer {
  let timer: Timer;
  const wait = (remainingMs: number): void => {
    const stepMs = Math.min(remainingMs, Math.ceil(timeoutMs / STEPS));
    const dueMs = clock.monotonicMs() + Math.max(0, stepMs);
    timer = clock.schedule(stepMs, () => {
      if (clock.monotonicMs() - dueMs > MAX_LAG_MS) wait(remainingMs);
      else if (remainingMs > stepMs) wait(remainingMs - stepMs);
      else run();
    });
  };
  wait(timeoutMs);
  return { cancel: () => timer.cancel() };
}
