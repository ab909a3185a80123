/** Goal: a pool lends memory again only after it was given back, and never to two borrowers. */
import { expect, test } from 'vitest';
import { BufferPool } from '../../../src/common/base/buffer-pool.ts';

const SIZE = 100_000;

test('memory serves again once, for a similar size', () => {
  const pool = new BufferPool();
  const first = pool.take(SIZE);
  expect(pool.take(SIZE).buffer === first.buffer).toBe(false);
  pool.release(first.subarray(10, 20));
  pool.release(first);
  expect(pool.take(10 * SIZE).buffer === first.buffer).toBe(false);
  const [again, other] = [pool.take(SIZE + 1), pool.take(SIZE)];
  expect([again.buffer === first.buffer, again.length, other.buffer === first.buffer]).toEqual([true, SIZE + 1, false]);
});

test('memory of others is never lent', () => {
  const [pool, own] = [new BufferPool(), Buffer.alloc(SIZE)];
  pool.release(own);
  expect(pool.take(SIZE).buffer === own.buffer).toBe(false);
});
