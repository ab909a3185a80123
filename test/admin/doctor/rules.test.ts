/** Goal: each check belongs to one rule. */
import { expect, test } from 'vitest';
import { RULES } from '../../../src/admin/doctor/rules/index.ts';

test('no two rules confirm the same state', () => {
  const states = RULES.flatMap(({ checkName }) => checkName ?? []);
  expect(states).toEqual([...new Set(states)]);
});
