/** Goal: `pollUntil` and `withTimeout` end at their time limit, and leave no timer behind. */
import { expect, test } from 'vitest';
import { type PollOptions, pollUntil, withTimeout } from '../../../src/common/base/async/deadline.ts';
import { ManualClock } from '../../support/clock.ts';

function polling(timeoutMs: number, pauseMs: PollOptions['pauseMs']) {
  const clock = new ManualClock();
  return { clock, timeoutMs, pauseMs, sleep: async (delayMs: number) => clock.advance(delayMs) };
}

async function looksOf(timeoutMs: number, pauseMs: PollOptions['pauseMs']): Promise<number[]> {
  const left: number[] = [];
  expect(await pollUntil(polling(timeoutMs, pauseMs), (leftMs) => void left.push(leftMs))).toBeUndefined();
  return left;
}

test('the last look is at the deadline, and there is always one', async () => {
  expect(await looksOf(250, 100)).toEqual([250, 150, 50, 0]);
  expect(await looksOf(0, 100)).toEqual([0]);
  expect(await looksOf(-5, 100)).toEqual([0]);
});

test('pauses may grow', async () => {
  expect(await looksOf(100, (pauses) => 10 * 2 ** pauses)).toEqual([100, 90, 70, 30, 0]);
});

test.each([0, '', null, true])('%j is a result, unlike false', async (result) => {
  const endless = polling(Number.POSITIVE_INFINITY, 10);
  expect(await pollUntil(endless, async (_, pauses) => pauses === 3 && result)).toBe(result);
});

test('a look that outlasts the deadline is the last one', async () => {
  const slow = polling(100, 10);
  let looks = 0;
  await pollUntil(slow, () => slow.clock.advance(100 + looks++) as undefined);
  expect(looks).toBe(1);
});

test('a failure of a look or of a pause ends the wait', async () => {
  const fail = () => Promise.reject(new Error('closed'));
  await expect(pollUntil(polling(100, 10), fail)).rejects.toThrow('closed');
  await expect(pollUntil({ ...polling(100, 10), sleep: fail }, () => false)).rejects.toThrow('closed');
});

test('within gives the result, the failure or nothing', async () => {
  const clock = new ManualClock();
  expect(await withTimeout(clock, 100, Promise.resolve(1))).toBe(1);
  await expect(withTimeout(clock, 100, Promise.reject(new Error('early')))).rejects.toThrow('early');
  expect(clock.timerCount).toBe(0);
  const late = withTimeout(
    clock,
    100,
    new Promise((_, reject) => clock.schedule(200, () => reject(new Error('late')))),
  );
  clock.advance(200);
  expect(await late).toBeUndefined();
});
