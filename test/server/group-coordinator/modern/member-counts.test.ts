/** Goal: the counts of a group follow its members, and a decision can see them after a change without making it. */
import { expect, test } from 'vitest';
import { MemberCounts } from '../../../../src/server/group-coordinator/modern/member-counts.ts';

test('a key is counted until its last member has changed or left', () => {
  const byTopic = new MemberCounts((topics: string[]) => topics);
  byTopic.replace(undefined, ['a', 'b']);
  byTopic.replace(undefined, ['b']);
  expect(Object.fromEntries(byTopic.countsAfter([['a', 'b'], undefined], ['b', 'c']))).toEqual({ b: 2, c: 1 });
  expect(Object.fromEntries(byTopic.counts)).toEqual({ a: 1, b: 2 });
  byTopic.replace(['a', 'b'], ['a']);
  byTopic.replace(['b'], undefined);
  expect(Object.fromEntries(byTopic.counts)).toEqual({ a: 1 });
});
