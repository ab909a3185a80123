/**
 * Goal: without properties for it, the internal topics have up to three replicas, in whichever order brokers and clients come.
 * So groups and transactions outlive a broker. A property wins.
 */
import { expect, test } from 'vitest';
import { lenienciesOf } from '../../../../../../src/common/configs/leniencies.ts';
import { metadataRequest, metadataResponse } from '../../../../../../src/common/protocol/messages/03-metadata.ts';
import type { OffsetFetchResponse } from '../../../../../../src/common/protocol/messages/09-offset-fetch.ts';
import type { describeGroupsResponse } from '../../../../../../src/common/protocol/messages/15-describe-groups.ts';
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from '../../../../../../src/common/protocol/messages/32-describe-configs.ts';
import type { Decoded } from '../../../../../../src/common/protocol/schema.ts';
import type { BrokerServer } from '../../../../../../src/server/broker/broker-server.ts';
import { RESOURCE_BROKER, RESOURCE_TOPIC } from '../../../../../../src/server/metadata/metadata-image.ts';
import { clusters, settle, type TestNode } from '../../../../../server/broker/cluster-harness.ts';
import { joinAlone } from '../../../../../support/joined-group.ts';
import { coordinatorOf } from '../../../../../support/raw-transactions.ts';
import { sendRawRequest, sendUntilSuccess } from '../../../../../support/side-by-side.ts';
import { until } from '../../../../../support/wait.ts';

const { plan, connect } = clusters();
const TOPICS = ['__consumer_offsets', '__transaction_state', '__share_group_state', '_schemas'];
const SMALL = {
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.num.partitions': '2',
  'share.coordinator.state.topic.num.partitions': '1',
};

function nodesWith(roles: string, more: Partial<TestNode> = {}): TestNode[] {
  return [1, 2, 3].map((id) => ({ id, roles, ...more, properties: { ...SMALL, ...more.properties } }));
}

async function createInternalTopics(node: BrokerServer): Promise<void> {
  const connection = await connect(node);
  await until('the topics exist', async () => {
    const topics = TOPICS.map((name) => ({ name }));
    await connection.send(metadataRequest, metadataResponse, 12, { topics, allowAutoTopicCreation: true });
    return TOPICS.every((name) => node.view.metadata.topic(name) !== undefined);
  });
}

/** For each topic, the replicas of its partitions and those in sync, and its min ISR: `3/3 min 2`. */
function replication(node: BrokerServer): string[] {
  const { image: metadata } = node.internals.loader;
  return TOPICS.map((name) => {
    const counts = metadata.topic(name)?.partitions.map(({ replicas, isr }) => `${isr.length}/${replicas.length}`);
    const minIsr = metadata.configs(RESOURCE_TOPIC, name).get('min.insync.replicas');
    return `${[...new Set(counts)]}${minIsr === undefined ? '' : ` min ${minIsr}`}`;
  });
}

async function untilReplication(node: BrokerServer, expected: string[]): Promise<void> {
  await expect.poll(() => replication(node), { timeout: 60_000, interval: 5 }).toEqual(expected);
}

/** The value and the source of the factor and the min ISR for transactions. */
async function described(node: BrokerServer): Promise<string[]> {
  const configurationKeys = ['transaction.state.log.replication.factor', 'transaction.state.log.min.isr'];
  const resources = [{ resourceType: RESOURCE_BROKER, resourceName: String(node.node.nodeId), configurationKeys }];
  const connection = await connect(node);
  const { results } = await connection.send(describeConfigsRequest, describeConfigsResponse, 4, { resources });
  return configurationKeys.map((key) => {
    const { value, configSource } = results[0]?.configs.find(({ name }) => name === key) ?? {};
    return `${value}@${configSource}`;
  });
}

/** The group `g` gets a committed offset and a member. */
async function createGroup(coordinator: BrokerServer): Promise<void> {
  const address = coordinator.bootstrapServers;
  await sendUntilSuccess(address, [3, 12, { topics: [{ name: 'orders' }], allowAutoTopicCreation: true }]);
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 42 }] }];
  await sendUntilSuccess(address, [8, 8, { groupId: 'g', topics }]);
  await joinAlone(await connect(coordinator), { groupId: 'g', protocolType: 'connect', groupInstanceId: 'worker' });
}

/** The group `g` at the coordinator that a node names. */
async function groupAt(node: BrokerServer) {
  const address = await coordinatorOf(node.bootstrapServers, 'g', 0);
  const { groups } = (await sendRawRequest(address, [15, 5, { groups: ['g'] }])) as Decoded<
    typeof describeGroupsResponse
  >;
  const { topics } = (await sendRawRequest(address, [9, 7, { groupId: 'g', topics: null }])) as OffsetFetchResponse;
  return {
    state: groups[0]?.groupState,
    members: groups[0]?.members.map(({ groupInstanceId }) => groupInstanceId),
    offset: topics[0]?.partitions[0]?.committedOffset,
  };
}

const THREE = ['3/3', '3/3 min 2', '3/3 min 2', '3/3'];

test.each([
  ['a static quorum', true, false],
  ['a dynamic quorum like Kafka', false, true],
])(
  "three brokers of %s have Kafka's values, and a group outlives its coordinator",
  async (_, isStatic, isLikeKafka) => {
    const environment = { leniencies: lenienciesOf(isLikeKafka) };
    const { start } = await plan(nodesWith('broker,controller', { environment }), isStatic);
    const nodes = await Promise.all([start(1), start(2), start(3)]);
    await settle(nodes);
    await createInternalTopics(nodes[0]);
    await untilReplication(nodes[0], THREE);
    expect(await described(nodes[0])).toEqual(['3@5', '2@5']);
    const portOf = async (node: BrokerServer) => (await coordinatorOf(node.bootstrapServers, 'g', 0)).split(':').at(-1);
    const port = await portOf(nodes[0]);
    const coordinator = nodes.find((node) => String(node.port()) === port) ?? expect.unreachable();
    await createGroup(coordinator);
    const other = nodes.find((node) => String(node.port()) !== port) ?? expect.unreachable();
    await coordinator.close();
    await until('another broker is the coordinator', async () => (await portOf(other)) !== port);
    await expect
      .poll(() => groupAt(other), { timeout: 60_000, interval: 5 })
      .toEqual({ state: 'Stable', members: ['worker'], offset: 42 });
  },
);

test('topics that the first broker has created grow with each broker that joins', async () => {
  const { start } = await plan([{ id: 9, roles: 'controller' }, ...nodesWith('broker')]);
  const [, first] = await Promise.all([start(9), start(1)]);
  await createInternalTopics(first);
  expect(replication(first)).toEqual(['1/1', '1/1 min 1', '1/1 min 1', '1/1']);
  expect(await described(first)).toEqual(['1@4', '1@4']);
  await start(2);
  await untilReplication(first, ['2/2', '2/2 min 1', '2/2 min 1', '2/2']);
  expect(await described(first)).toEqual(['2@4', '1@4']);
  await start(3);
  await untilReplication(first, THREE);
});

test('topics grow when brokers have joined while theirs was stopped', async () => {
  const { start } = await plan([{ id: 9, roles: 'controller' }, ...nodesWith('broker')]);
  const [, first] = await Promise.all([start(9), start(1)]);
  await createInternalTopics(first);
  await first.close();
  await Promise.all([start(2), start(3)]);
  await untilReplication(await start(1), THREE);
});

test('a property wins, and the min ISR fits a factor that is set', async () => {
  const properties = {
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.replication.factor': '1',
    'share.coordinator.state.topic.min.isr': '1',
  };
  const { start } = await plan([{ id: 9, roles: 'controller' }, ...nodesWith('broker', { properties })]);
  const [, first] = await Promise.all([start(9), start(1)]);
  await createInternalTopics(first);
  await Promise.all([start(2), start(3)]);
  await untilReplication(first, ['1/1', '1/1 min 1', '3/3 min 1', '1/1']);
  expect(await described(first)).toEqual(['1@4', '1@4']);
});
