/** Goal: a deadline moves by the time in which the client is paused during its call, and no further. */
import { expect, test } from 'vitest';
import type { ClientConfig } from '../../src/client/client-config.ts';
import { ThrottleTracker } from '../../src/client/connections/throttle.ts';
import { ManualClock } from '../support/clock.ts';

test('overlapping pauses count once, and past ones not at all', () => {
  const clock = new ManualClock(0);
  const throttle = new ThrottleTracker(clock, { clientId: 'mine', throttledTimeoutMs: 60_000 } as ClientConfig);
  const pause = (id: number, ms: number) =>
    throttle.record({ id, host: 'broker', port: id, rack: null }, 'Produce', ms);
  const deadline = throttle.deadline(10_000);
  pause(1, 4000);
  pause(2, 5000);
  expect(deadline()).toBe(15_000);
  expect(throttle.describe()).toContain('producer_byte_rate');
  clock.advance(7000);
  expect(throttle.isActive).toBe(false);
  expect(throttle.deadline(10_000)()).toBe(17_000);
  pause(1, 59_000);
  expect(deadline()).toBe(60_000);
});
