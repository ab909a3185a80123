/** Goal: the memory that one connection uses does not make others wait, and the total stays below its limit. */

import { expect, test } from 'vitest';
import {
  type MemoryAccount,
  type MemoryAccountOwner,
  NetworkMemory,
} from '../../../../src/server/broker/listeners/network-memory.ts';
import { ManualClock } from '../../../support/clock.ts';

const MB = 1_000_000;

/** A fake connection with its account in the network memory. */
class Peer implements MemoryAccountOwner {
  readonly account: MemoryAccount;
  readonly #clock: ManualClock;
  lastActiveMs: number;
  unreadBytes = 0;
  isPaused = false;
  reason: string | undefined;

  constructor(memory: NetworkMemory, clock: ManualClock) {
    this.#clock = clock;
    this.lastActiveMs = clock.monotonicMs();
    this.account = memory.open(this);
  }

  /** Part of a request arrives. */
  receive(bytes: number): void {
    this.lastActiveMs = this.#clock.monotonicMs();
    this.account.add(bytes);
    this.isPaused = !this.account.mayReceive();
  }

  /** The request is whole and was handled. */
  finish(): void {
    this.account.onRequestComplete();
    this.account.add(-this.account.heldBytes);
  }

  /** Sends a response that the peer does not read. */
  answer(bytes: number): void {
    this.lastActiveMs = this.#clock.monotonicMs();
    this.unreadBytes += bytes;
    this.account.add(bytes);
  }

  resumeReceiving(): void {
    this.isPaused = !this.account.mayReceive();
  }

  close(reason: string): void {
    this.reason = reason;
    this.account.close();
  }
}

function setUp(limitBytes = 100 * MB) {
  const clock = new ManualClock();
  const memory = new NetworkMemory(limitBytes, clock);
  return { clock, memory, peer: () => new Peer(memory, clock) };
}

test('a thousand connections that use their whole share leave memory for more', () => {
  const { memory, peer } = setUp(512 * MB);
  for (let i = 0; i < 1000; i++) peer().answer(memory.fairShareBytes);
  expect(memory.usedBytes).toBeLessThan(500 * MB);
});

test('small requests are read however much memory others use', () => {
  const { memory, peer } = setUp();
  while (memory.usedBytes < 99 * MB) peer().answer(3 * MB);
  const newcomer = peer();
  newcomer.receive(60_000);
  expect(newcomer.isPaused).toBe(false);
});

test('large requests are read one after another, the smallest first, when half of the memory is in use', () => {
  const { memory, peer } = setUp();
  const [first, large, small] = [peer(), peer(), peer()];
  first.receive(50 * MB);
  large.receive(20 * MB);
  small.receive(15 * MB);
  expect([first, large, small].map(({ isPaused }) => isPaused)).toEqual([false, true, true]);
  peer().answer(30 * MB - 1);
  first.finish();
  expect([large, small].map(({ isPaused }) => isPaused)).toEqual([true, false]);
  small.finish();
  expect(large.isPaused).toBe(false);
  expect(memory.usedBytes).toBeLessThan(100 * MB);
});

test('a large request that has stopped arriving is closed when another waits for memory', () => {
  const { clock, peer } = setUp();
  const [stuck, honest] = [peer(), peer()];
  stuck.receive(55 * MB);
  clock.advance(60_000);
  expect(stuck.reason).toBeUndefined();
  honest.receive(20 * MB);
  stuck.receive(1 * MB);
  clock.advance(1000);
  expect(stuck.reason).toBeUndefined();
  clock.advance(1000);
  expect(stuck.reason).toContain('stopped');
  expect(honest.isPaused).toBe(false);
  expect(clock.timerCount).toBe(0);
});

test('a response may stay unread until another connection needs the memory, then for ten seconds', () => {
  const { clock, peer } = setUp();
  const paused = peer();
  paused.answer(55 * MB);
  clock.advance(3_600_000);
  expect(paused.reason).toBeUndefined();
  const [first, second] = [peer(), peer()];
  const recent = peer();
  recent.answer(20 * MB);
  first.receive(10 * MB);
  second.receive(10 * MB);
  expect(second.isPaused).toBe(true);
  first.receive(1 * MB);
  clock.advance(1000);
  expect(paused.reason).toContain('unread');
  expect(recent.reason).toBeUndefined();
  expect(second.isPaused).toBe(false);
});

test('above the limit, connections that have used the most memory for the longest time are closed', () => {
  const { clock, memory, peer } = setUp();
  const idle = Array.from({ length: 4 }, () => peer());
  for (const one of idle) one.answer(20 * MB);
  clock.advance(5000);
  const [busy, small] = [peer(), peer()];
  small.answer(1000);
  busy.answer(25 * MB);
  expect(busy.reason).toBeUndefined();
  clock.advance(0);
  expect(memory.usedBytes).toBeLessThan(90 * MB);
  expect(idle.filter(({ reason }) => reason !== undefined)).toHaveLength(1);
  expect([busy.reason, small.reason]).toEqual([undefined, undefined]);
});

test('a large response that is sent at once closes no connection', () => {
  const { clock, peer } = setUp();
  const [other, quick] = [peer(), peer()];
  other.answer(60 * MB);
  quick.answer(50 * MB);
  quick.finish();
  clock.advance(0);
  expect(other.reason).toBeUndefined();
});
