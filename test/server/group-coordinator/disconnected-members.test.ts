/** Goal: a joining member does not wait for one that has closed its connections, and no other member loses its session. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { removeDeadMembers, removeDeadMembersAtShutdown } from '../../../src/server/broker/groups/dead-members.ts';
import { groupId, Harness, PROTOCOLS, type Protocol, SESSION, withMember } from './connected-harness.ts';
import { defaultMembershipConfig } from './harness.ts';
import { joinRequest, joinWithId, RANGE, ROUND_ROBIN, stateOf, syncAll } from './members.ts';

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

  // The members of classic groups send a heartbeat every 3 s, and the others every 5 s.
  const heartbeatGraceMs = protocol === 'classic' ? 4200 : 6200;
  test.each([
    ['its successor', ['client'], false, 1200],
    ['another client id', ['other'], false, heartbeatGraceMs],
    ['another address', ['client', '127.0.0.2'], false, heartbeatGraceMs],
    ['its successor, while its client has a connection,', ['client'], true, 6200],
    ['another client id, while its client has a connection,', ['other'], true, 6200],
  ] as const)('has its grace period when %s joins', (_, client, isClientConnected, graceMs) => {
    const { harness, close, joinSecond, isMemberAfter } = withMember(protocol);
    if (isClientConnected) harness.clientSign = 'running';
    close();
    joinSecond(protocol, ...client);
    expect([isMemberAfter(graceMs - 1), isMemberAfter(1)]).toEqual([true, false]);
  });

  test('has the time until its next heartbeat, if it sends them rarely', () => {
    const { harness, close, joinSecond, isMemberAfter, heartbeat } = withMember(protocol);
    heartbeat();
    harness.clock.advance(10_000);
    heartbeat();
    close();
    joinSecond(protocol, 'other');
    expect([isMemberAfter(11_199), isMemberAfter(1)]).toEqual([true, false]);
  });

  test('is removed by a successor that joins after another client', () => {
    const { harness, close, joinSecond, isMemberAfter } = withMember(protocol);
    close();
    joinSecond(protocol, 'other');
    expect(isMemberAfter(2000)).toBe(true);
    harness.connect();
    PROTOCOLS[protocol](harness, 'third');
    expect(isMemberAfter(0)).toBe(false);
  });

  test('is the last one to be removed early if it turns out to be alive, until the group is deleted', () => {
    const { harness, close, joinSecond, isMemberAfter, heartbeat } = withMember(protocol);
    close();
    harness.clock.advance(1200);
    const second = joinSecond();
    expect(isMemberAfter(0)).toBe(false);
    harness.connect();
    heartbeat();
    heartbeat();
    expect(harness.aliveMembers).toEqual(harness.removedMembers);
    second.close();
    harness.clock.advance(10_000);
    harness.connect();
    PROTOCOLS[protocol](harness, 'third');
    harness.clock.advance(10_000);
    expect(harness.has(second.memberId)).toBe(true);

    harness.clock.advance(300_000);
    expect(harness.deleteGroups(2, { groupsNames: [groupId] }).now().results).toMatchObject([{ errorCode: 0 }]);
    const again = withMember(protocol, null, harness);
    again.close();
    again.joinSecond();
    expect(again.isMemberAfter(1200)).toBe(false);
  });

  test.each(['before', 'after'])('does not lose its grace period when the broker stalls %s the join', (when) => {
    const { harness, close, joinSecond, isMemberAfter } = withMember(protocol);
    close();
    if (when === 'before') harness.clock.freeze(3000);
    joinSecond();
    if (when === 'after') harness.clock.freeze(3000);
    expect([isMemberAfter(1099), isMemberAfter(1)]).toEqual([true, false]);
  });

  test('has a longer grace period while the broker gets the CPU only every 0.4 s', () => {
    const { harness, close, joinSecond, isMemberAfter } = withMember(protocol);
    close();
    joinSecond();
    const results = Array.from({ length: 12 }, () => {
      harness.clock.freeze(400);
      return isMemberAfter(0);
    });
    expect(results.indexOf(false)).toBe(11);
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

  test.each([
    [3, true],
    [4, false],
  ])('with %d heartbeats since a reconnect, keeps its session: %s', (count, stays) => {
    const { harness, close, joinSecond, isMemberAfter, heartbeat } = withMember(protocol);
    heartbeat();
    close();
    const closeAgain = harness.connect();
    for (let i = 0; i < count; i++) heartbeat();
    closeAgain();
    joinSecond();
    expect(isMemberAfter(20_000)).toBe(stays);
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
  expect([isMemberAfter(4199), isMemberAfter(2001)]).toEqual([true, false]);
});

test.each([6000, 30_000, 300_000])('the grace period does not shrink with a session of %d ms', (sessionTimeoutMs) => {
  const harness = new Harness();
  const close = harness.connect();
  joinWithId(harness, { sessionTimeoutMs });
  harness.clock.advance(0);
  close();
  harness.connect('other');
  const { joined } = joinWithId(harness);
  harness.clock.advance(4199);
  expect(joined.response).toBeUndefined();
  harness.clock.advance(1);
  expect(joined.now().members).toHaveLength(1);
});

test('a member that disconnects later than another has its whole grace period', () => {
  const { harness, close, joinSecond } = withMember('consumer');
  const second = joinSecond();
  close();
  harness.clock.advance(99);
  second.close();
  harness.connect();
  PROTOCOLS.consumer(harness, 'third');
  harness.clock.advance(1199);
  expect([harness.has('first'), harness.has('second')]).toEqual([false, true]);
});

test('a member that joins again is not the successor of another with its client id', () => {
  const { harness, close, joinSecond, isMemberAfter } = withMember('consumer');
  const second = joinSecond();
  close();
  second.close();
  harness.connect();
  PROTOCOLS.consumer(harness, 'second');
  expect([isMemberAfter(6199), isMemberAfter(1)]).toEqual([true, false]);
});

test('the wait for a rebalance does not count as the heartbeat interval', () => {
  const { harness, close, joinSecond, isMemberAfter, memberId, heartbeat } = withMember('classic');
  heartbeat();
  harness.clock.advance(20_000);
  harness.join(9, joinRequest({ ...SESSION, memberId }));
  heartbeat();
  close();
  joinSecond('classic', 'other');
  expect(isMemberAfter(4200)).toBe(false);
});

test.each(['JoinGroup', 'SyncGroup', 'OffsetCommit', 'LeaveGroup', 'TxnOffsetCommit'])(
  'a removed member shows with %s that it is alive',
  (api) => {
    const { harness, close, joinSecond, isMemberAfter, memberId } = withMember('classic');
    close();
    joinSecond();
    expect([isMemberAfter(1200), harness.aliveMembers]).toEqual([false, []]);
    harness.connect();
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
    const commit = { groupId, memberId, generationIdOrMemberEpoch: 1, topics };
    if (api === 'JoinGroup') harness.join(9, joinRequest({ ...SESSION, memberId }));
    else if (api === 'SyncGroup') harness.sync(4, { groupId, memberId, generationId: 1 });
    else if (api === 'LeaveGroup') harness.leave(5, { groupId, members: [{ memberId }] });
    else if (api === 'OffsetCommit') harness.commitOffsets(8, commit);
    else harness.commitInTransaction(3, { ...commit, transactionalId: 't', producerId: 1, producerEpoch: 0 });
    expect(harness.aliveMembers).toMatchObject([{ groupId }]);
  },
);

test('a killed member that has joined again on a new connection, as kafka-go does, is replaced', () => {
  const { harness, close, memberId, joinSecond, isMemberAfter, heartbeat } = withMember('classic');
  heartbeat();
  close();
  const closeAgain = harness.connect();
  syncAll(harness, [harness.join(9, joinRequest({ ...SESSION, memberId })).now()]);
  heartbeat();
  closeAgain();
  joinSecond();
  expect(isMemberAfter(1300)).toBe(false);
});

test('a sleep of the broker counts as a heartbeat interval of a third of the session at most', () => {
  const { harness, close, heartbeat, joinSecond, isMemberAfter } = withMember('classic');
  heartbeat();
  harness.clock.freeze(3_600_000);
  heartbeat();
  close();
  joinSecond('classic', 'other');
  expect([isMemberAfter(16_199), isMemberAfter(1)]).toEqual([true, false]);
});

/** Moves the clock until the promise has settled. */
async function drive<T>({ clock }: Harness, promise: Promise<T>): Promise<T> {
  const pending = Symbol();
  while ((await Promise.race([promise, new Promise((resolve) => setImmediate(resolve, pending))])) === pending)
    clock.advance(100);
  return promise;
}

test.each([
  ['keeps', {}],
  ['changes', { protocols: [ROUND_ROBIN] }],
])('a shutdown during a rebalance that %s the protocol does not store a dead member for long', async (_, protocols) => {
  const harness = new Harness();
  const close = harness.connect();
  const { joined, memberId } = joinWithId(harness, { ...SESSION, protocols: [RANGE, ROUND_ROBIN] });
  harness.clock.advance(0);
  syncAll(harness, [joined.now()]);
  close();
  harness.connect('other');
  joinWithId(harness, { ...SESSION, ...protocols });
  await drive(harness, removeDeadMembersAtShutdown(harness.clock, harness.coordinator));
  expect(harness.has(memberId)).toBe(false);
  const restarted = new Harness({}, harness.log);
  restarted.clock.advance(1);
  expect(restarted.has(memberId)).toBe(false);
});

test('a reset waits for a pending member too', async () => {
  const { harness, close } = withMember('classic');
  close();
  const closePending = harness.connect('other');
  harness.join(9, joinRequest(SESSION));
  harness.clock.advance(500);
  closePending();
  const removal = removeDeadMembers(harness.clock, harness.coordinator, { groupId, isDryRun: false });
  expect([await drive(harness, removal), stateOf(harness)]).toEqual([null, 'Empty']);
});

test('a reset does not wait for a very long grace period', async () => {
  const harness = new Harness({
    consumer: { ...defaultMembershipConfig, heartbeatIntervalMs: { value: 30_000, min: 0, max: 30_000 } },
  });
  const { close, isMemberAfter } = withMember('consumer', null, harness);
  harness.clientSign = 'running';
  close();
  const removal = removeDeadMembers(harness.clock, harness.coordinator, { groupId, isDryRun: false });
  expect([await drive(harness, removal), isMemberAfter(0)]).toEqual(['in-session', true]);
});

test('rejected joins of unknown groups leave no listeners behind', () => {
  const harness = new Harness();
  harness.connect();
  for (let i = 0; i < 100; i++) harness.join(9, joinRequest({ groupId: `g${i}`, memberId: 'unknown' }));
  // Each of the three shards keeps the last one.
  expect(harness.listeners.size).toBe(3);
});

test('members that come and go on one connection leave no listeners behind', () => {
  const harness = new Harness();
  harness.connect();
  for (let i = 0; i < 100; i++) {
    PROTOCOLS.consumer(harness, `member-${i}`);
    harness.consumerHeartbeat(1, { groupId, memberId: `member-${i}`, memberEpoch: -1 });
  }
  expect(harness.listeners.size).toBeLessThanOrEqual(11);
  harness.clock.advance(600_000);
  expect(harness.listeners.size).toBe(0);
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
  harness.clock.advance(1300);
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
  harness.clock.advance(45_100);
  expect(harness.clock.timerCount).toBe(new Harness().clock.timerCount);
  joinSecond().close();
  joinSecond();
  harness.coordinator.runtime.shutdown();
  expect([harness.clock.timerCount, harness.listeners.size]).toEqual([0, 0]);
});

test('a classic member of a KIP-848 group is reported with its own session', () => {
  const { harness, joinSecond } = withMember('consumer');
  const close = harness.connect();
  joinWithId(harness, { sessionTimeoutMs: 6000 });
  close();
  joinSecond();
  harness.clock.advance(1200);
  expect(harness.removedMembers).toMatchObject([{ sessionTimeoutMs: 6000 }]);
});

test('a leader that exits before its SyncGroup is removed', () => {
  const { harness, close, joinSecond, isMemberAfter, memberId } = withMember('classic');
  joinSecond();
  close.use();
  harness.join(9, joinRequest({ ...SESSION, memberId }));
  harness.clock.advance(300);
  expect(stateOf(harness)).toBe('CompletingRebalance');
  close();
  expect(isMemberAfter(4200)).toBe(false);
});

test('a rebalance that waits only for a disconnected pending member completes', () => {
  const { harness, memberId } = withMember('classic');
  const close = harness.connect();
  harness.join(9, joinRequest());
  close();
  harness.connect();
  const joined = harness.join(9, joinRequest({ ...SESSION, memberId }));
  expect(joined.response).toBeUndefined();
  harness.clock.advance(4200);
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

test('a member keeps its session when the broker has closed one of its connections, and the client the other', () => {
  const { harness, close, joinSecond, isMemberAfter, heartbeat } = withMember('classic');
  const closeOther = harness.connect();
  heartbeat();
  close('broker');
  closeOther();
  joinSecond();
  expect(isMemberAfter(20_000)).toBe(true);
});

test('the successor of a member has the address of its last request', () => {
  const { harness, close, joinSecond, isMemberAfter, heartbeat } = withMember('classic');
  const closeOther = harness.connect('client', '127.0.0.2');
  heartbeat();
  close();
  closeOther();
  joinSecond('classic', 'client', '127.0.0.2');
  expect(isMemberAfter(1200)).toBe(false);
});

test('a member of a stable group stays while nobody joins, although another one is connected', () => {
  const harness = new Harness();
  const close = harness.connect();
  const first = PROTOCOLS.share(harness, 'first');
  harness.connect();
  PROTOCOLS.share(harness, 'second');
  close();
  harness.clock.advance(20_000);
  expect(harness.has(first.memberId)).toBe(true);
});

test('a join removes the members of a rebalance in which all are disconnected', () => {
  const { harness, close, joinSecond, isMemberAfter } = withMember('consumer');
  const second = joinSecond();
  close();
  second.close();
  harness.clock.advance(20_000);
  harness.connect('other');
  PROTOCOLS.consumer(harness, 'third');
  expect([isMemberAfter(0), harness.has('second')]).toEqual([false, false]);
});

test('a group keeps its sessions after the periodic cleanup, once a removed member was alive', () => {
  const harness = new Harness({ offsetsRetentionCheckIntervalMs: 1000 });
  const { close, joinSecond, heartbeat } = withMember('consumer', null, harness);
  close();
  const second = joinSecond();
  harness.clock.advance(1200);
  harness.connect();
  heartbeat();
  harness.clock.advance(1000);
  second.close();
  PROTOCOLS.consumer(harness, 'third');
  harness.clock.advance(20_000);
  expect(harness.has('second')).toBe(true);
});

test('only the last 1000 removed members are remembered', () => {
  const harness = new Harness();
  const members = Array.from({ length: 1002 }, (_, i) => {
    const close = harness.connect();
    const member = PROTOCOLS.consumer(harness, `member-${i}`);
    close();
    harness.clock.advance(1200);
    return member;
  });
  const aliveCounts = members.slice(0, 2).map(({ heartbeat }) => {
    heartbeat();
    return harness.aliveMembers.length;
  });
  expect(aliveCounts).toEqual([0, 1]);
});

describe('without a join', () => {
  const remove = ({ clock, coordinator }: Harness, isDryRun = false) =>
    removeDeadMembers(clock, coordinator, { groupId, isDryRun });
  const shutDown = ({ clock, coordinator }: Harness) => removeDeadMembersAtShutdown(clock, coordinator);

  /** Moves the clock in ticks, and returns the result, or `pending`. */
  async function resultAfter<T>({ clock }: Harness, timeMs: number, promise: Promise<T>) {
    for (let elapsedMs = 0; elapsedMs < timeMs; elapsedMs += 100) {
      await new Promise(setImmediate);
      clock.advance(100);
    }
    return Promise.race([promise, new Promise((resolve) => setImmediate(resolve, 'pending'))]);
  }

  test('a member that comes back in its grace period blocks the removal', async () => {
    const { harness, close, heartbeat, isMemberAfter } = withMember('classic');
    close();
    const removal = remove(harness);
    expect(await resultAfter(harness, 1100, removal)).toBe('pending');
    harness.connect();
    heartbeat();
    expect([await resultAfter(harness, 100, removal), isMemberAfter(0)]).toEqual(['connected', true]);
  });

  test('a request on a closed connection does not make its member connected', async () => {
    const { harness, close, heartbeat } = withMember('classic');
    close();
    heartbeat();
    expect(await remove(harness, true)).not.toBe('connected');
  });

  test('a disconnected member keeps its session once a removed one was alive', async () => {
    const { harness, close, joinSecond, heartbeat } = withMember('consumer');
    close();
    harness.clock.advance(1200);
    joinSecond().close();
    harness.connect();
    heartbeat();
    expect(await remove(harness, true)).toBe('in-session');
  });

  test('a removal ends when it is replicated', async () => {
    const { harness, close } = withMember('consumer');
    close();
    harness.commitsAtOnce = false;
    const removal = remove(harness);
    expect(await resultAfter(harness, 1500, removal)).toBe('pending');
    harness.commit();
    expect(await removal).toBeNull();
  });

  test('a shutdown does not wait when no group has members', async () => {
    const harness = new Harness();
    expect(await resultAfter(harness, 0, shutDown(harness))).toBeUndefined();
  });

  test('a shutdown removes a member whose connection closes as it begins', async () => {
    const { harness, close, isMemberAfter } = withMember('consumer');
    const shutdown = shutDown(harness);
    close();
    expect([await resultAfter(harness, 1500, shutdown), isMemberAfter(0)]).toEqual([undefined, false]);
  });

  test('a shutdown does not wait for a long grace period', async () => {
    const { harness, close, isMemberAfter } = withMember('consumer');
    harness.clientSign = 'running';
    close();
    expect([await resultAfter(harness, 1500, shutDown(harness)), isMemberAfter(0)]).toEqual([undefined, true]);
  });

  test('a shutdown does not wait for replicas that are gone', async () => {
    const { harness, close } = withMember('consumer');
    close();
    harness.commitsAtOnce = false;
    expect(await resultAfter(harness, 2000, shutDown(harness))).toBeUndefined();
  });

  test('a shutdown does not store a member that has no assignment yet', async () => {
    const { harness, close } = withMember('classic');
    close();
    harness.connect('other');
    const { memberId } = joinWithId(harness);
    await resultAfter(harness, 1500, shutDown(harness));
    expect(new Harness({}, harness.log).has(memberId)).toBe(false);
  });
});
