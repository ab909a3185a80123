import type { Clock, Timer } from '../clock.ts';

/** A healthy peer sends its heartbeat within the first step, so the steps cause no additional wakeups. */
const STEPS = 5;
/** A timer that is later than this shows that the process was asleep or stopped. A busy process is less late. */
const MAX_LAG_MS = 5000;
/** Timers run before sockets are read, so a late process needs this time to see what has arrived meanwhile. */
const CATCH_UP_MS = 100;

/**
 * Calls `run` when this process has been awake for `timeoutMs`. On macOS the monotonic clock runs during sleep, and a
 * stopped process reads no heartbeats anywhere. So the timeout is counted in steps, and one that ends very late is
 * repeated. Shorter delays count as elapsed time, so a busy process does not stretch the timeout.
 */
export function scheduleWhileAwake(clock: Clock, timeoutMs: number, run: () => void): Timer {
  let timer: Timer;
  const wait = (remainingMs: number): void => {
    const stepMs = Math.min(remainingMs, Math.ceil(timeoutMs / STEPS));
    const dueMs = clock.monotonicMs() + Math.max(0, stepMs);
    timer = clock.schedule(stepMs, () => {
      const lagMs = clock.monotonicMs() - dueMs;
      if (lagMs > MAX_LAG_MS) wait(remainingMs);
      else if (remainingMs > stepMs + lagMs) wait(remainingMs - stepMs - lagMs);
      else if (lagMs > CATCH_UP_MS) timer = clock.schedule(CATCH_UP_MS, run);
      else run();
    });
  };
  wait(timeoutMs);
  return { cancel: () => timer.cancel() };
}
