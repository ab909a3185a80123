/** Goal: many slow requests leave time for fast ones in every turn of the event loop. */

import { expect, test } from 'vitest';
import { RequestScheduler } from '../../../../src/server/broker/listeners/request-scheduler.ts';
import { ManualClock } from '../../../support/clock.ts';

/** Creates turns with a clock that also advances while work runs. */
function setUp() {
  const clock = new ManualClock();
  let workedMs = 0;
  const turns = new RequestScheduler({
    nowMs: () => clock.nowMs(),
    monotonicMs: () => clock.monotonicMs() + workedMs,
    schedule: (delayMs, run) => clock.schedule(delayMs, run),
  });
  const done: number[] = [];
  const work = (name: number, ms: number) => () => {
    workedMs += ms;
    done.push(name);
  };
  return { turns, done, work, nextTurn: () => clock.turn(), clock };
}

test('a turn is over after five milliseconds of slow work; the next turn starts at zero', () => {
  const { turns, nextTurn } = setUp();
  turns.recordTime(4);
  expect(turns.isBudgetExhausted).toBe(false);
  turns.recordTime(1);
  expect(turns.isBudgetExhausted).toBe(true);
  nextTurn();
  expect(turns.isBudgetExhausted).toBe(false);
});

test('waiting work runs in order, at least one piece per turn, and more while there is time', () => {
  const { turns, done, work, nextTurn, clock } = setUp();
  for (const [name, ms] of [100, 3, 3, 3].entries()) turns.enqueue(work(name, ms));
  nextTurn();
  expect(done).toEqual([0]);
  nextTurn();
  expect(done).toEqual([0, 1, 2]);
  nextTurn();
  expect(done).toEqual([0, 1, 2, 3]);
  nextTurn();
  expect(clock.timerCount).toBe(0);
});

test('waiting work lets new connections go first, but only for a limited number of turns', () => {
  const { turns, done, work, nextTurn } = setUp();
  turns.enqueue(work(1, 5));
  turns.enqueue(work(2, 5));
  for (let i = 0; i < 63; i++) {
    turns.onNewConnection();
    expect(turns.isBudgetExhausted).toBe(true);
    nextTurn();
  }
  expect(done).toEqual([]);
  turns.onNewConnection();
  nextTurn();
  expect(done).toEqual([1]);
  nextTurn();
  expect(done).toEqual([1, 2]);
});

test('slow and fast work alternate, so that fast work does not wait for all the slow work', () => {
  const { turns, done, work, nextTurn } = setUp();
  for (const name of [10, 11, 12]) turns.enqueue(work(name, 10), 10);
  for (const name of [1, 2, 3]) turns.enqueue(work(name, 5), 3);
  for (let i = 0; i < 6; i++) nextTurn();
  expect(done).toEqual([10, 1, 2, 11, 3, 12]);
});

test('after very slow work the next slow work waits for the same time, while fast work continues', () => {
  const { turns, done, work, nextTurn, clock } = setUp();
  turns.recordTime(200);
  nextTurn();
  expect([turns.mustWait(200), turns.mustWait(1)]).toEqual([true, false]);
  turns.enqueue(work(200, 200), 200);
  turns.enqueue(work(1, 1), 1);
  clock.advance(198);
  expect(done).toEqual([1]);
  clock.advance(2);
  nextTurn();
  expect(done).toEqual([1, 200]);
  expect(turns.mustWait(200)).toBe(true);
  clock.advance(0);
  clock.advance(200);
  expect([turns.mustWait(200), clock.timerCount]).toEqual([false, 0]);
});
