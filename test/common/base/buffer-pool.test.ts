/** Goal: a pool lends memory again only after it was given back, and never to two borrowers. */
import { expect, test } from 'vitest';
import { BufferPool } from '../../../src/common/base/buffer-pool.ts';

test('a buffer is lent again only after it was given back', () => {
  const pool = new BufferPool();
  const first = pool.allocate(100_000);
  const second = pool.allocate(100_000);
  expect(second.buffer).not.toBe(first.buffer);
  pool.release(first.subarray(10, 20));
  pool.release(first);
  expect(pool.freeBytes).toBe(131_072);
  expect(pool.allocate(1_000_000).buffer).not.toBe(first.buffer);
  const again = pool.allocate(70_000);
  expect(again.buffer).toBe(first.buffer);
  expect(again.length).toBe(70_000);
  expect(pool.allocate(70_000).buffer).not.toBe(first.buffer);
});

test('foreign and small buffers are left to the garbage collector', () => {
  const pool = new BufferPool();
  const foreign = Buffer.alloc(100_000);
  const small = pool.allocate(100);
  pool.release(foreign);
  pool.release(small);
  expect(pool.freeBytes).toBe(0);
  expect([foreign.length, small.length]).toEqual([100_000, 100]);
});

test('buffers above the limit and very large buffers are released to the system at once', () => {
  const pool = new BufferPool(200_000);
  const lent = [pool.allocate(100_000), pool.allocate(100_000), pool.allocate(5_000_000)];
  for (const buffer of lent) pool.release(buffer);
  expect(pool.freeBytes).toBe(131_072);
  // A buffer whose memory was released has length 0.
  expect(lent.map((buffer) => buffer.length)).toEqual([100_000, 0, 0]);
});
