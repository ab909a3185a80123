/**
 * Goal: the broker operations keep their names and fields over HTTP, because tools and brokers of different releases call each other.
 * wire-names.txt is the result of `callAllOperations` on a broker of release 0.6.0.
 */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../../src/common/protocol/messages/76-share-group-heartbeat.ts';
import type { Broker } from '../../../src/index.ts';
import { BROKER_HANDLE, remoteBroker } from '../../../src/services/test-api/remote.ts';
import type { BrokerHandle } from '../../../src/services/test-api/test-cluster.ts';
import { fromWire } from '../../../src/services/test-api/wire-names.ts';
import { fieldsOf, Surface } from '../../e2e/releases/surface.ts';
import { connectTo } from '../../support/raw-client.ts';
import { ShareQueue } from '../../support/share-queue.ts';
import { until } from '../../support/wait.ts';
import { brokerWith, consumerOf, kafkaOf } from './snapshots/harness.ts';

const [topic, groupId] = ['orders', 'billing'];

/** Leaves out the types, because timing decides whether some fields are null. */
const fieldNamesOf = (json: unknown): string[] => fieldsOf(json).flatMap((field) => field.split(':')[0] || []);

/** A broker with a consumer group, a share group, an open transaction, a fault that has hit, and a rejected request. */
async function busyBroker(): Promise<Broker> {
  const broker = await brokerWith({ page: true });
  const { bootstrapServers } = broker;
  await broker.seed({ topics: [{ name: topic, configs: { 'cleanup.policy': 'compact,delete' } }] });
  await broker.produce(topic, [{ key: 'k', value: 'v' }]);
  await broker.fault({ api: 'ListOffsets', clientId: 'app', delayMs: 1 });
  await consumerOf(kafkaOf(broker), groupId, topic);
  await broker.waitForGroup(groupId, { lag: 0 });

  const queue = await new ShareQueue(bootstrapServers, 'jobs').create();
  onTestFinished(() => queue.close());
  await queue.produce([1]);
  const join = { groupId: 'jobs', memberId: 'a', memberEpoch: 0, subscribedTopicNames: ['jobs'] };
  const connection = await connectTo(bootstrapServers);
  await until('the member has the topic', async () =>
    JSON.stringify(await connection.send(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse, 1, join)).includes(
      queue.topicId,
    ),
  );
  // Its next connection is reported as a reconnection.
  connection.close();
  await (await queue.member('a')).acquire();

  const producer = kafkaOf(broker).producer({ transactionalId: 'payments' });
  onTestFinished(() => producer.disconnect());
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'jobs', messages: [{ value: 'v' }] });
  await expect(transaction.send({ topic, messages: [{ value: 'without a key' }] })).rejects.toThrow();
  return broker;
}

/** Sends each operation as release 0.6.0 does, and returns the fields of the responses. */
async function callAllOperations({ url }: Broker): Promise<Surface> {
  const surface = new Surface();
  const call = async <Output>(name: string, input?: unknown): Promise<Output> => {
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ input }),
    };
    const response = await fetch(`${url}/_/steer/${name}`, request);
    const text = await response.text();
    expect(response.status, `${name}: ${text}`).toBe(200);
    const { output = null } = JSON.parse(text);
    surface.add(`route ${name}`, fieldNamesOf(output));
    return output;
  };
  const query = { groupIds: [groupId, 'jobs'], topics: [topic], growingTopics: [topic], wantsRefusals: true };
  const { groups } = await call<{ groups: { lives: { memberId: string }[] }[] }>('account', query);
  const members = { groupId, memberIds: groups[0]?.lives.map(({ memberId }) => memberId) };
  const logs = [{ topic, partition: 0, end: 1 }];
  await call('letMembersYield', { ...members, startingIds: [], areExpelled: false, topics: [topic], logs });
  await call('doubtMembers', { ...members, armMs: 0 });
  await call('trustMembers', members);
  await call('failRequests', { api: 'DescribeAcls', errorName: 'UNKNOWN_SERVER_ERROR', times: 1 });
  const { id } = await call<{ id: number }>('addFault', { api: 'CreateAcls', delayMs: 1 });
  await call('awaitFault', { id, hits: 0, waitMs: 0 });
  for (const name of ['viewState', 'condition', 'clientProblems', 'faults']) await call(name);
  await call('removeFaults', { id });
  await call('requests', { api: 'OffsetCommit' });
  await call('viewTopic', topic);
  await call('groupType', groupId);
  await call('expireLocks', 'jobs');
  await call('expireTransaction', 'payments');
  await call('rebalance', groupId);
  await call('expireMember', { groupId, choice: { clientId: 'app' } });
  await call('account', query);
  await call('compact', { topic, afterMs: 0, offsets: [1] });
  await call('applyRetention', { topic, afterMs: 0 });
  await call('followLogStart', { topic, offsets: [0] });
  for (const name of ['startLogsAt', 'deleteGroups', 'forget']) await call(name, []);
  await call('emptyReplicas');
  return surface;
}

test('a broker serves all operations and fields of release 0.6.0', async () => {
  const released = Surface.parse(readFileSync(new URL('wire-names.txt', import.meta.url), 'utf8'));
  const served = await callAllOperations(await busyBroker());
  expect(released.missingIn(served)).toEqual([]);
  // No response shows this input.
  expect(fromWire('markMembersStale', 'input', { areExpelled: true })).toEqual({ areEvicted: true });
});

test('a caller in another process gets the same fields as one in the process of the broker', async () => {
  const broker = await busyBroker();
  const { hostname, port } = new URL(broker.url);
  const target = { address: { host: hostname, port: Number(port) }, route: {}, clock: systemClock };
  const fieldsFrom = async ({ operations }: BrokerHandle) => {
    const query = { groupIds: [groupId, 'jobs'], topics: [topic], endOffsetTopics: [topic], includeRejections: true };
    const outputs = [await operations.diagnostics(query), await operations.viewState(), await operations.health()];
    return new Set(fieldNamesOf(JSON.parse(JSON.stringify(outputs))));
  };
  const local = await fieldsFrom(Reflect.get(broker, BROKER_HANDLE));
  expect(await fieldsFrom(remoteBroker(1, async () => target))).toEqual(local);
});
