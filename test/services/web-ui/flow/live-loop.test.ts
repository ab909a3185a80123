/** Goal: a live screen goes on soon after an update that has waited for a dead broker, and pauses after one that was busy. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { EventStream } from '../../../../src/http/route.ts';
import { RefreshingCache } from '../../../../src/services/web-ui/clients/refreshing-cache.ts';
import type { WebUiContext } from '../../../../src/services/web-ui/context.ts';
import { LiveLoop } from '../../../../src/services/web-ui/live-loop.ts';
import { LoadLimit } from '../../../../src/services/web-ui/load-limit.ts';
import { RateTracker } from '../../../../src/services/web-ui/rates.ts';
import { TopicGroups } from '../../../../src/services/web-ui/topics/topic-groups.ts';
import { ManualClock } from '../../../support/clock.ts';

/** Each update takes five seconds, and `cpuMs` of CPU time. Clients keep the process busy for the fraction `otherLoad` of all time. */
function slowUpdates(cpuMs: number, otherLoad = 0) {
  const clock = new ManualClock(0);
  const startsMs: number[] = [];
  const spy = vi.spyOn(process, 'cpuUsage').mockImplementation(() => ({
    user: 1000 * (startsMs.length * cpuMs + clock.monotonicMs() * otherLoad),
    system: 0,
  }));
  onTestFinished(() => spy.mockRestore());
  const update = async (): Promise<number> => {
    startsMs.push(clock.monotonicMs());
    // The clock cannot advance inside one of its timers.
    await Promise.resolve();
    clock.advance(5000);
    return startsMs.length;
  };
  /** The pause after the second update, in whole seconds. */
  const pauseSeconds = async (poll?: () => unknown): Promise<number> => {
    while (startsMs.length < 3) {
      await nextTurn();
      clock.advance(1000);
      poll?.();
    }
    return ((startsMs[2] ?? 0) - (startsMs[1] ?? 0) - 5000) / 1000;
  };
  return { clock, update, pauseSeconds };
}

test.each([
  ['has waited', 0, 0, 4],
  ['has waited beside busy clients', 0, 0.5, 4],
  ['was busy for two seconds', 2000, 0, 20],
  ['was busy for two seconds beside busy clients', 2000, 0.5, 20],
])('the pause depends on the CPU time of an update of five seconds that %s', async (_, cpuMs, otherLoad, seconds) => {
  const { clock, update, pauseSeconds } = slowUpdates(cpuMs, otherLoad);
  const loop = new LiveLoop({ clock } as unknown as WebUiContext, async () => void (await update()));
  loop.add({ onClose: () => {} } as unknown as EventStream);
  expect(await pauseSeconds()).toBe(seconds);
});

test('the cache behind Flow has the same limit', async () => {
  const { clock, update, pauseSeconds } = slowUpdates(2000, 0.5);
  const cache = new RefreshingCache(clock, update);
  expect(await pauseSeconds(() => cache.get())).toBe(20);
});

test('the groups of the topics have the same limit', async () => {
  const { clock, update, pauseSeconds } = slowUpdates(2000, 0.5);
  const admin = () => update().then(() => Promise.reject(new Error('no broker')));
  const groups = new TopicGroups({ clock, admin } as unknown as WebUiContext);
  expect(await pauseSeconds(() => groups.cached)).toBe(21);
});

test('a new viewer gets a value during a long pause', async () => {
  const { clock, update } = slowUpdates(5000);
  const cache = new RefreshingCache(clock, update);
  await cache.warmUp();
  await nextTurn();
  clock.advance(40_000);
  await cache.warmUp();
  await nextTurn();
  expect(await cache.get()).toBe(2);
});

test.each([
  [20_000, 50],
  [200_000, 0],
])('after a pause of %i ms, the rate of 1,000 records is %i', (pauseMs, rate) => {
  const rates = new RateTracker(5000);
  rates.sample('orders', 0, 0);
  expect(rates.sample('orders', 1000, pauseMs)).toBe(rate);
});

test('a busy moment before an update is not taken for the load of clients', () => {
  const { clock } = slowUpdates(0, 1);
  const limit = new LoadLimit(clock);
  clock.advance(10);
  limit.startUpdate();
  clock.advance(1000);
  expect(limit.endUpdate()).toBe(10_000);
});
