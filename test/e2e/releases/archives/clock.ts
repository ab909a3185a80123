import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { systemClock } from '../../../../src/common/base/clock.ts';

/** Sets the time of day for this process and its new children, until the test ends. The clock goes on from there. */
export function setClock(timeMs: number): void {
  const [{ now }, { nowMs }] = [Date, systemClock];
  let shiftMs = timeMs - now();
  Date.now = () => now() + shiftMs;
  systemClock.nowMs = Date.now;
  const preload = JSON.stringify(join(import.meta.dirname, 'shifted-clock.cjs'));
  vi.stubEnv('NODE_OPTIONS', `${process.env['NODE_OPTIONS'] ?? ''} --require ${preload}`);
  vi.stubEnv('ARCHIVE_CLOCK_SHIFT_MS', String(shiftMs));
  onTestFinished(() => {
    // A module that was loaded meanwhile keeps the shifted function, also for the worker's next test files.
    shiftMs = 0;
    Date.now = now;
    systemClock.nowMs = nowMs;
  });
}
