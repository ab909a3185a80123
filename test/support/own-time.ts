import { performance } from 'node:perf_hooks';
import { type Clock, systemClock, type Timer } from '../../src/base/clock.ts';

// A test may install fake timers later.
const { nodeTiming } = performance;
const { cpuUsage } = process;

/** The processor time costs a system call, and the broker reads its clock many times for each request. */
const SAMPLE_MS = 10;

function idleAndProcessorMs(): number {
  const { user, system } = cpuUsage();
  return nodeTiming.idleTime + (user + system) / 1000;
}

/**
 * The clock `real`, without the time in which this process had work but got no processor, or was blocked by the disk. A time limit
 * then does not expire because the machine is busy. The process's own work still counts, and the time of day is not changed.
 */
export function ownTimeClock(real: Clock = systemClock, usedMs: () => number = idleAndProcessorMs): Clock {
  let sampledAtMs = real.monotonicMs();
  let sampledOwnMs = usedMs();
  let lostMs = 0;
  let latestMs = sampledAtMs;

  const monotonicMs = (): number => {
    const realMs = real.monotonicMs();
    if (realMs - sampledAtMs >= SAMPLE_MS) {
      const ownMs = usedMs();
      // Other threads add to the processor time, so it can run faster than the real time.
      lostMs += Math.max(0, realMs - sampledAtMs - (ownMs - sampledOwnMs));
      sampledAtMs = realMs;
      sampledOwnMs = ownMs;
    }
    latestMs = Math.max(latestMs, realMs - lostMs);
    return latestMs;
  };

  const schedule = (delayMs: number, run: () => void, isBackground?: boolean): Timer => {
    if (delayMs <= 0) return real.schedule(0, run, isBackground);
    const dueMs = monotonicMs() + delayMs;
    const check = (): void => {
      const leftMs = dueMs - monotonicMs();
      if (leftMs <= 0) run();
      else timer = real.schedule(leftMs, check, isBackground);
    };
    let timer = real.schedule(delayMs, check, isBackground);
    return { cancel: () => timer.cancel() };
  };

  return { nowMs: () => real.nowMs(), monotonicMs, schedule };
}
