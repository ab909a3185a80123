/** Goal: a timeout does not count the time in which the process was asleep, and a busy process does not stretch it. */
import { expect, test, vi } from 'vitest';
import { scheduleWhileAwake } from '../../../../src/common/base/async/awake-timer.ts';
import { ManualClock } from '../../../support/clock.ts';

test.each([
  { awakeMs: 0, asleepMs: 0, remainingMs: 10_000 },
  { awakeMs: 0, asleepMs: 9900, remainingMs: 10_000 },
  { awakeMs: 9999, asleepMs: 3_600_000, remainingMs: 2000 },
  { awakeMs: 0, asleepMs: 7001, remainingMs: 10_000 },
  { awakeMs: 0, asleepMs: 7000, remainingMs: 3000 },
  { awakeMs: 0, asleepMs: 3000, remainingMs: 7000 },
  // It reads the heartbeats that have arrived meanwhile.
  { awakeMs: 9999, asleepMs: 3000, remainingMs: 100 },
  { awakeMs: 9999, asleepMs: 102, remainingMs: 100 },
  { awakeMs: 7999, asleepMs: 3000, remainingMs: 100 },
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

test.each([300, 900, 1500])(
  'a process whose timers are all %d ms late ends a timeout one delay late at most',
  (lagMs) => {
    const [manual, run] = [new ManualClock(), vi.fn()];
    const clock = {
      nowMs: () => manual.nowMs(),
      monotonicMs: () => manual.monotonicMs(),
      schedule: (delayMs: number, due: () => void) => manual.schedule(delayMs > 100 ? delayMs + lagMs : delayMs, due),
    };
    scheduleWhileAwake(clock, 5000, run);
    manual.advance(4999);
    expect(run).not.toHaveBeenCalled();
    manual.advance(lagMs + 101);
    expect(run).toHaveBeenCalledOnce();
  },
);

test('it can be cancelled while it catches up', () => {
  const clock = new ManualClock();
  const timer = scheduleWhileAwake(clock, 1000, () => {});
  clock.freeze(3000);
  clock.advance(0);
  timer.cancel();
  expect(clock.timerCount).toBe(0);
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
