/** Goal: in a test, no time limit of the product counts the time in which the process could not run. */
import { expect, test } from 'vitest';
import { systemClock } from '../../src/base/clock.ts';
import { ManualClock } from '../support/clock.ts';
import { ownTimeClock } from './own-time.ts';

test('a timer waits again for the time without a processor, and can be cancelled meanwhile', () => {
  const real = new ManualClock();
  let usedMs = 0;
  const clock = ownTimeClock(real, () => usedMs);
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
  const clock = ownTimeClock(real, () => 3 * real.monotonicMs());
  real.advance(100);
  expect(clock.monotonicMs()).toBe(100);
});

test("the product's own clock leaves out the time in which the process is blocked", () => {
  const behindMs = (): number => performance.now() - systemClock.monotonicMs();
  const beforeMs = behindMs();
  const cell = new Int32Array(new SharedArrayBuffer(4));
  // The machine's clock never falls behind. Other threads may work during a pause, so one pause need not be enough.
  for (let pauses = 0; pauses < 200 && behindMs() - beforeMs < 100; pauses++) Atomics.wait(cell, 0, 0, 20);
  expect(behindMs() - beforeMs).toBeGreaterThanOrEqual(100);
});
