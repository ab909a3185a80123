/** Requests to the coordinators of share groups and of share state. */

import { test } from 'vitest';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../../src/common/protocol/messages/19-create-topics.ts';
import { connectTo } from '../../../../support/raw-client.ts';
import {
  type Body,
  type BrokerPair,
  expectSameRecording,
  type RawRequest,
  sendRawRequest,
  sendUntilSuccess,
} from '../../../../support/side-by-side.ts';
import { until } from '../../../../support/wait.ts';
import { nameOfTest } from './names.ts';

interface Scenario {
  /** The name of the group, and of a topic with two partitions. */
  readonly name: string;
  readonly topicId: string;
  /** Sends a request about the group, and notes the response. */
  send(...request: RawRequest): Promise<unknown>;
  /** Waits until the group has state for both partitions. */
  initialized(): Promise<unknown>;
}

const OTHER_TOPIC_ID = `${'x'.repeat(21)}A`;
const GROUP_RESOURCE = 32;

function compare(
  pair: BrokerPair,
  script: (scenario: Scenario) => Promise<void>,
  hidden: string[] = [],
): Promise<void> {
  const name = nameOfTest('share');
  return expectSameRecording(
    pair,
    async (bootstrap, note) => {
      const topicId = await prepare(bootstrap, name);
      const offsets = async () =>
        JSON.stringify(await sendRawRequest(bootstrap, [90, 0, { groups: [{ groupId: name, topics: null }] }]));
      await script({
        name,
        topicId,
        send: async (apiKey, version, body) =>
          note(
            `API ${apiKey} v${version} ${JSON.stringify(body)}`,
            await sendRawRequest(bootstrap, [apiKey, version, { groupId: name, ...body }]),
          ),
        initialized: () =>
          until('the group has state', async () => (await offsets()).includes('"partitionIndex":1'), 60_000),
      });
    },
    hidden,
  );
}

// Three names that differ in their last letter reach all three partitions of a coordinator's topic.
async function prepare(bootstrap: string, name: string): Promise<string> {
  const configs = [{ name: 'share.assignment.interval.ms', value: '0' }];
  await sendUntilSuccess(bootstrap, [
    44,
    1,
    { resources: [{ resourceType: GROUP_RESOURCE, resourceName: name, configs }] },
  ]);
  const connection = await connectTo(bootstrap);
  const topics = [{ name, numPartitions: 2, replicationFactor: 1 }];
  const created = await connection.send(createTopicsRequest, createTopicsResponse, 7, { topics, timeoutMs: 30_000 });
  connection.close();
  const topicId = created.topics[0]?.topicId ?? '';
  await sendUntilSuccess(bootstrap, [10, 6, { keyType: 0, coordinatorKeys: [name] }]);
  await sendUntilSuccess(bootstrap, [10, 6, { keyType: 2, coordinatorKeys: [`${name}:${topicId}:0`] }]);
  for (const groupId of [name, 'a', 'b', 'c']) {
    await sendUntilSuccess(bootstrap, [90, 0, { groups: [{ groupId, topics: null }] }]);
    await sendUntilSuccess(bootstrap, [
      87,
      0,
      { groupId, topics: [{ topicId, partitions: [{ partition: 0 }, { partition: 1 }] }] },
    ]);
  }
  return topicId;
}

export function shareGroupAnswers(pair: BrokerPair): void {
  test('share state is initialised, written, read, fenced and deleted', () => compare(pair, stateRequests));
  test('members join, change their topics and leave', () => compare(pair, memberRequests));
  test('offsets are set, described and deleted', () => compare(pair, offsetRequests));
  test('groups of different kinds refuse each other', () => compare(pair, otherKinds));
}

async function stateRequests({ send, topicId }: Scenario): Promise<void> {
  const state = (apiKey: number, version: number, ...partitions: Body[]) =>
    send(apiKey, version, { topics: [{ topicId, partitions }] });
  const batches = (...rows: number[][]) =>
    rows.map(([firstOffset, lastOffset, deliveryState, deliveryCount]) => ({
      firstOffset,
      lastOffset,
      deliveryState,
      deliveryCount,
    }));
  for (const apiKey of [84, 85, 86, 87, 83]) {
    for (const entry of [{ partition: -1 }, { partition: 2 }, { stateEpoch: -1 }, { leaderEpoch: -1 }, {}])
      await state(apiKey, 0, entry);
    await state(apiKey, 0);
    await send(apiKey, 0, { topics: [] });
    await send(apiKey, 0, { groupId: '', topics: [{ topicId, partitions: [{}] }] });
    await send(apiKey, 0, { topics: [{ topicId: OTHER_TOPIC_ID, partitions: [{}] }] });
  }
  await state(83, 0, { stateEpoch: 3, startOffset: -1 }, { partition: 1, stateEpoch: 3, startOffset: 7 });
  await state(83, 0, { stateEpoch: 2 });
  await state(87, 1, {}, { partition: 1 });
  const epochs = { stateEpoch: 3, leaderEpoch: 2 };
  const writes = [
    { startOffset: 5, deliveryCompleteCount: 4, stateBatches: batches([0, 20, 0, 1], [8, 11, 2, 1]) },
    { startOffset: 5, deliveryCompleteCount: 2, stateBatches: batches([10, 30, 0, 2], [40, 41, 4, 1], [42, 50, 4, 1]) },
    { startOffset: -1, deliveryCompleteCount: 9, stateBatches: batches([0, 60, 0, 1]) },
    { startOffset: 12, deliveryCompleteCount: 1, leaderEpoch: 7, stateEpoch: 9 },
    { startOffset: 99, leaderEpoch: 1 },
    { startOffset: 99, stateEpoch: 2 },
  ];
  for (const write of writes) {
    await state(85, 1, { ...epochs, ...write });
    await state(84, 0, epochs);
    await state(87, 1, {});
  }
  await state(
    85,
    0,
    { ...epochs, startOffset: 14, stateBatches: batches([70, 71, 2, 1]) },
    { ...epochs, startOffset: 13 },
  );
  await state(84, 0, epochs);
  for (const apiKey of [87, 83, 86]) {
    await state(apiKey, 0, { stateEpoch: 4, startOffset: 1 });
    await state(84, 0, { leaderEpoch: 1 });
    await state(87, 1, {});
  }
}

async function memberRequests({ send, name, initialized }: Scenario): Promise<void> {
  const beat = (memberEpoch: number, body: Body = {}) => send(76, 1, { memberId: 'a', memberEpoch, ...body });
  const describe = () => send(77, 1, { groupIds: [name], includeAuthorizedOperations: true });
  const subscribedTopicNames = [name, 'no-such-topic'];
  const flaws = [
    { memberId: '' },
    { memberId: ' ' },
    { memberId: 'm'.repeat(37) },
    { groupId: '' },
    { rackId: '' },
    { subscribedTopicNames: [] },
  ];
  for (const flaw of flaws) await beat(0, { subscribedTopicNames, ...flaw });
  for (const epoch of [-2, -1, 0, 1]) await beat(epoch);
  await send(77, 1, { groupIds: ['', name] });
  await beat(0, { subscribedTopicNames, rackId: 'r' });
  await initialized();
  await describe();
  for (const epoch of [2, 3, 4, 1]) await beat(epoch);
  for (const epoch of [2, 3, 0]) await beat(epoch, { subscribedTopicNames });
  for (const epoch of [3, -1]) await beat(epoch, { memberId: 'b' });
  await describe();
  await send(90, 1, { groups: [{ groupId: name, topics: null }] });
  for (const apiKey of [91, 92]) await send(apiKey, 0, { topics: [{ topicName: name, partitions: [{}] }] });
  await send(42, 2, { groupsNames: [name] });
  await beat(0, { memberId: 'b', subscribedTopicNames: ['no-such-topic'] });
  await beat(3);
  await beat(4, { subscribedTopicNames: [] });
  await beat(4, { memberId: 'b', subscribedTopicNames });
  for (const memberId of ['a', 'b']) {
    await beat(-1, { memberId });
    await describe();
  }
  await send(42, 2, { groupsNames: [name] });
  await describe();
}

async function offsetRequests({ send, name, topicId, initialized }: Scenario): Promise<void> {
  const topics = [
    { topicName: 'no-such-topic', partitions: [0] },
    // Apache Kafka retries for many seconds before it answers for a partition that does not exist.
    { topicName: name, partitions: [0, 1] },
  ];
  const describe = async () => {
    const groups = [null, [], topics].map((each) => ({ groupId: name, topics: each }));
    for (const version of [0, 1]) for (const group of groups) await send(90, version, { groups: [group] });
    await send(77, 1, { groupIds: [name] });
  };
  const partitions = [0, 1, 2].map((partitionIndex) => ({ partitionIndex, startOffset: 3 * partitionIndex }));
  const alter = async () => {
    await send(91, 0, { topics: [name, 'no-such-topic'].map((topicName) => ({ topicName, partitions })) });
    await initialized();
  };
  for (const apiKey of [92, 91]) for (const groupId of ['', name]) await send(apiKey, 0, { groupId, topics: [] });
  await send(90, 1, { groups: [{ groupId: '', topics: null }] });
  await describe();
  await alter();
  await describe();
  for (let round = 0; round < 2; round++) await send(92, 0, { topics });
  await describe();
  await alter();
  await send(42, 2, { groupsNames: [name] });
  await send(87, 1, { topics: [{ topicId, partitions: [{ partition: 1 }] }] });
  await describe();
}

async function otherKinds({ send, name, initialized }: Scenario): Promise<void> {
  const topics = [
    { name, topicName: name, partitions: [{ partitionIndex: 0 }, { partitionIndex: 1 }], partitionIndexes: [0] },
  ];
  const joining = { memberId: 'a', subscribedTopicNames: [name], rebalanceTimeoutMs: 10_000, topicPartitions: [] };
  await send(91, 0, { topics });
  await initialized();
  for (const version of [2, 8, 9]) await send(8, version, { topics });
  for (const version of [1, 7]) await send(9, version, { topics });
  for (const each of [topics, null]) await send(9, 9, { groupId: '', groups: [{ groupId: name, topics: each }] });
  await send(11, 9, { sessionTimeoutMs: 10_000, protocolType: 'consumer', protocols: [{ name: 'range' }] });
  for (const apiKey of [12, 13, 14]) await send(apiKey, 2, { memberId: 'a' });
  for (const version of [5, 6]) await send(15, version, { groups: [name] });
  await send(47, 0, { topics });
  await send(68, 1, joining);
  await send(69, 1, { groupIds: [name] });

  const groupId = `${name}-classic`;
  await send(8, 8, { groupId, topics });
  for (const memberEpoch of [0, 1, -1]) await send(76, 1, { groupId, ...joining, memberEpoch });
  await send(77, 1, { groupIds: [groupId] });
  await send(90, 1, { groups: [{ groupId, topics: null }] });
  for (const apiKey of [91, 92]) await send(apiKey, 0, { groupId, topics });
}
