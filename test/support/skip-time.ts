import { onTestFinished } from 'vitest';
import { systemClock } from '../../src/common/base/clock.ts';

/** Moves the time of the brokers in this process forward until the test ends, because `startBroker` takes no clock. No timer fires sooner. */
export function skipTime(ms: number): void {
  const { nowMs, monotonicMs } = systemClock;
  Object.assign(systemClock, { nowMs: () => nowMs() + ms, monotonicMs: () => monotonicMs() + ms });
  onTestFinished(() => void Object.assign(systemClock, { nowMs, monotonicMs }));
}
