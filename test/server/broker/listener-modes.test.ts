/** Goal: the projects without diagnostics really have none, and neither requests nor the test API's probes need them. */
import { expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../../src/common/protocol/messages/10-find-coordinator.ts';
import { joinGroupRequest, joinGroupResponse } from '../../../src/common/protocol/messages/11-join-group.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../src/common/protocol/messages/12-heartbeat.ts';
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import { RecentHeartbeats } from '../../../src/server/broker/groups/recent-heartbeats.ts';
import { ManualClock } from '../../support/clock.ts';
import { QuotaClient } from '../../support/quota-client.ts';
import { produceBatch, readAll } from '../../support/raw-client.ts';
import { skipTime } from '../../support/skip-time.ts';
import { until } from '../../support/wait.ts';
import { clusters } from './cluster-harness.ts';

const cluster = clusters();

async function withTopic() {
  const node = await (
    await cluster.plan([{ id: 1, roles: 'broker,controller', properties: { 'group.initial.rebalance.delay.ms': '0' } }])
  ).start(1);
  const connection = await cluster.connect(node);
  await new QuotaClient(connection, 'app').create(0, { t: 1 });
  await until('the topic has a leader', () => node.view.replica('t', 0)?.leadership);
  return { node, connection };
}

test('records are served in each mode, and recorded only with diagnostics', async ({ task }) => {
  const { node, connection } = await withTopic();
  await produceBatch(connection, 't', 0, ['a', 'b']);
  expect(await readAll(connection, 't', 0)).toEqual(['a', 'b']);
  const recorded = [node.view.traffic.total.recordsIn, node.view.producerOf('t', 0, 0)?.clientId];
  expect(recorded).toEqual(task.file.projectName?.endsWith('-listener') ? [0, undefined] : [2, 'app']);
});

test('request observers that throw change no response', async () => {
  const { node, connection } = await withTopic();
  const fail = (): never => {
    throw new Error('the observer is broken');
  };
  node.view.observeRequests(fail);
  node.view.observeRequests(() => fail);
  await produceBatch(connection, 't', 0, ['a']);
  expect(await readAll(connection, 't', 0)).toEqual(['a']);
});

test('a stale member can be probed only while it sends heartbeats on an open connection', async () => {
  const { node, connection } = await withTopic();
  const heartbeat = (fields: object) =>
    connection.send(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, 1, {
      groupId: 'g',
      memberId: 'm',
      ...fields,
    });
  await connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: 'g' });
  const memberEpoch = await until('the member has joined', async () => {
    const response = await heartbeat({ rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['t'], topicPartitions: [] });
    return response.errorCode === 0 && response.memberEpoch;
  });
  const member = { groupId: 'g', memberIds: ['m'] };
  node.operations.markMembersStale({ ...member, startingIds: [], areEvicted: false, topics: ['t'], logs: [] });
  const status = () => node.operations.findSuspectMembers({ ...member, probeWindowMs: 0 })?.pollStatus;
  expect(status()).toBe('unasked');
  skipTime(15_000);
  expect(status()).toBe('unpolled');
  expect(await heartbeat({ memberEpoch: memberEpoch + 1 })).toMatchObject({ errorCode: ErrorCode.FENCED_MEMBER_EPOCH });
  expect(status()).toBe('unpolled');
  await heartbeat({ memberEpoch });
  expect(status()).toBe('unasked');
  connection.close();
  await until('the connection is closed', () => node.view.connections().length === 0);
  expect(status()).toBe('unpolled');
});

test('a classic member counts as alive after its join, while it waits in a rebalance, and when it is told of one', async () => {
  const { node, connection: first } = await withTopic();
  const second = await cluster.connect(node);
  const join = (connection: typeof first, memberId = '') =>
    connection.send(joinGroupRequest, joinGroupResponse, 3, {
      ...{ groupId: 'g', memberId, sessionTimeoutMs: 600_000, rebalanceTimeoutMs: 600_000 },
      ...{ protocolType: 'test', protocols: [{ name: 'p', metadata: Buffer.alloc(0) }] },
    });
  const groupState = () => node.internals.groups.runtime.stateFor('g').groups.get('g')?.state;
  await first.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: 'g' });
  const leader = await until('the first has joined', async () => (await join(first)).memberId || false);
  const joining = join(second);
  await until('it rebalances', () => groupState() === 'PreparingRebalance');
  await join(first, leader);
  const { memberId: follower, generationId } = await joining;
  const stale = { groupId: 'g', startingIds: [], areEvicted: false, topics: [], logs: [] };
  node.operations.markMembersStale({ ...stale, memberIds: [leader, follower] });
  // One of two members cannot be probed, so one that is alive is `unaskable`.
  const statuses = () =>
    [leader, follower].map(
      (id) => node.operations.findSuspectMembers({ groupId: 'g', memberIds: [id], probeWindowMs: 0 })?.pollStatus,
    );
  expect(statuses()).toEqual(['unaskable', 'unaskable']);
  skipTime(15_000);
  await node.operations.rebalance('g');
  const waiting = join(first, leader);
  await until('the join has arrived', () => statuses()[0] === 'unaskable');
  expect(statuses()).toEqual(['unaskable', 'unpolled']);
  const request = { groupId: 'g', memberId: follower, generationId };
  const { errorCode } = await second.send(heartbeatRequest, heartbeatResponse, 3, request);
  expect([errorCode, statuses()[1]]).toEqual([ErrorCode.REBALANCE_IN_PROGRESS, 'unaskable']);
  await Promise.all([waiting, join(second, follower)]);
});

test('a recent heartbeat survives the removal of old ones', () => {
  const clock = new ManualClock(0);
  const heartbeats = new RecentHeartbeats(clock);
  const memberIds = ['a', 'b', 'c'];
  for (const memberId of memberIds) {
    clock.advance(10_000);
    heartbeats.record('g', memberId, { closedMs: undefined });
    expect(memberIds.filter((id) => heartbeats.has('g', id))).toEqual(
      { a: ['a'], b: ['a', 'b'], c: ['b', 'c'] }[memberId],
    );
  }
});
