/** Goal: a coordinator remembers what happened to its groups, with the reasons, and never more than its limit. */
import { expect, test } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { consumerProtocolAssignment } from '../../../src/common/protocol/consumer-protocol.ts';
import { Writer } from '../../../src/common/protocol/writer.ts';
import { GroupEvents } from '../../../src/server/group-coordinator/group-events.ts';
import { ManualClock } from '../../support/clock.ts';
import { GroupHarness } from './harness.ts';
import { joinRequest, joinWithId } from './members.ts';

function assignment(topic: string, partitions: readonly number[]): Buffer {
  const writer = new Writer();
  writer.int16(0);
  consumerProtocolAssignment.encode(writer, 0, { assignedPartitions: [{ topic, partitions }] });
  return writer.toBuffer();
}

/** The events of a group without the random part of member ids. */
function story(harness: GroupHarness, groupId = 'group'): string[] {
  return harness.coordinator.events
    .eventsOf(groupId)
    .map(({ kind, memberId, text }) => `${kind}: ${memberId === null ? '' : 'the member '}${text}`)
    .map((line) => line.replaceAll(/client-[0-9a-f-]{36}/g, 'client-N'));
}

function stableClassicGroup(harness: GroupHarness): string {
  const { memberId, joined } = joinWithId(harness);
  harness.clock.advance(3000);
  const { generationId } = joined.now();
  const assignments = [{ memberId, assignment: assignment('orders', [0, 1]) }];
  harness
    .sync(5, { groupId: 'group', memberId, generationId, protocolType: 'consumer', protocolName: 'range', assignments })
    .now();
  return memberId;
}

test('a classic group records join, assignment, and leave with the reason that the client gave', () => {
  const harness = new GroupHarness().load();
  const memberId = stableClassicGroup(harness);
  harness
    .leave(5, { groupId: 'group', members: [{ memberId, groupInstanceId: null, reason: 'the app is closed' }] })
    .now();
  expect(story(harness)).toEqual([
    'joined: the member joins; client reason: not provided',
    'rebalance: rebalances after generation 0: client-N joins',
    'assigned: the member has 2 partitions',
    'left: the member leaves; client reason: "the app is closed"',
    'rebalance: rebalances after generation 1: client-N left',
    'empty: is empty in generation 2',
  ]);
  const assigned = harness.coordinator.events.eventsOf('group').find(({ kind }) => kind === 'assigned');
  expect(assigned).toMatchObject({ memberId, clientId: 'client', generation: 1 });
  expect(assigned?.partitions).toEqual([{ topic: 'orders', partitions: [0, 1] }]);
});

test('a member without heartbeats is removed with the time that it had', () => {
  const harness = new GroupHarness().load();
  stableClassicGroup(harness);
  harness.clock.advance(10_000);
  expect(story(harness)).toContain('expired: the member is removed: it sent no heartbeat for 10000 ms');
});

test('a member that does not rejoin in time is removed with this reason', () => {
  const harness = new GroupHarness().load();
  stableClassicGroup(harness);
  const second = harness.join(3, joinRequest({ rebalanceTimeoutMs: 5000 }));
  // The first member sends heartbeats, but does not rejoin.
  const [first] = harness.coordinator.events.eventsOf('group');
  for (let waitedMs = 0; waitedMs < 60_000; waitedMs += 5000) {
    harness.clock.advance(5000);
    harness.heartbeat(4, { groupId: 'group', memberId: first?.memberId ?? '', generationId: 1 });
  }
  expect(second.now().errorCode).toBe(0);
  expect(story(harness)).toContain('expired: the member is removed: it did not rejoin in time');
});

test('a consumer group (KIP-848) records join, epoch, assignment and leave', () => {
  const harness = new GroupHarness().load();
  const heartbeat = (memberEpoch: number) =>
    harness
      .consumerHeartbeat(1, {
        groupId: 'group',
        memberId: 'member-a',
        memberEpoch,
        ...(memberEpoch === 0
          ? { rebalanceTimeoutMs: 5000, subscribedTopicNames: ['orders'], topicPartitions: [] }
          : {}),
      })
      .now();
  heartbeat(0);
  heartbeat(1);
  heartbeat(-1);
  expect(story(harness)).toEqual([
    'joined: the member joins',
    'rebalance: is in epoch 2',
    'other: has a new target assignment for epoch 2 (uniform)',
    'assigned: the member has 4 partitions',
    'left: the member leaves',
    'empty: is empty in epoch 3',
  ]);
});

test('only the newest events are kept, each with limited texts and lists', () => {
  const events = new GroupEvents(new ManualClock(), silentLogger);
  events.add('first', 'other', 'is forgotten');
  for (let i = 0; i < 3000; i++) events.add('second', 'other', `event ${i} ${'x'.repeat(10_000)}`);
  expect(events.eventsOf('first')).toEqual([]);
  const kept = events.eventsOf('second');
  expect(kept).toHaveLength(2000);
  expect(kept.at(-1)?.text).toMatch(/^event 2999 x+…$/);
  expect(kept.at(-1)?.text.length).toBeLessThan(600);
  expect(events.eventsOf('second', kept.at(-2)?.number)).toEqual(kept.slice(-1));
});
