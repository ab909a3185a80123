/** Streams groups on a running broker or cluster of any kind, for tests of tools and data directories. */

import type { MetadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import type { FindCoordinatorResponse } from '../../src/common/protocol/messages/10-find-coordinator.ts';
import type { JoinGroupResponse } from '../../src/common/protocol/messages/11-join-group.ts';
import type { StreamsGroupHeartbeatResponse } from '../../src/common/protocol/messages/88-streams-group-heartbeat.ts';
import { batchOf } from './batches.ts';
import { sendRawRequest, sendUntilSuccess } from './side-by-side.ts';
import { type Heartbeat, StreamThread, wordCount } from './streams.ts';
import { until } from './wait.ts';

const GROUP_RESOURCE = 32;
const SOURCE_TOPIC = 'app-lines';

/** One streams group at its coordinator. */
export class RemoteGroup {
  readonly coordinator: string;
  readonly groupId: string;

  private constructor(coordinator: string, groupId: string) {
    this.coordinator = coordinator;
    this.groupId = groupId;
  }

  static async find(bootstrap: string, groupId: string): Promise<RemoteGroup> {
    await sendUntilSuccess(bootstrap, [10, 3, { key: groupId }]);
    const { host, port } = (await sendRawRequest(bootstrap, [10, 3, { key: groupId }])) as FindCoordinatorResponse;
    await sendUntilSuccess(`${host}:${port}`, [15, 5, { groups: [groupId] }]);
    return new RemoteGroup(`${host}:${port}`, groupId);
  }

  /** Gives the group one standby replica, long sessions and assignments that do not wait. */
  async configure(): Promise<void> {
    const values = {
      'initial.rebalance.delay.ms': 0,
      'assignment.interval.ms': 0,
      'num.standby.replicas': 1,
      'session.timeout.ms': 59_999,
    };
    const configs = Object.entries(values).map(([name, value]) => ({ name: `streams.${name}`, value: String(value) }));
    const resources = [{ resourceType: GROUP_RESOURCE, resourceName: this.groupId, configs, configurationKeys: null }];
    await sendUntilSuccess(this.coordinator, [44, 1, { resources }]);
    await until('the coordinator has the configs', async () =>
      JSON.stringify(await sendRawRequest(this.coordinator, [32, 4, { resources }])).includes('59999'),
    );
  }

  /** Creates topics with two partitions, and waits until the coordinator knows them. */
  async createTopics(...names: string[]): Promise<void> {
    const topics = names.map((name) => ({ name, numPartitions: 2, replicationFactor: 1 }));
    await sendRawRequest(this.coordinator, [19, 7, { topics, timeoutMs: 30_000 }]);
    await sendUntilSuccess(this.coordinator, [3, 9, { topics, allowAutoTopicCreation: false }]);
  }

  async heartbeat(thread: StreamThread, fields?: Heartbeat): Promise<StreamsGroupHeartbeatResponse> {
    return thread.accept(
      (await sendRawRequest(this.coordinator, [88, 0, thread.request(fields)])) as StreamsGroupHeartbeatResponse,
    );
  }
}

async function fillSourceTopic(group: RemoteGroup): Promise<void> {
  await group.createTopics(SOURCE_TOPIC);
  const { brokers, topics } = (await sendRawRequest(group.coordinator, [
    3,
    9,
    { topics: [{ name: SOURCE_TOPIC }] },
  ])) as MetadataResponse;
  for (const { partitionIndex: index, leaderId } of topics[0]?.partitions ?? []) {
    const leader = brokers.find(({ nodeId }) => nodeId === leaderId);
    const topicData = [
      { name: SOURCE_TOPIC, partitionData: [{ index, records: batchOf([...'abcde'], {}, Date.now()) }] },
    ];
    await sendUntilSuccess(`${leader?.host}:${leader?.port}`, [
      0,
      9,
      { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData },
    ]);
  }
}

/** A word count with two members that has read one record of partition 0 and two of partition 1. */
async function startApplication(bootstrap: string, groupId: string, source = SOURCE_TOPIC) {
  const group = await RemoteGroup.find(bootstrap, groupId);
  await group.createTopics(SOURCE_TOPIC, `${groupId}-counts-repartition`, `${groupId}-counts-changelog`);
  await group.configure();
  const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, committedOffset: partitionIndex + 1 }));
  await sendUntilSuccess(group.coordinator, [8, 9, { groupId, topics: [{ name: SOURCE_TOPIC, partitions }] }]);
  const threads = ['a', 'b'].map((memberId) => new StreamThread(groupId, memberId, wordCount(groupId, source)));
  const heartbeatAll = async (fields?: Heartbeat) => {
    for (const thread of threads) await group.heartbeat(thread, fields);
  };
  for (let round = 0; round < 4; round++) await heartbeatAll();
  return heartbeatAll;
}

/**
 * Makes the topic `app-lines` with five records in each of two partitions, and groups: `app-running` is stable, `app-waiting`
 * lacks its source topic, `app-stopped`, `app-old` and `app-again` are empty, and `app-classic` is a classic group with a
 * member. Resolves to the function that ends the heartbeats.
 */
export async function startStreamsFixtures(bootstrap: string): Promise<() => void> {
  const classic = await RemoteGroup.find(bootstrap, 'app-classic');
  await fillSourceTopic(classic);
  const { coordinator, groupId } = classic;
  const join = {
    groupId,
    sessionTimeoutMs: 60_000,
    rebalanceTimeoutMs: 60_000,
    protocolType: 'consumer',
    protocols: [{ name: 'stream' }],
  };
  const { memberId, generationId } = (await sendRawRequest(coordinator, [11, 3, join])) as JoinGroupResponse;
  await sendRawRequest(coordinator, [14, 2, { groupId, memberId, generationId }]);
  for (const name of ['app-stopped', 'app-old', 'app-again']) {
    const heartbeatAll = await startApplication(bootstrap, name);
    await heartbeatAll({ memberEpoch: -1 });
  }
  const heartbeats = [
    await startApplication(bootstrap, 'app-running'),
    await startApplication(bootstrap, 'app-waiting', 'app-missing'),
    () => sendRawRequest(coordinator, [12, 2, { groupId, memberId, generationId }]),
  ];
  const timer = setInterval(() => Promise.allSettled(heartbeats.map((sendHeartbeat) => sendHeartbeat())), 10_000);
  return () => clearInterval(timer);
}
