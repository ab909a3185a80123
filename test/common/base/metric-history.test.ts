/** Goal: the memory of the last 15 minutes gives back what happened, takes nothing for objects at rest, and has a limit. */
import { expect, test } from 'vitest';
import { MetricHistory, STEP_COUNT, STEP_MS } from '../../../src/common/base/metric-history.ts';

interface Counter {
  sampledStep: number;
  sum: number;
}

const FIRST = 1_000_000;

function counters(maxNotes?: number) {
  const values = new MetricHistory<Counter>(({ sum }) => [sum], maxNotes);
  return {
    values,
    add(counter: Counter, step: number, amount: number): void {
      values.beforeChange(counter, (FIRST + step) * STEP_MS);
      counter.sum += amount;
    },
    pastOf: (counter: Counter, first: number, last: number) =>
      values.read(FIRST + first, FIRST + last, (owner) => owner === counter).get(counter)?.[0],
  };
}

const newCounter = (): Counter => ({ sampledStep: 0, sum: 0 });

test('an object takes one note for each step in which it changes', () => {
  const { values, add, pastOf } = counters();
  const [busy, resting] = [newCounter(), newCounter()];
  add(resting, 0, 9);
  for (const step of [2, 2, 2, 5]) add(busy, step, 10);
  expect(values.sampleCount).toBe(3);
  expect(pastOf(busy, 1, 9)).toEqual([0, 0, 30, 30, 30]);
  expect(pastOf(busy, 1, 3)).toEqual([0, 0, 30]);
  expect(pastOf(resting, 1, 9)).toBeUndefined();
});

test('notes may come in any order of time, as when several logs are loaded', () => {
  const { add, pastOf } = counters();
  const [first, second] = [newCounter(), newCounter()];
  for (const step of [1, 4]) add(first, step, 1);
  for (const step of [0, 2]) add(second, step, 5);
  expect([pastOf(first, 0, 9), pastOf(second, 0, 9)]).toEqual([
    [0, 0, 1, 1, 1],
    [0, 5, 5],
  ]);
});

test('notes go after 15 minutes', () => {
  const { values, add } = counters();
  const counter = newCounter();
  for (let step = 0; step < 3 * STEP_COUNT; step++) add(counter, step, 1);
  expect(values.sampleCount).toBe(STEP_COUNT + 1);
});

test('5,000 busy objects stay within the limit, and keep 15 minutes in longer steps', () => {
  const { values, add, pastOf } = counters();
  const counter = newCounter();
  const all = [counter, ...Array.from({ length: 4999 }, newCounter)];
  const last = 2 * STEP_COUNT;
  for (let step = 0; step <= last; step++) for (const each of all) add(each, step, 10);
  expect(values.sampleCount).toBeLessThanOrEqual(200_000);
  expect(values.firstKnownStep).toBeLessThanOrEqual(FIRST + STEP_COUNT);
  const sums = Array.from({ length: STEP_COUNT + 1 }, (_, i) => (STEP_COUNT + i) * 10);
  expect(pastOf(counter, STEP_COUNT, last)).toEqual(sums);
});

test('objects that come and go stay within the limit, and the forgotten time is known', () => {
  const { values, add, pastOf } = counters(1000);
  const steady = newCounter();
  for (let step = 0; step < 100; step++) {
    add(steady, step, 1);
    for (let i = 0; i < 100; i++) add(newCounter(), step, 1);
    expect(values.sampleCount).toBeLessThanOrEqual(1000);
  }
  const known = values.firstKnownStep - FIRST;
  expect(known).toBeGreaterThan(80);
  expect(pastOf(steady, known, 99)).toEqual(Array.from({ length: 100 - known }, (_, i) => known + i));
});
