/** Goal: in a test, no time limit of the product counts the time in which the process could not run. */
import { expect, test } from 'vitest';
import { systemClock } from '../../src/common/base/clock.ts';
import { ManualClock } from '../support/clock.ts';
import { loadTolerantClock } from '../support/load-tolerant-clock.ts';
import { until } from '../support/wait.ts';

test('a timer waits again for the time without CPU, and can be cancelled meanwhile', () => {
  const real = new ManualClock();
  let usedMs = 0;
  const clock = loadTolerantClock(real, () => usedMs);
  const fired: string[] = [];
  clock.schedule(100, () => fired.push('kept'));
  const cancelled = clock.schedule(100, () => fired.push('cancelled'));
  usedMs += 30;
  real.advance(100);
  expect(fired).toEqual([]);
  cancelled.cancel();
  usedMs += 70;
  real.advance(70);
  expect(fired).toEqual(['kept']);
  expect(clock.nowMs()).toBe(real.nowMs());
});

test('the work of other threads does not let the time run faster', () => {
  const real = new ManualClock(0);
  const clock = loadTolerantClock(real, () => 3 * real.monotonicMs());
  real.advance(100);
  expect(clock.monotonicMs()).toBe(100);
});

test('the time does not stand still after a stall, so a test that skips exactly to a limit has reached it', () => {
  const real = new ManualClock(0);
  const clock = loadTolerantClock(real, () => 0);
  real.advance(9.1);
  let previousMs = clock.monotonicMs();
  // The second reading finds that the process has not run since the start.
  for (let readings = 0; readings < 20; readings++) {
    real.advance(1);
    const nowMs = clock.monotonicMs();
    expect(nowMs + 15_000 - previousMs).toBeGreaterThan(15_000);
    previousMs = nowMs;
  }
});

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

test("the product's monotonic time, which expires sessions, leaves out the time in which the process is blocked", () => {
  const behindMs = (): number => performance.now() - systemClock.monotonicMs();
  const beforeMs = behindMs();
  // The machine's clock never falls behind. Other threads may work during a pause, so one pause need not be enough.
  for (let pauses = 0; pauses < 500 && behindMs() - beforeMs < 100; pauses++) block(20);
  expect(behindMs() - beforeMs).toBeGreaterThanOrEqual(100);
});

test("a timer of the product's own clock waits for that time, too", async () => {
  const isOvertaken = (): Promise<boolean> =>
    new Promise((resolve) => {
      systemClock.schedule(50, () => resolve(false));
      // With the machine's timers, both are due after the pause, and this one comes second.
      setTimeout(() => resolve(true), 60);
      block(100);
    });
  await until('a later timer of the machine comes first', isOvertaken);
});
