/** Goal: a joining member does not wait for one that has closed its connections, and no other member loses its session. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { findGroup } from '../../../src/server/group-coordinator/forced.ts';
import { GroupHarness } from './harness.ts';
import { joinRequest, joinWithId, ROUND_ROBIN, stateOf, syncAll } from './members.ts';
import { thread } from './streams/harness.ts';

const groupId = 'group';
const SESSION = { sessionTimeoutMs: 45_000 };

class Harness extends GroupHarness {
  constructor() {
    super({ groupInitialRebalanceDelayMs: 0 });
    this.load();
  }

  /** Later requests use this new connection. Returns the function that closes it. */
  connect() {
    const connection = { clientId: 'client', remoteAddress: '127.0.0.1', connectedMs: this.clock.nowMs() };
    this.connection = connection;
    return (closer = 'client') => {
      const closedMs = this.clock.nowMs();
      Object.assign(connection, { closedMs }, closer === 'client' && { closedByPeerMs: closedMs });
    };
  }

  has(memberId: string) {
    return findGroup(this.coordinator.runtime.stateFor(groupId), groupId).members.has(memberId);
  }
}

/** Each joins, and returns the member id and a function that sends a heartbeat. */
const PROTOCOLS = {
  classic(harness: Harness, _name: string, groupInstanceId: string | null = null) {
    const joined = groupInstanceId
      ? harness.join(9, joinRequest({ ...SESSION, groupInstanceId }))
      : joinWithId(harness, SESSION).joined;
    harness.clock.advance(0);
    if (joined.response) syncAll(harness, [joined.response]);
    const memberId = joined.response?.memberId ?? '';
    return { memberId, heartbeat: () => harness.heartbeat(4, { groupId, memberId, generationId: 1 }).now() };
  },
  consumer(harness: Harness, memberId: string, instanceId: string | null = null) {
    const fields = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['orders'], topicPartitions: [] };
    const { memberEpoch } = harness.consumerHeartbeat(1, { groupId, memberId, instanceId, ...fields }).now();
    return { memberId, heartbeat: () => harness.consumerHeartbeat(1, { groupId, memberId, memberEpoch }).now() };
  },
  share(harness: Harness, memberId: string) {
    const { memberEpoch } = harness.shareHeartbeat(1, { groupId, memberId, subscribedTopicNames: ['orders'] }).now();
    return { memberId, heartbeat: () => harness.shareHeartbeat(1, { groupId, memberId, memberEpoch }).now() };
  },
  streams(harness: Harness, memberId: string, instanceId: string | null = null) {
    const { memberEpoch } = harness.streamsHeartbeat(1, { ...thread(memberId).request(), groupId, instanceId }).now();
    return { memberId, heartbeat: () => harness.streamsHeartbeat(1, { groupId, memberId, memberEpoch }).now() };
  },
};
type Protocol = keyof typeof PROTOCOLS;

function withMember(protocol: Protocol, instanceId: string | null = null) {
  const harness = new Harness();
  const close = harness.connect();
  const first = PROTOCOLS[protocol](harness, 'first', instanceId);
  harness.clock.advance(1000);
  return {
    ...first,
    harness,
    close,
    joinSecond(other = protocol) {
      harness.connect();
      PROTOCOLS[other](harness, 'second');
    },
    isMemberAfter(timeMs: number) {
      harness.clock.advance(timeMs);
      return harness.has(first.memberId);
    },
  };
}

describe.each(Object.keys(PROTOCOLS) as Protocol[])('a disconnected member of a %s group', (protocol) => {
  test('stays until another member joins, and is then fenced', () => {
    const { harness, close, joinSecond, isMemberAfter, heartbeat } = withMember(protocol);
    close();
    expect(isMemberAfter(20_000)).toBe(true);
    joinSecond();
    expect(isMemberAfter(0)).toBe(false);
    expect(heartbeat().errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(harness.removedMembers).toMatchObject([{ groupId, ...SESSION }]);
  });

  test.each([
    [1200, false],
    [3200, true],
  ])('has %d ms to come back (a client with its id fetches: %s)', (graceMs, isFetching) => {
    const { harness, close, joinSecond, isMemberAfter } = withMember(protocol);
    harness.isClientFetching = isFetching;
    close();
    joinSecond();
    expect([isMemberAfter(graceMs - 1), isMemberAfter(1)]).toEqual([true, false]);
  });

  test('gets a new grace period when the broker has slept', () => {
    const { harness, close, joinSecond, isMemberAfter } = withMember(protocol);
    close();
    joinSecond();
    harness.clock.freeze(2000);
    expect([isMemberAfter(1199), isMemberAfter(1)]).toEqual([true, false]);
  });

  test('stays when it comes back', () => {
    const { harness, close, joinSecond, isMemberAfter, heartbeat } = withMember(protocol);
    close();
    joinSecond();
    harness.clock.advance(400);
    harness.connect();
    heartbeat();
    expect(isMemberAfter(20_000)).toBe(true);
  });

  test('stays while another of its connections is open', () => {
    const { harness, joinSecond, isMemberAfter, heartbeat } = withMember(protocol);
    const closeSecondConnection = harness.connect();
    heartbeat();
    closeSecondConnection();
    joinSecond();
    expect(isMemberAfter(20_000)).toBe(true);
  });

  test('keeps its session when the broker closed the connection', () => {
    const { close, joinSecond, isMemberAfter } = withMember(protocol);
    close('broker');
    joinSecond();
    expect(isMemberAfter(20_000)).toBe(true);
  });

  test('is removed although the broker closed an earlier connection', () => {
    const { harness, close, joinSecond, isMemberAfter, heartbeat } = withMember(protocol);
    close('broker');
    const closeAgain = harness.connect();
    heartbeat();
    closeAgain();
    joinSecond();
    expect(isMemberAfter(1200)).toBe(false);
  });

  test('does not expire because the broker has slept', () => {
    const { harness, isMemberAfter } = withMember(protocol);
    harness.clock.freeze(8 * 3_600_000);
    expect([isMemberAfter(44_000), isMemberAfter(1000)]).toEqual([true, false]);
  });
});

test.each(['classic', 'consumer', 'streams'] as const)(
  'a static member of a %s group keeps its session',
  (protocol) => {
    const { harness, close, joinSecond, isMemberAfter } = withMember(protocol, 'static');
    close();
    joinSecond();
    expect([isMemberAfter(20_000), harness.removedMembers]).toEqual([true, []]);
  },
);

test.each(['classic', 'consumer'] as const)('a %s member that exits during a rebalance is removed', (protocol) => {
  const { close, joinSecond, isMemberAfter } = withMember(protocol);
  joinSecond();
  expect(isMemberAfter(2000)).toBe(true);
  close();
  expect(isMemberAfter(1200)).toBe(false);
});

test.each([
  [6000, 500],
  [30_000, 800],
  [300_000, 1200],
])('a session of %d ms has a grace period of %d ms', (sessionTimeoutMs, graceMs) => {
  const harness = new Harness();
  const close = harness.connect();
  joinWithId(harness, { sessionTimeoutMs });
  harness.clock.advance(0);
  close();
  harness.connect();
  const { joined } = joinWithId(harness);
  harness.clock.advance(graceMs - 1);
  expect(joined.response).toBeUndefined();
  harness.clock.advance(1);
  expect(joined.now().members).toHaveLength(1);
});

test('a rebalance in which all members are disconnected removes none', () => {
  const { harness, close, isMemberAfter } = withMember('consumer');
  const closeSecond = harness.connect();
  PROTOCOLS.consumer(harness, 'second');
  close();
  closeSecond();
  expect([isMemberAfter(20_000), harness.has('second')]).toEqual([true, true]);
});

test('a classic member replaces a disconnected KIP-848 member', () => {
  const { close, joinSecond, isMemberAfter } = withMember('consumer');
  close();
  joinSecond('classic');
  expect(isMemberAfter(1200)).toBe(false);
});

test('a restarted application may use another assignor', () => {
  const { harness, close } = withMember('classic');
  close();
  harness.clock.advance(1200);
  harness.connect();
  const { joined } = joinWithId(harness, { protocols: [ROUND_ROBIN] });
  harness.clock.advance(0);
  expect(joined.now()).toMatchObject({ errorCode: 0, protocolName: 'roundrobin' });
});

test.each([3, 9])('a process that exits during its JoinGroup v%d does not delay the next one', (version) => {
  const { harness, close } = withMember('classic');
  close();
  const closeSecond = harness.connect();
  harness.join(version, joinRequest());
  closeSecond();
  harness.connect();
  const { memberId } = joinWithId(harness);
  harness.clock.advance(1200);
  const rejoined = harness.join(9, joinRequest({ memberId })).now();
  expect(rejoined.members.map((member) => member.memberId)).toEqual([memberId]);
});

test.each(['JoinGroup', 'SyncGroup', 'OffsetCommit'])('a member comes back with %s', (api) => {
  const { harness, close, joinSecond, isMemberAfter, memberId } = withMember('classic');
  close();
  harness.clock.advance(2000);
  harness.connect();
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
  if (api === 'JoinGroup') harness.join(9, joinRequest({ ...SESSION, memberId }));
  else if (api === 'SyncGroup') harness.sync(4, { groupId, memberId, generationId: 1 });
  else harness.commitOffsets(8, { groupId, memberId, generationIdOrMemberEpoch: 1, topics });
  joinSecond();
  expect(isMemberAfter(5000)).toBe(true);
});

test('the only member may disconnect between JoinGroup and SyncGroup', () => {
  const harness = new Harness();
  const close = harness.connect();
  joinWithId(harness);
  harness.clock.advance(1);
  close();
  harness.clock.advance(5000);
  expect(stateOf(harness)).toBe('CompletingRebalance');
});

test('a stable group, and a shard that has moved away, are not checked', () => {
  const { harness, close, joinSecond } = withMember('classic');
  expect(harness.clock.timerCount).toBe(new Harness().clock.timerCount + 1);
  close();
  joinSecond();
  harness.coordinator.runtime.shutdown();
  expect(harness.clock.timerCount).toBe(0);
});

test('a classic member of a KIP-848 group has the grace period of its own session', () => {
  const { harness, joinSecond } = withMember('consumer');
  const close = harness.connect();
  joinWithId(harness, { sessionTimeoutMs: 6000 });
  close();
  joinSecond();
  harness.clock.advance(500);
  expect(harness.removedMembers).toMatchObject([{ sessionTimeoutMs: 6000 }]);
});

test('a leader that exits before its SyncGroup is removed', () => {
  const { harness, close, joinSecond, isMemberAfter, memberId } = withMember('classic');
  const { connection } = harness;
  joinSecond();
  harness.connection = connection;
  harness.join(9, joinRequest({ ...SESSION, memberId }));
  harness.clock.advance(300);
  expect(stateOf(harness)).toBe('CompletingRebalance');
  close();
  expect(isMemberAfter(1200)).toBe(false);
});

test('a rebalance that waits only for a disconnected pending member completes', () => {
  const { harness, memberId } = withMember('classic');
  const close = harness.connect();
  harness.join(9, joinRequest());
  close();
  harness.connect();
  const joined = harness.join(9, joinRequest({ ...SESSION, memberId }));
  expect(joined.response).toBeUndefined();
  harness.clock.advance(500);
  expect(joined.now().members).toHaveLength(1);
});

test('a rejected member is forgotten, and does not count as waiting', () => {
  const harness = new Harness();
  const close = harness.connect();
  joinWithId(harness);
  harness.connect();
  expect(harness.join(9, joinRequest({ memberId: 'unknown' })).now().errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
  harness.clock.advance(300);
  close();
  harness.clock.advance(5000);
  expect(harness.removedMembers).toEqual([]);
});
