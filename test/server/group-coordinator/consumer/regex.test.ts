/** Goal: a member can subscribe with a pattern. Matching topics, also new ones, are found without delaying heartbeats. */
import { expect, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { TopicSearch } from '../../../../src/server/group-coordinator/consumer/topics/topic-regex.ts';
import { GroupHarness } from '../harness.ts';
import { Consumer, describeGroup, recordTypes, settle } from './consumers.ts';

/** Runs the turn of the event loop in which the coordinator resolves patterns. */
const resolve = (harness: GroupHarness): void => harness.clock.advance(0);

test('a pattern is resolved after the heartbeat, and the next heartbeat returns its partitions', () => {
  const harness = new GroupHarness().load();
  const a = new Consumer(harness, 'a', { regex: 'pay.*' });
  expect(a.beat()).toBe(0);
  expect(a.epoch).toBe(1);
  expect(a.partitions).toEqual([]);
  expect(recordTypes(harness, 0)).toEqual([5, 8]);
  resolve(harness);
  expect(recordTypes(harness, 1)).toEqual([16, 3]);
  harness.clock.advance(1_000);
  expect(a.beat()).toBe(0);
  expect(a.epoch).toBe(2);
  expect(a.partitions).toEqual(['payments-0', 'payments-1']);
  expect(describeGroup(harness)?.members[0]).toMatchObject({ subscribedTopicRegex: 'pay.*', subscribedTopicNames: [] });
});

test('new topics are found, but topics are searched at most every ten seconds', () => {
  const harness = new GroupHarness().load();
  const a = new Consumer(harness, 'a', { regex: 'pay.*' });
  settle(harness, a);
  expect(a.partitions).toEqual(['payments-0', 'payments-1']);
  harness.topics.set('payouts', { id: `${'q'.repeat(21)}A`, partitions: 1 });
  settle(harness, a);
  expect(a.partitions).toEqual(['payments-0', 'payments-1']);
  harness.clock.advance(8_000);
  settle(harness, a);
  expect(a.partitions).toEqual(['payments-0', 'payments-1', 'payouts-0']);
});

test('an invalid pattern is rejected', () => {
  const harness = new GroupHarness().load();
  const bad = new Consumer(harness, 'b', { regex: '(' });
  expect(bad.beat()).toBe(ErrorCode.INVALID_REGULAR_EXPRESSION);
  expect(harness.log).toEqual([]);
});

test.each([
  ['of the maximum length', 'a'.repeat(4096), 0],
  ['too long', 'a'.repeat(4097), ErrorCode.INVALID_REGULAR_EXPRESSION],
  ['short, but long with its repetitions', 'x{1000}'.repeat(10), ErrorCode.INVALID_REGULAR_EXPRESSION],
  ['with a long part that is repeated', `(${'ab'.repeat(100)}){100}`, ErrorCode.INVALID_REGULAR_EXPRESSION],
  [
    'with a quoted parenthesis in front of a repetition',
    `(${'a'.repeat(900)}\\Q)\\E){9}`,
    ErrorCode.INVALID_REGULAR_EXPRESSION,
  ],
  ['with a parenthesis in a class', `(${'a'.repeat(900)}[)]b){9}`, ErrorCode.INVALID_REGULAR_EXPRESSION],
  ['for ids and dates', '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\\.\\d{4}-\\d{2}-\\d{2}', 0],
])('a pattern that takes too long to compile is rejected, any other is accepted: %s', (_what, regex, expected) => {
  const harness = new GroupHarness().load();
  expect(new Consumer(harness, 'a', { regex }).beat()).toBe(expected);
});

test('many topics are searched in several turns, with the same result', () => {
  const names = Array.from({ length: 100 }, (_, i) => `topic-${i}`);
  const search = new TopicSearch(['topic-1.*', '.*-2'], names);
  let turns = 1;
  while (!search.resume(() => true)) turns++;
  expect(turns).toBe(2 * names.length + 1);
  expect(search.matching.get('topic-1.*')).toHaveLength(11);
  expect(search.matching.get('.*-2')).toEqual(['topic-2']);
});

test('a pattern is deleted when its last subscriber leaves', () => {
  const harness = new GroupHarness().load();
  const [a, b] = [new Consumer(harness, 'a', { regex: 'pay.*' }), new Consumer(harness, 'b', { regex: 'pay.*' })];
  settle(harness, a, b);
  expect([a.partitions.length, b.partitions.length]).toEqual([1, 1]);
  b.leave();
  expect(recordTypes(harness, -1)).toEqual([8, 7, 5, 3]);
  settle(harness, a);
  expect(a.partitions).toEqual(['payments-0', 'payments-1']);
  a.leave();
  expect(recordTypes(harness, -1)).toEqual([8, 7, 5, 16, 3, 6]);
});

test('a pattern that another member already uses is resolved at once', () => {
  const harness = new GroupHarness().load();
  const options: { topics: string[]; regex?: string } = { topics: ['orders'] };
  const [a, b] = [new Consumer(harness, 'a', { regex: 'pay.*' }), new Consumer(harness, 'b', options)];
  settle(harness, a, b);
  expect(b.partitions).toHaveLength(4);
  const epoch = describeGroup(harness)?.groupEpoch ?? 0;
  options.regex = 'pay.*';
  harness.clock.advance(1_000);
  expect(b.beat()).toBe(0);
  expect(describeGroup(harness)?.groupEpoch).toBe(epoch + 1);
  expect(b.partitions).toEqual([]);
  settle(harness, a, b);
  expect([a.partitions.length, b.partitions.length]).toEqual([1, 1]);
});
