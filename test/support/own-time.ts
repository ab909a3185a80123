import { performance } from 'node:perf_hooks';
import { type Clock, systemClock, type Timer } from '../../src/base/clock.ts';

// A test may install fake timers later.
const { nodeTiming } = performance;
const { cpuUsage } = process;

/** Reading the CPU time costs a system call, and the broker reads its clock many times for each request. */
const SAMPLE_MS = 10;

function idleAndProcessorMs(): number {
  const { user, system } = cpuUsage();
  return nodeTiming.idleTime + (user + system) / 1000;
}

/**
 * Wraps `real` to exclude the time in which this process waited for a CPU or was blocked by the disk, so that timeouts
 * do not expire just because the machine is busy. The process's own work still counts, and the wall-clock time is
 * unchanged.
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
      // Other threads add to the CPU time, so it can advance faster than real time.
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
