/** Goal: parallel requests to a rate-limited registry share its pauses, and its progress. */
import { expect, test } from 'vitest';
import { BackPressure, MAX_WAIT_MS } from '../../src/schema-registry/sources/back-pressure.ts';
import { ManualClock } from '../support/clock.ts';

test('a request waits on while the registry accepts others', () => {
  const clock = new ManualClock();
  const [pressure, startMs] = [new BackPressure(clock, new AbortController().signal), clock.monotonicMs()];
  clock.advance(MAX_WAIT_MS);
  expect(pressure.pause(startMs, 1000)).toBe(false);
  pressure.onAccepted();
  expect(pressure.pause(startMs, 1000)).toBe(true);
});

test('a shorter Retry-After does not end a longer one', async () => {
  const clock = new ManualClock();
  const pressure = new BackPressure(clock, new AbortController().signal);
  for (const retryAfterMs of [5000, 1000]) pressure.pause(clock.monotonicMs(), retryAfterMs);
  clock.advance(4999);
  const ready = pressure.ready();
  expect(await Promise.race([ready, 'paused'])).toBe('paused');
  clock.advance(1);
  await ready;
});
