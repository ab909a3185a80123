import { performance } from 'node:perf_hooks';
import type { Clock, Timer } from '../../src/common/base/clock.ts';

// A test may install fake timers later.
const { nodeTiming } = performance;
const { cpuUsage } = process;

/** Reading the CPU time costs a system call, and the broker reads its clock many times for each request. */
const SAMPLE_MS = 10;
/** The clock slows down to make up for a stall, but never stops: with a time that stands still, `t + n - t` can round to less than `n`. */
const MIN_RATE = 0.001;

function idleAndCpuMs(): number {
  const { user, system } = cpuUsage();
  return nodeTiming.idleTime + (user + system) / 1000;
}

/**
 * Wraps `real` to exclude the time in which this process waited for a CPU or was blocked by the disk, so that timeouts
 * do not expire just because the machine is busy. The process's own work still counts, and the wall-clock time is
 * unchanged.
 */
export function loadTolerantClock(real: Clock, usedMs: () => number = idleAndCpuMs): Clock {
  let sampledAtMs = real.monotonicMs();
  let sampledProcessMs = usedMs();
  let stalledMs = 0;
  let latestMs = sampledAtMs;
  let latestRealMs = sampledAtMs;

  const monotonicMs = (): number => {
    const realMs = real.monotonicMs();
    if (realMs - sampledAtMs >= SAMPLE_MS) {
      const processMs = usedMs();
      // Other threads add to the CPU time, so it can advance faster than real time.
      stalledMs += Math.max(0, realMs - sampledAtMs - (processMs - sampledProcessMs));
      sampledAtMs = realMs;
      sampledProcessMs = processMs;
    }
    latestMs = Math.max(latestMs + (realMs - latestRealMs) * MIN_RATE, realMs - stalledMs);
    latestRealMs = realMs;
    return latestMs;
  };

  const schedule = (delayMs: number, run: () => void, isBackground?: boolean): Timer => {
    if (delayMs <= 0) return real.schedule(0, run, isBackground);
    const dueMs = monotonicMs() + delayMs;
    const check = (): void => {
      const remainingMs = dueMs - monotonicMs();
      if (remainingMs <= 0) run();
      else timer = real.schedule(remainingMs, check, isBackground);
    };
    let timer = real.schedule(delayMs, check, isBackground);
    return { cancel: () => timer.cancel() };
  };

  return { nowMs: () => real.nowMs(), monotonicMs, schedule };
}
