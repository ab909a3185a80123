/** Goal: clients cannot make the coordinator store unlimited data, and no request sees a half-finished change. */
import { expect, test } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { ReplyQueue } from '../../../src/server/coordinator-common/reply-queue.ts';
import { FULL_ACCESS, GroupHarness } from './harness.ts';
import { joinRequest, RANGE, stableGroup, subscription } from './members.ts';

test('above 10,000 unused member ids the oldest are dropped', () => {
  const harness = new GroupHarness().load();
  const timers = harness.clock.timerCount;
  const first = harness.join(9, joinRequest()).now().memberId;
  let last = '';
  for (let i = 0; i < 10_000; i++) last = harness.join(9, joinRequest()).now().memberId;
  // The check for disconnected members ends.
  harness.clock.advance(100);
  expect(harness.clock.timerCount - timers).toBe(10_000);
  expect(harness.join(9, joinRequest({ memberId: first })).now().errorCode).toBe(ErrorCode.UNKNOWN_MEMBER_ID);
  expect(harness.join(9, joinRequest({ memberId: last })).response).toBeUndefined();
});

test('the metadata of a member is copied and does not keep the request frame in memory', () => {
  const harness = new GroupHarness().load();
  const metadata = Buffer.from(subscription(['orders']));
  const request = {
    ...joinRequest({ protocols: [{ name: 'range', metadata }] }),
    protocols: [{ name: 'range', metadata }],
    reason: null,
  };
  const answers: number[] = [];
  harness.coordinator.joinGroup(
    request,
    { apiVersion: 3, clientId: 'c', clientHost: '/1', access: FULL_ACCESS },
    ({ members }) => answers.push(Buffer.compare(Buffer.from(members?.[0]?.metadata ?? []), subscription(['orders']))),
  );
  metadata.fill(0xff);
  harness.clock.advance(3_000);
  expect(answers).toEqual([0]);
});

test('a protocol that is named twice counts once', () => {
  const harness = new GroupHarness().load();
  const joined = harness.join(3, { ...joinRequest({ protocols: [RANGE, RANGE] }) });
  harness.clock.advance(3_000);
  expect(joined.now()).toMatchObject({ errorCode: 0, protocolName: 'range' });
});

test('a request that is sent from a reply sees the group after the whole change', () => {
  const harness = new GroupHarness().load();
  const states: (string | undefined)[] = [];
  const context = { apiVersion: 3, clientId: 'c', clientHost: '/1', access: FULL_ACCESS };
  const describeAfterAnswer = () => {
    states.push(
      harness
        .describe(6, { groups: ['group'] })
        .now()
        .groups[0]?.members.length.toString(),
    );
    states.push(harness.describe(6, { groups: ['group'] }).now().groups[0]?.groupState);
  };
  for (let i = 0; i < 2; i++) {
    const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
    harness.coordinator.joinGroup({ ...joinRequest(), protocols, reason: null }, context, describeAfterAnswer);
  }
  harness.clock.advance(6_000);
  expect(states).toEqual(['2', 'CompletingRebalance', '2', 'CompletingRebalance']);
});

test('replies are sent once, after the operation, and a failed reply does not stop the others', () => {
  const queue = new ReplyQueue(silentLogger);
  const given: string[] = [];
  const reply = queue.wrap<string>((response) => given.push(response));
  queue.run(() => {
    queue.wrap(() => {
      throw new Error('the connection is gone');
    })('lost');
    queue.run(() => reply('first'));
    expect(given).toEqual([]);
    reply('second');
  });
  expect(given).toEqual(['first']);
});

test('a group that a request names several times is described and fetched once', () => {
  const harness = new GroupHarness().load();
  stableGroup(harness, 2);
  const context = { apiVersion: 8, clientId: 'c', clientHost: '/1', access: FULL_ACCESS };
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 7 }] }];
  harness.commitOffsets(8, { groupId: 'other', generationIdOrMemberEpoch: -1, topics });
  const parts = new Set<unknown>();
  for (const group of harness.coordinator.describeGroups(['group', 'group'], context.apiVersion))
    parts.add('members' in group ? group.members : undefined);
  const asked = { groupId: 'other', memberId: null, memberEpoch: -1, topics: null };
  const request = { groupId: '', topics: null, groups: [asked, asked], requireStable: false };
  harness.coordinator.fetchOffsets(request, context, (answer) => {
    for (const { topics: offsets } of answer.groups ?? []) parts.add(offsets);
  });
  expect(parts.size).toBe(2);
});
