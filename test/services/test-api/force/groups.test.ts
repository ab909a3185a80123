/** Goal: `rebalance`, `expireMember` and `expireLocks` work on each type of group, and the groups of test brokers are quick. */
import { describe, expect, test } from 'vitest';
import { command as tool } from '../../../../src/cli/ottla/force/command.ts';
import { errorNameOf } from '../../../../src/common/protocol/error-codes.ts';
import type { DescribeGroupsResponse } from '../../../../src/common/protocol/messages/15-describe-groups.ts';
import type { ConsumerGroupHeartbeatResponse } from '../../../../src/common/protocol/messages/68-consumer-group-heartbeat.ts';
import type { ShareGroupHeartbeatResponse } from '../../../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import type { StreamsGroupHeartbeatResponse } from '../../../../src/common/protocol/messages/88-streams-group-heartbeat.ts';
import { type Broker, type StartBrokerOptions, startBroker } from '../../../../src/index.ts';
import { joinAlone } from '../../../support/joined-group.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { stableOffset } from '../../../support/raw-transactions.ts';
import { ShareQueue } from '../../../support/share-queue.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { type Body, sendRawRequest } from '../../../support/side-by-side.ts';
import { StreamThread, taskNames, topologyOf } from '../../../support/streams.ts';
import { runTool } from '../../../support/tool-io.ts';
import { LONG_TIMEOUT, until } from '../../../support/wait.ts';

/** The members of this file send a heartbeat only when a test tells them to. */
const LONG_SESSIONS = Object.fromEntries(
  ['consumer', 'share', 'streams'].flatMap((type) => [
    [`group.${type}.session.timeout.ms`, 600_000],
    [`group.${type}.max.session.timeout.ms`, 600_000],
  ]),
);
let broker: Broker;

async function started(options: StartBrokerOptions): Promise<Broker> {
  const one = await startBroker({ topics: [{ name: 't', partitions: 2 }], ...options });
  await stableOffset(one.bootstrapServers, 'any', 't');
  return one;
}

sharedSetup(async () => {
  broker = await started({ page: true, config: LONG_SESSIONS });
  return () => broker.close();
});

const rejection = (errorName: string, text: string) => ({ errorName, message: expect.stringContaining(text) });

/** A member of a consumer group (KIP-848) that takes each assignment at once. */
function consumer(groupId: string, memberId: string, fields: Body = {}, at = broker) {
  const join = { subscribedTopicNames: ['t'], rebalanceTimeoutMs: 300_000, ...fields };
  let memberEpoch = 0;
  let owned: readonly { readonly partitions: readonly number[] }[] = [];
  const send = async (): Promise<ConsumerGroupHeartbeatResponse> => {
    const body = { groupId, memberId, memberEpoch, topicPartitions: owned, ...(memberEpoch === 0 && join) };
    return (await sendRawRequest(at.bootstrapServers, [68, 1, body])) as ConsumerGroupHeartbeatResponse;
  };
  /** Returns the partitions of the member afterwards, or the error. */
  const beat = async (): Promise<string> => {
    const response = await send();
    if (response.errorCode !== 0) return errorNameOf(response.errorCode);
    memberEpoch = response.memberEpoch;
    owned = response.assignment?.topicPartitions ?? owned;
    return owned
      .flatMap(({ partitions }) => partitions)
      .sort()
      .join();
  };
  return { send, beat };
}

async function stablePair(groupId: string) {
  const [a, b] = [consumer(groupId, 'a'), consumer(groupId, 'b', { instanceId: 'second' })];
  for (const member of [a, b, a, a, b]) await member.beat();
  await broker.waitForGroup(groupId, { members: 2, ...LONG_TIMEOUT });
  return [a, b] as const;
}

describe('a consumer group', () => {
  test('each member gives up its partitions once, and gets them back; the group is stable only then', async () => {
    const [a, b] = await stablePair('moving');
    const before = [await a.beat(), await b.beat()];
    expect([...before].sort()).toEqual(['0', '1']);
    expect((await broker.rebalance('moving')).members).toEqual([
      { memberId: 'a', clientId: 'raw', groupInstanceId: null },
      { memberId: 'b', clientId: 'raw', groupInstanceId: 'second' },
    ]);
    expect([await a.beat(), await a.beat(), await a.beat(), await b.beat()]).toEqual(['', before[0], before[0], '']);
    expect(await sendRawRequest(broker.bootstrapServers, [69, 0, { groupIds: ['moving'] }])).toMatchObject({
      groups: [{ groupState: 'Reconciling' }],
    });
    expect([await b.beat(), await b.beat()]).toEqual([before[1], before[1]]);
    await broker.waitForGroup('moving', { members: 2, ...LONG_TIMEOUT });
  });

  test('the choice must fit exactly one member, and the others get its partitions', async () => {
    const [a, b] = await stablePair('choosing');
    const list = '\n  clientId raw, memberId a\n  clientId raw, memberId b, groupInstanceId second';
    for (const choice of [undefined, { clientId: 'raw' }])
      await expect(broker.expireMember('choosing', choice)).rejects.toMatchObject(rejection('INVALID_REQUEST', list));
    const nobody = broker.expireMember('choosing', { memberId: 'a', groupInstanceId: 'second' });
    await expect(nobody).rejects.toMatchObject(rejection('UNKNOWN_MEMBER_ID', list));
    expect(await broker.expireMember('choosing', { groupInstanceId: 'second' })).toMatchObject({ memberId: 'b' });
    expect([await b.beat(), await a.beat()]).toEqual(['UNKNOWN_MEMBER_ID', '0,1']);
    await expect(broker.expireLocks('choosing')).rejects.toMatchObject(
      rejection('GROUP_ID_NOT_FOUND', 'consumer group'),
    );
    await broker.expireMember('choosing');
    await expect(broker.rebalance('choosing')).rejects.toMatchObject(rejection('UNKNOWN_MEMBER_ID', 'no members'));
    await expect(broker.rebalance('none')).rejects.toMatchObject(rejection('GROUP_ID_NOT_FOUND', 'no group none'));
  });
});

test('a thread of a streams group gives up its tasks and gets them back, and can expire', async () => {
  const thread = new StreamThread('app', 'a', topologyOf({ sourceTopics: ['t'] }));
  const beat = async (): Promise<string> => {
    const response = await sendRawRequest(broker.bootstrapServers, [88, 0, thread.request()]);
    const { errorCode } = thread.accept(response as StreamsGroupHeartbeatResponse);
    return errorCode === 0 ? taskNames(thread.owned.activeTasks).join() : errorNameOf(errorCode);
  };
  await until('the thread has its tasks', async () => (await beat()) !== '');
  await broker.rebalance('app');
  expect(await beat()).toBe('');
  expect(await until('the thread has tasks again', async () => (await beat()) || undefined)).toBe('0_0,0_1');
  await broker.waitForGroup('app', LONG_TIMEOUT);
  await broker.expireMember('app');
  expect(await beat()).toBe('UNKNOWN_MEMBER_ID');
});

test('a share group gets a new epoch, loses a member, and gets locked records again up to the limit', async () => {
  const configs = { 'share.record.lock.duration.ms': '60000', 'share.delivery.count.limit': '2' };
  const queue = await new ShareQueue(broker.bootstrapServers, 'jobs').create(configs);
  await queue.produce([3]);
  const beat = async (memberEpoch: number) => {
    const body = { groupId: 'jobs', memberId: 'a', memberEpoch, subscribedTopicNames: ['jobs'] };
    return (await sendRawRequest(broker.bootstrapServers, [76, 1, body])) as ShareGroupHeartbeatResponse;
  };
  const { memberEpoch } = await until('the member has the topic', async () => {
    const response = await beat(0);
    return response.assignment?.topicPartitions.length === 1 && response;
  });
  await broker.rebalance('jobs');
  expect(await beat(memberEpoch)).toMatchObject({ memberEpoch: memberEpoch + 1 });
  const member = await queue.member('a');
  expect(await member.acquire()).toBe('0-2#1');
  const expired = { records: 3, partitions: [{ topic: 'jobs', partition: 0, records: 3 }] };
  expect(await broker.expireLocks('jobs')).toEqual(expired);
  await expect(broker.expireLocks('jobs')).rejects.toMatchObject(rejection('INVALID_RECORD_STATE', 'holds a record'));
  expect(await member.acquire()).toBe('0-2#2');
  await broker.expireMember('jobs');
  expect(errorNameOf((await beat(memberEpoch + 1)).errorCode)).toBe('UNKNOWN_MEMBER_ID');
  expect(await broker.expireLocks('jobs')).toEqual(expired);
  await queue.produce([1]);
  expect(await member.acquire()).toBe('3-3#1');
  queue.close();
});

test('the command rebalances a classic group, and expires its static member', async () => {
  const connection = await connectTo(broker.bootstrapServers);
  const groupId = 'a/b c';
  await joinAlone(connection, { groupId, protocolType: 'connect' });
  connection.close();
  const force = (...words: string[]) => runTool(tool, [...words, '--bootstrap-server', broker.bootstrapServers]);
  const state = async () =>
    ((await sendRawRequest(broker.bootstrapServers, [15, 5, { groups: [groupId] }])) as DescribeGroupsResponse)
      .groups[0]?.groupState;
  for (const _ of ['stable', 'rebalancing']) {
    expect(await force('rebalance', groupId)).toMatchObject({ stdout: 'started a rebalance of 1 member\n' });
    expect(await state()).toBe('PreparingRebalance');
  }
  const { stdout } = await force('expire-member', groupId, '--group-instance-id', 'worker-1', '--output', 'json');
  expect(JSON.parse(stdout)).toMatchObject({ clientId: 'raw', groupInstanceId: 'worker-1' });
  expect(await state()).toBe('Empty');
});

describe('the heartbeat of a test broker', () => {
  test.each<[StartBrokerOptions, number]>([
    [{}, 100],
    [{ keepAlive: true }, 5000],
    [{ likeKafka: true }, 5000],
    [{ config: { 'group.consumer.heartbeat.interval.ms': 6000 } }, 6000],
    [{ config: { 'group.consumer.heartbeat.interval.ms': 20 } }, 20],
    [{ config: { 'group.consumer.min.heartbeat.interval.ms': 700, 'group.share.min.assignment.interval.ms': 5 } }, 700],
    [{ config: { 'group.consumer.max.heartbeat.interval.ms': 50 } }, 50],
  ])('with %j it is %i ms', async (options, heartbeatIntervalMs) => {
    await using own = await started(options);
    expect(await consumer('g', 'a', {}, own).send()).toMatchObject({ errorCode: 0, heartbeatIntervalMs });
  });

  test('a pattern finds a new topic with the next heartbeats', async () => {
    await broker.createTopic('new-1');
    const member = consumer('pattern', 'a', { subscribedTopicNames: [], subscribedTopicRegex: 'new-.*' });
    await until('the member has the first topic', async () => (await member.beat()) === '0');
    await broker.createTopic('new-2');
    let heartbeats = 0;
    await until('the member has both topics', async () => ++heartbeats > 0 && (await member.beat()) === '0,0');
    expect(heartbeats).toBeLessThan(50);
  });
});
