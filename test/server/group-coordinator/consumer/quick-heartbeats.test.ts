/** Goal: a KIP-848 member of a test broker loses nothing when its heartbeat times out, and then gets a longer interval. */
import { expect, test } from 'vitest';
import { ErrorCode } from '../../../../src/common/protocol/error-codes.ts';
import { groupId, Harness, PROTOCOLS } from '../connected-harness.ts';
import { defaultMembershipConfig } from '../harness.ts';

const QUICK = { value: 100, min: 100, max: 15_000 };

function setUp(hasQuickHeartbeats = true, membership = {}) {
  const assignmentIntervalMs = { value: 0, min: 0, max: 0 };
  const consumer = { ...defaultMembershipConfig, heartbeatIntervalMs: QUICK, assignmentIntervalMs, ...membership };
  const harness = new Harness({ hasQuickHeartbeats, consumer });
  let close = harness.connect();
  PROTOCOLS.consumer(harness, 'a');
  const topicId = harness.topics.get('orders')?.id ?? '';
  return {
    harness,
    reconnect(closer = 'client') {
      if (closer !== 'nobody') close(closer);
      close = harness.connect();
    },
    close: () => close(),
    /** As librdkafka, it reports its partitions only to acknowledge an assignment. */
    heartbeat(memberEpoch: number, owned?: number[]) {
      close.use();
      const topicPartitions = owned ? [{ topicId, partitions: owned }] : null;
      const response = harness.consumerHeartbeat(1, { groupId, memberId: 'a', memberEpoch, topicPartitions }).now();
      return { ...response, partitions: response.assignment?.topicPartitions[0]?.partitions.toSorted() };
    },
    grow: (partitions: number) => harness.topics.set('orders', { id: topicId, partitions }),
    join(memberId: string) {
      harness.connect('other');
      PROTOCOLS.consumer(harness, memberId);
    },
  };
}

test('a member gets the epoch and the partitions of a lost response again, once for each connection', () => {
  const { heartbeat, reconnect, grow } = setUp();
  grow(5);
  expect(heartbeat(2)).toMatchObject({ memberEpoch: 3, heartbeatIntervalMs: 100 });
  for (const _ of ['is lost too', 'arrives']) {
    reconnect();
    expect(heartbeat(2)).toMatchObject({ memberEpoch: 3, partitions: [0, 1, 2, 3, 4], heartbeatIntervalMs: 3500 });
  }
  expect(heartbeat(3)).toMatchObject({ errorCode: 0, assignment: null, heartbeatIntervalMs: 3500 });
  expect(heartbeat(2).errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH);
});

test.each([
  ['running', 'other', 40_000, true],
  ['running', 'client', 40_000, true],
  ['none', 'other', 11_200, false],
  ['lost-all', 'other', 4200, false],
  ['none', 'client', 1200, false],
] as const)(
  'with the sign %s, when "%s" joins, a member has %d ms, and then stays: %s',
  (sign, clientId, graceMs, stays) => {
    const { harness, close } = setUp();
    harness.clientSign = sign;
    close();
    harness.connect(clientId);
    PROTOCOLS.consumer(harness, 'b');
    const results = [graceMs - 1, 1].map((timeMs) => {
      harness.clock.advance(timeMs);
      return harness.has('a');
    });
    expect(results).toEqual([true, stays]);
    const { disconnectedMembers } = harness.coordinator.runtime.stateFor(groupId);
    expect(disconnectedMembers?.livenessOf({ groupId, memberId: 'a' })).toBe('in-session');
  },
);

test.each(['client', 'nobody'])('a member learns of a lost revocation when %s has closed its connection', (closer) => {
  const { heartbeat, reconnect, join } = setUp();
  join('b');
  const { partitions } = heartbeat(2);
  reconnect(closer);
  expect(partitions).toHaveLength(2);
  expect(heartbeat(2)).toMatchObject({ memberEpoch: 2, partitions });
});

test('the assignment moves on only after the member has got the lost one', () => {
  const { heartbeat, reconnect, grow, join } = setUp();
  grow(8);
  heartbeat(2);
  join('b');
  for (const _ of ['is lost too', 'arrives']) {
    reconnect();
    expect(heartbeat(2).partitions).toHaveLength(8);
  }
  expect(heartbeat(3).partitions).toHaveLength(4);
});

test('a member that sends each heartbeat on a new connection gives up partitions', () => {
  const { heartbeat, reconnect, join } = setUp();
  join('b');
  const counts = [1, 2].map(() => {
    reconnect();
    return heartbeat(2).partitions?.length;
  });
  expect(counts).toEqual([4, 2]);
});

test('a repeated acknowledgement counts, also after two lost epochs', () => {
  const { heartbeat, reconnect, grow } = setUp();
  for (const epoch of [3, 4, 5]) {
    grow(epoch + 2);
    expect(heartbeat(2, [0, 1, 2, 3])).toMatchObject({ errorCode: 0, memberEpoch: epoch });
    reconnect();
  }
});

test('without a reconnect, an acknowledgement that is two epochs old is fenced', () => {
  const { heartbeat, grow } = setUp();
  for (const epoch of [2, 3]) {
    grow(epoch + 3);
    heartbeat(epoch);
  }
  expect(heartbeat(2, [0, 1, 2, 3]).errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH);
});

test('a changed subscription takes effect with a resumed heartbeat', () => {
  const { harness, reconnect } = setUp();
  reconnect();
  const request = { groupId, memberId: 'a', memberEpoch: 2, subscribedTopicNames: ['payments'] };
  expect(harness.consumerHeartbeat(1, request).now().assignment).toEqual({ topicPartitions: [] });
});

test.each([
  ['owns a partition that is not assigned to it', 2, [7]],
  ['has a later epoch', 4, undefined],
])('a resumed member that %s is fenced', (_, epoch, owned) => {
  const { heartbeat, reconnect, grow } = setUp();
  grow(5);
  heartbeat(2);
  reconnect();
  expect(heartbeat(epoch, owned).errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH);
});

test.each([
  ['on another broker', false, 'client'],
  ['when the broker has closed the connection', true, 'broker'],
])('%s, a member that repeats its heartbeat is fenced as on Kafka', (_, isQuick, closer) => {
  const { heartbeat, reconnect, grow } = setUp(isQuick);
  grow(5);
  heartbeat(2);
  reconnect(closer);
  expect(heartbeat(2).errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH);
  expect(heartbeat(3).heartbeatIntervalMs).toBe(100);
});

test.each([
  [{ sessionTimeoutMs: { value: 1000, min: 1, max: 1000 } }, undefined, 333],
  [{ sessionTimeoutMs: { value: 200, min: 1, max: 1000 } }, undefined, 100],
  [{ heartbeatIntervalMs: { ...QUICK, max: 700 } }, undefined, 700],
  [{}, '200', 200],
])('with the configs %j and the group interval %s, a reconnect leads to %d ms', (membership, configured, expected) => {
  const { harness, heartbeat, reconnect } = setUp(true, membership);
  if (configured) harness.groupConfigs.set(groupId, new Map([['consumer.heartbeat.interval.ms', configured]]));
  reconnect();
  expect(heartbeat(2).heartbeatIntervalMs).toBe(expected);
});
