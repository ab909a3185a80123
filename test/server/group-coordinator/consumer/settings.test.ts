/** Goal: configs of a group override those of the broker, within the limits of the broker. */

import { expect, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { defaultMembershipConfig, GroupHarness } from '../harness.ts';
import { Consumer, describeGroup } from './consumers.ts';

function heartbeatInterval(harness: GroupHarness): number {
  return harness
    .consumerHeartbeat(1, {
      groupId: 'group',
      memberId: 'a',
      memberEpoch: 0,
      rebalanceTimeoutMs: 30_000,
      subscribedTopicNames: ['orders'],
      topicPartitions: [],
    })
    .now().heartbeatIntervalMs;
}

test('the heartbeat interval comes from the group, or else from the broker', () => {
  const harness = new GroupHarness({
    consumer: { ...defaultMembershipConfig, heartbeatIntervalMs: { value: 6_000, min: 5_000, max: 15_000 } },
  }).load();
  expect(heartbeatInterval(harness)).toBe(6_000);
  harness.groupConfigs.set('group', new Map([['consumer.heartbeat.interval.ms', '7000']]));
  expect(heartbeatInterval(harness)).toBe(7_000);
  harness.groupConfigs.set('group', new Map([['consumer.heartbeat.interval.ms', '1000000']]));
  expect(heartbeatInterval(harness)).toBe(15_000);
});

test('the session timeout of the group is used', () => {
  const harness = new GroupHarness().load();
  harness.groupConfigs.set('group', new Map([['consumer.session.timeout.ms', '50000']]));
  const a = new Consumer(harness, 'a');
  a.beat();
  harness.clock.advance(49_999);
  expect(describeGroup(harness)?.members).toHaveLength(1);
  harness.clock.advance(1);
  expect(describeGroup(harness)?.members).toHaveLength(0);
});

test('with an assignment interval of 0 a new assignment is made at once', () => {
  const harness = new GroupHarness().load();
  harness.groupConfigs.set('group', new Map([['consumer.assignment.interval.ms', '0']]));
  const [a, b] = [new Consumer(harness, 'a'), new Consumer(harness, 'b')];
  a.beat();
  b.beat();
  expect(describeGroup(harness)?.groupState).toBe('Reconciling');
  expect(b.epoch).toBe(3);
});

test('members can request only the assignors of the broker; the first is the default', () => {
  const harness = new GroupHarness({ consumerAssignors: ['range'] }).load();
  new Consumer(harness, 'a').beat();
  expect(describeGroup(harness)?.assignorName).toBe('range');
  expect(new Consumer(harness, 'b', { assignor: 'uniform' }).beat()).toBe(ErrorCode.UNSUPPORTED_ASSIGNOR);
});

test('a request for the default assignor changes nothing', () => {
  const harness = new GroupHarness().load();
  const options: { assignor?: string } = {};
  const a = new Consumer(harness, 'a', options);
  a.beat();
  options.assignor = 'uniform';
  harness.clock.advance(1_000);
  a.beat();
  expect(a.epoch).toBe(2);
});

test('a request for another assignor starts a new assignment', () => {
  const harness = new GroupHarness().load();
  const options: { assignor?: string } = {};
  const a = new Consumer(harness, 'a', options);
  a.beat();
  expect(a.epoch).toBe(2);
  options.assignor = 'range';
  harness.clock.advance(1_000);
  a.beat();
  expect(a.epoch).toBe(3);
  expect(describeGroup(harness)?.assignorName).toBe('range');
});

test('a full group accepts no more members', () => {
  const harness = new GroupHarness({ consumer: { ...defaultMembershipConfig, maxSize: 1 } }).load();
  expect(new Consumer(harness, 'a').beat()).toBe(0);
  expect(new Consumer(harness, 'b').beat()).toBe(ErrorCode.GROUP_MAX_SIZE_REACHED);
});
