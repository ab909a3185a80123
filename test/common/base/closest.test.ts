/** Goal: a suggested name looks like the one that was typed. */
import { expect, test } from 'vitest';
import { closestName } from '../../../src/common/base/text/closest.ts';

test.each([
  ['ordres', 'orders'],
  ['ord', 'orders'],
  ['baz', 'bar'],
  ['foo', undefined],
  ['zz', undefined],
])('the closest name to %s is %s', (word, meant) => {
  expect(closestName(word, ['a', 'bar', 'orders'])).toBe(meant);
});

test('a short name with two of the same letters is no suggestion', () => {
  expect(closestName('nope', ['eph'])).toBeUndefined();
});
