/** Goal: a bounded map evicts the key that was set longest ago, and only when it is full. */
import { expect, test } from 'vitest';
import { setNewest } from '../../../src/common/base/get-or-insert.ts';

test('a key that is set again becomes the newest, and evicts nothing', () => {
  const map = new Map<string, number>();
  const evicted = ['a', 'b', 'a', 'c'].map((key, value) => setNewest(map, key, value, 2));
  expect(evicted).toEqual([undefined, undefined, undefined, 1]);
  expect([...map].flat()).toEqual(['a', 2, 'c', 3]);
});
