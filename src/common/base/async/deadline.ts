/** Waiting with a timeout: by polling, or for a promise. */
import { type Clock, sleep } from '../clock.ts';

export interface PollOptions {
  readonly clock: Clock;
  /** No check starts after this time. There is always at least one check. */
  readonly timeoutMs: number;
  /**
   * The pause between two checks, or a function of the number of earlier pauses. It ends at the deadline at the latest.
   */
  readonly pauseMs: number | ((pauses: number) => number);
  /** Replaces the clock's sleep. A client passes its own, which rejects when the client is closed. */
  readonly sleep?: (delayMs: number) => Promise<void>;
}

/** The options for checks that block by themselves, such as fetches. */
export const WITHOUT_PAUSE: Pick<PollOptions, 'pauseMs' | 'sleep'> = { pauseMs: 0, sleep: async () => {} };

/**
 * Repeats `check` until it has a result, and returns that. `undefined` and `false` mean "not yet". Returns undefined
 * after a last check at the deadline, so that the caller can report what was missing.
 * @param check gets the remaining time, which is never negative, and the number of pauses so far
 */
export async function pollUntil<T>(
  { clock, timeoutMs, pauseMs, sleep: pause = (delayMs) => sleep(clock, delayMs) }: PollOptions,
  check: (remainingMs: number, pauses: number) => Promise<T | undefined | false> | T | undefined | false,
): Promise<T | undefined> {
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  const timeLeftMs = (): number => Math.max(0, deadlineMs - clock.monotonicMs());
  for (let pauses = 0; ; pauses++) {
    const result = await check(timeLeftMs(), pauses);
    if (result !== undefined && result !== false) return result;
    const remainingMs = timeLeftMs();
    if (remainingMs === 0) return undefined;
    await pause(Math.min(typeof pauseMs === 'number' ? pauseMs : pauseMs(pauses), remainingMs));
  }
}

/**
 * Gives the result of `work`, or undefined when it takes longer than `timeoutMs`. The work goes on then, and its failure is dropped.
 * @param isBackground true when the wait must not keep the process alive
 */
export function withTimeout<T>(
  clock: Clock,
  timeoutMs: number,
  work: Promise<T>,
  isBackground = false,
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = clock.schedule(timeoutMs, () => resolve(undefined), isBackground);
    work.finally(() => timer.cancel()).then(resolve, reject);
  });
}
