/** Goal: a timeout does not count the time in which the process was asleep. */
import { expect, test, vi } from 'vitest';
import { scheduleWhileAwake } from '../../../../src/common/base/async/awake-timer.ts';
import { ManualClock } from '../../../support/clock.ts';

test.each([
  { awakeMs: 0, asleepMs: 0, remainingMs: 10_000 },
  { awakeMs: 0, asleepMs: 9900, remainingMs: 10_000 },
  { awakeMs: 9999, asleepMs: 3_600_000, remainingMs: 2000 },
  { awakeMs: 0, asleepMs: 3000, remainingMs: 8000 },
])('of 10 s, $remainingMs ms remain after $awakeMs ms awake and $asleepMs ms asleep', (times) => {
  const [clock, run] = [new ManualClock(), vi.fn()];
  scheduleWhileAwake(clock, 10_000, run);
  clock.advance(times.awakeMs);
  clock.freeze(times.asleepMs);
  clock.advance(times.remainingMs - 1);
  expect(run).not.toHaveBeenCalled();
  clock.advance(1);
  expect(run).toHaveBeenCalledOnce();
});

test('it can be cancelled in a later step', () => {
  const clock = new ManualClock();
  const timer = scheduleWhileAwake(clock, 10_000, () => {});
  clock.advance(5000);
  timer.cancel();
  expect(clock.timerCount).toBe(0);
});

test('the last step is shorter when the timeout is no multiple of the steps', () => {
  const [clock, run] = [new ManualClock(), vi.fn()];
  scheduleWhileAwake(clock, 11, run);
  clock.advance(11);
  expect(run).toHaveBeenCalledOnce();
});
