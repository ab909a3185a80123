/**
 * Goal: a waiting request is answered exactly once, when it is ready or its time is up. When its connection closes, it is
 * dropped.
 */

import { expect, test } from 'vitest';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import type { PeerChannel } from '../../../../src/server/broker/listeners/connection-info.ts';
import { Purgatory } from '../../../../src/server/broker/partitions/purgatory.ts';
import { ManualClock } from '../../../support/clock.ts';

class Waiting {
  isReadyNow = false;
  completions: boolean[] = [];

  isReady(): boolean {
    return this.isReadyNow;
  }

  complete(isExpired: boolean): void {
    this.completions.push(isExpired);
  }
}

const microtasks = () => new Promise<void>((resolve) => queueMicrotask(resolve));

test('a request that is ready is answered at once and not kept', () => {
  const purgatory = new Purgatory(new ManualClock(), silentLogger);
  const waiting = new Waiting();
  waiting.isReadyNow = true;
  purgatory.tryCompleteElseWatch(waiting, [{}], 1000);
  expect(waiting.completions).toEqual([false]);
  expect(purgatory.size).toBe(0);
});

test('a request that waits on several keys is answered once, when it is ready and a key is touched', async () => {
  const clock = new ManualClock();
  const purgatory = new Purgatory(clock, silentLogger);
  const [a, b] = [{}, {}];
  const waiting = new Waiting();
  purgatory.tryCompleteElseWatch(waiting, [a, b], 1000);
  purgatory.checkAndComplete(a);
  await microtasks();
  expect(waiting.completions).toEqual([]);
  waiting.isReadyNow = true;
  purgatory.checkAndComplete(a);
  purgatory.checkAndComplete(b);
  expect(waiting.completions).toEqual([]);
  await microtasks();
  expect(waiting.completions).toEqual([false]);
  expect(clock.timerCount).toBe(0);
  expect(purgatory.size).toBe(0);
});

test('a request whose time is up is answered as expired', () => {
  const clock = new ManualClock();
  const purgatory = new Purgatory(clock, silentLogger);
  const waiting = new Waiting();
  purgatory.tryCompleteElseWatch(waiting, [{}], 500);
  clock.advance(499);
  expect(waiting.completions).toEqual([]);
  clock.advance(1);
  expect(waiting.completions).toEqual([true]);
});

test('a request whose connection has closed is dropped without an answer', () => {
  const clock = new ManualClock();
  const purgatory = new Purgatory(clock, silentLogger);
  let close = (): void => {};
  const link: PeerChannel = {
    isConnected: () => true,
    onClose: (run) => {
      close = run;
      return () => {};
    },
  };
  const waiting = new Waiting();
  purgatory.tryCompleteElseWatch(waiting, [{}], 500, link);
  close();
  clock.advance(1000);
  expect(waiting.completions).toEqual([]);
  expect(purgatory.size).toBe(0);
});

test('a shutdown answers all waiting requests', () => {
  const purgatory = new Purgatory(new ManualClock(), silentLogger);
  const all = [new Waiting(), new Waiting()];
  const key = {};
  for (const waiting of all) purgatory.tryCompleteElseWatch(waiting, [key], 500);
  purgatory.completeAll();
  expect(all.map(({ completions }) => completions)).toEqual([[true], [true]]);
});
