import { performance } from 'node:perf_hooks';
import { afterAll, beforeAll } from 'vitest';
import { type Clock, systemClock } from '../../src/common/base/clock.ts';
import { ManualClock } from './clock.ts';

/** Small against any timeout, so that a response on its way through the loopback interface arrives first. */
const IDLE_STEP_MS = 20;
/** Node's names for a pending file operation, name lookup, connect or write. */
const PENDING_IO = /Req|ConnectWrap|WriteWrap/;

/**
 * A clock for the tests of one file, whose timeouts expire about 15 times sooner. It runs fast while the process has nothing to do, and
 * stands still while the process is paused or waits for a CPU. Give it to every broker and client, all of them in this process.
 */
export function fastForwardClock(): Clock {
  const manual = new ManualClock(Date.now());
  let idleMs = 0;
  let ticker: NodeJS.Timeout | undefined;
  const tick = (): void => {
    const hasSlept = performance.nodeTiming.idleTime - idleMs > 0.3;
    idleMs = performance.nodeTiming.idleTime;
    const isIdle = hasSlept && !process.getActiveResourcesInfo().some((name) => PENDING_IO.test(name));
    manual.advance(isIdle ? IDLE_STEP_MS : 1);
  };
  beforeAll(() => {
    ticker = setInterval(tick, 1);
  });
  afterAll(() => clearInterval(ticker));
  return {
    nowMs: () => Math.floor(manual.nowMs()),
    monotonicMs: () => manual.monotonicMs(),
    schedule: (delayMs, run, isBackground) =>
      delayMs > 0 ? manual.schedule(delayMs, run) : systemClock.schedule(0, run, isBackground),
  };
}
